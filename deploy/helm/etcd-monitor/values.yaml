# Where etcd runs: kubeadm, k3s, rke2, talos, kops, or external (set endpoints).
# "auto" detects it. This works with helm install, but not with helm template
# (Argo CD). "managed" is for EKS, GKE, AKS and others without access to etcd: it
# installs no exporter, only what apiServer describes.
preset: auto

# Alerts and a dashboard that need only the API server's metrics. See docs/kubernetes.md.
apiServer:
  # The quota of etcd's database, such as 8GiB, which no metric reports. If it is set,
  # they are installed, with any preset. The preset managed requires it.
  quota: ""

# Value of the label cluster in all metrics and alerts. Must be unique.
clusterName: default

# Endpoints of an external etcd. One is enough: the other members are discovered.
endpoints: []

tls:
  # Secret with ca.crt, tls.crt and tls.key, in the namespace of the release. With
  # a preset, it replaces the files on the node, and the pods do not run as root.
  secretName: ""
  # Directory on the nodes, if it differs from the preset's: CERTIFICATES_DIR/etcd
  # if you changed kubeadm's certificatesDir, DIR/server/tls/etcd if you changed the
  # data-dir of k3s or RKE2.
  hostDirectory: ""

# Any other section of etcd-monitor's configuration file, such as
#   monitoring: {thresholds: {max_latency_ms: 50}}
# Running pods apply changes within two minutes, or log that a key needs a restart. The rules,
# routes and dashboards of this chart follow the section prometheus, as in
#   prometheus: {cluster_label: etcd_cluster, keep_labels: [team]}
# Labels for one cluster's series and alerts, which must be among keep_labels:
#   etcd: {labels: {team: storage}}
# A preset has alerts about etcd's disks. To choose the file systems yourself ("" for none):
#   etcd: {data_volume: '{job="node", instance=~"etcd-.*", mountpoint="/data"}'}
# To turn off, delay or relabel one alert:
#   prometheus: {custom_rules: {EtcdPeerRoundTripSlow: {enabled: false}}}
config: {}

# Additional flags for "etcd-monitor serve".
extraArgs: []
# Additions to the containers and pods of the exporter and of the jobs.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Labels for every object and pod. They do not replace the chart's own, and no selector uses them.
commonLabels: {}
# Further objects. A mapping is installed as it is, and a string is a Helm template.
extraManifests: []

# Who may use the port. By default, everybody who can reach it can read the metrics,
# the status page and the API, but change nothing. See docs/security.md.
access:
  # Secret whose files are mounted at /etc/etcd-monitor/access, for config.api.auth:
  #   api: {auth: {reading: bound, tokens_file: /etc/etcd-monitor/access/tokens, ...}}
  secretName: ""
  # File in this Secret with passwords or TLS for the port, for --web.config.file.
  webConfig: ""
  # Whether that file sets up TLS.
  tls: false

# A CronJob that backs up each cluster and tests the backup by restoring it. The
# pods of etcd-monitor also mount the volume, for alerts about missing backups.
backup:
  enabled: false
  schedule: "17 1 * * *"
  keep: 14 # backups per cluster
  # A job that takes longer, with all its attempts, is stopped, so that the next one can start.
  activeDeadlineSeconds: 7200
  # Count what each backup holds, print it in the log of the job, and push it to
  # config.benchmark.pushgateway.url for the dashboard and EtcdDatabaseResourceLarge.
  census: false
  # A volume that all these pods can mount, such as
  #   persistentVolumeClaim: {claimName: etcd-backup}
  # An external etcd requires one. With a preset, the default is /var/lib/etcd-backup
  # on the node where the job runs. If there are several nodes, choose one with
  # nodeSelector, such as
  #   kubernetes.io/hostname: cp-1
  volume: {}
  nodeSelector: {}
  # An object store instead, such as s3://bucket/prefix. The Secret has the access keys,
  # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; other settings are in config.backup.s3.
  # Backups are tested in the volume first, by default one that is removed with the pod.
  address: ""
  secretName: ""
  # The test needs memory for all keys, and disk space for two copies of the database.
  resources:
    requests: {cpu: 100m, memory: 256Mi}

