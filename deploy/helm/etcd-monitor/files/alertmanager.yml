# Alertmanager configuration for etcd-monitor's alerts: who gets which
# notifications, how often, and which alerts are muted because a more important
# one covers them.
#
#   critical   page, Slack, e-mail, webhook    repeated after 1 hour
#   warning    Slack, e-mail, webhook          repeated after 12 hours
#   info       e-mail per cluster, webhook     repeated after 24 hours
#   none       not sent: only mutes other alerts
#
# Before you use this file, replace the addresses at example.com, and write each
# secret to the file named in *_file. Use absolute paths: Alertmanager resolves
# relative ones from its working directory, not from this file, and reports a missing
# file only when the first alert arrives. To check the files now, run
# `etcd-monitor check alertmanager FILE`. The directory `templates` must be next to
# this file.
#
# Requires Alertmanager 0.27 or later, because 0.26 treats the newline at the end of
# smtp_password as a part of it. 0.34.1 or later is recommended: earlier versions
# have bugs that let muted alerts through. Works with
# --enable-feature=utf8-strict-mode.

global:
  smtp_smarthost: smtp.example.com:587
  smtp_from: etcd-monitor@example.com
  smtp_auth_username: etcd-monitor@example.com
  smtp_auth_password_file: /etc/alertmanager/secrets/smtp_password
  slack_api_url_file: /etc/alertmanager/secrets/slack_url

templates:
  - templates/*.tmpl

route:
  # The default receiver gets everything that no route below matches, including
  # other people's alerts and unknown severities, so that no alert is lost.
  receiver: slack
  # One notification covers all members with the same alert. Changes to a group
  # are sent at most every five minutes.
  group_by: [alertname, cluster]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # The dead man's switch: this alert always fires. It is forwarded to an
    # external service, which notifies you when it stops arriving.
    - matchers: ['alertname = "EtcdMonitorWatchdog"']
      receiver: watchdog
      group_wait: 0s
      # Alertmanager repeats with every group_interval after which the
      # repeat_interval has passed: this is every five minutes.
      group_interval: 1m
      repeat_interval: 270s
    # Only our own: other programs may have a watchdog with this severity.
    - matchers: ['alertname =~ "Etcd.+"', 'severity = "none"']
      receiver: nobody
    # Alerts from etcd's own metrics wait for etcd-monitor's alert on the same
    # fault, which then mutes them. That one may be later by 10 s until the
    # exporter has read the member, 15 s until the scrape, and by default a minute
    # until the evaluation. Without etcd-monitor, the wait is unnecessary.
    - matchers: ['severity = "critical"']
      group_wait: 10s
      repeat_interval: 1h
      routes:
        - matchers: ['origin = "native"']
          group_wait: 90s
          routes: &critical
            - {receiver: pagerduty, continue: true}
            - {receiver: slack, continue: true}
            - {receiver: email, continue: true}
            - {receiver: webhook}
        - routes: *critical
    - matchers: ['severity = "warning"']
      repeat_interval: 12h
      routes:
        - matchers: ['origin = "native"']
          group_wait: 90s
          routes: &warning
            - {receiver: slack, continue: true}
            - {receiver: email, continue: true}
            - {receiver: webhook}
        - routes: *warning
    - matchers: ['severity = "info"']
      group_by: [cluster]
      group_interval: 30m
      repeat_interval: 24h
      routes:
        - matchers: ['origin = "native"']
          group_wait: 90s
          routes: &info
            - {receiver: email, continue: true}
            - {receiver: webhook}
        - routes: *info

# Alertmanager treats a label that both alerts lack as equal. So `equal` may
# list labels that only some alerts have, but every alert about a cluster must
# have the label `cluster`. Every side names an origin, so that no rule touches other
# people's alerts. A source that is chosen by its kind includes EtcdFaultKnown, which
# lasts seven minutes longer than the alert on the fault, and may begin before it.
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

  - name: watchdog
    webhook_configs:
      # The URL of the external service, which is a secret too.
      - url_file: /etc/alertmanager/secrets/watchdog_url
        send_resolved: false

  - name: pagerduty
    pagerduty_configs:
      - routing_key_file: /etc/alertmanager/secrets/pagerduty_key
        send_resolved: true
        description: '{{ template "etcd.title" . }}'
        severity: '{{ template "etcd.pagerduty.severity" . }}'
        source: '{{ template "etcd.pagerduty.source" . }}'
        component: '{{ template "etcd.pagerduty.component" . }}'
        group: '{{ template "etcd.line" .CommonLabels.cluster }}'
        class: '{{ template "etcd.line" .CommonLabels.kind }}'
        client: Alertmanager
        client_url: '{{ template "etcd.alerts" . }}'
        # Alertmanager leaves out a link without an address.
        links:
          - {href: '{{ template "etcd.link" (index .Alerts 0).Annotations.runbook_url }}', text: Runbook}
          - {href: '{{ template "etcd.link" (index .Alerts 0).Annotations.status_url }}', text: Status page}
          - {href: '{{ template "etcd.link" (index .Alerts 0).Annotations.dashboard_url }}', text: Dashboard}
          - {href: '{{ template "etcd.silence" . }}', text: Silence}
        details:
          firing: '{{ template "etcd.text.alerts" .Alerts.Firing }}'
          resolved: '{{ template "etcd.text.alerts" .Alerts.Resolved }}'

  - name: slack
    slack_configs:
      - channel: '#etcd-alerts'
        username: etcd-monitor
        send_resolved: true
        color: '{{ template "etcd.slack.color" . }}'
        title: '{{ template "etcd.slack.title" . }}'
        title_link: '{{ template "etcd.alerts" . }}'
        text: '{{ template "etcd.slack.text" . }}'
        fallback: '{{ template "etcd.slack.title" . }}'
        footer: '{{ template "etcd.slack.footer" . }}'
        short_fields: true
        fields:
          - {title: Cluster, value: '{{ template "etcd.slack.cluster" . }}'}
          - {title: Severity, value: '{{ template "etcd.slack.severity" . }}'}
          - {title: Alert since, value: '{{ template "etcd.since" . }}'}
          - {title: Kind, value: '{{ template "etcd.slack.kind" . }}'}
        actions:
          - {type: button, text: '{{ template "etcd.runbook.label" . }}', url: '{{ template "etcd.runbook" . }}'}
          - {type: button, text: Silence, url: '{{ template "etcd.silence" . }}'}

  - name: email
    email_configs:
      - to: ops@example.com
        send_resolved: true
        headers:
          Subject: '{{ template "etcd.email.subject" . }}'
        text: '{{ template "etcd.email.text" . }}'
        html: '{{ template "etcd.email.html" . }}'

  - name: webhook
    webhook_configs:
      # etcd-monitor itself: alerts in its log, and their history.
      - url: http://etcd-monitor.example.com:8080/api/v1/alerts/webhook
        send_resolved: true
        max_alerts: 500
        http_config:
          authorization:
            credentials_file: /etc/alertmanager/secrets/webhook_token
