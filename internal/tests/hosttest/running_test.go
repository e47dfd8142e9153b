package hosttest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stories are what may happen to one of three members while it runs. Each begins with a cluster that works.
var stories = map[string]func(*member){
	"nothing but restarts and probes": (*member).onlyOurProbes,
	"a client is rejected":            (*member).rejectsAClient,
	"its peer URL changes":            (*member).changesItsPeerURL,
	"its peers are strangers":         (*member).meetsStrangers,
}

func TestDiagnoseReadsLogOfRunningMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) { story(oneOfThree(t, variables)) })
	}
}

func TestSoakDiagnoseReadsLogOfRunningMember(t *testing.T) {
	suite.Soak(t, "starts a dozen clusters")
	monitor := buildtest.Program(t, buildtest.Exporter)
	binaries := map[string]string{"3.4": etcdtest.Binary(t, "3.4"), "3.5": etcdtest.Binary(t, "3.5"), "3.7": buildtest.Program(t, "go.etcd.io/etcd/server/v3")}
	for version, etcd := range binaries {
		for name, story := range stories {
			t.Run(version+"/"+name, func(t *testing.T) {
				m := install(t, variables, version, monitor, etcd)
				m.startPeers(false)
				m.write()
				m.comesUp()
				story(m)
			})
		}
	}
}

// awaits returns the first diagnosis that is as wanted. etcd logs some errors only every five seconds.
func (m *member) awaits(what string, wanted func(diagnosis) bool) diagnosis {
	m.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		d := m.diagnose()
		if wanted(d) {
			return d
		}
		if time.Now().After(deadline) {
			m.t.Fatalf("%s: %v\n%s", what, d, m.Run("tail -n 15 "+Journal))
		}
	}
}

// calm is a cluster that works, and of whose log nothing is said but that a busy machine has made it slow.
func calm(d diagnosis) bool {
	return d.Health == "healthy" && !slices.ContainsFunc(d.Findings, func(f check.Finding) bool {
		return (f.Source == check.Log || f.Text == d.Caution) && f.ID.Check().Subject != check.Causes
	})
}

func (m *member) onlyOurProbes() {
	m.Run("etcd-monitor serve --local --web.listen-address=127.0.0.1:0 >/dev/null 2>&1 &")
	m.Run("etcd-monitor serve --endpoints=http://127.0.0.1:2379 --web.listen-address=127.0.0.1:0 >/dev/null 2>&1 &")
	m.stop()
	m.comesUp()
	m.Run("kill -KILL $(cat /run/c.pid)")
	m.startPeer("c", "43", "")
	m.awaits("all three work", func(d diagnosis) bool { return d.Health == "healthy" })

	// These lack the CA, and then a certificate.
	for _, flags := range []string{"", " --cacert=" + pki + "ca.crt"} {
		m.Run(diagnose + " --endpoints=https://127.0.0.1:2379" + flags + " >/dev/null 2>&1 &")
	}
	if d := m.awaits("all three work", func(d diagnosis) bool { return d.Health == "healthy" }); !calm(d) {
		m.t.Error(d)
	}
	if log := m.Read(Journal); !strings.Contains(log, "rejected connection") {
		m.t.Errorf("no probe was logged:\n%s", log)
	}
}

func (m *member) stranger(name string) {
	other, err := etcdtest.NewCA(m.t.TempDir(), "other")
	etcdtest.OK(m.t, err)
	m.issue(other, name, etcdtest.Cert{Hosts: []string{Address}})
}

func (m *member) rejectsAClient() {
	m.stranger("stranger")
	client := strings.ReplaceAll(m.client(time.Second), "/run/private/pki/healthcheck-client", pki+"stranger")
	m.Run("touch /run/retry; while [ -e /run/retry ]; do " + client + "get a || sleep 0.2; done >/dev/null 2>&1 &")

	m.awaits("the client is named", func(d diagnosis) bool { return d.Health == "healthy" && d.first().ID == check.CertificateOtherCA })
	etcdtest.Eventually(m.t, time.Minute, "the second line says so", func() bool {
		return strings.Contains(m.Run(diagnose+" | sed -n 2p"), "is rejecting a certificate")
	})

	m.Run("rm /run/retry")
	m.awaits("it has ended", calm)
}

