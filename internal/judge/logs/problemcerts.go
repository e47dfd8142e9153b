package logs

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// maxStrayRejections is the number of rejected connections that a manual test or a port scanner could explain.
// Peers cause many more, because they retry several times a second.
const maxStrayRejections = 2

// betweenPeers reports whether a line about a certificate concerns a connection between members.
func betweenPeers(m *member, e *etcdlog.Entry, text []byte) bool {
	switch {
	case containsAny(text, "client endpoint", "grpc: "):
		return false
	case containsAny(e.Message, "peer", "prober", "cluster response"), containsAny(text, "does not match any of DNSNames"):
		return true
	}

	// Older releases do not log which port was used. They accept no clients until they are ready, so a
	// connection before then must be from a peer.
	return m.startedAt.sequence > 0 && !m.serving
}

// preventsJoin reports whether the certificate problem p caused other, a failure to fetch the member list
// from the peers.
func (p *problem) preventsJoin(other *problem) bool {
	return p.peerLines > 0 && other.typ.id == check.JoinPeersUnreachable && p.coincidesWith(other)
}

// explains reports whether p gives the reason why the certificates in other were rejected.
func (p *problem) explains(other *problem) bool {
	return p.peerLines > 0 && !p.typ.namesNoCause && other.peerLines > 0 && other.typ.namesNoCause && p.coincidesWith(other)
}

// coincidesWith reports whether two problems of one member ended at about the same time.
func (p *problem) coincidesWith(other *problem) bool {
	return p.member.canonical() == other.member.canonical() && p.last.at.Sub(other.last.at).Abs() < time.Minute
}

// stillBlocksPeers reports whether the members were still rejecting each other's connections at the end of the log.
func (p *problem) stillBlocksPeers() bool {
	return p.peerLines > maxStrayRejections && p.member.canonical().lastAt.Sub(p.last.at) < time.Minute
}

// peersConnectedSince reports whether the members connected after their last rejection. A peer that is still being
// rejected would have caused later lines.
func (p *problem) peersConnectedSince() bool {
	return p.peerLines == p.count && p.member.peerReachedAt.after(p.last)
}

// explainedByCertificates reports whether the symptoms occurred entirely while members
// were rejecting each other's certificates.
func (a *Analysis) explainedByCertificates(s *symptoms) bool {
	const margin = 15 * time.Second

	var from, to time.Time
	for _, p := range a.problems {
		if p.peerLines > maxStrayRejections {
			from, to = earlierTime(from, p.from), laterTime(to, p.last.at)
		}
	}
	return !to.IsZero() && s.from.After(from.Add(-margin)) && s.to.Before(to.Add(margin))
}

var (
	clientSANMismatch = lazyregexp.New(`"([^"]+)" does not match any of DNSNames \[([^\]]+)\]`)
	serverSANMismatch = lazyregexp.New(`certificate is valid for (.+), not ([\w.:-]+)`)
)

// certificateDetails returns extra sentences for a certificate problem: which names the certificate covers,
// and whether it prevents the member from joining.
func (p *problem) certificateDetails(all []*problem) (text string) {
	line := strings.ReplaceAll(printable(p.quote), `\"`, `"`)
	if m := clientSANMismatch.FindStringSubmatch(line); m != nil {
		text = " The certificate of " + m[1] + " is valid for the host names " + strings.NewReplacer(`" "`, ", ", `"`, "").Replace(m[2]) + "."
	} else if m := serverSANMismatch.FindStringSubmatch(line); m != nil {
		text = " The certificate of " + m[2] + " is valid for " + m[1] + "."
	}

	if slices.ContainsFunc(all, p.preventsJoin) {
		text += " That is why the member cannot join."
	}
	return text
}

// maxHolders is the number of expired certificates that one finding names.
const maxHolders = 4

// holder is the side that presented a certificate. The zero value is the member that logged the line.
type holder struct{ role, address, peerID string }

// addHolder records whose certificate a line calls expired, if the line shows that.
func (p *problem) addHolder(e *etcdlog.Entry, text []byte, ofPeers bool) {
	var h holder
	switch caller, peer := callerOf(e), e.Text("remote-peer-id"); {
	case containsAny(text, "remote error"): // The other side has rejected ours.
	case containsAny(text, "grpc: "): // The member's HTTP gateway connects to the member itself.
	case len(peer) > 0:
		h = holder{role: "peer", peerID: truncateText(peer)}
	case len(e.Text("address")) > 0:
		h = holder{role: "peer", address: masked(e.Text("address"))}
	case caller.IsValid() && ofPeers:
		h = holder{role: "peer", address: caller.String()}
	case caller.IsValid():
		h = holder{role: "client", address: caller.String()}
	default:
		return
	}

	if len(p.holders) < maxHolders {
		p.holders = lists.AppendNew(p.holders, h)
	}
}

// describeHolders returns a sentence that says whose certificates have expired, or "".
func (p *problem) describeHolders(members *memberTracker) string {
	if len(p.holders) == 0 {
		return ""
	}

	return " It was presented by " + display.List(lists.Map(p.holders, func(h holder) string {
		switch {
		case h.peerID != "":
			return "member " + members.peerLabel(h.peerID)
		case h.address != "":
			return "the " + h.role + " at " + printable(h.address)
		}
		return p.member.canonical().nounPhrase() + " itself"
	})) + "."
}
