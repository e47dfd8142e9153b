#!/usr/bin/env bash
# Usage: as-root.sh COMMAND...
# Runs a command as root with the caller's Go and caches, for the host and node tests.
set -euo pipefail

# give_back makes the caller the owner of the files that root wrote, so that later commands can change them.
give_back() {
  local dir
  for dir in "$(dirname "${BASH_SOURCE[0]}")/.." "$(go env GOCACHE)" "$(go env GOMODCACHE)" \
    "${XDG_CACHE_HOME:-$HOME/.cache}"/{etcd-monitor,golangci-lint} "$HOME/.npm"; do
    [[ ! -d $dir ]] || sudo chown -R --from=0 "$(id -u):$(id -g)" "$dir"
  done
}
trap give_back EXIT

# sudo resets PATH and HOME even with --preserve-env.
sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" "$@"
