#!/usr/bin/env bash
# go build, as make, the tools and the tests call it. With equal flags they share Go's
# cache, and nothing is compiled twice. A first argument "test", "run" or "list" replaces "build".
#
# The compiler writes no debug information, which the linker would only remove, and
# collects its garbage less often. That saves a fifth of the time; the code is the same.
command=build
case ${1:-} in test | run | list) command=$1 && shift ;; esac
CGO_ENABLED=0 GOGC=${GOGC:-400} exec "${GO:-go}" $command -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags '-s -w' "$@"
