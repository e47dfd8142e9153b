package logs

import (
	"regexp"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// dialFailure is the last failed connection of a member to one peer.
type dialFailure struct {
	reason reason // byTimeouts or byRefusals
	text   string
	at     time.Time
}

// reasonOfDialError tells a peer that does not answer from one whose host rejects the connection.
func reasonOfDialError(text []byte) reason {
	switch {
	case containsAny(text, "lookup ") && !containsAny(text, "canceled"): // Whatever follows is about the DNS server, not about the peer.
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

// addDialFailure takes a line about a peer that the member has lost.
func (m *member) addDialFailure(peer []byte, e *etcdlog.Entry) {
	id := string(peer[:min(len(peer), maxID)])
	_, known := m.dialFailures[id]
	why := reasonOfDialError(e.Text("error"))

	if why != unexplained && (known || len(m.dialFailures) < maxMembers) {
		m.dialFailures[id] = dialFailure{reason: why, text: clip(e.Text("error")), at: e.Time}
	}
}

// dialled matches the address or the host name in an error of Go's dialer. Neither can be taken for an option.
var dialled = regexp.MustCompile(`dial tcp ([\d.]+:\d+|\[[\da-f:.]+\]:\d+)|lookup (\w[\w.-]*)[: ]`)

// failingPeers returns [check.Finding.Peers] for the connections that fail for that reason.
func (a *Analysis) failingPeers(why reason) map[string]string {
	addresses := map[string]string{}
	for _, m := range a.members.all {
		for id, failure := range m.dialFailures {
			if failure.reason != why || m.resolved().lastAt.Sub(failure.at) > 3*proberPause {
				continue
			}

			addresses[id] = ""
			if match := dialled.FindStringSubmatch(failure.text); match != nil {
				addresses[id] = match[1] + match[2]
			}
		}
	}
	return addresses
}

// missesPeers reports whether the Process keeps logging that it lacks a peer or a quorum, for whatever reason.
func (a *Analysis) missesPeers() bool {
	for _, r := range a.warnings {
		aboutPeers := hasPrefix([]byte(r.quote), "prober detected unhealthy", "failed to publish local member", "publish error")
		if aboutPeers && a.Process != nil && a.lasts(r.rhythm) {
			return true
		}
	}
	return false
}
