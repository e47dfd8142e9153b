package ops

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// sized gives members a file and data of that many MiB. Their quota is 400.
func sized(file, data int64, ids ...cluster.ID) change {
	return func(f *Facts) {
		for _, id := range ids {
			st := f.Member(id).Status
			st.DBSize.V, st.DBInUse.V = file<<20, data<<20
		}
	}
}

func quota(id cluster.ID, mib float64) change {
	return func(f *Facts) { f.Quotas[id] = cluster.Quota{Bytes: mib * (1 << 20)} }
}

// TestCheckSpaceExplainsWhyAlarmStaysActive: after the compaction and the defragmentations, the advice names the cause
// that is left, and no other.
func TestCheckSpaceExplainsWhyAlarmStaysActive(t *testing.T) {
	const again = "Then repeat the repair:\n       etcd-monitor ctl repair nospace --allow-outage"
	cures := []string{`"do":"defragment"`, "del --prefix", "--quota-backend-bytes=", "Compact those too", "has caught up", "alarm disarm"}
	for _, c := range []struct {
		name  string
		keep  int64
		facts Facts
		want  []string
	}{
		{"current keys", 0, healthy(3, sized(399, 399, 1, 2, 3)), []string{
			"  etcd-monitor ctl snapshot save --no-proof --leave-room etcd-backups/ && etcd-monitor ctl del --prefix PREFIX\n", "in a pod", "--config-file", again,
		}},
		{"objects of Kubernetes", 0, healthy(1, sized(399, 399, 1), func(f *Facts) { f.Kubernetes = true }), []string{"snapshot save", "with kubectl", again}},
		{"current keys, also on a learner", 0, healthy(2, learner(1), sized(399, 399, 1, 2)), []string{"del --prefix", again}},
		{"kept revisions", 50, healthy(3, sized(399, 399, 1, 2, 3)), []string{"the last 50 revisions", "Compact those too", again}},
		{"a learner", 0, healthy(2, learner(2), sized(8, 8, 1), sized(399, 399, 2)), []string{`"do":"defragment"`, "  etcd-monitor ctl member remove m2\n", again}},
		{"a voter that was skipped", 0, healthy(3, sized(8, 8, 1, 2), sized(399, 9, 3)), []string{"of m3", "has caught up", again}},
		{"a smaller quota", 0, healthy(3, sized(99, 99, 1, 2, 3), quota(2, 100)), []string{"host of m2, set etcd's --quota-backend-bytes=419430400", again}},
		{"a learner with a smaller quota", 0, healthy(2, learner(2), sized(99, 99, 1, 2), quota(2, 100)), []string{"--quota-backend-bytes=419430400"}},
		{"the others have no quota", 0, healthy(2, quota(1, math.Inf(1)), sized(399, 399, 1, 2)), []string{"--quota-backend-bytes=-1", "--config-file"}},
		{"an unknown quota", 0, healthy(1, func(f *Facts) { clear(f.Quotas) }), []string{"--allow-outage --db-quota-bytes=SIZE`"}},
	} {
		err := c.facts.checkSpace(RepairNoSpace{Keep: c.keep, Outage: true})
		if _, final := errors.AsType[finalError](err); !final {
			t.Errorf("%s: %v is worth waiting for", c.name, err)
			continue
		}

		for _, want := range c.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q is missing in: %v", c.name, want, err)
			}
		}
		for line := range strings.Lines(err.Error()) {
			if len(line) > 420 {
				t.Errorf("%s: a line of %d characters: %s", c.name, len(line), line)
			}
		}
		for _, cure := range cures {
			if strings.Contains(err.Error(), cure) && !strings.Contains(strings.Join(c.want, "\n"), cure) {
				t.Errorf("%s: %q does not help: %v", c.name, cure, err)
			}
		}
	}
}

// If a plan is refused or skips a member, its advice explains what to do next.
func TestRefusedOrPartialPlanAdvisesWhatToDo(t *testing.T) {
	night, err := config.ParseHours("22:00-05:30")
	if err != nil {
		t.Fatal(err)
	}
	removed := func(f *Facts) { f.StrayAlarms = []cluster.Alarm{{Member: 9, Type: cluster.NoSpace}} }
	for _, c := range []struct {
		name         string
		do           Operation
		facts        Facts
		plan, advice string // the start of the plan, and a part of its advice
	}{
		{"the only member", RepairNoSpace{Keep: 5}, healthy(1, full), "refused", "`etcd-monitor ctl repair nospace --keep-revisions=5 --allow-outage`"},
		{"slow watchers", RepairNoSpace{}, healthy(3, full, slowWatcher), "refused", "`etcd-monitor ctl repair nospace --ignore-watchers`"},
		{"both", RepairNoSpace{}, healthy(2, full, slowWatcher), "refused", "`etcd-monitor ctl repair nospace --allow-outage --ignore-watchers`"},
		{"a member is down", RepairNoSpace{}, healthy(3, full, down(3)), "refused", "`etcd-monitor ctl repair nospace --allow-outage`"},
		{"and that is accepted", RepairNoSpace{Outage: true}, healthy(3, full, down(3)), "compact, defragment m2", "m3 is down"},
		{"the alarm of a removed member", RepairNoSpace{}, healthy(1, removed, sized(9, 8, 1)), "disarm", "its cause is gone"},
		{"nothing compacts", RepairNoSpace{}, healthy(3, full), "compact", "retention=1h (or ETCD_AUTO_COMPACTION_RETENTION=1h)"},
		{"Kubernetes compacts", RepairNoSpace{}, healthy(3, full, func(f *Facts) { f.Kubernetes = true }), "compact", "limit the client"},
		{"a new address", UpdatePeerURLs{"m3", []string{"http://new:2380"}}, healthy(3), "update_member", "ETCD_ADVERTISE_CLIENT_URLS"},
		{"a full learner", RepairNoSpace{}, healthy(4, full, learner(4), sized(399, 9, 4)), "compact", "the learner m4"},
		{"a learner is skipped", Defragment{}, healthy(4, learner(4)), "defragment m2", `"do":"defragment"`},
		{"defragmenting while one is down", Defragment{}, healthy(3, down(3)), "refused", "`etcd-monitor ctl member remove m3`"},
		{"defragmenting the only member", Defragment{}, healthy(1), "refused", "--allow-outage"},
		{"outside the hours", Defragment{Hours: night}, healthy(3), "refused", "--hours=''"},
		{"during another defragmentation", CompactHistory{}, healthy(3, defragmenting(2)), "refused: member m2 is being defragmented: wait until", ""},
		{"compacting under slow watchers", CompactHistory{}, healthy(3, slowWatcher), "refused", "--ignore-watchers"},
	} {
		p := c.do.Plan(c.facts)
		if !strings.HasPrefix(in(p), c.plan) || !strings.Contains(strings.Join(p.Advice, "\n"), c.advice) {
			t.Errorf("%s: %s, with the advice %q", c.name, in(p), p.Advice)
		}
	}
}

