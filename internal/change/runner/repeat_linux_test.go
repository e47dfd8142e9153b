package runner

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
)

// story is what a plan does on the machine of one member, whose etcd runs without a leader at first.
type story struct {
	platforms []platform.Name
	member    int
	steps     func(*machine) []step.Step
	owner     step.ID // of the data in the end
	runs      bool
}

func steps(builders ...func(*machine) step.Step) func(*machine) []step.Step {
	return func(m *machine) (all []step.Step) {
		for _, build := range builders {
			all = append(all, build(m))
		}
		return all
	}
}

func restoreM1(m *machine) []step.Step {
	plan := m.restore()
	return []step.Step{plan.prepare[1], plan.swap, plan.start}
}

func stories() map[string]story {
	commanded := []platform.Name{platform.Systemd, platform.Kubeadm, platform.Compose}
	rancher := []platform.Name{platform.K3s, platform.RKE2}

	fromCopy := func(m *machine) step.Step { m.writeData("copy", 1); return m.foundFromCopy() }
	fromOldData := func(m *machine) step.Step {
		m.writeData(m.etcdDir+"/member/copy", 1)
		s := m.found()
		s.Survivor.Source = m.etcdDir + "/member/copy/member"
		return s
	}
	repaired := func(m *machine) step.Step { s := m.found(); s.Replay = m.repair().Replay; return s }
	postponed := func(m *machine) []step.Step {
		all := restoreM1(m)
		m.do(all[0])
		must(m.t, os.RemoveAll(m.etcdDir+"/member.restoring"))
		return all[1:]
	}

	return map[string]story{
		"restore":                 {platforms: commanded, member: 1, steps: restoreM1, owner: restoredID, runs: true},
		"postponed restore":       {platforms: commanded[:1], member: 1, steps: postponed, owner: restoredID, runs: true},
		"empty":                   {platforms: commanded, member: 2, steps: steps((*machine).empty)},
		"found":                   {platforms: commanded, member: 1, steps: steps((*machine).found), owner: restoredID, runs: true},
		"found from a copy":       {platforms: commanded[:1], member: 1, steps: steps(fromCopy), owner: restoredID, runs: true},
		"found from within":       {platforms: commanded[:1], member: 1, steps: steps(fromOldData), owner: restoredID, runs: true},
		"found from damaged data": {platforms: commanded[:1], member: 1, steps: steps(repaired), owner: restoredID, runs: true},
		"repair":                  {platforms: commanded, member: 1, steps: steps((*machine).repair), owner: 1, runs: true},
		"reset":                   {platforms: rancher, member: 1, steps: steps(part(1), part(2)), owner: 1, runs: true},
		"rejoin":                  {platforms: rancher, member: 2, steps: steps(part(1), part(3)), owner: joinedID, runs: true},
	}
}

func eachStory(t *testing.T, test func(t *testing.T, s story, on platform.Name)) {
	for name, s := range stories() {
		for _, on := range s.platforms {
			t.Run(fmt.Sprint(name, " on ", on), func(t *testing.T) { test(t, s, on) })
		}
	}
}

func (s story) begin(m *machine) []step.Step {
	m.is(s.member)
	m.boot()
	m.standings[s.member] = look.Standing{ID: cluster.ID(s.member)}
	return s.steps(m)
}

// requireEnd checks the machine after all steps of the story.
func (s story) requireEnd(m *machine, context string) {
	m.t.Helper()
	time.Sleep(time.Minute) // Simulated, for the kubelet.

	state := m.state()
	isClean := !strings.Contains(state, "member.") && !strings.Contains(state, ".part")
	isKept := m.keeps(step.ID(s.member), m.etcdDir) || isRancher(m.site) && s.member == 1 // k3s keeps the data that it resets.
	arePodsBack := !platform.IsStaticPod(m.site) || exists(m.path("manifests/kube-apiserver.yaml"))

	if ownerOfData(m.etcdDir) != s.owner || (m.database != nil) != s.runs || !isClean || !isKept || !arePodsBack {
		m.t.Fatalf("%s: the data is that of %v, etcd runs: %t\n%s", context, ownerOfData(m.etcdDir), m.database != nil, state)
	}
}

