{{- include "etcd-monitor.defaults" . -}}
{{- $file := .Values.storage.file }}
{{- if and $file.enabled (not $file.volume) (eq (include "etcd-monitor.preset" .) "external") }}
{{- $name := print (include "etcd-monitor.name" .) "-history" }}
{{- $kept := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name }}
{{- if and $kept (not (include "etcd-monitor.ours" (list . $kept))) }}
{{- fail (printf "\n\nThe PersistentVolumeClaim %s does not belong to this release. To keep using the history stored in it, set storage.file.volume.persistentVolumeClaim.claimName=%s.\n" $name $name) }}
{{- end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "etcd-monitor.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # helm uninstall leaves the history
spec:
  accessModes: [ReadWriteOnce]
  {{- with $file.storageClassName }}
  storageClassName: {{ toYaml . }}
  {{- end }}
  resources:
    requests: {storage: {{ $file.size }}}
{{- end }}
