#!/usr/bin/env bash
# Packs what make has compiled into .build/OS-ARCH. The targets in deploy/packaging.mk call it.
#
#   tools/release.sh licenses PLATFORM...       .build/licenses/OS, for what is linked on that system
#   tools/release.sh archives DIR PLATFORM...   one archive for each
#   tools/release.sh packages DIR PLATFORM...   a deb and an rpm for each of Linux
#   tools/release.sh sboms DIR PLATFORM...      a bill of materials for each program
#   tools/release.sh chart DIR
#
# The image needs only the licences, so that step also works on macOS and without .git. The others
# need a clone and GNU's programs.
#
# A commit gives the same bytes on any machine with the same version of Go: files come from git's
# list, in order, with the time of the commit and without the owner and the umask of the builder.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

version=$(cat VERSION)
export LC_ALL=C TZ=UTC
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# readdress PATH... makes files name the image, the chart and the repository of whoever publishes them,
# with the defaults of deploy/packaging.mk. Links to the manual stay, to match those in the binary.
readdress() {
  local repository=${GITHUB_REPOSITORY:-etcd-monitor/etcd-monitor} owner
  owner=$(dirname "$repository" | tr A-Z a-z)

  find "$@" -type f -not -name '*.png' -exec sed -E -i \
    -e "s#ghcr\.io/etcd-monitor/etcd-monitor#${IMAGE:-ghcr.io/$owner/etcd-monitor}#g" \
    -e "s#oci://ghcr\.io/etcd-monitor/charts#${CHARTS:-oci://ghcr.io/$owner/charts}#g" \
    -e "s#(https://github\.com/|--repo )etcd-monitor/etcd-monitor(/releases|]|\$)#\1$repository\2#g" {} +
}

# copy_tracked DIR PATH... copies what git knows of these paths, without the sources and data of tests.
copy_tracked() {
  mkdir -p "$1"
  git ls-files -z -- "${@:2}" | grep -zvE '\.go$|/testdata/|^rules/(tests|exporter|native)/|/\.helmignore$' | tar --null -T - -cf - | tar -C "$1" -xf -
  readdress "$1"
}

# normalize DIR gives its files the same modes and times on every machine.
normalize() {
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
}

# pack NAME FILE writes the directory NAME below $work to an archive.
pack() {
  normalize "$work/$1"
  tar --format=gnu --sort=name --owner=0 --group=0 --numeric-owner -C "$work" -cf - "$1" | gzip -n >"$2"
  rm -rf "${work:?}/$1"
}

licenses() {
  local tool os dir
  tool=$(tools/build.sh go-licenses)
  for os in $(printf '%s\n' "${@%/*}" | sort -u); do
    dir=.build/licenses/$os
    rm -rf "$dir"

    # It warns of every package with assembly, so its output is of interest only if it fails.
    GOROOT=$(go env GOROOT) GOOS=$os GOARCH=amd64 CGO_ENABLED=0 "$tool" save ./cmd/... \
      --ignore github.com/etcd-monitor/etcd-monitor --save_path "$dir" 2>"$work/log" || { tail "$work/log" >&2 && exit 1; }
    cp internal/show/api/page/static/*.LICENSE.txt "$dir"

    # The standard library has the same licence as this module. The file in GOROOT depends on how Go
    # was installed: distributions move it, and on GitHub's runners it is executable.
    cp "$(go list -m -f '{{.Dir}}' golang.org/x/sys)/LICENSE" "$dir/go.LICENSE.txt"
  done

  # The image keeps the modes of its files, and those of the checkout depend on a umask.
  cp LICENSE .build/licenses
  chmod -R u=rwX,go=rX .build/licenses
}

archives() {
  local platform name
  for platform in "${@:2}"; do
    name=etcd-monitor-$version.${platform/\//-}
    copy_tracked "$work/$name" LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md config.example.yaml rules dashboards docs deploy
    cp ".build/${platform/\//-}"/* "$work/$name"
    cp -r ".build/licenses/${platform%/*}" "$work/$name/licenses"
    pack "$name" "$1/$name.tar.gz"
  done
}

# unit NAME prints a unit of deploy/systemd as the packages install it: without the steps to install
# it by hand, with their path and their user, and with their configuration unless ARGS is set.
unit() {
  sed -e '1,/^\[Unit\]/{/^#/d}' -e 's|/usr/local/bin/|/usr/bin/|' \
    -e 's|^DynamicUser=yes|User=etcd-monitor\nGroup=etcd-monitor\nRemoveIPC=yes|' \
    -e 's|^EnvironmentFile=|Environment=ARGS=--config.file=/etc/etcd-monitor/etcd-monitor.yml\n&|' "deploy/systemd/$1"
}

packages() {
  local out nfpm platform name format
  out=$(cd "$1" && pwd)
  nfpm=$(tools/build.sh nfpm)

  cp deploy/package/* deploy/systemd/etcd-backup.timer "$work"
  for name in etcd-monitor.service etcd-backup.service; do
    unit "$name" >"$work/$name"
  done
  readdress "$work"
  copy_tracked "$work/doc" LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md config.example.yaml rules dashboards docs deploy
  cp -r .build/licenses/linux "$work/doc/licenses"

  # The program for this machine prints the same as those for the others.
  bin/etcd-monitor --completion-script-bash >"$work/completion.bash"
  bin/etcd-monitor --completion-script-zsh >"$work/completion.zsh"
  bin/etcd-monitor --help-man | gzip -9n >"$work/etcd-monitor.1.gz"

  for platform in "${@:2}"; do
    [[ $platform == linux/* ]] || continue
    cp ".build/${platform/\//-}/etcd-monitor" "$work"
    normalize "$work"
    for format in deb rpm; do
      (cd "$work" && PACKAGE_ARCH=${platform#*/} PACKAGE_VERSION=${PACKAGE_VERSION:-$version} "$nfpm" package --packager "$format" --target "$out")
    done
  done
}

# Each bill is read from the program itself, so it has exactly the modules that were linked. Only
# the platform in their package URLs is taken from the environment.
sboms() {
  local tool platform program name
  tool=$(tools/build.sh cyclonedx-gomod)
  for platform in "${@:2}"; do
    for program in ".build/${platform/\//-}"/*; do
      name=$(basename "$program" .exe)
      GOOS=${platform%/*} GOARCH=${platform#*/} "$tool" bin -json -noserial -notimestamp -std -version "v$version" -output "$1/$name-$version.${platform/\//-}.cdx.json" "$program"
    done
  done
}

# The same as helm package, for a chart without dependencies. That would need helm, which takes minutes to build.
chart() {
  copy_tracked "$work" deploy/helm/etcd-monitor
  mv "$work/deploy/helm/etcd-monitor" "$work"
  pack etcd-monitor "$1/etcd-monitor-$version.tgz"
}

case ${1:-} in
licenses) "$@" ;;
archives | packages | sboms | chart)
  SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
  export SOURCE_DATE_EPOCH
  "$@"
  ;;
*)
  echo "usage: tools/release.sh licenses|archives|packages|sboms|chart ARGUMENTS, as in its first lines" >&2
  exit 2
  ;;
esac