# A CronJob that defragments each cluster, one member at a time. Set its conditions in
# config.maintenance.defragment. If it stops doing its job, EtcdDefragOverdue fires.
defrag:
  enabled: false
  # By default at 03:47. With hours among the conditions, it is when they begin, and both are in UTC.
  schedule: ""
  # Required with one or two voting members, whose clients all have to wait.
  allowOutage: false
  # A job that takes longer is stopped, so that the next one can start.
  activeDeadlineSeconds: 7200
  # The time in which a stopped job must finish its member and release its lock.
  terminationGracePeriodSeconds: 900
  resources:
    requests: {cpu: 20m, memory: 64Mi}

# Persistent history. By default, each pod keeps the last hours in memory. For other
# settings, such as retention, use config.storage.
storage:
  # A file on a volume. Requires replicas: 1. With a preset, each node has its own
  # file in /var/lib/etcd-monitor, except on Talos, which needs a volume.
  file:
    enabled: false
    size: 2Gi # of the PersistentVolumeClaim
    storageClassName: "" # default: that of the cluster
    # An existing volume instead, such as {persistentVolumeClaim: {claimName: history}}
    volume: {}
  # For any number of pods. For port, database, user and TLS, use
  # config.storage.postgresql.
  postgresql:
    host: ""
    # Secret with the key password, mounted at /etc/etcd-monitor/storage. It can also
    # contain the CA certificate for ssl_root_cert.
    secretName: ""

# Monitors also the clusters that EtcdCluster objects describe. Requires preset: external;
# endpoints are optional.
operator:
  enabled: false
  # Namespaces with EtcdClusters and the Secrets that they name. Default: the namespace of
  # the release. ["*"] is all, and lets the operator read every Secret in the cluster.
  namespaces: []
  # Whether to install the CustomResourceDefinitions. Set it in one release only.
  crds: true
  # File in access.secretName with a token for etcd-monitor, if access requires one.
  tokenFile: ""
  # Port of the operator's health endpoints and metrics.
  port: 9380
  resources:
    requests: {cpu: 10m, memory: 48Mi}
    limits: {memory: 256Mi}

# Replaces "etcd-monitor" in the names of objects and in the label app.kubernetes.io/name.
# An alias changes no name: if a release has this chart several times, set it for all but one.
nameOverride: ""
# The name of the objects, instead of RELEASE-etcd-monitor.
fullnameOverride: ""

# Leaves the user and groups of pods for an external etcd to OpenShift. "auto" does so if
# the cluster has OpenShift's API, unless the release already runs with a fixed user.
openshift: auto

# A parent chart may also set enabled, for the condition of the dependency, and
# global.imageRegistry and global.imagePullSecrets.
image:
  repository: ghcr.io/etcd-monitor/etcd-monitor
  tag: "" # default: the appVersion of the chart
  digest: "" # sha256:..., which takes precedence over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Number of pods for an external etcd. With a preset, each node with etcd has one.
replicas: 2

# Port of the pods. With a preset, they use the node's network.
port: 9379

# If you must set a CPU limit, use at least 100m for three members, and more for larger
# fleets. A lower limit delays the latency probes, which makes etcd look slow.
resources:
  requests: {cpu: 20m, memory: 64Mi}
  limits: {memory: 256Mi}
