package cluster

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"
)

// keyStep is what the members report for some time, every ten seconds.
type keyStep struct {
	length  time.Duration // 0 for one reading
	members []KeyReading
}

// keysAt returns a reading of a member whose process has always been running.
func keysAt(member ID, keys, revision int64) KeyReading {
	return KeyReading{Keys: keys, Revision: revision, Member: member, Started: Known(1.0), Confirmed: true}
}

func keysFor(length time.Duration, members ...KeyReading) keyStep { return keyStep{length, members} }

// allKeys is a step in which two members agree.
func allKeys(length time.Duration, keys, revision int64) keyStep {
	return keysFor(length, keysAt(1, keys, revision), keysAt(2, keys, revision))
}

// replayKeys returns the reported drops and the time of the last reading.
func replayKeys(h *KeyHistory, steps ...keyStep) (falls []string, now time.Time) {
	now = time.Unix(1e9, 0)
	for _, step := range steps {
		for range max(step.length/(10*time.Second), 1) {
			now = now.Add(10 * time.Second)
			readings := slices.Clone(step.members)
			for i := range readings {
				readings[i].At = now
			}

			if f, found := h.Record(readings, KeyDropLimits{Fraction: 0.1, Keys: 100}); found {
				text := fmt.Sprintf("%d@%d %d@%d", f.Before.Keys, f.Before.Revision, f.After.Keys, f.After.Revision)
				if f.Continued {
					text += " in all"
				}
				falls = append(falls, text)
			}
		}
	}
	return falls, now
}

