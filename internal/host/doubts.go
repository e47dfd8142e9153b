package host

import (
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Doubt is a reason to think that the user means another cluster than that of Members.
type Doubt struct {
	Text    string
	Stopped *Member // the one that may be meant; nil if it has left no trace
}

// Doubts returns why the cluster that was found may only stand in for one that is dead.
func (h *Host) Doubts() (doubts []Doubt) {
	if h.DefaultSilent && h.onlyInContainers() {
		doubts = append(doubts, Doubt{
			Text: "No etcd is responding at " + config.DefaultEndpoint + ". This cluster is known only from a process in a container, " +
				"and may not be the one that you mean.",
		})
	}

	for _, m := range h.Others {
		if why := h.whyMissed(m); why != "" {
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

// whyMissed says why somebody may expect a member of another cluster to run; "" if it runs, or is left over.
func (h *Host) whyMissed(m *Member) string {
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

// replacedBy reports whether another member has taken the place of this one: it runs with its data, or is that of
// Kubernetes at its port. People install the package of etcd on such hosts for etcdctl, and its unit then fails for good.
func (m *Member) replacedBy(other *Member) bool {
	sameData := !other.InContainer && m.Data.OnHost != "" && m.Data.OnHost == other.Data.OnHost
	ofKubernetes := func(m *Member) bool { return m.Site.Manifest != "" || m.Generated }
	return sameData || ofKubernetes(other) && !ofKubernetes(m) && m.AtUsualPort() && other.AtUsualPort()
}

// AtUsualPort reports whether the member listens for clients at the port of the default endpoint, at any address.
func (m *Member) AtUsualPort() bool {
	usual := strconv.Itoa(int(DefaultSocket.Port()))
	return slices.ContainsFunc(m.InUse().URLs("listen-client-urls"), func(u URL) bool { return u.Port == usual })
}
