groups:
  - name: etcd-apiserver
    rules:
      - record: etcd_apiserver:configured_quota_bytes
        expr: |-
          vector(0)
      - record: etcd_apiserver:scraped
        expr: |-
          group by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            last_over_time(apiserver_request_total{resource="namespaces"}[5m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_apiserver:db_size_bytes
        expr: |-
          max by («cluster:», job, storage«keep:, LABEL») (label_replace(label_join(
            label_replace(max_over_time(apiserver_storage_size_bytes{storage_cluster_id!=""}[5m]), "storage", "$1", "storage_cluster_id", "(.*)") > 0
            or label_replace(max_over_time(apiserver_storage_size_bytes{storage_cluster_id="",exported_cluster!=""}[5m]), "storage", "$1", "exported_cluster", "(.*)") > 0
            or label_replace(label_replace(
              max_over_time(apiserver_storage_size_bytes{storage_cluster_id="",exported_cluster=""}[5m])
            , "storage", "$1", 'cluster', "(etcd-[0-9]+)"), 'cluster', "", 'cluster', "etcd-[0-9]+") > 0
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) or on («cluster:», job«keep:, LABEL») max by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            max_over_time(apiserver_storage_db_total_size_in_bytes[5m]) > 0
            or max_over_time(etcd_db_total_size_in_bytes[5m]) > 0
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_apiserver:quota_bytes
        expr: |-
          min by («cluster:», job«keep:, LABEL») (
            label_join(group by («cluster:», job«keep:, LABEL») (etcd_apiserver:scraped or etcd_apiserver:db_size_bytes), "name", "", "«cluster:»", "job")
            * on (name) group_left min by (name«keep:, LABEL») (label_replace(etcd_apiserver:configured_quota_bytes > 0, "name", "$1", "«cluster:»", "(.+)"))
          ) or group by («cluster:», job«keep:, LABEL») (etcd_apiserver:scraped or etcd_apiserver:db_size_bytes) * on () group_left min(etcd_apiserver:configured_quota_bytes{name="",«cluster:»=""} > 0)
      - record: etcd_apiserver:objects
        expr: |-
          max by («cluster:», job, resource«keep:, LABEL») (label_replace(label_join(
            label_replace(label_join(
              last_over_time(apiserver_resource_objects[5m]) >= 0 or last_over_time(apiserver_storage_objects[5m]) >= 0
            , "resource", ".", "resource", "group"), "resource", "$1", "resource", "(.*)[.]")
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_apiserver:resource_size_bytes
        expr: |-
          max by («cluster:», job, resource«keep:, LABEL») (label_replace(label_join(
            label_replace(label_join(
              last_over_time(apiserver_resource_size_estimate_bytes[5m]) >= 0
            , "resource", ".", "resource", "group"), "resource", "$1", "resource", "(.*)[.]")
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_apiserver:writes:rate5m
        expr: |-
          sum by («cluster:», job, resource«keep:, LABEL») (label_replace(label_join(
            label_replace(label_join(
              max by («cluster:», job, instance, group, version, resource, subresource, scope, verb, code«keep:, LABEL») (
                rate(apiserver_request_total{verb=~"POST|PUT|PATCH|APPLY|DELETE|DELETECOLLECTION",dry_run="",group!~"authentication.k8s.io|authorization.k8s.io",subresource!="token",resource!="",code=~"2.."}[5m])
              )
            , "resource", ".", "resource", "group"), "resource", "$1", "resource", "(.*)[.]")
          , "was", "", "job"), "job", "", "«cluster:»", ".+"))
      - record: etcd_apiserver:request_duration_seconds:p99
        expr: |-
          histogram_quantile(0.99,
            sum by («cluster:», job, operation, le«keep:, LABEL») (label_replace(label_join(
              rate(etcd_request_duration_seconds_bucket{operation=~"get|create|update|delete|updateGet|deleteGet"}[5m])
            , "was", "", "job"), "job", "", "«cluster:»", ".+"))
          ) or histogram_quantile(0.99,
            sum by («cluster:», job, operation«keep:, LABEL») (label_replace(label_join(
              rate(etcd_request_duration_seconds{operation=~"get|create|update|delete|updateGet|deleteGet"}[5m])
            , "was", "", "job"), "job", "", "«cluster:»", ".+"))
          )
      - record: etcd_apiserver:write_errors:ratio_rate5m
        expr: |-
          sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(etcd_request_errors_total{operation=~"create|update|delete",reason!="Conflict"}[5m])
            or 0 * rate(etcd_requests_total{operation=~"create|update|delete"}[5m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) / (sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(etcd_requests_total{operation=~"create|update|delete"}[5m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) > 0) or sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(apiserver_request_total{verb=~"POST|PUT|PATCH|APPLY|DELETE|DELETECOLLECTION",dry_run="",group!~"authentication.k8s.io|authorization.k8s.io",subresource!="token",resource!="",code=~"500|504"}[5m])
            or 0 * rate(apiserver_request_total{verb=~"POST|PUT|PATCH|APPLY|DELETE|DELETECOLLECTION",dry_run="",group!~"authentication.k8s.io|authorization.k8s.io",subresource!="token",resource!=""}[5m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) / (sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(apiserver_request_total{verb=~"POST|PUT|PATCH|APPLY|DELETE|DELETECOLLECTION",dry_run="",group!~"authentication.k8s.io|authorization.k8s.io",subresource!="token",resource!=""}[5m])
            unless on («cluster:», job«keep:, LABEL») etcd_requests_total
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) > 0)
      - record: etcd_apiserver:write_errors:ongoing
        expr: |-
          sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(etcd_request_errors_total{operation=~"create|update|delete",reason!="Conflict"}[2m])
            or rate(apiserver_request_total{verb=~"POST|PUT|PATCH|APPLY|DELETE|DELETECOLLECTION",code=~"500|504"}[2m]) unless on («cluster:», job«keep:, LABEL») etcd_requests_total
          , "was", "", "job"), "job", "", "«cluster:»", ".+")) > bool 0.05 * sum by («cluster:», job«keep:, LABEL») (label_replace(label_join(
            rate(etcd_requests_total{operation=~"create|update|delete"}[2m])
          , "was", "", "job"), "job", "", "«cluster:»", ".+") or on («cluster:», job«keep:, LABEL») etcd_apiserver:writes:rate5m)
      - alert: EtcdAPIServerDatabaseNearQuota
        expr: |-
          max by («cluster:», storage«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:db_size_bytes / on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes > 0.8
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} is close to its quota.'
          description: >-
            The database of {{ $labels.«cluster:» }} has used {{ $value | printf "%.3g" | humanizePercentage }} of the quota set in the rules. At 100%, Kubernetes will be unable to create or change objects {{- with printf "topk(1, label_replace(etcd_apiserver:writes:rate5m > 0, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:»«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,origin=\"apiserver\"})" $labels.«cluster:»«keep: $labels.LABEL» | query }}. The most frequently written resource is {{ . | first | label "resource" }}{{ end }}.
          resolved: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} was close to its quota.'
          command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerDatabaseNearQuota
        expr: |-
          # starts
          max by («cluster:», storage«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:db_size_bytes / on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes > 0.95
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          or (
            # holds
            0 * group by («cluster:», storage«keep:, LABEL») (ALERTS{alertname="EtcdAPIServerDatabaseNearQuota",alertstate="firing",severity="critical"})
            and on («cluster:», storage«keep:, LABEL») label_replace(label_join(
              # The size was measured within the last day.
              last_over_time(etcd_apiserver:db_size_bytes[1d])
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:», storage«keep:, LABEL») label_replace(label_join(
              # The size is being measured again.
              etcd_apiserver:db_size_bytes
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: apiserver, kind: apiserver_database_near_quota, type: disk_usage}
        annotations:
          summary: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} has almost reached its quota.'
          description: >-
            {{ if $value -}} The database of {{ $labels.«cluster:» }} has used {{ $value | printf "%.3g" | humanizePercentage }} of the quota set in the rules. At 100%, Kubernetes will be unable to create or change objects {{- with printf "topk(1, label_replace(etcd_apiserver:writes:rate5m > 0, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:»«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,origin=\"apiserver\"})" $labels.«cluster:»«keep: $labels.LABEL» | query }}. The most frequently written resource is {{ . | first | label "resource" }}{{ end }} {{- else }}{{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} had almost reached its quota.'
          command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerDatabaseFillingUp
        expr: |-
          max by («cluster:», storage«keep:, LABEL») (label_replace(label_join(
            (
              (etcd_apiserver:quota_bytes - on («cluster:», job«keep:, LABEL») group_right etcd_apiserver:db_size_bytes) / (deriv(etcd_apiserver:db_size_bytes[10m]) > 0) < 3 * 3600
              and etcd_apiserver:db_size_bytes + 3 * 3600 * deriv(etcd_apiserver:db_size_bytes[10m] offset 10m) > on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes
              or
              (etcd_apiserver:quota_bytes - on («cluster:», job«keep:, LABEL») group_right etcd_apiserver:db_size_bytes) / (deriv(etcd_apiserver:db_size_bytes[2h]) > 0) < 24 * 3600
              and etcd_apiserver:db_size_bytes + 24 * 3600 * deriv(etcd_apiserver:db_size_bytes[2h] offset 2h) > on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes
              and etcd_apiserver:db_size_bytes >= 0.9 * max_over_time(etcd_apiserver:db_size_bytes[2h])
            ) > 0
            and etcd_apiserver:db_size_bytes / on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes > 0.3
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) or max by («cluster:», storage«keep:, LABEL») (label_replace(label_join(
            0 < (etcd_apiserver:quota_bytes - on («cluster:», job«keep:, LABEL») group_right etcd_apiserver:db_size_bytes) / (deriv(etcd_apiserver:db_size_bytes[2h]) > 0) < 48 * 3600
            and etcd_apiserver:db_size_bytes >= 0.9 * max_over_time(etcd_apiserver:db_size_bytes[2h])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) and on («cluster:», storage«keep:, LABEL») ALERTS{alertname="EtcdAPIServerDatabaseFillingUp",alertstate="firing"}
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_database_filling_up, type: disk_usage}
        annotations:
          summary: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} will be full within a day.'
          description: >-
            At its recent growth rate, the database of {{ $labels.«cluster:» }} will reach its quota in {{ $value | humanizeDuration | reReplaceAll "([dhm]( [1-9].?[hm])?) .*|[.][0-9]+" "$1" }} {{- with printf "topk(1, label_replace(etcd_apiserver:writes:rate5m > 0, \"«cluster:»\", \"$1\", \"job\", \"(.+)\") and on («cluster:»«keep:, LABEL») ALERTS{«cluster:»=%q«keep:,LABEL=%q»,origin=\"apiserver\"})" $labels.«cluster:»«keep: $labels.LABEL» | query }}. The most frequently written resource is {{ . | first | label "resource" }}{{ end }}.
          resolved: 'The database{{ with $labels.storage }} {{ . }}{{ end }} of etcd cluster {{ $labels.«cluster:» }} was filling up.'
          command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerResourceLarge
        expr: |-
          max by («cluster:», resource«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:resource_size_bytes / on («cluster:», job«keep:, LABEL») group_left etcd_apiserver:quota_bytes > 0.4
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_resource_large, type: disk_usage}
        annotations:
          summary: 'Much of the database of etcd cluster {{ $labels.«cluster:» }} is taken up by {{ $labels.resource }}.'
          description: >-
            The API server of {{ $labels.«cluster:» }} estimates that {{ $labels.resource }} take up {{ $value | printf "%.3g" | humanizePercentage }} of the database quota, not counting old revisions.
          resolved: 'Much of the database of etcd cluster {{ $labels.«cluster:» }} was taken up by {{ $labels.resource }}.'
          command: kubectl get --raw /metrics | awk '/^apiserver_resource_size_estimate_bytes/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerResourceGrowing
        expr: |-
          max by («cluster:», resource«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:objects - min_over_time(etcd_apiserver:objects[1d]) > 10000
            and etcd_apiserver:objects > 2 * min_over_time(etcd_apiserver:objects[1d])
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 15m
        labels: {severity: info, origin: apiserver, kind: apiserver_resource_growing, type: disk_usage}
        annotations:
          summary: 'The number of {{ $labels.resource }} in etcd cluster {{ $labels.«cluster:» }} has more than doubled within a day.'
          description: >-
            There are {{ $value | printf "%.0f" }} more {{ $labels.resource }} in {{ $labels.«cluster:» }} than at the lowest point of the last day.
          resolved: 'The number of {{ $labels.resource }} in etcd cluster {{ $labels.«cluster:» }} was growing fast.'
          command: kubectl get --raw /metrics | awk '/^apiserver_(storage|resource)_objects/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerDatabaseNearQuota.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerRequestsSlow
        expr: |-
          max by («cluster:»«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:request_duration_seconds:p99 > 1
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_requests_slow, type: high_latency}
        annotations:
          summary: 'API server requests to etcd cluster {{ $labels.«cluster:» }} are slow.'
          description: >-
            The slowest 1% of single-object requests from the API server of {{ $labels.«cluster:» }} to etcd are taking about {{ $value | printf "%.3g" | humanizeDuration }} or longer.
          resolved: 'API server requests to etcd cluster {{ $labels.«cluster:» }} were slow.'
          command: kubectl get --raw /metrics | awk '/^apiserver_storage_list_fetched_objects_total/ {print $2, $1}' | sort -g | tail
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerRequestsSlow.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerWritesFailing
        expr: |-
          max by («cluster:»«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:write_errors:ratio_rate5m > 0.05
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_writes_failing, type: errors}
        annotations:
          summary: 'Writes from the API server to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ $value | printf "%.3g" | humanizePercentage }} of writes in {{ $labels.«cluster:» }} are failing. Before Kubernetes 1.28, the figure includes admission webhook failures.
          resolved: 'Writes from the API server to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: kubectl get --raw /readyz/etcd
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerWritesFailing.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerWritesFailing
        expr: |-
          # starts
          max by («cluster:»«keep:, LABEL») (label_replace(label_join(
            etcd_apiserver:write_errors:ratio_rate5m > 0.5
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
          # The page does not start for a single episode that is over before it would fire.
          unless on («cluster:»«keep:, LABEL») (
            label_replace(label_join(
              etcd_apiserver:write_errors:ongoing == 0 and resets(etcd_apiserver:write_errors:ongoing[1h]) == 1
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            and on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="pending",severity="critical"} offset 5m
            unless on («cluster:»«keep:, LABEL») ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",severity="critical"}
          )
          or (
            # holds
            0 * group by («cluster:»«keep:, LABEL») (ALERTS{alertname="EtcdAPIServerWritesFailing",alertstate="firing",severity="critical"})
            and on («cluster:»«keep:, LABEL») label_replace(label_join(
              # Writes were measured within the last day.
              last_over_time(etcd_apiserver:write_errors:ratio_rate5m[1d])
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            # clears
            unless on («cluster:»«keep:, LABEL») label_replace(label_join(
              # Writes are being measured again.
              etcd_apiserver:write_errors:ratio_rate5m
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
          )
        for: 5m
        labels: {severity: critical, origin: apiserver, kind: apiserver_writes_failing, type: errors}
        annotations:
          summary: 'Most writes from the API server to etcd cluster {{ $labels.«cluster:» }} are failing.'
          description: >-
            {{ if $value -}} {{ $value | printf "%.3g" | humanizePercentage }} of writes in {{ $labels.«cluster:» }} are failing. The database may be full, or etcd may be unavailable. Before Kubernetes 1.28, the figure includes admission webhook failures {{- else }}{{ $labels.«cluster:» }} cannot be measured right now. The alert keeps firing until recovery is confirmed{{ end }}.
          resolved: 'Most writes from the API server to etcd cluster {{ $labels.«cluster:» }} were failing.'
          command: kubectl get --raw /readyz/etcd
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerWritesFailing.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
      - alert: EtcdAPIServerMetricsMissing
        expr: |-
          max by («cluster:», missing«keep:, LABEL») (label_replace(label_join(
            label_replace(etcd_apiserver:scraped unless on («cluster:», job«keep:, LABEL») etcd_apiserver:quota_bytes, "missing", "quota", "", "")
            or label_replace(etcd_apiserver:scraped unless on («cluster:», job«keep:, LABEL») etcd_apiserver:db_size_bytes, "missing", "size", "", "")
            or label_replace(etcd_apiserver:scraped unless on («cluster:», job«keep:, LABEL») etcd_apiserver:objects, "missing", "objects", "", "")
            or label_replace(
              etcd_apiserver:scraped and etcd_apiserver:scraped offset 3m
              unless on («cluster:», job«keep:, LABEL») etcd_apiserver:request_duration_seconds:p99
            , "missing", "latency", "", "")
          , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")) or label_replace(
            group by («cluster:»«keep:, LABEL») (label_replace(label_join(
              last_over_time(etcd_apiserver:scraped[1h])
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)"))
            unless on («cluster:»«keep:, LABEL») label_replace(label_join(
              etcd_apiserver:scraped
            , "either", ";", "«cluster:»", "job"), "«cluster:»", "$1", "either", ";(.*)")
            or label_replace(absent_over_time(etcd_apiserver:scraped[1h]), "«cluster:»", "unknown", "", "")
            and on () etcd_apiserver:configured_quota_bytes offset 3m > 0
          , "missing", "requests", "", "")
        for: 10m
        labels: {severity: warning, origin: apiserver, kind: apiserver_metrics_missing, type: monitoring}
        annotations:
          summary: 'Alerts for etcd cluster {{ $labels.«cluster:» }} cannot fire, because their input is missing: {{ $labels.missing }}.'
          description: >-
            {{ if eq $labels.missing "quota" }}No quota is set for {{ $labels.«cluster:» }} in the rules {{- else if eq $labels.missing "requests" }}Prometheus has no request metrics from the API server {{- else }}The API server of {{ $labels.«cluster:» }} does not export this metric, or Prometheus is dropping it{{ end }}.
          resolved: 'The alerts for etcd cluster {{ $labels.«cluster:» }} lacked an input: {{ $labels.missing }}.'
          command: etcd-monitor check prometheus http://localhost:9090
          run_on: the Prometheus host
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdAPIServerMetricsMissing.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
  - name: etcd-apiserver-returns
    rules:
      - record: etcd_apiserver:warning_firing
        expr: |-
          max by («cluster:», alertname, name, kind, storage«keep:, LABEL») (label_replace(
            ALERTS{alertname=~"Etcd.+",origin="apiserver",severity="warning",kind!="warning_returned",alertstate="firing"}
            or 0 * last_over_time(ALERTS{alertname=~"Etcd.+",origin="apiserver",severity="warning",kind!="warning_returned",alertstate="firing"}[7m])
          , "name", "$1", "alertname", "(.*)"))
      - record: etcd_apiserver:warning_muted
        expr: |-
          group by («cluster:», alertname, name, kind, storage«keep:, LABEL») (
            etcd_apiserver:warning_firing
              and on (alertname, «cluster:», member, instance, pod, kind, op, endpoint, file, subject, storage«keep:, LABEL») ALERTS{alertname=~"Etcd.+",severity="critical",origin=~"exporter|native|apiserver",alertstate="firing"}
          )
      - record: etcd_apiserver:warning_ended_muted
        expr: |-
          max by («cluster:», alertname, name, kind, storage«keep:, LABEL») (
            (last_over_time(etcd_apiserver:warning_muted[7m]) or etcd_apiserver:warning_firing)
            and etcd_apiserver:warning_firing == 0
          )
      - alert: EtcdAPIServerWarningReturned
        expr: |-
          group by («cluster:», name, storage«keep:, LABEL») (
            etcd_apiserver:warning_firing == 1 and last_over_time(etcd_apiserver:warning_ended_muted[12h]) == 1
            unless etcd_apiserver:warning_muted
            or etcd_apiserver:warning_firing == 1
            and on («cluster:», name, storage«keep:, LABEL») ALERTS{alertname="EtcdAPIServerWarningReturned",alertstate="firing"}
          )
        for: 1m
        labels: {severity: warning, origin: apiserver, kind: warning_returned, type: monitoring}
        annotations:
          summary: '{{ $labels.name }} is firing again in etcd cluster {{ $labels.«cluster:» }}.'
          description: >-
            {{ $labels.name }} has returned{{ with $labels.storage }} on {{ . }}{{ end }} in {{ $labels.«cluster:» }}. If it was muted when it last ended, Alertmanager may not send it this time.
          resolved: '{{ $labels.name }} was firing again in etcd cluster {{ $labels.«cluster:» }}.'
          command: kubectl get --raw /readyz/etcd
          run_on: a machine with kubectl access to {{ $labels.«cluster:» }}
          runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdWarningReturned.md
          dashboard_url: /d/etcd-monitor-apiserver?var-cluster={{ $labels.«cluster:» | urlquery }}«keep:{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}»
          status_url: /
