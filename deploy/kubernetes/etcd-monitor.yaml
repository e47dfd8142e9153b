# For installations that have applied this file before: objects keep their names, labels
# and Secret. For a new one, use external.yaml or the Helm chart, see docs/kubernetes.md.
#
# It monitors a cluster whose certificates you have: here those of kubeadm, from a
# control-plane node.
#   cd /etc/kubernetes/pki/etcd && kubectl -n monitoring create secret generic etcd-monitor-tls \
#     --from-file=ca.crt --from-file=client.crt=healthcheck-client.crt --from-file=client.key=healthcheck-client.key
#   kubectl -n monitoring apply -f etcd-monitor.yaml -f prometheusrule.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-monitor
  labels: {app.kubernetes.io/name: etcd-monitor}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: etcd-monitor}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd-monitor}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd-monitor
          image: ghcr.io/etcd-monitor/etcd-monitor:1.8.0
          args:
            - --endpoints=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
            - --cacert=/tls/ca.crt
            - --cert=/tls/client.crt
            - --key=/tls/client.key
          ports:
            - {name: http, containerPort: 8080}
          # Neither asks etcd: a cluster that is down is no reason to restart.
          livenessProbe:
            httpGet: {path: /-/healthy, port: http}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: etcd-monitor-tls, defaultMode: 0440}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-monitor
  labels: {app.kubernetes.io/name: etcd-monitor}
spec:
  selector: {app.kubernetes.io/name: etcd-monitor}
  ports:
    - {name: http, port: 8080}
---
# For prometheus-operator. Add the label that your Prometheus selects by.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: etcd-monitor
  labels: {app.kubernetes.io/name: etcd-monitor}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: etcd-monitor}
  endpoints:
    # The labels endpoint and member are of the series, not of the Service.
    - port: http
      interval: 15s
      scrapeTimeout: 10s
      honorLabels: true
      # Where the operator is told to ignore honorLabels, this restores them.
      metricRelabelings:
        - {action: labelmap, regex: exported_(cluster|member|endpoint|service)}
        - {action: labeldrop, regex: exported_(cluster|member|endpoint|service)}
