#!/usr/bin/env bash
# Installs older releases of etcd for tests into a cache. Prints the paths of the
# requested ones (3.4, 3.5, 3.6; all by default), one per line, and progress to
# standard error. With --clients, it installs etcdctl and etcdutl of 3.5, 3.6 or
# 3.7 instead, and prints their directory.
#
# 3.5 and 3.6 are built from the versions pinned in tools/pinned/etcd35 and tools/pinned/etcd36. 3.4 is not
# published as a versioned Go module, so it comes from Debian 12 or, as on GitHub's runners, from
# conda-forge. If neither is available, 3.4 is skipped with a warning. In a GitHub workflow, that is
# an error.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
case $(uname -s) in
Darwin) user_cache=$HOME/Library/Caches ;;
*) user_cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache} ;;
esac
cache=${ETCD_MONITOR_TOOLS:-$user_cache/etcd-monitor/tools}
debian_version=3.4.23
conda_version=3.4.16 # the last 3.4 that conda-forge has built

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
	local module=$here/pinned/etcd$1 version path tmp
	version=$(sed -n 's|.*go\.etcd\.io/etcd/server/v3 v\([0-9.]*\).*|\1|p' "$module/go.mod")
	path=$cache/etcd-$version/etcd
	[[ -x $path ]] || lock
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
	local module=$here/pinned/etcd${1/./} version dir tmp program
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

download() {
	local version source tmp
	[[ -x $cache/etcd-$debian_version/etcd || -x $cache/etcd-$conda_version/etcd ]] || lock
	for version in $debian_version $conda_version; do
		if [[ -x $cache/etcd-$version/etcd ]]; then
			echo "$cache/etcd-$version/etcd"
			return
		fi
	done

	for source in "from_debian $debian_version" "from_conda $conda_version"; do
		version=${source#* }
		say "downloading etcd $version"
		tmp=$(mktemp -d "$cache/.build.XXXXXX")
		if (cd "$tmp" && $source) >&2 && [[ $("$tmp/usr/bin/etcd" --version) == "etcd Version: $version"$'\n'* ]]; then
			install_binary "$tmp/usr/bin/etcd" "$cache/etcd-$version/etcd"
			rm -rf "$tmp"
			echo "$cache/etcd-$version/etcd"
			return
		fi
		rm -rf "$tmp"
	done

	say "*** NO ETCD 3.4: it needs Debian 12, micromamba, conda, or a path in ETCD_MONITOR_ETCD_34 ***"
	[[ -z ${GITHUB_ACTIONS:-} ]]
}

# from_debian and from_conda put etcd into ./usr/bin. The caller checks its version.
from_debian() {
	command -v apt-get >/dev/null || return 1
	# Without package lists the first attempt fails.
	if ! apt-get download etcd-server 2>/dev/null; then
		apt-get update -qq || true
		apt-get download etcd-server || return 1
	fi
	dpkg -x etcd-server_*.deb .
}

from_conda() { # VERSION
	local conda
	conda=$(command -v micromamba || command -v conda) || return 1
	"$conda" create -q -y -p "$PWD/usr" -c conda-forge --override-channels "etcd=$1"
}

mkdir -p "$cache"
if [[ ${1:-} == --clients ]]; then
	clients "${2:?the release: 3.5, 3.6 or 3.7}"
	exit
fi
[[ $# -gt 0 ]] || set -- 3.4 3.5 3.6
for release; do
	case $release in
	3.4) download ;;
	3.5 | 3.6) build "${release/./}" ;;
	*)
		say "no such release: $release (3.4, 3.5, 3.6)"
		exit 2
		;;
	esac
done
