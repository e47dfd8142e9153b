commonLabels: {owner: "007", tier: all, app.kubernetes.io/name: theirs, app.kubernetes.io/part-of: platform}
podLabels: {tier: pod, app.kubernetes.io/instance: theirs}
image:
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
extraEnv: [{name: GOMEMLIMIT, value: 100MiB}]
extraVolumes: [{name: ca, configMap: {name: ca}}]
extraVolumeMounts: [{name: ca, mountPath: /ca}]
podSecurityContext: {fsGroup: 2000000, runAsGroup: 0}
securityContext: {readOnlyRootFilesystem: false, runAsNonRoot: true, capabilities: {add: [KILL]}}
topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions: [{key: zone, operator: Exists}]
        - matchFields: [{key: metadata.name, operator: In, values: [cp-1]}]
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: zone, labelSelector: {matchLabels: {owner: "007"}}}
extraManifests:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: ca}, data: {text: "{{ $labels.cluster }}"}}
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: templated}
    data: {text: {{ .Release.Name }}}
