package hosttest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// startPair starts the member and a peer with a certificate of its own. Neither has a CA file.
func (m *member) startPair(peerFlags string) {
	const initial = "node-a=https://" + Address + ":2380,b=https://" + Address + ":3380"
	m.set("initial-cluster", initial)
	m.set("heartbeat-interval", "")
	m.set("election-timeout", "")
	m.write()

	m.Run("ln -s /usr/local/sbin/etcd /run/elsewhere")
	m.background("/run/elsewhere --name=b --data-dir=/run/b --peer-auto-tls --initial-cluster="+initial+
		" --{listen,advertise}-client-urls=https://"+Address+":3379 --{listen,initial-advertise}-peer-urls=https://"+Address+":3380 "+peerFlags, "3380")
	m.start()
	m.awaitUnverified()
}

func (m *member) awaitUnverified() {
	etcdtest.Eventually(m.t, time.Minute, "etcd serves", func() bool {
		_, code := m.Try("etcd-monitor ctl --insecure-skip-tls-verify --endpoints=" + secured + " endpoint health --cluster")
		return code == 0
	})
}

// bothWork is the finding for a pair of members that are both known to work.
const bothWork = "[no_fault_tolerance]"

// awaitReport waits for a report that contains want, and checks the other texts as expect does. On a busy
// machine, a short diagnosis can end before its handshakes.
func (m *member) awaitReport(flags, want string, texts ...string) {
	m.t.Helper()
	etcdtest.Eventually(m.t, time.Minute, "the report contains "+want, func() bool {
		return strings.Contains(m.Run(diagnose+flags+" | tee /run/report"), want)
	})
	m.expect("cat /run/report", 0, texts...)
}

func withAutoTLS(t *testing.T) *member {
	m := usual(t, variables)
	m.settings = slices.DeleteFunc(m.settings, func(s setting) bool { return tlsKey.MatchString(s.name) })
	m.set("auto-tls", "true")
	m.set("peer-auto-tls", "true")
	return m
}

func TestPeersAreVerifiedWithSystemCAs(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withAutoTLS(t)
	m.set("auto-tls", "")
	m.set("cert-file", pki+"server.crt")
	m.set("key-file", pki+"server.key")
	m.Run("mkdir -p /etc/ssl/certs; mv " + pki + "ca.crt /etc/ssl/certs/ca-certificates.crt")
	m.startPair("--cert-file=" + pki + "peer.crt --key-file=" + pki + "peer.key")

	m.awaitReport("", bothWork, "!unknown authority", "!not verified")
	m.expect("etcd-monitor ctl --local endpoint health --cluster", 0)
}

func TestPeersWithAutoTLSAreReachedOnlyWithoutPassword(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withAutoTLS(t)
	m.startPair("--auto-tls")
	m.awaitReport("", bothWork, "!unknown authority", "not verified")
	m.expect("etcd-monitor ctl --local --insecure-skip-tls-verify endpoint health --cluster", 0)

	m.Write("/run/password", "secret")
	m.awaitReport(" --discover-members --username=ann --password-file=/run/password", "unknown authority", "!not verified", "!Set --cacert")

	// The steps for a missing login ask for root's password.
	clients, err := buildtest.RunScript(t.Context(), "etcd-versions.sh", "--clients", "3.6")
	etcdtest.OK(t, err)
	m.place(clients+"/etcdctl", "/run/etcdctl")
	m.Run("chmod +x /run/etcdctl; (export ETCDCTL_ENDPOINTS=" + secured + " ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_COMMAND_TIMEOUT=1m; " +
		"/run/etcdctl user add root:secret; /run/etcdctl auth enable)")
	m.awaitReport("", "ETCDCTL_USER=root", "ETCDCTL_CACERT", "!INSECURE", "!--insecure-skip-tls-verify")
}

func TestPrintedStepsRenewAutoTLSCertificates(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := withAutoTLS(t)
	m.write()
	m.start()
	m.awaitUnverified()
	m.installSystemctl()

	// The first certificates are valid for a year, and the warning begins 400 days ahead.
	m.set("self-signed-cert-validity", "2")
	m.write()
	const early = diagnose + " --threshold.certificate-warning-seconds=9600h"
	steps := map[string]bool{}
	etcdtest.Eventually(t, time.Minute, "each of the two certificates has a step", func() bool {
		for _, f := range m.findingsOf(early) {
			if f.ID == check.CertificateExpiring {
				steps[strings.Join(f.Steps[0].Commands, "\n")] = true
			}
		}
		return len(steps) == 2
	})

	for step := range steps {
		m.Run(step)
		m.awaitUnverified()
	}
	for _, side := range []string{"client", "peer"} {
		m.Run("openssl x509 -checkend $((9600 * 3600)) -in " + dataDir + "/fixtures/" + side + "/cert.pem")
	}
}

func (m *member) findingsOf(command string) []check.Finding {
	out, _ := m.Try(command + " --format=json 2>/dev/null")
	var all struct{ Clusters []diagnosis }
	etcdtest.OK(m.t, json.Unmarshal([]byte(out), &all))
	return all.Clusters[0].Findings
}
