#!/bin/sh
# The functions that find out whose data a directory holds, and whether it is in use.
#
# is_unused has two tests. etcd locks its database with flock(2) (bolt_unix.go in etcd-io/bbolt), which shows from any
# container. Open files also show other programs, and an etcd whose database was deleted. They count only if their
# process sees the same directory, because a container may have another one at that path. find refuses -execdir
# if PATH has a relative entry.

# Each file of the write-ahead log begins with the encoded ID of its member.
holds_member() {
  [ -n "$2" ] && head -qc64 "$1"/wal/*.wal 2>/dev/null | od -vAn -tx1 | tr -d ' \n' | grep -Eq "$2"
}

is_unused() { # The database is not locked, and no process has a file of the data open.
  dir=$(realpath -mz "$1" | tr '\0' /) && [ -n "$dir" ] || return 1
  pattern=$(printf %s "$dir" | sed 's/[][*?\\]/\\&/g')
  [ ! -e "$dir/member/snap/db" ] || flock -n "$dir/member/snap/db" true || return 1
  [ -z "$(DIR=$dir PATH=/usr/bin:/bin find /proc/[0-9]*/fd -lname "${pattern}member/*" \
    -execdir sh -c 'test "../root$DIR" -ef "$DIR"' \; -print 2>/dev/null)" ]
}

require_unused() { is_unused "$1" || fail 'The data is in use. Stop etcd first.'; }
