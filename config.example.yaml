# Example etcd-monitor configuration that lists every key.
#
# Active keys are set to their default. Keys that are commented out, as
# "#key: value", have no default, cannot be combined with another key, or are
# only examples. docs/configuration.md explains every key.
#
#   etcd-monitor check config config.example.yaml
#   etcd-monitor serve --config.file=config.example.yaml

# The cluster to monitor. For several clusters, see "clusters" below.
etcd:
  name: default
  # One endpoint is enough: the other members are discovered. The scheme is https
  # if TLS is configured.
  endpoints: ["localhost:2379"]
  # Instead of endpoints: a domain with SRV records, or a target file in Prometheus
  # file_sd format, which is reloaded when it changes.
  #dns_srv: example.com
  #file: targets.yml
  # The URLs at which the members serve their own metrics, one for each member. Needed
  # if the client port does not serve them (etcd with --listen-client-http-urls).
  #metrics_urls: ["http://10.0.0.1:2381"]
  # Labels for the cluster. They are added to the targets in /sd and to
  # etcd_monitor_cluster_info.
  #labels: {env: prod}
  dial_timeout: 5s
  # Also monitor members that are not listed as endpoints. Defaults to false if a
  # password is configured.
  discover_members: true
  # Read the members' own metrics. Disable this if the members cannot serve metrics.
  member_metrics: true
  # Platform that runs the members, used to tailor suggested commands.
  # See docs/platforms.md.
  #platform: kubeadm
  # The value of etcd's --quota-backend-bytes. It is used only if the members do not
  # report their quota. 0 means unknown.
  db_quota_bytes: 0
  # Selects node_exporter's series of the file systems that hold the members' data.
  # With it, "render" adds alerts about their free space.
  #data_volume: '{job="node", mountpoint="/var/lib/etcd"}'
  # The files are reloaded when they change. "enabled: false" turns TLS off.
  tls:
    #enabled: true
    #ca_file: /etc/etcd-monitor/ca.pem
    #cert_file: /etc/etcd-monitor/client.pem
    #key_file: /etc/etcd-monitor/client-key.pem
    #server_name: etcd.example.com
    insecure_skip_verify: false
  # Prefer a client certificate with the user as its common name: it also works
  # without a quorum.
  #auth:
  #  username: etcd-monitor
  #  password_file: /etc/etcd-monitor/password
  #  password: instead-of-the-file
  # Credentials for API requests that modify the cluster (see api.enable_admin).
  # Without this section they are rejected. If etcd requires no authentication, set
  # only "enabled: true".
  #operations:
  #  enabled: true
  #  cert_file: /etc/etcd-monitor/operator.pem
  #  key_file: /etc/etcd-monitor/operator-key.pem
  #  username: etcd-operator
  #  password_file: /etc/etcd-monitor/operator-password
  # Location of the cluster's backups, to get a warning when they are too old: a directory,
  # a pattern, or an address in an object store such as s3://bucket/prefix.
  #backups: /var/lib/etcd-backup
  # Whether a timer or a CronJob defragments the cluster, to get a warning when it stops.
  #scheduled_defrag: true
  # Thresholds for this cluster, overriding monitoring.thresholds.
  #thresholds:
  #  max_latency_ms: 50

# Instead of etcd: several clusters, each with the keys above.
#clusters:
#  - name: east
#    endpoints: ["https://etcd-1.east.example.com:2379"]
#    tls: {ca_file: east/ca.pem, cert_file: east/client.pem, key_file: east/client-key.pem}
#    labels: {env: prod}
#  - name: west
#    dns_srv: west.example.com
#  - name: lab
#    file: lab.yml

# The cluster for API requests that do not specify one. Defaults to the first.
#default_cluster: default

