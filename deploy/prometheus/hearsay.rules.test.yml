# promtool test rules hearsay.rules.test.yml
rule_files: [hearsay.rules.yml]
evaluation_interval: 1m

tests:
  - name: a cluster that is well sets off nothing
    interval: 1m
    input_series:
      - { series: 'up{job="hearsay", instance="a"}', values: "1x30" }
      - { series: 'up{job="hearsay", instance="b"}', values: "1x30" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="hangs", member="b"}', values: "_x10 1 _x19" }
      - { series: 'memberlist_health_score{job="hearsay", instance="a"}', values: "0x10 3 0x19" }
      - { series: 'memberlist_queue_broadcasts{job="hearsay", instance="a"}', values: "0x10 900 0x19" }
      - { series: 'hearsay_pauses_total{job="hearsay", instance="a"}', values: "0x10 1x19" }
      - { series: 'hearsay_refutations_total{job="hearsay", instance="a"}', values: "0x10 1x19" }
      - { series: 'hearsay_probes_total{job="hearsay", instance="a"}', values: "0+60x30" }
      - { series: 'hearsay_probes_failed_total{job="hearsay", instance="a"}', values: "0+1x30" }
      - { series: 'hearsay_rejected_total{job="hearsay", instance="a", reason="unexpected-ack"}', values: "0+5x30" }
      - { series: 'hearsay_rejected_total{job="hearsay", instance="a", reason="no-key"}', values: "0x30" }
      - { series: 'hearsay_user_shed_total{job="hearsay", instance="a"}', values: "0x30" }
      # A seed is down, and the agent keeps dialling it.
      - { series: 'hearsay_streams_failed_total{job="hearsay", instance="a"}', values: "0+30x30" }
      - { series: 'hearsay_streams_blocked_total{job="hearsay", instance="a"}', values: "0x10 2x19" }
      - { series: 'process_open_fds{job="hearsay", instance="a"}', values: "40x30" }
      - { series: 'process_max_fds{job="hearsay", instance="a"}', values: "65536x30" }
      - { series: 'hearsay_kv_bytes{job="hearsay", instance="a"}', values: "100x30" }
      - { series: 'hearsay_kv_max_bytes{job="hearsay", instance="a"}', values: "1000x30" }
      - { series: 'hearsay_kv_keys{job="hearsay", instance="a"}', values: "0+10x30" }
      - { series: 'hearsay_kv_keys{job="hearsay", instance="b"}', values: "0 0+10x28" }
      - { series: 'hearsay_kv_peers_ahead{job="hearsay", instance="a"}', values: "1 0 1 0 1 0 1 0 1 0 1 0x19" }
      - { series: 'hearsay_kv_writes_refused_total{job="hearsay", instance="a", code="ERR_KV_CONDITION"}', values: "0+9x30" }
      - { series: 'hearsay_kv_comparisons_failed_total{job="hearsay", instance="a"}', values: "0x10 1x19" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: agents that all vanish from discovery set off an alert
    interval: 1m
    input_series:
      - { series: 'up{job="hearsay", instance="a"}', values: "1x10 stale" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="HearsayNoAgents"}', value: 1 }

  - name: each thing that is wrong sets off its own alert
    interval: 1m
    input_series:
      - { series: 'up{job="hearsay", instance="c"}', values: "0x30" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="failed", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="failed", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="hangs", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="hangs", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="cut-off", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="cut-off", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="split", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="split", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="one-way", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="one-way", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="flaps", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="flaps", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="name-conflict", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="name-conflict", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="wrong-key", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="wrong-key", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="stuck", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="stuck", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="clock", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="clock", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="store", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="store", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="data-gone", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="overloaded", member="c"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="coordinator-missing", member="d"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="degraded", member="c", subject="unencrypted"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="b", code="degraded", member="c", subject="unencrypted"}', values: "_x18 1x11" }
      - { series: 'hearsay_verdict{job="hearsay", instance="a", code="degraded", member="c", subject="data-copy"}', values: "_x18 1x11" }
      - { series: 'memberlist_health_score{job="hearsay", instance="a"}', values: "2x30" }
      - { series: 'memberlist_queue_broadcasts{job="hearsay", instance="a"}', values: "600x30" }
      - { series: 'hearsay_pauses_total{job="hearsay", instance="a"}', values: "0+1x30" }
      - { series: 'hearsay_refutations_total{job="hearsay", instance="a"}', values: "0+1x30" }
      - { series: 'hearsay_probes_total{job="hearsay", instance="a"}', values: "0+60x30" }
      - { series: 'hearsay_probes_failed_total{job="hearsay", instance="a"}', values: "0+30x30" }
      - { series: 'hearsay_rejected_total{job="hearsay", instance="a", reason="version"}', values: "0+1x30" }
      - { series: 'hearsay_user_shed_total{job="hearsay", instance="a"}', values: "0+1x30" }
      - { series: 'hearsay_streams_blocked_total{job="hearsay", instance="a"}', values: "0+1x30" }
      - { series: 'process_open_fds{job="hearsay", instance="a"}', values: "900x30" }
      - { series: 'process_max_fds{job="hearsay", instance="a"}', values: "1024x30" }
      - { series: 'hearsay_kv_bytes{job="hearsay", instance="a"}', values: "999x30" }
      - { series: 'hearsay_kv_max_bytes{job="hearsay", instance="a"}', values: "1000x30" }
      - { series: 'hearsay_kv_keys{job="hearsay", instance="a"}', values: "10x30" }
      - { series: 'hearsay_kv_keys{job="hearsay", instance="b"}', values: "9x30" }
      - { series: 'hearsay_kv_peers_ahead{job="hearsay", instance="b"}', values: "1x30" }
      - { series: 'hearsay_kv_comparisons_failed_total{job="hearsay", instance="a"}', values: "0+1x30" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HearsayAgentDown"}', value: 1 }
          - { labels: '{alertname="HearsayMemberCrashed"}', value: 1 }
          - { labels: '{alertname="HearsayMemberHangs"}', value: 1 }
          - { labels: '{alertname="HearsayMemberCutOff"}', value: 1 }
          - { labels: '{alertname="HearsaySplit"}', value: 1 }
          - { labels: '{alertname="HearsayOneWay"}', value: 1 }
          - { labels: '{alertname="HearsayMemberFlaps"}', value: 1 }
          - { labels: '{alertname="HearsayNameConflict"}', value: 1 }
          - { labels: '{alertname="HearsayWrongKey"}', value: 1 }
          - { labels: '{alertname="HearsayMemberStuck"}', value: 1 }
          - { labels: '{alertname="HearsayClock"}', value: 1 }
          - { labels: '{alertname="HearsayStore"}', value: 1 }
          - { labels: '{alertname="HearsayDataGone"}', value: 1 }
          - { labels: '{alertname="HearsayOverloaded"}', value: 1 }
          - { labels: '{alertname="HearsayDegraded"}', value: 3 }
          - { labels: '{alertname="HearsayUnhealthy"}', value: 1 }
          - { labels: '{alertname="HearsayStandsStill"}', value: 1 }
          - { labels: '{alertname="HearsayAccused"}', value: 1 }
          - { labels: '{alertname="HearsayProbesFail"}', value: 1 }
          - { labels: '{alertname="HearsayVersions"}', value: 1 }
          - { labels: '{alertname="HearsayQueueGrows"}', value: 1 }
          - { labels: '{alertname="HearsayMessagesShed"}', value: 1 }
          - { labels: '{alertname="HearsayStreamsFail"}', value: 1 }
          - { labels: '{alertname="HearsayFilesRunOut"}', value: 1 }
          - { labels: '{alertname="HearsayKvNearlyFull"}', value: 1 }
          - { labels: '{alertname="HearsayKvBehind"}', value: 1 }
          - { labels: '{alertname="HearsayKvReplicasDiffer"}', value: 1 }
          - { labels: '{alertname="HearsayKvComparisonsFail"}', value: 1 }
