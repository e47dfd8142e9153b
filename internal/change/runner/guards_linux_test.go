package runner

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
)

func prepareM1(m *machine) step.Step { return m.restore().prepare[1] }
func retire(m *machine) step.Step    { return m.restore().retire }

func part(n int) func(*machine) step.Step { return func(m *machine) step.Step { return m.part(n) } }

func TestStepsRefuseOnlyAnotherMembersMachine(t *testing.T) {
	type placement struct {
		data, copy  uint64
		addresses   []int
		refusal     string // the member whose machine it is, or "" if the step must run
		confirmable bool
	}
	notOfM1 := []placement{
		{data: 2, addresses: []int{2}, refusal: "m2"},
		{data: 3, refusal: "m3"},                            // behind NAT
		{addresses: []int{3}, refusal: "m3"},                // without data
		{data: 2, addresses: []int{1, 2, 3}, refusal: "m2"}, // a shared host, but the directory of another
		{data: 1, addresses: []int{1}},
		{data: 1, addresses: []int{1, 2, 3}},
		{data: 1, addresses: []int{9}}, // The data was carried to a new machine.
	}
	clone := placement{data: 1, addresses: []int{2}, refusal: "m2", confirmable: true}
	ofM1 := []placement{
		{data: 1, addresses: []int{1}, refusal: "m1"},
		{data: 1, addresses: []int{2}, refusal: "m1", confirmable: true},
		{addresses: []int{1}, refusal: "m1", confirmable: true},
		{data: 2, addresses: []int{1}},
		{addresses: []int{1, 2, 3}},
		{},
	}
	forRestore := []placement{
		{data: 2, addresses: []int{2}, refusal: "m2"},
		{data: 4, addresses: []int{4}, refusal: "m4"},
		{data: 3, refusal: "m3", confirmable: true},
		{addresses: []int{3}, refusal: "m3", confirmable: true},
		{data: 2, addresses: []int{1, 2, 3}, refusal: "m2", confirmable: true},
		{data: 1, addresses: []int{1}},
		{data: 1, addresses: []int{2}},
		{data: 2, addresses: []int{1}},
		{data: 4, addresses: []int{1}},
		{data: 9},
		{addresses: []int{1, 2}},
		{},
	}

	plain := []platform.Name{platform.Systemd, platform.Kubeadm, platform.Compose, platform.Pod, ""}
	rancher := []platform.Name{platform.K3s, platform.RKE2}
	for name, c := range map[string]struct {
		step       func(*machine) step.Step
		platforms  []platform.Name
		placements []placement
	}{
		"prepare":     {step: prepareM1, platforms: plain, placements: forRestore},
		"retire":      {step: retire, platforms: plain[:1], placements: []placement{{data: 2, addresses: []int{2}, refusal: "m2", confirmable: true}, {data: 2}, {data: 4, addresses: []int{2}}}},
		"found":       {step: (*machine).found, platforms: plain, placements: append(slices.Clip(notOfM1), clone)},
		"from a copy": {step: (*machine).foundFromCopy, platforms: plain[:1], placements: []placement{{data: 2, copy: 2, refusal: "m2"}, {copy: 1}, {copy: 1, data: 9, addresses: []int{1}}}},
		"repair":      {step: (*machine).repair, platforms: plain[:1], placements: notOfM1},
		"empty":       {step: (*machine).empty, platforms: plain, placements: ofM1},
		"reset":       {step: part(2), platforms: rancher, placements: append(slices.Clip(notOfM1), clone)},
		"rejoin":      {step: part(3), platforms: rancher, placements: ofM1},
		"OpenShift":   {step: part(1), platforms: []platform.Name{platform.OpenShift}, placements: notOfM1},
	} {
		for _, on := range c.platforms {
			for _, p := range c.placements {
				t.Run(fmt.Sprintf("%s on %q %v", name, on, p), func(t *testing.T) {
					onMachine(t, on, func(m *machine) {
						m.addresses = p.addresses
						m.writeData(m.etcdDir, p.data)
						m.writeData("copy", p.copy)

						if p.refusal != "" {
							refusal := m.refuses(c.step(m), "looks like the machine of "+p.refusal)
							if refusal.says("confirm it") != p.confirmable {
								m.t.Fatal(refusal)
							}
							if !p.confirmable {
								return
							}
							m.confirm(refusal)
						}

						if r := m.do(c.step(m)); !r.changed {
							m.t.Error(r)
						}
					})
				})
			}
		}
	}
}

