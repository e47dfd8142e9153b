#!/usr/bin/env bash
# Prints a directory with the programs of a Kubernetes control plane, for tests:
# API server, controllers, scheduler, kubectl, helm, and kwok with its
# configuration. Progress goes to standard error.
#
#   tools/kubernetes.sh        the release that tools/pinned/kubernetes pins, built from source:
#                              a quarter of an hour the first time
#   tools/kubernetes.sh 1.34   a release that conda-forge has already built, with kubeadm and
#                              kubelet: needs micromamba or conda, and a minute the first
#                              time, for kwok
set -euo pipefail

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
release=${1:-}
programs=(kube-apiserver kube-controller-manager kube-scheduler kubectl helm)

conda=$(command -v micromamba || command -v conda || true)
if [[ -n $release && -z $conda ]]; then
  echo "tools: kubernetes $release: downloading it needs micromamba or conda; without a release, tools/kubernetes.sh builds one" >&2
  exit 1
fi

# As in tools/build.sh: Go and conda need a home for their caches.
if [[ ! -d ${HOME:-} || ! -w ${HOME:-} ]]; then
  export HOME=${tools%/*}/.cache
  mkdir -p "$HOME"
fi

kwok=$("$tools/build.sh" kwok)
if [[ -n $release ]]; then
  dir=${kwok%/*}/kubernetes-$release-node
  programs+=(kubeadm kubelet)
else
  all=$("$tools/build.sh" kubernetes)
  dir=${all%/*}/programs
fi
if [[ ! -d $dir ]]; then
  work=$(mktemp -d "$dir.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/made"
  if [[ -n $release ]]; then
    echo "tools: kubernetes $release: downloading" >&2
    "$conda" create -y -p "$work/all" -c conda-forge --override-channels \
      "kubernetes-server=$release.*" "kubernetes-node=$release.*" "kubernetes-client=$release.*" 'kubernetes-helm=4.2.*' >"$work/log" 2>&1 || {
      echo "tools: kubernetes $release: the download failed:" >&2
      tail -n 5 "$work/log" >&2
      exit 1
    }
    mv "${programs[@]/#/$work/all/bin/}" "$work/made"
  else
    for name in "${programs[@]}"; do
      printf '#!/bin/sh\nexec "%s" %s "$@"\n' "$all" "$name" >"$work/made/$name"
      chmod +x "$work/made/$name"
    done
  fi
  cp "$kwok" "$work/made"
  # kwok does nothing without these stages. They make nodes and pods ready, and delete pods.
  (cd "$tools/pinned/kubernetes" && go mod download sigs.k8s.io/kwok)
  stages=$(cd "$tools/pinned/kubernetes" && go list -m -f '{{.Dir}}' sigs.k8s.io/kwok)/kustomize/stage
  for stage in node/fast/node-initialize node/heartbeat-with-lease/node-heartbeat-with-lease pod/fast/pod-{ready,complete,delete}; do
    echo ---
    cat "$stages/$stage.yaml"
  done >"$work/made/kwok.yaml"
  [[ -d $dir ]] || mv "$work/made" "$dir" # unless a concurrent run finished first
fi
echo "$dir"
