#!/usr/bin/env bash
# Usage: wine.sh COMMAND...
# Runs a command that can start Windows programs with "$WINE", in a new Wine prefix. The command gets a private
# network with only a loopback interface. All Wine processes are killed when it exits.
#
# It needs root, and on Debian or Ubuntu the packages wine, wine64 and binutils-mingw-w64-x86-64.
set -euo pipefail

export WINE=${WINE:-/usr/lib/wine/wine64}

if [[ ${1:-} != --inside ]]; then
  command -v "$WINE" >/dev/null || { echo "$WINE is missing: install wine and wine64, or set WINE" >&2; exit 1; }

  WINEPREFIX=$(mktemp -d)
  export WINEPREFIX
  trap 'rm -rf "$WINEPREFIX"' EXIT

  unshare --net --pid --fork --kill-child --mount-proc "$0" --inside "$@"
  exit
fi
shift

ip link set lo up

# Without the overrides, Wine would offer to download .NET and a browser.
export WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml='

# Keep wineserver running. Otherwise each program would wait for Wine to boot.
wineserver --persistent
"$WINE" wineboot --init
"$WINE" winecfg -v win10

# Go gets random numbers from a DLL that Wine 8 lacks. This stub forwards the call to an older,
# equivalent function.
library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
if [[ ! -e $library ]]; then
  printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng=advapi32.SystemFunction036\n' >"$WINEPREFIX/random.def"
  x86_64-w64-mingw32-as -o "$WINEPREFIX/empty.o" /dev/null
  x86_64-w64-mingw32-ld --shared -e 0 -o "$library" "$WINEPREFIX/empty.o" "$WINEPREFIX/random.def"
fi

"$@"
