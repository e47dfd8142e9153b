# The whole system in docker, for trials and development: `docker compose up` or `make dev`
# starts it, `make dev-stop` stops it. It has three etcd members, etcd-monitor, Prometheus with
# the bundled rules, Alertmanager, which sends alerts to etcd-monitor, Pushgateway,
# and Grafana with the bundled dashboards. Nothing is encrypted, only Grafana has a
# login (admin, admin), and ports are open on this host only.
name: etcd-monitor

x-etcd: &etcd
  image: gcr.io/etcd-development/etcd:v3.7.5
  restart: unless-stopped
  environment: &etcd-env
    ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
    ETCD_INITIAL_CLUSTER_TOKEN: etcd-monitor-dev
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_DATA_DIR: /data
    ETCD_AUTO_COMPACTION_MODE: periodic
    ETCD_AUTO_COMPACTION_RETENTION: 1h

services:
  etcd-1:
    <<: *etcd
    hostname: etcd-1
    environment:
      <<: *etcd-env
      ETCD_NAME: etcd-1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-1:2380
    volumes: [etcd-1:/data]
    ports: ["127.0.0.1:${DEV_ETCD_PORT:-2379}:2379"]
  etcd-2:
    <<: *etcd
    hostname: etcd-2
    environment:
      <<: *etcd-env
      ETCD_NAME: etcd-2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-2:2380
    volumes: [etcd-2:/data]
  etcd-3:
    <<: *etcd
    hostname: etcd-3
    environment:
      <<: *etcd-env
      ETCD_NAME: etcd-3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-3:2380
    volumes: [etcd-3:/data]

  etcd-monitor:
    # Compose builds the image if it can neither find nor pull it:
    # https://docs.docker.com/reference/compose-file/build/#using-build-and-image
    image: ${ETCD_MONITOR_IMAGE-ghcr.io/etcd-monitor/etcd-monitor}:${ETCD_MONITOR_VERSION:-latest}
    build:
      context: ..
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    command: [--config.file=/etc/etcd-monitor/etcd-monitor.yml]
    # The commands in alerts name this file or none, and some of them write a snapshot.
    volumes:
      - ./compose/etcd-monitor.yml:/etc/etcd-monitor/etcd-monitor.yml:ro
    environment:
      ETCD_MONITOR_CONFIG_FILE: /etc/etcd-monitor/etcd-monitor.yml
    tmpfs: [/tmp]
    working_dir: /tmp
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:9093:9093"] # the second is Alertmanager

  prometheus:
    image: prom/prometheus:v3.17.0
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --web.external-url=http://localhost:9090
      - --web.enable-lifecycle
    volumes:
      - ./compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../rules/etcd-monitor.rules.yml:/etc/prometheus/rules/etcd-monitor.rules.yml:ro
      - ../rules/etcd-native.rules.yml:/etc/prometheus/rules/etcd-native.rules.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]

  alertmanager:
    image: prom/alertmanager:v0.35.1
    restart: unless-stopped
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      - --web.external-url=http://localhost:9093
      - --cluster.listen-address=
    volumes:
      - ./compose/alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro
      - alertmanager:/alertmanager
    # It shares etcd-monitor's network, because without authentication, etcd-monitor
    # accepts alerts only from loopback.
    network_mode: service:etcd-monitor

  pushgateway:
    image: prom/pushgateway:v1.11.1
    restart: unless-stopped
    # A new volume gets the owner of the image's directory, and only this one belongs to its user.
    command: [--persistence.file=/pushgateway/metrics]
    volumes: [pushgateway:/pushgateway]
    ports: ["127.0.0.1:9091:9091"]

  grafana:
    image: grafana/grafana:13.2.2
    restart: unless-stopped
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ../dashboards:/var/lib/grafana/dashboards/etcd-monitor:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:3000:3000"]

volumes:
  etcd-1: {}
  etcd-2: {}
  etcd-3: {}
  prometheus: {}
  alertmanager: {}
  pushgateway: {}
  grafana: {}
