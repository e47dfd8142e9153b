package runner

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// scripts returns the steps in the script files of a plan, which the machine then runs as such.
func (m *machine) scripts(plan ...step.Entry) (all []step.Step) {
	m.options.ScriptFile = filepath.Join(m.t.TempDir(), "script.sh")
	for _, file := range step.ScriptFiles("1", plan, step.Script{}) {
		s, err := step.Parse(regexp.MustCompile(`'(\{.*\})'`).FindStringSubmatch(file.Content)[1])
		must(m.t, err)
		all = append(all, s)
	}
	return all
}

func TestTalosScriptsEraseOnlyOnceAndAfterTheCopy(t *testing.T) {
	onMachine(t, platform.Talos, func(m *machine) {
		backup := step.Backup{File: m.path("b.db")}
		all := m.scripts(platform.OwnRestore(m.site, platform.Guards{Backup: backup}))
		download, erase := all[0], all[1]
		m.t.Chdir(m.root)

		m.refuses(download, "script.sh SERVICE=etcd NODE=...")
		m.options.Values["NODE"] = "192.0.2.1,it's"
		m.refuses(erase, "Step 1.1 has not succeeded on this machine")

		m.broken = "talosctl -n 192.0.2.1,it's cp"
		if r := m.do(download); !r.says("Continuing without a copy") || !r.says("names: 1.2-this-machine.sh") {
			m.t.Error(r)
		}
		m.do(erase)
		m.refuses(erase, "has already succeeded on this machine")

		m.options.Yes = true
		if m.do(erase); !strings.HasPrefix(m.ran[len(m.ran)-2], "talosctl -n 192.0.2.1,it's reset") {
			m.t.Error(m.ran)
		}
	})
}

func TestTalosErasesNothingWithoutAnIntactCopy(t *testing.T) {
	onMachine(t, platform.Talos, func(m *machine) {
		m.t.Chdir(m.root)
		m.options.Values["NODE"] = "192.0.2.1"
		m.write("db", "an earlier download")
		m.refuses(m.part(2), "no intact copy")

		if m.do(m.part(1)); exists("db") || !strings.Contains(m.state(), "/db.old.") {
			m.t.Error(m.state())
		}
	})
}

func TestK3sScriptsKeepTheirOrder(t *testing.T) {
	onMachine(t, platform.K3s, func(m *machine) {
		all := m.scripts(platform.OwnRestore(m.site, platform.Guards{}))
		m.is(1)
		m.refuses(all[1], "Step 1.1 has not succeeded")
		m.do(all[0])

		// After a failed reset, this server has the only data.
		m.broken = "k3s server"
		if r := m.try(all[1]); r.ok {
			m.t.Fatal(r)
		}
		m.refuses(all[2], "Step 1.2 has not succeeded")
	})
}

// A mistaken attempt at the survivor's part must not make this server look like the survivor's.
func TestRefusedScriptNamesTheRightOneAndBlocksNoOther(t *testing.T) {
	onMachine(t, platform.K3s, func(m *machine) {
		all := m.scripts(platform.OwnRecovery(m.site, platform.Guards{Roles: roles(), OldIDs: oldIDs}))
		m.is(2)

		m.do(all[0])
		m.refuses(all[1], "run the step for the other servers here. [1.3-the-other-servers.sh]")
		m.do(all[2])
	})
}

func TestResetFollowsTheServersOwnDirectory(t *testing.T) {
	onMachine(t, platform.K3s, func(m *machine) {
		m.etcdDir = m.path("own/server/db/etcd")
		m.define("k3s", m.etcdDir, 1)
		m.is(1)

		if m.do(m.part(2)); !strings.HasSuffix(m.ran[0], " --data-dir="+m.path("own")) {
			m.t.Error(m.ran)
		}
	})
}

func TestOnlyAStoppedFormerMemberNeedsNoYes(t *testing.T) {
	for data, needsYes := range map[uint64]bool{4: false, 9: true} {
		onMachine(t, platform.Systemd, func(m *machine) {
			s := m.scripts(step.Entry{Step: new(retire(m))})[0]
			if m.writeData(m.etcdDir, data); needsYes {
				m.refuses(s, "script.sh SERVICE=etcd --yes")
				m.options.Yes = true
			}
			m.do(s)
		})
	}
}

func TestFormerMemberDoesNotReturnAtBoot(t *testing.T) {
	for name, c := range map[string]struct {
		data                      uint64
		yes, isPrepared, disables bool
	}{
		"a former member":            {data: 4, disables: true},
		"unknown data":               {data: 9},
		"unknown data, confirmed":    {data: 9, yes: true, disables: true},
		"it is about to be restored": {data: 1, yes: true, isPrepared: true},
	} {
		onMachine(t, platform.Systemd, func(m *machine) {
			m.writeData(m.etcdDir, c.data)
			m.answers["systemctl show -p UnitFileState etcd"], m.options.Yes = "UnitFileState=enabled", c.yes
			if c.isPrepared {
				m.do(prepareM1(m))
			}

			r := m.do(retire(m))
			if slices.Contains(m.ran, "systemctl disable etcd") != c.disables || r.says("by hand") == c.disables ||
				r.says("systemctl enable etcd") != c.disables {
				m.t.Error(name, r)
			}
		})
	}
}

func TestYesAndValuesReachCtlOnlyWhereTheyBelong(t *testing.T) {
	onMachine(t, platform.Systemd, func(m *machine) {
		m.options.Yes, m.options.Values["NAME"], m.options.Values["URL"] = true, "a b", "http://a:1"
		m.do(step.Step{Do: step.Run, Commands: []string{
			"etcd-monitor ctl get NAME", "etcd-monitor ctl member add NAME --peer-urls=URL --promote", "etcd-monitor ctl member add NAME --peer-urls=http://b:1",
		}})

		want := []string{"ctl get NAME", "ctl member add a b --peer-urls=http://a:1 --promote --yes", "ctl member add NAME --peer-urls=http://b:1 --yes"}
		if !slices.Equal(m.ran, want) {
			m.t.Errorf("%q", m.ran)
		}
	})
}

func TestScriptFindsTheOperatorsFilesAndPrograms(t *testing.T) {
	own, shared, work := t.TempDir(), t.TempDir(), t.TempDir()
	must(t, os.Chmod(shared, 0o777))
	t.Setenv("PATH", "/first")
	t.Setenv("TALOSCONFIG", "")
	t.Chdir("/")

	must(t, enterShell(&step.Script{Dir: work, Path: []string{shared, own}, Env: []string{"TALOSCONFIG=a=b"}}, shared+"/1.sh"))
	path := os.Getenv("PATH")
	if !isSameFile(".", work) || os.Getenv("TALOSCONFIG") != "a=b" || !strings.HasPrefix(path, "/first:") ||
		!strings.Contains(path, own) || strings.Contains(path, shared) {
		t.Error(path)
	}
}
