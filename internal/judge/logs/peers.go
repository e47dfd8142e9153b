package logs

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// dialFailure is the last failed connection of a member to one peer.
type dialFailure struct {
	reason causeReason // byTimeouts or byRefusals
	text   string
	at     time.Time
}

// classifyDialError distinguishes an unreachable peer (byTimeouts) from one that refuses the connection (byRefusals).
func classifyDialError(text []byte) causeReason {
	switch {
	case containsAny(text, "lookup ") && !containsAny(text, "canceled"): // The rest of the error concerns the DNS server, not the peer.
		return byTimeouts
	case containsAny(text, "connection refused"):
		return byRefusals
	case containsAny(text, "no route to host", "network is unreachable", "no such host", "host is down"):
		return byTimeouts
	case containsAny(text, "connect: permission denied", "connect: operation not permitted", "connect: invalid argument"):
		return byTimeouts // A policy or a route on the member's own host forbids the connection.
	case containsAny(text, "dial tcp") && containsAny(text, "timeout", "timed out"):
		return byTimeouts
	}
	return unexplained
}

// addDialFailure records why the member failed to connect to a peer.
func (m *member) addDialFailure(peer []byte, e *etcdlog.Entry) {
	id := string(peer[:min(len(peer), maxIDLength)])
	_, known := m.dialFailures[id]
	why := classifyDialError(e.Text("error"))

	if why != unexplained && (known || len(m.dialFailures) < maxMembers) {
		m.dialFailures[id] = dialFailure{reason: why, text: truncateText(e.Text("error")), at: e.Time}
	}
}

// dialTargetPattern matches the address or host name in a Go dial error. A match never starts with a dash, so it cannot
// be mistaken for a command-line option.
var dialTargetPattern = lazyregexp.New(`dial tcp ([\d.]+:\d+|\[[\da-f:.]+\]:\d+)|lookup (\w[\w.-]*)[: ]`)

// failingPeers returns the peers to which connections are still failing for the given reason, in the format
// of [check.Finding.Peers].
func (a *Analysis) failingPeers(why causeReason) map[string]string {
	addresses := map[string]string{}
	for _, m := range a.members.all {
		for id, failure := range m.dialFailures {
			if failure.reason != why || m.canonical().lastAt.Sub(failure.at) > 3*proberInterval {
				continue
			}

			addresses[id] = ""
			if match := dialTargetPattern.FindStringSubmatch(failure.text); match != nil {
				addresses[id] = match[1] + match[2]
			}
		}
	}
	return addresses
}

// hasUnreachablePeers reports whether the Process is still logging that it cannot reach a peer or a quorum, for any reason.
func (a *Analysis) hasUnreachablePeers() bool {
	for _, r := range a.warnings {
		aboutPeers := hasPrefix([]byte(r.quote), "prober detected unhealthy", "failed to publish local member", "publish error")
		if aboutPeers && a.Process != nil && a.isOngoing(r.recurrence) {
			return true
		}
	}
	return false
}
