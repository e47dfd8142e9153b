package host

import (
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Doubt is a reason to suspect that the user wants to check a different cluster from the one in Host.Members.
type Doubt struct {
	Text    string
	Stopped *Member // a stopped member of that other cluster; nil if none was found
}

// Doubts returns the reasons to suspect that the cluster found is not the intended one, and that the intended
// one is down.
func (h *Host) Doubts() (doubts []Doubt) {
	if h.DefaultSilent && h.onlyInContainers() {
		doubts = append(doubts, Doubt{
			Text: "No etcd is responding at " + config.DefaultEndpoint + ". This cluster is known only from a process in a container, " +
				"and may not be the one that you mean.",
		})
	}

	for _, m := range h.Others {
		if why := h.whyExpectedToRun(m); why != "" {
			doubts = append(doubts, Doubt{
				Text: "The member " + m.Describe() + " " + why + " but is not running. It is not part of this cluster.", Stopped: m,
			})
		}
	}
	return doubts
}

// onlyInContainers reports whether there are members, and all are processes in containers that no file describes.
func (h *Host) onlyInContainers() bool {
	return len(h.Members) > 0 && !slices.ContainsFunc(h.Members, func(m *Member) bool { return !m.InContainer })
}

// whyExpectedToRun explains why a user might expect this member of another cluster to be running. It returns "" if
// the member is running or is only a leftover.
func (h *Host) whyExpectedToRun(m *Member) string {
	if m.Process != nil || m.Active || m.Data.LockedBy != 0 || slices.ContainsFunc(h.Members, m.replacedBy) {
		return ""
	}

	switch {
	case m.Wanted:
		return "is set up to run on this host"
	case h.DefaultSilent && m.Data.HasLog && m.Wants(DefaultSocket) && !slices.ContainsFunc(h.Members, (*Member).AtUsualPort):
		return "has data and is configured for " + config.DefaultEndpoint
	}
	return ""
}

// replacedBy reports whether other has replaced m, either by using the same data directory or by being the
// Kubernetes etcd on the same port. Users often install the etcd package on Kubernetes hosts just for
// etcdctl, and its unit then fails permanently.
func (m *Member) replacedBy(other *Member) bool {
	sameData := !other.InContainer && m.Data.OnHost != "" && m.Data.OnHost == other.Data.OnHost
	ofKubernetes := func(m *Member) bool { return m.Site.Manifest != "" || m.Generated }
	return sameData || ofKubernetes(other) && !ofKubernetes(m) && m.AtUsualPort() && other.AtUsualPort()
}

// AtUsualPort reports whether the member listens for clients on the default port, on any address.
func (m *Member) AtUsualPort() bool {
	usual := strconv.Itoa(int(DefaultSocket.Port()))
	return slices.ContainsFunc(m.InUse().URLs("listen-client-urls"), func(u URL) bool { return u.Port == usual })
}
