package fleet

// A member that we cannot reach may be down or in another network. A command that starts during an outage cannot
// tell, and neither can the exporter once the member's endpoint has been dropped. The metrics of the remaining
// members settle that question.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxPeerLinkWait limits how long a View waits for the members' metrics after its round.
const maxPeerLinkWait = 2 * cluster.MinPeerSilence

// peerLinks keeps enough of the members' recent metrics to tell which peers they have lost. The zero value
// is ready to use.
type peerLinks struct {
	mu sync.Mutex // guards the fields below
	// readings holds at least one reading of each member whose last fetch succeeded, oldest first. It is nil
	// until a fetch has ended.
	readings map[cluster.ID][]linkReading
	expires  time.Time // when the readings stop describing the present
}

type linkReading struct {
	digest cluster.Digest
	// received is when we had the response. A slow member may take its figures long after our request.
	received time.Time
}

// longBefore reports whether the time until a later digest is long enough to show a peer's silence.
func (r linkReading) longBefore(later cluster.Digest) bool {
	return later.At.Sub(r.received) >= cluster.MinPeerSilence
}

// record adds the members' latest digests, and forgets the members that have none.
func (l *peerLinks) record(digests map[cluster.ID]cluster.Digest, fetchInterval time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	next := map[cluster.ID][]linkReading{}
	for member, d := range digests {
		readings := append(l.readings[member], linkReading{digest: cluster.PeerLinksOf(d), received: time.Now()})
		for len(readings) > 1 && readings[1].longBefore(d) {
			readings = slices.Delete(readings, 0, 1)
		}
		next[member] = readings
	}
	l.readings, l.expires = next, time.Now().Add(3*fetchInterval)
}

// peers returns the peers that any member is connected to, and those that any member has lost while none gets
// messages from them.
func (l *peerLinks) peers() (connected, disconnected []cluster.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, readings := range l.readings {
		var before cluster.Digest
		latest := readings[len(readings)-1].digest
		if readings[0].longBefore(latest) {
			before = readings[0].digest
		}
		connected = append(connected, cluster.ConnectedPeers(before, latest)...)
		disconnected = append(disconnected, cluster.DisconnectedPeers(before, latest)...)
	}
	return connected, slices.DeleteFunc(disconnected, l.sendsMessages)
}

// sendsMessages reports whether any member has just received messages from the peer. The caller must hold mu.
func (l *peerLinks) sendsMessages(peer cluster.ID) bool {
	for _, readings := range l.readings {
		if cluster.IsTrue(cluster.HeardFrom(readings[0].digest, readings[len(readings)-1].digest, peer)) {
			return true
		}
	}
	return false
}

// heard reports whether the member has been running after the given time, according to its peers.
//
// A message from it is proof. Its silence is proof to a leader, and to everybody while there is none. Otherwise,
// an open connection must do, because followers get no messages from each other.
func (l *peerLinks) heard(member cluster.ID, since time.Time, leaderless bool) cluster.Opt[bool] {
	l.mu.Lock()
	defer l.mu.Unlock()

	missed, connected, disconnected := false, false, false
	for _, readings := range l.readings {
		before, latest := readings[0].digest, readings[len(readings)-1].digest
		isCurrent := before.At.After(since) && time.Now().Before(l.expires)
		if !isCurrent || !readings[0].longBefore(latest) {
			continue
		}

		heard := cluster.HeardFrom(before, latest, member)
		if cluster.IsTrue(heard) {
			return heard
		}

		lost := slices.Contains(cluster.DisconnectedPeers(before, latest), member)
		leads := latest.Value(cluster.DigestIsLeader) == cluster.Known(1.0)
		missed = missed || leads && lost || leaderless && heard.OK
		connected = connected || slices.Contains(cluster.ConnectedPeers(before, latest), member)
		disconnected = disconnected || lost
	}

	return cluster.KnownIf(connected && !missed, missed || connected || disconnected)
}

// unheardByLeader returns the members that the leader has lost. Other members are no witnesses for a member that we
// cannot reach at all, because they may be the ones that are cut off.
func (l *peerLinks) unheardByLeader() (members []cluster.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, readings := range l.readings {
		before, latest := readings[0].digest, readings[len(readings)-1].digest
		isCurrent := readings[0].longBefore(latest) && time.Now().Before(l.expires)
		if isCurrent && latest.Value(cluster.DigestIsLeader) == cluster.Known(1.0) {
			members = append(members, cluster.DisconnectedPeers(before, latest)...)
		}
	}
	return members
}

// settled reports whether all readable metrics have been followed for long enough to show a peer's silence.
func (l *peerLinks) settled() bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, readings := range l.readings {
		if !readings[0].longBefore(readings[len(readings)-1].digest) {
			return false
		}
	}
	return l.readings != nil
}

// observeWithPeerLinks is like observe, but waits for the members' metrics if they may yet show whether a
// member is down. During an outage, the first round takes seconds, and no metrics are read until it has ended.
func (m *monitor) observeWithPeerLinks(ctx context.Context) cluster.Verdict {
	round := m.observeRound(ctx)
	cfg, _ := m.settings()
	if !m.opts.UsePeerLinks || cfg.NoMemberMetrics || !hasUnreachedMember(&round.Verdict) {
		return round.Verdict
	}

	ctx, cancel := context.WithTimeout(ctx, maxPeerLinkWait)
	defer cancel()
	for !m.links.settled() && ctx.Err() == nil {
		background.Sleep(ctx, pollInterval)
	}

	round.Connected, round.Disconnected = m.links.peers()
	return cluster.Judge(round.Observation)
}

// hasUnreachedMember reports whether requests have failed at the address of a member that we have never reached.
// It ignores a member that counts as down because it refuses connections, which no metric would change.
func hasUnreachedMember(v *cluster.Verdict) bool {
	return slices.ContainsFunc(v.Members, func(m cluster.Member) bool {
		downBySilence := cluster.PresumedDown(&m) == cluster.ByVantage && m.Failure.Reason != cluster.ReasonRefused
		return (m.Unreached || downBySilence) && slices.ContainsFunc(v.Failed, func(f cluster.EndpointFailure) bool { return f.Member == m.Label })
	})
}
