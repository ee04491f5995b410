# Alerts for a cluster of HA Task. Each says what to do in docs/metrics.md#alerts.
#
# They take all instances of a job for one cluster: where that is not so, such as with one job for several namespaces, add
# the label that divides them to every "by". Tested with promtool, see alerts-test.yml.
groups:
  - name: ha-task-cluster
    rules:
      - alert: HaTasksStopped
        expr: min by (job, tasks) (ha_tasks_runnable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.tasks }} tasks of {{ $labels.job }} cannot run: /actuator/ha/status says why."
      - alert: HaTwoMasters
        expr: sum by (job) (ha_node_role{role="master"}) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} say that they are master."
      - alert: HaMasterChangesOften
        expr: max by (job) (increase(ha_cluster_master_changes_total[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.job }} has changed more than three times in a quarter of an hour."
      - alert: HaLeaseShort
        expr: min_over_time(ha_lease_left_seconds[2m]) < 1
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.instance }} was within a second of the end of its lease."
      - alert: HaNodeOutside
        expr: ha_node_state{state="joining"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs and is no member of its cluster."
      - alert: HaMembersDiffer
        expr: min by (job) (sum by (job, instance) (ha_cluster_members)) < max by (job) (sum by (job, instance) (ha_cluster_members))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The nodes of {{ $labels.job }} do not agree on who is a member."
      - alert: HaCoordinationLost
        expr: ha_coordination_state{state="connected"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to ZooKeeper."
  - name: ha-task-nodes
    rules:
      - alert: HaNodeSick
        expr: sum by (job, peer) (ha_breaker_state{state=~"sick|suspect|unreachable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} give no work to {{ $labels.peer }}."
      - alert: HaPanic
        expr: max by (job) (ha_breaker_panic) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "So many nodes of {{ $labels.job }} look sick that all are used."
      - alert: HaTaskStuck
        expr: ha_tasks_stuck > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} tasks on {{ $labels.instance }} do not end, although they were interrupted."
      - alert: HaTaskSick
        expr: max by (job) (ha_tasks_sick) > 0
        labels: {severity: warning}
        annotations:
          summary: "A task of {{ $labels.job }} is overdue on several nodes."
      - alert: HaQueueFull
        expr: ha_executor_queued / (ha_executor_queue_capacity > 0) > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is about to refuse tasks: its queue is full to four fifths."
      - alert: HaLinkSlow
        expr: rate(ha_link_round_trip_seconds_sum[5m]) / rate(ha_link_round_trip_seconds_count[5m]) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "From {{ $labels.instance }} to {{ $labels.peer }} and back takes {{ $value | humanizeDuration }}."
  - name: ha-task-calls
    rules:
      - alert: HaCallsFail
        expr: sum by (job, task) (rate(ha_task_calls_seconds_count{outcome="failed"}[5m])) / sum by (job, task) (rate(ha_task_calls_seconds_count[5m])) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.task }} fail."
      - alert: HaCallsNotExecuted
        # A counter appears with its first event, when it has not increased yet.
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="not_executed"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="not_executed"} unless ha_task_calls_seconds_count{outcome="not_executed"} offset 5m
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "Calls of {{ $labels.task }} found no node that executes them."
      - alert: HaOutcomeUnknown
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="unknown"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="unknown"} unless ha_task_calls_seconds_count{outcome="unknown"} offset 5m
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "Of calls of {{ $labels.task }} nobody knows whether they were executed."
      - alert: HaRetryBudgetUsedUp
        expr: sum by (job, instance) (increase(ha_retry_budget_denied_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not try failed calls again: its retry budget is used up."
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
          summary: "{{ $value }} durable tasks of {{ $labels.job }} are laid aside and wait for an operator."
      - alert: HaDurableRecordsUnreadable
        expr: max by (job) (ha_durable_unreadable) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} records of durable tasks of {{ $labels.job }} cannot be read."