func TestConfirmationFitsOneMachineAndOnePlan(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.writeData(m.etcdDir, 1)
		m.addresses = []int{2}
		m.confirm(m.refuses(m.empty(), "or a copy of it"))

		m.addresses = []int{3}
		m.refuses(m.empty(), "confirm it")

		m.addresses, m.site.PlanID = []int{2}, "2"
		m.refuses(m.empty(), "confirm it")
	})
}

// The old machine still maps its own name to a loopback address, although that name now belongs to the new one.
func TestMachineThatGaveUpItsNameCanBeRetired(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		s := m.restore(func(r *snapshot.Restore) {
			r.Members, r.Listed = r.Members[:1], r.Listed[:1]
			r.Members[0].PeerURLs, r.Listed[0].PeerURLs = []string{"http://own-name:2380"}, []string{"http://own-name:2380"}
		}).retire
		m.is(1)
		m.start()

		refusal := m.refuses(s, "the machine of m1")
		m.confirm(refusal)
		if m.do(s); refusal.says("run the step for") || m.database != nil {
			m.t.Error(refusal)
		}
	})
}

// Behind NAT, or after a rollback of the virtual machine, only the data shows that it is a clone.
func TestEarlierCopyOfTheSurvivorNeedsConfirmation(t *testing.T) {
	for _, name := range []platform.Name{platform.Systemd, platform.Kubeadm} {
		onMachine(t, name, func(m *machine) {
			m.is(1)
			m.write(m.etcdDir+"/member/wal/"+firstLog, logOf(1, seenIndex-1))

			m.confirm(m.refuses(m.found(), "ends at raft entry 49, and the plan has seen entry 50"))
			m.do(m.found())
		})
	}
}