# The HTTP server. TLS, client certificates and passwords are configured in the file
# given by --web.config.file.
api:
  host: 0.0.0.0
  port: 8080
  # Externally reachable URL; its path becomes the prefix of all routes.
  #external_url: https://monitor.example.com/etcd
  # Path at which the metrics are served.
  telemetry_path: /metrics
  # Omit the metrics about the exporter's own process (go_* and process_*).
  disable_exporter_metrics: false
  # Allow API requests that modify a cluster or put load on it, such as benchmarks.
  enable_admin: false
  # Serve profiles of etcd-monitor itself at /debug/pprof/, to admins.
  enable_pprof: false
  timeout: 30s
  max_concurrent: 256
  # The limit applies per authenticated user, or otherwise per IP address.
  rate_limit:
    enabled: false
    requests_per_minute: 6000
    burst: 200
  # Cross-origin requests from web pages.
  cors:
    enabled: false
    #allowed_origins: ["https://portal.example.com"]
    allowed_methods: [GET]
    #allowed_headers: [Authorization]
    allow_credentials: false
  # Authentication, in addition to the passwords and certificates in
  # --web.config.file, and authorization: see docs/security.md.
  auth:
    # Read access: everybody, authenticated (any user), or bound (users with a binding).
    reading: everybody
    #bindings:
    #  - {role: operator, groups: ["oidc:sre"]}
    #  - {role: viewer, users: ["oidc:ann"], groups: ["token:ci"], clusters: [default]}
    #  - {role: viewer, users: ["certificate:prometheus"], labels: {env: prod}}
    # The hashes of static tokens, which `etcd-monitor token` creates.
    #tokens_file: tokens
    username_claim: sub
    groups_claim: groups
    leeway: 30s
    max_lifetime: 1d
    oidc:
      #issuer_url: https://login.example.com/realms/ops
      #client_id: etcd-monitor
      #client_secret_file: client-secret
      #audience: etcd-monitor
      algorithms: [RS256]
      login: false
      scopes: [openid, profile, email]
      session: 1h
    jwt:
      #public_key_file: jobs.pem
      #issuer: jobs
      #audience: etcd-monitor
      algorithms: [RS256]
    #introspection: {url: "https://login.example.com/introspect", client_id: etcd-monitor, client_secret_file: client-secret, audience: etcd-monitor}

monitoring:
  # How often to check each cluster if nothing scrapes it.
  health_check_interval: 30s
  # How often to check for leader and membership changes. Only useful if it is shorter
  # than health_check_interval.
  #watch_interval: 5s
  # How often to add a point to the history and to read the members' own metrics. The
  # latency probes are spread over this interval.
  metrics_interval: 10s
  # Maximum duration of a scrape; 0s to use only Prometheus's scrape timeout.
  collector_timeout: 0s
  # Exporters of one group mean the same cluster by "default". The chart sets this.
  #exporter_group: shop
  # With --collector.hash: how often to compare the members' data.
  hash_interval: 5m
  probe:
    enabled: true
    # Samples per member and metrics interval. 0 means 10, or fewer if there are more
    # than 200 members.
    samples: 0
    # Also probe members that are not listed as endpoints. Disable this if every member
    # has its own exporter.
    discovered: true
    # Also measure write latency. This writes to etcd: one key, with a lease.
    write: false
    key_prefix: /etcd-monitor/probe
  # Key prefixes to watch in every cluster. Changes are recorded as events.
  #watch: {prefixes: [/config/]}
  # How many entries to keep in memory for each cluster.
  history:
    max_points: 1000
    leader_changes: 100
    # These two limits apply across all clusters.
    alerts: 1000
    events: 1000
  # Thresholds for the bundled alerting rules.
  thresholds:
    max_latency_ms: 100
    max_database_size_mb: 8192
    min_available_nodes: 2
    max_leader_changes_per_hour: 3
    max_error_rate: 0.05
    min_disk_space_percent: 10
    max_pending_proposals: 100
    db_quota_ratio_warning: 0.8
    db_quota_ratio_critical: 0.95
    wal_fsync_p99_seconds_warning: 100ms
    wal_fsync_p99_seconds_critical: 500ms
    backend_commit_p99_seconds: 250ms
    watchers: 10000
    leases: 100000
    #memory_bytes: 8GiB
    certificate_warning_seconds: 14d
    certificate_critical_seconds: 2d
    snapshot_max_age_seconds: 26h
    keys_fall_ratio: 0.1
    keys_fall_min: 100

logging:
  level: info # debug, info, warn, error
  format: logfmt # logfmt, json
  output: stderr # stdout, stderr, file
  # For output: file. Rotated files stay in the same directory.
  file: {path: /var/log/etcd-monitor/app.log, max_size_mb: 100, max_backups: 10, max_age_days: 30, compress: true}

