package fleet

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// ClientURLsOf returns the URLs that a member advertises to clients, and those at which we contact it. The
// two differ behind a tunnel, or if only one of them uses a host name. The list may have duplicates.
func (v *View) ClientURLsOf(m *cluster.Member) []string {
	urls := slices.Clone(cluster.FindMember(v.Verdict.List, m.ID).ClientURLs)
	if endpoint, known := v.Endpoints[m.ID]; known {
		urls = append(urls, endpoint)
	}
	for _, f := range v.Verdict.Failed {
		if f.Member == m.Label {
			urls = append(urls, f.Endpoint)
		}
	}
	return urls
}
