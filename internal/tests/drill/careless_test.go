package drill

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// runnable has one platform for each way to stop and start etcd that a drill can stand in for, and none.
var runnable = []platform.Name{platform.Systemd, "", platform.Kubeadm, platform.Compose}

const tokenPrefix = "etcd-cluster-"

var planID = regexp.MustCompile(`(` + tokenPrefix + `)?\d{8}T\d{6}\.\d{3}Z`)

// reprinted returns the plan with an ID that no machine knows. It keeps the token, from which the plan's
// cluster and member IDs were computed.
func reprinted(plan string) string {
	return planID.ReplaceAllStringFunc(plan, func(id string) string {
		if strings.HasPrefix(id, tokenPrefix) {
			return id
		}
		return id + "-again"
	})
}

// recoverCarelessly pastes the whole plan on each machine, without what is only in words. Unless that was enough, it
// then follows a new print of the plan. It returns the one that has worked.
func (d *disaster) recoverCarelessly(plan string) string {
	machines := d.newMembers(plan)
	d.random.Shuffle(len(machines), func(i, j int) { machines[i], machines[j] = machines[j], machines[i] })

	text := plan
	if len(machines) > 1 { // The only machine is the one that has printed the plan.
		text = d.hindered(plan)
	}
	for _, m := range machines {
		d.paste(m, text)
	}
	if len(machines) == 1 && machines[0].Running() {
		return plan
	}

	plan = reprinted(plan)
	carryOut(d.Site, plan)
	return plan
}

// pasteAgain writes to the recovered cluster. It then pastes the plan and each of its steps for machines
// everywhere, also where etcd was stopped by hand. The write must outlast that, and a restart.
func (d *disaster) pasteAgain(plan string) {
	machines := d.newMembers(plan)
	machines[0].Repeat("ETCDCTL_ENDPOINTS=" + machines[0].ClientURL() + " etcdctl put /afterwards acknowledged")

	for _, m := range machines {
		d.paste(m, plan)
	}
	for _, m := range machines {
		m.Crash()
		for _, step := range Steps(plan) {
			if strings.HasPrefix(step.Text, "On ") {
				d.paste(m, strings.Join(step.Commands, "\n"))
			}
		}
	}

	for _, m := range machines {
		m.Run("systemctl start --no-block etcd")
	}
	d.stillWorks(machines)
}

// stillWorks requires that all members serve, and have the write of [disaster.pasteAgain].
func (d *disaster) stillWorks(machines []*Machine) {
	d.AwaitRecovery(len(machines))
	for _, m := range machines {
		d.RequireOutput(m.Repeat("ETCDCTL_ENDPOINTS="+m.ClientURL()+" etcdctl get /afterwards"), "acknowledged")
	}
}

// newMembers returns the machines of the cluster that a plan creates.
func (d *disaster) newMembers(plan string) []*Machine {
	origin := originOf(d.Site, plan)
	return slices.DeleteFunc(d.Machines(), func(m *Machine) bool { return !d.votes(m) && m.Member != origin.Member })
}

// paste runs a text in one shell without set -e, and reports whether its last command has succeeded.
func (d *disaster) paste(m *Machine, text string) bool {
	data := filepath.Join(m.DataDir(), "member")
	before, _ := os.Stat(data) // A lost member has none.
	neverStopped := d.platform == "" && m.Running()

	_, err := m.Start(text).result()
	etcdtest.OK(d.T, d.systemd.kubelet.sync(d.T.Context(), m))

	if after, _ := os.Stat(data); neverStopped && !os.SameFile(before, after) {
		d.T.Fatalf("the data of %s was moved while it ran", m.Name())
	}
	return err == nil
}

var carelessDrills = []Drill{{
	Name:    "the manual's blocks are pasted where systemctl stops another etcd",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1, d := s.Machine(1), &disaster{Site: s}
		m1.Run("etcdctl snapshot save snapshot.db", "mkdir /srv/", "etcdctl member add m2 --learner --peer-urls=http://"+freeport.For(s.T))
		s.Set("m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380,m3=https://10.0.0.3:2380", "m1="+m1.PeerURL())

		for _, block := range blocksThatChangeData(s) {
			if d.paste(m1, "(systemctl() { :; }\n"+block+"\n)") {
				s.T.Errorf("this has succeeded while etcd ran:\n%s", block)
			}
		}
		s.AwaitRecovery(1)
	},
}, {
	Name:    "a script chains the commands of a recovery on a healthy member",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save b.db", "systemctl stop etcd")
		var plan struct{ Steps []Step }
		printed := m1.Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd -w json 2>/dev/null")
		etcdtest.OK(s.T, json.Unmarshal([]byte(printed), &plan))

		var commands []string
		for _, step := range plan.Steps {
			commands = append(commands, step.Commands...)
		}
		chain := strings.Join(commands, " && ")

		m1.Run("systemctl start etcd")
		s.RequireOutput(m1.RunExpectingFailure(chain), "has a quorum")
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl --platform=pod snapshot restore b.db --data-dir=/var/lib/etcd | sh"), "in use")
		s.AwaitRecovery(1)

		s.RequireOutput(m1.Run("systemctl stop etcd", chain), "The step has succeeded", `"Count" : 101`)
		s.AwaitRecovery(1)
	},
}, {
	Name: "the quorum has come back before a recovery is pasted",
	Run: func(s *Site) {
		s.Machine(2).Crash()
		s.Machine(3).Crash()
		plan := s.Machine(1).Run("etcd-monitor ctl repair quorum")
		s.Machine(2).Run("systemctl start etcd")
		s.Machine(3).Run("systemctl start etcd")
		s.AwaitRecovery(3)

		s.RequireOutput(s.Machine(2).RunExpectingFailure(plan), "has a quorum")
		s.AwaitRecovery(3)

		s.Machine(1).Run("systemctl stop etcd")
		s.Machine(2).Repeat("etcdctl put later value")
		own := plan[strings.Index(plan, "On m1, restore the member"):]
		s.RequireOutput(s.Machine(1).RunExpectingFailure("# "+own), "has a quorum")
	},
}}

var changesData = regexp.MustCompile(`\b(mv|rm|etcdutl defrag) [^\n]*/var/lib/etcd\b`)

func blocksThatChangeData(s *Site) (found []string) {
	files, err := filepath.Glob(filepath.Join(filepath.Dir(tasksFile), "runbooks", "*.md"))
	etcdtest.OK(s.T, err)

	for _, file := range append(files, tasksFile) {
		page, err := os.ReadFile(file)
		etcdtest.OK(s.T, err)
		for _, section := range sections(string(page)) {
			for _, commands := range section.blocks {
				if block := strings.Join(commands, "\n"); changesData.MatchString(block) {
					found = append(found, block)
				}
			}
		}
	}

	if len(found) < 2 {
		s.T.Fatalf("the blocks were not found: %q", found)
	}
	return found
}