# Notification channels, from which `etcd-monitor render alertmanager` generates the
# Alertmanager configuration. File names are paths on the Alertmanager host.
alerts:
  # If you set this, it also applies to critical alerts, which otherwise use 1m.
  #dedup_window: 5m
  #repeat_interval: 4h
  #watchdog_url_file: /etc/alertmanager/secrets/watchdog_url
  # Clusters whose critical alerts go only to the channels for warnings.
  #no_paging: [staging]
  # Your own routes, receivers and time intervals, in Alertmanager's syntax.
  #custom_routes_file: /etc/etcd-monitor/routes.yml
  email:
    enabled: false
    #smtp_server: smtp.example.com
    smtp_port: 587
    #from: etcd-monitor@example.com
    #to: [ops@example.com]
    #username: etcd-monitor
    #password_file: /etc/alertmanager/secrets/smtp_password
    #password: instead-of-the-file
    require_tls: true
  slack:
    enabled: false
    #webhook_url_file: /etc/alertmanager/secrets/slack_url
    #webhook_url: https://hooks.example.com/instead-of-the-file
    #channel: "#etcd"
    username: etcd-monitor
    #icon_emoji: ":warning:"
  pagerduty:
    enabled: false
    #integration_key_file: /etc/alertmanager/secrets/pagerduty_key
    #integration_key: instead-of-the-file
  webhook:
    enabled: false
    #url: https://alerts.example.com/etcd
    #headers: {Authorization: Bearer token}
  # Log the alerts that Alertmanager sends to /api/v1/alerts/webhook.
  console:
    enabled: true
  # Channels for each severity, to override the defaults.
  #routes:
  #  critical: [pagerduty, slack, email]
  #  warning: [slack, email]
  #  info: [email]

# Label conventions in your Prometheus, used by metrics, rules, routes and dashboards.
prometheus:
  # Choose a different name, such as etcd_cluster, if `cluster` already identifies the site.
  cluster_label: cluster
  # Labels to keep on every alert, so that you can route and silence by them.
  #keep_labels: [team, namespace]
  # The alerts with severity none are included if a channel is enabled above.
  # "watchdog" keeps only the dead man's switch alert, for you to route.
  #helper_alerts: watchdog
  # Turns alerts off, delays them, or changes their severity, labels or annotations.
  #custom_rules: {EtcdPeerRoundTripSlow: {enabled: false}, EtcdMemberDown: {severity: critical}}
  # The rest is for the native rules, which read etcd's own metrics.
  #etcd_selector: job="kube-etcd"
  #native_limits:
  #  max_leader_changes_per_hour: 3
  #  max_pending_proposals: 100
  #  db_quota_ratio_warning: 0.8
  #  db_quota_ratio_critical: 0.95
  #  wal_fsync_p99_seconds_warning: 100ms
  #  wal_fsync_p99_seconds_critical: 500ms
  #  backend_commit_p99_seconds: 250ms
  #  watchers: 10000
  #  leases: 100000
  #  keys_fall_ratio: 0.1
  #  keys_fall_min: 100
  #  peer_round_trip_p99_seconds: 150ms
  #  request_p99_seconds: 1s

# The Alertmanager that handles the alerts.
alertmanager:
  # For alerts and silences in the API: the URL of each Alertmanager instance.
  #urls: ["http://alertmanager.example.com:9093"]
  #webhook_token_file: /etc/etcd-monitor/webhook-token

# Defaults for `etcd-monitor benchmark`. Flags override them.
benchmark:
  # Run scheduled benchmarks in serve, one cluster at a time. They write to etcd.
  enabled: false
  interval: 1h
  pushgateway:
    #url: http://pushgateway.example.com:9091
    job: etcd-monitor-benchmark
    #username: etcd-monitor
    #password_file: /etc/etcd-monitor/pushgateway-password
    #ca_file: /etc/etcd-monitor/pushgateway-ca.pem
    #cert_file: /etc/etcd-monitor/pushgateway.pem
    #key_file: /etc/etcd-monitor/pushgateway-key.pem
    insecure_skip_verify: false
  default:
    type: mixed
    connections: 10
    clients: 10
    key_size: 32
    value_size: 256
    total_operations: 10000
    duration: 0s
    key_prefix: /benchmark-test
    target_leader: false
    rate_limit: 0
    read_ratio: 0.7
    range_size: 100
    txn_ops: 4
  slo:
    read_throughput: 40000
    write_throughput: 20000
    p99_latency_ms: 100
    max_error_rate: 0
    enforce: false
  # Maximum number of operations in a benchmark started through the API.
  max_api_operations: 100000

