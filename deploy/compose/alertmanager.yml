# Alertmanager of compose.yaml: all alerts go to etcd-monitor. For e-mail, Slack,
# PagerDuty and webhooks, see rules/alertmanager.yml.
route:
  receiver: console
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These only repeat other alerts, to mute their consequences.
    - matchers: ['alertname =~ "Etcd(Server)?FaultKnown"']
      receiver: nobody

# As in rules/alertmanager.yml.
inhibit_rules:
  # The exporter reports the same fault.
  - source_matchers: ['alertname =~ "Etcd.+"', 'origin = "exporter"']
    target_matchers: ['alertname =~ "Etcd.+"', 'kind != "warning_returned"', 'origin = "native"', 'severity =~ "warning|info"']
    equal: [cluster, kind]

  # The same alert is also firing as a page.
  - source_matchers: ['alertname =~ "Etcd.+"', 'severity = "critical"', 'origin =~ "exporter|native|apiserver"']
    target_matchers: ['origin =~ "exporter|native|apiserver"', 'severity =~ "warning|info"']
    equal: [alertname, cluster, member, instance, pod, kind, op, endpoint, file, subject, storage]

  # The page about new connections names no member, and covers them all.
  - source_matchers: ['alertname = "EtcdNewConnectionsFailing"', 'origin = "exporter"', 'severity = "critical"']
    target_matchers: ['alertname = "EtcdNewConnectionsFailing"', 'origin = "exporter"', 'severity = "warning"']
    equal: [cluster]

  # An outage mutes warnings about members, latency and errors. It may be that only the observer
  # is cut off, so this applies only to alerts with the same origin and scrape path (`via`).
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|ClusterUnreachable)"', 'origin =~ "exporter|native"']
    target_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'alertname != "EtcdMemberDown"'
      - 'kind != "warning_returned"'
      - 'type =~ "cluster_health|network_partition|leader_election|high_latency|proposal_queue|errors|monitoring"'
      - 'origin =~ "exporter|native"'
      - 'severity = "warning"'
    equal: [cluster, origin, via]

  # An exporter that reaches no member cannot tell which are down. A lost quorum does not mute
  # this warning: it has often been sent before, and would lose its resolution.
  - source_matchers: ['alertname = "EtcdClusterUnreachable"', 'origin = "exporter"']
    target_matchers: ['alertname = "EtcdMemberDown"', 'origin = "exporter"', 'severity = "warning"']
    equal: [cluster]

  # A known cause mutes warnings about slow and failing requests.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "quorum_lost|alarm_active|network_partition|wal_fsync_slow|peer_round_trip_slow"'
      - 'origin =~ "exporter|native"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"'
      - 'origin =~ "exporter|native"'
      - 'severity =~ "warning|info"'
    equal: [cluster]

  # The latency alert for a write method already reports the same slow writes.
  # It mutes the others, and not the reverse, because it usually fires first.
  - source_matchers: ['alertname = "EtcdServerGRPCRequestsSlow"', 'method =~ "Put|DeleteRange|Txn"', 'origin = "native"']
    target_matchers: ['alertname =~ "Etcd(Server)?(WritesSlow)"', 'origin =~ "exporter|native"', 'severity =~ "warning|info"']
    equal: [cluster]

  # A member that is down, cut off or kept busy by its disk is slow and falls behind.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "member_down|network_partition|defrag_running|wal_fsync_slow"'
      - 'origin =~ "exporter|native"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|BackendCommitSlow)"'
      - 'origin =~ "exporter|native"'
      - 'severity =~ "warning|info"'
    equal: [cluster, member, instance, pod]

  # The alert about the member already says what one more failure would mean.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "member_down|endpoint_down|member_unstarted|network_partition"'
      - 'origin = "exporter"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(NoFaultTolerance|MemberMissing|MonitorScrapeSlow)"'
      - 'origin =~ "exporter|native"'
      - 'severity =~ "warning|info"'
    equal: [cluster]

  # A database that is full, or about to be, is also a large one.
  - source_matchers:
      - 'alertname =~ "Etcd(Server)?(AlarmActive|DatabaseFillingUp)"'
      - 'alarm != "CORRUPT"'
      - 'origin =~ "exporter|native"'
      - 'severity = "critical"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(DatabaseNearQuota|DatabaseFragmented)"'
      - 'origin =~ "exporter|native"'
      - 'severity =~ "warning|info"'
    equal: [cluster]

  # A page about the whole service mutes warnings about slow or failing requests and lagging members.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "latency_slo_burn|grpc_error_budget_burn|split_brain|cluster_id_mismatch"'
      - 'origin =~ "exporter|native"'
      - 'severity != "warning"'
      - 'fault_severity != "warning"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|RevisionLag)"'
      - 'origin =~ "exporter|native"'
      - 'severity =~ "warning|info"'
    equal: [cluster]

  # An exporter that is down no longer monitors its clusters.
  - source_matchers: ['alertname = "EtcdMonitorDown"', 'origin = "exporter"']
    target_matchers: ['alertname = "EtcdClusterNoLongerObserved"', 'instance != ""', 'origin = "exporter"', 'severity =~ "warning|info"']
    equal: [job, instance]

  # Members that are scraped through an exporter look down when it is down. Only the
  # EtcdMonitorDown alert with severity none has a `cluster` label to match on.
  - source_matchers: ['alertname = "EtcdMonitorDown"', 'origin = "exporter"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(MemberDown|MemberMissing)"'
      - 'via = "proxy"'
      - 'origin = "native"'
      - 'severity =~ "warning|info"'
    equal: [cluster]

receivers:
  - name: nobody
  - name: console
    webhook_configs:
      - url: http://127.0.0.1:8080/api/v1/alerts/webhook
        send_resolved: true
