package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// The limits of a stall. Both are bounds of etcd's buckets, in seconds.
const (
	// longFsync is about etcd's default election timeout: a leader that waits longer for its
	// log is replaced.
	longFsync = 1.024
	// longCommit is twice that, because a commit syncs the database file twice.
	longCommit = 2.048
)

const (
	// MinStallWait is how long a read must have waited to show a stall.
	MinStallWait = 2 * time.Second
	// MaxStallWait is the longest wait that is a stall. A member that is silent for longer was
	// down, which has its own events and alert.
	MaxStallWait = time.Minute
	// StallWindow is the period in which stalls count as repeated, as in the bundled rules.
	StallWindow = time.Hour
)

// StallCause says whether a stall was caused by the disk. The set is fixed because these are
// label values.
type StallCause string

// The causes of a stall.
const (
	StallDisk    StallCause = "disk"    // a sync took that long
	StallOther   StallCause = "other"   // no sync was long: a paused process, the CPU or the network
	StallUnknown StallCause = "unknown" // the member's own metrics are missing, or fit both
)

// StallCauses lists every StallCause.
var StallCauses = []StallCause{StallDisk, StallOther, StallUnknown}

// Stall is one period of seconds in which a member did not work.
type Stall struct {
	Member ID
	// Began is the earliest time at which it may have begun, and Ended the latest at which it
	// may have ended. A histogram does not say when a sync took place.
	Began, Ended time.Time
	Length       time.Duration // an estimate
	Cause        StallCause
	// Fsyncs and Commits count the long WAL fsyncs and backend commits. They are unknown without
	// the member's own metrics.
	Fsyncs, Commits Opt[int]
	// Continues: this is more of the member's previous stall, and not another one.
	Continues bool

	// What followed is unknown until the cluster has been observed again.
	Election      Opt[bool]
	LeasesExpired Opt[int] // in the whole cluster, between Began and shortly after Ended
}

// Wait is a period in which a member left our reads unanswered, and after which it answered.
type Wait struct {
	From, To time.Time
	// Local: the reads were serializable, so they needed neither the log nor another member.
	Local bool
	// Alone: the reads were linearizable, and no other member can have held them up.
	Alone bool
}

// StallEvidence is what was seen of one member since it was last examined for stalls.
type StallEvidence struct {
	Member ID
	Now    time.Time
	Waits  []Wait // of at least MinStallWait, in the order in which they ended
	// Syncs is unknown unless the member's own metrics were read before and after the waits.
	Syncs Opt[Syncs]
	// Maintenance is how long the member was defragmented, hashed or sent a snapshot meanwhile,
	// at the request of any program.
	Maintenance time.Duration
	Restarted   bool
	Previous    Stall // the member's last stall; zero if there was none
}

// Syncs are the WAL fsyncs and the backend commits of a member between two readings.
type Syncs struct {
	From, To        time.Time
	Fsyncs, Commits DigestIncrease
}

// FindStalls returns the stalls that the evidence shows, oldest first. It is pure.
//
// A long sync proves a stall, even if no request of ours waited for it. A wait proves one too, and
// the syncs then say whether it was the disk. Long syncs between the same two readings cannot be
// told apart, so they are one stall. Maintenance excuses a stall only if it took at least half as
// long: a hash of milliseconds must not hide a disk that stood still.
func FindStalls(e StallEvidence) []Stall {
	if e.Restarted {
		return nil // it was down
	}

	stalls := e.silences()
	if disk, found := e.diskStall(); found {
		stalls = joinStalls(stalls, disk)
	}
	return slices.DeleteFunc(stalls, func(s Stall) bool { return e.Maintenance >= s.Length/2 })
}