func TestStepsStopNoMemberOfAWorkingMajority(t *testing.T) {
	const goesOn, asks, refuses = "", "QUORUM_IS_LOST=1", "the cluster has a quorum"
	type standings = map[int]look.Standing
	idle := func(id int) look.Standing { return look.Standing{ID: cluster.ID(id)} }
	led := func(id int) look.Standing { return look.Standing{ID: cluster.ID(id), HasLeader: true} }

	withPeer := func(m *machine) step.Step { s := m.empty(); s.Quorum.Peers = []string{clientURL(9)}; return s }
	alsoAsPeer := func(m *machine) step.Step { s := m.found(); s.Quorum.Peers = []string{clientURL(2)}; return s }
	remote := func(m *machine) step.Step {
		s := m.part(1)
		s.Quorum.Idle, s.Needs, s.Commands, s.Attempts = 2, nil, []string{"replace all"}, nil
		for i := range s.Quorum.Members {
			s.Quorum.Members[i].Counts, s.Quorum.Members[i].Node = true, fmt.Sprint("node", i+1)
		}
		return s
	}
	swap := func(m *machine) step.Step {
		plan := m.restore(func(r *snapshot.Restore) { r.Quorum = quorum() })
		m.do(plan.prepare[1])
		return plan.swap
	}
	ownReset := func(m *machine) step.Step { s := m.part(2); s.Quorum.Survivor = 1; return s }

	for name, c := range map[string]struct {
		on      platform.Name
		step    func(*machine) step.Step
		member  int
		running bool
		said    standings
		answers map[string]string
		want    string
	}{
		"it has no leader":               {step: (*machine).empty, member: 2, running: true, said: standings{2: idle(2)}, want: goesOn},
		"it has a leader":                {step: (*machine).empty, member: 2, running: true, said: standings{2: led(2)}, want: refuses},
		"another has a leader":           {step: (*machine).empty, member: 2, running: true, said: standings{2: idle(2), 3: led(3)}, want: refuses},
		"it does not answer":             {step: (*machine).empty, member: 2, running: true, said: standings{3: idle(3)}, want: asks},
		"another answers for it":         {step: (*machine).empty, member: 2, running: true, said: standings{2: idle(9)}, want: asks},
		"a learner recalls a leader":     {step: (*machine).empty, member: 2, running: true, said: standings{2: {ID: 2, HasLeader: true, IsLearner: true}}, want: goesOn},
		"a peer in the settings":         {step: withPeer, member: 2, running: true, said: standings{2: idle(2), 9: led(9)}, want: asks},
		"it is stopped":                  {step: (*machine).empty, member: 2, said: standings{1: led(1)}, want: goesOn},
		"it is stopped, others lead":     {step: (*machine).empty, member: 2, said: standings{1: led(1), 3: led(3)}, want: asks},
		"another has joined already":     {step: (*machine).empty, member: 2, said: standings{1: led(1), 3: led(joinedID)}, want: goesOn},
		"it is stopped before a restore": {step: swap, member: 1, said: standings{2: led(2), 3: led(3)}, want: asks},
		"the others are restored":        {step: swap, member: 1, said: standings{2: led(restoredID)}, want: goesOn},
		"k3s has its quorum again":       {on: platform.K3s, step: part(3), member: 2, said: standings{1: led(1), 3: led(3)}, want: asks},
		"its unit runs on other data":    {step: (*machine).empty, member: 2, answers: map[string]string{"systemctl show -p ActiveState etcd": "ActiveState=active"}, want: asks},
		"the survivor is stopped":        {step: (*machine).found, member: 1, want: goesOn},
		"a second cluster":               {step: (*machine).found, member: 1, said: standings{2: led(2)}, want: refuses},
		"it is in the settings too":      {step: alsoAsPeer, member: 1, said: standings{2: led(2)}, want: refuses},
		"a second cluster of k3s":        {on: platform.K3s, step: ownReset, member: 1, said: standings{2: led(2)}, want: refuses},
		"k3s rejoins the survivor":       {on: platform.K3s, step: part(3), member: 2, said: standings{1: led(1)}, want: goesOn},

		"a majority has no leader":  {on: platform.KOps, step: remote, said: standings{1: idle(1), 2: idle(2)}, want: goesOn},
		"one of three has none":     {on: platform.KOps, step: remote, said: standings{1: idle(1)}, want: asks},
		"one of three has a leader": {on: platform.KOps, step: remote, said: standings{1: idle(1), 2: led(2)}, want: refuses},
		"the other is stopped here": {on: platform.RKE1, step: remote, member: 2, said: standings{1: idle(1)}, want: goesOn},
		"only one is stopped here":  {on: platform.RKE1, step: remote, member: 2, want: asks},
		"Talos has stopped one":     {on: platform.Talos, step: remote, said: standings{1: idle(1)}, answers: map[string]string{"talosctl -n node3 service etcd": "STATE    Failed\n"}, want: goesOn},
		"Talos sees no leader":      {on: platform.Talos, step: remote, said: standings{3: idle(3)}, answers: map[string]string{"talosctl -n node1 etcd status": "node1  0000000000000001  etcdserver: no leader"}, want: goesOn},
		"Talos prepared it once":    {on: platform.Talos, step: remote, said: standings{1: idle(1)}, answers: map[string]string{"talosctl -n node3 service etcd": "STATE  Running\nEVENTS [Preparing]"}, want: asks},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, cmp.Or(c.on, platform.Systemd), func(m *machine) {
				if m.is(c.member); c.running {
					m.start()
				}
				m.answers = c.answers
				maps.Copy(m.standings, c.said)

				s := c.step(m)
				if c.want != goesOn {
					refusal := m.refuses(s, c.want)
					m.options.Values[quorumIsLost] = "1"
					if refusal.says("a quorum again") { // What was confirmed without evidence does not overrule it.
						m.confirm(m.refuses(s, c.want))
					}
				}
				if c.want == refuses {
					m.refuses(s, refuses)
				} else {
					m.do(s)
				}
			})
		})
	}
}

