#!/bin/sh
# The beginning of every script file. The rest of the file calls these functions, and then runs the step's block.

set -eu
unset CDPATH CONFIRMED
export PATH="${PATH:-/usr/bin:/bin}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin"
here=$(cd -- "$(dirname -- "$0")" && pwd)
say() { printf '%s\n' "$@" >&2; }
refuse() { say "$*" 'Nothing was changed.'; exit 1; }
quote() {
  case $1 in
    *[!A-Za-z0-9_./:,=-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;;
    *) printf %s "$1" ;;
  esac
}
read_arguments() { # sudo clears the environment, so values are arguments. $1 lists the required ones.
  required=$1
  shift
  RUN_AGAIN="sudo sh $(quote "$here/${0##*/}")"
  export RUN_AGAIN
  for name in $required; do unset "$name"; done
  for argument; do
    setting=
    [ "$argument" != --yes ] || setting=CONFIRMED=yes
    for name in $required QUORUM_IS_LOST MACHINE_IS_RIGHT; do
      case $argument in "$name"=?*) setting=$argument ;; esac
    done
    [ -n "$setting" ] || refuse "This script does not take the argument $argument."
    export "${setting?}"
    RUN_AGAIN="$RUN_AGAIN $(quote "$argument")"
  done
  missing=
  for name in $required; do printenv "$name" >/dev/null || missing="$missing $name=..."; done
  [ -z "$missing" ] || refuse "Fill in the missing values: $RUN_AGAIN$missing"
}
search_in() { # sudo replaces PATH. A directory is added only if other users cannot put programs into it.
  for dir in "$here" "$@"; do
    trusted=$(find "$dir/" -prune \( -user 0 -o -user "${SUDO_UID:-$(id -u)}" \) ! -perm -002 2>/dev/null) || continue
    [ -z "$trusted" ] || PATH=$PATH:$dir
  done
}
need_program() { command -v "$1" >/dev/null || refuse "$1 was not found. Install it in /usr/local/bin, and repeat the step."; }
need_root() { [ "$(id -u)" = 0 ] || [ -w "$1" ] || refuse "This step needs root: $RUN_AGAIN"; }
record() { touch "$here/.$1.$(uname -n)"; }
recorded() { [ -e "$here/.$1.$(uname -n)" ]; }
insist() { [ -n "${CONFIRMED-}" ] || refuse "$1 To run this step anyway: $RUN_AGAIN --yes"; }
report_result() { # $2 is the next script, if there is one.
  [ "$1" = 0 ] || say "The step has failed in the directory $PWD. Do not continue until you know why."
  [ "$1" != 0 ] || [ -z "$2" ] || say "Next, on the machines that it names: $2"
}
