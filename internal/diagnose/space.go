package diagnose

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// alarm returns the steps for all active alarms. CORRUPT comes first, whichever member it names:
// etcd rejects a compaction while it is active, and `alarm disarm` would clear it too.
func alarm(in Input, r cluster.HealthReason) []Step {
	full := false
	for a := range in.View.Verdict.ActiveAlarms {
		if a.Type == cluster.Corrupt {
			return []Step{{"Do not disarm the alarm. Find the member whose hash differs at the same revision:", []string{"etcdctl endpoint hashkv --cluster -w table"}}}
		}
		full = full || a.Type == cluster.NoSpace
	}
	if !full {
		return []Step{{"This version of etcd-monitor does not know the alarm. Look it up in the documentation of your etcd before you disarm it:", []string{"etcdctl alarm list"}}}
	}

	room := makeRoom(in, r)
	if room == nil {
		return nil
	}
	return append(room, Step{"When all databases are well below the quota, disarm the alarm:", []string{"etcdctl endpoint status --cluster -w table", "etcdctl alarm disarm"}})
}

// makeRoom suggests to compact up to the current revision and to defragment the members one at
// a time, the leader last. This needs a quorum. A member does not serve requests while it is
// being defragmented.
func makeRoom(in Input, _ cluster.HealthReason) []Step {
	v := &in.View.Verdict
	if !cluster.IsTrue(v.HasQuorum) {
		return nil
	}
	var revision int64
	for i := range v.Members {
		if st := v.Members[i].Status; st != nil {
			revision = max(revision, st.Revision.Or(revision))
		}
	}
	if revision == 0 {
		return []Step{{"Check the size of the databases:", []string{"etcdctl endpoint status --cluster -w table"}}}
	}
	list := slices.Clone(v.List)
	if i := slices.IndexFunc(list, func(m cluster.ListedMember) bool { return m.ID == v.Leader.Leader }); i >= 0 {
		list = append(slices.Delete(list, i, i+1), v.List[i])
	}
	var defragment []string
	for _, m := range list {
		if works := in.View.Endpoints[m.ID]; works != "" {
			defragment = append(defragment, "ETCDCTL_ENDPOINTS="+config.ShellQuote(cluster.SafeEndpoint(works))+" etcdctl --command-timeout=5m defrag")
		}
	}
	return []Step{
		{"Compact the history. Watchers that are behind this revision must restart:", []string{fmt.Sprintf("etcdctl compact %d", revision)}},
		{"Defragment one member at a time, the leader last. A member does not serve requests while it is being defragmented:", defragment},
		{"If a database is still large, find out what fills it:", []string{"etcd-monitor ctl census"}},
	}
}
