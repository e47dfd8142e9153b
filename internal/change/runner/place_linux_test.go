package runner

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func TestStepsUseTheDirectoryThatEtcdWillUse(t *testing.T) {
	const planned = "m1.etcd"
	wrapped := func(m *host.Member) { m.Settings.Presumed = true }
	runIn := func(m *machine, dir string) {
		m.etcdDir, m.standings[2] = m.path(dir), look.Standing{ID: 2}
		m.is(2)
		m.start()
	}

	for name, c := range map[string]struct {
		planned  string
		given    bool
		platform platform.Name
		setUp    func(*machine)
		want     string // the directory that the step works on, after a confirmation if it refuses
		refusal  string
		unit     string // the one that it stops
		onlyOwn  bool   // The case needs a step that is for one member.
	}{
		"its settings":       {setUp: func(m *machine) { m.define("etcd", "real", 2); m.writeData("real", 2) }, want: "real"},
		"a space":            {setUp: func(m *machine) { m.define("etcd", "it's real", 0); m.writeData("it's real", 2) }, want: "it's real"},
		"a rebuilt machine":  {setUp: func(m *machine) { m.define("etcd", "real", 0) }, want: "real", onlyOwn: true},
		"an earlier restore": {setUp: func(m *machine) { m.define("etcd", "real", 2); m.writeData("real", 9) }, want: "real"},
		"copies": {want: "real", setUp: func(m *machine) {
			m.define("etcd", "real", 2)
			for _, dir := range []string{"real", planned, "m2.etcd", "real.old.abcd"} {
				m.writeData(dir, 2)
			}
		}},
		"another unit": {want: "real", unit: "etcd-shop", setUp: func(m *machine) {
			m.define("etcd", "m2.etcd", 0)
			m.writeData("m2.etcd", 9)
			m.define("etcd-shop", "real", 2)
			m.writeData("real", 2)
		}},
		"a leftover unit": {want: "real", setUp: func(m *machine) {
			m.define("etcd-old", "old", 2).Wanted = false
			m.writeData("old", 2)
			m.define("etcd", "real", 2)
			m.writeData("real", 2)
		}},
		"a leftover unit that the plan names": {want: "real", unit: "etcd3", setUp: func(m *machine) {
			m.define("etcd", "old", 2).Wanted = false
			m.define("etcd3", "real", 2).Process = &host.Process{}
			m.writeData("real", 2)
		}},
		"a process beside an idle unit": {want: "real", setUp: func(m *machine) { m.define("etcd", "old", 2); runIn(m, "real") }},
		"given, beside an idle unit":    {given: true, want: planned, setUp: func(m *machine) { m.define("etcd", "old", 2); runIn(m, planned) }},
		"another cluster's unit": {
			setUp: func(m *machine) { m.define("etcd", "m2.etcd", 9); m.writeData("m2.etcd", 9) }, want: "m2.etcd", refusal: "may be another cluster's",
		},
		"the host's etcd beside a container": {
			platform: platform.Compose, planned: "volume", setUp: func(m *machine) { m.define("etcd", "real", 2); m.writeData("volume", 2) }, want: "volume",
		},

		"a wrapper":              {setUp: func(m *machine) { wrapped(m.define("etcd", "real", 0)); m.writeData("real", 2) }, want: "real"},
		"a wrapper, and no data": {planned: "etcd", setUp: func(m *machine) { wrapped(m.define("etcd", "inner", 0)) }, want: "etcd", onlyOwn: true},
		"a wrapper, and a copy": {setUp: func(m *machine) {
			wrapped(m.define("etcd", "copy", 0))
			m.writeData("copy", 2)
			m.writeData(planned, 2)
		}, want: planned},
		"only a process":           {setUp: func(m *machine) { runIn(m, "real") }, want: "real"},
		"its name":                 {setUp: func(m *machine) { m.writeData("m2.etcd", 2) }, want: "m2.etcd"},
		"its name, and no data":    {setUp: func(*machine) {}, want: "m2.etcd", onlyOwn: true},
		"a namesake":               {setUp: func(m *machine) { m.writeData("m2.etcd", 9) }, want: "m2.etcd", refusal: "may be another cluster's", onlyOwn: true},
		"the name that all share":  {planned: "default.etcd", setUp: func(*machine) {}, want: "default.etcd", onlyOwn: true},
		"given":                    {given: true, setUp: func(m *machine) { m.writeData("m2.etcd", 2); m.writeData(planned, 2) }, want: planned},
		"given, and its settings":  {given: true, setUp: func(m *machine) { m.define("etcd", planned, 2); m.writeData(planned, 2) }, want: planned},
		"given, against a wrapper": {given: true, setUp: func(m *machine) { wrapped(m.define("etcd", "real", 0)); m.writeData(planned, 2) }, want: planned},
		"given, by a link": {given: true, want: planned, setUp: func(m *machine) {
			m.writeData(planned, 2)
			must(m.t, os.Symlink(planned, m.path("link")))
			m.define("etcd", "link", 2)
		}},
		"given, against its settings": {
			given: true, setUp: func(m *machine) { m.define("etcd", "real", 2); m.writeData("real", 2); m.writeData(planned, 2) },
			want: planned, refusal: "That is known from --data-dir (etcd.service:7)",
		},
	} {
		for _, isRestore := range []bool{true, false} {
			if c.onlyOwn && !isRestore {
				continue
			}

			t.Run(fmt.Sprint(name, " ", isRestore), func(t *testing.T) {
				onMachine(t, cmp.Or(c.platform, platform.Systemd), func(m *machine) {
					m.addresses, m.site.DataDir = []int{2}, m.path(cmp.Or(c.planned, planned))
					if c.given {
						m.site = platform.Site{Name: m.site.Name, DataDir: m.site.DataDir, PlanID: "1"}
					}
					c.setUp(m)

					steps, wantOwner := []step.Step{m.empty()}, step.ID(0)
					if isRestore {
						plan := m.restore(func(r *snapshot.Restore) { r.Members[2].Name = "default" })
						steps, wantOwner = []step.Step{plan.prepare[2], plan.swap}, restoredID
					}
					if c.refusal != "" {
						m.confirm(m.refuses(steps[0], c.refusal))
					}

					owners := func() map[string]step.ID {
						all := map[string]step.ID{}
						for _, dir := range []string{"real", "it's real", "old", "copy", "inner", "volume", "etcd", planned, "m2.etcd", "default.etcd"} {
							all[dir] = ownerOfData(m.path(dir))
						}
						return all
					}
					want := owners()
					want[c.want] = wantOwner

					last := m.do(steps...)
					if got := owners(); fmt.Sprint(got) != fmt.Sprint(want) {
						m.t.Errorf("the directories hold %v, want %v\n%v", got, want, last)
					}
					if stop := "systemctl stop " + cmp.Or(c.unit, "etcd"); c.platform == "" && !slices.Contains(m.ran, stop) {
						m.t.Errorf("want %q among %q", stop, m.ran)
					}
				})
			})
		}
	}
}