func TestStepsCheckBeforeTheyStopEtcd(t *testing.T) {
	stopped := func(m *machine) { m.stop() }
	for name, c := range map[string]struct {
		on      platform.Name
		step    func(*machine) step.Step
		spoil   func(*machine)
		refusal string
	}{
		"no backup":       {step: prepareM1, spoil: func(m *machine) { must(m.t, os.Remove(m.path("b.db"))) }, refusal: "Copy it from the machine"},
		"another backup":  {step: prepareM1, spoil: func(m *machine) { m.write("b.db", "newer"); m.write("b.db.kept.~1~", "") }, refusal: "b.db.kept.~2~"},
		"no room":         {step: func(m *machine) step.Step { s := prepareM1(m); s.Backup.Size = 1 << 50; return s }, spoil: stopped, refusal: "bytes are needed"},
		"no systemctl":    {step: (*machine).found, spoil: func(m *machine) { m.broken = "systemctl" }, refusal: "systemctl was not found"},
		"no service":      {on: platform.Compose, step: (*machine).found, spoil: func(m *machine) { clear(m.options.Values) }, refusal: "SERVICE=..."},
		"stopped by hand": {on: platform.Pod, step: prepareM1, spoil: func(*machine) {}, refusal: "Do this by hand, and repeat the step: Stop its pod"},
		"other files":     {step: (*machine).repair, spoil: func(m *machine) { m.write(m.etcdDir+"/member/wal/"+firstLog, logOf(1, 51)) }, refusal: "not the files"},
		"a separate log": {step: (*machine).found, refusal: "move its --wal-dir", spoil: func(m *machine) {
			m.define("etcd", m.etcdDir, 1).Site.WALDir = m.path("wal")
			m.write("wal/"+firstLog, "")
		}},
		"a separate log, by diagnose": {refusal: "move its --wal-dir", spoil: func(m *machine) {
			m.define("etcd", m.etcdDir, 1).Site.WALDir = m.path("wal")
			must(m.t, os.Rename(m.etcdDir+"/member/wal", m.path("wal")))
		}, step: func(m *machine) step.Step { s := m.site.Step(step.Discard); s.Member.IDs = oldIDs; return s }},
		"its disk is not mounted": {step: prepareM1, refusal: "/data is in /etc/fstab, but is not mounted", spoil: func(m *machine) {
			m.define("etcd", m.etcdDir, 1).Data.NotMounted = "/data"
		}},
		"another step at once": {step: (*machine).found, refusal: "another step is working", spoil: func(m *machine) {
			dir, err := os.Open(m.etcdDir)
			must(m.t, err)
			m.t.Cleanup(func() { must(m.t, dir.Close()) })
			tryLock(dir)
		}},
		"another backup for k3s": {on: platform.K3s, spoil: stopped, refusal: "Only the server that resets", step: func(m *machine) step.Step {
			return *platform.OwnRestore(m.site, platform.Guards{Backup: step.Backup{File: m.path("b.db"), SHA256: "other"}}).Parts[0].Step
		}},
		"no room for k3s": {on: platform.K3s, spoil: stopped, refusal: "bytes are needed", step: func(m *machine) step.Step {
			return *platform.OwnRestore(m.site, platform.Guards{Backup: step.Backup{File: m.path("b.db"), Size: 1 << 50}}).Parts[1].Step
		}},
		"a working k3s": {
			on: platform.K3s, refusal: "this is a working server", step: func(m *machine) step.Step { return m.site.Step(step.ReplaceServer) },
			spoil: func(m *machine) {
				m.define("k3s", m.etcdDir, 1).Connection.Endpoint = clientURL(1)
				m.standings[1] = look.Standing{ID: 1, HasLeader: true}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, cmp.Or(c.on, platform.Systemd), func(m *machine) {
				m.is(1)
				m.boot()
				m.standings[1] = look.Standing{ID: 1}

				c.spoil(m)
				if r := m.refuses(c.step(m), c.refusal); !r.says("has changed nothing") {
					m.t.Error(r)
				}
			})
		})
	}
}

