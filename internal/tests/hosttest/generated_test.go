package hosttest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDiagnoseFindsSingleHostFaults tries each spoil on one of the layouts and of the versions that we pin, in turn.
func TestDiagnoseFindsSingleHostFaults(t *testing.T) {
	suite.Integration(t)
	spoilOneThing(t, host.KnownMinorVersions[1:], func(spoil, combination int) bool { return spoil%9 == combination })
}

// TestSoakDiagnoseSingleHostFaults injects each fault with every layout and etcd version.
func TestSoakDiagnoseSingleHostFaults(t *testing.T) {
	suite.Soak(t, "starts etcd some thousand times")
	spoilOneThing(t, host.KnownMinorVersions, func(int, int) bool { return true })
}

// tally counts the members that failed, and those of which the first finding has named the cause.
type tally struct {
	sync.Mutex
	worked, failed, withLog, withoutLog int
}

// spoilOneThing lets etcd judge: whether a spoiled member works is not written down anywhere.
func spoilOneThing(t *testing.T, versions []string, chosen func(spoil, combination int) bool) {
	monitor := buildtest.Program(t, buildtest.Exporter)
	binaries := map[string]string{}
	for _, version := range versions {
		binaries[version] = Etcd(t, version)
	}

	var n tally
	t.Run("all", func(t *testing.T) {
		for i, s := range spoils(t) {
			for combination := range 3 * len(versions) {
				// The layout changes with a period of its own, because spoils come in groups of three.
				l := []layout{variables, staticPod, configFile}[(combination/len(versions)+i/9)%3]
				version := versions[combination%len(versions)]
				if !chosen(i, combination) {
					continue
				}
				t.Run(fmt.Sprint(version, "/", l, "/", s.name), func(t *testing.T) {
					t.Parallel()
					install(t, l, version, monitor, binaries[version]).try(s, &n)
				})
			}
		}
	})

	t.Logf("%d members worked. Of %d that failed, the first finding named the cause for %d with the log, and for %d without.",
		n.worked, n.failed, n.withLog, n.withoutLog)
	if 100*n.withLog < 95*n.failed || 100*n.withoutLog < 85*n.failed {
		t.Error("want 95 % with the log, and 85 % without")
	}
}

func (m *member) try(s spoil, n *tally) {
	if !s.fresh {
		m.comesUp()
		m.stop()
	}
	m.Run("rm -f " + Journal + " " + podLogs + "/*; rm -f " + dataDir + "/member/wal/*.tmp; cp -a --sparse=always " + dataDir + " /run/private/data; cp -a " + pki + " /run/private/installed")
	good := slices.Clone(m.settings)
	s.do(m)
	m.write()
	m.start()

	works, withLog := m.serves(), m.diagnose()
	if works && m.ended() { // On a full disk, etcd can serve a request before it fails.
		works, withLog = false, m.diagnose()
	}
	m.holdAgainstTruth(s, works, withLog)
	if works {
		if slices.ContainsFunc(withLog.Findings, func(f check.Finding) bool { return f.Severity == cluster.Critical }) {
			m.t.Errorf("etcd works, but diagnose says: %v", withLog)
		}
		n.count(&n.worked, true)
		return
	}

	m.Run("rm -f " + Journal + " " + podLogs + "/*")
	withoutLog := m.diagnose()
	m.holdAgainstTruth(s, works, withoutLog)
	n.count(&n.failed, true)
	n.count(&n.withLog, m.named(s, withLog, "with the log"))
	n.count(&n.withoutLog, m.named(s, withoutLog, "without the log"))
	m.follow(s, withLog.first(), good)
}

func (n *tally) count(what *int, is bool) {
	n.Lock()
	defer n.Unlock()
	if is {
		*what++
	}
}

func (m *member) named(s spoil, d diagnosis, how string) bool {
	said := d.first().Text + strings.Join(d.first().Figures, " ")
	named := slices.ContainsFunc(s.names, func(name string) bool { return strings.Contains(said, name) })
	if !named {
		m.t.Logf("MISSED %s: %v", how, d)
	}
	return named
}

var placeInFile = regexp.MustCompile(`(\S+) \((/\S+):(\d+)\)`)

// follow takes the steps of the first finding, and expects the member to come back. What they say in words is done by
// putting back what was spoiled, once the lines that they name are seen to be the right ones.
func (m *member) follow(s spoil, first check.Finding, good []setting) {
	for _, place := range placeInFile.FindAllStringSubmatch(first.Text, -1) {
		if line := m.Run("sed -n " + place[3] + "p " + place[2]); !strings.Contains(line, place[1]) {
			m.t.Errorf("%s is not in line %s of %s, which is %q", place[1], place[3], place[2], line)
		}
	}

	if !m.ended() {
		m.Try("pkill -KILL -x etcd")
		m.stop()
	}
	if s.byCommands && len(first.Steps) > 0 {
		for _, command := range first.Steps[0].Commands {
			if !strings.HasPrefix(command, "dmesg") { // It only shows, and a container may not run it.
				m.Run(command)
			}
		}
	} else {
		m.Try("pkill -KILL -x 'etcd-monitor|flock' || true; umount --lazy " + dataDir)
		m.Run(fmt.Sprintf("rm -rf %[1]s %[2]s; cp -a /run/private/data %[1]s; cp -a /run/private/installed %[2]s", dataDir, pki))
		m.settings = good
		m.write()
	}
	m.comesUp()
}