# When `etcd-monitor ctl defrag` defragments a member. Flags override this.
maintenance:
  defragment:
    min_gain: 64MiB
    # Minimum size of the database file, as a fraction of the quota.
    min_quota_share: 0
    #hours: "22:00-05:30"
    pause: 10s

# Backup monitoring for all clusters. A cluster can set its own location with
# "backups".
backup:
  # With several clusters, each has a subdirectory named after it.
  #directory: /var/lib/etcd-backup
  # Maximum age of the latest backup. Use it instead of
  # monitoring.thresholds.snapshot_max_age_seconds.
  #max_age: 24h
  # Warn if no recent backup has passed a test restore.
  verify: true
  # The object store for addresses like s3://bucket/prefix, if it is not Amazon S3. For
  # keys that are not set here, the usual AWS_ environment variables apply.
  s3:
    #endpoint: https://minio.example:9000
    #region: us-east-1
    # Whether the bucket is part of the path instead of the host name. With auto, this
    # depends on the endpoint.
    path_style: auto
    #ca_file: /etc/etcd-monitor/minio-ca.pem
    # Access keys, in the format of ~/.aws/credentials.
    #credentials_file: /etc/etcd-monitor/minio-keys
    #profile: default
    # Get credentials from the cloud provider's instance metadata service.
    instance_role: false
    # Allow an unencrypted http endpoint that is not on this host.
    allow_http: false

# Persistent history. docs/api.md explains which storage to choose.
storage:
  # Keep history in an SQLite file. This needs no other key and no server.
  #path: /var/lib/etcd-monitor/history.db
  # Keep history in PostgreSQL instead, which several exporters can share.
  enabled: false
  type: postgresql
  postgresql:
    host: localhost
    port: 5432
    database: etcd_monitor
    user: etcd_monitor
    #password_file: /etc/etcd-monitor/db-password
    #password: instead-of-the-file
    ssl_mode: prefer
    #ssl_root_cert: /etc/etcd-monitor/db-ca.pem
    #dsn_file: /etc/etcd-monitor/dsn
    max_connections: 10
  # Read past measurements from a Prometheus that scrapes this exporter, instead of
  # storing them.
  prometheus:
    #url: http://prometheus.example.com:9090
    #tenant: etcd
    #username: etcd-monitor
    #password_file: /etc/etcd-monitor/prometheus-password
    #token_file: /etc/etcd-monitor/prometheus-token
    #ca_file: /etc/etcd-monitor/prometheus-ca.pem
  retention:
    metrics: 90d
    alerts: 30d
    events: 30d
    audit: 365d
    benchmarks: 365d
    backups: 365d
  # The intervals of the summaries that are kept in addition to individual measurements.
  rollups: [1m, 1h, 1d]
  batch:
    size: 500
    flush_interval: 10s

features:
  # Monitor the age of backups and whether they can be restored.
  backup_monitoring: true
  # If false, a configuration with more than one cluster is rejected.
  multi_cluster: auto
  # Serve the Grafana dashboards at /dashboards/.
  grafana_dashboards: true
  # Serve /metrics, /probe, /sd and /proxy.
  prometheus_export: true
  # Log who changed what, and which requests were rejected.
  audit_logs: true

# Remedies for common problems. docs/remedies.md explains the policies.
remediation:
  enabled: false
  dry_run: true
  # Minimum time between two remedies on the same cluster.
  cooldown: 30m
  # Your own policies, in addition to the bundled ones.
  #policies:
  #  - name: nightly
  #    trigger: fragmentation
  #    action: defragment
  #    when: reclaimable > 0.2 for 1h
  #    mode: plan
  #    max_per_day: 2
  #    hours: 22:00-05:30
  #    clusters: [default]
  #    labels: {env: prod}
