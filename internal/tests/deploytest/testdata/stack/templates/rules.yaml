apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: stack, labels: {release: {{ .Release.Name }}}}
spec:
  groups:
    - name: general
      rules:
        - {alert: Watchdog, expr: vector(1), labels: {severity: none}}
        {{- if not .Values.defaultRules.disabled.InfoInhibitor }}
        - alert: InfoInhibitor
          expr: >-
            count by (namespace) (ALERTS{severity="info"})
            unless count by (namespace) (ALERTS{severity=~"critical|warning",alertstate="firing"})
          labels: {severity: none}
        {{- end }}
    {{- if .Values.defaultRules.rules.etcd }}
    - name: etcd
      rules:
        - alert: etcdInsufficientMembers
          expr: avg without (instance, pod) (up{job=~".*etcd.*"}) <= 0.5
          for: 3m
          labels: {severity: critical}
        - alert: etcdNoLeader
          expr: etcd_server_has_leader{job=~".*etcd.*"} < 1
          for: 1m
          labels: {severity: critical}
    {{- end }}
