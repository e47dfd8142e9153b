# For promu build, crossbuild and tarball. Releases are built with `make
# release`, which sets the same variables. See docs/development.md before you use both.
go:
  # This must match go.mod, which a test checks.
  version: 1.27
  cgo: false
repository:
  path: github.com/etcd-monitor/etcd-monitor
build:
  binaries:
    - name: etcd-monitor
      path: ./cmd/etcd-monitor
    - name: etcd-monitor-operator
      path: ./cmd/etcd-monitor-operator
  flags: -trimpath
  ldflags: |
    -s -w
    -X github.com/prometheus/common/version.Version={{.Version}}
    -X github.com/prometheus/common/version.Revision={{.Revision}}
    -X github.com/prometheus/common/version.Branch={{.Branch}}
    -X github.com/prometheus/common/version.BuildUser={{user}}@{{host}}
    -X github.com/prometheus/common/version.BuildDate={{date "20060102-15:04:05"}}
tarball:
  files:
    - LICENSE
    - CHANGELOG.md
    - README.md
    - config.example.yaml
    - rules
    - dashboards
crossbuild:
  platforms:
    - darwin/amd64
    - darwin/arm64
    - linux/amd64
    - linux/arm64
    - linux/ppc64le
    - linux/s390x
    - windows/amd64
    - windows/arm64
