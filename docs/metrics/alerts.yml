# Alert rules for an HA Task cluster. docs/metrics.md#alerts gives the remedy for each alert.
#
# The rules treat all instances of a job as one cluster. If a job has several clusters, for example in several namespaces, add
# the label that separates the clusters to every "by". alerts-test.yml tests the rules with promtool.
groups:
  - name: ha-task-cluster
    rules:
      - alert: HaTasksStopped
        expr: min by (job, tasks) (ha_tasks_runnable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.tasks }} tasks of {{ $labels.job }} cannot run. See /actuator/ha/status for the reason."
      - alert: HaNeedsAttention
        expr: max by (job) (ha_concerns) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The status of {{ $labels.job }} has concerns. See the console or /actuator/ha/status."
      - alert: HaTwoMasters
        expr: sum by (job) (ha_node_role{role="master"}) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} report the master role."
      - alert: HaMasterChangesOften
        expr: max by (job) (increase(ha_cluster_master_changes_total[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.job }} has changed more than three times in 15 minutes."
      - alert: HaLeaseShort
        expr: min_over_time(ha_lease_left_seconds[2m]) < 1
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.instance }} had less than one second left on its lease."
      - alert: HaNodeOutside
        expr: ha_node_state{state="joining"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but is not a member of its cluster."
      - alert: HaMembersDiffer
        expr: min by (job) (sum by (job, instance) (ha_cluster_members)) < max by (job) (sum by (job, instance) (ha_cluster_members))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The nodes of {{ $labels.job }} report different numbers of members."
      - alert: HaCoordinationLost
        expr: ha_coordination_state{state="connected"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to ZooKeeper or the coordination database."
  - name: ha-task-nodes
    rules:
      - alert: HaNodeSick
        expr: sum by (job, peer) (ha_breaker_state{state=~"sick|unreachable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} send no tasks to {{ $labels.peer }}."
      - alert: HaNodeExcluded
        expr: max by (job, node, task, reason) (ha_node_excluded) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.job }} is {{ $labels.reason }} for task {{ $labels.task }}."
      - alert: HaPanic
        expr: max by (job) (ha_breaker_panic) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "So many nodes of {{ $labels.job }} appear sick that failure detection is ignored."
      - alert: HaTaskStuck
        expr: ha_tasks_stuck > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} tasks on {{ $labels.instance }} keep running although they were interrupted."
      - alert: HaTaskFailing
        expr: max by (job) (ha_tasks_failing) > 0
        labels: {severity: warning}
        annotations:
          summary: "A task of {{ $labels.job }} throws, times out or hangs in most of its calls."
      - alert: HaQueueFull
        expr: ha_executor_queued_shared / (ha_executor_queue_capacity > 0) > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse tasks, because its queue is more than 80% full."
      - alert: HaLinkSlow
        expr: rate(ha_link_round_trip_seconds_sum[5m]) / rate(ha_link_round_trip_seconds_count[5m]) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A round trip from {{ $labels.instance }} to {{ $labels.peer }} takes {{ $value | humanizeDuration }}."
  - name: ha-task-calls
    rules:
      - alert: HaCallsFail
        expr: sum by (job, task) (rate(ha_task_calls_seconds_count{outcome="failed"}[5m])) / sum by (job, task) (rate(ha_task_calls_seconds_count[5m])) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.task }} fail."
      - alert: HaCallsNotExecuted
        # A counter appears with its first event, and increase() misses that event. The second part detects a new counter.
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="not_run"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="not_run"} unless ha_task_calls_seconds_count{outcome="not_run"} offset 5m
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "Calls of {{ $labels.task }} did not run, because no node was available."
      - alert: HaOutcomeUnknown
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="unknown"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="unknown"} unless ha_task_calls_seconds_count{outcome="unknown"} offset 5m
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "The outcome of some calls of {{ $labels.task }} is unknown. These calls may have run."
      - alert: HaRetryBudgetUsedUp
        expr: sum by (job, instance) (increase(ha_retry_budget_denied_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not retry failed calls, because its retry budget is used up."
  - name: ha-task-durable
    rules:
      - alert: HaDurableTasksWait
        expr: max by (job) (ha_durable_oldest_due_seconds) > 300
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A durable task of {{ $labels.job }} has been due for {{ $value | humanizeDuration }}."
      - alert: HaTasksFailed
        expr: max by (job) (ha_durable_failures) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} durable tasks or schedules of {{ $labels.job }} have a failed, parked or lost run."
      - alert: HaDurableTasksParked
        expr: max by (job) (ha_durable_tasks{state="parked"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} durable tasks of {{ $labels.job }} are parked and wait for an operator."
      - alert: HaDurableRecordsUnreadable
        expr: max by (job) (ha_durable_unreadable) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} records of durable tasks of {{ $labels.job }} cannot be read."
