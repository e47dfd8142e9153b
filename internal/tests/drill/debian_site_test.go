package drill

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/tests/hosttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// debianDataDir is the data directory that Debian's unit sets.
const debianDataDir = "/var/lib/etcd/default"

// debianSite has a machine with a real systemd for each member, and one for the operator.
type debianSite struct {
	t       *testing.T
	desk    *debianHost // has etcd-monitor, and no unit
	members []*debianHost
}

// debianHost is a machine of a site. That of a member has no etcd-monitor.
type debianHost struct {
	*hosttest.Machine

	t                      *testing.T
	name, address, dataDir string
}

// installDebianEtcd does what the package does on installation. It also collects the only programs that a step gets.
const installDebianEtcd = `cd /opt/admin/files
mv /usr/local/sbin/etcd /usr/bin; mv etcdctl etcdutl /usr/local/bin; rm -f /usr/{local/,}{s,}bin/etcd-monitor
mv etcd.service /lib/systemd/system; mv etcd /etc/default
install -d -o etcd -g etcd -m 700 /var/lib/etcd; systemctl enable etcd
mkdir /opt/bare; cp /bin/sh /bin/systemctl /usr/bin/etcd /opt/bare`

// newDebianSite installs the unit and the settings of Debian's etcd-server, with the given release, on the members m1,
// m2 and so on. It starts none of them.
func newDebianSite(t *testing.T, release string, members int) *debianSite {
	packages, err := buildtest.RunScript(t.Context(), "debian.sh")
	if err != nil {
		t.Skipf("*** NOT TESTED: %v ***", err)
	}
	clients, err := buildtest.RunScript(t.Context(), "etcd-versions.sh", "--clients", release)
	etcdtest.OK(t, err)

	monitor, etcd := buildtest.Program(t, buildtest.Exporter), hosttest.Etcd(t, release)
	var machines []*hosttest.Machine
	for range 1 + members {
		machines = append(machines, hosttest.WithSystemd(t, monitor, etcd))
	}

	addresses := hosttest.Connect(machines...)
	s := &debianSite{t: t, desk: &debianHost{Machine: machines[0], t: t, name: "desk"}}
	for i := 1; i <= members; i++ {
		h := &debianHost{Machine: machines[i], t: t, name: fmt.Sprint("m", i), address: addresses[i], dataDir: debianDataDir}
		h.receive("/opt/admin/files", packages+"/opt/etcd-server/.", clients+"/etcdctl", clients+"/etcdutl")
		h.Run("hostname " + h.name + "\n" + installDebianEtcd)
		s.members = append(s.members, h)
	}
	return s
}

// receive copies files, which are named as the test sees them, into a directory of the machine.
func (h *debianHost) receive(dir string, files ...string) {
	h.t.Helper()
	h.Run("mkdir -p " + dir)
	if out, err := suite.Command(h.t, "cp", append([]string{"-rLt", h.Path(dir)}, files...)...).CombinedOutput(); err != nil {
		h.t.Fatalf("copy to %s: %v: %s", h.name, err, out)
	}
}

// configure appends settings to the file that the unit reads.
func (h *debianHost) configure(unit string, lines ...string) {
	file := "/etc/default/" + unit
	h.Write(file, h.Read(file)+strings.Join(lines, "\n")+"\n")
}

// keepDataIn creates a data directory, and selects it with the setting, in which %s stands for the directory.
func (h *debianHost) keepDataIn(dir, setting string) {
	h.dataDir = dir
	h.Run("install -d -o etcd -g etcd -m 700 " + display.ShellQuote(dir))
	h.configure("etcd", fmt.Sprintf(setting, dir))
}

// startCluster joins the members with a unit. Its peers use the port after that of its clients.
func (s *debianSite) startCluster(unit string, port int) {
	var peers []string
	for _, h := range s.members {
		peers = append(peers, fmt.Sprintf("%s=http://%s:%d", h.name, h.address, port+1))
	}

	for _, h := range s.members {
		client, peer := fmt.Sprintf("http://%s:%d", h.address, port), fmt.Sprintf("http://%s:%d", h.address, port+1)
		h.configure(unit, "ETCD_INITIAL_CLUSTER="+strings.Join(peers, ","),
			fmt.Sprintf("ETCD_LISTEN_CLIENT_URLS=%s,http://127.0.0.1:%d", client, port), "ETCD_ADVERTISE_CLIENT_URLS="+client,
			"ETCD_LISTEN_PEER_URLS="+peer, "ETCD_INITIAL_ADVERTISE_PEER_URLS="+peer)
		h.Run("systemctl start --no-block " + unit)
	}
	for _, h := range s.members {
		h.etcdctl(fmt.Sprintf("--endpoints=127.0.0.1:%d put key %s", port, unit))
	}
}

