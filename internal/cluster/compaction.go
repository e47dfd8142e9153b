package cluster

import (
	"slices"
	"time"
)

const (
	// maxCompactionAge is how long a cluster may go without a compaction. Clusters that normally
	// compact infrequently get a higher limit. Kubernetes API servers compact every five minutes
	// (--etcd-compaction-interval), but wait ten minutes after they have all restarted.
	maxCompactionAge = 20 * time.Minute
	// minCompactionSamples is the number of compactions needed to estimate the compaction interval. With
	// fewer, the more generous fallbackCompactionAge applies, because the cluster may rely on etcd's
	// --auto-compaction-retention.
	minCompactionSamples  = 3
	fallbackCompactionAge = 2 * time.Hour
)

// Compaction summarises a cluster's compaction activity, according to the members' metrics.
type Compaction struct {
	// Last is the time of the latest compaction on any member. It is zero if there has been none
	// since the members started.
	Last     time.Time
	Started  time.Time // the start time of the longest-running member
	Requests float64   // Compact requests from clients since the members started
	// Interval is the average time between Compact requests, or 0 if there were none.
	Interval time.Duration
}

// CompactionOf derives the compaction activity from the members' metrics. The result is unknown for
// etcd versions before 3.5.
func CompactionOf(digests []Digest) Opt[Compaction] {
	var c Compaction
	reported := false
	// Each Compact request is counted by only one member, so the members' rates are summed.
	perSecond := 0.0
	for _, d := range digests {
		last, lastKnown := d.Value(DigestLastCompaction).Get()
		start, startKnown := d.Value(DigestStartTime).Get()
		if !lastKnown || !startKnown {
			continue
		}

		reported = true
		if began := fromUnix(start); c.Started.IsZero() || began.Before(c.Started) {
			c.Started = began
		}
		if last <= start {
			continue
		}
		if at := fromUnix(last); at.After(c.Last) {
			c.Last = at
		}
		for _, v := range d.Values {
			if v.Name == DigestGRPCRequests && slices.Equal(v.Labels, []string{"etcdserverpb.KV", "Compact", "OK"}) {
				c.Requests += v.Value
				perSecond += v.Value / (last - start)
			}
		}
	}

	if perSecond > 0 {
		c.Interval = seconds(1 / perSecond)
	}
	return KnownIf(c, reported)
}

func fromUnix(unix float64) time.Time { return time.Unix(int64(unix), 0) }

// Stopped reports whether the next compaction is overdue. It returns false if all compactions so far came
// from etcd's auto-compaction, which runs less often than compactions requested by clients.
func (c Compaction) Stopped(now time.Time) bool {
	switch {
	case c.Last.IsZero():
		return now.Sub(c.Started) > fallbackCompactionAge
	case c.Requests == 0:
		return false
	case c.Requests < minCompactionSamples:
		return now.Sub(c.Last) > fallbackCompactionAge
	}
	return now.Sub(c.Last) > max(maxCompactionAge, 3*c.Interval)
}

// CompactionAdvice returns a clause that explains how to enable automatic compaction, unless the given exception
// applies. It includes the mode, because a duration turns compaction off in revision mode, and because etcd 3.5
// has no default mode when it reads a configuration file.
func CompactionAdvice(unless string) string {
	return "turn on automatic compaction, unless " + unless + ": " +
		"set --auto-compaction-mode=periodic and --auto-compaction-retention=1h on every member, and restart one member at a time."
}
