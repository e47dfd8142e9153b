{{- include "etcd-monitor.defaults" . -}}
{{- if .Values.operator.enabled }}
{{- $name := include "etcd-monitor.name" . }}
{{- $labels := include "etcd-monitor.labels" . | fromYaml }}
{{- /* The CustomResourceDefinitions are templates, because Helm never updates those in crds/, and tries to install them even for users without permission. */}}
{{- if and .Values.operator.crds (not (include "etcd-monitor.rival" (list . "CustomResourceDefinitions"))) }}
{{- range $file, $_ := .Files.Glob "files/crds/*.yaml" }}
{{- $crd := $.Files.Get $file | fromYaml }}
{{- $found := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $crd.metadata.name }}
{{- if or (not $found) (include "etcd-monitor.ours" (list $ $found)) }}
---
{{- /* Deleting a CRD would delete all its custom resources. */}}
{{- $_ := set $crd.metadata.annotations "helm.sh/resource-policy" "keep" }}
{{- with $.Values.commonLabels }}{{ $_ := set $crd.metadata "labels" . }}{{ end }}
{{ toYaml $crd }}
{{- /* Helm rejects an object owned by another release, even an uninstalled one. An identical CRD is reused as it is. */}}
{{- else if ne (toJson $found.spec.versions) (toJson $crd.spec.versions) }}
{{- $both := "customresourcedefinitions etcdclusters.etcd.clay.io etcdinspections.etcd.clay.io" }}
{{- fail (printf "\n\nThe CustomResourceDefinition %s differs from this chart's version and does not belong to this release.\nIf another installation keeps it up to date, set operator.crds=false. Otherwise, transfer it to this release and try again:\n\n  kubectl annotate --overwrite %s meta.helm.sh/release-name=%s meta.helm.sh/release-namespace=%s\n  kubectl label --overwrite %s app.kubernetes.io/managed-by=Helm\n" $crd.metadata.name $both $.Release.Name $.Release.Namespace $both) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "etcd-monitor.metadata" . | nindent 2 }}
automountServiceAccountToken: false
{{- $everywhere := has "*" .Values.operator.namespaces }}
{{- $scope := ternary "Cluster" "" $everywhere }}
{{- range ternary (list "") (.Values.operator.namespaces | default (list .Release.Namespace)) $everywhere }}
{{- /* The name includes the namespace, because releases in different namespaces may have the same name. */}}
{{- $metadata := dict "name" (print $name "-" $.Release.Namespace) "labels" $labels }}
{{- with . }}{{ $_ := set $metadata "namespace" . }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [etcd.clay.io]
    resources: [etcdclusters]
    verbs: [list, watch]
  - apiGroups: [etcd.clay.io]
    resources: [etcdinspections]
    verbs: [list, watch, create, delete]
  - apiGroups: [etcd.clay.io]
    resources: [etcdclusters/status, etcdinspections/status]
    verbs: [update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get] # those that EtcdClusters name
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $scope }}Role, name: {{ $metadata.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ toYaml $name }}, namespace: {{ toYaml $.Release.Namespace }}}
{{- end }}
---
# For the Lease that decides which pod writes the status.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "etcd-monitor.metadata" . | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "etcd-monitor.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ toYaml $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ toYaml $name }}, namespace: {{ toYaml .Release.Namespace }}}
{{- end }}
