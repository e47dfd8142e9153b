#!/bin/sh
# The functions with which a step recognises its own work.

already_done() {
  printf '%s\n' "This step is already done, and has changed nothing now: $1 Continue with the next step." >&2
  exit 0
}

# Identifies the data in $1. etcd never replaces this directory, but a wipe, a restore or a copy does.
data_stamp() { stat -Lc %i-%.9W "$1/member/snap" 2>/dev/null || :; }

has_marked_data() { [ -n "$(data_stamp "$2")" ] && [ -e "$1/$(data_stamp "$2")" ]; }

becomes_true() { # etcd may have been started a moment ago.
  for pause in 0 1 1 1 1 1; do
    sleep "$pause"
    ! "$@" >/dev/null 2>&1 </dev/null || return 0
  done
  return 1
}