func TestKeyHistoryDetectsKeyCountDrops(t *testing.T) {
	const minute, hour = time.Minute, time.Hour
	restarted := func(r KeyReading) KeyReading { r.Started = Known(3 * hour.Seconds()); return r }
	shifted := func(r KeyReading) KeyReading { r.Started = Known(3.0); return r }
	behind := func(r KeyReading) KeyReading { r.Confirmed = false; return r }
	ageless := func(r KeyReading) KeyReading { r.Started = Opt[float64]{}; return r }
	anew := func(r KeyReading) KeyReading { r.Cluster = 2; return restarted(r) }
	usual := allKeys(2*hour, 5000, 10)

	decline := func(pause time.Duration, by, steps int64) (all []keyStep) {
		for i := range steps + 1 {
			all = append(all, allKeys(pause, 5000-i*by, 10+i*by))
		}
		return append(all, allKeys(hour, 5000-steps*by, 10+steps*by))
	}

	for _, c := range []struct {
		name  string
		steps []keyStep
		want  []string
	}{
		{"a prefix", []keyStep{usual, allKeys(2*hour, 3000, 11)}, []string{"5000@10 3000@11"}},
		{"everything", []keyStep{usual, allKeys(hour, 0, 11)}, []string{"5000@10 0@11"}},
		{"just after monitoring began", []keyStep{allKeys(0, 5000, 10), allKeys(0, 3000, 11)}, []string{"5000@10 3000@11"}},
		{"the fraction", []keyStep{usual, allKeys(0, 4500, 11)}, []string{"5000@10 4500@11"}},
		{"less than the fraction", []keyStep{usual, allKeys(hour, 4501, 11)}, nil},
		{"the minimum", []keyStep{allKeys(hour, 200, 10), allKeys(0, 100, 11)}, []string{"200@10 100@11"}},
		{"less than the minimum", []keyStep{allKeys(hour, 200, 10), allKeys(hour, 101, 11)}, nil},
		{"a namespace, in two minutes", decline(0, 60, 12), []string{"5000@10 4460@550", "5000@10 4280@730 in all"}},
		{"a slow decline", decline(minute, 30, 100), nil},
		{"two deletions", []keyStep{usual, allKeys(2*minute, 4000, 11), allKeys(hour, 3000, 12)}, []string{"5000@10 4000@11", "4000@11 3000@12"}},
		{"metrics that were read during the deletion", []keyStep{usual, allKeys(0, 5000, 11), allKeys(0, 3000, 11)}, []string{"5000@10 3000@11"}},
		{"and a second deletion", []keyStep{usual, allKeys(0, 5000, 11), allKeys(0, 4950, 11), allKeys(0, 3000, 12)}, []string{"5000@10 3000@12"}},
		{"after some growth", []keyStep{usual, allKeys(minute, 5200, 20), allKeys(0, 5100, 30), allKeys(0, 4000, 40)}, []string{"5200@20 4000@40"}},

		{"a benchmark", []keyStep{usual, allKeys(minute, 900_000, 20), allKeys(0, 400_000, 30), allKeys(2*hour, 5000, 40)}, nil},
		{"a benchmark of an hour", []keyStep{usual, allKeys(hour, 900_000, 20), allKeys(minute, 400_000, 30), allKeys(2*hour, 5000, 40)}, nil},
		{"a deletion after a benchmark", []keyStep{usual, allKeys(10*minute, 900_000, 20), allKeys(0, 5000, 30), allKeys(0, 3000, 31)}, []string{"5000@30 3000@31"}},
		{"a deletion during a benchmark shows at its clean-up", []keyStep{usual, allKeys(minute, 900_000, 20), allKeys(0, 898_000, 21), allKeys(0, 3000, 30)}, []string{"898000@21 3000@30"}},
		{"a restart during a benchmark", []keyStep{
			usual, allKeys(minute, 900_000, 20), keysFor(10*minute, restarted(keysAt(1, 900_000, 20))), keysFor(hour, restarted(keysAt(1, 5000, 30))),
		}, nil},
		{"keys that have stayed", []keyStep{usual, allKeys(71*minute, 9000, 20), allKeys(0, 5000, 21)}, []string{"9000@20 5000@21"}},

		{"a member restarts", []keyStep{usual, keysFor(minute, keysAt(1, 5000, 10), restarted(keysAt(2, 0, 1))), usual}, nil},
		{"a member is new", []keyStep{usual, keysFor(minute, behind(keysAt(3, 0, 1))), usual, allKeys(0, 3000, 11)}, []string{"5000@10 3000@11"}},
		{"a member loads a snapshot", []keyStep{usual, keysFor(0, keysAt(2, 70, 10), keysAt(1, 5000, 10))}, nil},
		{"only a member that lags is read", []keyStep{
			keysFor(2*hour, keysAt(1, 5000, 10), keysAt(2, 1000, 5)), keysFor(minute, keysAt(2, 1000, 5)), usual,
		}, nil},
		{"a deletion while a member restarts", []keyStep{usual, keysFor(0, keysAt(1, 3000, 11), restarted(keysAt(2, 0, 1)))}, []string{"5000@10 3000@11"}},
		{"a deletion while the clock is adjusted", []keyStep{usual, keysFor(0, shifted(keysAt(1, 3000, 11)))}, []string{"5000@10 3000@11"}},
		{"a deletion after a restore that an old member outlasted", []keyStep{
			usual, keysFor(minute, keysAt(1, 5000, 10), restarted(keysAt(2, 1000, 5))),
			keysFor(6*minute, restarted(keysAt(1, 1000, 5)), restarted(keysAt(2, 1000, 5))), keysFor(0, restarted(keysAt(2, 500, 6))),
		}, []string{"1000@5 500@6"}},
		{"a restore", []keyStep{usual, keysFor(hour, restarted(keysAt(1, 1000, 5)))}, nil},
		{"a restore with a higher revision", []keyStep{
			usual, keysFor(minute, behind(restarted(keysAt(1, 1000, 1e9)))), keysFor(hour, restarted(keysAt(1, 1000, 1e9)), restarted(keysAt(2, 1000, 1e9))),
		}, nil},
		{"a deletion after a restore, without start times", []keyStep{
			keysFor(hour, ageless(keysAt(1, 5000, 10))), keysFor(0, ageless(keysAt(1, 1000, 5))), keysFor(0, ageless(keysAt(1, 500, 6))),
		}, []string{"1000@5 500@6"}},
		{"empty under a new ID", []keyStep{usual, keysFor(hour, anew(keysAt(7, 0, 1)), anew(keysAt(8, 0, 1)))}, []string{"5000@10 0@1"}},
		{"and hours later", []keyStep{usual, keysFor(3 * hour), keysFor(hour, anew(keysAt(7, 0, 1)))}, []string{"5000@10 0@1"}},
		{"and soon after it was filled", []keyStep{allKeys(minute, 0, 1), allKeys(0, 5000, 10), keysFor(hour, anew(keysAt(7, 0, 1)))}, []string{"5000@10 0@1"}},
		{"and the ID is seen late", []keyStep{usual, keysFor(0, restarted(keysAt(1, 0, 1))), keysFor(hour, anew(keysAt(1, 0, 1)))}, []string{"5000@10 0@1"}},
		{"a restore with its keys under a new ID", []keyStep{usual, keysFor(0, behind(anew(keysAt(8, 0, 1)))), keysFor(hour, anew(keysAt(7, 4900, 9)))}, nil},
		{"no metrics", []keyStep{usual, keysFor(10 * minute), usual}, nil},
		{"a deletion while there are no metrics", []keyStep{usual, keysFor(10 * minute), allKeys(0, 3000, 11)}, []string{"5000@10 3000@11"}},
		{"no metrics for hours", []keyStep{usual, keysFor(2 * hour), allKeys(hour, 3000, 11)}, nil},
	} {
		if got, _ := replayKeys(&KeyHistory{}, c.steps...); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestKeyHistoryCountsRecentlyLostKeys(t *testing.T) {
	usual := allKeys(time.Minute, 5000, 10)
	for _, c := range []struct {
		name  string
		steps []keyStep
		want  Opt[int64]
	}{
		{"never counted", nil, Opt[int64]{}},
		{"no fall", []keyStep{usual}, Known[int64](0)},
		{"no longer counted", []keyStep{usual, keysFor(time.Minute)}, Opt[int64]{}},
		{"a fall that goes on", []keyStep{usual, allKeys(0, 4000, 11), allKeys(0, 3000, 12)}, Known[int64](2000)},
		{"a fall, and then no metrics", []keyStep{usual, allKeys(0, 4000, 11), keysFor(14 * time.Minute)}, Known[int64](1000)},
		{"an old fall", []keyStep{usual, allKeys(16*time.Minute, 4000, 11)}, Known[int64](0)},
	} {
		var h KeyHistory
		_, now := replayKeys(&h, c.steps...)
		if got := h.Lost(now, 20*time.Second); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestKeyReadingsAreConfirmedByMajority(t *testing.T) {
	const learner = 4
	read := func(member ID, keys, revision int64) KeyReading {
		return KeyReading{Keys: keys, Revision: revision, Member: member}
	}

	for _, c := range []struct {
		name     string
		quorum   bool
		readings []KeyReading
		want     []ID
	}{
		{"no readings", true, nil, nil},
		{"a majority", true, []KeyReading{read(1, 500, 9), read(2, 500, 9)}, []ID{1, 2}},
		{"one lags and one loads a snapshot", true, []KeyReading{read(1, 600, 5), read(2, 500, 9), read(3, 7, 9)}, []ID{2}},
		{"a minority and a learner", true, []KeyReading{read(1, 0, 1), read(learner, 0, 1)}, nil},
		{"no quorum", false, []KeyReading{read(1, 500, 9), read(2, 500, 9)}, nil},
		{"a linearizable read counts for more", true, []KeyReading{keysAt(1, 100, 5), read(2, 500, 9)}, []ID{1}},
	} {
		v := Verdict{HasQuorum: Known(c.quorum), QuorumSize: Known(2), List: []ListedMember{{ID: learner, IsLearner: true}}}
		ConfirmByMajority(&v, c.readings)

		var got []ID
		for _, r := range c.readings {
			if r.Confirmed {
				got = append(got, r.Member)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

// A missing or implausible metric must not be read as zero keys.
func TestKeyReadingNeedsKeyCountAndRevision(t *testing.T) {
	revision := DigestValue{Name: DigestCurrentRevision, Value: 7}
	for _, values := range [][]DigestValue{
		nil, {revision}, {{Name: DigestKeys, Value: 5}}, {revision, {Name: DigestKeys, Value: -1}}, {revision, {Name: DigestKeys, Value: math.NaN()}},
	} {
		if r, ok := KeyReadingOf(&Member{}, Digest{Values: values}); ok {
			t.Errorf("%v became the reading %+v", values, r)
		}
	}
}
