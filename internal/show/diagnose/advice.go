package diagnose

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// slowFsync is the 99th percentile of WAL fsyncs, in seconds, from which a disk is remarked on.
	// It is ten times what etcd recommends, as is the default threshold of the alert.
	slowFsync = 0.1
	// busyMember is the least number of requests a second, or of watchers, whose spread matters.
	busyMember = 50
	// caughtUp is the lag, in raft entries, that a learner of a busy cluster has at any moment.
	caughtUp = 1000
	// longHistory is the number of revisions from which it is remarked on that none was ever compacted.
	longHistory = 10_000
)

// advice returns what does not change the health, but may be why somebody runs diagnose.
func advice(in Input, r Report) []Step {
	return slices.Concat([]Step{}, learners(in), strayEndpoints(in), evenVoters(in), localAddresses(in), oddPeerURLs(in), slowDisks(r), idleMembers(r),
		exhaustedStreams(in), neverCompacted(in))
}

// learners says what keeps each running learner from being a voting member.
func learners(in Input) []Step {
	v := &in.View.Verdict
	if !cluster.IsTrue(v.HasQuorum) {
		return nil
	}

	var steps []Step
	for _, m := range v.Members {
		if !m.Learner || !cluster.IsTrue(m.Up) {
			continue
		}

		text := fmt.Sprintf("Member %s is a learner. It does not vote, its clients cannot write, and by default etcd accepts no further learner until it is promoted or removed.", m.Label)
		promote := []string{in.ctl("member promote " + config.ShellQuote(m.ID.String()))}
		switch lag, known := m.Lag.Get(); {
		case in.View.Health.State == cluster.Unhealthy:
			steps = append(steps, Step{text + " Do not promote it before the cluster is repaired: it may have the same fault, such as wrong data or a full database.", nil})
		case !known:
			steps = append(steps, Step{text + " It is not known how far it is behind. This promotes it if it has caught up:", promote})
		case lag > caughtUp:
			steps = append(steps, Step{fmt.Sprintf("%s It is %d entries behind. If that does not shrink:", text, lag), []string{"etcd-monitor render runbook EtcdLearnerStuck"}})
		default:
			steps = append(steps, Step{text + " It has caught up. Unless it is meant to stay a learner:", promote})
		}
	}
	return steps
}

// strayEndpoints names those that the health does not.
func strayEndpoints(in Input) []Step {
	stray := in.View.Verdict.StrayEndpoints()
	if len(stray) == 0 || hasReason(in, "endpoint_not_member") {
		return nil
	}
	return []Step{{fmt.Sprintf("Nothing answers at %s, and no member is missing. Either the address is out of date, or a member that should be there never joined, or was removed.", strings.Join(stray, " and ")), nil}}
}

func evenVoters(in Input) []Step {
	voters, known := in.View.Verdict.Voters.Get()
	if !known || voters == 0 || voters%2 == 1 || hasReason(in, "endpoint_not_member") {
		return nil
	}
	return []Step{{fmt.Sprintf("A cluster of %d voting members tolerates no more failures than one of %d. Run three or five.", voters, voters-1), nil}}
}

// localAddresses names the members that we reach over the network, although they advertise only
// addresses that lead every client to its own host.
func localAddresses(in Input) []Step {
	if len(in.Config.Endpoints) == 0 || slices.ContainsFunc(in.Config.Endpoints, isLocal) {
		return nil
	}

	var urls []string
	for _, m := range in.View.Verdict.List {
		if !slices.ContainsFunc(m.ClientURLs, func(u string) bool { return !isLocal(u) }) {
			urls = append(urls, m.ClientURLs...)
		}
	}
	if len(urls) == 0 {
		return nil
	}
	return []Step{{fmt.Sprintf("A member advertises only %s, which leads each client to its own host. Clients that take their endpoints from the member list, "+
		"as Patroni and Milvus do, then fail or call it unhealthy. Set --advertise-client-urls to an address that they reach.", cluster.SafeEndpoint(urls[0])), nil}}
}

// oddPeerURLs names a member that alone has its peer URL on another host than its client URLs. A member
// publishes new client URLs by itself, but keeps its peer URL. It goes on working over the connections
// that it opens, until it needs a snapshot, for which the leader must connect to it.
func oddPeerURLs(in Input) []Step {
	// A member that has not started, or that advertises its own host, is no evidence either way.
	list := slices.DeleteFunc(slices.Clone(in.View.Verdict.List), func(m cluster.ListedMember) bool {
		return len(m.ClientURLs) == 0 || len(m.PeerURLs) == 0
	})
	odd := slices.DeleteFunc(slices.Clone(list), func(m cluster.ListedMember) bool {
		return hasOneHost(m) || slices.ContainsFunc(m.ClientURLs, isLocal)
	})
	if len(odd) != 1 || !slices.ContainsFunc(list, hasOneHost) {
		return nil
	}

	return []Step{{fmt.Sprintf("The member with the peer URL %s serves clients at %s, and is the only one whose two addresses differ. If it has moved, the others cannot "+
		"connect to it, and it will not catch up once it falls behind. See %stasks.md#a-member-has-a-new-address",
		cluster.SafeEndpoint(odd[0].PeerURLs[0]), cluster.SafeEndpoint(odd[0].ClientURLs[0]), docs.URL), nil}}
}

