#!/usr/bin/env bash
# Packages the binaries in .build/OS-ARCH. The targets in deploy/packaging.mk call it.
#
#   tools/release.sh licenses PLATFORM...       .build/licenses/OS, for the modules linked on that OS
#   tools/release.sh archives DIR PLATFORM...   one archive per platform
#   tools/release.sh packages DIR PLATFORM...   a deb and an rpm per Linux platform
#   tools/release.sh sboms DIR PLATFORM...      a bill of materials for each program
#   tools/release.sh chart DIR
#
# The image needs only the licences, so that step also works on macOS and without .git. The other
# steps need a git clone and the GNU tools.
#
# The output is reproducible: a commit produces the same bytes on any machine with the same Go
# version. Files come from git ls-files, are sorted and get the commit's timestamp. The build user
# and umask do not affect them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

version=$(cat VERSION)
export LC_ALL=C TZ=UTC
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# readdress PATH... rewrites references to the image, the chart and the repository so that they
# point to the publisher's, with the same defaults as deploy/packaging.mk. Links to the manual are
# not changed, so that they match the links in the binary.
readdress() {
  local repository=${GITHUB_REPOSITORY:-etcd-monitor/etcd-monitor} owner
  owner=$(dirname "$repository" | tr A-Z a-z)

  find "$@" -type f -not -name '*.png' -exec sed -E -i \
    -e "s#ghcr\.io/etcd-monitor/etcd-monitor#${IMAGE:-ghcr.io/$owner/etcd-monitor}#g" \
    -e "s#oci://ghcr\.io/etcd-monitor/charts#${CHARTS:-oci://ghcr.io/$owner/charts}#g" \
    -e "s#(https://github\.com/|--repo )etcd-monitor/etcd-monitor(/releases|]|\$)#\1$repository\2#g" {} +
}

# copy_tracked DIR PATH... copies the files that git tracks under these paths, except sources and test data.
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

# pack NAME FILE archives the directory $work/NAME as FILE.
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

    # go-licenses warns about every package that contains assembly, so its output is shown only if it fails.
    GOROOT=$(go env GOROOT) GOOS=$os GOARCH=amd64 CGO_ENABLED=0 "$tool" save ./cmd/... \
      --ignore github.com/etcd-monitor/etcd-monitor --save_path "$dir" 2>"$work/log" || { tail "$work/log" >&2 && exit 1; }
    cp internal/show/api/page/static/*.LICENSE.txt "$dir"

    # The standard library has the same licence as golang.org/x/sys. The copy in GOROOT depends on
    # how Go was installed: distributions move it, and on GitHub's runners it is executable.
    cp "$(go list -m -f '{{.Dir}}' golang.org/x/sys)/LICENSE" "$dir/go.LICENSE.txt"
  done

  # The image preserves file modes, which in a checkout depend on the umask.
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

# unit NAME prints a unit from deploy/systemd, adapted for the packages. It omits the manual
# installation steps and uses the packages' binary path, user and (unless ARGS is set) configuration
# file.
unit() {
  sed -e '1,/^\[Unit\]/{/^#/d}' -e 's|/usr/local/bin/|/usr/bin/|' \
    -e 's|^DynamicUser=yes|User=etcd-monitor\nGroup=etcd-monitor\nRemoveIPC=yes|' \
    -e 's|^EnvironmentFile=|Environment=ARGS=--config.file=/etc/etcd-monitor/etcd-monitor.yml\n&|' "deploy/systemd/$1"
}

packages() {
  local out nfpm platform name format
  out=$(cd "$1" && pwd)
  nfpm=$(tools/build.sh nfpm)

  cp deploy/package/* deploy/systemd/*.timer "$work"
  for name in etcd-monitor.service etcd-backup.service etcd-monitor-defrag.service; do
    unit "$name" >"$work/$name"
  done
  readdress "$work"
  copy_tracked "$work/doc" LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md config.example.yaml rules dashboards docs deploy
  cp -r .build/licenses/linux "$work/doc/licenses"

  # The completion scripts and the man page are the same on every platform, so the native binary
  # generates them.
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

# Each SBOM is generated from the binary, so it lists exactly the linked modules. Only the platform
# in the package URLs comes from the environment.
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

# Equivalent to helm package for a chart without dependencies. This avoids helm, which takes minutes to build.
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
