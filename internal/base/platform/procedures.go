package platform

import "github.com/etcd-monitor/etcd-monitor/internal/base/step"

// This file contains the platforms' own procedures, as their manuals describe them. own.go turns them into steps.

// procedure is a sequence of numbered parts, which counts as one step of a plan. The zero value means that the
// platform has no procedure of its own.
type procedure struct {
	outline string // see [step.Entry]
	text    string // introduces the parts
	parts   []part
}

// part is what a procedure does on one machine, or on each of several.
type part struct {
	on       string // names the machines
	does     string // summarises the part for an outline
	text     string
	commands []string
	// attempts save the current data. That can fail on a full disk or a dead cluster, and must not block a restore.
	attempts []string

	do         step.Action // "" if the part only runs its commands
	needs      []step.Need
	onlyWith   string // a file without which the commands are skipped
	onSurvivor bool   // The part refuses the other machines of a recovery.
	// unguarded is true if earlier parts have already ended the old cluster, so that its quorum says nothing.
	unguarded bool

	// JSON chains the calls of consecutive parts for one machine. Another machine gets another entry, under a heading
	// that defaults to its name. The command of a separate part appears only in the text, because it cannot be chained.
	heading  string
	separate bool
}

const kopsTool = "etcd-manager-ctl --backup-store=s3://BUCKET/CLUSTER/backups/etcd/"

var kopsRestore = procedure{
	outline: "all control-plane nodes: etcd-manager replaces the data with one of its backups",
	text:    "etcd-manager restores only its own backups. You need access to the state store.",
	parts: []part{{
		on: step.ThisMachine, does: "lists the backups of main",
		text:     "choose a backup of the main cluster.",
		commands: []string{kopsTool + "main list-backups"},
	}, {
		on: step.ThisMachine, does: "lists the backups of events", separate: true,
		text:     "choose a backup of the events cluster.",
		commands: []string{kopsTool + "events list-backups"},
	}, {
		on: step.ThisMachine, does: "schedules the restore of main",
		text:     "request the restore of the main cluster.",
		commands: []string{kopsTool + "main restore-backup NAME"},
	}, {
		on: step.ThisMachine, does: "schedules the restore of events", separate: true,
		text:     "request the restore of the events cluster.",
		commands: []string{kopsTool + "events restore-backup NAME"},
	}, {
		on: "every control-plane node", does: "restarts etcd-manager, which replaces the data", separate: true, unguarded: true,
		text: "stop etcd-manager's containers, which restart and restore the backups. " +
			"Afterwards, delete the keys of former API servers under /registry/masterleases/.",
		commands: []string{`sh -c 'crictl stop $(crictl ps -q --name etcd-manager)'`}, // It fails without such a container.
	}},
}

var rke1Restore = procedure{
	outline: "all etcd nodes: rke replaces the data with one of its backups",
	text:    "Run rke in the directory that contains cluster.yml and cluster.rkestate.",
	parts: []part{{
		on: step.ThisMachine, does: "tries to take a backup",
		text:     "save the current data. This needs a quorum: without one, copy /var/lib/etcd on each etcd node instead.",
		attempts: []string{"rke etcd snapshot-save"},
	}, {
		on: step.ThisMachine, does: "replaces the data of all nodes",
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
		needs:    []step.Need{step.RoomBeside},
		commands: []string{"systemctl stop {unit}"},
	}, {
		on: "one controller", does: "gets the data of the archive",
		text:     "restore the archive. This also writes the archived configuration to the current directory.",
		needs:    []step.Need{step.RoomBeside},
		commands: []string{"k0s restore ARCHIVE"},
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
		on: step.ThisMachine, does: "tries to download the current database",
		text:     "check the backup, and try to keep a copy of one node's current database.",
		needs:    []step.Need{step.SameBackup},
		commands: []string{"etcd-monitor ctl snapshot status {file}"},
		attempts: []string{talosCopy + step.NewDirectory},
	}, {
		on: step.ThisMachine, does: "erases /var on all control-plane nodes",
		text:     talosResetText,
		needs:    []step.Need{step.SameBackup},
		commands: []string{talosReset, talosState},
	}, {
		on: step.ThisMachine, does: "sends the backup to one node", unguarded: true,
		text:     talosBootstrapText,
		needs:    []step.Need{step.SameBackup},
		commands: []string{"talosctl -n ONE_NODE bootstrap --recover-from={file}{skip hash}"},
	}},
}

