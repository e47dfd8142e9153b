package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// A sync that takes longer than these thresholds is a stall. Both are in seconds and match bucket
// bounds of etcd's histograms.
const (
	// longFsyncSeconds is roughly etcd's default election timeout. A leader that blocks on its WAL for
	// longer is replaced.
	longFsyncSeconds = 1.024
	// longBackendCommitSeconds is twice longFsyncSeconds, because a commit syncs the database file twice.
	longBackendCommitSeconds = 2.048
)

const (
	// MinStallWait is the shortest read delay that counts as a stall.
	MinStallWait = 2 * time.Second
	// MaxStallWait is the longest read delay that counts as a stall. A member that is unresponsive
	// for longer counts as down, which has separate events and a separate alert.
	MaxStallWait = time.Minute
	// StallWindow is the window for detecting repeated stalls. The bundled rules use the same window.
	StallWindow = time.Hour
)

// StallCause says whether a stall was caused by the disk. The set is fixed because these are
// label values.
type StallCause string

// The causes of a stall.
const (
	StallDisk    StallCause = "disk"    // a long sync accounts for the stall
	StallOther   StallCause = "other"   // syncs were fast, which points to a process pause, the CPU or the network
	StallUnknown StallCause = "unknown" // the member's metrics are missing or inconclusive
)

// StallCauses lists every StallCause.
var StallCauses = []StallCause{StallDisk, StallOther, StallUnknown}

// Stall is a period, typically a few seconds long, in which a member made no progress.
type Stall struct {
	Member ID
	// Began and Ended are the earliest possible start and the latest possible end. The exact times
	// are unknown, because a histogram does not record when a sync happened.
	Began, Ended time.Time
	Length       time.Duration // an estimate
	Cause        StallCause
	// Fsyncs and Commits count the long WAL fsyncs and backend commits. They are unknown without
	// the member's own metrics.
	Fsyncs, Commits Opt[int]
	// Continues is true if this stall is a continuation of the member's previous stall.
	Continues bool

	// Election is true if the raft term has changed since the stall began. Like LeasesExpired, it is unknown
	// until the cluster has been observed again.
	Election Opt[bool]
	// LeasesExpired counts the leases that expired in the whole cluster from Began until shortly
	// after Ended.
	LeasesExpired Opt[int]
}

// Wait is a period in which a member did not respond to our reads. It ends with the member's next
// response.
type Wait struct {
	From, To time.Time
	// Serializable is true if the reads were serializable, so they depended on neither the WAL nor
	// other members.
	Serializable bool
	// PeersRuledOut is true if the reads were linearizable and no other member can have caused the
	// delay.
	PeersRuledOut bool
}

// StallEvidence holds the data collected on one member since the last stall check.
type StallEvidence struct {
	Member ID
	Now    time.Time
	// Waits lists the periods of at least MinStallWait in which reads went unanswered, ordered by end
	// time.
	Waits []Wait
	// Syncs is unknown unless the member's own metrics were read before and after the waits.
	Syncs Opt[Syncs]
	// Maintenance is the time that the member spent defragmenting, hashing or sending snapshots,
	// regardless of which client requested it.
	Maintenance time.Duration
	Restarted   bool
	// Previous is the member's last stall, or the zero value if there was none.
	Previous Stall
}

// Syncs holds a member's WAL fsyncs and backend commits between two fetches of its metrics.
type Syncs struct {
	From, To        time.Time
	Fsyncs, Commits DigestIncrease
}

// FindStalls returns the stalls that the evidence shows, oldest first. It is a pure function.
//
// A long sync is a stall even if it delayed none of our requests. A delayed read is a stall too,
// and the sync histograms then show whether the disk caused it. Long syncs between the same two
// metric readings cannot be separated, so they count as one stall.
//
// A stall is ignored if maintenance accounts for at least half of it. Shorter maintenance, such as
// a hash that took milliseconds, must not hide a stalled disk.
func FindStalls(e StallEvidence) []Stall {
	if e.Restarted {
		return nil // The member was down, not stalled.
	}

	stalls := e.stallsFromWaits()
	if disk, found := e.diskStall(); found {
		stalls = mergeDiskStall(stalls, disk)
	}
	return slices.DeleteFunc(stalls, func(s Stall) bool { return e.Maintenance >= s.Length/2 })
}

// stallsFromWaits derives stalls from the delayed reads in e.Waits. Overlapping delays become one
// stall.
func (e StallEvidence) stallsFromWaits() []Stall {
	syncs, measured := e.Syncs.Get()
	var stalls []Stall
	for _, w := range slices.SortedFunc(slices.Values(e.Waits), func(a, b Wait) int { return a.From.Compare(b.From) }) {
		// A slow peer can also delay a linearizable read. Such a delay therefore counts only if the
		// peers are ruled out and the member's disk metrics are unavailable.
		conclusive := w.Serializable || w.PeersRuledOut && !measured
		if !conclusive || syncs.slowCommitsExplain(w) || w.From.Before(e.Previous.Ended) || w.To.Sub(w.From) > MaxStallWait {
			continue
		}

		if n := len(stalls); n == 0 || w.From.After(stalls[n-1].Ended) {
			stalls = append(stalls, Stall{Member: e.Member, Began: w.From, Cause: StallUnknown})
		}
		s := &stalls[len(stalls)-1]
		if w.To.After(s.Ended) {
			s.Ended, s.Length = w.To, w.To.Sub(s.Began)
		}
		if measured {
			s.Cause, s.Fsyncs, s.Commits = StallOther, Known(0), Known(0)
		}
	}
	return stalls
}

