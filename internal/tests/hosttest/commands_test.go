package hosttest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestWritesToDiscoveredMemberRequireLocalFlag(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.comesUp()

	m.expect(diagnose, 0, "Found node-a (kubeadm, "+manifest+")", "with "+pki+"healthcheck-client.crt")
	for _, variables := range []string{`unset "${!ETCD_MONITOR_@}";`, "ETCD_MONITOR_MAX_DB_SIZE_MB=1"} {
		m.expect(variables+" etcd-monitor ctl --command-timeout=1s put a b", 1, "add --local")
	}
	m.expect("etcd-monitor ctl defrag 2>&1 | grep -ciE 'no (etcd|member) ' | grep -x 1", 0)
	m.expect("etcd-monitor benchmark write --ops=10 --dial-timeout=1s", 1, "add --local")
	m.expect("etcd-monitor ctl --local get a --count-only -w fields", 0, `"Count" : 0`)

	m.expect("etcd-monitor ctl --local put a b && etcd-monitor ctl --local get a", 0, "a\nb\n")
	m.expect("etcd-monitor benchmark write --local --ops=10", 0)
	m.expect("etcd-monitor ctl --local --endpoints=localhost:1 get a", 2, "cannot be combined")
	m.expect("etcd-monitor serve --local --endpoints=localhost:1", 2, "cannot be combined")
	m.expect("cd /run/private; etcd-monitor ctl --local snapshot save b.db && etcd-monitor ctl --local snapshot restore b.db", 0,
		`"manifest":"`+manifest+`"`, `!"unit"`, "!systemctl")

	m.Run("etcd-monitor render config --local --storage.path=/run/history.db >/run/monitor.yml; etcd-monitor check config /run/monitor.yml")
	for how, logs := range map[string]string{"": "add --local", "--local": "quorum=true", "--config.file=/run/monitor.yml": "quorum=true"} {
		m.Run(fmt.Sprintf("etcd-monitor serve %s --web.listen-address=127.0.0.1:0 >/run/serve%d.log 2>&1 &", how, len(how)))
		etcdtest.Eventually(t, time.Minute, "serve "+how+" logs "+logs, func() bool {
			log, _ := m.Try(fmt.Sprintf("cat /run/serve%d.log", len(how)))
			return strings.Contains(log, logs)
		})
	}

	m.stop()
	m.set("quota-backend-byte", "1")
	m.write()
	m.start()
	etcdtest.Eventually(t, time.Minute, "etcd ends", m.ended)
	m.expect(`script -qec "etcd-monitor explain" /dev/null`, 0, "reading the log of node-a", "quota-backend-byte")
}

// The other tests raise the latency thresholds, so they would not catch a false report of slowness.
func TestHealthyHostPassesDefaultLatencyThresholds(t *testing.T) {
	suite.Alone(t)
	m := usual(t, staticPod)
	m.DefaultThresholds = true
	m.set("heartbeat-interval", "")
	m.set("election-timeout", "")
	m.write()
	m.comesUp()
	m.expect("env", 0, "!ETCD_MONITOR_")

	d := m.diagnose()
	if len(d.Members) != 1 || d.Members[0].SlowestRead == 0 {
		t.Errorf("no read was measured: %+v", d.Members)
	}
	aboutSpeed := func(f check.Finding) bool {
		subject := f.ID.Check().Subject
		return subject == check.Speed || subject == check.Causes
	}
	if d.Health != "healthy" || slices.ContainsFunc(d.Findings, aboutSpeed) {
		t.Error(d)
	}
}

func TestDiagnosePrefersClusterAtDefaultEndpoint(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.launch("etcd --name=plain --data-dir=/run/plain", "2379")

	m.expect(diagnose, 5, "cluster_not_chosen", "also has member node-a", "etcd (process", "127.0.0.1:2379, which the member needs")
	if all := diagnoseAll(t, m.Machine); len(all) != 1 || all[0].Cluster != "default" {
		t.Errorf("the clusters are %v", all)
	}
}

func TestBadConfigOfServingMemberIsNotCritical(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, l := range []layout{staticPod, variables, configFile} {
		t.Run(string(l), func(t *testing.T) {
			t.Parallel()
			m := usual(t, l)
			m.comesUp()
			m.set("quota-backend-bytes", "8GB")
			m.write()
			m.expect(diagnose, 3, "will fail at its next start", "8GB", "!critical")

			m.set("quota-backend-bytes", "4294967296")
			m.write()
			m.expect(diagnose, 0, "settings_changed", "!critical")
		})
	}
}

func TestDiagnoseReportsSecondClusterOnHost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUp()
	m.Write("/etc/systemd/system/etcd-events.service", "[Service]\nExecStart=/usr/local/sbin/etcd --name=events --data-dir=/var/lib/events \\\n"+
		"  --listen-client-urls=http://127.0.0.1:2383 --advertise-client-urls=http://127.0.0.1:2383 \\\n  --listen-peer-urls=http://192.0.2.99:2382\n")

	m.expect(diagnose, 0, "also has member events")
	m.Run("ln -s ../etcd-events.service /etc/systemd/system/multi-user.target.wants")
	m.expect(diagnose, 4, "default is healthy", "etcd-events is unhealthy", "etcd-events.service:4", "systemctl start --no-block etcd-events")
	m.expect("etcd-monitor ctl --local put a b", 2, "--cluster is required")
	m.expect("etcd-monitor ctl --local --cluster=default put a b", 0)
}

func TestDiagnoseReportsMemberThatDoesNotJoin(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, variables)
	m.comesUp()
	m.stop()

	// It was started once before it was told of the other.
	m.set("initial-cluster", m.get("initial-cluster")+",b=https://127.0.0.2:2380")
	m.write()
	m.comesUp()
	m.expect(diagnose, 0, "it forms a separate cluster, without b", "!critical")

	m.stop()
	m.Run("rm -r " + dataDir + "/member " + Journal)
	m.start()
	etcdtest.Eventually(t, time.Minute, "it listens", func() bool { return strings.Contains(m.Run("ss -ltn"), ":2381 ") })
	if d := m.diagnose(); d.Health != "unhealthy" || !slices.ContainsFunc(d.Findings, func(f check.Finding) bool { return f.ID == check.MemberWaitsForPeers }) {
		t.Error(d)
	}
}
