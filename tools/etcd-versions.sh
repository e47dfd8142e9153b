#!/usr/bin/env bash
# Installs older releases of etcd for tests into a cache. Prints the paths of the
# requested ones (3.4, 3.5, 3.6; all by default), one per line, and progress to
# standard error. With --cached, it installs nothing and prints only what is
# cached. With --clients, it installs etcdctl and etcdutl of 3.5, 3.6 or 3.7
# instead, and prints their directory.
#
# 3.5 and 3.6 are built from the versions that tools/etcd35 and tools/etcd36 pin.
# 3.4 does not build with a current Go and comes from Debian; without apt-get, it
# is skipped with a warning.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
case $(uname -s) in
Darwin) user_cache=$HOME/Library/Caches ;;
*) user_cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache} ;;
esac
cache=${ETCD_MONITOR_TOOLS:-$user_cache/etcd-monitor/tools}
debian_version=3.4.23

say() { echo "etcd-versions: $*" >&2; }

# Tests may run this script concurrently.
lock() {
	if command -v flock >/dev/null; then
		exec 9>"$cache/.etcd-versions.lock"
		flock 9
	fi
}

# install_binary FROM TO moves a binary atomically, because readers take no lock.
install_binary() {
	mkdir -p "$(dirname "$2")"
	mv -f "$1" "$2"
}

build() { # RELEASE-WITHOUT-DOT
	local module=$here/etcd$1 version path tmp
	version=$(sed -n 's|.*go\.etcd\.io/etcd/server/v3 v\([0-9.]*\).*|\1|p' "$module/go.mod")
	path=$cache/etcd-$version/etcd
	if [[ ! -x $path ]]; then
		[[ -n $cached ]] && return
		lock
	fi
	if [[ ! -x $path ]]; then
		say "building etcd $version, about a minute the first time"
		tmp=$(mktemp -d "$cache/.build.XXXXXX")
		(cd "$module" && GOWORK=off GOFLAGS= "$here/compile.sh" -o "$tmp/etcd" go.etcd.io/etcd/server/v3)
		install_binary "$tmp/etcd" "$path"
		rm -rf "$tmp"
		say "built $path"
	fi
	echo "$path"
}

clients() { # RELEASE
	local module=$here/etcd${1/./} version dir tmp program
	[[ $1 == 3.7 ]] && module=$here/.. # the release that etcd-monitor itself is built with
	version=$(sed -n 's|.*go\.etcd\.io/etcd/etcdctl/v3 v\([0-9.]*\).*|\1|p' "$module/go.mod")
	dir=$cache/etcd-$version/clients
	for program in etcdctl etcdutl; do
		[[ -x $dir/$program ]] || lock
		[[ -x $dir/$program ]] && continue
		say "building $program $version"
		tmp=$(mktemp -d "$cache/.build.XXXXXX")
		(cd "$module" && GOWORK=off GOFLAGS= "$here/compile.sh" -o "$tmp/$program" "go.etcd.io/etcd/$program/v3")
		install_binary "$tmp/$program" "$dir/$program"
		rm -rf "$tmp"
	done
	echo "$dir"
}

unpack() {
	local path=$cache/etcd-$debian_version/etcd tmp
	if [[ ! -x $path ]]; then
		[[ -n $cached ]] && return
		lock
	fi
	if [[ ! -x $path ]]; then
		if ! command -v apt-get >/dev/null || ! command -v dpkg >/dev/null; then
			say "WARNING: etcd $debian_version is installed from a Debian package, but there is no apt-get:"
			say "WARNING: tests with etcd 3.4 will be SKIPPED (or set ETCD_MONITOR_ETCD_34)"
			return
		fi
		say "downloading etcd $debian_version"
		tmp=$(mktemp -d "$cache/.build.XXXXXX")
		if ! download "$tmp"; then
			say "WARNING: the package etcd-server $debian_version is not available:"
			say "WARNING: tests with etcd 3.4 will be SKIPPED (or set ETCD_MONITOR_ETCD_34)"
			rm -rf "$tmp"
			return
		fi
		install_binary "$tmp/usr/bin/etcd" "$path"
		rm -rf "$tmp"
		say "unpacked $path"
	fi
	echo "$path"
}

download() ( # DIRECTORY
	cd "$1"
	# Without package lists the first attempt fails.
	if ! apt-get download etcd-server >&2 2>/dev/null; then
		apt-get update -qq >&2 || true
		apt-get download etcd-server >&2 || return 1
	fi
	dpkg -x etcd-server_*.deb . || return 1
	[[ $(usr/bin/etcd --version) == "etcd Version: $debian_version"* ]]
)

cached=
if [[ ${1:-} == --cached ]]; then
	cached=yes
	shift
fi
mkdir -p "$cache"
if [[ ${1:-} == --clients ]]; then
	clients "${2:?the release: 3.5, 3.6 or 3.7}"
	exit
fi
[[ $# -gt 0 ]] || set -- 3.4 3.5 3.6
for release; do
	case $release in
	3.4) unpack ;;
	3.5 | 3.6) build "${release/./}" ;;
	*)
		say "no such release: $release (3.4, 3.5, 3.6)"
		exit 2
		;;
	esac
done
