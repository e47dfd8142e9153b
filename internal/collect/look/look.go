// Package look shows a command the cluster as the exporter sees it: through the same observer, with the same rules
// for discovery, and with the members' own metrics.
//
// The exporter has many rounds to make up its mind. A command has one, so a look settles at once what the exporter
// leaves to later rounds. docs/operations.md says what each command does with the result.
package look

import (
	"context"
	"log/slog"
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
	// Defragmenting lists the blocked members whose metrics show a defragmentation. They are missing from the
	// verdict if no other member has returned the member list.
	Defragmenting []cluster.ID
}

// Looker looks at one cluster. It is safe for concurrent use.
type Looker struct {
	Observer *observe.Observer
	Metrics  *membermetrics.Reader

	settings config.Cluster
}

// Open returns a Looker. It is no error if the cluster cannot be reached. The logger may be nil.
func Open(c config.Cluster, log *slog.Logger) (*Looker, error) {
	observer, err := observe.New(observe.Options{Cluster: c, Logger: log})
	if err != nil {
		return nil, err
	}

	metrics := membermetrics.New(membermetrics.Options{Cluster: c.Name, Logger: log, DialTimeout: c.DialTimeout, Network: c.Network})
	return &Looker{Observer: observer, Metrics: metrics, settings: c}, nil
}

// Close closes all connections.
func (l *Looker) Close() {
	l.Metrics.Close()
	l.Observer.Close()
}

// Once takes one look. It reads metrics only if a member is blocked, because not every command needs them, and
// their port may be silent.
func (l *Looker) Once(ctx context.Context) Look {
	seen := Look{Round: l.Observer.Observe(ctx)}
	l.Observer.CompareRevisions(seen.Round)
	seen.Findings = l.Observer.Mark().At(time.Now()).Findings

	if len(l.Observer.Blocked()) > 0 {
		ctx, cancel := context.WithTimeout(ctx, blockedMetricsTimeout)
		defer cancel()
		seen.Defragmenting = cluster.Defragmenting(l.Digests(ctx, membermetrics.Want{}))
	}
	return seen
}

// Until looks repeatedly. patience says of each look how long after the first one it is worth looking again, so 0
// accepts it. The only error is that of ctx.
func (l *Looker) Until(ctx context.Context, patience func(*Look) time.Duration) (Look, error) {
	began := time.Now()
	for {
		seen := l.Once(ctx)
		if time.Since(began) >= patience(&seen) || !background.Sleep(ctx, pause) {
			return seen, ctx.Err()
		}

		// A load balancer may lead a new connection to a member that works.
		for _, a := range seen.Answers {
			if conn := l.Observer.ConnOf(a); conn != nil && a.Balanced && !a.Read.Confirmed() {
				conn.Reconnect()
			}
		}
	}
}

// Digests reads the members' metrics, and returns those that could be read.
func (l *Looker) Digests(ctx context.Context, want membermetrics.Want) map[cluster.ID]cluster.Digest {
	l.Metrics.FollowMembers(l.settings, l.Observer)
	l.Metrics.Refresh(ctx, want)
	return l.Metrics.Digests()
}
