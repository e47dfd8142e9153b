// Package look shows a command the cluster as the exporter sees it: through the same observer, with the same rules
// for discovery, and with the members' own metrics.
//
// The exporter has many rounds to make up its mind. A command has one, so a look settles at once what the exporter
// leaves to later rounds. docs/operations.md says what each command does with the result.
package look

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// pause is the time between two looks.
	pause = 200 * time.Millisecond
	// blockedMetricsTimeout limits the wait for the metrics that tell why a member is blocked.
	blockedMetricsTimeout = 2 * time.Second
)

// Look is the state of a cluster at one moment.
type Look struct {
	observe.Round

	// Findings lists the members whose revisions show that their data has diverged.
	Findings []cluster.RevisionFinding
}

// Looker looks at one cluster. It is safe for concurrent use.
type Looker struct {
	Observer *observe.Observer
	Metrics  *membermetrics.Reader

	settings config.Cluster
}

// Open returns a Looker. It is no error if the cluster cannot be reached.
func Open(o observe.Options) (*Looker, error) {
	observer, err := observe.New(o)
	if err != nil {
		return nil, err
	}

	c := o.Cluster
	metrics := membermetrics.New(membermetrics.Options{Cluster: c.Name, Logger: o.Logger, DialTimeout: c.DialTimeout, Network: c.Network})
	return &Looker{Observer: observer, Metrics: metrics, settings: c}, nil
}

// Close closes all connections.
func (l *Looker) Close() {
	l.Metrics.Close()
	l.Observer.Close()
}

// Once takes one look. It reads no metrics, because not every command needs them, and their port may be silent.
func (l *Looker) Once(ctx context.Context) Look {
	round := l.Observer.Observe(ctx)
	l.Observer.CompareRevisions(round)
	return Look{Round: round, Findings: l.Observer.Mark().At(time.Now()).Findings}
}

// Until looks repeatedly, and returns the first look that is enough. The only error is that of ctx.
func (l *Looker) Until(ctx context.Context, enough func(*Look) bool) (Look, error) {
	for {
		seen := l.Once(ctx)
		if enough(&seen) || !background.Sleep(ctx, pause) {
			return seen, ctx.Err()
		}

		// Any endpoint may be a load balancer, which can lead a new connection to a member that works.
		for _, a := range seen.Answers {
			if conn := l.Observer.ConnOf(a); conn != nil && a.Configured && a.Read.Outcome == cluster.ReadFailed {
				conn.Reconnect()
			}
		}
	}
}

// Defragmenting returns the members whose metrics show a defragmentation, if any was blocked in the last look. They
// are missing from its verdict if no member has returned the member list.
func (l *Looker) Defragmenting(ctx context.Context) []cluster.ID {
	if len(l.Observer.Blocked()) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, blockedMetricsTimeout)
	defer cancel()
	return cluster.Defragmenting(l.Digests(ctx, membermetrics.Want{}))
}

// Digests reads the members' metrics, and returns those that could be read.
func (l *Looker) Digests(ctx context.Context, want membermetrics.Want) map[cluster.ID]cluster.Digest {
	l.Metrics.FollowMembers(l.settings, l.Observer)
	l.Metrics.Refresh(ctx, want)
	return l.Metrics.Digests()
}
