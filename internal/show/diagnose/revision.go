package diagnose

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// wentBack suggests what to do after the revision of the whole cluster fell.
func wentBack(Input, cluster.HealthReason) []Step {
	return []Step{
		{"Check that all members have the lower revision, and find out who restored the cluster or why its data was lost:", []string{"etcdctl endpoint status --cluster -w fields | grep -E '\"(Endpoint|Revision)\"'"}},
		{"If this is the data that you want, restart every client that watches or caches keys. For Kubernetes, these are the API servers, then the controllers and kubelets.", nil},
	}
}

// otherData suggests what to do about a member whose revision contradicts that of the others.
func otherData(in Input, r cluster.HealthReason) []Step {
	return []Step{
		{"Compare the revisions of the members. At the same applied index they must be equal:", []string{"etcdctl endpoint status --cluster -w fields | grep -E '\"(Endpoint|Revision|RaftAppliedIndex)\"'"}},
		{fmt.Sprintf("Keep clients away from %s; a restart does not repair it. This command checks it against the majority, and prints how to replace it:", r.Member), in.repairCorrupt()},
	}
}
