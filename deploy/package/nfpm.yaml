# The deb and the rpm package. tools/release.sh sets the variables, and runs nfpm in the
# directory into which it has put these files.
name: etcd-monitor
arch: ${PACKAGE_ARCH}
platform: linux
version: ${PACKAGE_VERSION}
section: admin
priority: optional
maintainer: The etcd-monitor authors
homepage: https://github.com/etcd-monitor/etcd-monitor
license: Apache-2.0
description: |-
  Prometheus exporter and operations tool for etcd clusters
  etcd-monitor reports whether an etcd cluster is healthy, why not, and what to
  do. It has alerting rules and dashboards, and takes and tests backups.

contents:
  - {src: etcd-monitor, dst: /usr/bin/etcd-monitor, file_info: {mode: 0755}}
  - {src: etcd-monitor.service, dst: /usr/lib/systemd/system/etcd-monitor.service}
  - {src: etcd-backup.service, dst: /usr/lib/systemd/system/etcd-backup.service}
  - {src: etcd-backup.timer, dst: /usr/lib/systemd/system/etcd-backup.timer}
  - {src: etcd-monitor-defrag.service, dst: /usr/lib/systemd/system/etcd-monitor-defrag.service}
  - {src: etcd-monitor-defrag.timer, dst: /usr/lib/systemd/system/etcd-monitor-defrag.timer}
  - {dst: /etc/etcd-monitor, type: dir, file_info: {mode: 0755}}
  # The file may come to hold a password.
  - src: etcd-monitor.yml
    dst: /etc/etcd-monitor/etcd-monitor.yml
    type: config|noreplace
    file_info: {mode: 0640, group: etcd-monitor}
  - {src: completion.bash, dst: /usr/share/bash-completion/completions/etcd-monitor}
  - {src: completion.zsh, dst: /usr/share/zsh/vendor-completions/_etcd-monitor, packager: deb}
  - {src: completion.zsh, dst: /usr/share/zsh/site-functions/_etcd-monitor, packager: rpm}
  - {src: etcd-monitor.1.gz, dst: /usr/share/man/man1/etcd-monitor.1.gz}
  - {src: doc, dst: /usr/share/doc/etcd-monitor, type: tree}
  - {src: doc/LICENSE, dst: /usr/share/doc/etcd-monitor/copyright, packager: deb}

scripts:
  preinstall: preinstall.sh
  postinstall: postinstall.sh
  preremove: preremove.sh
  postremove: postremove.sh

overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/usr/sbin/useradd]

rpm:
  buildhost: release # Otherwise the name of the machine changes the checksum.
