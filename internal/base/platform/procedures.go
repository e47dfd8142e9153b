package platform

import "slices"

// This file contains the platforms' own procedures, as their manuals describe them. own.go turns them into steps.

// procedure is a sequence of numbered parts, which counts as one step of a plan. The zero value means that the
// platform has no procedure of its own.
type procedure struct {
	outline string // see [display.Step]
	text    string // introduces the parts
	parts   []part
}

// part is what a procedure does on one machine, or on each of several.
type part struct {
	on       string // names the machines
	does     string // summarises the part for an outline
	text     string
	commands []string

	// unguarded is true if earlier parts have already ended the old cluster, so that its quorum says nothing.
	unguarded bool

	// JSON has the commands of consecutive parts for one machine in one block, because scripts chain its entries. Another
	// machine gets another block, under a heading that defaults to its name. The commands of a separate part appear only
	// in the text, because they cannot run in that block.
	heading  string
	separate bool
}

// thisMachine is the machine on which etcd-monitor has printed the steps.
const thisMachine = "this machine"

// ignoreCopyFailure is appended to a command that saves the current data. That command can fail on a full disk or a dead
// cluster, and its failure must not block a restore.
const ignoreCopyFailure = " || echo 'Continuing without a copy of the current data.' >&2"

const kopsTool = "etcd-manager-ctl --backup-store=s3://BUCKET/CLUSTER/backups/etcd/"

var kopsRestore = procedure{
	outline: "all control-plane nodes: etcd-manager replaces the data with one of its backups",
	text:    "etcd-manager restores only its own backups. You need access to the state store.",
	parts: []part{{
		on: thisMachine, does: "lists the backups of main",
		text:     "choose a backup of the main cluster.",
		commands: []string{kopsTool + "main list-backups"},
	}, {
		on: thisMachine, does: "lists the backups of events", separate: true,
		text:     "choose a backup of the events cluster.",
		commands: []string{kopsTool + "events list-backups"},
	}, {
		on: thisMachine, does: "schedules the restore of main",
		text:     "request the restore of the main cluster.",
		commands: []string{kopsTool + "main restore-backup NAME"},
	}, {
		on: thisMachine, does: "schedules the restore of events", separate: true,
		text:     "request the restore of the events cluster.",
		commands: []string{kopsTool + "events restore-backup NAME"},
	}, {
		on: "every control-plane node", does: "restarts etcd-manager, which replaces the data", separate: true, unguarded: true,
		text: "stop etcd-manager's containers, which restart and restore the backups. " +
			"Afterwards, delete the keys of former API servers under /registry/masterleases/.",
		// The first command fails on a node without such a container.
		commands: []string{"crictl ps -q --name etcd-manager | grep .", "crictl ps -q --name etcd-manager | xargs -r crictl stop"},
	}},
}

var rke1Restore = procedure{
	outline: "all etcd nodes: rke replaces the data with one of its backups",
	text:    "Run rke in the directory that contains cluster.yml and cluster.rkestate.",
	parts: []part{{
		on: thisMachine, does: "tries to take a backup",
		text:     "save the current data. This needs a quorum: without one, copy /var/lib/etcd on each etcd node instead.",
		commands: []string{"rke etcd snapshot-save" + ignoreCopyFailure},
	}, {
		on: thisMachine, does: "replaces the data of all nodes",
		text:     "restore a backup that the nodes have in /opt/rke/etcd-snapshots.",
		commands: []string{"rke etcd snapshot-restore --name NAME"},
	}},
}

var rke1Replace = procedure{
	text: "Let rke remove the node and add it again.",
	parts: []part{{
		on:       "the machine with cluster.yml",
		text:     "remove the node from that file and apply the change.",
		commands: []string{"rke up"},
	}, {
		on:       "the same machine",
		text:     "add the node back and apply the change.",
		commands: []string{"rke up"},
	}},
}