func TestRepeatedStepsSayWhatIsTrue(t *testing.T) {
	eachStory(t, func(t *testing.T, s story, on platform.Name) {
		onMachine(t, on, func(m *machine) {
			all := s.begin(m)
			for _, one := range all {
				m.options.DryRun = true
				if r := m.do(one); r.changed || !r.says("the step will:\n  - ") {
					m.t.Fatalf("the dry run of %s has %v", one.Do, r)
				}
				m.options.DryRun = false
				m.do(one)
			}
			s.requireEnd(m, "at first")

			for _, one := range all {
				if r := m.do(one); r.changed || !r.says("already done") {
					m.t.Errorf("the repeat of %s has %v", one.Do, r)
				}
			}

			// Somebody puts the old data back.
			if exists(m.etcdDir + "/member") {
				must(m.t, os.Rename(m.etcdDir+"/member", m.path("new")))
			}
			m.writeData(m.etcdDir, uint64(s.member))
			for _, one := range all {
				if r := m.try(one); r.ok && !r.changed {
					m.t.Errorf("with the old data, %s has %v", one.Do, r)
				}
			}
		})
	})
}

func TestKilledStepsAreFinishedByTheirRepeat(t *testing.T) {
	eachStory(t, func(t *testing.T, s story, on platform.Name) {
		for after, isKilled := 1, true; isKilled; after++ {
			onMachine(t, on, func(m *machine) {
				isKilled = false
				for _, one := range s.begin(m) {
					r := m.newRun(one, &strings.Builder{})
					must(m.t, r.queue())
					isKilled = isKilled || after < len(r.changes)

					for _, c := range r.changes[:min(after, len(r.changes))] {
						must(m.t, c.do())
					}
					r.release()
					m.do(one)
				}
				s.requireEnd(m, fmt.Sprint("killed after change ", after))
			})
		}
	})
}

func TestFinishedStepLeavesStoppedMemberAlone(t *testing.T) {
	for _, name := range []string{"found", "repair", "rejoin"} {
		s := stories()[name]
		onMachine(t, s.platforms[0], func(m *machine) {
			all := s.begin(m)
			m.do(all...)
			m.stop()
			m.refuses(all[len(all)-1], "etcd is not serving")
		})
	}
}

func TestStartThatEndsIsNotDone(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		all := restoreM1(m)
		m.do(all[:2]...)

		m.etcdDir, m.answers["systemctl show -p ActiveState etcd"] = m.path("elsewhere"), "ActiveState=failed"
		if r := m.try(all[2]); r.ok || !r.says("etcd has ended") {
			m.t.Error(r)
		}
	})
}

// Resuming would cut off what etcd has written since.
func TestInterruptedRepairIsNotResumedOnceEtcdHasRun(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.is(1)
		r := m.newRun(m.repair(), &strings.Builder{})
		must(m.t, r.queue())
		last := slices.IndexFunc(r.changes, func(c change) bool { return strings.HasPrefix(c.what, "rewrite the end") })
		for _, c := range r.changes[:last+1] {
			must(m.t, c.do())
		}
		r.release()

		log := m.etcdDir + "/member/wal/" + firstLog
		m.write(log, m.read(log)+"later writes")
		m.refuses(m.repair(), "not the files")
	})
}

func TestParkingKeepsAFileOfTheSameName(t *testing.T) {
	onMachine(t, platform.Kubeadm, func(m *machine) {
		m.boot()
		m.write("parked/etcd.yaml", "the operator's own")

		m.do(m.site.Step(step.Stop), m.site.Step(step.Stop))
		if m.read("parked/etcd.yaml") != pod || m.read("parked/etcd.yaml.~1~") != "the operator's own" || m.database != nil {
			m.t.Error(m.state())
		}
	})
}

func TestStopWaitsOnlyForItsOwnPod(t *testing.T) {
	for uid, isStatic := range map[string]bool{"5f0c1d": true, "5f0c-1d77": false} {
		onMachine(t, platform.Kubeadm, func(m *machine) {
			m.answers["crictl ps -q --name ^etcd$"], m.answers["crictl inspect c1"] = "c1\n", `"io.kubernetes.pod.uid": "`+uid+`"`
			if r := m.try(m.site.Step(step.Stop)); r.ok == isStatic || r.says("has not stopped") != isStatic {
				m.t.Error(uid, r)
			}
		})
	}
}
