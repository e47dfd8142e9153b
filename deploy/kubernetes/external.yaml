# Generated from the Helm chart by `make manifests`. See docs/kubernetes.md.
---
# Source: etcd-monitor/templates/availability.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd-monitor
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: etcd-monitor
      app.kubernetes.io/instance: etcd-monitor
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
---
# Source: etcd-monitor/templates/availability.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd-monitor
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-monitor
      app.kubernetes.io/instance: etcd-monitor
---
# Source: etcd-monitor/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-monitor
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
data:
  etcd-monitor.yml: |
    clusters:
    - endpoints:
      - https://10.0.0.1:2379
      - https://10.0.0.2:2379
      - https://10.0.0.3:2379
      name: external
      tls:
        ca_file: /etc/etcd-monitor/tls/ca.crt
        cert_file: /etc/etcd-monitor/tls/tls.crt
        key_file: /etc/etcd-monitor/tls/tls.key
---
# Source: etcd-monitor/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: etcd-monitor
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
    app.kubernetes.io/part-of: etcd-monitor
spec:
  selector:
    app.kubernetes.io/name: etcd-monitor
    app.kubernetes.io/instance: etcd-monitor
  ports:
    - {name: http, port: 8080, targetPort: http}
---
# Source: etcd-monitor/templates/workload.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-monitor
  labels:
    app.kubernetes.io/instance: etcd-monitor
    app.kubernetes.io/name: etcd-monitor
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-monitor
      app.kubernetes.io/instance: etcd-monitor
  # Each new pod is scraped twice before the next old one is replaced.
  minReadySeconds: 30
  replicas: 2
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: etcd-monitor
        app.kubernetes.io/name: etcd-monitor
        app.kubernetes.io/part-of: etcd-monitor
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/instance: etcd-monitor
              app.kubernetes.io/name: etcd-monitor
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: etcd-monitor
          image: ghcr.io/etcd-monitor/etcd-monitor:1.9.0
          imagePullPolicy: IfNotPresent
          args:
            - --config.file=/etc/etcd-monitor/config/etcd-monitor.yml
            - --config.poll-interval=10s
            - --web.listen-address=:9379
          # Commands in kubectl exec find the configuration, the exporter, and a directory for their files.
          env:
            - {name: ETCD_MONITOR_CONFIG_FILE, value: /etc/etcd-monitor/config/etcd-monitor.yml}
            - {name: ETCD_MONITOR_WEB_LISTEN_ADDRESS, value: ":9379"}
            # A pod on a node that is booting does not page while another pod sees etcd.
            - {name: ETCD_MONITOR_EXPORTER_GROUP, value: "default/etcd-monitor"}
            # Near its limit, Go then collects garbage sooner instead of being killed.
            - {name: GOMEMLIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}}
          workingDir: /tmp
          ports:
            - {name: http, containerPort: 9379}
          # Neither depends on etcd: if that is down, a restart would not help.
          livenessProbe:
            httpGet: {path: /-/healthy, port: http}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: config, mountPath: /etc/etcd-monitor/config, readOnly: true}
            - {name: tls, mountPath: /etc/etcd-monitor/tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: etcd-monitor}
        - name: tls
          secret: {secretName: etcd-monitor-tls, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
