# Alertmanager of compose.yaml: all alerts go to etcd-monitor. For e-mail, Slack,
# PagerDuty and webhooks, see rules/alertmanager.yml.
route:
  receiver: console
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 4h

# As in rules/alertmanager.yml.
inhibit_rules:
  # If etcd-monitor reports a fault, the same alert from etcd's own metrics is
  # muted.
  - source_matchers: ['origin = "exporter"']
    target_matchers: ['origin = "native"']
    equal: [cluster, kind]
  # Without the exporter, members that are scraped through it look down. The
  # critical alert fires only after five minutes, but the one with severity
  # none mutes immediately. It has the label `cluster`, so the clusters of other
  # exporters are not affected.
  - source_matchers: ['alertname = "EtcdMonitorDown"']
    target_matchers: ['via = "proxy"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdMonitorDown"']
    target_matchers: ['alertname = "EtcdClusterNoLongerObserved"']
    equal: [cluster]

  # The same alert with a higher severity mutes the lower ones.
  - source_matchers: ['severity = "critical"', 'alertname =~ "Etcd.+"']
    target_matchers: ['severity =~ "warning|info"']
    equal: [alertname, cluster, member, instance, pod, kind, op, peer, endpoint, file, subject, storage]
  - source_matchers: ['severity = "warning"', 'alertname =~ "Etcd.+"']
    target_matchers: ['severity = "info"']
    equal: [alertname, cluster, member, instance, pod, kind, op, peer, endpoint, file, subject, storage]

  # A partition that costs the cluster its quorum explains the lost quorum.
  - source_matchers: ['alertname = "EtcdNetworkPartition"', 'severity = "critical"']
    target_matchers: ['alertname =~ "EtcdQuorumLost|EtcdServerQuorumLost"']
    equal: [cluster]

  # Without a quorum, all of these fail too.
  - source_matchers: ['alertname =~ "EtcdQuorumLost|EtcdClusterUnreachable"']
    target_matchers: ['alertname =~ "EtcdServerQuorumLost|EtcdServerClusterUnreachable"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|ClusterUnreachable)"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(MemberDown|MemberMissing|MemberNoLeader|NoFaultTolerance|LeaderFlapping|RevisionLag|ApplyLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|HeartbeatSendFailures|PeerRoundTripSlow|SnapshotSendFailing|SlowWatchers)"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|ClusterUnreachable)"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|WALFsyncSlow|BackendCommitSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|GRPCRequestsSlow|MonitorScrapeErrors|MonitorScrapeSlow)"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|ClusterUnreachable)"']
    target_matchers: ['alertname = "EtcdNetworkPartition"', 'severity = "warning"']
    equal: [cluster]

  # A full database mutes the alerts that warned of it, and those on the
  # failing writes.
  - source_matchers: ['alertname =~ "EtcdAlarmActive|EtcdServerAlarmActive"', 'alarm = "NOSPACE"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(DatabaseNearQuota|DatabaseFillingUp|DatabaseFragmented|LatencySLOBurn|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn)"'
    equal: [cluster]
  - source_matchers: ['alertname =~ "EtcdDatabaseNearQuota|EtcdServerDatabaseNearQuota"', 'severity = "critical"']
    target_matchers: ['alertname =~ "EtcdDatabaseFillingUp|EtcdServerDatabaseFillingUp"']
    equal: [cluster, member, instance, pod]
  # Both report different data: the alarm comes from etcd, the other from
  # comparing hashes.
  - source_matchers: ['alertname =~ "EtcdAlarmActive|EtcdServerAlarmActive"', 'alarm = "CORRUPT"']
    target_matchers: ['alertname = "EtcdDataInconsistent"']
    equal: [cluster]

  # The API server sees the same faults from outside. Alerts from etcd itself have more
  # detail, but are not about the other databases that an API server may have.
  - source_matchers: ['alertname =~ "EtcdDatabaseNearQuota|EtcdServerDatabaseNearQuota"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseNearQuota"', 'storage =~ "etcd-0|"']
    equal: [cluster, severity]
  - source_matchers: ['alertname =~ "EtcdDatabaseFillingUp|EtcdServerDatabaseFillingUp"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseFillingUp"', 'storage =~ "etcd-0|"']
    equal: [cluster]
  - source_matchers: ['alertname =~ "Etcd(Server)?(QuorumLost|AlarmActive)"']
    target_matchers: ['alertname =~ "EtcdAPIServerWritesFailing|EtcdAPIServerRequestsSlow"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdAPIServerDatabaseNearQuota"', 'severity = "critical"']
    target_matchers: ['alertname = "EtcdAPIServerDatabaseFillingUp"']
    equal: [cluster, storage]
  - source_matchers: ['alertname = "EtcdAPIServerWritesFailing"', 'severity = "critical"']
    target_matchers: ['alertname = "EtcdAPIServerRequestsSlow"']
    equal: [cluster]
  - source_matchers: ['alertname = "EtcdAPIServerResourceLarge"']
    target_matchers: ['alertname = "EtcdAPIServerResourceGrowing"']
    equal: [cluster, resource]

  # A member does not respond while it is being defragmented.
  - source_matchers: ['alertname =~ "EtcdDefragRunning|EtcdServerDefragRunning"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(MemberDown|ProbeLatencyHigh|WALFsyncSlow|BackendCommitSlow|SlowApplies|SlowReadIndex)"'
    equal: [cluster, member, instance, pod]
  # A member that is down falls behind, and rates over the last minutes still show how
  # slow it was at the end.
  - source_matchers: ['alertname =~ "EtcdMemberDown|EtcdServerMemberDown"']
    target_matchers:
      - 'alertname =~ "Etcd(Server)?(RevisionLag|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|WALFsyncSlow|BackendCommitSlow)"'
    equal: [cluster, member, instance, pod]

receivers:
  - name: console
    webhook_configs:
      - url: http://127.0.0.1:8080/api/v1/alerts/webhook
        send_resolved: true
