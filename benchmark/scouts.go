package benchmark

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

const (
	// searchAttempts is how often the preflight check tries new connections to reach each member behind a proxy. The
	// proxy may choose at random, and other clients take turns with ours.
	searchAttempts = 20
	// assumedMembers is how many members are looked for behind a proxy that hides the member list.
	assumedMembers = 3
)

// scouts find the members behind load balancers and other proxies, so that the fuse can watch their databases. A
// verdict attributes no response from there to a member, although a Status names the member that sent it.
//
// A scout is an extra connection to a proxy. It stays connected while it is the only one that reaches its member.
// The methods must not be called concurrently.
type scouts struct {
	c      Config
	dialer *etcd.Dialer
	conns  map[string][]*etcd.Conn             // by the URL of the proxy
	quotas map[cluster.ID]cluster.Opt[float64] // from the metrics behind the proxies
}

func newScouts(c Config, dialer *etcd.Dialer) *scouts {
	return &scouts{c: c, dialer: dialer, conns: map[string][]*etcd.Conn{}, quotas: map[cluster.ID]cluster.Opt[float64]{}}
}

func (s *scouts) close() {
	for _, conn := range s.all() {
		conn.Close()
	}
}

func (s *scouts) all() []*etcd.Conn { return slices.Concat(slices.Collect(maps.Values(s.conns))...) }

// proxiesOf returns the configured endpoints of a round that cannot be taken for one member.
func proxiesOf(round observe.Round) []string {
	var proxies []string
	for _, a := range round.Answers {
		if !a.Configured {
			continue
		}

		switch d := cluster.DestinationOf(a); d.Kind {
		case cluster.SeveralMembers:
			proxies = append(proxies, a.Endpoint)
		case cluster.OneMember:
			// etcd's gRPC proxy gives itself away by hiding the member list, even before a second member has responded.
			if a.Status != nil && round.Verdict.Member(d.Member.Member) == nil {
				proxies = append(proxies, a.Endpoint)
			}
		case cluster.UnknownDestination:
			// No member has responded there, which keeps the run from starting.
		}
	}
	return proxies
}

// unseenMembers returns the labels of the members whose database size is unknown.
func unseenMembers(v cluster.Verdict) []string {
	var labels []string
	for _, m := range v.Members {
		if m.Started && !m.DBSize().OK {
			labels = append(labels, m.Label)
		}
	}
	return labels
}

// seesAll reports whether the verdict is known to have the size of every database.
func seesAll(v cluster.Verdict) bool { return len(v.List) > 0 && len(unseenMembers(v)) == 0 }

// survey returns the round's verdict, completed with the Status of each member that responds through a proxy within
// that many attempts. The result is meant for the fuse only: in a report, a proxy stands for no member.
func (s *scouts) survey(ctx context.Context, round observe.Round, attempts int) cluster.Verdict {
	v := round.Verdict
	if seesAll(v) || s.c.Fuse.QuotaShare <= 0 {
		return v
	}

	for _, url := range proxiesOf(round) {
		if err := s.connect(url, v); err != nil {
			s.c.Logger.Warn("cannot look for the members behind a proxy", "err", err)
		}
	}

	v.Members = slices.Clone(v.Members)
	for _, a := range round.Answers {
		addStatus(&v, a.Status)
	}

	for range attempts {
		redundant := s.poll(ctx, round.Answers, &v)
		if seesAll(v) || ctx.Err() != nil {
			break
		}
		for _, conn := range redundant {
			conn.Reconnect()
		}
	}
	return v
}

// connect provides a proxy with one scout for each member that the verdict lacks.
func (s *scouts) connect(url string, v cluster.Verdict) error {
	needed := len(unseenMembers(v))
	if len(v.List) == 0 {
		needed = assumedMembers
	}

	for len(s.conns[url]) < needed {
		conn, err := s.dialer.Dial(etcd.Address{URL: url})
		if err != nil {
			return fmt.Errorf("endpoint %s: %w", url, err)
		}
		s.conns[url] = append(s.conns[url], conn)
	}
	return nil
}

// poll adds the Status that each scout receives to the verdict. It returns the scouts that reached no member, or one
// that another connection reaches too.
func (s *scouts) poll(ctx context.Context, answers []cluster.Answer, v *cluster.Verdict) (redundant []*etcd.Conn) {
	conns := s.all()
	statuses := make([]*cluster.Status, len(conns))
	var wg sync.WaitGroup
	for i, conn := range conns {
		wg.Go(func() {
			var failure *cluster.Failure
			statuses[i], failure = conn.Status(ctx)
			if failure != nil {
				s.c.Logger.Debug("no member responds through a proxy", "endpoint", conn.URL, "err", failure.Text)
			}
		})
	}
	wg.Wait()

	reached := map[cluster.ID]bool{}
	for _, a := range answers {
		reached[a.Identity().Member] = true
	}
	for i, status := range statuses {
		if status == nil || reached[status.MemberID] {
			redundant = append(redundant, conns[i])
		}
		if status != nil {
			reached[status.MemberID] = true
			addStatus(v, status)
		}
	}
	return redundant
}

// addStatus gives a Status, which may be nil, to its member in the verdict, unless that member already has one.
func addStatus(v *cluster.Verdict, status *cluster.Status) {
	if status == nil || status.ClusterID != v.MainCluster {
		return
	}

	switch m := v.Member(status.MemberID); {
	case m == nil:
		v.Members = append(v.Members, cluster.Member{ID: status.MemberID, Label: v.StrayLabel(status.MemberID), Status: status})
	case m.Status == nil:
		m.Status = status
	}
}

// readQuotas reads the metrics through each proxy once, on a new connection, and keeps the quota of the member that
// serves them.
func (s *scouts) readQuotas(ctx context.Context) {
	// A reader ties each URL to the first member that it finds there, so it cannot be used again.
	reader := membermetrics.New(membermetrics.Options{DialTimeout: s.c.Cluster.DialTimeout, Network: s.c.Cluster.Network})
	defer reader.Close()

	var targets []membermetrics.Target
	for url := range s.conns {
		targets = append(targets, membermetrics.Target{URL: url, TLS: s.dialer.TLSConfig(url)})
	}
	reader.Follow(targets, nil)
	reader.Refresh(ctx, membermetrics.Want{})

	for member := range reader.Digests() {
		s.quotas[member] = reader.Quota(member)
	}
}