var k0sRestore = procedure{
	outline: "one controller: gets the data of a k0s archive; the others join it anew",
	text:    "k0s restores only archives created by k0s backup.",
	parts: []part{{
		on: "every controller", does: "stops k0s; you move its data aside", separate: true,
		text:     "stop k0s. Then move its data directory aside, which is /var/lib/k0s by default.",
		commands: []string{requireRestoreSpace, "systemctl stop {unit}"},
	}, {
		on: "one controller", does: "gets the data of the archive",
		text:     "restore the archive. This also writes the archived configuration to the current directory.",
		commands: []string{requireRestoreSpace, "k0s restore ARCHIVE"},
	}, {
		on: "the same controller", does: "starts k0s; you join the others", separate: true, unguarded: true,
		text:     "start k0s, whose unit must use that configuration. Then join the others as new controllers.",
		commands: []string{"systemctl daemon-reload", "systemctl start {unit}"},
	}},
}

var k0sReplace = procedure{
	text: "Let k0s remove the member, and join a new controller.",
	parts: []part{{
		on:       "a working controller",
		text:     "remove the member.",
		commands: []string{"k0s etcd leave --peer-address ADDRESS"},
	}, {
		on:       "the same controller",
		text:     "create a token. Then install the new controller with it.",
		commands: []string{"k0s token create --role=controller --expiry=1h"},
	}},
}

const (
	talosCopy  = "talosctl -n NODE cp /var/lib/etcd/member/snap/db "
	talosReset = "talosctl -n NODE reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL"
	talosState = "talosctl -n NODE service etcd"

	talosResetText = "reset every control-plane node, which erases all of its /var, including local volumes. " +
		"For NODE, list them all, separated by commas."
	talosBootstrapText = "wait until the etcd service is Preparing on all nodes, then restore on one of them."
)

var talosRestore = procedure{
	outline: "all control-plane nodes: tries to copy the database, then erases /var; one of them restores the backup",
	text:    "Restore the backup with talosctl.",
	parts: []part{{
		on: thisMachine, does: "tries to download the current database",
		text:     "check the backup, and try to keep a copy of one node's current database.",
		commands: []string{requireBackup, "etcd-monitor ctl snapshot status {file}", talosCopy + NewDirectory("db.old") + ignoreCopyFailure},
	}, {
		on: thisMachine, does: "erases /var on all control-plane nodes",
		text:     talosResetText,
		commands: []string{requireBackup, talosReset, talosState},
	}, {
		on: thisMachine, does: "sends the backup to one node", unguarded: true,
		text:     talosBootstrapText,
		commands: []string{requireBackup, "talosctl -n ONE_NODE bootstrap --recover-from={file}{skip hash}"},
	}},
}

var talosRecover = procedure{
	outline: "all control-plane nodes: copies the surviving database, then erases /var; one of them restores the copy",
	text:    "Rebuild the cluster with talosctl.",
	parts: []part{{
		on: thisMachine, does: "downloads the surviving database",
		text:     "copy and check the database of the surviving member. Do not continue without this copy: the reset erases the original.",
		commands: []string{requireSpaceInCwd, keepEarlierCopy, talosCopy + ".", talosCheckCopy},
	}, {
		on: thisMachine, does: "erases /var on all control-plane nodes",
		text:     talosResetText,
		commands: []string{requireCopy, talosReset, talosState},
	}, {
		on: thisMachine, does: "sends the copy to one node", unguarded: true,
		text:     talosBootstrapText,
		commands: []string{"talosctl -n ONE_NODE bootstrap --recover-from=db --recover-skip-hash-check"},
	}},
}

const talosCheckCopy = "etcd-monitor ctl snapshot status db"

