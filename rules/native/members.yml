groups:
  - name: etcd-native-members
    rules:
      # All targets that are etcd members. While a target is down, its entry is
      # carried over from the previous evaluation, however long that lasts.
      - record: etcd_server:target
        expr: >-
          group by (cluster, job, via, instance, pod, member, server_id) (etcd_server_id)
          or on (cluster, job, instance) (
            last_over_time(etcd_server:target[15m])
            and on (cluster, job, instance) max by (cluster, job, instance) (up) == 0
          )

      # The members behind the targets, each listed once.
      - record: etcd_server:member
        expr: >-
          group by (cluster, job, via, server_id) (label_replace(label_join(
            etcd_server:target
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Whether each voting member sees a leader. Learners are excluded: they may still
      # report a leader for seconds after all voters are gone. Programs that merely import
      # etcd's packages, such as Loki, never see a leader, and are excluded by having no ID.
      - record: etcd_server:has_leader
        expr: |-
          max by (cluster, job, via, instance, pod, member) (label_replace(label_join(
            # The target is an etcd member, but not a learner.
            (etcd_server_has_leader and on (cluster, job, instance) etcd_server_id)
            unless on (cluster, job, instance) etcd_server_is_learner == 1
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # The members that claim to be the leader.
      - record: etcd_server:leader
        expr: >-
          group by (cluster, job, via, server_id) (label_replace(label_join(
            etcd_server_id and on (cluster, job, instance) etcd_server_is_leader == 1
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # Members measure the round-trip time to every peer every 30 seconds, whether the peer
      # is up or not, until it is removed from the cluster. In every version of etcd, this
      # is as good as the member list. The quantile of a native histogram is a number if
      # there are new samples, and NaN if not.
      - record: etcd_server:peer
        expr: >-
          group by (cluster, job, via, server_id) (label_replace(label_replace(label_join(
            increase(etcd_network_peer_round_trip_time_seconds_count[5m]) > 0
            or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds[5m])) >= 0
          , "was", "", "job"), "job", "", "cluster", ".+"), "server_id", "$1", "To", "(.*)"))

      # Clusters in which no voting member can be scraped.
      # A page that this series holds restarts its keep_firing_for.
      - record: etcd_server:cluster_unseen
        expr: |-
          group by (cluster, job, via) (last_over_time(etcd_server:member[1h]))
          # One lost scrape does not count: it would prolong a page whose fault is over.
          unless on (cluster, job, via) (etcd_server:has_leader or last_over_time(etcd_server:has_leader[2m]))
          # An exporter shows that the cluster was removed on purpose.
          unless on (cluster) etcd_monitor:cluster_removed
          or on (cluster, job, via) etcd_server:namesake_unreachable

      # The quorum is not lost as long as any voting member has a leader, even if one member, or two
      # of five, have none.
      - record: etcd_server:has_quorum
        expr: |-
          max by (cluster, job, via) (
            # A last value of 0 bridges a lost scrape. A last value of 1 may be from a dead member.
            etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m]) == 0
            # If no member has a value, as when the last one keeps crashing, the best recent one counts.
            or on (cluster, job, via) max_over_time(etcd_server:has_leader[5m])
          )

      # Clusters in which a sample of has_leader is a minute old and differs from the one before.
      # With long scrape intervals, it may have caught an election.
      - record: etcd_server:quorum_unsettled
        expr: |-
          group by (cluster, job, via) (label_replace(label_join(
            (time() - timestamp(etcd_server_has_leader) >= 60 and etcd_server_has_leader)
            # A sample that agrees with the one before is settled.
            unless etcd_server_has_leader == last_over_time(etcd_server_has_leader[5m] offset 2m)
          , "was", "", "job"), "job", "", "cluster", ".+"))

      # An election takes seconds, so `for` is a minute. Shorter outages count if they keep recurring,
      # because without clients no error rate would show them.
      # Tested in rules/tests/native_members_quorum.yml.
      - alert: EtcdServerQuorumLost
        # Fires when no scraped voting member has a leader, or the cluster has lost it four times in ten minutes.
        expr: |-
          # starts
          max by (cluster, via) (label_replace(label_join(
            # No member has a leader, and this is not just one scrape during an election.
            ((etcd_server:has_quorum == 0 or 0 * etcd_server:namesake_leaderless) unless on (cluster, job, via) etcd_server:quorum_unsettled)
            or (
              # Short outages keep recurring.
              min_over_time(etcd_server:has_quorum[2m]) == 0
              and avg_over_time(etcd_server:has_quorum[10m]) < 0.7 and resets(etcd_server:has_quorum[10m]) >= 4
            )
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            group by (cluster, via) (ALERTS{alertname="EtcdServerQuorumLost",alertstate="firing"})
            and on (cluster, via) label_replace(label_join(
              etcd_server:cluster_unseen
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 1m
        keep_firing_for: 4m
        labels: {severity: critical, origin: native, kind: quorum_lost, type: cluster_health}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} {{ if printf "label_replace(resets(etcd_server:has_quorum[10m]) >= 4, \"cluster\", \"$1\", \"job\", \"(.+)\") and on (cluster, via) ALERTS{cluster=%q,alertname=\"EtcdServerQuorumLost\"}" $labels.cluster | query }}keeps losing its{{ else }}has no{{ end }} leader.'
          description: >-
            {{ if $value }}{{ $labels.cluster }} cannot be checked right now. The alert keeps firing until recovery is confirmed
            {{- else }}Without a leader, writes and linearizable reads fail on scraped members of {{ $labels.cluster }}{{ end }}.
            Do not remove members or use --force-new-cluster.
          resolved: 'etcd cluster {{ $labels.cluster }} had lost its quorum.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Clusters whose targets were removed on purpose.
      - record: etcd_server:cluster_retired
        expr: |-
          group by (cluster, job, via) (
            # The members respond on the same hosts under another name, as when a job is renamed.
            label_replace(label_join(
              label_replace(last_over_time(etcd_server:target[1h]), "host", "$1", "instance", "(.*?)(:[0-9]+)?")
              and on (via, host, server_id) label_replace(etcd_server_id, "host", "$1", "instance", "(.*?)(:[0-9]+)?")
            , "was", "", "job"), "job", "", "cluster", ".+")
            # An exporter dropped the cluster at about the same time. The offset selects a later rule's previous result.
            or ((last_over_time(etcd_server:member[15m]) or etcd_server:partly_unseen offset 1ms) and on (cluster) etcd_monitor:cluster_removed)
            # The result is kept for the hour in which the targets would count as missing.
            or (etcd_server:cluster_retired and on (cluster, job, via) last_over_time(etcd_server:member[1h]))
          )
          # A cluster that still has targets is not retired.
          unless on (cluster, job, via) etcd_server:member

      # A member that cannot be scraped cannot report that it has no leader. This alert fires as long
      # as the targets exist but are down. If discovery drops them, it ends when an exporter shows that
      # the cluster was removed, or after a day. It does not begin for members behind an exporter that
      # is down, because their state is unknown and EtcdMonitorDown pages once for all those clusters.
      # Tested in rules/tests/native_members_quorum.yml and native_members_crash_loop.yml.
      - alert: EtcdServerClusterUnreachable
        # Fires when no voting member can be scraped, or only between repeated crashes.
        expr: |-
          group by (cluster, via) (label_replace(label_join(
            # starts
            # Every cluster that had a target in the last hour is a candidate.
            last_over_time(etcd_server:member[1h])
            # holds
            or ALERTS_FOR_STATE{alertname="EtcdServerClusterUnreachable"} > time() - 86400
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          # clears
          unless on (cluster, via) label_replace(label_join(
            (
              # A voting member can be scraped.
              etcd_server:has_leader unless on (cluster, job, via) etcd_server:namesake_unreachable
              # The moments between the crashes of a crash loop do not count.
              unless on (cluster, job, via) (
                min_over_time(etcd_server:reachable[3m]) == 0
                and resets(etcd_server:reachable[20m]) >= 4 and avg_over_time(etcd_server:reachable[20m]) < 0.8
                # Restarts distinguish a crash loop from lost scrapes.
                and on (cluster, job, via) label_replace(label_join(
                  (resets(process_cpu_seconds_total[20m]) >= 3 or changes(process_start_time_seconds[20m]) >= 3)
                  and on (cluster, job, instance) etcd_server_id
                , "was", "", "job"), "job", "", "cluster", ".+")
              )
            )
            # The targets were removed on purpose.
            or etcd_server:cluster_retired
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          # If the proxying exporter is down, the page does not start, but it does continue.
          unless on (cluster, via) (
            label_replace(etcd_monitor:exporter_missed, "via", "proxy", "", "")
            unless on (cluster, via) ALERTS{alertname="EtcdServerClusterUnreachable",alertstate="firing"}
          )
        for: 2m
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: cluster_unreachable, type: cluster_health}
        annotations:
          summary: '{{ if printf "label_replace(resets(etcd_server:reachable[20m]) >= 4, \"cluster\", \"$1\", \"job\", \"(.+)\") and on (cluster, via) ALERTS{cluster=%q,alertname=\"EtcdServerClusterUnreachable\"}" $labels.cluster | query }}etcd cluster {{ $labels.cluster }} keeps becoming unreachable{{ else }}No voting member of etcd cluster {{ $labels.cluster }} can be scraped{{ end }}.'
          description: >-
            The fault is in {{ $labels.cluster }}, or between it and Prometheus. Clients may or may not be affected.
          resolved: 'etcd cluster {{ $labels.cluster }} was unreachable.'
          command: etcd-monitor diagnose
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # If no member has a leader, EtcdServerQuorumLost fires instead.
      - alert: EtcdServerMemberNoLeader
        # Fires when a voting member has no leader while another has one.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 0
            and on (cluster, job, via) max by (cluster, job, via) (etcd_server:has_leader or last_over_time(etcd_server:has_leader[1m])) == 1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 2m
        keep_firing_for: 3m
        labels: {severity: warning, origin: native, kind: network_partition, type: network_partition}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} sees no leader.'
          description: >-
            Other members of {{ $labels.cluster }} have a leader, but
            {{ or $labels.member $labels.pod $labels.instance }} does not: it is stalled, or cut off from its peers. Clients
            connected to it cannot write.
            {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"cluster\", \"$1\", \"job\", \"(.+)\") and on (cluster, via) ALERTS{cluster=%q,alertname=\"EtcdServerMemberNoLeader\"})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else }}One more failure may cost the cluster its quorum{{ end }}
            {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was cut off from its peers.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # A reboot takes about three minutes. A member that is back at a new address, or that an
      # exporter knows to be removed, is not down, even if discovery still lists its old address.
      - alert: EtcdServerMemberDown
        # Fires when a known member cannot be scraped.
        expr: >-
          group by (cluster, via, instance, pod, member) (label_replace(label_join(
            etcd_server:target and on (cluster, job, instance) max by (cluster, job, instance) (up) == 0
            unless on (cluster, job, via, server_id) etcd_server_id
            unless on (cluster, job, instance, server_id) etcd_server:target_removed
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 3m
        labels: {severity: warning, origin: native, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is down.'
          description: >-
            Prometheus cannot scrape {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }}.
            {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"cluster\", \"$1\", \"job\", \"(.+)\") and on (cluster, via) ALERTS{cluster=%q,alertname=\"EtcdServerMemberDown\"})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else }}One more failure may cost the cluster its quorum{{ end }}
            {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was down.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # A peer without a target was dropped by discovery, or was added and never started.
      - alert: EtcdServerMemberMissing
        # Fires when the members have a peer that is not a known target.
        expr: >-
          group by (cluster, via, server_id) (label_replace(label_join(
            etcd_server:peer unless on (cluster, job, via, server_id) etcd_server:member
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: member_down, type: cluster_health}
        annotations:
          summary: 'Member {{ $labels.server_id }} of etcd cluster {{ $labels.cluster }} is not being scraped.'
          description: >-
            Members of {{ $labels.cluster }} have a peer with the ID {{ $labels.server_id }} that is not a Prometheus target.
            It is down, was never started, or is running unmonitored.
            {{ range printf "max(label_replace(etcd_server:failure_tolerance, \"cluster\", \"$1\", \"job\", \"(.+)\") and on (cluster, via) ALERTS{cluster=%q,alertname=\"EtcdServerMemberMissing\"})" $labels.cluster | query -}}
            {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
            {{- else }}One more failure may cost the cluster its quorum{{ end }}
            {{- else }}Check the quorum before you stop a member{{ end }}.
          resolved: 'Member {{ $labels.server_id }} of etcd cluster {{ $labels.cluster }} was not being scraped.'
          command: etcd-monitor ctl --local member list -w table
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Two leaders belong to the same cluster if some member has both as peers, or is one of them
      # and has the other as a peer. A deposed leader still claims to lead for up to three seconds,
      # and its last scrape for as long as the scrape interval.
      - record: etcd_server:rival_leaders
        expr: |-
          count by (cluster, job, via) (etcd_server:leader)
          # Some member finds more than one leader among itself and its peers.
          and on (cluster, job, via) count by (cluster, job, via, instance) (
            group by (cluster, job, via, instance, server_id) (label_replace(label_join(
              label_replace(
                etcd_network_peer_round_trip_time_seconds_count or etcd_network_peer_round_trip_time_seconds
              , "server_id", "$1", "To", "(.*)")
              or etcd_server_id
            , "was", "", "job"), "job", "", "cluster", ".+"))
            and on (cluster, job, via, server_id) etcd_server:leader
          ) > 1
          # A sample that is a minute old and differs from the one before may have caught an election.
          unless on (cluster, job, via) label_replace(label_join(
            (time() - timestamp(etcd_server_is_leader) >= 60 and etcd_server_is_leader)
            unless etcd_server_is_leader == last_over_time(etcd_server_is_leader[5m] offset 2m)
          , "was", "", "job"), "job", "", "cluster", ".+")

      # Tested in rules/tests/native_members_quorum.yml.
      - alert: EtcdServerMultipleLeaders
        # Fires when two members of one cluster claim to be the leader.
        expr: |-
          # starts
          max by (cluster, via) (label_replace(label_join(
            etcd_server:rival_leaders
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by (cluster, via) (ALERTS{alertname="EtcdServerMultipleLeaders",alertstate="firing",severity="critical"})
            and on (cluster, via) label_replace(label_join(
              # No voting member can be scraped, or some member has been down for over a minute.
              etcd_server:cluster_unseen or ALERTS_FOR_STATE{alertname="EtcdServerMemberDown"} < time() - 60
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
          )
        for: 1m
        keep_firing_for: 3m
        labels: {severity: critical, origin: native, kind: split_brain, type: leader_election}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} has {{ if $value }}{{ $value | humanize }}{{ else }}several{{ end }} leaders.'
          description: >-
            {{ if $value }}If more than one leader is accepting writes, the data in
            {{ $labels.cluster }} is diverging{{ else }}Not all members of {{ $labels.cluster }} can be checked right now.
            The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'etcd cluster {{ $labels.cluster }} had more than one leader.'
          command: etcd-monitor diagnose
          run_on: each etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Leaders that are not peers of each other: most likely two clusters that are
      # scraped under one name. That is no reason to page anyone, but their
      # alerts are merged. Last values count only if no leader is
      # being scraped, or a leader that has just been replaced would count too.
      - alert: EtcdServerMultipleLeaders
        # Fires when several leaders are scraped under one cluster name.
        expr: >-
          max by (cluster, via) (label_replace(label_join(
            count by (cluster, job, via) (
              etcd_server:leader
              or last_over_time(etcd_server:leader[1m]) unless on (cluster, job, via) etcd_server:leader
            ) > 1
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: native, kind: split_brain, type: leader_election}
        annotations:
          summary: '{{ $value | humanize }} leaders are being scraped as etcd cluster {{ $labels.cluster }}.'
          description: >-
            {{ $value | humanize }} members that are scraped as {{ $labels.cluster }} are leaders. If they belong to
            different clusters, give each cluster its own `cluster` label. Until then, alerts cannot say which one
            they are about.
          resolved: 'Several leaders were being scraped as etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor diagnose
          run_on: each etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # Clusters in which a member is down, cut off or missing, or was in the last five minutes. The
      # job name is copied to `cluster` only for the join with ALERTS, and is removed afterwards.
      - record: etcd_server:partly_unseen
        expr: |-
          group by (cluster, job, via) (label_replace(
            label_replace(label_join(
              # The previous result keeps the cluster known after its targets are gone.
              last_over_time(etcd_server:member[5m]) or last_over_time(etcd_server:partly_unseen[5m])
            , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")
            and on (cluster, via) (
              # An alert about an outage is pending or firing.
              last_over_time(ALERTS{alertname=~"EtcdServer(MemberDown|MemberNoLeader|QuorumLost|ClusterUnreachable)"}[5m])
              # A member without a target counts for a day.
              or last_over_time(ALERTS_FOR_STATE{alertname="EtcdServerMemberMissing"}[5m]) > time() - 86400
            )
          , "cluster", "", "either", ";.*"))

      # Catching up takes minutes. A learner that is still one after an hour was
      # forgotten. The range bridges failed scrapes. In etcd 3.5, a learner that joined
      # through a snapshot reports 0, so only the exporter can detect it.
      - alert: EtcdServerLearnerStuck
        # Fires when a member is a learner.
        expr: >-
          max by (cluster, via, instance, pod, member) (label_replace(label_join(
            last_over_time(etcd_server_is_learner[5m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)")) == 1
        for: 1h
        labels: {severity: warning, origin: native, kind: learner_stuck, type: cluster_health}
        annotations:
          summary: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} is still a learner.'
          description: >-
            {{ or $labels.member $labels.pod $labels.instance }} in {{ $labels.cluster }} is still a
            learner. A learner does not vote, so it adds no fault tolerance until it is promoted.
          resolved: 'Member {{ or $labels.member $labels.pod $labels.instance }} of etcd cluster {{ $labels.cluster }} was a learner for too long.'
          command: etcd-monitor ctl --local endpoint status --cluster -w table
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

      # An upgrade should be finished within a day. Programs that only link etcd's packages
      # export a version too, but no ID.
      - alert: EtcdServerVersionSkew
        # Fires when the members run different versions.
        expr: >-
          count by (cluster, via) (group by (cluster, via, server_version) (label_replace(label_join(
            last_over_time(etcd_server_version[5m]) and on (cluster, job, instance) last_over_time(etcd_server_id[5m])
          , "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))) > 1
        for: 24h
        labels: {severity: info, origin: native, kind: version_skew, type: version}
        annotations:
          summary: 'etcd cluster {{ $labels.cluster }} is still running {{ $value | humanize }} different versions.'
          description: >-
            Members of {{ $labels.cluster }} are still running {{ $value | humanize }} different versions of
            etcd. An upgrade was probably left unfinished.
          resolved: 'The members of etcd cluster {{ $labels.cluster }} were running different versions.'
          command: etcd-monitor ctl --local endpoint status --cluster -w table
          run_on: any etcd host in {{ $labels.cluster }}, as root
          runbook_url: ${runbook_url}
          dashboard_url: ${native_dashboard}

  - name: etcd-native-reachability
    rules:
      # Whether any voting member can be scraped, 1 or 0.
      - record: etcd_server:reachable
        expr: >-
          group by (cluster, job, via) (etcd_server:has_leader)
          or 0 * group by (cluster, job, via) (last_over_time(etcd_server:has_leader[5m]))
