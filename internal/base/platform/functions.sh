#!/bin/sh
# The functions of printed steps. A step gets those that it calls, with their comments.
# Each is one paragraph, and calls only those above it or those that the step defines.

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

require_first_run() {
  [ ! -e "$1" ] || fail 'This plan has already changed this machine. To begin again, print a new one.'
}

# Each file of the write-ahead log begins with the encoded ID of its member.
holds_member() {
  head -qc64 "$1"/member/wal/*.wal 2>/dev/null | od -vAn -tx1 | tr -d ' \n' | grep -q "$2"
}

# Succeeds if the database is not locked, and no process has a file of the data open.
is_unused() {
  dir=$(realpath -m "$1") || return 1
  [ ! -e "$dir/member/snap/db" ] || flock -n "$dir/member/snap/db" true || return 1
  [ -z "$(PATH=/usr/bin:/bin find /proc/[0-9]*/fd -lname "$dir/member/*" \
    -execdir test "../root$dir" -ef "$dir" \; -print 2>/dev/null)" ]
}

require_unused() {
  is_unused "$1" || fail 'The data is in use. Stop etcd first.'
}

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
      "If you are sure that the quorum is lost, confirm it and repeat the step: export QUORUM_IS_LOST=$1"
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

# Prints the path, or the nearest directory above it that exists.
existing_path() {
  if [ -e "$1" ]; then
    printf '%s\n' "$1"
  else
    existing_path "$(dirname "$1")"
  fi
}

free_bytes() {
  df -B1 --output=avail "$(existing_path "$1")" | tail -n 1 | tr -d ' '
}

same_disk() {
  [ "$(stat -Lc %d "$(existing_path "$1")")" = "$(stat -Lc %d "$(existing_path "$2")")" ]
}

size_of() {
  du -sLB1 "$1" | cut -f 1
}

# etcdutl writes the database and one file of the write-ahead log.
restored_size() {
  bytes=$(stat -Lc %s "$1") || return 1
  echo $((bytes + 65000000))
}

# Moving the data out of the data directory takes room only if it leaves its mount.
size_to_move() {
  if [ -e "$1/member" ] && [ "$(df --output=target "$1")" != "$(df --output=target "$(dirname "$1")")" ]; then
    du -sB1 "$1/member" | cut -f 1
  else
    echo 0
  fi
}

require_room() {
  free=$(free_bytes "$1")
  [ "$free" -ge "$2" ] || fail "Not enough room in $1: $2 bytes are needed, and $free are free."
}

require_room_to_move() {
  require_room "$(dirname "$1")" "$(size_to_move "$1")"
}

# Needs $2 bytes in the data directory $1, and $3 bytes beside it.
require_room_around() {
  if same_disk "$1" "$(dirname "$1")"; then
    require_room "$1" $(($2 + $3))
  else
    require_room "$1" "$2"
    require_room "$(dirname "$1")" "$3"
  fi
}

# Old data that moves to another disk makes room for the new.
require_room_to_restore() {
  require_room_to_move "$1"
  freed=0
  same_disk "$1" "$(dirname "$1")" || freed=$(size_to_move "$1")
  require_room "$1" $(($2 - freed))
}

# A backup ends with the SHA-256 of what comes before.
require_intact() {
  hash=$(tail -c 32 "$1" | od -vAn -tx1 | tr -d ' \n')
  [ "$(head -c -32 "$1" | sha256sum)" = "$hash  -" ] || fail "$1 is damaged. Copy it again."
}

# Removes the partial copy if the step ends before end_copy.
begin_copy() {
  partial=$1
  trap 'rm -rf "$partial"' EXIT
  trap 'exit 1' HUP INT TERM
}
end_copy() {
  trap - EXIT
}

keep_copy() {
  copy=$(mktemp -d "$2")
  begin_copy "$copy"
  cp -a -L "$1" "$copy"
  end_copy
}
