# Alertmanager of compose.yaml: all alerts go to etcd-monitor. For e-mail, Slack,
# PagerDuty and webhooks, see rules/alertmanager.yml.
route:
  receiver: console
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # These only repeat other alerts, to mute their consequences.
    - matchers: ['alertname =~ "Etcd(Server)?FaultKnown"']
      receiver: nobody

# As in rules/alertmanager.yml.
inhibit_rules:
  # If etcd-monitor reports a fault, the same alert from etcd's own metrics is
  # muted. Here and below, a page is muted only by a page, or by one that has just ended.
  - source_matchers: ['alertname =~ "Etcd.+"', 'origin = "exporter"']
    target_matchers: ['alertname =~ "Etcd.+"', 'origin = "native"', 'severity != "critical"']
    equal: [cluster, kind]
  - source_matchers: ['alertname =~ "Etcd.+"', 'origin = "exporter"', 'severity = "critical"']
    target_matchers: ['alertname =~ "Etcd.+"', 'origin = "native"']
    equal: [cluster, kind]
  - source_matchers: ['alertname =~ "Etcd.+"', 'origin = "exporter"', 'fault_severity = "critical"']
    target_matchers: ['alertname =~ "Etcd.+"', 'origin = "native"']
    equal: [cluster, kind]
  # Without the exporter, members that are scraped through it look down. The
  # critical alert fires only after five minutes, but the one with severity
  # none mutes immediately. It has the label `cluster`, so the clusters of other
  # exporters are not affected.
  - source_matchers: ['alertname = "EtcdMonitorDown"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "Etcd.+"', 'via = "proxy"', 'origin =~ "exporter|native|apiserver"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdMonitorDown"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname = "EtcdClusterNoLongerObserved"', 'origin =~ "exporter|native"']
    equal: [cluster]

  # The same alert with a higher severity mutes the lower ones.
  - source_matchers: ['severity = "critical"', 'alertname =~ "Etcd.+"', 'origin =~ "exporter|native|apiserver"']
    target_matchers: ['severity =~ "warning|info"', 'origin =~ "exporter|native|apiserver"']
    equal: [alertname, cluster, member, instance, pod, kind, op, peer, endpoint, file, subject, storage]
  - source_matchers: ['severity = "warning"', 'alertname =~ "Etcd.+"', 'origin =~ "exporter|native|apiserver"']
    target_matchers: ['severity = "info"', 'origin =~ "exporter|native|apiserver"']
    equal: [alertname, cluster, member, instance, pod, kind, op, peer, endpoint, file, subject, storage]

  # A partition that costs the cluster its quorum explains the lost quorum.
  - source_matchers: ['alertname = "EtcdNetworkPartition"', 'severity = "critical"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "EtcdQuorumLost|EtcdServerQuorumLost"', 'origin =~ "exporter|native"']
    equal: [cluster]

  # Without a quorum, all of these fail too.
  - source_matchers: ['alertname = "EtcdQuorumLost"', 'origin = "exporter"']
    target_matchers: ['alertname = "EtcdServerClusterUnreachable"', 'origin = "native"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost)"', 'origin =~ "exporter|native"']
    target_matchers: &etcd-members
      - 'alertname =~ "Etcd(Server)?(MemberDown|MemberMissing|MemberNoLeader|NoFaultTolerance|NetworkPartition|MonitorScrapeErrors)"'
      - 'severity =~ "warning|info"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "quorum_lost"', 'origin =~ "exporter|native"']
    target_matchers: &etcd-raft
      - 'alertname =~ "Etcd(Server)?(LeaderFlapping|RevisionLag|ApplyLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|HeartbeatSendFailures|PeerRoundTripSlow|SnapshotSendFailing|SlowWatchers)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "quorum_lost"', 'origin =~ "exporter|native"']
    target_matchers: &etcd-requests
      - 'alertname =~ "Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|WALFsyncSlow|BackendCommitSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|GRPCRequestsSlow|MonitorScrapeSlow)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  # A cluster may be unreachable only for the exporter, or only for Prometheus. So that
  # mutes the same alerts, but only those that come the same way.
  - source_matchers: ['alertname =~ "Etcd(Server)?(ClusterUnreachable)"', 'origin =~ "exporter|native"']
    target_matchers: *etcd-members
    equal: [cluster, origin, via]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "cluster_unreachable"', 'origin =~ "exporter|native"']
    target_matchers: *etcd-raft
    equal: [cluster, origin, via]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "cluster_unreachable"', 'origin =~ "exporter|native"']
    target_matchers: *etcd-requests
    equal: [cluster, origin, via]

  # A full database mutes the alerts that warned of it, and those on the
  # failing writes.
  - source_matchers:
      - 'alertname =~ "EtcdAlarmActive|EtcdServerAlarmActive"'
      - 'alarm = "NOSPACE"'
      - 'origin =~ "exporter|native"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(DatabaseNearQuota|DatabaseFillingUp|DatabaseFragmented)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind = "alarm_active"'
      - 'alarm = "NOSPACE"'
      - 'origin =~ "exporter|native"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(LatencySLOBurn|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers:
      - 'alertname =~ "EtcdDatabaseNearQuota|EtcdServerDatabaseNearQuota"'
      - 'severity = "critical"'
      - 'origin =~ "exporter|native"'
    target_matchers: ['alertname =~ "EtcdDatabaseFillingUp|EtcdServerDatabaseFillingUp"', 'origin =~ "exporter|native"']
    equal: [cluster, member, instance, pod]
  # Both report different data: the alarm comes from etcd, the other from
  # comparing hashes.
  - source_matchers:
      - 'alertname =~ "EtcdAlarmActive|EtcdServerAlarmActive"'
      - 'alarm = "CORRUPT"'
      - 'origin =~ "exporter|native"'
    target_matchers: ['alertname = "EtcdDataInconsistent"', 'origin =~ "exporter|native"']
    equal: [cluster]

  # The API server sees the same faults from outside. Alerts from etcd itself have more
  # detail, but are not about the other databases that an API server may have.
  - source_matchers: ['alertname =~ "EtcdDatabaseNearQuota|EtcdServerDatabaseNearQuota"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseNearQuota"', 'storage =~ "etcd-0|"', 'origin = "apiserver"']
    equal: [cluster, severity]
  - source_matchers: ['alertname =~ "EtcdDatabaseFillingUp|EtcdServerDatabaseFillingUp"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseFillingUp"', 'storage =~ "etcd-0|"', 'origin = "apiserver"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|AlarmActive)"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "EtcdAPIServerWritesFailing|EtcdAPIServerRequestsSlow"', 'origin = "apiserver"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdAPIServerDatabaseNearQuota"', 'severity = "critical"', 'origin = "apiserver"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseFillingUp"', 'origin = "apiserver"']
    equal: [cluster, storage]
  - source_matchers: ['alertname = "EtcdAPIServerWritesFailing"', 'severity = "critical"', 'origin = "apiserver"']
    target_matchers: ['alertname = "EtcdAPIServerRequestsSlow"', 'origin = "apiserver"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdAPIServerResourceLarge"', 'origin = "apiserver"']
    target_matchers: ['alertname = "EtcdAPIServerResourceGrowing"', 'origin = "apiserver"']
    equal: [cluster, resource]

  # A member does not respond while it is being defragmented.
  - source_matchers: ['alertname =~ "EtcdDefragRunning|EtcdServerDefragRunning"', 'origin =~ "exporter|native"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(MemberDown|ProbeLatencyHigh|WALFsyncSlow|BackendCommitSlow|SlowApplies|SlowReadIndex)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster, member, instance, pod]
  # A member that is down or cut off falls behind, and what it is asked fails or takes long.
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind =~ "member_down|network_partition"', 'origin =~ "exporter|native"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh)"'
      - 'origin =~ "exporter|native"'
    equal: [cluster, member, instance, pod]
  # Rates over the last minutes still show how slow its disk was at the end.
  - source_matchers: ['alertname =~ "Etcd(Server)?(MemberDown)"', 'kind = "member_down"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "Etcd(Server)?(WALFsyncSlow|BackendCommitSlow)"', 'origin =~ "exporter|native"']
    equal: [cluster, member, instance, pod]
  # The alert on a member says what one more failure would cost.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "member_down|endpoint_down|member_unstarted|network_partition"'
      - 'origin = "exporter"'
    target_matchers: ['alertname =~ "Etcd(Server)?(NoFaultTolerance|MonitorScrapeSlow)"', 'origin =~ "exporter|native"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind =~ "member_unstarted|endpoint_down"', 'origin = "exporter"']
    target_matchers: ['alertname =~ "Etcd(Server)?(MemberMissing)"', 'origin =~ "exporter|native"']
    equal: [cluster]
  # Clients of a member that is cut off get errors. If those are enough for a page, it is
  # sent: the warning has woken nobody.
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "network_partition"', 'origin =~ "exporter|native"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|GRPCRequestsSlow|LatencySLOBurn)"'
      - 'severity =~ "warning|info"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(GRPCErrorBudgetBurn)"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "Etcd(Server)?(GRPCErrorsSlowBurn)"', 'origin =~ "exporter|native"']
    equal: [cluster]
  # The revisions of two clusters have nothing to do with each other.
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind =~ "split_brain|cluster_id_mismatch"', 'origin = "exporter"']
    target_matchers: ['alertname =~ "Etcd(Server)?(RevisionLag)"', 'origin =~ "exporter|native"']
    equal: [cluster]

  # A slow disk or network slows down requests on all members.
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind =~ "wal_fsync_slow|peer_round_trip_slow"'
      - 'origin =~ "exporter|native"'
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"'
      - 'severity =~ "warning|info"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(WALFsyncSlow)"', 'severity = "critical"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "Etcd(Server)?(LatencySLOBurn)"', 'origin =~ "exporter|native"']
    equal: [cluster]
  - source_matchers:
      - 'alertname =~ "Etcd.+"'
      - 'kind = "wal_fsync_slow"'
      - 'fault_severity = "critical"'
      - 'origin =~ "exporter|native"'
    target_matchers: ['alertname =~ "Etcd(Server)?(LatencySLOBurn)"', 'origin =~ "exporter|native"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "wal_fsync_slow"', 'origin =~ "exporter|native"']
    target_matchers: ['alertname =~ "Etcd(Server)?(BackendCommitSlow)"', 'origin =~ "exporter|native"']
    equal: [cluster, member, instance, pod]
  # If the cause is unknown, the alert on the probes comes first and stands for the others.
  - source_matchers: ['alertname =~ "Etcd.+"', 'kind = "latency_high"', 'origin = "exporter"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(LatencySLOBurn|SlowApplies|SlowReadIndex|MonitorScrapeSlow)"'
      - 'severity =~ "warning|info"'
      - 'origin =~ "exporter|native"'
    equal: [cluster]

receivers:
  - name: nobody
  - name: console
    webhook_configs:
      - url: http://127.0.0.1:8080/api/v1/alerts/webhook
        send_resolved: true
