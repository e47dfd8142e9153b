package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Connections groups the checks on whether members accept new client connections.
const Connections Subject = "New connections"

// IDs of the checks on new connections.
const (
	ClientsLockedOut   ID = "clients_locked_out"
	ConnectionsFailing ID = "connections_failing"
)

var newConnections = subject{name: Connections, detectors: []func(*detectorRun){findLockout, eachMember(findFailingConnections)}, checks: []Check{
	{
		ID: ClientsLockedOut, Meaning: "No voting member is accepting new connections from us, although an existing connection works.",
		Needs: []Source{ClientAPI}, Traits: StableText, Alert: "EtcdNewConnectionsFailing",
		// The command is part of the text, because a step's commands are rewritten for this host.
		Steps: fixedStep("Do not restart clients that are still working. " +
			"To see whether the fault affects only etcd-monitor, run `etcdctl endpoint health` on another client's host."),
	},
	{
		ID: ConnectionsFailing, Meaning: "New connections to a member are failing, although an earlier one worked.",
		Needs: []Source{ClientAPI}, Traits: Connection | StableText, Alert: "EtcdNewConnectionsFailing",
		Limits:   "The exporter connects once a minute and retries a failed attempt after 10 seconds.",
		Explains: []ID{ClientsLockedOut}, Steps: investigateConnections,
	},
}}

func findLockout(s *detectorRun) {
	if cluster.IsFalse(cluster.AcceptsConnections(&s.Verdict, s.NewConnections)) {
		s.add(ClientsLockedOut, cluster.Critical, "", "No voting member is accepting new connections from us.")
	}
}

func findFailingConnections(s *detectorRun, m *cluster.Member) {
	failed := s.NewConnections[m.ID]
	if failed == nil {
		return
	}

	f := s.add(ConnectionsFailing, cluster.Warning, m.Label, "New connections to member %s are failing.", m.Label)
	f.Figures = describeFailures([]cluster.EndpointFailure{*failed})
	f.alertTexts = withReasons("Connection attempts failed", *failed)
	f.hostUnreachable = !failed.Failure.Reason.TLS()
	f.learner = m.Learner
}

// failedEndpoints returns the endpoints at which requests or new connections fail.
func (e *Evidence) failedEndpoints() []cluster.EndpointFailure {
	all := slices.Clone(e.Verdict.Failed)
	for i := range e.Verdict.Members {
		if failed := e.NewConnections[e.Verdict.Members[i].ID]; failed != nil {
			all = append(all, *failed)
		}
	}
	return all
}

func investigateConnections(s *Situation, f Finding) []display.Step {
	var failed cluster.EndpointFailure
	if m := s.member(f.Member); m != nil && s.NewConnections[m.ID] != nil {
		failed = *s.NewConnections[m.ID]
	}

	switch reason := failed.Failure.Reason; {
	case reason == cluster.ReasonDNS:
		return singleStep("The host name no longer resolves here. Check its DNS record and this host's name servers.")
	case reason == cluster.ReasonTLS: // This is no http/https mix-up, because an earlier connection worked.
		return s.readLog("Check that the member can read its certificate and its key, and that they match. Its log shows the error:")
	case reason.TLS():
		return fixHandshakes(s, []cluster.EndpointFailure{failed})
	}
	return s.readLog("Check the firewalls and proxies on the way to the member, and whether it has run out of file descriptors:")
}
