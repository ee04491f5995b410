# Alert rules for an HA Task cluster. docs/metrics.md#alerts gives the remedy for each alert.
#
# The rules treat all instances of a job as one cluster. If a job has several clusters, for example in several namespaces, add
# the label that separates the clusters to every "by". alerts-test.yml tests the rules with promtool. They need
# Prometheus 2.42 or later.
#
# One cause often affects all nodes. So no alert has a label for the node, and a query in the summary lists the nodes.
groups:
  - name: ha-task-cluster
    rules:
      - alert: HaMetricsMissing
        # All other alerts end when the last node dies. "up" disappears too when service discovery drops the targets, so the
        # first part finds the clusters that had metrics within a day. The second part needs no earlier metrics.
        expr: |
          (group by (job) (last_over_time(ha_cluster_epoch[1d])) unless group by (job) (ha_cluster_epoch))
          or on () absent(ha_cluster_epoch)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ or $labels.job "any cluster" }} reports metrics. All nodes are down, or Prometheus cannot scrape them.'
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
        expr: min by (job) (min_over_time(ha_lease_left_seconds[2m])) < 1
        labels: {severity: warning}
        annotations:
          summary: >-
            A master of {{ $labels.job }} had less than one second left on its lease:
            {{- range printf `min_over_time(ha_lease_left_seconds{job=%q}[2m]) < 1` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
      - alert: HaNodeOutside
        expr: max by (job) (ha_node_state{state="joining"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            These nodes of {{ $labels.job }} are running but are not members of their cluster:
            {{- range printf `ha_node_state{job=%q, state="joining"} == 1` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
      - alert: HaMembersDiffer
        expr: min by (job) (sum by (job, instance) (ha_cluster_members)) < max by (job) (sum by (job, instance) (ha_cluster_members))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The nodes of {{ $labels.job }} report different numbers of members."
      - alert: HaCoordinationLost
        expr: min by (job) (ha_coordination_state{state="connected"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            These nodes of {{ $labels.job }} have no connection to ZooKeeper or the coordination database:
            {{- range printf `ha_coordination_state{job=%q, state="connected"} == 0` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
  - name: ha-task-nodes
    rules:
      - alert: HaNodeSick
        expr: sum by (job) (ha_breaker_state{state=~"sick|unreachable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            These nodes of {{ $labels.job }} are sick or unreachable:
            {{- range printf `sum by (peer) (ha_breaker_state{job=%q, state=~"sick|unreachable"}) > 0` $labels.job | query | sortByLabel "peer" }}
            {{ .Labels.peer }} (reported by {{ .Value }}){{ end }}
      - alert: HaNodeExcluded
        # A failing task also marks healthy nodes, and their marks can outlast the repair.
        expr: |
          max by (job) (
            ha_node_excluded == 1
            unless on (job, task) max_over_time(ha_tasks_failing[10m]) == 1
            unless (ha_node_excluded{task="*", reason="failing"} and on (job) max_over_time(ha_tasks_failing[10m]) == 1)
          )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            Work avoids these nodes of {{ $labels.job }}:
            {{- range printf `ha_node_excluded{job=%q} == 1` $labels.job | query | sortByLabel "node" }}
            {{ .Labels.node }} ({{ .Labels.reason }}, task {{ .Labels.task }}){{ end }}
      - alert: HaPanic
        expr: max by (job) (ha_breaker_panic) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "So many nodes of {{ $labels.job }} appear sick that failure detection is ignored."
      - alert: HaTaskStuck
        expr: sum by (job) (ha_tasks_stuck) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} tasks of {{ $labels.job }} keep running although they were interrupted, on:
            {{- range printf `ha_tasks_stuck{job=%q} > 0` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
      - alert: HaTaskFailing
        expr: max by (job, task) (ha_tasks_failing) > 0
        labels: {severity: warning}
        annotations:
          summary: "Task {{ $labels.task }} of {{ $labels.job }} throws, times out or hangs in most of its calls."
      - alert: HaQueueFull
        expr: max by (job) (ha_executor_queued_shared / (ha_executor_queue_capacity > 0)) > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            These nodes of {{ $labels.job }} will soon refuse tasks, because their queues are more than 80% full:
            {{- range printf `ha_executor_queued_shared{job=%q} / (ha_executor_queue_capacity > 0) > 0.8` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
      - alert: HaLinkSlow
        # This rule has the same parts as HaCallsFail.
        expr: |
          max by (job) (
            rate(ha_link_round_trip_seconds_sum[2m]) / rate(ha_link_round_trip_seconds_count[2m]) > 0.25
            and count_over_time(
              (rate(ha_link_round_trip_seconds_sum[5m]) / rate(ha_link_round_trip_seconds_count[5m]) > 0.25)[5m:1m]
            ) >= 5
            and irate(ha_link_round_trip_seconds_sum[2m]) / irate(ha_link_round_trip_seconds_count[2m]) > 0.25
            and ha_link_round_trip_seconds_count
          )
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            A round trip in {{ $labels.job }} takes up to {{ $value | humanizeDuration }}. The slow links are:
            {{- range printf `rate(ha_link_round_trip_seconds_sum{job=%q}[5m]) / rate(ha_link_round_trip_seconds_count[5m]) > 0.25` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }} to {{ .Labels.peer }};{{ end }}
  - name: ha-task-calls
    rules:
      - alert: HaCallsFail
        # An average stays high after a repair, so "for" would start the alert too late. Instead, the second part requires
        # five bad minutes, and the third part requires failures in the latest scrape of the processes that still run.
        expr: |
          sum by (job, task) (rate(ha_task_calls_seconds_count{outcome="failed"}[2m]))
            / sum by (job, task) (rate(ha_task_calls_seconds_count[2m])) > 0.2
          and count_over_time((
            sum by (job, task) (rate(ha_task_calls_seconds_count{outcome="failed"}[5m]))
              / sum by (job, task) (rate(ha_task_calls_seconds_count[5m])) > 0.2
          )[5m:1m]) >= 5
          and sum by (job, task) (irate(ha_task_calls_seconds_count{outcome="failed"}[2m]) and ha_task_calls_seconds_count)
            / sum by (job, task) (irate(ha_task_calls_seconds_count[2m])) > 0.2
        keep_firing_for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.task }} fail."
      - alert: HaCallsNotExecuted
        # A counter appears with its first event, and increase() misses that event. The second part detects a new counter.
        # A counter that returns unchanged after failed scrapes is not new.
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="not_run"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="not_run"}
            unless ha_task_calls_seconds_count{outcome="not_run"} == last_over_time(ha_task_calls_seconds_count{outcome="not_run"}[15m] offset 5m)
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "Calls of {{ $labels.task }} did not run, because no node was available."
      - alert: HaOutcomeUnknown
        expr: |
          sum by (job, task) (increase(ha_task_calls_seconds_count{outcome="unknown"}[5m])) > 0
          or sum by (job, task) (
            ha_task_calls_seconds_count{outcome="unknown"}
            unless ha_task_calls_seconds_count{outcome="unknown"} == last_over_time(ha_task_calls_seconds_count{outcome="unknown"}[15m] offset 5m)
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "The outcome of some calls of {{ $labels.task }} is unknown. These calls may have run."
      - alert: HaRetryBudgetUsedUp
        expr: sum by (job) (increase(ha_retry_budget_denied_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            These nodes of {{ $labels.job }} do not retry failed calls, because their retry budgets are used up:
            {{- range printf `increase(ha_retry_budget_denied_total{job=%q}[5m]) > 0` $labels.job | query | sortByLabel "instance" }}
            {{ .Labels.instance }}{{ end }}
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