// silences returns one stall for each group of waits that overlap.
func (e StallEvidence) silences() []Stall {
	syncs, measured := e.Syncs.Get()
	var stalls []Stall
	for _, w := range slices.SortedFunc(slices.Values(e.Waits), func(a, b Wait) int { return a.From.Compare(b.From) }) {
		// A linearizable read also waits for peers. It only stands in for the syncs.
		conclusive := w.Local || w.Alone && !measured
		if !conclusive || syncs.slowEnoughFor(w) || w.From.Before(e.Previous.Ended) || w.To.Sub(w.From) > MaxStallWait {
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

// slowEnoughFor reports whether commits that are slow, but no stall, explain a wait: a read may
// wait for several in a row. That is a slow disk, which has its own reason and alert.
func (s Syncs) slowEnoughFor(w Wait) bool {
	return s.Commits.Above(longFsync/2) > 0 && s.Commits.Above(longCommit) == 0 && seconds(s.Commits.Sum) >= w.To.Sub(w.From)/2
}

// diskStall returns the stall that the long syncs show, if there are any.
func (e StallEvidence) diskStall() (Stall, bool) {
	syncs, measured := e.Syncs.Get()
	fsyncs, commits := syncs.Fsyncs.Above(longFsync), syncs.Commits.Above(longCommit)
	if !measured || fsyncs+commits == 0 {
		return Stall{}, false
	}

	length := seconds(max(syncs.Fsyncs.Longest(), syncs.Commits.Longest()))
	s := Stall{
		Member: e.Member, Began: syncs.From.Add(-length), Ended: e.Now, Length: length,
		Cause: StallDisk, Fsyncs: Known(fsyncs), Commits: Known(commits),
	}

	// A sync is counted when it ends, and a commit that waited with an fsync ends later. A disk
	// whose long syncs fill the time between two readings has not recovered in between.
	follows := e.Previous.Fsyncs.Or(0)+e.Previous.Commits.Or(0) > 0 && !e.Previous.Ended.Before(syncs.From)
	unbroken := time.Duration(fsyncs)*length >= syncs.To.Sub(syncs.From)*3/4
	s.Continues = follows && (fsyncs == 0 || unbroken)

	// The previous stall was reported without its syncs, which have arrived now.
	if _, had := e.Previous.Fsyncs.Get(); !had && e.Previous.Ended.After(syncs.From) {
		s.Continues = true
	}
	return s, true
}

// joinStalls adds a stall of the disk to the silences of the same period. It explains the longest
// of them, unless that is far longer, and likewise one more for each further long commit.
func joinStalls(silences []Stall, disk Stall) []Stall {
	if len(silences) == 0 {
		return []Stall{disk}
	}

	longest := &silences[0]
	for i := range silences {
		if silences[i].Length > longest.Length {
			longest = &silences[i]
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
		return silences
	}

	further := commits - 1
	return slices.DeleteFunc(silences, func(s Stall) bool {
		if s.Cause == StallDisk || further == 0 || longestSync < s.Length/2 {
			return false
		}
		further--
		return true
	})
}

// Describe says in whole sentences what happened to the member with that label, and what followed.
func (s Stall) Describe(member string) string {
	text := fmt.Sprintf("%s stalled for about %.1f s. %s", member, s.Length.Seconds(), s.Why())

	switch elected, known := s.Election.Get(); {
	case !known:
		text += " It is unknown whether there was an election."
	case elected:
		text += " There was an election."
	default:
		text += " There was no election."
	}

	switch expired, known := s.LeasesExpired.Get(); {
	case !known:
		return text + " It is unknown whether leases expired"
	case expired == 0:
		return text + " No lease expired"
	default:
		return text + " " + display.Count(expired, "lease") + " expired"
	}
}

// Why is a sentence on the cause.
func (s Stall) Why() string {
	var long []string
	if n := s.Fsyncs.Or(0); n > 0 {
		long = append(long, display.Count(n, "long WAL fsync"))
	}
	if n := s.Commits.Or(0); n > 0 {
		long = append(long, display.Count(n, "long backend commit"))
	}

	switch {
	case s.Cause == StallDisk:
		return "Its disk stalled: " + strings.Join(long, " and ") + "."
	case s.Cause == StallOther:
		return "Its syncs were fast, which points to a paused process, a lack of CPU time, or the network."
	case len(long) > 0:
		return "It had " + strings.Join(long, " and ") + ", but the whole process may have been paused."
	}
	return "The cause is unknown because the member's own metrics were not read."
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
