# Alertmanager configuration for etcd-monitor's alerts: who gets which
# notifications, how often, and which warnings are muted because another alert
# covers them.
#
#   critical   page, Slack, e-mail, webhook    repeated after 1 hour
#   warning    Slack, e-mail, webhook          repeated after 12 hours
#   info       e-mail per cluster, webhook     repeated after 24 hours
#   none       not sent: only mutes warnings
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
  # are sent at most every five minutes, unless its route has another interval.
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
      # Alertmanager repeats a notification at the first group_interval after
      # repeat_interval has passed, so this one is sent every five minutes.
      group_interval: 1m
      repeat_interval: 270s
    # This matches only our alerts: other programs may have a watchdog with this severity.
    - matchers: ['alertname =~ "Etcd.+"', 'severity = "none"']
      receiver: nobody
    - matchers: ['severity = "critical"']
      group_wait: 10s
      # Alertmanager notices the end of a page only at this interval. If it misses the gap
      # between two outages, the second joins an incident that is already acknowledged.
      group_interval: 1m
      repeat_interval: 1h
      routes:
        # Each exporter has an incident of its own.
        - matchers: ['origin = "exporter"', 'type = "monitoring"']
          group_by: [alertname, cluster, instance]
          routes: &critical
            - {receiver: pagerduty, continue: true}
            - {receiver: slack, continue: true}
            - {receiver: email, continue: true}
            - {receiver: webhook}
        - routes: *critical
    - matchers: ['severity = "warning"']
      repeat_interval: 12h
      routes:
        # Warnings from etcd's own metrics wait for etcd-monitor's alert on the same
        # fault, which then mutes them. That alert may come later: up to 10 s for the exporter
        # to read the member, 15 s for the scrape, and by default a minute for the
        # evaluation. Without etcd-monitor, the wait is unnecessary.
        - matchers: ['origin = "native"']
          group_wait: 90s
          routes: &warning
            - {receiver: slack, continue: true}
            - {receiver: email, continue: true}
            - {receiver: webhook}
        - matchers: ['origin = "exporter"', 'type = "monitoring"']
          group_by: [alertname, cluster, instance]
          routes: *warning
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

# These rules are optional, and only reduce the number of warnings. No rule may mute a page,
# because a source alert mutes even while it is silenced, and the resolution of a muted alert
# may never be sent. If that alert fires again, Alertmanager treats it as already sent. Alerts
# of the kind warning_returned report this case, so no rule may mute them either.
#
# Every source and target names an origin, so that no rule affects other people's alerts. A label
# that both alerts lack counts as equal. A source that is matched by its kind also matches
# EtcdFaultKnown, which copies the kind of another alert and lasts seven minutes longer.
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
          - {href: '{{ template "etcd.link" (index (or .Alerts.Firing .Alerts) 0).Annotations.runbook_url }}', text: Runbook}
          - {href: '{{ template "etcd.link" (index (or .Alerts.Firing .Alerts) 0).Annotations.status_url }}', text: Status page}
          - {href: '{{ template "etcd.link" (index (or .Alerts.Firing .Alerts) 0).Annotations.dashboard_url }}', text: Dashboard}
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
      # etcd-monitor itself, which logs the alerts and keeps their history.
      - url: http://etcd-monitor.example.com:8080/api/v1/alerts/webhook
        send_resolved: true
        max_alerts: 500
        http_config:
          authorization:
            credentials_file: /etc/alertmanager/secrets/webhook_token