var talosReplace = procedure{
	text: "Replace the member with talosctl.",
	parts: []part{{
		on:       thisMachine,
		text:     "remove the member.",
		commands: []string{"talosctl -n HEALTHY_NODE etcd remove-member ID"},
	}, {
		on:       thisMachine,
		text:     "reset its node, which erases all of the node's /var. The member then joins as a learner.",
		commands: []string{talosReset},
	}},
}

var openShiftRestore = procedure{
	outline: "one control-plane node: replaces the cluster's data with the backup",
	text: `Follow "Restoring to a previous cluster state" in OpenShift's manual. You need both files from cluster-backup.sh, ` +
		"for the same cluster and patch release, in one directory.",
	parts: []part{{
		on: "every control-plane node", does: "stops etcd", separate: true,
		text:     "log in with SSH, because the API will be down, and stop etcd. If your release lacks this script, stop the pods as its manual describes.",
		commands: []string{requireReplaceSpace, "[ ! -e /usr/local/bin/disable-etcd.sh ] || sudo -E /usr/local/bin/disable-etcd.sh"},
	}, {
		on: "one control-plane node", does: "replaces the data",
		text:     "restore the backup. Then continue with OpenShift's manual, which brings back the other nodes.",
		commands: []string{requireReplaceSpace, "sudo -E /usr/local/bin/cluster-restore.sh DIR"},
	}},
}

var openShiftRecover = procedure{
	outline: "the surviving node: starts a new cluster from its data",
	text:    "This needs OpenShift 4.18 or later. Before 4.18, restore a backup.",
	parts: []part{{
		on: "the node with the latest data", does: "starts a new cluster",
		text:     "restore the quorum. Nodes that are online rejoin automatically. Replace the others afterwards.",
		commands: []string{onSurvivor, "sudo -E /usr/local/bin/quorum-restore.sh"},
	}},
}

// These are the machines of the parts that reset a cluster of k3s or RKE2.
const (
	resettingServer  = "one server"
	rejoiningServers = "the other servers"
)

// rancherReset returns the procedure that resets a cluster of k3s or RKE2. flags is empty or begins with a space.
func rancherReset(p Platform, text, flags string, checks ...string) procedure {
	reset := string(p.Name) + " server{root} --cluster-reset" + flags
	start := []string{"systemctl daemon-reload", "systemctl start {unit}"}
	return procedure{
		outline: "all servers: stops them, resets the cluster on one, moves the others' data aside, starts them",
		text:    text,
		parts: []part{{
			on: "every server", does: "stops " + p.Title, heading: "# On every server:",
			text:     "stop " + p.Title + ".",
			commands: slices.Concat([]string{beforeAnyChange, verifyBackupIfPresent}, checks, p.Stop),
		}, {
			on: resettingServer, does: "starts a new cluster", heading: "# On one, whose configuration must not have the key server:",
			text:     `reset the cluster and start it. This server's configuration must not have the key "server".`,
			commands: slices.Concat([]string{beginReset, requireBackup}, checks, []string{reset, recordReset}, start, []string{recordResetStart}),
		}, {
			on: rejoiningServers, does: "moves the data aside, joins the new cluster", heading: "# On the others:",
			text:     `move the data aside and rejoin. In their configuration, the key "server" must lead to a running server.`,
			commands: slices.Concat([]string{beginRejoin, moveDBAside, recordRejoin}, start, []string{recordRejoinStart}),
		}},
	}
}

// rancherReplace returns the procedure that replaces a member of k3s or RKE2.
func rancherReplace(p Platform) procedure {
	return procedure{
		text: "Let " + p.Title + " remove the member and add it again.",
		parts: []part{{
			on:       "a working server",
			text:     "delete the member's node.",
			commands: []string{"kubectl delete node NODE"},
		}, {
			on:       "the member's server (NOT on a working one)",
			text:     "put the address of another server in its configuration. Then move the data aside and start it.",
			commands: slices.Concat(p.Stop, []string{moveDBAside, "systemctl daemon-reload", "systemctl start {unit}"}),
		}},
	}
}
