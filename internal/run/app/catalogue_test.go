package app

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/oracle"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// releases are those of etcd that are supported. The last one is linked into the test binary.
var releases = []string{"3.4", "3.5", "3.6", "3.7"}

// TestCataloguedFaultsAreDetected injects each catalogued fault whose quick field names an etcd release, on
// that release.
func TestCataloguedFaultsAreDetected(t *testing.T) {
	suite.Alone(t)
	t.Parallel()

	binary := build(t)
	for _, f := range catalogue {
		if f.quick != "" {
			t.Run(f.quick+"/"+f.name, func(t *testing.T) {
				if f.name != "no fault" { // That one allows no slowness, so no other cluster may start beside it.
					t.Parallel()
				}
				f.run(newTrial(t, binary, f.quick, f))
			})
		}
	}
}

// TestSoakFaultsAreDetectedOnEveryRelease runs every fault on every release, one at a time. ETCD_MONITOR_JUDGED names
// another binary of etcd-monitor to judge, such as one from before a fault was fixed.
func TestSoakFaultsAreDetectedOnEveryRelease(t *testing.T) {
	suite.Soak(t, "takes half an hour")
	binary := judged(t)

	for _, release := range releases {
		for _, f := range catalogue {
			if !etcdtest.IsOlderRelease(release, f.since) {
				t.Run(release+"/"+f.name, func(t *testing.T) { f.run(newTrial(t, binary, release, f)) })
			}
		}
	}
}

// trial is a cluster, by default of three voting members, which has worked so far, with a monitor and a judge.
type trial struct {
	judge
	e       *etcdtest.Cluster
	release string
	stages  []check.ID
	syncs   bool // The members wait for the disk of this machine, which may be slow indeed.

	outputs map[string]string // everything that was shown after the last fault or repair
}

// patience is how long a fault or a repair may take to have its effect, on a busy machine.
const patience = 90 * time.Second

func newTrial(t *testing.T, binary, release string, f fault) *trial {
	t.Helper()
	o := f.cluster
	o.Binary, o.LogLevel = etcdBinary(t, release), "error"
	if f.flags != nil {
		o.ExtraFlags = f.flags(release)
	}
	r := &trial{e: etcdtest.New(t, o), release: release, stages: f.stages}

	voters := r.e.Endpoints()[:cmp.Or(o.Members, 3)]
	endpoints := "--endpoints=" + strings.Join(voters, ",")
	serve, diagnose := []string{endpoints}, []string{endpoints}
	if f.hash {
		serve, diagnose = append(serve, "--collector.hash", "--collector.hash.interval=10s"), append(diagnose, "--hash")
	}
	r.judge = judge{t: t, oracle: oracle.Start(t, voters), monitor: &scraped{t, run(t, binary, serve...).url}, binary: binary, diagnose: diagnose}

	r.syncs = o.Fsync || release == "3.4" // That release cannot skip them.
	r.awaitHealth("before the fault", r.syncs)
	return r
}

func etcdBinary(t *testing.T, release string) string {
	t.Helper()
	if release == releases[len(releases)-1] {
		return ""
	}
	return etcdtest.Binary(t, release)
}

func (r *trial) ok(err error) {
	r.t.Helper()
	etcdtest.OK(r.t, err)
}

// until calls wrong until it returns "", and ends the test with its last text if that takes too long.
func (r *trial) until(when string, wrong func() string) {
	r.t.Helper()
	for limit := time.Now().Add(patience); ; {
		text := wrong()
		if text == "" {
			return
		}
		if time.Now().After(limit) {
			r.t.Fatalf("%s: %s", when, text)
		}
	}
}

// works waits for the recovery from a fault, which may have made the cluster slow.
func (r *trial) works(when string) {
	r.t.Helper()
	r.awaitHealth(when, true)
	r.outputs = r.showEverywhere()
}

// awaitHealth waits until the oracle succeeds, and no face has anything against the cluster.
// Without this, a monitor that never says healthy would pass.
func (r *trial) awaitHealth(when string, mayBeSlow bool) {
	r.t.Helper()
	r.until(when, func() string {
		if err := r.oracle.Check(); err != nil {
			return err.Error()
		}

		all := r.observe()
		for name, f := range all {
			slow := f.onlySlow || name == "page" && all["API"].onlySlow
			if !f.healthy && (!slow || !mayBeSlow) {
				return fmt.Sprintf("a client works, but the faces are %+v", all)
			}
		}
		return strings.Join(staging.Contradictions(r.e, r.report), "\n")
	})
}

