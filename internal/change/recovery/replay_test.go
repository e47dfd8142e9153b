package recovery

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/runner"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	m.Run()
}

// replayable makes the last directory the result of a repair.
func replayable(cuts bool) circumstance {
	return func(r *Request) {
		s := r.Files[len(r.Files)-1]
		s.Damage, s.replay = "a gap", &step.Replay{Snapshots: []string{"a.snap"}, Cuts: cuts}
		r.Files[len(r.Files)-1] = &Source{Name: s.Name, repaired: s}
	}
}

func TestPlanPrefersLogReplayToNewCluster(t *testing.T) {
	const keeps = "Nothing|a.snap|Count the keys|!" + restores + "|!member add"
	whole, cut := replayable(false), replayable(true)
	plans{
		"a majority":         {given(directory(1, 50, logs("/a")), whole, directory(2, 50), whole), keeps + "|On m1|On m2|On m3, start"},
		"beside one that is": {given(runs(1, 50), directory(2, 50), whole), keeps},
		"a copy of the only": {given(directory(1, 50, among(1)), whole), "Nothing|a.snap|new cluster from /d1|!member add"},
		"a minority":         {given(saved(40), directory(1, 50), whole), "uses /d1|can come back|a.snap|" + restores},
		"old copies":         {given(saved(60), directory(1, 50), whole, directory(2, 50)), "uses b.db|!Nothing"},
		"a log that is cut":  {given(directory(1, 50), cut, directory(2, 40)), "!Nothing|\"cuts\":true|" + restores},
		"the operator's":     {given(directory(1, 50), whole, directory(2, 50), use("/d1")), "a.snap|" + restores},
		"merely stopped":     {given(directory(1, 50, among(1), crashed)), "as usual|diagnose"},
	}.check(t)
}

// A damage is a script that runs in the directory member. ../older is a backup with 25 of the 60 keys.
type damage struct {
	name, script string
	// restored begins the log with a restore, and long gives it a second file.
	restored, long, backup bool
	lost                   int // keys; -1 if the log must not be replayed
}

const (
	older = "cat ../older > snap/db; "
	// atLastKey overwrites the log from the last key on.
	atLastKey = ` | dd of=$(ls wal/*.wal) bs=1 count=1200 conv=notrunc seek=$(head -c 99999 wal/*.wal | grep -abo /key/59 | cut -d: -f1)`
)

var damages = []damage{
	{name: "older database", script: older},
	{name: "no database", script: "rm snap/db"},
	{name: "no database after a restore", script: "rm snap/db", restored: true, lost: -1},
	{name: "damaged database", script: "truncate -s 10000 snap/db"},
	{name: "no directory snap", script: "rm -r snap"},
	{name: "damaged snapshots", script: older + "truncate -s 20 snap/*.snap"},
	{name: "torn tail", script: older + "cat /dev/zero" + atLastKey, lost: 1},
	{name: "damaged tail", script: older + "yes" + atLastKey, lost: 1},
	{name: "backup and log", script: "rm snap/db", restored: true, backup: true},
	{name: "damaged old log", script: "yes | dd of=$(ls wal/*.wal | head -1) bs=1 seek=900 count=99 conv=notrunc", long: true},
	{name: "no database and no old log", script: "rm snap/db wal/0000000000000000-*", long: true, lost: -1},
}

func TestLogReplayRepairsDamagedMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	replays(t, damages[:3], "3.5", "3.7")
}

func TestSoakLogReplayRepairsDamagedMember(t *testing.T) {
	suite.Soak(t, "repairs 88 members")
	replays(t, damages, "3.4", "3.5", "3.6", "3.7")
}

func replays(t *testing.T, damages []damage, releases ...string) {
	for _, release := range releases {
		for _, d := range damages {
			for way, isNewCluster := range map[string]bool{"in place": false, "as a new cluster": true} {
				t.Run(release+" "+d.name+" "+way, func(t *testing.T) {
					t.Parallel()
					o := etcdtest.Options{Members: 1, ExtraFlags: []string{"--snapshot-count=15", "--max-snapshots=0"}}
					d.repair(t, onRelease(t, release, o), isNewCluster)
				})
			}
		}
	}
}

func (d damage) repair(t *testing.T, c *etcdtest.Cluster, isNewCluster bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	m := c.Member(0)
	shell := func(script string) error {
		cmd := exec.CommandContext(ctx, "sh", "-c", script)
		cmd.Dir = m.DataDir() + "/member"
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", script, err, out)
		}
		return nil
	}
	put := func(from, to int) {
		client := c.Client(t)
		for i := from; i < to; i++ {
			_, err := client.Put(ctx, fmt.Sprint("/key/", i), strings.Repeat("v", 1100))
			etcdtest.OK(t, err)
		}
	}
	backUp := func() string {
		file, err := c.Snapshot(ctx)
		etcdtest.OK(t, err)
		return file
	}
	has := func(keys int) {
		t.Helper()
		got, err := c.Client(t).Get(ctx, "/key/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		etcdtest.OK(t, err)
		if got.Count != int64(keys) || !d.long && got.Header.Revision != got.Count+1 {
			t.Fatalf("%d keys at revision %d, want %d", got.Count, got.Header.Revision, keys)
		}
	}

	var backups []string
	put(0, 5)
	if d.restored { // This backup has the same member, but is not of this log.
		backups = []string{backUp()}
		etcdtest.OK(t, c.Restore(ctx, backups[0], 0))
	}
	if d.long {
		for range 65 {
			_, err := c.Client(t).Delete(ctx, strings.Repeat("x", 1<<20))
			etcdtest.OK(t, err)
		}
	}
	put(5, 25)
	etcdtest.OK(t, shell("cp '"+backUp()+"' ../older"))
	if d.backup {
		backups = []string{m.DataDir() + "/older"}
	}
	put(25, 60)
	etcdtest.OK(t, m.Stop(ctx))
	etcdtest.OK(t, shell(d.script))

	// A start that fails changes the files, too.
	etcdtest.OK(t, m.Launch())
	etcdtest.Eventually(t, time.Minute, "etcd ends or serves", func() bool { return !m.Running() || m.Read(ctx) == nil })
	if m.Running() && d.lost >= 0 {
		t.Log("etcd needs no repair")
		has(60 - d.lost)
		return
	}

	files, err := Open(ctx, given().Site, []string{m.DataDir()}, backups)
	etcdtest.OK(t, err)
	defer files.Close()
	if s := files.Sources[0]; (s.repaired == nil) != (d.lost < 0) || s.Damage == "" {
		t.Fatalf("%+v", s)
	}
	if d.lost < 0 {
		return
	}

	request := given(func(r *Request) { r.Files, r.Site = files.Sources, platform.Site{DataDir: m.DataDir(), PlanID: "1"} })
	if isNewCluster {
		request.Use = m.DataDir()
	}
	plan := Plan(request)
	runSteps := func() {
		t.Helper()
		for _, entry := range plan.Steps {
			if s := entry.Step; s != nil && s.Do != step.Run && s.Do != step.Verify { // Those need a running cluster.
				etcdtest.OK(t, runner.Run(ctx, *s, runner.Options{Stdout: t.Output(), Stderr: t.Output()}))
			}
		}
	}

	runSteps() // The platform is unknown, so they leave it to the test to start etcd.
	etcdtest.OK(t, m.Restart(ctx))
	has(60 - d.lost)

	put(60, 61)
	runSteps()
	etcdtest.OK(t, m.Stop(ctx))
	runSteps()
	etcdtest.OK(t, m.Restart(ctx))
	has(61 - d.lost)
}