// slowCommitsExplain reports whether the wait can be explained by a series of slow commits, none of
// which was long enough to be a stall. That indicates a slow disk, which has a separate finding and
// alert.
func (s Syncs) slowCommitsExplain(w Wait) bool {
	return s.Commits.Above(longFsyncSeconds/2) > 0 && s.Commits.Above(longBackendCommitSeconds) == 0 && seconds(s.Commits.Sum) >= w.To.Sub(w.From)/2
}

// diskStall returns a stall if the member's histograms show any long fsyncs or commits.
func (e StallEvidence) diskStall() (Stall, bool) {
	syncs, measured := e.Syncs.Get()
	fsyncs, commits := syncs.Fsyncs.Above(longFsyncSeconds), syncs.Commits.Above(longBackendCommitSeconds)
	if !measured || fsyncs+commits == 0 {
		return Stall{}, false
	}

	length := seconds(max(syncs.Fsyncs.Longest(), syncs.Commits.Longest()))
	s := Stall{
		Member: e.Member, Began: syncs.From.Add(-length), Ended: e.Now, Length: length,
		Cause: StallDisk, Fsyncs: Known(fsyncs), Commits: Known(commits),
	}

	// Treat this as a continuation of the previous disk stall in two cases. First, only commits were
	// slow: they were blocked along with the earlier fsync, but etcd recorded them later. Second,
	// slow fsyncs fill most of the interval, which means that the disk never recovered.
	followsDiskStall := e.Previous.Fsyncs.Or(0)+e.Previous.Commits.Or(0) > 0 && !e.Previous.Ended.Before(syncs.From)
	continuous := time.Duration(fsyncs)*length >= syncs.To.Sub(syncs.From)*3/4
	s.Continues = followsDiskStall && (fsyncs == 0 || continuous)

	// If the previous stall was reported before sync metrics were available, these syncs belong to
	// it.
	if _, hadSyncs := e.Previous.Fsyncs.Get(); !hadSyncs && e.Previous.Ended.After(syncs.From) {
		s.Continues = true
	}
	return s, true
}

// mergeDiskStall avoids reporting a stall twice when it shows up both in the disk histograms (disk) and as
// delayed reads (waitStalls). The disk stall replaces the longest entry in waitStalls. Its cause becomes
// unknown if the syncs cannot account for the delay. Otherwise, each long commit after the first removes one
// more entry, provided that the commit could explain that entry's delay.
func mergeDiskStall(waitStalls []Stall, disk Stall) []Stall {
	if len(waitStalls) == 0 {
		return []Stall{disk}
	}

	longest := &waitStalls[0]
	for i := range waitStalls {
		if waitStalls[i].Length > longest.Length {
			longest = &waitStalls[i]
		}
	}

	// An fsync does not hold up serializable reads, but a commit does. Without a long commit,
	// the whole process may have been paused in the middle of an fsync.
	fsyncs, commits := disk.Fsyncs.Or(0), disk.Commits.Or(0)
	if commits == 0 || time.Duration(fsyncs+commits)*disk.Length < longest.Length/2 {
		disk.Cause = StallUnknown
	}
	longestSync := disk.Length
	disk.Began, disk.Length = longest.Began, max(disk.Length, longest.Length)
	*longest = disk
	if disk.Cause != StallDisk {
		return waitStalls
	}

	extraCommits := commits - 1
	return slices.DeleteFunc(waitStalls, func(s Stall) bool {
		if s.Cause == StallDisk || extraCommits == 0 || longestSync < s.Length/2 {
			return false
		}
		extraCommits--
		return true
	})
}

// Describe explains the stall and its consequences. The member argument is the member's label.
func (s Stall) Describe(member string) string {
	return fmt.Sprintf("%s stalled for about %.1f s. %s %s", member, s.Length.Seconds(), s.Why(), StallEffects(s))
}

// StallEffects describes whether the stall led to an election or to expired leases. It mentions elections
// only if Election is known. The text has no final full stop.
func StallEffects(s Stall) string {
	var text string
	switch {
	case IsTrue(s.Election):
		text = "There was an election. "
	case IsFalse(s.Election):
		text = "There was no election. "
	}

	switch expired, known := s.LeasesExpired.Get(); {
	case !known:
		return text + "It is unknown whether leases expired"
	case expired == 0:
		return text + "No lease expired"
	default:
		return text + display.Count(expired, "lease") + " expired"
	}
}

// Why explains the cause of the stall in one sentence.
func (s Stall) Why() string {
	var longSyncs []string
	if n := s.Fsyncs.Or(0); n > 0 {
		longSyncs = append(longSyncs, display.Count(n, "long WAL fsync"))
	}
	if n := s.Commits.Or(0); n > 0 {
		longSyncs = append(longSyncs, display.Count(n, "long backend commit"))
	}

	switch {
	case s.Cause == StallDisk:
		return "Its disk stalled: " + strings.Join(longSyncs, " and ") + "."
	case s.Cause == StallOther:
		return "Its syncs were fast, which points to a paused process, a lack of CPU time, or the network."
	case len(longSyncs) > 0:
		return "It had " + strings.Join(longSyncs, " and ") + ", but the whole process may have been paused."
	}
	return "The cause is unknown because the member's own metrics were not read."
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
