groups:
  # Individual members.
  - name: etcd-monitor-members
    rules:
      # A reboot takes about three minutes. A member does not respond while it is being
      # defragmented; its own metrics say that it is. A member without an endpoint becomes unknown when it
      # returns, so its last sample counts only after a lost scrape.
      - alert: EtcdMemberDown
        # Fires when a member does not respond, and is not being defragmented.
        expr: >-
          min by (cluster, member) (etcd_monitor_member_down or last_over_time(etcd_monitor_member_down[1m]) unless etcd_monitor_member_configured) == 1
          unless on (cluster, member) max_over_time(etcd_monitor_member_defrag_inflight[2m]) == 1
        for: 3m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is down.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} is not responding to etcd-monitor.
            ${tolerance}
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was down.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Configured endpoints that have not responded since the exporter started. If members
      # advertise other addresses, it is unknown which member such an endpoint is. The last sample
      # counts only while no exporter reports, because the series also ends when the endpoint responds.
      - record: etcd_monitor:endpoint_never_reached
        expr: >-
          max by (cluster, endpoint) (label_replace(label_join(
            etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}
            or last_over_time(etcd_monitor_member_unreachable{member="",reason=~"dns|refused|unreachable|timeout"}[1m])
            unless on (cluster) etcd_monitor_cluster_up
          , "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")) == 1
          unless on (cluster, endpoint)
          label_replace(label_join(last_over_time(etcd_monitor_member_unreachable{member!=""}[2m]), "was", "", "endpoint"), "endpoint", "$1", "exported_endpoint", "(.+)")

      # If all members are up, the endpoint is out of date, or its member never joined. That matters
      # only if it leaves the cluster with fewer than three. The alert is held for three minutes while no
      # exporter reports. With keep_firing_for, it would go on saying that a working endpoint has never responded.
      - alert: EtcdMemberDown
        # Fires when an endpoint has never responded, and a member is missing or there are fewer than three.
        expr: >-
          etcd_monitor:endpoint_never_reached and on (cluster) (
            (last_over_time(etcd_monitor_member_configured[3m]) unless on (cluster, member) last_over_time(etcd_monitor_member_up[2m]))
            or last_over_time(etcd_monitor_cluster_voters[3m]) < 3
          )
          or on (cluster, endpoint) (
            group by (cluster, endpoint) (ALERTS{alertname="EtcdMemberDown",kind="endpoint_down",alertstate="firing"})
            and on (cluster, endpoint) last_over_time(etcd_monitor:endpoint_never_reached[3m])
            unless on (cluster) etcd_monitor_cluster_up
          )
        for: 3m
        labels: {severity: warning, origin: exporter, kind: endpoint_down, type: cluster_health}
        annotations:
          summary: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.cluster }} is not responding.'
          description: >-
            ${cause}
            {{ $labels.endpoint }} has not responded since etcd-monitor was started{{ with printf
            "group by (reason) (last_over_time(etcd_monitor_member_unreachable{cluster=%q,endpoint=%q}[3m]) or last_over_time(etcd_monitor_member_unreachable{cluster=%q,exported_endpoint=%q}[3m]))"
            $labels.cluster $labels.endpoint $labels.cluster $labels.endpoint | query | sortByLabel "reason" }}
            ({{ range $i, $e := . }}{{ if $i }}, {{ end }}{{ .Labels.reason }}{{ end }}){{ end }}. A member of
            {{ $labels.cluster }} is down or never joined, or the address is out of date.
            ${tolerance}
          resolved: 'The endpoint {{ $labels.endpoint }} of etcd cluster {{ $labels.cluster }} was not responding.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A member that keeps restarting is up again before EtcdMemberDown fires. Only a restart resets
      # a process's CPU time. Three rolling restarts, as for a new CA, are no crash loop. Members can
      # also crash in turn, and etcd does not tell a stop from a crash, so a fourth restart counts.
      - alert: EtcdMemberRestarting
        # Fires when a member restarts three times in an hour, or four times if all members take turns.
        expr: |-
          max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h])) >= 3
          unless (
            max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h])) == 3
            # No member is more than one turn behind. The hour may begin in the middle of a rolling restart.
            and max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[2h])) <= on (cluster) group_left ()
              1 + min by (cluster) (max by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[2h])))
            # With fewer members, each restart is an outage.
            and on (cluster) count by (cluster) (group by (cluster, member) (resets(etcd_monitor_member_cpu_seconds_total[1h]))) >= 3
            # The members did not wait for each other.
            unless on (cluster) max by (cluster) (min_over_time(etcd_monitor_cluster_has_quorum[1h])) == 0
          )
        labels: {severity: warning, origin: exporter, kind: member_restarting, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} keeps restarting.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} restarted at least
            {{ $value | printf "%.0f" }} times within an hour.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} restarted repeatedly.'
          command: ${diagnose}
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # A member counts towards the quorum size as soon as it is added. Starting it
      # should take less than ten minutes.
      - alert: EtcdMemberUnstarted
        # Fires when a listed member has never started.
        expr: max by (cluster) (last_over_time(etcd_monitor_cluster_unstarted[3m])) > 0
        for: 10m
        labels: {severity: warning, origin: exporter, kind: member_unstarted, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has a member that was added but never started.'
          description: >-
            ${cause}
            Members of {{ $labels.cluster }} that have never started: {{ $value | humanize }}. If they
            are voting members, they raise the quorum size.
            ${tolerance}
          resolved: 'etcd cluster {{ $labels.cluster }} had a member that was added but not started.'
          command: etcd-monitor ctl ${cluster_flags} member list -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      - alert: EtcdLearnerStuck
        # Fires when a member is a learner.
        expr: max by (cluster, member) (last_over_time(etcd_monitor_member_is_learner[15m])) == 1
        for: 1h
        labels: {severity: warning, origin: exporter, kind: learner_stuck, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is still a learner.'
          description: >-
            {{ $labels.member }} in {{ $labels.cluster }} is still a learner. A learner does not vote, so
            it adds no fault tolerance until it is promoted.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was a learner for too long.'
          command: etcd-monitor ctl ${cluster_flags} endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Silent for a day, to leave time for an upgrade.
      - alert: EtcdVersionSkew
        # Fires when the members run different versions.
        expr: >-
          count by (cluster) (
            group by (cluster, version) (last_over_time(etcd_monitor_member_info{version!=""}[15m]))
          ) > 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: version_skew, type: version}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is still running {{ $value | humanize }} different versions.'
          description: >-
            An upgrade of {{ $labels.cluster }} was probably left unfinished {{- range $i, $v := printf
            "count by (version) (group by (member, version) (last_over_time(etcd_monitor_member_info{cluster=%q,version!=\"\"}[3m])))"
            $labels.cluster | query | sortByLabel "version" }}{{ if $i }},{{ else }}. Members by version:{{ end }}
            {{ .Labels.version }} ({{ .Value | humanize }}){{ end }}.
          resolved: 'The members of etcd cluster {{ $labels.cluster }} were running different versions.'
          command: etcd-monitor ctl ${cluster_flags} endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      - alert: EtcdDowngradeOpen
        # Fires when a member reports an enabled downgrade.
        expr: max by (cluster) (last_over_time(etcd_monitor_member_downgrade_enabled[15m])) == 1
        for: 24h
        labels: {severity: info, origin: exporter, kind: downgrade_open, type: version}
        annotations:
          summary: 'A downgrade of etcd cluster {{ $labels.cluster }} is still pending.'
          description: >-
            A downgrade of {{ $labels.cluster }} was enabled, but neither completed nor cancelled. While it is pending, no
            upgrade takes effect, and new members can join only with the older version.
          resolved: 'A downgrade of etcd cluster {{ $labels.cluster }} was pending.'
          command: etcd-monitor ctl ${cluster_flags} endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Informational: membership changes should never go unnoticed.
      - alert: EtcdMembershipChanged
        # Fires when the member list has changed in the last 15 minutes.
        expr: max by (cluster) (increase(etcd_monitor_cluster_membership_changes_total[15m])) > 0
        labels: {severity: info, origin: exporter, kind: membership_changed, type: cluster_health}
        annotations:
          summary: 'The membership of etcd cluster {{ $labels.cluster }} has changed.'
          description: >-
            Members of {{ $labels.cluster }} were added, removed or promoted within the last 15 minutes.
          resolved: 'The membership of etcd cluster {{ $labels.cluster }} changed.'
          command: etcd-monitor ctl ${cluster_flags} member list -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}

      # Revisions are compared within one scrape of one exporter, or the time
      # between two scrapes would look like lag. A busy cluster writes thousands of
      # revisions in a moment, so the lag must amount to half a minute of writes.
      - alert: EtcdRevisionLag
        # Fires when a member is more than 1000 revisions and 30 seconds of writes behind.
        expr: >-
          max by (cluster, member) (
            max without (member) (last_over_time(etcd_monitor_member_revision[3m]))
            - ignoring (member) group_right () last_over_time(etcd_monitor_member_revision[3m])
          )
          > on (cluster) group_left ()
          clamp_min(30 * max by (cluster) (deriv(etcd_monitor_member_revision[5m])), 1000)
        for: 5m
        keep_firing_for: 3m
        labels: {severity: warning, origin: exporter, kind: revision_lag, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} is falling behind.'
          description: >-
            ${cause_of_member}
            {{ $labels.member }} in {{ $labels.cluster }} is {{ $value | printf "%.0f" }} revisions behind the other members.
            Serializable reads from it return stale data, and it cannot take over if another member fails.
          resolved: 'Member {{ $labels.member }} of etcd cluster {{ $labels.cluster }} was behind the others.'
          command: etcd-monitor ctl ${cluster_flags} endpoint status --cluster -w table
          run_on: the exporter's host, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${cluster_dashboard}
