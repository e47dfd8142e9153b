package runner

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func TestEmptiedMachineCannotFoundACluster(t *testing.T) {
	const first = "# ETCD_INITIAL_CLUSTER_STATE=new\n"
	for name, c := range map[string]struct {
		on         platform.Name
		state      string // as etcd gets it; "" if no setting has it
		line, want string // the second line of its file, before and after
		isPresumed bool
		isBlocked  bool
	}{
		"a variable":           {state: "new", line: `ETCD_INITIAL_CLUSTER_STATE="new"`, want: `ETCD_INITIAL_CLUSTER_STATE="existing"`},
		"a flag":               {state: "new", line: `  --name=new --initial-cluster-state new \`, want: `  --name=new --initial-cluster-state existing \`},
		"a key":                {state: "new", line: "initial-cluster-state: 'new'\r", want: "initial-cluster-state: 'existing'\r"},
		"a key in JSON":        {state: "new", line: `"initial-cluster-state": "new",`, want: `"initial-cluster-state": "existing",`},
		"it has joined":        {state: "existing", line: "anything", want: "anything"},
		"etcd's default":       {line: "ETCD_INITIAL_CLUSTER=a", want: "ETCD_INITIAL_CLUSTER_STATE=existing\nETCD_INITIAL_CLUSTER=a"},
		"the default of flags": {line: "--initial-cluster=a", want: "--initial-cluster=a", isBlocked: true},
		"another variable":     {state: "new", line: "STATE=new", want: "STATE=new", isBlocked: true},
		"a wrapper":            {state: "existing", isPresumed: true, isBlocked: true},
		"Compose":              {on: platform.Compose, isBlocked: true},
		"a parked pod":         {on: platform.Kubeadm},
	} {
		t.Run(name, func(t *testing.T) {
			if c.on == "" {
				c.on = platform.Systemd
			}
			onMachine(t, c.on, func(m *machine) {
				m.is(2)
				m.write("settings", first+c.line)

				setting := host.Word{Text: "--initial-cluster=a", Origin: host.Origin{File: m.path("settings"), Line: 2}}
				if c.state != "" {
					setting.Text = "--initial-cluster-state=" + c.state
				}
				defined := m.define("etcd", m.etcdDir, 2)
				defined.Settings = host.NewSettings([]host.Word{{Text: "--data-dir=" + m.etcdDir}, setting}, nil)
				defined.Settings.Presumed = c.isPresumed

				said := m.do(m.empty())
				isBlocked := m.read(m.etcdDir+"/member") == blockerText
				if m.read("settings") != first+c.want || isBlocked != c.isBlocked || said.says("Remove ") != c.isBlocked {
					m.t.Errorf("the settings are %q, and it has %v", m.read("settings"), said)
				}
			})
		})
	}
}

func TestRestoreThatFailsAfterTheMoveLeavesNoEmptyMember(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		all := stories()["postponed restore"].begin(m)

		m.broken = "restore"
		if r := m.try(all[0]); r.ok || m.read(m.etcdDir+"/member") != blockerText {
			m.t.Fatal(r, m.state())
		}

		m.broken = ""
		m.do(all...)
		if ownerOfData(m.etcdDir) != restoredID || strings.Count(m.state(), "/member ") != 2 {
			m.t.Error(m.state())
		}
	})
}

func TestReplacementOfDiagnoseLetsABlockedMachineStart(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.is(2)
		m.do(m.empty())

		m.site.PlanID = ""
		if m.do(m.site.Step(step.Discard)); exists(m.etcdDir + "/member") {
			m.t.Error(m.state())
		}
	})
}

// After a power cut between two changes, etcd may have created empty data with the survivor's ID.
func TestRepeatPrefersTheRestoredDataToEmptyData(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.is(1)
		r := m.newRun(m.found(), &strings.Builder{})
		must(m.t, r.queue())
		moves := slices.IndexFunc(r.changes, func(c change) bool { return strings.HasPrefix(c.what, "move ") })
		for _, c := range r.changes[:moves+1] {
			must(m.t, c.do())
		}
		r.release()

		m.write(m.etcdDir+"/member/wal/"+firstLog, logOf(1, 3))
		if said := m.do(m.found()); said.says("- restore") || ownerOfData(m.etcdDir) != restoredID {
			m.t.Error(said)
		}
	})
}