// hasOneHost reports whether a member serves its clients and its peers at the same host.
func hasOneHost(m cluster.ListedMember) bool {
	return slices.ContainsFunc(m.ClientURLs, func(client string) bool {
		return slices.ContainsFunc(m.PeerURLs, func(peer string) bool { return hostOf(peer) == hostOf(client) })
	})
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return u.Hostname()
}

func isLocal(address string) bool {
	return etcd.Loopback(address) || hostOf(address) == "0.0.0.0" || hostOf(address) == "::"
}

// slowDisks covers an idle cluster, in which no sync is observed and so none can be found slow.
func slowDisks(r Report) []Step {
	var steps []Step
	for _, m := range r.Members {
		if m.WALFsync != nil && m.WALFsync.SinceStart && m.WALFsync.Seconds > slowFsync {
			steps = append(steps, Step{fmt.Sprintf("The disk of member %s has been slow: since it started, 1 in 100 WAL fsyncs took %s or longer, and etcd recommends at most 10 ms. "+
				"Too little was written just now to tell whether it still is.", m.Name, milliseconds(m.WALFsync.Seconds)), nil})
		}
	}
	return steps
}

// idleMembers reports voters that have less than a twentieth of the clients' load of the busiest.
func idleMembers(r Report) []Step {
	voters := slices.DeleteFunc(slices.Clone(r.Clients), func(c Clients) bool {
		learner := slices.ContainsFunc(r.Members, func(m Member) bool { return m.Name == c.Member && m.Role == "learner" })
		return learner || c.Versions == nil || c.Watchers == nil
	})

	var most float64
	for _, c := range voters {
		most = max(most, c.load())
	}

	var idle []string
	for _, c := range voters {
		if most >= busyMember && c.load() < most/20 {
			idle = append(idle, c.Member)
		}
	}
	if len(idle) == 0 {
		return nil
	}
	return []Step{{fmt.Sprintf("Hardly any client uses %s, so the other members carry all reads and watches. "+
		"Clients stay with the member to which they connected: check that they know all endpoints, and restart them to spread the load.", strings.Join(idle, " or ")), nil}}
}

// load is the larger of the requests a second and the watchers, which must be known.
func (c Clients) load() float64 {
	var requests float64
	for _, r := range c.Versions {
		requests += r.PerSecond
	}
	return max(requests, *c.Watchers)
}

// exhaustedStreams names the members whose gateway may hang. A member does not say how its streams
// are spread over connections, so this is a suspicion.
func exhaustedStreams(in Input) []Step {
	var steps []Step
	for _, g := range releases(&in.View.Verdict) {
		fixed, affected := cluster.LimitedStreams.FixedIn(g.release).Get()
		for _, d := range in.View.Digests {
			streams, known := d.Value(cluster.DigestWatchStreams).Get()
			if affected && known && d.Failure == "" && slices.Contains(g.members, d.Member) && streams >= 0.9*cluster.StreamLimit {
				steps = append(steps, Step{fmt.Sprintf("Member %s has %.0f watch streams, and etcd %s allows %d on one TLS connection. All clients of its gRPC gateway, such as APISIX, share one. "+
					"If they use TLS and their requests hang, upgrade to %s or later.", d.Member, streams, g.release, cluster.StreamLimit, fixed), nil})
			}
		}
	}
	return steps
}

// neverCompacted reports a history that only grows. Kubernetes compacts by itself.
func neverCompacted(in Input) []Step {
	if cluster.IsTrue(in.View.Kubernetes) {
		return nil
	}

	var compacted []float64
	for _, d := range in.View.Digests {
		if at, known := d.Value(cluster.DigestCompactRevision).Get(); known && d.Failure == "" {
			compacted = append(compacted, at)
		}
	}
	var revision int64
	for _, m := range in.View.Verdict.Members {
		if m.Status != nil {
			revision = max(revision, m.Status.Revision.Or(revision))
		}
	}

	if len(compacted) == 0 || slices.Max(compacted) > 0 || revision < longHistory {
		return nil
	}
	return []Step{{fmt.Sprintf("None of the %d revisions has been compacted, and without compaction the database grows with every write until it is full. "+
		"If the members have a retention whose first period has not passed yet, that is expected. "+
		"Otherwise, unless an application needs the whole history or compacts it, start every member with --auto-compaction-retention=1h. The first compaction comes an hour later.", revision), nil}}
}

func hasReason(in Input, code string) bool {
	return slices.ContainsFunc(in.View.Health.Reasons, func(r cluster.HealthReason) bool { return r.Code == code })
}

func adviceSection(r Report) section {
	s := section{title: "Worth knowing"}
	for _, step := range r.Advice {
		s.items = append(s.items, item{text: step.Text, commands: step.Commands})
	}
	return s
}