// fails waits until the fault has made the oracle fail. From then on, no face may say healthy but
// those that are blind to the fault, and the others must come to begin with one of the reasons.
func (r *trial) fails(when string, reasons []string, blind ...string) {
	r.t.Helper()
	r.failsBecause(when, reasons, reasons, blind...)
}

// failsBecause is fails for a fault whose first finding is one of the causes, and not its worst reason.
func (r *trial) failsBecause(when string, causes, reasons []string, blind ...string) {
	r.t.Helper()
	r.until(when, func() string {
		if r.oracle.Check() == nil {
			return "the fault has no effect on a client"
		}
		return ""
	})

	var all faces
	r.until(when, func() string {
		all = r.observe(blind...)
		for _, name := range []string{"API", "diagnose"} {
			switch f := all[name]; {
			case slices.Contains(blind, name):
			case !hasAny(f.text, reasons):
				return fmt.Sprintf("%s does not say %q, but %q", name, reasons, f.text)
			case !hasAny(f.first, causes):
				return fmt.Sprintf("%s does not begin with %q, but with %q", name, causes, f.first)
			}
		}
		return strings.Join(staging.Contradictions(r.e, r.report, r.stages...), "\n")
	})
	r.t.Logf("%s: %s", when, all["diagnose"].first)
	r.outputs = r.showEverywhere()
}

func hasAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// ctl runs a command of etcd-monitor ctl on the cluster.
func (r *trial) ctl(args ...string) (string, error) {
	out, err := suite.Command(r.t, r.binary, slices.Concat([]string{"ctl"}, args, r.diagnose[:1])...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("ctl %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

func (r *trial) mustCtl(args ...string) string {
	r.t.Helper()
	out, err := r.ctl(args...)
	r.ok(err)
	return out
}

// follower returns a member that is not the leader.
func (r *trial) follower() *etcdtest.Member { return r.e.Member((r.leader().Index() + 1) % 3) }

func (r *trial) leader() *etcdtest.Member {
	r.t.Helper()
	i, err := r.e.WaitLeader(r.t.Context())
	r.ok(err)
	return r.e.Member(i)
}

// withRules starts a Prometheus with both bundled rule files, and waits until they have been
// evaluated on several scrapes of the monitor and of the members.
func (r *trial) withRules() *prometheus {
	r.t.Helper()
	text := adapt(r.t, "members.yml", strings.TrimPrefix(r.monitor.url, "http://"), "3s")
	p := servePrometheus(r.t, strings.Replace(text, "evaluation_interval: 10s", "evaluation_interval: 3s", 1))
	etcdtest.Eventually(r.t, patience, "three scrapes of each target", func() bool {
		return p.query(`count(sum_over_time(up[5m]) >= 3)`)[""] == "4"
	})

	now := time.Now().Unix()
	etcdtest.Eventually(r.t, patience, "the rules are evaluated", func() bool {
		return len(p.query(fmt.Sprintf(`timestamp(ALERTS{alertname="EtcdMonitorWatchdog"}) > %d`, now+3))) == 1
	})
	return p
}

// smallDisk moves the data of a member to a file system of its own, and returns a file on it.
func (r *trial) smallDisk(m *etcdtest.Member) (file string) {
	r.t.Helper()
	dir := m.DataDir()
	r.ok(m.Stop(r.t.Context()))
	r.ok(os.Rename(dir, dir+".old"))
	r.ok(os.Mkdir(dir, 0o700))
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=160m,mode=700", "none", dir).CombinedOutput(); err != nil {
		r.t.Skipf("*** NOT TESTED: only root can mount a small disk: %s ***", out)
	}
	r.t.Cleanup(func() { r.ok(exec.Command("umount", "-l", dir).Run()) })

	r.ok(os.CopyFS(dir, os.DirFS(dir+".old")))
	r.ok(m.Restart(r.t.Context()))
	return filepath.Join(dir, "filler")
}
