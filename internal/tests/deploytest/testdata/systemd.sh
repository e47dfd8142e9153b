#!/usr/bin/env -S unshare --cgroup bash
# Boots systemd in a copy of this machine's file system, from which the real one cannot be
# reached, with the files of DIR added:
#
#   unshare --mount --net --pid --uts --ipc --fork --kill-child systemd.sh DIR
#
# systemd takes over every control group that it sees, so the first line hides those of the machine.
set -euo pipefail
dir=$(cd "$1" && pwd)

mount -t tmpfs tmpfs /mnt
mkdir /mnt/{new,work,root}
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/new,workdir=/mnt/work /mnt/root
cp -r "$dir/." /mnt/root
cd /mnt/root

mount -t proc proc proc
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for name in dev run tmp; do
  mount -t tmpfs tmpfs $name
done
mkdir dev/{pts,shm}
cp -a /dev/{null,zero,full,random,urandom,tty} dev
ln -s /proc/self/fd dev/fd
ln -s pts/ptmx dev/ptmx

# Nothing else of this machine starts.
rm -rf {usr/,}lib/systemd/system/sysinit.target.wants etc/systemd/system/*.wants
mkdir -p lib/systemd/system/sysinit.target.wants
ln -s ../systemd-journald.service lib/systemd/system/sysinit.target.wants

mkdir run/old
pivot_root . run/old
cd /
umount --lazy /run/old
mount --make-rshared / # services get their credentials through a mount
ip link set lo up
export container=other
exec /lib/systemd/systemd --unit=basic.target
