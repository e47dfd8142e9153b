#!/usr/bin/env bash
# Runs go build for make, the tools and the tests. Using the same flags lets them share Go's
# cache, so nothing is compiled twice. A first argument "test", "run" or "list" replaces "build".
#
# The compiler omits debug information, which the linker would strip anyway, and runs garbage
# collection less often. That cuts build time by a fifth without changing the generated code.
command=build
case ${1:-} in test | run | list) command=$1 && shift ;; esac
CGO_ENABLED=0 GOGC=${GOGC:-400} exec "${GO:-go}" $command -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags '-s -w' "$@"