# These three also apply to the pods of the jobs, except for prometheus.io/*,
# AppArmor profiles, and the usual keys that inject a sidecar (unless it is an init container).
priorityClassName: ""
podAnnotations: {}
podLabels: {}
# For the exporter and the defragmentation.
nodeSelector: {}
# For an external etcd. Pods of a preset tolerate every taint.
tolerations: []
# With a preset, a node must also run etcd. The jobs take only nodeAffinity.
affinity: {}
# For an external etcd. They replace the default, which prefers different nodes. Without a
# labelSelector, a constraint counts the exporter's pods.
topologySpreadConstraints: []
# Merged into the chart's settings for all pods and containers. A backup job that needs the
# node's files keeps the user 0.
podSecurityContext: {}
securityContext: {}
# For nodes where SELinux does not let containers read the key, such as {type: spc_t}.
seLinuxOptions: {}

# ServiceMonitor and PrometheusRules. "auto" creates them if the Prometheus Operator
# is installed.
prometheusOperator:
  enabled: auto
  # Labels by which your Prometheus selects these objects. By default, helm install
  # takes them from the Prometheus objects in the cluster, and needs permission to list
  # those and the Alertmanager objects in all namespaces. With labels, it lists neither.
  labels: {}
  # Labels for every alert, such as {team: storage}. Queries and dashboards do not change.
  additionalRuleLabels: {}
  interval: 15s
  # How Prometheus authenticates, if access requires it: more fields for the endpoint
  # of the ServiceMonitor, such as
  #   authorization: {credentials: {name: etcd-monitor-prometheus, key: token}}
  #   tlsConfig: {ca: {secret: {name: etcd-monitor-access, key: ca.crt}}, serverName: etcd-monitor}
  endpoint: {}
  # Alert only for the clusters and pods of this release. By default, its rules cover all
  # that Prometheus scrapes, so a second release makes every alert fire twice.
  ownClustersOnly: false
  # Let Helm warn about rules in the cluster that duplicate or mute ours. It then needs
  # the right to list PrometheusRules in all namespaces.
  checkOtherRules: false
  # Also install the rules for etcd's own metrics, if your Prometheus scrapes them.
  nativeRules: false
  # Base URLs for the links in alerts: your copy of the runbooks, and Grafana.
  runbooks: ""
  grafana: ""

# Delivery of alerts. Set only one of the two.
alertmanager:
  # Creates an AlertmanagerConfig with routes and inhibition rules. Set the receivers
  # of each severity, in the operator's format:
  #   critical: {pagerdutyConfigs: [{routingKey: {name: pagerduty, key: key}}]}
  #   warning: {slackConfigs: [{channel: "#etcd", apiURL: {name: slack, key: url}}]}
  # "watchdog" is for the dead man's switch. Without "critical", pages go to "warning"
  # or else "info". Other severities without a receiver are not delivered. The routes
  # follow dedup_window, repeat_interval and no_paging in config.alerts, but not its channels.
  receivers: {}
  # Slack, PagerDuty, email and Telegram channels get the bundled message and its resolution, unless they
  # have a body of their own. Set this to false to leave out Slack's.
  formatSlack: true
  # Further labels of the AlertmanagerConfig, by which your Alertmanager selects it.
  # By default, helm install takes them from the Alertmanager objects in the cluster,
  # unless prometheusOperator.labels is set.
  labels: {}
  # Creates a Secret for an Alertmanager that has its own configuration file
  # (configSecret), from the output of "etcd-monitor render alertmanager":
  #   --set-file alertmanager.config=alertmanager.yml
  config: ""
  # Namespace of that Alertmanager, where the Secret must be; by default that of the
  # release.
  namespace: ""

# ConfigMaps with dashboards, which the sidecar of Grafana's chart loads.
dashboards:
  enabled: true
  # Where that sidecar looks for them, if not in all namespaces: by default, Grafana's
  # chart looks only in its own, and Rancher in cattle-dashboards. Default: the namespace
  # of the release.
  namespace: ""
  labels: {grafana_dashboard: "1"}
  annotations: {grafana_folder: etcd}

# For an external etcd. It would not affect pods on the node's network.
networkPolicy:
  enabled: true
  # Who may connect, in the format of a NetworkPolicy. By default, everybody.
  from: []
