# promtool test rules docs/metrics/alerts-test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: the death of all nodes of one cluster fires an alert without the series up, but a restart or one death does not
    interval: 15s
    input_series:
      - series: ha_cluster_epoch{job="desk", instance="a"}
        values: 1x8 stale _x3 2x26 stale
      - series: ha_cluster_epoch{job="shop", instance="b"}
        values: 1x8 stale
      - series: ha_cluster_epoch{job="shop", instance="c"}
        values: 1x240
    alert_rule_test:
      - {eval_time: 3m, alertname: HaMetricsMissing}
      - {eval_time: 9m, alertname: HaMetricsMissing}
      - {eval_time: 13m, alertname: HaMetricsMissing, exp_alerts: &desk [{
          exp_labels: {severity: critical, job: desk},
          exp_annotations: {summary: "No node of desk reports metrics. All nodes are down, or Prometheus cannot scrape them."}}]}
      - {eval_time: 1h, alertname: HaMetricsMissing, exp_alerts: *desk}

  - name: a scrape that has never worked fires an alert
    interval: 15s
    input_series:
      - series: up{job="desk", instance="a"}
        values: 0x20
    alert_rule_test:
      - eval_time: 3m
        alertname: HaMetricsMissing
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No node of any cluster reports metrics. All nodes are down, or Prometheus cannot scrape them."}

  - name: a missing master fires an alert, but a hand-over does not
    interval: 15s
    input_series:
      - series: ha_tasks_runnable{job="desk", instance="a", tasks="master"}
        values: 1x8 0x2 1x20 0x40
      - series: ha_tasks_runnable{job="desk", instance="b", tasks="master"}
        values: 1x80
    alert_rule_test:
      - {eval_time: 3m, alertname: HaTasksStopped}
      - eval_time: 9m30s
        alertname: HaTasksStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: desk, tasks: master}
            exp_annotations: {summary: "The master tasks of desk cannot run. See /actuator/ha/status for the reason."}

  - name: a lasting concern of one node fires an alert, but a short one does not
    interval: 1m
    input_series:
      - series: ha_concerns{job="desk", instance="a"}
        values: 1x5 0x5 1x20
      - series: ha_concerns{job="desk", instance="b"}
        values: 0x32
    alert_rule_test:
      - {eval_time: 20m, alertname: HaNeedsAttention}
      - eval_time: 30m
        alertname: HaNeedsAttention
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "The status of desk has concerns. See the console or /actuator/ha/status."}

  - name: two masters fire an alert only if many rounds of scrapes show them
    interval: 15s
    input_series:
      - series: ha_node_role{job="desk", instance="a", role="master"}
        values: 1x80
      - series: ha_node_role{job="desk", instance="b", role="master"}
        values: 0x8 1x2 0x10 1x60
    alert_rule_test:
      - {eval_time: 2m45s, alertname: HaTwoMasters}
      - eval_time: 9m
        alertname: HaTwoMasters
        exp_alerts:
          - exp_labels: {severity: critical, job: desk}
            exp_annotations: {summary: "2 nodes of desk report the master role."}

  - name: a lease that was short for a moment fires an alert
    interval: 15s
    input_series:
      - series: ha_lease_left_seconds{job="desk", instance="b"}
        values: 4.8x20 0.4 4.8x20
    alert_rule_test:
      - {eval_time: 4m, alertname: HaLeaseShort}
      - eval_time: 6m
        alertname: HaLeaseShort
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "A master of desk had less than one second left on its lease: b"}

  - name: the first unknown outcome fires an alert although its counter is new, and the alert ends later
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="desk.price", role="master", outcome="succeeded"}
        values: 0+10x80
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="desk.price", role="master", outcome="unknown"}
        values: _x19 1x60
    alert_rule_test:
      - {eval_time: 4m, alertname: HaOutcomeUnknown}
      - eval_time: 6m
        alertname: HaOutcomeUnknown
        exp_alerts:
          - exp_labels: {severity: warning, job: desk, task: desk.price}
            exp_annotations: {summary: "The outcome of some calls of desk.price is unknown. These calls may have run."}
      - {eval_time: 12m, alertname: HaOutcomeUnknown}

  - name: an increase of an existing counter fires an alert
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="desk.price", role="master", outcome="not_run"}
        values: 3x60 4x10
    alert_rule_test:
      - {eval_time: 10m, alertname: HaCallsNotExecuted}
      - eval_time: 16m
        alertname: HaCallsNotExecuted
        exp_alerts:
          - exp_labels: {severity: critical, job: desk, task: desk.price}
            exp_annotations: {summary: "Calls of desk.price did not run, because no node was available."}

  - name: many failures fire an alert, but a few do not
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="desk.price", role="any", outcome="succeeded"}
        values: 0+90x40 3600+50x60
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="desk.price", role="any", outcome="failed"}
        values: 0+10x40 400+50x60
    alert_rule_test:
      - {eval_time: 9m, alertname: HaCallsFail}
      - eval_time: 23m
        alertname: HaCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, job: desk, task: desk.price}
            exp_annotations: {summary: "50% of the calls of desk.price fail."}

  - name: a node without a queue does not fire the alert for a full queue
    interval: 15s
    input_series:
      - series: ha_executor_queued_shared{job="desk", instance="a"}
        values: 0x40
      - series: ha_executor_queue_capacity{job="desk", instance="a"}
        values: 0x40
      - series: ha_executor_queued_shared{job="desk", instance="b"}
        values: 900x40
      - series: ha_executor_queue_capacity{job="desk", instance="b"}
        values: 1000x40
    alert_rule_test:
      - eval_time: 5m
        alertname: HaQueueFull
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk will soon refuse tasks, because their queues are more than 80% full: b"}

  - name: a lasting difference in the number of members fires an alert
    interval: 15s
    input_series:
      - series: ha_cluster_members{job="desk", instance="a", state="up"}
        values: 3x80
      - series: ha_cluster_members{job="desk", instance="b", state="up"}
        values: 3x10 2x4 3x10 2x60
      - series: ha_cluster_members{job="desk", instance="b", state="drained"}
        values: 0x80
    alert_rule_test:
      - {eval_time: 3m30s, alertname: HaMembersDiffer}
      - eval_time: 12m
        alertname: HaMembersDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "The nodes of desk report different numbers of members."}

  - name: the alert names the node that other nodes exclude
    interval: 15s
    input_series:
      - series: ha_breaker_state{job="desk", instance="a", peer="n3", state="sick"}
        values: 0x4 1x40
      - series: ha_breaker_state{job="desk", instance="b", peer="n3", state="unreachable"}
        values: 0x4 1x40
      - series: ha_breaker_state{job="desk", instance="b", peer="n1", state="sick"}
        values: 0x44
    alert_rule_test:
      - eval_time: 5m
        alertname: HaNodeSick
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk are sick or unreachable: n3 (reported by 2)"}

  - name: failed work is reported until it is resolved
    interval: 15s
    input_series:
      - series: ha_durable_failures{job="desk", instance="a"}
        values: 0x4 2x20 0x20
      - series: ha_durable_failures{job="desk", instance="b"}
        values: 0x4 2x20 0x20
    alert_rule_test:
      - {eval_time: 30s, alertname: HaTasksFailed}
      - eval_time: 3m
        alertname: HaTasksFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "2 durable tasks or schedules of desk have a failed, parked or lost run."}
      - {eval_time: 8m, alertname: HaTasksFailed}

  - name: a failing task fires one alert that names the task
    interval: 15s
    input_series:
      - series: ha_tasks_failing{job="desk", instance="a", task="mail"}
        values: 0x4 1x20
      - series: ha_tasks_failing{job="desk", instance="b", task="mail"}
        values: 0x4 1x20
      - series: ha_tasks_failing{job="desk", instance="a", task="price"}
        values: 0x25
    alert_rule_test:
      - eval_time: 3m
        alertname: HaTaskFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: desk, task: mail}
            exp_annotations: {summary: "Task mail of desk throws, times out or hangs in most of its calls."}

  - name: a partner that hangs for all nodes fires one warning for each rule
    interval: 15s
    input_series:
      - series: ha_tasks_stuck{job="desk", instance="a"}
        values: 0x4 2x20
      - series: ha_tasks_stuck{job="desk", instance="b"}
        values: 0x6 1x20
      - series: ha_tasks_stuck{job="desk", instance="c"}
        values: 0x25
      - series: ha_retry_budget_denied_total{job="desk", instance="a"}
        values: 0+5x25
      - series: ha_retry_budget_denied_total{job="desk", instance="b"}
        values: 0+5x25
      - series: ha_breaker_state{job="desk", instance="a", peer="n2", state="sick"}
        values: 1x25
      - series: ha_breaker_state{job="desk", instance="b", peer="n1", state="sick"}
        values: 1x25
    alert_rule_test:
      - eval_time: 3m
        alertname: HaTaskStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "3 tasks of desk keep running although they were interrupted, on: a b"}
      - eval_time: 3m
        alertname: HaRetryBudgetUsedUp
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk do not retry failed calls, because their retry budgets are used up: a b"}
      - eval_time: 3m
        alertname: HaNodeSick
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk are sick or unreachable: n1 (reported by 1) n2 (reported by 1)"}

  - name: an outage of the database fires one warning for each rule, which lists the nodes of its job
    interval: 15s
    input_series:
      - series: ha_coordination_state{job="desk", instance="a", state="connected"}
        values: 1x4 0x20
      - series: ha_coordination_state{job="desk", instance="b", state="connected"}
        values: 1x4 0x20
      - series: ha_coordination_state{job="shop", instance="c", state="connected"}
        values: 1x20 0x4
      - series: ha_node_state{job="desk", instance="a", state="joining"}
        values: 0x4 1x20
      - series: ha_node_state{job="desk", instance="b", state="joining"}
        values: 0x4 1x20
      - series: ha_node_excluded{job="desk", instance="a", node="n1", task="*", reason="unfit"}
        values: _x4 1x20
      - series: ha_node_excluded{job="desk", instance="b", node="n2", task="*", reason="unfit"}
        values: _x4 1x20
      - series: ha_tasks_failing{job="desk", instance="a", task="mail"}
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 5m30s
        alertname: HaCoordinationLost
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk have no connection to ZooKeeper or the coordination database: a b"}
      - eval_time: 5m30s
        alertname: HaNodeOutside
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "These nodes of desk are running but are not members of their cluster: a b"}
      - eval_time: 5m30s
        alertname: HaNodeExcluded
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "Work avoids these nodes of desk: n1 (unfit, task *) n2 (unfit, task *)"}

  - name: the marks of a failing task blame no node, also after the repair, but the mark of another task does
    interval: 15s
    input_series:
      - series: ha_tasks_failing{job="desk", instance="a", task="mail"}
        values: 0x4 1x15 0x40
      - series: ha_node_excluded{job="desk", instance="a", node="n1", task="mail", reason="failing"}
        values: 1x32 stale
      - series: ha_node_excluded{job="desk", instance="b", node="n2", task="*", reason="failing"}
        values: 1x32 stale
      - series: ha_node_excluded{job="desk", instance="c", node="n3", task="print", reason="failing"}
        values: _x34 1x20
    alert_rule_test:
      - {eval_time: 4m, alertname: HaNodeExcluded}
      - {eval_time: 8m, alertname: HaNodeExcluded}
      - eval_time: 11m
        alertname: HaNodeExcluded
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "Work avoids these nodes of desk: n3 (failing, task print)"}

  - name: failures that were repaired after three minutes fire no alert, although a few calls always fail
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="mail", outcome="succeeded"}
        values: 0+99x40 3960x11 4059+99x40
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="mail", outcome="failed"}
        values: 0+1x40 140+100x11 1241+1x40
    alert_rule_test:
      - {eval_time: 13m15s, alertname: HaCallsFail}
      - {eval_time: 15m, alertname: HaCallsFail}
      - {eval_time: 16m, alertname: HaCallsFail}
      - {eval_time: 16m30s, alertname: HaCallsFail}
      - {eval_time: 17m, alertname: HaCallsFail}

  - name: failures that a deployment has ended fire no alert
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="old", task="mail", outcome="failed"}
        values: 0+100x18 stale
      - series: ha_task_calls_seconds_count{job="desk", instance="new", task="mail", outcome="succeeded"}
        values: _x18 0+100x40
    alert_rule_test:
      - {eval_time: 5m, alertname: HaCallsFail}
      - {eval_time: 5m30s, alertname: HaCallsFail}
      - {eval_time: 6m, alertname: HaCallsFail}
      - {eval_time: 8m, alertname: HaCallsFail}

  - name: a call that fails every three minutes fires one lasting alert, also with one scrape a minute
    interval: 1m
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="mail", outcome="failed"}
        values: 1x2 2x2 3x2 4x2 5x2 6x2 7x2 7x10
    alert_rule_test:
      - eval_time: 10m
        alertname: HaCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, job: desk, task: mail}
            exp_annotations: {summary: "100% of the calls of mail fail."}
      - eval_time: 14m45s
        alertname: HaCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, job: desk, task: mail}
            exp_annotations: {summary: "100% of the calls of mail fail."}
      - {eval_time: 26m, alertname: HaCallsFail}

  - name: a link that was slow for three minutes fires no alert
    interval: 15s
    input_series:
      - series: ha_link_round_trip_seconds_sum{job="desk", instance="a", peer="n3"}
        values: 0x20 20+20x11 240x48
      - series: ha_link_round_trip_seconds_count{job="desk", instance="a", peer="n3"}
        values: 0+10x80
    alert_rule_test:
      - {eval_time: 8m15s, alertname: HaLinkSlow}
      - {eval_time: 11m, alertname: HaLinkSlow}
      - {eval_time: 12m, alertname: HaLinkSlow}

  - name: a node with slow links fires one alert
    interval: 15s
    input_series:
      - series: ha_link_round_trip_seconds_sum{job="desk", instance="a", peer="n3"}
        values: 0+5x80
      - series: ha_link_round_trip_seconds_count{job="desk", instance="a", peer="n3"}
        values: 0+10x80
      - series: ha_link_round_trip_seconds_sum{job="desk", instance="b", peer="n3"}
        values: 0+5x80
      - series: ha_link_round_trip_seconds_count{job="desk", instance="b", peer="n3"}
        values: 0+10x80
      - series: ha_link_round_trip_seconds_sum{job="desk", instance="a", peer="n2"}
        values: 0x80
      - series: ha_link_round_trip_seconds_count{job="desk", instance="a", peer="n2"}
        values: 0+10x80
    alert_rule_test:
      - eval_time: 8m
        alertname: HaLinkSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: desk}
            exp_annotations: {summary: "A round trip in desk takes up to 500ms. The slow links are: a to n3; b to n3;"}

  - name: old events fire no alert after failed scrapes
    interval: 15s
    input_series:
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="mail", outcome="not_run"}
        values: 3x40 stale _x3 3x40
      - series: ha_task_calls_seconds_count{job="desk", instance="a", task="mail", outcome="unknown"}
        values: 3x40 stale _x3 3x40
    alert_rule_test:
      - {eval_time: 15m30s, alertname: HaCallsNotExecuted}
      - {eval_time: 15m30s, alertname: HaOutcomeUnknown}
