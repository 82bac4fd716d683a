# Alerts on hearsay agents, for one cluster in the job `hearsay`. What each means and what to do about
# it is in docs/operations/monitoring.md, beside the name of the alert. Go's names of metrics are Go's: the rules
# that use `memberlist_` alone work for Go members that export them, too.
groups:
  # One for each verdict of `hearsay doctor`, which also says what to do. All agents find the same
  # verdicts, so it is enough if Prometheus reaches one.
  - name: hearsay-verdicts
    rules:
      - alert: HearsayMemberCrashed
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="failed"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} crashed"
          description: "Its process ended without leaving. Run `hearsay doctor`."

      - alert: HearsayMemberHangs
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="hangs"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} hangs"
          description: "Its port is open, but the process does not answer. Run `hearsay doctor`."

      - alert: HearsayMemberCutOff
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="cut-off"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} is cut off"
          description: "Its machine does not answer either: the network is cut, or the machine is off. Run `hearsay doctor`."

      - alert: HearsaySplit
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="split"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster has fallen into two parts; {{ $labels.member }} is in the other one"
          description: "Several members went silent together: the network between them is cut. Writes on one side do not reach the other. Run `hearsay doctor`."

      - alert: HearsayOneWay
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="one-way"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Packets pass in one direction only, near {{ $labels.member }}"
          description: "One member does not hear another one that hears it: a firewall or a route. Run `hearsay doctor`."

      - alert: HearsayMemberFlaps
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="flaps"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} comes and goes"
          description: "Packets are lost, or its process stands still or restarts again and again. Run `hearsay doctor`."

      - alert: HearsayNameConflict
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="name-conflict"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Two processes are called {{ $labels.member }}"
          description: "The other members know only one of them. Run `hearsay doctor`."

      - alert: HearsayWrongKey
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="wrong-key"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Somebody has another gossip key or label {{ $labels.member }}"
          description: "The members cannot read its packets, or its TLS certificate has expired, so it is not in the cluster. Run `hearsay doctor`."

      - alert: HearsayMemberStuck
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="stuck"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The main thread of {{ $labels.member }} does not answer"
          description: "The application in that process does nothing. Run `hearsay doctor`."

      - alert: HearsayClock
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="clock"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.member }} is wrong"
          description: "It differs from the clocks of the others by more than five seconds. Keys with a time to live may end at the wrong time. Run `hearsay doctor`."

      - alert: HearsayStore
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="store"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The store of {{ $labels.member }} takes no writes"
          description: "Its disk refuses them, or the store is full. Nothing that was acknowledged is lost. Run `hearsay doctor`."

      - alert: HearsayDataGone
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="data-gone"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Somebody deleted the data directory of {{ $labels.member }}"
          description: "It loses its keys and values when it ends. If no other member has them, save them with `hearsay kv export`. Then restart it."

      - alert: HearsayOverloaded
        expr: max by (job, member) (hearsay_verdict{job="hearsay", code="overloaded"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} has too little processor time"
          description: "Its answers come late and look like a bad network. Run `hearsay doctor`."

      - alert: HearsayDegraded
        expr: max by (job, member, subject) (hearsay_verdict{job="hearsay", code=~"degraded|coordinator-missing"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} is degraded {{ $labels.subject }}"
          description: "For example, it needs a coordinator, its link port is closed, it allows unencrypted traffic, or it runs on a copy of a data directory. Run `hearsay doctor`."

  - name: hearsay-members
    rules:
      - alert: HearsayAgentDown
        expr: up{job="hearsay"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "No metrics for a minute: the agent is down, or its HTTP address cannot be reached."

      - alert: HearsayNoAgents
        expr: absent(up{job="hearsay"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no agent to scrape"
          description: "All agents are gone, or service discovery no longer lists them. No other alert of these rules can fire."

      - alert: HearsayUnhealthy
        expr: memberlist_health_score{job="hearsay"} > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is in bad health ({{ $value }})"
          description: "Its own probes went wrong for five minutes: look at it before the members that it suspects."

      - alert: HearsayStandsStill
        expr: increase(hearsay_pauses_total{job="hearsay"}[10m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} stood still {{ $value | humanize }} times in ten minutes"
          description: "Its event loop was blocked, or its machine has too little processor time."

      - alert: HearsayAccused
        expr: increase(hearsay_refutations_total{job="hearsay"}[10m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} had to refute {{ $value | humanize }} times in ten minutes"
          description: "Others do not get its answers in time: it is slow, or packets to or from it are lost."

      - alert: HearsayProbesFail
        expr: >-
          rate(hearsay_probes_failed_total{job="hearsay"}[5m])
          / rate(hearsay_probes_total{job="hearsay"}[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the probes of {{ $labels.instance }} fail"
          description: "On one member: it is that one, or its network. On all: the network, or many members are gone."

  - name: hearsay-gossip
    rules:
      - alert: HearsayVersions
        expr: >-
          sum by (instance, reason) (increase(hearsay_rejected_total{job="hearsay",
          reason=~"encryption-version|version"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses packets: {{ $labels.reason }}"
          description: "A member with a release that this one cannot talk to. The agent's log names its address: upgrade the older one."

      - alert: HearsayQueueGrows
        expr: memberlist_queue_broadcasts{job="hearsay"} > 500
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} state changes wait at {{ $labels.instance }}"
          description: "More changes than gossip carries away: very many members come and go, or the settings are too slow."

      - alert: HearsayMessagesShed
        expr: increase(hearsay_user_shed_total{job="hearsay"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value | humanize }} broadcasts"
          description: "More is broadcast than gossip carries away; the oldest of each name's messages were dropped."

      - alert: HearsayStreamsFail
        # Each member picks the blocked one only now and then, so the threshold is for the cluster.
        expr: >-
          increase(hearsay_streams_blocked_total{job="hearsay"}[10m]) > 0
          and on (job) sum by (job) (increase(hearsay_streams_blocked_total{job="hearsay"}[10m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} push/pulls of {{ $labels.instance }} were blocked in ten minutes"
          description: "Some members answer over UDP, but TCP does not get through to them. The agent's log names them."

      - alert: HearsayFilesRunOut
        expr: process_open_fds{job="hearsay"} / process_max_fds{job="hearsay"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
          description: "Too many connections, or a limit that is too low (LimitNOFILE, ulimit -n)."

  - name: hearsay-kv
    rules:
      - alert: HearsayKvNearlyFull
        expr: hearsay_kv_bytes{job="hearsay"} / hearsay_kv_max_bytes{job="hearsay"} > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The key/value store of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          description: "It refuses writes when it is full."

      - alert: HearsayKvBehind
        expr: hearsay_kv_peers_ahead{job="hearsay"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks entries that {{ $value }} members have"
          description: "For ten minutes it has not caught up with them: it cannot reach them, is full, or is overloaded."

      - alert: HearsayKvReplicasDiffer
        expr: >-
          max by (job) (min_over_time(hearsay_kv_keys{job="hearsay"}[10m]))
          > min by (job) (max_over_time(hearsay_kv_keys{job="hearsay"}[10m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Replicas have different numbers of keys"
          description: "The least that one had in ten minutes is more than the most that another one had."

      - alert: HearsayKvComparisonsFail
        expr: increase(hearsay_kv_comparisons_failed_total{job="hearsay"}[10m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} comparisons of {{ $labels.instance }} with others failed in ten minutes"
          description: "Members do not answer it in time: they are overloaded, or streams do not get through."