func TestMachineThatGotTwoMembersStepsTakesEitherAgain(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		plan := m.restore()
		m.do(plan.prepare[1])
		if r := m.try(plan.prepare[2]); r.ok || !r.says("the steps of two members") {
			m.t.Fatal(r)
		}

		m.refuses(plan.swap, "no restored data is waiting")
		m.do(plan.prepare[2], plan.swap)
		if last := m.ran[len(m.ran)-2]; last != "restore m2" {
			m.t.Error(m.ran)
		}
	})
}

func TestStepOfAnotherPlanNamesTheEarlierOne(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.do(m.restore().prepare[1])
		m.site.PlanID = "2"
		m.refuses(m.restore().swap, "This machine has followed the plan 1, and this step is of the plan 2")
		if r := m.do(m.restore().prepare[1]); !r.says("has followed the plan 1") {
			m.t.Error(r)
		}
	})
}

func TestDeclinedReplacementSaysHowToStartTheMember(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		s := m.site.Step(step.Discard)
		s.Member.IDs, s.Commands = []step.ID{2}, []string{"etcd-monitor ctl member replace m2 m2"}
		m.is(2)
		m.start()
		m.options.Confirm = func(context.Context) bool { return false }

		if r := m.try(s); r.ok || !r.says(m.site.Start()[0]) || ownerOfData(m.etcdDir) != 2 {
			m.t.Error(r)
		}
	})
}

func TestDiscardLeavesDataThatTheReportHasNotSeen(t *testing.T) {
	for name, c := range map[string]struct {
		seen    []step.ID
		data    int
		running bool
		refusal string
	}{
		"its data":             {seen: []step.ID{2}, data: 2},
		"no data":              {seen: []step.ID{2}},
		"unreadable data":      {data: 9},
		"it has joined since":  {seen: []step.ID{2}, data: joinedID, refusal: "not the data of member 2"},
		"another member":       {data: 3, refusal: "the data of another member"},
		"it has started since": {seen: []step.ID{2}, data: 2, running: true, refusal: "etcd is running here"},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, platform.Systemd, func(m *machine) {
				m.site.PlanID = ""
				s := m.site.Step(step.Discard)
				s.Member.IDs, s.WasStopped, s.Commands = c.seen, true, []string{"etcd-monitor ctl member replace m2 m2"}
				s.Machines.Others = []step.Member{{IDs: []step.ID{3}}}
				if m.is(c.data); c.running {
					m.start()
				}

				if c.refusal != "" {
					m.refuses(s, c.refusal)
					return
				}

				m.refuses(s, "add --yes")
				m.options.Confirm = func(context.Context) bool { return false }
				if r := m.try(s); r.ok || !r.says("has changed nothing") || ownerOfData(m.etcdDir) != step.ID(c.data) {
					m.t.Fatal(r)
				}
				m.options.Confirm = func(context.Context) bool { return true }

				m.broken = "ctl" // The others have no quorum.
				for _, m.options.DryRun = range []bool{true, false} {
					if r := m.try(s); r.ok || ownerOfData(m.etcdDir) != step.ID(c.data) {
						m.t.Fatal(r)
					}
				}
				m.broken = ""
				if m.do(s); exists(m.etcdDir+"/member") || m.ran[len(m.ran)-1] != "ctl member replace m2 m2 --yes" {
					m.t.Error(m.ran, m.state())
				}
			})
		})
	}
}

func TestRehearsalRefusesTheMachinesOfTheRunningCluster(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		s := m.restore(func(r *snapshot.Restore) {
			r.Members = r.Members[:1]
			r.Members[0].PeerURLs = []string{peerURL(9)}
			r.Target = &snapshot.Target{Members: listed(1, 2, 3)}
		}).prepare[1]

		m.is(1)
		m.refuses(s, "looks like the machine of m1")

		m.addresses = []int{1, 9} // The rehearsal is to run on the same host.
		m.start()
		m.refuses(s, "the cluster that this plan leaves alone")

		m.stop()
		m.addresses = []int{9} // The rehearsal has a copy of the disk.
		m.do(s)
	})
}
