package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// observed returns the increase of a disk histogram after n syncs of 1.5 ms, plus syncs of the
// given durations in seconds.
func observed(n int, lengths ...float64) DigestIncrease {
	for range n {
		lengths = append(lengths, 0.0015)
	}
	i := DigestIncrease{Count: uint64(len(lengths))}
	for b := range 14 {
		i.Buckets = append(i.Buckets, DigestBucket{Upper: 0.001 * float64(int(1)<<b)})
	}
	for _, l := range lengths {
		i.Sum += l
		for b := range i.Buckets {
			if l <= i.Buckets[b].Upper {
				i.Buckets[b].Count++
			}
		}
	}
	return i
}

func afterSeconds(s float64) time.Time { return time.Unix(1_800_000_000, 0).Add(seconds(s)) }

func TestFindStalls(t *testing.T) {
	syncs := func(fsyncs, commits DigestIncrease) Opt[Syncs] {
		return Known(Syncs{From: afterSeconds(0), To: afterSeconds(10), Fsyncs: fsyncs, Commits: commits})
	}
	fast := observed(200)
	quiet, six := syncs(fast, fast), syncs(observed(200, 6), fast)
	local := func(from, to float64) Wait {
		return Wait{From: afterSeconds(from), To: afterSeconds(to), Serializable: true}
	}
	alone, together := Wait{From: afterSeconds(2), To: afterSeconds(8), PeersRuledOut: true}, Wait{From: afterSeconds(2), To: afterSeconds(8)}
	thrice := []Wait{local(0.5, 3.3), local(3.5, 6.4), local(6.6, 9.3)}
	before := Stall{Ended: afterSeconds(0.1), Fsyncs: Known(1), Commits: Known(0)}

	for _, c := range []struct {
		name string
		e    StallEvidence
		want string
	}{
		{"a quiet member", StallEvidence{Syncs: quiet}, ""},
		{"syncs of half a second", StallEvidence{Syncs: syncs(observed(0, 0.5, 0.5, 0.5), observed(0, 1.1, 1.5))}, ""},
		{"a read behind slow commits", StallEvidence{Syncs: syncs(fast, observed(0, 1.1, 1.1)), Waits: []Wait{local(2, 4.2)}}, ""},
		{"an fsync that nobody waited for", StallEvidence{Syncs: six}, "disk 6.0"},
		{"beyond the last bucket", StallEvidence{Syncs: syncs(observed(200, 25), fast)}, "disk 25.0"},
		{"a commit", StallEvidence{Syncs: syncs(fast, observed(50, 5))}, "disk 5.0"},
		{"an fsync and its wait", StallEvidence{Syncs: six, Waits: []Wait{alone}}, "disk 6.0"},
		{"all of the disk", StallEvidence{Syncs: syncs(observed(9, 6), observed(9, 6)), Waits: []Wait{local(2, 8), alone}}, "disk 6.0"},
		{"a paused process", StallEvidence{Syncs: quiet, Waits: []Wait{local(3, 8), local(2, 7)}}, "other 6.0"},
		{"paused in an fsync", StallEvidence{Syncs: six, Waits: []Wait{local(2, 8)}}, "unknown 6.0"},
		{"paused twice", StallEvidence{Syncs: quiet, Waits: []Wait{local(1, 4), local(5, 9)}}, "other 3.0, other 4.0"},
		{"a wait for each commit", StallEvidence{Syncs: syncs(fast, observed(0, 3, 3, 3)), Waits: thrice}, "disk 3.0"},
		{"more waits than commits", StallEvidence{Syncs: syncs(fast, observed(0, 3, 3)), Waits: thrice}, "disk 3.0, other 2.7"},
		{"a pause far longer than a commit", StallEvidence{Syncs: syncs(fast, observed(0, 3, 3)), Waits: []Wait{local(-20, -9), local(-1, 9)}}, "disk 11.0, other 10.0"},
		{"no metrics", StallEvidence{Waits: []Wait{alone}}, "unknown 6.0"},
		{"a follower that waits for an election", StallEvidence{Waits: []Wait{together}}, ""},
		{"a follower that is cut off", StallEvidence{Syncs: quiet, Waits: []Wait{alone}}, ""},
		{"down for minutes", StallEvidence{Syncs: quiet, Waits: []Wait{local(-200, 8)}}, ""},
		{"a restart", StallEvidence{Syncs: six, Waits: []Wait{local(2, 8)}, Restarted: true}, ""},
		{"a defragmentation", StallEvidence{Syncs: syncs(fast, observed(9, 6)), Waits: []Wait{local(2, 8)}, Maintenance: 5 * time.Second}, ""},
		{"a short hash", StallEvidence{Syncs: six, Maintenance: 30 * time.Millisecond}, "disk 6.0"},
		{"the wait of a known stall", StallEvidence{Syncs: quiet, Waits: []Wait{local(-6, 0.2)}, Previous: before}, ""},
		{"the commit of a known stall", StallEvidence{Syncs: syncs(fast, observed(9, 6)), Previous: before}, "disk 6.0 continues"},
		{"the syncs of a known stall", StallEvidence{Syncs: six, Previous: Stall{Ended: afterSeconds(8)}}, "disk 6.0 continues"},
		{"a disk that stays slow", StallEvidence{Syncs: syncs(observed(0, 3, 3, 3), fast), Previous: before}, "disk 3.0 continues"},
		{"the next stall", StallEvidence{Syncs: six, Previous: before}, "disk 6.0"},
	} {
		c.e.Now = afterSeconds(10)
		var got []string
		for _, s := range FindStalls(c.e) {
			got = append(got, fmt.Sprintf("%s %.1f%s", s.Cause, s.Length.Seconds(), map[bool]string{true: " continues"}[s.Continues]))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDescribeStall(t *testing.T) {
	for want, s := range map[string]Stall{
		"m1 stalled for about 6.0 s. Its disk stalled: 1 long WAL fsync and 2 long backend commits. There was an election. 3 leases expired": {
			Cause: StallDisk, Fsyncs: Known(1), Commits: Known(2), Election: Known(true), LeasesExpired: Known(3),
		},
		"m1 stalled for about 6.0 s. The cause is unknown because the member's own metrics were not read. " +
			"It is unknown whether leases expired": {Cause: StallUnknown},
	} {
		s.Length = 6 * time.Second
		if got := s.Describe("m1"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
