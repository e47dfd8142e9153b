package hosttest

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	addressOfB, addressOfC = "192.0.2.11", "192.0.2.12"
	secondAddress          = "192.0.2.20" // of this host

	addNodeA = "member add node-a --peer-urls=https://" + Address + ":2380 --yes"
)

// TestPrintedStepsMakeMemberServeFromEachStanding stops a member, changes how it stands to the member list, and
// follows the steps that diagnose prints on its host.
func TestPrintedStepsMakeMemberServeFromEachStanding(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, c := range map[string]struct {
		given func(*member)
		cause check.ID
	}{
		"the same": {given: func(*member) {}, cause: check.MemberStopped},
		"moved":    {given: (*member).move, cause: check.PeerURLChanged},
		"removed":  {given: (*member).remove, cause: check.MemberRemoved},
		"added again": {cause: check.MemberRemoved, given: func(m *member) {
			m.remove()
			m.atPeer(addNodeA)
		}},
		"added again by a command that holds the lock": {cause: check.MemberRemoved, given: func(m *member) {
			m.remove()
			m.wipe()
			m.startAdding(m.ctlAt(addressOfB) + addNodeA + " --promote")
			m.start() // With its old settings, it takes its former ID.
			etcdtest.Eventually(m.t, time.Minute, "it ends as removed", m.ended)
			m.expect(m.ctlAt(addressOfB)+"member remove node-a --yes", 1, "interrupt the operation")
		}},
		"never joined": {cause: check.MemberStopped, given: func(m *member) {
			m.remove()
			m.wipe()
			m.atPeer(addNodeA)
		}},
		"never added": {cause: check.MemberStopped, given: func(m *member) {
			m.remove()
			m.wipe()
		}},
		"a copy": {cause: check.WrongIdentity, given: func(m *member) {
			m.remove()
			m.wipe()
			m.Run("cp -a /run/b/member " + dataDir + "; chown -R etcd:etcd " + dataDir)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := withRemotePeers(t)
			m.stop()
			c.given(m)

			var d diagnosis
			etcdtest.Eventually(t, time.Minute, "the others have a quorum", func() bool { d = m.diagnose(); return d.Health == "degraded" })
			if !strings.Contains(d.String(), " "+string(c.cause)+": ") {
				t.Fatalf("want %s in: %s", c.cause, d)
			}

			m.followReport(d)
			etcdtest.Eventually(t, time.Minute, "it serves as a voting member", func() bool {
				value, _ := m.Try(m.client(5*time.Second) + "get key")
				return value == "key\nvalue\n"
			})
			if list := m.atPeer("member list"); strings.Count(list, ", started, ") != 3 || strings.Contains(list, "true") {
				t.Errorf("want three voting members:\n%s", list)
			}
		})
	}
}

// withRemotePeers returns a member that serves, and whose two peers use the same ports in another network namespace.
func withRemotePeers(t *testing.T) *member {
	m := usual(t, variables)
	for _, name := range []string{"server", "peer"} {
		m.issue(m.ca, name, etcdtest.Cert{Hosts: []string{"127.0.0.1", Address, secondAddress, addressOfB, addressOfC}})
	}
	m.set("initial-cluster", "node-a=https://"+Address+":2380,b=https://"+addressOfB+":2380,c=https://"+addressOfC+":2380")
	m.set("heartbeat-interval", "")
	m.set("election-timeout", "")
	m.write()
	m.installSystemctl()

	m.Run(`ln -s /usr/local/sbin/etcd /run/elsewhere; ip netns add peers
		ip link add lan type veth peer name eth0 netns peers; ip link set lan up; ip route add 192.0.2.0/24 dev lan src ` + Address + `
		ip -n peers link set lo up; ip -n peers link set eth0 up`)
	for name, address := range map[string]string{"b": addressOfB, "c": addressOfC} {
		command := "ip netns exec peers /run/elsewhere --name=" + name + " --data-dir=/run/" + name + " --initial-cluster=" + m.get("initial-cluster")
		for _, s := range m.settings {
			switch {
			case strings.HasSuffix(s.name, "-file"):
				command += " --" + s.name + "=" + s.value
			case strings.HasSuffix(s.name, "-client-urls"):
				command += " --" + s.name + "=https://" + address + ":2379"
			case strings.HasSuffix(s.name, "-peer-urls"):
				command += " --" + s.name + "=https://" + address + ":2380"
			}
		}
		m.Run("ip -n peers address add " + address + "/24 dev eth0; " + command + " >>/run/background.log 2>&1 &")
	}

	m.comesUp()
	m.atPeer("endpoint health --cluster")
	return m
}

func (m *member) ctlAt(address string) string {
	return strings.Replace(m.client(10*time.Second), Address, address, 1)
}

// atPeer repeats a ctl command until it succeeds: etcd rejects changes of the membership for a while after a start.
func (m *member) atPeer(words string) (output string) {
	m.t.Helper()
	etcdtest.Eventually(m.t, time.Minute, words, func() bool {
		var code int
		output, code = m.Try(m.ctlAt(addressOfB) + words)
		return code == 0
	})
	return output
}

func (m *member) remove() { m.atPeer("member remove node-a --yes") }
func (m *member) wipe()   { m.Run("rm -r " + dataDir + "/member " + Journal) }

func (m *member) move() {
	m.Run("ip address add " + secondAddress + "/32 dev lo")
	for _, flag := range []string{"listen-peer-urls", "initial-advertise-peer-urls", "initial-cluster"} {
		m.set(flag, strings.Replace(m.get(flag), Address, secondAddress, 1))
	}
	m.write()
}

// startAdding starts a command that adds a member, and returns what it has printed when it waits for that member.
func (m *member) startAdding(command string) string {
	m.t.Helper()
	m.Write("/run/adding", "")
	m.Run("sh -c " + display.ShellQuote(command) + " >/run/adding 2>&1 &")
	etcdtest.Eventually(m.t, time.Minute, "it waits", func() bool { return strings.Contains(m.Read("/run/adding"), "waiting for you") })
	return m.Read("/run/adding")
}

var printedVariable = regexp.MustCompile("ETCD_(\\w+)=['\"]?([^\\s`'\"]+)")

// setAsPrinted changes the variables to which a text gives values.
func (m *member) setAsPrinted(text string) {
	for _, match := range printedVariable.FindAllStringSubmatch(text, -1) {
		m.set(strings.ToLower(strings.ReplaceAll(match[1], "_", "-")), match[2])
	}
	m.write()
}

// followReport carries out the steps for all faults in order. There is no terminal, so --yes confirms them.
func (m *member) followReport(d diagnosis) {
	m.t.Helper()
	var faults []check.Finding
	for _, f := range d.Findings {
		if f.Severity != cluster.Info && f.ID.Check().Subject != check.Versions {
			faults = append(faults, f)
		}
	}

	_, notAdding := m.Try("test -e /run/adding")
	for _, step := range check.Plan(faults) {
		m.t.Log(step.Text)
		if notAdding == 0 && strings.HasPrefix(step.Text, "If the command that added it is still waiting") {
			continue
		}

		m.setAsPrinted(step.Text)
		for _, command := range step.Commands {
			command = changeOfMembers.ReplaceAllString(command, "$0 --yes")
			if strings.Contains(command, "--promote") {
				m.setAsPrinted(m.startAdding(command))
			} else {
				m.Run(command)
			}
		}
	}
}

var changeOfMembers = regexp.MustCompile(` member (add|promote|update)`)
