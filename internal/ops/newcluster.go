package ops

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// There are two ways to turn a survivor into a cluster of its own. --force-new-cluster needs no
// other program, but it cuts the log at the commit index that the log records. etcd does not sync
// the log if only that index changes, so after a crash the database is usually ahead of it. The
// member then skips new writes, and members that join it never get the entries that were cut. A
// restore of the database does not depend on the log.

// forceable reports whether --force-new-cluster is known to be safe on a data directory. From 3.5.22
// and 3.6.1 on, etcd keeps all entries that the database has (its pull requests 20339 and 20071), but
// a directory does not say which patch release runs on it.
func (l Log) forceable() bool {
	return cluster.AtLeast(l.Version, 3, 7, 0) || !l.Locked && l.Applied <= l.Commit
}

// forceNewCluster returns the steps that start a member as a cluster of its own, from its log.
func forceNewCluster(name, dataDir, ctl string) []ManualStep {
	keep := "cp -a " + config.ShellQuote(dataDir) + " " + config.ShellQuote(dataDir+".before-recovery")
	start := ManualStep{
		Text: "On " + name + ", copy the data directory: it is the only copy left. Then start etcd once with --force-new-cluster. The member forms a cluster of its own, with all its data. " +
			"If etcd reads its flags from a file (--config-file), it ignores the variable: add the line force-new-cluster: true to the file instead, and remove it after the start.",
		Commands: []string{
			stopEtcd, keep,
			"systemctl set-environment ETCD_FORCE_NEW_CLUSTER=true", "systemctl start etcd", "systemctl unset-environment ETCD_FORCE_NEW_CLUSTER",
		},
		Kubeadm: append(stopPods("etcd"), keep, `sed 's/^\( *- \)etcd$/&\n\1--force-new-cluster/' `+parked+"/etcd.yaml > "+manifests+"/etcd.yaml"),
	}

	// The manifest without the flag comes back once the member has started.
	check := checkNewCluster(ctl)
	check.Kubeadm = slices.Concat(check.Commands, startPods("etcd"))
	return []ManualStep{start, check}
}

// restoreNewCluster returns the steps that start a member as a cluster of its own, from its database.
// listed is its entry in the member list, or zero if that is unknown.
func restoreNewCluster(s Survivor, listed cluster.ListedMember, dataDir, ctl string) []ManualStep {
	text := "On " + s.Member + ", restore the member's own database. It then forms a cluster of its own, with all its data and with new IDs, and the old data stays beside the data directory. " +
		"Do not use --force-new-cluster: if the member has crashed, etcd before 3.5.22 and 3.6.1 would skip new writes, and give other data to the members that join. " +
		"etcdutl is in the release archives of etcd, version 3.5.10 or later."
	if listed.Name == "" || len(listed.PeerURLs) == 0 {
		listed.Name, listed.PeerURLs = "NAME", []string{"PEER_URL"}
		text += " Replace NAME and PEER_URL with those of the member."
	}

	var initial []string
	for _, url := range listed.PeerURLs {
		initial = append(initial, listed.Name+"="+url)
	}

	// This is the only copy of the data, so nothing moves unless the restore has succeeded.
	at := func(suffix string) string { return config.ShellQuote(dataDir + suffix) }
	restore := strings.Join([]string{
		fmt.Sprintf("etcdutl snapshot restore %s --skip-hash-check --name %s --initial-cluster %s --initial-cluster-token recovered-%s-%d --initial-advertise-peer-urls %s --data-dir %s",
			at("/member/snap/db"), config.ShellQuote(listed.Name), config.ShellQuote(strings.Join(initial, ",")), s.ID, s.Committed,
			config.ShellQuote(strings.Join(listed.PeerURLs, ",")), at("/restored")),
		"chown -R --reference=" + at("/member") + " " + at("/restored"),
		"mv " + at("/member") + ` "$(mktemp -d ` + at(".old.XXXX") + `)"`,
		"mv " + at("/restored/member") + " " + at(""),
		"rmdir " + at("/restored"),
	}, " && ")

	return []ManualStep{{
		Text:     text,
		Commands: []string{stopEtcd, restore, "systemctl start etcd"},
		Kubeadm:  slices.Concat(stopPods("etcd"), []string{restore}, startPods("etcd")),
	}, checkNewCluster(ctl)}
}

func checkNewCluster(ctl string) ManualStep {
	return ManualStep{
		Text:     "Check that the data are there. The cluster works again, with one member.",
		Commands: []string{ctl + ` get "" --prefix --keys-only --limit=20`},
	}
}
