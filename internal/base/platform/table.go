package platform

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// DefaultDataDir is etcd's data directory on most platforms.
const DefaultDataDir = "/var/lib/etcd"

// Parked is the directory that static pod manifests are moved to in order to stop their pods.
const Parked = "/root"

// These commands move a manifest to the [Parked] directory and back. A failed earlier attempt may have moved
// it there already.
const (
	parkManifest   = "[ ! -e {manifest} ] || mv {manifest} " + Parked
	unparkManifest = "mv {parked} {manifests}"
)

// Placeholders in a platform's own procedures, which expandCommand expands into script lines.
const (
	requireNoMark       = "{once}"         // fails if the plan's [Mark] exists
	setMark             = "{done}"         // creates the plan's [Mark]
	moveDBAside         = "{move db}"      // moves the data of k3s or RKE2 aside
	requireRestoreSpace = "{room beside}"  // checks for space to restore next to the old data
	requireReplaceSpace = "{room instead}" // checks for space to restore after the old data is moved out
	requireSpaceInCwd   = "{room here}"    // checks that the database fits into the current directory

	requireBackup         = "{same backup}"       // checks that the machine has the backup that the plan is based on
	verifyBackupIfPresent = "{no other backup}"   // checks the backup file if this machine has one
	keepEarlierCopy       = "{keep earlier copy}" // moves aside the ./db file that an earlier attempt downloaded
)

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
		Configure:  "Flags are in the unit, in one of its environment files, or in the file given by --config-file.",
	}),
	systemdPlatform(Platform{
		Name: Debian, Title: "Debian's package", Tested: true, DataDir: "/var/lib/etcd/default",
		DetectedBy: "the package's unit, which reads /etc/default/etcd", signature: regexp.MustCompile(`^/var/lib/etcd/default(/|$)`),
		Configure: "Flags are variables in /etc/default/etcd.", form: Variables,
	}),
	staticPodPlatform(Platform{
		Name: Kubeadm, Title: "kubeadm", Tested: true, Manifest: defaultManifest, DataDir: DefaultDataDir,
		DetectedBy:      "a static pod with kubeadm's annotation",
		signature:       regexp.MustCompile(`^/etc/kubernetes/pki/etcd/(healthcheck-client|server|peer)\.`),
		secondSignature: regexp.MustCompile(`/kube-system_etcd-|/etcd-[^/]+_kube-system_etcd-`), // the kubelet's pod log paths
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
		signature:  regexp.MustCompile(`^/etc/ssl/etcd/ssl/(admin|member)-`),
		Configure:  "Ansible overwrites the unit's environment file, so also set flags in the inventory, for example in etcd_extra_vars.",
		form:       Variables,
	}),
	{
		Name: KOps, Title: "kOps", signature: regexp.MustCompile(`/etcd-manager-(main|events)/|^/var/log/etcd-events\.log`),
		Status: []string{"crictl ps -a --name etcd-manager"}, Log: []string{"etcd-monitor explain /var/log/etcd.log"},
		Stop: []string{"# Stop etcd-manager, which runs etcd."}, Start: []string{"# Start etcd-manager, which runs etcd."},
		Configure: "Flags are variables under manager.env in the etcdClusters entry. Update the cluster and roll the control plane.",
		form:      Variables,
		Restore:   kopsRestore, Recover: kopsRestore,
		Replace: display.Do("etcd-manager adds and removes members: replace the machine, and do not change the member list yourself."),
	},
	rancherPlatform(Platform{
		Name: K3s, form: Flags, Title: "k3s", Unit: "k3s",
		DetectedBy: "a server's unit or process, and the files in its data directory",
		Log:        []string{"journalctl -u {unit} -n 1000 | etcd-monitor explain"}, Stop: []string{"systemctl stop {unit}"},
	}),
	rancherPlatform(Platform{
		Name: RKE2, form: Flags, Title: "RKE2", Unit: "rke2-server",
		DetectedBy: "the static pod in its data directory",
		Log:        []string{"etcd-monitor explain /var/log/pods/kube-system_etcd-*/etcd/*.log"},
		Stop:       []string{"systemctl stop {unit}", "rke2-killall.sh"},
	}),
	{
		Name: RKE1, form: Flags, Title: "RKE1", DataDir: DefaultDataDir,
		DetectedBy: "the running container, with certificates in /etc/kubernetes/ssl", signature: regexp.MustCompile(`^/etc/kubernetes/ssl/kube-etcd-`),
		Status: []string{"docker ps -a --filter name=etcd"}, Log: []string{"docker logs etcd 2>&1 | etcd-monitor explain"},
		Stop: []string{"docker stop etcd"}, Start: []string{"docker start etcd"},
		Configure: "Flags are the extra_args of the etcd service in cluster.yml. Apply them with rke up.",
		Restore:   rke1Restore, Recover: rke1Restore,
		Replace: display.Do("Remove the node from cluster.yml and apply the change. Then add the node back in the same way:", "rke up"),
	},
	systemdPlatform(Platform{
		Name: K0s, form: Flags, Title: "k0s", Unit: "k0scontroller", DataDir: "/var/lib/k0s/etcd",
		DetectedBy: "the etcd that k0s has started, or a controller's unit", signature: regexp.MustCompile(`^/var/lib/k0s/`),
		Configure: "Flags are in spec.storage.etcd.extraArgs in the k0s configuration.",
		Restore:   k0sRestore, Recover: k0sRestore,
		Replace: display.Do("Remove the member by running this on a working controller, then join a new controller:", "k0s etcd leave --peer-address ADDRESS"),
	}),
	systemdPlatform(Platform{
		Name: MicroK8s, form: Flags, Title: "MicroK8s", Unit: "snap.microk8s.daemon-etcd", DataDir: "/var/snap/microk8s/common/var/run/etcd",
		DetectedBy: "its arguments file", signature: regexp.MustCompile(`^/var/snap/microk8s/`),
		Configure: "Flags are in /var/snap/microk8s/current/args/etcd.",
	}),
	{
		Name: Talos, form: Flags, Title: "Talos", DataDir: DefaultDataDir, signature: regexp.MustCompile(`^/system/secrets/etcd/`),
		Status: []string{"talosctl -n NODE service etcd"}, Log: []string{"talosctl -n NODE logs etcd | etcd-monitor explain"},
		Stop: []string{"# Talos has no shell, and stops etcd only with its node."}, Start: []string{"talosctl -n NODE reboot"},
		Configure: "Flags are etcd's extraArgs in the machine configuration. Reboot the nodes one at a time.",
		Restore: stepWithOutline("all control-plane nodes: erases /var; one of them then restores the backup",
			"Try to keep a copy of the current database. Reset every control-plane node, which erases all of its /var, including local volumes. "+
				"When the etcd service is Preparing on all nodes, restore on one of them:",
			requireBackup, "etcd-monitor ctl snapshot status {file}", talosCopy+NewDirectory("db.old")+ignoreCopyFailure, talosReset,
			"talosctl -n NODE service etcd", "talosctl -n ONE_NODE bootstrap --recover-from={file}"),
		Recover: stepWithOutline("all control-plane nodes: erases /var; one of them then restores a copy of the surviving database",
			"Copy and check the database of a surviving member. Reset every control-plane node, which erases all of its /var, "+
				"including local volumes. When the etcd service is Preparing on all nodes, restore on one of them:",
			requireSpaceInCwd, keepEarlierCopy, talosCopy+".", "etcd-monitor ctl snapshot status db", talosReset,
			"talosctl -n ONE_NODE bootstrap --recover-from=db --recover-skip-hash-check"),
		Replace: display.Do("Remove the member and reset its node, which erases all of the node's /var. The member then joins as a learner:",
			"talosctl -n HEALTHY_NODE etcd remove-member ID", talosReset),
	},
	staticPodPlatform(Platform{
		Name: OpenShift, Title: "OpenShift", Manifest: "/etc/kubernetes/manifests/etcd-pod.yaml", DataDir: DefaultDataDir,
		DetectedBy: "the static pod in the openshift-etcd namespace",
		signature:  regexp.MustCompile(`^/etc/kubernetes/static-pod-(certs|resources)/|openshift-etcd`),
		Log:        []string{"etcd-monitor explain /var/log/pods/openshift-etcd_etcd-*/etcd/*.log"},
		Configure:  "The etcd operator writes the manifest. You can change only the settings that oc edit etcd cluster offers.",
		Restore: stepWithOutline("one control-plane node: replaces the cluster's data with the backup",
			`Follow "Restoring to a previous cluster state" in OpenShift's manual. You need both files from cluster-backup.sh, `+
				"for the same cluster and patch release, in one directory:", requireReplaceSpace, "sudo -E /usr/local/bin/cluster-restore.sh DIR"),
		Recover: stepWithOutline("the surviving node: starts a new cluster from its data",
			"Before 4.18, restore a backup. On 4.18 and later, run this on the node with the latest data:",
			"sudo -E /usr/local/bin/quorum-restore.sh"),
		Replace: display.Do(`Follow "Replacing an unhealthy etcd member" in OpenShift's manual.`),
	}),
	{
		Name: Pod, Title: "a pod", DataDir: DefaultDataDir, signature: regexp.MustCompile(`^https?://[^/]+\.svc(\.[a-z.]+)?:\d+$`),
		Status: []string{"kubectl describe pod POD"}, Log: []string{"kubectl logs POD -c etcd | etcd-monitor explain"},
		Stop:  []string{"# Stop its pod, and run the commands in another one that mounts its volume. Do not touch the etcd of the node."},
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

const (
	talosCopy  = "talosctl -n NODE cp /var/lib/etcd/member/snap/db "
	talosReset = "talosctl -n NODE reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL"
)

// ignoreCopyFailure is appended to a command that saves the current data. That command can fail on a full disk or a dead
// cluster, and its failure must not block a restore.
const ignoreCopyFailure = " || echo 'Continuing without a copy of the current data.' >&2"

var (
	kopsRestore = stepWithOutline("all control-plane nodes: etcd-manager replaces the data with one of its backups",
		"etcd-manager restores only its own backups. Do this for main and for events, restart its containers on all "+
			"control-plane nodes, and delete the keys of former API servers under /registry/masterleases/:",
		"etcd-manager-ctl --backup-store=s3://BUCKET/CLUSTER/backups/etcd/main list-backups",
		"etcd-manager-ctl --backup-store=s3://BUCKET/CLUSTER/backups/etcd/main restore-backup NAME")
	rke1Restore = stepWithOutline("all etcd nodes: rke replaces the data with one of its backups",
		"Save the current data, which needs a quorum: without one, first copy /var/lib/etcd on each etcd node. "+
			"Then restore a backup from /opt/rke/etcd-snapshots:",
		"rke etcd snapshot-save"+ignoreCopyFailure, "rke etcd snapshot-restore --name NAME")
	k0sRestore = stepWithOutline("one controller: gets the data of a k0s archive; the others join it anew",
		"k0s restores only archives created by k0s backup. Move a controller's data aside, run this there, start it, "+
			"and join the others as new controllers:", requireRestoreSpace, "k0s restore ARCHIVE")
)

// stepWithOutline returns a step that appears in the outline of a plan.
func stepWithOutline(outline, text string, commands ...string) display.Step {
	return display.Step{Outline: outline, Text: text, Commands: commands}
}

// systemdPlatform fills in the commands for a platform that runs etcd through a systemd unit.
func systemdPlatform(p Platform) Platform {
	if p.Unit == "" {
		p.Unit = "etcd"
	}

	p.Status, p.Log = []string{"systemctl status {unit}"}, []string{"journalctl -u {unit} -n 1000 | etcd-monitor explain"}
	p.Stop, p.Reload = []string{"systemctl stop {unit}"}, []string{"systemctl daemon-reload"}
	p.Start = []string{"systemctl start --no-block {unit}"} // Waiting would block until enough peers are running.
	return p
}

// staticPodPlatform fills in the commands for a platform that runs etcd as a static pod.
func staticPodPlatform(p Platform) Platform {
	p.Status = []string{"crictl ps -a --name etcd"}
	p.Stop = []string{parkManifest, "while crictl ps -q --name '^etcd$' | grep -q .; do sleep 1; done"}
	p.Start, p.Resume = []string{unparkManifest}, kubeletRestartNote
	return p
}

const rancherEtcdSubdir = "/server/db/etcd"

// rancherPlatform fills in the paths and commands for k3s and RKE2, which share their etcd code (pkg/etcd in k3s-io/k3s).
func rancherPlatform(own Platform) Platform {
	name := string(own.Name)
	p := systemdPlatform(own)
	p.Log, p.Stop = own.Log, own.Stop
	p.DataDir, p.signature = "/var/lib/rancher/"+name+rancherEtcdSubdir, regexp.MustCompile(`^/var/lib/rancher/`+name+`/`)
	p.Configure = `Flags are in {config}, as in etcd-arg: ["quota-backend-bytes=8589934592"].`

	p.Renew = []string{"systemctl stop {unit}", name + " certificate rotate{root}", "systemctl start {unit}"}

	reset := func(text, flags string, checks ...string) display.Step {
		command := strings.TrimSpace(name + " server{root} --cluster-reset " + flags)
		const outline = "all servers: stops them, resets the cluster on one, moves the others' data aside, starts them"
		return stepWithOutline(outline, text, slices.Concat(
			[]string{"# On every server:", verifyBackupIfPresent}, checks, p.Stop,
			[]string{"# On one, whose configuration must not have the key server:", requireBackup}, checks,
			[]string{command, setMark, "systemctl start {unit}"},
			[]string{"# On the others:", requireNoMark, moveDBAside, setMark, "systemctl start {unit}"},
		)...)
	}

	// Without --etcd-s3=false, a server configured for S3 would look for the file in the bucket.
	p.Restore = reset("Reset the cluster to the backup. If the reset fails because the old data is damaged, move db/etcd aside and try again:",
		"--cluster-reset-restore-path={file} --etcd-s3=false", requireNoMark, requireRestoreSpace)
	p.Recover = reset("Reset the cluster on the server with the latest data. That data is kept:", "", requireNoMark)
	p.Replace = display.Do("From a working server, delete the node. Then move the member's data aside and start it with the address of another server "+
		"in its configuration:", append(append([]string{"kubectl delete node NODE"}, p.Stop...),
		moveDBAside, "systemctl start {unit}")...)
	return p
}
