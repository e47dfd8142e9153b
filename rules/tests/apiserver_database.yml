# The database as the API server reports it. The quota is 1000 bytes.
rule_files: [../etcd-apiserver.rules.yml]
group_eval_order: [etcd-apiserver, etcd-apiserver-returns]
evaluation_interval: 1m

tests:
  - name: the size under each of its names
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x30'}
      - {series: 'etcd_apiserver:configured_quota_bytes{cluster="roomy"}', values: '2000x30'}
      # Two API servers report the same two databases.
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '810x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-1",instance="a:443",job="apiserver"}', values: '800x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="b:443",job="apiserver"}', values: '810x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-1",instance="b:443",job="apiserver"}', values: '800x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="full",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '960x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="nearly",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '950x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="roomy",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '960x30'}
      # 1.25, with one member that does not respond, and 1.26.
      - {series: 'etcd_db_total_size_in_bytes{cluster="v25",endpoint="m0",instance="a:443",job="apiserver"}', values: '810x30'}
      - {series: 'etcd_db_total_size_in_bytes{cluster="v25",endpoint="m1",instance="a:443",job="apiserver"}', values: '-1x30'}
      - {series: 'etcd_db_total_size_in_bytes{cluster="v25",endpoint="m2",instance="a:443",job="apiserver"}', values: '700x30'}
      - {series: 'apiserver_storage_db_total_size_in_bytes{cluster="v26",endpoint="https",exported_endpoint="m0",instance="a:443",job="apiserver"}', values: '810x30'}
      # 1.28 has two names, and a label cluster of its own: on a target with that label, and without.
      - {series: 'apiserver_storage_db_total_size_in_bytes{cluster="v28",endpoint="m0",instance="a:443",job="apiserver"}', values: '810x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="v28",exported_cluster="etcd-0",instance="a:443",job="apiserver"}', values: '810x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="etcd-1",instance="a:443",job="apiserver"}', values: '810x30'}
      # No label cluster.
      - {series: 'apiserver_storage_size_bytes{storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '810x30'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing"}', exp_samples: []}
      - eval_time: 9m
        expr: ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="full",storage="etcd-0",severity="critical",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="full",storage="etcd-0",severity="critical",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="prod",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="full",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="nearly",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="v28",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="apiserver",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="apiserver",storage="etcd-1",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="v25",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="v26",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}

  - name: the message names what is written most
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '900x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="200",group="kyverno.io",resource="reports",verb="PUT",instance="a:443",job="apiserver"}', values: '0+120x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="201",resource="pods",verb="POST",instance="a:443",job="apiserver"}', values: '0+60x30'}
      # None of these stores anything.
      - {series: 'apiserver_request_total{cluster="prod",code="200",resource="pods",verb="GET",instance="a:443",job="apiserver"}', values: '0+600x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="409",resource="pods",verb="PUT",instance="a:443",job="apiserver"}', values: '0+600x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="201",dry_run="All",resource="pods",verb="POST",instance="a:443",job="apiserver"}', values: '0+600x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="201",group="authorization.k8s.io",resource="subjectaccessreviews",verb="POST",instance="a:443",job="apiserver"}', values: '0+600x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="201",resource="serviceaccounts",subresource="token",verb="POST",instance="a:443",job="apiserver"}', values: '0+600x30'}
      - {series: 'apiserver_storage_size_bytes{cluster="silent",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '900x30'}
    promql_expr_test:
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="prod",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",cluster="silent",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_near_quota",type="disk_usage"}'}
      - {eval_time: 10m, expr: 'count(etcd_apiserver:writes:rate5m)', exp_samples: [{value: 2}]}
    alert_rule_test:
      - alertname: EtcdAPIServerDatabaseNearQuota
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: prod, storage: etcd-0, severity: warning, origin: apiserver, kind: apiserver_database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database etcd-0 of etcd cluster prod is close to its quota.
              description: >-
                The database of prod has used 90% of the quota set in the rules. At 100%, Kubernetes will be unable to
                create or change objects. The most frequently written resource is reports.kyverno.io.
              resolved: The database etcd-0 of etcd cluster prod was close to its quota.
              command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
              run_on: a machine with kubectl access to prod
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-apiserver?var-cluster=prod
          - exp_labels: {cluster: silent, storage: etcd-0, severity: warning, origin: apiserver, kind: apiserver_database_near_quota, type: disk_usage}
            exp_annotations:
              summary: The database etcd-0 of etcd cluster silent is close to its quota.
              description: >-
                The database of silent has used 90% of the quota set in the rules. At 100%, Kubernetes will be unable to
                create or change objects.
              resolved: The database etcd-0 of etcd cluster silent was close to its quota.
              command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
              run_on: a machine with kubectl access to silent
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
              dashboard_url: /d/etcd-monitor-apiserver?var-cluster=silent

  - name: fast growth
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x60'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '400+4x60'}
      - {series: 'etcd_db_total_size_in_bytes{cluster="v25",endpoint="m0",instance="a:443",job="apiserver"}', values: '400+4x60'}
      - {series: 'apiserver_storage_size_bytes{cluster="step",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '400x20 700x40'}
      - {series: 'apiserver_storage_size_bytes{cluster="small",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '10+6x45'}
      - {series: 'apiserver_storage_size_bytes{cluster="shrinks",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '700-4x60'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 35m
        expr: ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing",cluster="prod",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_filling_up",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing",cluster="v25",severity="warning",origin="apiserver",kind="apiserver_database_filling_up",type="disk_usage"}'}
      - {eval_time: 45m, expr: 'count_over_time(ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing",cluster=~"step|small|shrinks"}[45m])', exp_samples: []}

  - name: slow growth
    interval: 2m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x150'}
      - {series: 'apiserver_storage_size_bytes{cluster="prod",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '400+1x150'}
      - {series: 'apiserver_storage_size_bytes{cluster="slower",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '400+0.5x150'}
      - {series: 'apiserver_storage_size_bytes{cluster="step",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '400x70 700x80'}
    promql_expr_test:
      - {eval_time: 2h, expr: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}
      - eval_time: 4h
        expr: ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing",cluster="prod",storage="etcd-0",severity="warning",origin="apiserver",kind="apiserver_database_filling_up",type="disk_usage"}'}
      - {eval_time: 5h, expr: 'count_over_time(ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing",cluster=~"slower|step"}[5h])', exp_samples: []}

  - name: a file that grows only just before each hourly compaction warns once, until it stops growing or shrinks
    interval: 5m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x200'}
      - {series: 'apiserver_storage_size_bytes{cluster="stops",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '700x9 703 707 710x9 713 717 720x9 723 727 730x9 733 737 740x9 743 747 750x9 753 757 760x9 763 767 770x9 773 777 780x9 783 787 790x9 793 797 800x9 803 807 810x9 813 817 820x9 823 827 830x40'}
      - {series: 'apiserver_storage_size_bytes{cluster="shrinks",storage_cluster_id="etcd-0",instance="a:443",job="apiserver"}', values: '700x9 703 707 710x9 713 717 720x9 723 727 730x9 733 737 740x9 743 747 750x9 753 757 760x9 763 767 770x9 773 777 780x9 783 787 790x9 793 797 800x9 803 807 810x9 813 817 820x9 823 827 400x40'}
    promql_expr_test:
      - eval_time: 775m
        expr: sum by (cluster) (count_over_time((ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"} unless ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"} offset 5m)[13h:5m]))
        exp_samples: [{value: 1, labels: '{cluster="stops"}'}, {value: 1, labels: '{cluster="shrinks"}'}]
      - {eval_time: 790m, expr: 'count by (cluster) (ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"})', exp_samples: [{value: 1, labels: '{cluster="stops"}'}]}
      - {eval_time: 15h, expr: 'ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}', exp_samples: []}

  - name: a large resource
    interval: 1m
    input_series:
      - {series: 'etcd_apiserver:configured_quota_bytes{set_by="test"}', values: '1000x30'}
      - {series: 'apiserver_request_total{cluster="prod",code="200",resource="namespaces",verb="LIST",instance="a:443",job="apiserver"}', values: '1x30'}
      - {series: 'apiserver_resource_size_estimate_bytes{cluster="prod",group="kyverno.io",resource="reports",instance="a:443",job="apiserver"}', values: '410x30'}
      - {series: 'apiserver_resource_size_estimate_bytes{cluster="prod",resource="pods",instance="a:443",job="apiserver"}', values: '400x30'}
      - {series: 'apiserver_resource_size_estimate_bytes{cluster="prod",group="kyverno.io",resource="reports",instance="b:443",job="apiserver"}', values: '410x30'}
      - {series: 'apiserver_resource_size_estimate_bytes{cluster="prod",resource="pods",instance="b:443",job="apiserver"}', values: '400x30'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EtcdAPIServerResourceLarge",alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: ALERTS{alertname="EtcdAPIServerResourceLarge",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerResourceLarge",alertstate="firing",cluster="prod",resource="reports.kyverno.io",severity="warning",origin="apiserver",kind="apiserver_resource_large",type="disk_usage"}'}

  - name: a resource grows
    interval: 1m
    input_series:
      - {series: 'apiserver_storage_objects{cluster="v25",resource="jobs.batch",instance="a:443",job="apiserver"}', values: '100x5 10101x30'}
      # 1.34 has both names.
      - {series: 'apiserver_storage_objects{cluster="prod",resource="jobs.batch",instance="a:443",job="apiserver"}', values: '100x5 10101x30'}
      - {series: 'apiserver_resource_objects{cluster="prod",group="batch",resource="jobs",instance="a:443",job="apiserver"}', values: '100x5 10101x30'}
      - {series: 'apiserver_resource_objects{resource="secrets",instance="a:443",job="apiserver"}', values: '0x5 20000x30'}
      # Too few more, not doubled, and unknown at first.
      - {series: 'apiserver_resource_objects{cluster="prod",resource="pods",instance="a:443",job="apiserver"}', values: '100x5 10100x30'}
      - {series: 'apiserver_resource_objects{cluster="prod",resource="events",instance="a:443",job="apiserver"}', values: '20000x5 40000x30'}
      - {series: 'apiserver_resource_objects{cluster="prod",resource="secrets",instance="a:443",job="apiserver"}', values: '-1x5 50000x30'}
      - {series: 'apiserver_storage_objects{cluster="v25",resource="secrets",instance="a:443",job="apiserver"}', values: '-1x5 50000x30'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="EtcdAPIServerResourceGrowing",alertstate="firing"}', exp_samples: []}
      - eval_time: 23m
        expr: ALERTS{alertname="EtcdAPIServerResourceGrowing",alertstate="firing"}
        exp_samples:
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerResourceGrowing",alertstate="firing",cluster="prod",resource="jobs.batch",severity="info",origin="apiserver",kind="apiserver_resource_growing",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerResourceGrowing",alertstate="firing",cluster="v25",resource="jobs.batch",severity="info",origin="apiserver",kind="apiserver_resource_growing",type="disk_usage"}'}
          - {value: 1, labels: 'ALERTS{alertname="EtcdAPIServerResourceGrowing",alertstate="firing",cluster="apiserver",resource="secrets",severity="info",origin="apiserver",kind="apiserver_resource_growing",type="disk_usage"}'}
