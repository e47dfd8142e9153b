#!/usr/bin/env bash
# Runs a real control-plane node, as kubeadm sets it up: containerd, a kubelet, and etcd and the
# control plane in static pods. It has its own network without a way out, and everything that it
# writes is in DIR. It ends with its process:
#
#   unshare --mount --net --pid --uts --ipc --fork --kill-child node.sh DIR PROGRAMS ETCD ETCD-MONITOR CGROUP
#
# A kubelet ends all pods below its cgroup that it does not know. So it gets a new one, of this
# name, which is left behind without processes.
# DIR/socket is containerd's, DIR/kubeconfig the login. PROGRAMS is a directory.
set -euo pipefail
work=$1 etcd=$3 monitor=$4 cgroup=$5 PATH=$2:$PATH:/usr/sbin:/sbin
address=10.99.0.10

hostname cp-1
mount -t proc proc /proc

# systemd mounts cgroup v2 with nsdelegate, which forbids runc to move a process out of its cgroup
# namespace; see cgroups(7). This check makes the mistake show on other machines, too.
if grep -E '^([^ ]+ ){3}/\.\..* - cgroup2 ' /proc/self/mountinfo; then
  echo "the group of the pods would lie outside the kubelet's cgroup namespace" >&2
  exit 1
fi

mkdir -p "$work"/{containerd,state,image,network}
for dir in /etc /opt /srv /var; do
  mkdir "$work/new$dir" "$work/old$dir" -p
  mount -t overlay overlay -o "lowerdir=$dir,upperdir=$work/new$dir,workdir=$work/old$dir" "$dir"
done

ip link set lo up
ip link add eth0 type veth peer name peer
ip address add $address/24 dev eth0
ip link set eth0 up
ip link set peer up
ip route add default via 10.99.0.1 # kubeadm takes the address from there
echo nameserver 127.0.0.1 >/etc/resolv.conf # it looks up the latest release, and would wait

cat >"$work/network/none" <<'EOF'
#!/bin/sh
echo '{"cniVersion": "0.4.0"}'
EOF
chmod +x "$work/network/none"
ln -s none "$work/network/loopback"
echo '{"cniVersion": "0.4.0", "name": "none", "type": "none"}' >"$work/network/none.conf"
cat >"$work/containerd.toml" <<EOF
version = 2
root = "$work/containerd"
state = "$work/state"
[grpc]
  address = "$work/socket"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "pause"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "$work/network"
    conf_dir = "$work/network"
EOF
containerd --config "$work/containerd.toml" >"$work/containerd.log" 2>&1 &
containers() { ctr --address "$work/socket" --namespace k8s.io "$@"; }
until containers version >/dev/null 2>&1; do sleep 0.2; done

libraries=$(ldd "$(command -v kubelet)" | grep -o '/[^ ]*')
# image NAME COMMAND FILE... makes an image with these files in /bin. COMMAND is a JSON list.
image() {
  local name=$1 command=$2 root=$work/image/root
  shift 2
  rm -rf "$root"
  mkdir -p "$root/bin"
  cp -L "$@" "$root/bin"
  for library in $libraries; do
    install -D "$library" "$root$library"
  done
  tar -C "$root" -cf "$work/image/layer.tar" .
  printf '{"architecture": "%s", "os": "linux", "config": {"Entrypoint": %s, "Env": ["PATH=/bin"]}, "rootfs": {"type": "layers", "diff_ids": ["sha256:%s"]}}' \
    "$(go env GOARCH)" "$command" "$(sha256sum "$work/image/layer.tar" | cut -d ' ' -f 1)" >"$work/image/config.json"
  printf '[{"Config": "config.json", "RepoTags": ["%s"], "Layers": ["layer.tar"]}]' "$name" >"$work/image/manifest.json"
  tar -C "$work/image" -c manifest.json config.json layer.tar | containers images import - >/dev/null
}
release=$(kubeadm version -o short)
for name in $(kubeadm config images list --kubernetes-version "$release" 2>/dev/null); do
  case $name in
  */kube-proxy:* | */coredns:* | */pause:*) ;;
  */etcd:*) image "$name" null "$etcd" ;;
  *) program=${name##*/} && image "$name" null "$(command -v "${program%:*}")" ;;
  esac
done
image docker.io/library/pause:latest '["sleep", "infinity"]' "$(command -v sleep)"
image docker.io/library/etcd-monitor:test '["etcd-monitor"]' "$monitor"
rm -r "$work/image"

for phase in "certs all" "kubeconfig all" "etcd local" "control-plane all"; do
  # shellcheck disable=SC2086 # two words
  kubeadm init phase $phase
done
# Other distributions have the same files elsewhere, and kOps has etcd on other ports.
from=/etc/kubernetes/pki/etcd k3s=/var/lib/rancher/k3s/server/tls/etcd rke2=/var/lib/rancher/rke2/server/tls/etcd kops=/srv/kubernetes/kube-apiserver talos=/srv/talos
place() { # OWNER FILE PLACE
  install -D -m 600 -o "$1" -g "$1" "$from/$2" "$3"
}
place 0 ca.crt $k3s/server-ca.crt
place 0 healthcheck-client.crt $k3s/client.crt
place 0 healthcheck-client.key $k3s/client.key
place 0 healthcheck-client.crt $rke2/client.crt
cat $from/ca.crt >>$rke2/client.crt
place 0 healthcheck-client.key $rke2/client.key
place 0 ca.crt $kops/etcd-ca.crt
place 0 healthcheck-client.crt $kops/etcd-client.crt
place 0 healthcheck-client.key $kops/etcd-client.key
place 60 ca.crt $talos/ca.crt
place 60 healthcheck-client.crt $talos/admin.crt
place 60 healthcheck-client.key $talos/admin.key
sed -i 's|--listen-client-urls=|&https://127.0.0.1:4001,https://127.0.0.1:4002,|' /etc/kubernetes/manifests/etcd.yaml
for parent in /sys/fs/cgroup /sys/fs/cgroup/*/; do
  [[ ! -f $parent/cgroup.procs ]] || mkdir -p "$parent/$cgroup"
done
cat >"$work/kubelet.yaml" <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
cgroupDriver: cgroupfs
cgroupRoot: /$cgroup
enforceNodeAllocatable: []
evictionHard: {memory.available: 100Mi, nodefs.available: "0%", imagefs.available: "0%", nodefs.inodesFree: "0%"}
failSwapOn: false
imageGCHighThresholdPercent: 100 # nothing could pull an image again
staticPodPath: /etc/kubernetes/manifests
EOF
login=/etc/kubernetes/super-admin.conf
[[ -f $login ]] || login=/etc/kubernetes/admin.conf # before 1.29
cp $login "$work/kubeconfig"
exec kubelet --config="$work/kubelet.yaml" --kubeconfig=/etc/kubernetes/kubelet.conf --container-runtime-endpoint="unix://$work/socket"
