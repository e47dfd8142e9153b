{{- include "etcd-monitor.defaults" . -}}
{{- if include "etcd-monitor.exporter" . -}}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $onNodes := not (empty $place) }}
{{- $hostFiles := and $onNodes (not .Values.tls.secretName) }}
{{- $user := ternary $place.user 65532 $hostFiles | int }}
{{- $security := include "etcd-monitor.security" (dict "root" . "user" $user) | fromYaml }}
{{- $file := .Values.storage.file }}
{{- if and $file.enabled $onNodes $security.pod.runAsNonRoot (not $file.volume) }}
{{- fail "\n\nHistory cannot be stored on the node if you use Talos, tls.secretName or runAsUser: set storage.file.volume, or use storage.postgresql.\n" }}
{{- end }}
{{- $access := .Values.access }}
{{- if and $access.webConfig (not $access.secretName) }}
{{- fail "\n\naccess.webConfig refers to a file in a Secret: set access.secretName.\n" }}
{{- end }}
{{- if and (contains "/etc/etcd-monitor/access/" (toJson (omit .Values.config "prometheus"))) (not $access.secretName) }}
{{- fail "\n\nconfig refers to files in /etc/etcd-monitor/access, which are mounted from a Secret: set access.secretName.\n" }}
{{- end }}
{{- if and $access.tls (not $access.webConfig) }}
{{- fail "\n\naccess.tls requires a web configuration file in the Secret: set access.webConfig to that file's name.\n" }}
{{- end }}
{{- $scheme := ternary ", scheme: HTTPS" "" $access.tls }}
{{- $operator := .Values.operator }}
{{- if and $operator.enabled $onNodes }}
{{- fail "\n\nThe operator runs in a Deployment, not on every node with etcd: install another release with preset=external for the EtcdCluster objects.\n" }}
{{- end }}
{{- if and $operator.enabled (eq (int $operator.port) (int .Values.port)) }}
{{- fail "\n\nThe operator and etcd-monitor share a pod: give operator.port and port different values.\n" }}
{{- end }}
{{- range $name, $job := pick .Values "backup" "defrag" }}{{ if and $operator.enabled $job.enabled }}
{{- fail (printf "\n\n%s.enabled does not cover clusters defined by EtcdCluster objects: install another release for the operator.\n" $name) }}
{{- end }}{{ end }}
{{- if and $operator.enabled (include "etcd-monitor.login" .) (not $operator.tokenFile) }}
{{- fail "\n\nconfig.api.auth.reading requires the operator to authenticate: set operator.tokenFile.\n" }}
{{- end }}
{{- include "etcd-monitor.apart.exporter" . }}
{{- $configFile := ternary "/etc/etcd-monitor/clusters/current/etcd-monitor.yml" "/etc/etcd-monitor/config/etcd-monitor.yml" (not (empty $operator.enabled)) }}
{{- $selector := include "etcd-monitor.selector" . | fromYaml }}
apiVersion: apps/v1
kind: {{ ternary "DaemonSet" "Deployment" $onNodes }}
metadata:
  {{- include "etcd-monitor.metadata" . | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "etcd-monitor.selector" . | nindent 6 }}
  # Each new pod is scraped twice before the next old one is replaced.
  minReadySeconds: 30
  {{- if $onNodes }}
  # Two pods cannot share the port of a node, so the old one must stop first.
  updateStrategy:
    rollingUpdate: {maxUnavailable: 1}
  {{- else }}
  replicas: {{ .Values.replicas }}
  {{- if $file.enabled }}
  # Only one pod at a time can write to the file.
  strategy: {type: Recreate}
  {{- else }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- end }}
  {{- end }}
  template:
    metadata:
      labels:
        {{- $labels := merge (dict) $selector (.Values.podLabels | default dict) (dict "app.kubernetes.io/part-of" "etcd-monitor") }}
        {{- merge $labels .Values.commonLabels | toYaml | nindent 8 }}
      {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
      {{- if $operator.enabled }}
      {{- /* Without this, kubectl exec reports the chosen container on standard error, where "token" prints the line for the tokens file. */}}
      {{- $annotations = merge $annotations (dict "kubectl.kubernetes.io/default-container" "etcd-monitor") }}
      {{- end }}
      {{- if not $onNodes }}
      {{- $annotations = merge $annotations (dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp") }}
      {{- end }}
      {{- with (include "etcd-monitor.config" . | fromYaml).storage }}
      {{- /* Unlike the rest of the configuration, these two sections require a restart. */}}
      {{- $annotations = merge (dict "checksum/storage" (toYaml . | sha256sum)) $annotations }}
      {{- end }}
      {{- with omit (.Values.config.prometheus | default dict) "custom_rules" "helper_alerts" "native_limits" }}
      {{- $annotations = merge (dict "checksum/prometheus" (toYaml . | sha256sum)) $annotations }}
      {{- end }}
      {{- with (.Values.config.api).telemetry_path }}
      {{- /* The ServiceMonitor follows the path at once, so the pods must too. */}}
      {{- $annotations = merge (dict "checksum/telemetry-path" (sha256sum .)) $annotations }}
      {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- if $operator.enabled }}
      serviceAccountName: {{ include "etcd-monitor.name" . | toYaml }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "etcd-monitor.pullSecrets" . }}
      imagePullSecrets:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ toYaml . }}
      {{- end }}
      {{- if $onNodes }}
      hostNetwork: true
      {{- else }}
      topologySpreadConstraints:
        {{- $apart := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" }}
        {{- range .Values.topologySpreadConstraints | default (list $apart) }}
        {{- /* Without a selector, a constraint would count no pods. */}}
        {{- set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" $selector)) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with include "etcd-monitor.affinity" . | fromYaml }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if or $onNodes .Values.tolerations }}
      tolerations:
        {{- if $onNodes }}
        - operator: Exists
        {{- end }}
        {{- with .Values.tolerations }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      securityContext:
        {{- if $hostFiles }}
        # The owner of the key on the node. All capabilities are dropped.
        {{- end }}
        {{- toYaml $security.pod | nindent 8 }}
      {{- if $operator.enabled }}
      initContainers:
        # Writes the configuration without EtcdClusters, so that etcd-monitor can start.
        - name: prepare
          {{- include "etcd-monitor.sidecar" . | nindent 10 }}
          securityContext: {{ toJson $security.container }}
          args:
            - --prepare
            {{- include "etcd-monitor.sidecar.files" . | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/etcd-monitor/config, readOnly: true}
            - {name: clusters, mountPath: /etc/etcd-monitor/clusters}
      {{- end }}
      containers:
        - name: etcd-monitor
          image: {{ include "etcd-monitor.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --config.file={{ $configFile }}
            {{- if $operator.enabled }}
            - --config.poll-interval=2s
            {{- else }}
            - --config.poll-interval=10s
            {{- end }}
            - --web.listen-address=:{{ .Values.port }}
            {{- with .Values.access.webConfig }}
            - {{ print "--web.config.file=/etc/etcd-monitor/access/" . | toJson }}
            {{- end }}
            {{- with .Values.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          # Commands in kubectl exec find the configuration, the exporter, and a directory for their files.
          env:
            {{- $replaced := dict }}
            {{- range .Values.extraEnv }}{{ $_ := set $replaced .name true }}{{ end }}
            - {name: ETCD_MONITOR_CONFIG_FILE, value: {{ $configFile }}}
            - {name: ETCD_MONITOR_WEB_LISTEN_ADDRESS, value: ":{{ .Values.port }}"}
            {{- if not (or (.Values.config.monitoring).exporter_group $replaced.ETCD_MONITOR_EXPORTER_GROUP) }}
            # A pod on a node that is booting does not page while another pod sees etcd.
            - {name: ETCD_MONITOR_EXPORTER_GROUP, value: {{ print .Release.Namespace "/" (include "etcd-monitor.name" .) | toJson }}}
            {{- end }}
            {{- if and ((.Values.resources).limits).memory (not $replaced.GOMEMLIMIT) }}
            # Near its limit, Go then collects garbage sooner instead of being killed.
            - {name: GOMEMLIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          workingDir: /tmp
          {{- with include "etcd-monitor.keys" . }}{{ . | nindent 10 }}{{ end }}
          ports:
            - {name: http, containerPort: {{ .Values.port }}}
          # Neither depends on etcd: if that is down, a restart would not help.
          livenessProbe:
            {{- if $access.webConfig }}
            # A mistake in this file rejects all requests until it is corrected. After a
            # restart, the pod would not even start.
            tcpSocket: {port: http}
            {{- else }}
            httpGet: {path: /-/healthy, port: http}
            {{- end }}
          readinessProbe:
            httpGet: {path: /-/ready, port: http{{ $scheme }}}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml $security.container | nindent 12 }}
          volumeMounts:
            {{- include "etcd-monitor.mounts" . | nindent 12 }}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.backup.enabled }}
            - {name: backup, mountPath: /backup, readOnly: true}
            {{- end }}
            {{- if $file.enabled }}
            - {name: history, mountPath: /var/lib/etcd-monitor}
            {{- end }}
            {{- if $operator.enabled }}
            - {name: clusters, mountPath: /etc/etcd-monitor/clusters, readOnly: true}
        - name: operator
          {{- include "etcd-monitor.sidecar" . | nindent 10 }}
          securityContext: {{ toJson $security.container }}
          args:
            {{- include "etcd-monitor.sidecar.files" . | nindent 12 }}
            - --exporter.url={{ ternary "https" "http" $access.tls }}://localhost:{{ .Values.port }}
            {{- with $operator.tokenFile }}
            - {{ print "--exporter.token-file=/etc/etcd-monitor/access/" . | toJson }}
            {{- end }}
            - --web.listen-address=:{{ $operator.port }}
            - --lease={{ .Release.Namespace }}/{{ include "etcd-monitor.name" . }}
            - --service-account=/var/run/secrets/kubernetes.io/serviceaccount
            {{- if not (has "*" $operator.namespaces) }}
            {{- range $operator.namespaces | default (list .Release.Namespace) }}
            - --namespace={{ . }}
            {{- end }}
            {{- end }}
          ports:
            - {name: operator, containerPort: {{ $operator.port }}}
          # A new pod must have all clusters before an old one stops.
          readinessProbe:
            httpGet: {path: /-/ready, port: operator}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /-/healthy, port: operator}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          volumeMounts:
            - {name: config, mountPath: /etc/etcd-monitor/config, readOnly: true}
            - {name: clusters, mountPath: /etc/etcd-monitor/clusters}
            {{- if $access.secretName }}
            - {name: access, mountPath: /etc/etcd-monitor/access, readOnly: true}
            {{- end }}
            - {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            {{- end }}
      volumes:
        {{- include "etcd-monitor.volumes" . | nindent 8 }}
        - name: tmp
          emptyDir: {}
        {{- if $operator.enabled }}
        # Credentials of the EtcdClusters, in memory.
        - name: clusters
          emptyDir: {medium: Memory, sizeLimit: 64Mi}
        - name: token
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- if $file.enabled }}
        {{- $volume := dict "persistentVolumeClaim" (dict "claimName" (print (include "etcd-monitor.name" .) "-history")) }}
        {{- if $onNodes }}{{ $volume = dict "hostPath" (dict "path" "/var/lib/etcd-monitor" "type" "DirectoryOrCreate") }}{{ end }}
        - {{ merge (dict "name" "history") ($file.volume | default $volume) | toJson }}
        {{- end }}
{{- end }}
