{{- include "etcd-monitor.defaults" . -}}
{{- if and (include "etcd-monitor.operator" .) (include "etcd-monitor.exporter" .) }}
{{- $tls := .Values.access.tls }}
{{- $endpoint := .Values.prometheusOperator.endpoint }}
{{- if and $tls (not $endpoint.tlsConfig) }}
{{- fail "\n\nPrometheus needs TLS settings to verify the pods' certificate: set prometheusOperator.endpoint.tlsConfig.\n" }}
{{- end }}
{{- $credentials := pick $endpoint "authorization" "basicAuth" "oauth2" "bearerTokenSecret" "bearerTokenFile" }}
{{- if and (include "etcd-monitor.login" .) (not (merge $credentials (pick ($endpoint.tlsConfig | default dict) "cert" "certFile"))) }}
{{- fail "\n\nconfig.api.auth.reading requires Prometheus to authenticate: set prometheusOperator.endpoint.authorization, basicAuth, oauth2, or a client certificate in tlsConfig.\n" }}
{{- end }}
{{- $site := include "etcd-monitor.site" . | fromYaml }}
{{- $onNodes := include "etcd-monitor.place" . | fromYaml }}
{{- $ours := prepend $site.ofClusters $site.cluster | join "|" }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "etcd-monitor.selection.metadata" (list . "ServiceMonitor" dict) }}
spec:
  selector:
    matchLabels:
      {{- include "etcd-monitor.selector" . | nindent 6 }}
  endpoints:
    - port: http
      {{- $path := include "etcd-monitor.metricsPath" . }}
      {{- if and (ne $path "/metrics") (not $endpoint.path) }}
      path: {{ toYaml $path }}
      {{- end }}
      interval: {{ .Values.prometheusOperator.interval }}
      {{- /* The scrape timeout must not exceed the interval. */}}
      {{- if not (regexMatch "^([0-9]|[0-9]+m)s$" .Values.prometheusOperator.interval) }}
      scrapeTimeout: 10s
      {{- end }}
      # Keep the labels endpoint and member of the series.
      honorLabels: true
      # Where the operator is told to ignore honorLabels, this restores them.
      metricRelabelings:
        - {action: labelmap, regex: exported_({{ $ours }}|member|endpoint|service)}
        - {action: labeldrop, regex: exported_({{ $ours }}|member|endpoint|service)}
        {{- if $onNodes }}
        # Only the series up needs the label that is added below.
        - {action: labeldrop, regex: etcd_node}
        {{- end }}
        {{- with $endpoint.metricRelabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if $tls }}
      scheme: https
      {{- end }}
      {{- with omit $endpoint "relabelings" "metricRelabelings" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      relabelings:
        # The instance of a DaemonSet pod is its node. The pod's name would start
        # new series with every update.
        - {action: labeldrop, regex: pod|endpoint}
        - action: replace # the default; without it, Argo CD reports a difference
          sourceLabels: [__meta_kubernetes_pod_controller_kind, __meta_kubernetes_pod_node_name]
          regex: DaemonSet;(.+)
          targetLabel: instance
        {{- if $onNodes }}
        # The node's address, by which the disk alerts find its node_exporter.
        - {action: replace, sourceLabels: [__address__], regex: "(.+):[0-9]+", targetLabel: etcd_node}
        {{- end }}
        {{- with $endpoint.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
