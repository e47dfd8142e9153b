package space

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// CompactionEvidence holds the evidence about what, if anything, compacts a cluster regularly. Its advice uses flag
// names, for [host.Style.Rewrite] to convert.
type CompactionEvidence struct {
	Now        time.Time
	Kubernetes cluster.Opt[bool]
	Digests    map[cluster.ID]cluster.Digest
	Local      *host.Member // nil unless a member was found on this host
	// FilledByKeys is true if most of the database is current keys, which no compaction removes.
	FilledByKeys cluster.Opt[bool]
}

// PreventionAdvice returns advice on how to keep the database from filling up again.
func (c CompactionEvidence) PreventionAdvice() string {
	const (
		goal  = "To keep the database from filling up again, "
		raise = "raise --quota-backend-bytes on every member"
	)
	past, measured := cluster.CompactionOf(slices.Collect(maps.Values(c.Digests))).Get()
	withoutRequests := measured && !past.Last.IsZero() && past.Requests == 0
	retention, configured := c.Retention()

	switch kubernetes := cluster.IsTrue(c.Kubernetes); {
	case kubernetes && measured && past.Stopped(c.Now):
		return goal + "make the API servers compact it again: their --etcd-compaction-interval must be unset or non-zero."
	case kubernetes:
		return goal + "limit the client that writes the most objects, or " + raise + ". Kubernetes compacts the history itself."
	case cluster.IsTrue(c.FilledByKeys):
		return goal + "store less, or " + raise + ". Most of it is current keys, which no compaction removes."
	case cluster.IsTrue(configured):
		return fmt.Sprintf("%skeep less history, store less or %s. %v is already %s.", goal, raise, retention, retention.Quoted())
	case withoutRequests && !configured.OK:
		return goal + "keep less history, store less or " + raise + ". etcd appears to compact itself already."
	}

	condition := goal
	if !c.FilledByKeys.OK {
		condition = "If old revisions took the space (a compaction frees nothing else), "
	}
	return condition + c.EnableAdvice() + " The quota must hold the keys and up to two hours of history."
}

// EnableAdvice returns [cluster.CompactionAdvice] with the exceptions that the evidence does not rule out.
func (c CompactionEvidence) EnableAdvice() string {
	unless := "a client compacts or needs the whole history"
	if !c.Kubernetes.OK {
		unless = "Kubernetes or another client compacts or needs the whole history"
	}
	if _, configured := c.Retention(); !configured.OK {
		unless = "it is already on, or " + unless
	}

	return cluster.CompactionAdvice(unless)
}

// Retention returns the local member's effective auto-compaction-retention setting, and whether it enables
// compaction.
func (c CompactionEvidence) Retention() (_ host.Setting, compacts cluster.Opt[bool]) {
	if !c.Local.SettingsKnown() {
		return host.Setting{}, compacts
	}

	retention := c.Local.InUse().Get("auto-compaction-retention")
	if retention.Value.Unknown() {
		return retention, compacts
	}
	if written := c.Local.Settings.Get(retention.Name); written.Value == retention.Value {
		retention = written // The configured setting includes the file and line to edit.
	}

	// The value is either a number or a duration. The parser that does not apply returns 0.
	number, _ := strconv.Atoi(retention.Value.String())
	period, _ := time.ParseDuration(retention.Value.String())

	mode := c.Local.InUse().Get("auto-compaction-mode").Value
	lacksMode := c.Local.Minor() == "3.5" && retention.Form == host.Key && mode.Absent()
	byPeriod := period > 0 && mode.String() != "revision" // That mode keeps one revision for each nanosecond of a duration.

	return retention, cluster.Known((number > 0 || byPeriod) && !lacksMode)
}
