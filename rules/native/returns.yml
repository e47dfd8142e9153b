groups:
  # Alertmanager does not notice when a muted warning ends. If the warning fires again,
  # Alertmanager treats it as already sent. This group reports such warnings.
  - name: etcd-native-returns
    rules:
      # 1 while a warning is firing, then 0 for as long as Alertmanager may wait to send the resolution.
      - record: etcd_server:warning_firing
        expr: >-
          max by (cluster, alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id) (label_replace(
            ALERTS{alertname=~"Etcd.+",origin="native",severity="warning",kind!="warning_returned",alertstate="firing"}
            or 0 * last_over_time(ALERTS{alertname=~"Etcd.+",origin="native",severity="warning",kind!="warning_returned",alertstate="firing"}[7m])
          , "name", "$1", "alertname", "(.*)"))

      # Generated from the inhibition rules by `make generate`.
      - record: etcd_server:warning_muted
        expr: |-
          group by (cluster, alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id) (
            etcd_server:warning_firing{alertname=~"Etcd.+",kind!="warning_returned"}
              and on (cluster, kind) ALERTS{alertname=~"Etcd.+",origin="exporter",alertstate="firing"}
            or etcd_server:warning_firing
              and on (alertname, cluster, member, instance, pod, kind, op, endpoint, file, subject, storage) ALERTS{alertname=~"Etcd.+",severity="critical",origin=~"exporter|native|apiserver",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd.+",alertname!="EtcdMemberDown",kind!="warning_returned",type=~"cluster_health|network_partition|leader_election|high_latency|proposal_queue|errors|monitoring"}
              and on (cluster, origin, via) ALERTS{alertname=~"Etcd(Server)?(QuorumLost|ClusterUnreachable)",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|HeartbeatSendFailures|ProposalsPending|MonitorScrapeSlow)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"quorum_lost|alarm_active|network_partition|wal_fsync_slow|peer_round_trip_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(WritesSlow)"}
              and on (cluster) ALERTS{alertname="EtcdServerGRPCRequestsSlow",method=~"Put|DeleteRange|Txn",origin="native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(RevisionLag|ProposalsPending|ProposalsFailing|SlowApplies|SlowReadIndex|PeerRoundTripSlow|SnapshotSendFailing|HeartbeatSendFailures|ProbeLatencyHigh|BackendCommitSlow)"}
              and on (cluster, member, instance, pod) ALERTS{alertname=~"Etcd.+",kind=~"member_down|network_partition|defrag_running|wal_fsync_slow",origin=~"exporter|native",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(NoFaultTolerance|MemberMissing|MonitorScrapeSlow)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"member_down|endpoint_down|member_unstarted|network_partition",origin="exporter",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(DatabaseNearQuota|DatabaseFragmented)"}
              and on (cluster) ALERTS{alertname=~"Etcd(Server)?(AlarmActive|DatabaseFillingUp)",alarm!="CORRUPT",origin=~"exporter|native",severity="critical",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(ProbeLatencyHigh|LatencySLOBurn|GRPCRequestsSlow|WritesSlow|GRPCErrorBudgetBurn|GRPCErrorsSlowBurn|SlowApplies|SlowReadIndex|RevisionLag)"}
              and on (cluster) ALERTS{alertname=~"Etcd.+",kind=~"latency_slo_burn|grpc_error_budget_burn|split_brain|cluster_id_mismatch",origin=~"exporter|native",severity!="warning",fault_severity!="warning",alertstate="firing"}
            or etcd_server:warning_firing{alertname=~"Etcd(Server)?(MemberDown|MemberMissing)",via="proxy"}
              and on (cluster) ALERTS{alertname="EtcdMonitorDown",origin="exporter",alertstate="firing"}
          )

      # The last sample is 1 if the resolution may have been muted, and 0 if it was not.
      - record: etcd_server:warning_ended_muted
        expr: >-
          max by (cluster, alertname, name, origin, kind, type, via, member, instance, pod, method, missing, peer, server_id) (
            (last_over_time(etcd_server:warning_muted[7m]) or etcd_server:warning_firing)
            and etcd_server:warning_firing == 0
          )

      # After twelve hours, Alertmanager repeats the warning itself. This alert lasts as long as the
      # warning, even if the warning is muted again. Like group_wait, `for` gives the alert about a
      # cause time to fire first.
      - alert: EtcdServerWarningReturned
        # Fires when a warning returns within 12 hours of ending while muted.
        expr: >-
          group by (cluster, name, via, instance, pod, member) (
            etcd_server:warning_firing == 1 and last_over_time(etcd_server:warning_ended_muted[12h]) == 1
            unless etcd_server:warning_muted
            or etcd_server:warning_firing == 1
            and on (cluster, name, via, instance, pod, member) ALERTS{alertname="EtcdServerWarningReturned",alertstate="firing"}
          )
        for: 2m
        labels: {severity: warning, origin: native, kind: warning_returned, type: monitoring}
        annotations:
          summary: '{{ $labels.name }} is firing again in etcd cluster {{ $labels.cluster }}.'
          description: >-
            {{ $labels.name }} has returned{{ with or $labels.member $labels.pod $labels.instance }} on {{ . }}{{ end }} in {{ $labels.cluster }}.
            If it was muted when it last ended, Alertmanager may not send it this time.
          resolved: '{{ $labels.name }} was firing again in etcd cluster {{ $labels.cluster }}.'
          command: etcd-monitor diagnose
          run_on: the host of {{ or $labels.instance "a member" }} in {{ $labels.cluster }}, as root
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
          dashboard_url: /d/etcd-monitor-native?var-cluster={{ $labels.cluster | urlquery }}