var talosRecover = procedure{
	outline: "all control-plane nodes: copies the surviving database, then erases /var; one of them restores the copy",
	text:    "Rebuild the cluster with talosctl.",
	parts: []part{{
		on: step.ThisMachine, does: "downloads the surviving database",
		text:     "copy and check the database of the surviving member. Do not continue without this copy: the reset erases the original.",
		needs:    []step.Need{step.RoomHere},
		commands: []string{talosCopy + ".", "etcd-monitor ctl snapshot status db"},
	}, {
		on: step.ThisMachine, does: "erases /var on all control-plane nodes",
		text:     talosResetText,
		needs:    []step.Need{step.IntactCopy},
		commands: []string{talosReset, talosState},
	}, {
		on: step.ThisMachine, does: "sends the copy to one node", unguarded: true,
		text:     talosBootstrapText,
		commands: []string{"talosctl -n ONE_NODE bootstrap --recover-from=db --recover-skip-hash-check"},
	}},
}

var talosReplace = procedure{
	text: "Replace the member with talosctl.",
	parts: []part{{
		on:       step.ThisMachine,
		text:     "remove the member.",
		commands: []string{"talosctl -n HEALTHY_NODE etcd remove-member ID"},
	}, {
		on:       step.ThisMachine,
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
		onlyWith: "/usr/local/bin/disable-etcd.sh",
		needs:    []step.Need{step.RoomInstead},
		commands: []string{"sudo -E /usr/local/bin/disable-etcd.sh"},
	}, {
		on: "one control-plane node", does: "replaces the data",
		text:     "restore the backup. Then continue with OpenShift's manual, which brings back the other nodes.",
		needs:    []step.Need{step.RoomInstead},
		commands: []string{"sudo -E /usr/local/bin/cluster-restore.sh DIR"},
	}},
}

var openShiftRecover = procedure{
	outline: "the surviving node: starts a new cluster from its data",
	text:    "This needs OpenShift 4.18 or later. Before 4.18, restore a backup.",
	parts: []part{{
		on: "the node with the latest data", does: "starts a new cluster", onSurvivor: true,
		text:     "restore the quorum. Nodes that are online rejoin automatically. Replace the others afterwards.",
		commands: []string{"sudo -E /usr/local/bin/quorum-restore.sh"},
	}},
}

// These are the machines of the parts that reset a cluster of k3s or RKE2.
const (
	resettingServer  = "one server"
	rejoiningServers = "the other servers"
)

// rancherReset returns the procedure that resets a cluster of k3s or RKE2. flags is empty or begins with a space.
func rancherReset(p Platform, text, flags string, room ...step.Need) procedure {
	reset := string(p.Name) + " server{root} --cluster-reset" + flags
	return procedure{
		outline: "all servers: stops them, resets the cluster on one, moves the others' data aside, starts them",
		text:    text,
		parts: []part{{
			on: "every server", does: "stops " + p.Title, heading: "# On every server:",
			text: "stop " + p.Title + ".",
			do:   step.StopServer, needs: append([]step.Need{step.NoOtherBackup}, room...),
		}, {
			on: resettingServer, does: "starts a new cluster", heading: "# On one, whose configuration must not have the key server:",
			text: `reset the cluster and start it. This server's configuration must not have the key "server".`,
			do:   step.Reset, needs: append([]step.Need{step.SameBackup}, room...), commands: []string{reset},
		}, {
			on: rejoiningServers, does: "moves the data aside, joins the new cluster", heading: "# On the others:",
			text: `move the data aside and rejoin. In their configuration, the key "server" must lead to a running server.`,
			do:   step.Rejoin,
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
			on:   "the member's server (NOT on a working one)",
			text: "put the address of another server in its configuration. Then move the data aside and start it.",
			do:   step.ReplaceServer,
		}},
	}
}
