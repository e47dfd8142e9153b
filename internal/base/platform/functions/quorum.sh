#!/bin/sh
# The functions that keep a step from stopping a member of a working majority.

# Asks the member with the ID $1 at the URLs that follow. Any other answer than its own is unknown.
state_of() {
  id=$1
  shift
  for url; do
    answer=$(status_at "$url" </dev/null 2>/dev/null) || continue
    answered "etcd_server_id.server_id=\"$id\". 1|\"MemberID\" : $(printf %u "0x$id")" || continue
    if answered 'etcd_server_is_learner 1|"IsLearner" : true'; then
      echo learner
    elif answered 'etcd_server_has_leader 0|"Leader" : 0'; then
      echo no-leader
    elif answered 'etcd_server_has_leader 1|"Leader" : [0-9]+'; then
      echo has-leader
    else
      continue
    fi
    return
  done
  echo unknown
}
answered() {
  printf '%s\n' "$answer" | grep -Ex "$1" >/dev/null
}

fail_with_quorum() {
  fail 'The cluster has a quorum, and needs no recovery. If you mean another, give its --endpoints.' \
    'Only if the etcd of this machine is not one of its members, stop it, and repeat this step.'
}

require_confirmation() {
  [ "${QUORUM_IS_LOST-no}" = "$1" ] ||
    fail 'Cannot find out whether etcd belongs to a working majority, which this step would destroy.' \
      "If you are sure that the quorum is lost, confirm it and repeat the step: ${RUN_AGAIN-export} QUORUM_IS_LOST=$1"
}

# Asks the URLs after $1, which come from etcd's settings and may belong to another cluster by now.
require_idle_peers() {
  working=$(
    shift
    for url; do
      status_at "$url" </dev/null 2>/dev/null | tr '\n' ';' | grep -Ev 'is_learner 1;|"IsLearner" : true' |
        grep -Eq 'etcd_server_has_leader 1;|"Leader" : [1-9]' && printf ' %s' "$url" &
    done
    wait
  )
  [ -n "$working" ] || return 0
  echo "These peers in --initial-cluster have a leader:$working. If they are this cluster, replace the failed member instead." >&2
  require_confirmation "$1"
}

# One answer could fall into an election. A learner is part of no majority.
require_no_leader() {
  for pause in 0 1 1 1 1 1; do
    sleep "$pause"
    case $(own_state) in
      no-leader | learner) ;;
      has-leader) fail_with_quorum ;;
      *) is_stopped || require_confirmation "$1" ;;
    esac
  done
}

# No majority is left if $2 voting members are stopped or have no leader. One answer could fall into an election.
require_no_majority() {
  for pause in 0 1 1 1 1 1; do
    sleep "$pause"
    if [ "$(idle_voters | wc -l)" -lt "$2" ]; then
      require_confirmation "$1"
      return
    fi
  done
}

# Asks Talos whether etcd is stopped on the node $1, or runs there as the member $2 without a leader.
is_idle_on_talos() {
  timeout 5 talosctl -n "$1" service etcd | grep -Eq '^STATE +(Waiting|Preparing|Finished|Failed) *$' && return
  timeout 5 talosctl -n "$1" etcd status | grep -q "$2 .*etcdserver: no leader"
}

# A script file, which sets RUN_AGAIN, cannot see whether the step before it has failed.
require_intent() { [ -z "${RUN_AGAIN-}" ] || [ -n "${CONFIRMED-}" ] || fail "$1 $RUN_AGAIN --yes"; }