func (m *member) changesItsPeerURL() {
	listed := "the member list has https://" + Address + ":2380"
	restartWith := func(url string) {
		m.stop()
		m.set("listen-peer-urls", url)
		m.set("initial-advertise-peer-urls", url)
		m.write()
		m.start()
	}

	// It goes on working over the connections that it opens itself.
	restartWith("https://" + Address + ":2390")
	m.awaits("it may lose its peers", func(d diagnosis) bool { return d.Health == "degraded" && strings.Contains(d.first().Text, listed) })

	m.Run("kill -STOP $(cat /run/[bc].pid)")
	restartWith("http://" + Address + ":2380")
	d := m.awaits("it waits", func(d diagnosis) bool { return d.first().ID == check.PeerURLChanged && d.Health == "unhealthy" })
	if !strings.Contains(d.first().Text, listed) {
		m.t.Error(d)
	}
}

func (m *member) meetsStrangers() {
	// A certificate of a peer shows its fault only when that connects again.
	m.stranger("odd")
	m.Run("kill -KILL $(cat /run/c.pid)")
	m.startPeer("c", "43", "--peer-cert-file="+pki+"odd.crt --peer-key-file="+pki+"odd.key")
	m.awaits("its peer is rejected", func(d diagnosis) bool { return strings.Contains(d.Caution, "is rejecting a certificate") })

	m.Run("kill -KILL $(cat /run/[bc].pid); mv /run/b /run/b.old")
	m.startPeer("b", "33", "--initial-cluster-token=another")
	m.stop()
	m.start()
	d := m.awaits("another cluster", func(d diagnosis) bool { return d.first().ID == check.ClusterIDMismatch })
	if all := fmt.Sprint(d.Findings); strings.Contains(all, "Start any") || strings.Contains(all, "is rejecting a certificate") {
		m.t.Error(d)
	}
}

// TestDiagnoseExplainsCrashLoopingContainer recreates the files that each container runtime keeps, using the
// log of a real failed start.
func TestDiagnoseExplainsCrashLoopingContainer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	failed := m.Run("rm " + manifest + "; setpriv --reuid=bob --regid=bob --clear-groups etcd --data-dir=" + dataDir + "/data 2>&1 || true")
	m.expect(diagnose, 4, "docker ps -a", "!etcd-monitor diagnose")

	var ofDocker, ofCRI string
	for line := range strings.Lines(failed) {
		ofDocker += fmt.Sprintf(`{"log":%q,"stream":"stderr","time":"2026-03-04T11:12:13Z"}`+"\n", line)
		ofCRI += "2026-03-04T11:12:13Z stderr F " + line
	}

	const docker, podman = "/var/lib/docker/containers/0f3a/", "/var/lib/containers/storage/overlay-containers/"
	for command, files := range map[string]map[string]string{
		"docker logs --tail=50 db-1": {
			docker + "config.v2.json": `{"Name":"/db-1","Config":{"Image":"bitnami/etcd:3.6"},"State":{"Running":true,"Restarting":true,"ExitCode":1}}`,
			docker + "0f3a-json.log":  ofDocker,
		},
		"podman logs --tail=50 db-2": {
			podman + "containers.json":       `[{"id":"0f3a","names":["db-2"],"metadata":"{\"image-name\":\"quay.io/coreos/etcd:v3.6.4\"}"}]`,
			podman + "0f3a/userdata/ctr.log": ofCRI,
		},
		"tail -n 50 /var/log/pods/shop_db-3_0f3a/etcd/7.log": {"/var/log/pods/shop_db-3_0f3a/etcd/7.log": ofCRI},
	} {
		for file, text := range files {
			m.Write(file, text)
		}
		m.expect(diagnose, 4, "[file_access_denied]", "As a result: The container db-", command, "!etcd-monitor diagnose")

		// The same image and name also serve for etcdctl.
		for file := range files {
			if strings.HasSuffix(file, ".log") {
				m.Write(file, "2026-03-04T11:12:13Z stderr F Error: etcdserver: request timed out\n")
			}
		}
		m.expect(diagnose, 4, "!The container db-")
		m.Run("rm -rf /var/lib/docker /var/lib/containers /var/log/pods")
	}
}

// A program that is built for another processor ends with SIGILL before it logs anything.
func TestDiagnoseReportsContainerExitWithoutLogs(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := usual(t, staticPod)
	m.Write(podLogs+"/9.log", "")
	m.Write(podLogs+"/10.log", "")
	m.expect(diagnose, 4, "[member_stopped]", "by the kubelet: 10")

	m.Run("rm -r /var/log/pods " + manifest)
	const container = `{"Name":"/db-1","Path":"etcd","RestartCount":5,"State":{"ExitCode":%d,"FinishedAt":%q}}`
	for code, want := range map[int]string{132: "exit code 132 (signal 4), after 5 restarts", 143: "!The container db-1"} {
		m.Write("/var/lib/docker/containers/0f3a/config.v2.json", fmt.Sprintf(container, code, time.Now().Format(time.RFC3339)))
		m.expect(diagnose, 4, want)
	}
}
