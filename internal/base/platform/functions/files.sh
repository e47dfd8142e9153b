#!/bin/sh
# The functions that check the backup, and the room for it and for the old data.
#
# A path may contain any character. Functions print a directory with a slash at its end, because $(...) drops a final
# newline, and take sizes from du's total, which does not repeat the path.
#
# A running etcd holds an empty file of 64 MB, 0.tmp or 1.tmp, as the next one of its write-ahead log, and removes it
# when it stops (file_pipeline.go in etcd).

parent_of() { dirname -z "$1" | tr '\0' /; }

# Prints the directory, or the nearest one above it that exists.
existing_path() {
  if [ -e "$1" ]; then
    printf '%s/\n' "${1%/}"
  else
    existing_path "$(parent_of "$1")"
  fi
}

free_bytes() { df -B1 --output=avail "$1" | tail -n 1 | tr -d ' '; }

used_bytes() { if [ -e "$1" ]; then du -csB1 "$@" | tail -n 1 | cut -f 1; else echo 0; fi; }

size_of() { du -csLB1 "$1" | tail -n 1 | cut -f 1; }

same_disk() { [ "$(stat -Lc %d "$1")" = "$(stat -Lc %d "$2")" ]; }

spare_bytes() { # etcd releases a spare log file when it stops.
  if is_unused "$1"; then
    echo 0
  else
    echo $(($(used_bytes "$1/member") - $(used_bytes "$1/member" --exclude='[01].tmp')))
  fi
}

size_to_move() { # The data takes room only if it leaves its mount.
  if [ -e "$1/member" ] && [ "$(df --output=target "$1")" != "$(df --output=target "$(parent_of "$1")")" ]; then
    echo $(($(used_bytes "$1/member") - $(spare_bytes "$1")))
  else
    echo 0
  fi
}

require_room() { [ "$(free_bytes "$1")" -ge "$2" ] || fail "No room in $1: $2 bytes are needed, $(free_bytes "$1") are free."; }

require_room_to_move() { [ ! -e "$1/member" ] || require_room "$(parent_of "$1")" "$(size_to_move "$1")"; }

require_room_around() { # Needs $2 bytes in the data directory $1, and $3 bytes beside it.
  own=$(existing_path "$1")
  above=$(existing_path "$(parent_of "$1")")
  if same_disk "$own" "$above"; then
    require_room "$own" $(($2 + $3))
  else
    require_room "$own" "$2"
    require_room "$above" "$3"
  fi
}

require_room_to_replace() { # The old data moves out of $1, and $2 bytes take its place.
  above=$(parent_of "$1")
  old=$(used_bytes "$1/member" --exclude='[01].tmp')
  [ "$(df --output=target "$1")" = "$(df --output=target "$above")" ] || require_room "$above" "$old"
  [ "$(stat -Lc %d "$1")" = "$(stat -Lc %d "$above")" ] || old=0 # It leaves this disk.
  require_room "$1" $(($2 + old - $(used_bytes "$1/member")))
}

is_backup() { [ -r "$1" ] && [ "$(sha256sum <"$1")" = "$2  -" ]; }

# Members that are restored from different files form one cluster, and disagree on its data. $3 says how to go on.
require_backup() {
  [ -r "$1" ] || fail "Cannot read $1. Copy it from the machine that printed the plan."
  is_backup "$1" "$2" ||
    fail "$1 is damaged, or is not the backup that this plan was printed for: its SHA-256 must be $2." "$3"
}

remove_on_failure() { copy=${1:?}; trap 'rm -rf "$copy"; exit 1' EXIT HUP INT TERM; }