// The package has installed a unit, but the operator runs etcd in another way.
func TestRestoreByHandIgnoresAnUnusedUnit(t *testing.T) {
	onMachine(t, "", func(m *machine) {
		m.define("etcd", "unused", 2).Wanted = false
		m.is(2)

		plan := m.restore()
		if m.do(plan.prepare[2], plan.swap, plan.start); ownerOfData(m.etcdDir) != restoredID || exists(m.path("unused")) {
			m.t.Error(m.state())
		}
	})
}

func TestDirectoryOfAProcessIsRememberedWhileItIsStoppedByHand(t *testing.T) {
	for _, hasUnusedUnit := range []bool{false, true} {
		onMachine(t, "", func(m *machine) {
			if hasUnusedUnit {
				m.define("etcd", "unused", 2).Wanted = false
			}
			m.etcdDir = m.path("real")
			m.is(2)
			m.start()

			plan := m.restore()
			if r := m.try(plan.prepare[2]); r.ok || !r.says("Do this by hand") {
				m.t.Fatal(r)
			}
			m.stop()

			m.refuses(plan.swap, "no restored data is waiting")
			if m.do(plan.prepare[2], plan.swap, plan.start); ownerOfData(m.etcdDir) != restoredID {
				m.t.Error(m.state())
			}
		})
	}
}

// A backup is tried out beside the cluster that it came from, whose member has the same name.
func TestRestoreAtAnotherAddressSparesTheOriginal(t *testing.T) {
	onMachine(t, "", func(m *machine) {
		m.define("etcd", m.etcdDir, 1)
		m.is(1)
		m.start()

		m.site.DataDir = m.path("trial")
		plan := m.restore(func(r *snapshot.Restore) {
			r.Members = r.Members[:1]
			r.Members[0].PeerURLs = []string{"http://192.0.2.1:22380"}
		})
		if m.do(plan.prepare[1], plan.swap); ownerOfData(m.path("trial")) != restoredID || ownerOfData(m.etcdDir) != 1 {
			m.t.Error(m.state())
		}
	})
}

func TestStartNeedsTheRestoredDataWhereEtcdLooks(t *testing.T) {
	move := func(m *machine) { must(m.t, os.Rename(m.etcdDir, m.path("new"))) }
	point := func(m *machine) { m.defined = nil; m.define("etcd", "new", 2) }
	hide := func(m *machine) { m.defined = nil } // as a parked manifest is

	for name, c := range map[string]struct {
		changes []func(*machine)
		refusal string
	}{
		"moved, with its setting": {changes: []func(*machine){move, point}},
		"only moved":              {changes: []func(*machine){move}, refusal: "would start without any"},
		"moved, and now hidden":   {changes: []func(*machine){move, hide}, refusal: "would start without any"},
		"only the setting":        {changes: []func(*machine){point}, refusal: "DATA_DIR_IS_RIGHT="},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, platform.Systemd, func(m *machine) {
				m.define("etcd", m.etcdDir, 2)
				plan := m.restore()
				m.refuses(plan.swap, "no restored data is waiting")
				m.do(plan.prepare[2])
				m.refuses(plan.start, "were not done")
				m.do(plan.swap)

				for _, change := range c.changes {
					change(m)
				}
				if c.refusal != "" {
					m.refuses(plan.start, c.refusal)
					return
				}
				m.etcdDir = m.path("new")
				m.do(plan.start)
			})
		})
	}
}