// etcdctl repeats a command until it succeeds.
func (h *debianHost) etcdctl(arguments string) (out string) {
	h.t.Helper()
	isServed := false
	defer func() {
		if !isServed {
			h.t.Log(out, h.Run("journalctl -n 10 -u 'etcd*'"))
		}
	}()

	etcdtest.Eventually(h.t, waitTimeout, h.name+" serves "+arguments, func() bool {
		var code int
		out, code = h.Try("/usr/local/bin/etcdctl " + arguments)
		isServed = code == 0
		return isServed
	})
	return out
}

// backUp leaves the backup /opt/admin/b.db on every machine, and then overwrites the key.
func (s *debianSite) backUp() {
	first := s.members[0]
	first.etcdctl("put key saved")
	first.etcdctl("snapshot save /opt/admin/b.db")
	first.etcdctl("put key overwritten")

	for _, h := range append([]*debianHost{s.desk}, s.members[1:]...) {
		h.receive("/opt/admin", first.Path("/opt/admin/b.db"))
	}
}

// plan runs a command with --out on a machine, copies the directory to the members, and returns the scripts in order.
func (s *debianSite) plan(on *debianHost, command string) (scripts []string) {
	on.Run(command + " --out=/opt/admin/plan")
	for _, h := range s.members {
		if h != on {
			h.receive("/opt/admin", on.Path("/opt/admin/plan"))
		}
	}
	return strings.Fields(on.Run("ls /opt/admin/plan/*.sh"))
}

// step runs a script where the system's only programs are sh, systemctl and those of etcd. It expects the exit code and the texts.
func (h *debianHost) step(script string, code int, texts ...string) string {
	h.t.Helper()
	out, got := h.Try("unshare --mount sh -c 'mount --bind /opt/bare /usr/sbin && mount --bind /opt/bare /usr/bin && PATH=/usr/bin exec sh " + script + "'")
	if got != code {
		h.t.Fatalf("%s on %s: exit code %d, want %d:\n%s", script, h.name, got, code, out)
	}

	for _, text := range texts {
		if !strings.Contains(out, text) {
			h.t.Errorf("%s on %s does not say %q:\n%s", script, h.name, text, out)
		}
	}
	return out
}

// refuses is like step, for a script that must fail without a trace. It returns the confirmation that is offered, if any.
func (h *debianHost) refuses(script string, texts ...string) string {
	h.t.Helper()
	const state = `systemctl show -p InvocationID -p ActiveState etcd; find /var/lib/etcd* /srv -printf '%p %i\n' | sort`

	before := h.Run(state)
	out := h.step(script, 1, texts...)
	if after := h.Run(state); after != before {
		h.t.Fatalf("%s has changed %s:\n%s\nbefore:\n%s\nafter:\n%s", script, h.name, out, before, after)
	}
	return regexp.MustCompile(`[A-Z_]+_IS_[A-Z]+=\w+`).FindString(out)
}

// follow runs each script on the machines that its name gives.
func (s *debianSite) follow(scripts []string) {
	s.t.Helper()
	for _, script := range scripts {
		for _, h := range s.members {
			if _, machines, _ := strings.Cut(filepath.Base(script), "-"); machines == h.name+".sh" || machines == "all-members.sh" {
				h.step(script, 0)
			}
		}
	}
}

// restore follows the scripts of a restore, and checks the result.
func (s *debianSite) restore(scripts []string) {
	s.t.Helper()
	last := len(scripts) - 1
	s.follow(scripts[:last])

	s.requireServed("saved")
	s.members[0].step(scripts[last], 0, "The cluster is usable")
}

// requireServed expects that each member serves the value from its own directory, which belongs to etcd.
func (s *debianSite) requireServed(value string) {
	s.t.Helper()
	for _, h := range s.members {
		if got := h.etcdctl("get key --print-value-only"); got != value+"\n" {
			s.t.Errorf("%s serves %q, want %q", h.name, got, value)
		}

		if open := h.Run("ls -l /proc/$(systemctl show --value -p MainPID etcd)/fd"); !strings.Contains(open, h.dataDir+"/member/snap/db") {
			s.t.Errorf("%s does not use %s:\n%s", h.name, h.dataDir, open)
		}
		if foreign := h.Run("find " + display.ShellQuote(h.dataDir) + " ! -user etcd"); foreign != "" {
			s.t.Errorf("on %s, these do not belong to etcd:\n%s", h.name, foreign)
		}
		h.Run("test ! -e /var/lib/etcd/member") // That is where a plan without the unit's settings would restore.
	}
}
