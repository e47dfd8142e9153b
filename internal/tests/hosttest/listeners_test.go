package hosttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestPeersAreReachedWithAnyMixOfListeners tries each combination of listeners on one of three members. The
// other two serve only TLS and require a client certificate.
func TestPeersAreReachedWithAnyMixOfListeners(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const loopback, plain = "http://127.0.0.1:2379", "http://" + Address + ":2379"

	for name, changes := range map[string][]setting{
		"plain loopback":                  {{"listen-client-urls", secured + "," + loopback}},
		"plain loopback at another port":  {{"listen-client-urls", "http://127.0.0.1:4001,https://0.0.0.0:2379"}},
		"plain loopback, also advertised": {{"listen-client-urls", loopback + "," + secured}, {"advertise-client-urls", loopback + "," + secured}},
		"a Unix socket":                   {{"listen-client-urls", "unix:///run/etcd/socket," + secured}},
		"a port for HTTP": {
			{"listen-client-urls", secured + "," + loopback}, {"listen-client-http-urls", "https://127.0.0.1:2382"}, {"listen-metrics-urls", ""},
		},
		"TLS only between members": {
			{"listen-client-urls", "http://0.0.0.0:2379"},
			{"advertise-client-urls", plain},
			{"cert-file", ""},
			{"key-file", ""},
			{"trusted-ca-file", ""},
			{"client-cert-auth", ""},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := usual(t, variables)
			m.startPeers(strings.Contains(name, "advertised"))
			for _, s := range changes {
				m.set(s.name, s.value)
			}
			m.Run("install -d -o etcd /run/etcd")
			m.startAs(m.withVariables("/etc/etcd.env", m.settings) + asEtcd + "etcd")
			m.awaitPeers()

			m.report().requireOnly(t, "healthy")
			m.expect("etcd-monitor ctl --local get a", 0)
			m.expect("etcd-monitor render config --local --storage.path=/run/history.db >/run/monitor.yml; etcd-monitor check config /run/monitor.yml", 0)

			m.kill("etcd")
			m.awaitPeers()
			m.report().requireOnly(t, "degraded", check.MemberStopped, check.MemberDown, check.NoFaultTolerance)
		})
	}
}

// startPeers starts two members under another name, so that they are not found, as if they ran on other hosts. They
// may also advertise a loopback address at which, from here, nothing listens.
func (m *member) startPeers(advertiseLoopback bool) {
	initial := "node-a=https://" + Address + ":2380,b=https://" + Address + ":3380,c=https://" + Address + ":4380"
	m.set("initial-cluster", initial)
	m.set("heartbeat-interval", "")
	m.set("election-timeout", "")

	m.Run("ln -s /usr/local/sbin/etcd /run/elsewhere")
	for name, port := range map[string]string{"b": "33", "c": "43"} {
		more := ""
		if advertiseLoopback {
			more = "--advertise-client-urls=http://127.0.0.1:" + port + "78,https://" + Address + ":" + port + "79"
		}
		m.startPeer(name, port, more)
	}
}

// startPeer starts a member like this one, whose ports begin with other digits.
func (m *member) startPeer(name, port, more string) {
	etcdtest.Eventually(m.t, time.Minute, "its port is free", func() bool { return !strings.Contains(m.Run("ss -ltn"), ":"+port+"80 ") })

	flags := fmt.Sprintf("--name=%s --data-dir=/run/%[1]s --initial-cluster=%s --client-cert-auth --peer-client-cert-auth", name, m.get("initial-cluster"))
	for _, s := range m.settings {
		if strings.HasSuffix(s.name, "-file") || strings.HasSuffix(s.name, "-urls") && s.name != "listen-metrics-urls" {
			flags += " --" + s.name + "=" + strings.ReplaceAll(s.value, ":23", ":"+port)
		}
	}
	m.background("sh -c 'echo $$ >/run/"+name+".pid; exec /run/elsewhere "+flags+" "+more+"'", port+"80")
}

// awaitPeers waits until both of those members serve linearizable reads.
func (m *member) awaitPeers() {
	for _, port := range []string{"3379", "4379"} {
		read := m.client(10*time.Second) + "get a"
		read = "etcd-monitor ctl --endpoints=https://" + Address + ":" + port + read[strings.Index(read, " --dial-timeout"):]
		etcdtest.Eventually(m.t, time.Minute, "the peer serves", func() bool { _, code := m.Try(read); return code == 0 })
	}
}
