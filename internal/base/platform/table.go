package platform

import (
	"cmp"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// DefaultDataDir is etcd's data directory on most platforms.
const DefaultDataDir = "/var/lib/etcd"

// Parked is the directory that static pod manifests are moved to in order to stop their pods.
const Parked = "/root"

const defaultManifest = "/etc/kubernetes/manifests/etcd.yaml"

const diagnoseCommand = "sudo etcd-monitor diagnose"

// unknownPlatform is the row for an unknown platform. It contains only steps that are valid on every platform.
var unknownPlatform = Platform{
	DataDir: DefaultDataDir,
	Status:  []string{diagnoseCommand}, Log: []string{"sudo etcd-monitor explain"},
	Stop: []string{"# Stop etcd, and wait until it has ended."}, Start: []string{"# Start etcd."},
}

var table = []Platform{
	systemdPlatform(Platform{
		Name: Systemd, Title: "systemd", Tested: true, DataDir: DefaultDataDir,
		DetectedBy: "a unit that runs a program named etcd, with its drop-ins and environment files",
		Configure:  "Flags are in the unit, in one of its environment files, or in the file given by --config-file. " + ReloadHint,
	}),
	systemdPlatform(Platform{
		Name: Debian, Title: "Debian's package", Tested: true, DataDir: "/var/lib/etcd/default",
		DetectedBy: "the package's unit, which reads /etc/default/etcd", signature: lazyregexp.New(`^/var/lib/etcd/default(/|$)`),
		Configure: "Flags are variables in /etc/default/etcd.", form: Variables,
	}),
	staticPodPlatform(Platform{
		Name: Kubeadm, Title: "kubeadm", Tested: true, Manifest: defaultManifest, DataDir: DefaultDataDir,
		DetectedBy:      "a static pod with kubeadm's annotation",
		signature:       lazyregexp.New(`^/etc/kubernetes/pki/etcd/(healthcheck-client|server|peer)\.`),
		secondSignature: lazyregexp.New(`/kube-system_etcd-|/etcd-[^/]+_kube-system_etcd-`), // the kubelet's pod log paths
		Log:             []string{"etcd-monitor explain /var/log/pods/kube-system_etcd-*/etcd/*.log"},
		Renew:           []string{"kubeadm certs renew all"},
		Configure:       "Flags are in the manifest. Also add them to etcd's extraArgs in the kubeadm-config ConfigMap so that an upgrade keeps them.",
		form:            Flags,
	}),
	staticPodPlatform(Platform{
		Name: StaticPod, Title: "a static pod", Tested: true, Manifest: defaultManifest, DataDir: DefaultDataDir,
		DetectedBy: "any other static pod that runs etcd",
		Log:        []string{"etcd-monitor explain /var/log/pods/*/etcd/*.log"},
		Configure:  "Flags are in the manifest.",
	}),
	systemdPlatform(Platform{
		Name: Kubespray, Title: "kubespray", DataDir: DefaultDataDir,
		DetectedBy: "a unit that reads /etc/etcd.env, with certificates in /etc/ssl/etcd/ssl",
		signature:  lazyregexp.New(`^/etc/ssl/etcd/ssl/(admin|member)-`),
		Configure:  "Ansible overwrites the unit's environment file, so also set flags in the inventory, for example in etcd_extra_vars.",
		form:       Variables,
	}),
	{
		Name: KOps, Title: "kOps", signature: lazyregexp.New(`/etcd-manager-(main|events)/|^/var/log/etcd-events\.log`),
		Status: []string{"crictl ps -a --name etcd-manager"}, Log: []string{"etcd-monitor explain /var/log/etcd.log"},
		Stop: []string{"# Stop etcd-manager, which runs etcd."}, Start: []string{"# Start etcd-manager, which runs etcd."},
		Configure: "Flags are variables under manager.env in the etcdClusters entry. Update the cluster and roll the control plane.",
		form:      Variables,
		Renew:     []string{"# Restart etcd-manager, which renews at its start those that expire within 60 days."},
		Restore:   kopsRestore, Recover: kopsRestore,
		Replace: procedure{text: "etcd-manager adds and removes members: replace the machine, and do not change the member list yourself."},
	},
	rancherPlatform(Platform{
		Name: K3s, form: Flags, Title: "k3s", Unit: "k3s",
		DetectedBy: "a server's unit or process, and the files in its data directory",
		signature:  lazyregexp.New(`^/var/lib/rancher/k3s/`),
		Log:        []string{"journalctl -u {unit} -n 1000 | etcd-monitor explain"}, Stop: []string{"systemctl stop {unit}"},
	}),
	rancherPlatform(Platform{
		Name: RKE2, form: Flags, Title: "RKE2", Unit: "rke2-server",
		DetectedBy: "the static pod in its data directory",
		signature:  lazyregexp.New(`^/var/lib/rancher/rke2/`),
		Log:        []string{"etcd-monitor explain /var/log/pods/kube-system_etcd-*/etcd/*.log"},
		Stop:       []string{"systemctl stop {unit}", "rke2-killall.sh"},
	}),
	{
		Name: RKE1, form: Flags, Title: "RKE1", DataDir: DefaultDataDir,
		DetectedBy: "the running container, with certificates in /etc/kubernetes/ssl", signature: lazyregexp.New(`^/etc/kubernetes/ssl/kube-etcd-`),
		Status: []string{"docker ps -a --filter name=etcd"}, Log: []string{"docker logs etcd 2>&1 | etcd-monitor explain"},
		Stop: []string{"docker stop etcd"}, Start: []string{"docker start etcd"},
		Configure: "Flags are the extra_args of the etcd service in cluster.yml. Apply them with rke up.",
		Restore:   rke1Restore, Recover: rke1Restore,
		Replace: rke1Replace, Renew: []string{"rke cert rotate --service etcd"},
	},
	systemdPlatform(Platform{
		Name: K0s, form: Flags, Title: "k0s", Unit: "k0scontroller", DataDir: "/var/lib/k0s/etcd",
		DetectedBy: "the etcd that k0s has started, or a controller's unit", signature: lazyregexp.New(`^/var/lib/k0s/`),
		Configure: "Flags are in spec.storage.etcd.extraArgs in the k0s configuration.",
		Restore:   k0sRestore, Recover: k0sRestore,
		Replace: k0sReplace, Renew: []string{"systemctl restart {unit}"},
	}),
	systemdPlatform(Platform{
		Name: MicroK8s, form: Flags, Title: "MicroK8s", Unit: "snap.microk8s.daemon-etcd", DataDir: "/var/snap/microk8s/common/var/run/etcd",
		DetectedBy: "its arguments file", signature: lazyregexp.New(`^/var/snap/microk8s/`),
		Configure: "Flags are in /var/snap/microk8s/current/args/etcd.", Renew: []string{"microk8s refresh-certs --cert server.crt"},
	}),
	{
		Name: Talos, form: Flags, Title: "Talos", DataDir: DefaultDataDir, signature: lazyregexp.New(`^/system/secrets/etcd/`),
		Status: []string{talosState}, Log: []string{"talosctl -n NODE logs etcd | etcd-monitor explain"},
		Stop: []string{"# Shut down the node: Talos has no shell, and stops etcd only with its node."}, Start: []string{"talosctl -n NODE reboot"},
		Configure: "Flags are etcd's extraArgs in the machine configuration. Reboot the nodes one at a time.",
		Restore:   talosRestore, Recover: talosRecover, Replace: talosReplace, Renew: []string{"talosctl -n NODE reboot"},
	},
	staticPodPlatform(Platform{
		Name: OpenShift, Title: "OpenShift", Manifest: "/etc/kubernetes/manifests/etcd-pod.yaml", DataDir: DefaultDataDir,
		DetectedBy: "the static pod in the openshift-etcd namespace",
		signature:  lazyregexp.New(`^/etc/kubernetes/static-pod-(certs|resources)/|openshift-etcd`),
		Log:        []string{"etcd-monitor explain /var/log/pods/openshift-etcd_etcd-*/etcd/*.log"},
		Configure:  "The etcd operator writes the manifest. You can change only the settings that oc edit etcd cluster offers.",
		Restore:    openShiftRestore, Recover: openShiftRecover,
		Replace: procedure{text: `Follow "Replacing an unhealthy etcd member" in OpenShift's manual.`},
		Renew:   []string{`# Follow "etcd certificates" in OpenShift's manual.`},
	}),
	{
		Name: Pod, Title: "a pod", DataDir: DefaultDataDir, signature: lazyregexp.New(`^https?://[^/]+\.svc(\.[a-z.]+)?:\d+$`),
		Status: []string{"kubectl describe pod POD"}, Log: []string{"kubectl logs POD -c etcd | etcd-monitor explain"},
		Stop:  []string{"# Stop its pod, and run the step in another one that has etcd-monitor and mounts its volume. Do not touch the etcd of the node."},
		Start: []string{"# Start its pod."}, Configure: "Flags are in the StatefulSet, or in the object of the operator or chart that writes it.",
	},
	{
		Name: Compose, Title: "Compose", DataDir: DefaultDataDir,
		Status: []string{"docker compose ps -a"}, Log: []string{"docker compose logs SERVICE | etcd-monitor explain"},
		Stop: []string{"docker compose stop SERVICE"}, Start: []string{"docker compose up -d SERVICE"},
		Configure: "Flags are in the service's command or environment. A restart does not apply them, but docker compose up does.",
	},
}

// kubeletRestartNote explains that the kubelet restarts etcd automatically. The kubelet doubles its back-off after
// each crash, up to MaxContainerBackOff in pkg/kubelet/kubelet.go.
var kubeletRestartNote = []string{"# If the kubelet runs, it starts etcd by itself: at once if the manifest has changed, otherwise within five minutes."}

// systemdPlatform fills in the commands for a platform that runs etcd through a systemd unit.
func systemdPlatform(p Platform) Platform {
	p.Unit = cmp.Or(p.Unit, "etcd")

	p.Status, p.Log = []string{"systemctl status {unit}"}, []string{"journalctl -u {unit} -n 1000 | etcd-monitor explain"}
	p.Stop, p.Reload = []string{"systemctl stop {unit}"}, []string{"systemctl daemon-reload"}
	p.Start = []string{"systemctl start --no-block {unit}"} // Waiting would block until enough peers are running.
	return p
}

// staticPodPlatform fills in the commands for a platform that runs etcd as a static pod.
func staticPodPlatform(p Platform) Platform {
	p.Status = []string{"crictl ps -a --name etcd"}
	p.Start, p.Resume = []string{"mv {parked} {manifests}"}, kubeletRestartNote // See Site.Stop for the way there.
	return p
}

const rancherEtcdSubdir = "/server/db/etcd"

// rancherPlatform fills in the paths and commands for k3s and RKE2, which share their etcd code (pkg/etcd in k3s-io/k3s).
func rancherPlatform(own Platform) Platform {
	name := string(own.Name)
	p := systemdPlatform(own)
	p.Log, p.Stop = own.Log, own.Stop
	p.DataDir = "/var/lib/rancher/" + name + rancherEtcdSubdir
	p.Configure = `Flags are in {config}, as in etcd-arg: ["quota-backend-bytes=8589934592"].`

	p.Renew = []string{"systemctl stop {unit}", name + " certificate rotate{root}", "systemctl start {unit}"}

	// Without --etcd-s3=false, a server configured for S3 would look for the file in the bucket.
	p.Restore = rancherReset(p, "Reset the cluster to the backup. If the reset fails because the old data is damaged, move db/etcd aside and try again.",
		" --cluster-reset-restore-path={file} --etcd-s3=false", step.RoomBeside)
	p.Recover = rancherReset(p, "Reset the cluster on the server with the latest data. That data is kept.", "")
	p.Replace = rancherReplace(p)
	return p
}
