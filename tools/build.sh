#!/usr/bin/env bash
# Builds one pinned tool into a cache outside the tree and prints its path.
#
#   tools/build.sh NAME      build unless cached; progress on stderr, the path on stdout
#   tools/build.sh -n NAME   never build: print the path, exit 1 if it is not there
#
# Versions are pinned in the go.mod files below tools/pinned. The cache key
# covers those files, our own sources for the tool and the Go version.
set -euo pipefail

build=yes
if [[ ${1:-} == -n ]]; then
  build=no
  shift
fi
name=${1:-}
tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

tags=
unused='./replay/*' # sources that are not part of the tool
case $name in
golangci-lint) module=lint package=github.com/golangci/golangci-lint/v2/cmd/golangci-lint ;;
actionlint) module=actionlint package=github.com/rhysd/actionlint/cmd/actionlint ;;
go-licenses) module=licenses package=github.com/google/go-licenses/v2 ;;
nfpm) module=packaging package=github.com/goreleaser/nfpm/v2/cmd/nfpm ;;
cyclonedx-gomod) module=packaging package=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod ;;
# Built without cloud service discovery, whose modules are missing from some Go proxies. We need
# only static, file and HTTP discovery, which remain.
promtool | prometheus) module=prometheus package=github.com/prometheus/prometheus/cmd/$name tags=remove_all_sd ;;
alertmanager | amtool) module=alertmanager package=github.com/prometheus/alertmanager/cmd/$name ;;
# The Prometheus and Alertmanager libraries running on a simulated clock, for internal/tests/faulttest.
prometheus-replay | alertmanager-replay) module=${name%-replay} package=./replay unused= ;;
# The oldest version that supports the bundled configuration.
alertmanager027) module=alertmanager027 package=github.com/prometheus/alertmanager/cmd/alertmanager ;;
pushgateway) module=pushgateway package=github.com/prometheus/pushgateway ;;
node_exporter) module=nodeexporter package=github.com/prometheus/node_exporter ;;
# An S3-compatible server that keeps buckets in a directory.
versitygw) module=versitygw package=github.com/versity/versitygw/cmd/versitygw ;;
# Generates the rules of the SLO that the manual prints.
sloth) module=sloth package=github.com/slok/sloth/cmd/sloth ;;
# Only for make soak.
victoria-metrics | vmalert) module=victoriametrics package=github.com/VictoriaMetrics/VictoriaMetrics/app/$name ;;
etcd-benchmark) module=etcdbench package=go.etcd.io/etcd/v3/tools/benchmark ;;
dashboard-schema) module=grafana package=. ;;
# API server, controllers, scheduler, kubectl and helm in one binary.
kubernetes) module=kubernetes package=. ;;
# Simulates nodes and pods.
kwok) module=kubernetes package=sigs.k8s.io/kwok/cmd/kwok ;;
controller-gen) module=kubernetes package=sigs.k8s.io/controller-tools/cmd/controller-gen ;;
# The Prometheus operator's CustomResourceDefinitions, as one YAML file.
operator-crds) module=kubernetes package=sigs.k8s.io/controller-tools/cmd/controller-gen ;;
# Only for make test-operator.
prometheus-operator) module=operator package=github.com/prometheus-operator/prometheus-operator/cmd/operator ;;
*)
  echo "usage: tools/build.sh [-n] actionlint|go-licenses|nfpm|cyclonedx-gomod|golangci-lint|promtool|prometheus|alertmanager|alertmanager027|amtool|prometheus-replay|alertmanager-replay|pushgateway|node_exporter|versitygw|sloth|victoria-metrics|vmalert|etcd-benchmark|dashboard-schema|kubernetes|kwok|controller-gen|operator-crds|prometheus-operator" >&2
  exit 2
  ;;
esac

# A container or a CI job may have no usable home; Go needs one for its caches.
if [[ ! -d ${HOME:-} || ! -w ${HOME:-} ]]; then
  export HOME=${tools%/*}/.cache
  mkdir -p "$HOME"
fi
cache=${ETCD_MONITOR_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/etcd-monitor/tools}

cd "$tools/pinned/$module"
key=$({ cat go.mod go.sum && find . -name '*.go' -not -path "$unused" -exec cat {} + && go env GOVERSION GOOS GOARCH; } | git hash-object --stdin | cut -c1-12)
binary=$cache/$name-$key/$name
if [[ -x $binary ]]; then
  echo "$binary"
  exit 0
fi
[[ $build == yes ]] || exit 1

say() { echo "tools: $name: $*" >&2; }
started=$SECONDS
say "building, once for this pin (minutes with a cold Go cache)"
stamp=
if [[ $name == kubernetes ]]; then
  # kubectl compares its version with the server's, and this binary contains both.
  stamp="-X k8s.io/component-base/version.gitVersion=$(go list -m -f '{{.Version}}' k8s.io/kubernetes)"
fi
if [[ $name == alertmanager ]]; then
  # The module lacks the web interface that the daemon embeds, and the module cache is read-only, so
  # the build uses a copy with a placeholder page. Our pinned versions still apply, so the daemon
  # shares compiled packages with amtool.
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  go mod download github.com/prometheus/alertmanager >&2
  cp -r "$(go list -m -f '{{.Dir}}' github.com/prometheus/alertmanager)" "$source/copy"
  cp go.mod go.sum "$source"
  cd "$source"
  chmod -R u+w .
  mkdir -p copy/ui/app/dist
  echo '<!doctype html><title>Alertmanager</title>Built without its web interface.' >copy/ui/app/dist/index.html
  go mod edit -replace github.com/prometheus/alertmanager=./copy
fi
total=$(CGO_ENABLED=0 go list -buildvcs=false -tags "$tags" -deps "$package" | wc -l)
mkdir -p "$(dirname "$binary")"
# go build -v prints the name of each package. Print only every hundredth as
# progress. Any other output is an error.
"$tools/compile.sh" -v -tags "$tags" -ldflags "-s -w $stamp" -o "$binary.$$" "$package" 2>&1 |
  awk -v tool="$name" -v total="$total" '
    /^[^ :#]+$/ { if (++n % 100 == 0) print "tools: " tool ": " n " of at most " total " packages"; next }
    { print }' >&2
if [[ $name == operator-crds ]]; then
  # Replace the generator binary with its output.
  mv "$binary.$$" "$binary.generator"
  api=github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring
  "$binary.generator" crd "paths=$api/v1" "paths=$api/v1alpha1" output:stdout >"$binary.$$"
  rm "$binary.generator"
  chmod +x "$binary.$$" # the cache check above accepts only executable files
fi
# The rename is atomic, so concurrent builds never return an incomplete binary.
mv "$binary.$$" "$binary"
say "built in $((SECONDS - started)) s: $binary"
echo "$binary"