// fullDisk is a cluster whose members have no space for the copy of a defragmentation.
type fullDisk struct{ clusterClient }

func (fullDisk) defragment(context.Context, cluster.ID) error {
	return errors.New("write /var/lib/etcd/member/snap/db.tmp.1: no space left on device")
}

func TestDefragmentErrorExplainsFullDisk(t *testing.T) {
	f := healthy(3)
	err := defragment(t.Context(), fullDisk{}, &f, &Step{Member: "m2"})
	for _, want := range []string{"The disk of m2 has no space for a copy of its data, up to 240.0 MiB", "delete member/snap/db.tmp.* now"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in %v", want, err)
		}
	}
}

// onThisHost makes a member the local one, with that much space on its disk.
func onThisHost(member string, freeMiB, partialCopies int64) change {
	return func(f *Facts) {
		f.LocalFree = cluster.Known(freeMiB << 20)
		f.Local = &host.Member{
			Settings: host.NewSettings([]host.Word{{Text: "--name=" + member}}, nil),
			Data:     host.Data{Path: host.Path{OnHost: "/data"}, PartialCopies: partialCopies},
		}
	}
}

func TestPlanIsRefusedIfTheLocalCopyDoesNotFit(t *testing.T) {
	for name, c := range map[string]struct {
		do      Operation
		facts   Facts
		refusal string
	}{
		"too little":          {do: Defragment{}, facts: healthy(3, onThisHost("m2", 210, 0)), refusal: "overrule this with --ignore-disk-space"},
		"after a failure":     {do: Defragment{}, facts: healthy(3, onThisHost("m2", 0, 1<<20)), refusal: "find /data/member/snap/ -name 'db.tmp.*'"},
		"overruled":           {do: Defragment{IgnoreDiskSpace: true}, facts: healthy(3, onThisHost("m2", 210, 0))},
		"enough":              {do: Defragment{}, facts: healthy(3, onThisHost("m2", 250, 0))},
		"another member":      {do: Defragment{Members: []string{"m3"}}, facts: healthy(3, onThisHost("m2", 0, 0))},
		"of another cluster":  {do: Defragment{}, facts: healthy(3, onThisHost("other", 0, 0))},
		"before a compaction": {do: RepairNoSpace{}, facts: healthy(3, full, onThisHost("m2", 0, 0))},
	} {
		p := c.do.Plan(c.facts)
		if refusals := strings.Join(p.Refusals, "; "); !strings.Contains(refusals, c.refusal) || p.Allowed() != (c.refusal == "") {
			t.Errorf("%s: %s", name, in(p))
		}
	}
}

func (s *scripted) updateSizes(context.Context) error { return s.act("update sizes") }

// TestRoomForTheCopyIsMeasuredAtTheStep: a member reports what a compaction has freed only after a few commits.
func TestRoomForTheCopyIsMeasuredAtTheStep(t *testing.T) {
	for inUseMiB, fits := range map[int64]bool{10: true, 100: false} {
		simulated.Run(t, func(t *testing.T) {
			s := &scripted{facts: healthy(3, full, onThisHost("m2", 50, 0))}
			s.before = func(string) error {
				if len(s.did) == 2 {
					s.facts.Member(2).Status.DBInUse = cluster.Known(inUseMiB << 20)
				}
				return nil
			}

			o := Defragment{Members: []string{"m2"}}
			r := runner{client: s, timeouts: DefaultTimeouts}
			result, err := r.run(t.Context(), o, o.Plan(s.facts))
			if slices.Contains(s.did, "defragment 2") != fits || (err == nil) != fits || result.Took > 5 {
				t.Errorf("with %d MiB in use: calls %q in %v s, and %v", inUseMiB, s.did, result.Took, err)
			}
		})
	}
}

func TestRepairNoSpaceNeedsNoMetrics(t *testing.T) {
	p := RepairNoSpace{}.Plan(healthy(3, full, small, func(f *Facts) { clear(f.Digests) }))
	if !p.Allowed() {
		t.Error(in(p))
	}
}

func TestEveryDefragmentationCautionsAgainstAnUnsafeRelease(t *testing.T) {
	unsafe := func(f *Facts) { f.Member(2).Status.Version = "3.5.4" }
	for _, o := range []Operation{Defragment{}, RepairNoSpace{}} {
		if advice := strings.Join(o.Plan(healthy(3, full, unsafe)).Advice, "\n"); !strings.Contains(advice, "m2 runs etcd 3.5.4") {
			t.Errorf("%s advises %q", o.Name(), advice)
		}
	}
}
