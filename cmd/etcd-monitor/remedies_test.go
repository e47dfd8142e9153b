package main

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRemediesTestCommandReplaysHistory: the command shows what would have been proposed for stored history, also for
// a cluster that cannot be reached now.
func TestRemediesTestCommandReplaysHistory(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		file, _ := withFragmentedHistory(t)
		code, out, errs := runCommand(t, "remedies", "test", "--config.file="+file, "--from=5h")
		if code != exitUntested || !strings.Contains(errs, "cluster east: could not test nospace, slow_leader, learner") {
			t.Fatalf("exit %d, %s", code, errs)
		}
		for _, want := range []string{
			"  east: Policy fragmentation would defragment, because reclaimable is 0.49 (reclaimable > 0.3)\n",
			"blocked: m1 runs etcd of an unknown version: It is not known whether this version can be defragmented safely.\n",
			"\neast: 1 proposal in 121 points of history from ",
			"  The history covers only 2h1m of the requested 5h.\n",
			"  The cluster is not responding",
			"  fragmentation: 1 proposal in 2h1m\n",
			"  nospace: not tested\n    for 2h1m: the history has no events for that period, so alarms are unknown\n",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("lacks %q:\n%s", want, out)
			}
		}

		code, out, _ = runCommand(t, "remedies", "test", "--config.file="+file, "--from=1m")
		if code != exitUntested || !strings.HasPrefix(out, "east: no policy was tested, because there is no history from ") {
			t.Error(out)
		}
		for args, want := range map[string]string{
			"--from=1h --to=2h": "--from must be before --to", "--from=yesterday": "must be a timestamp such as", "--cluster=west": "there is no cluster",
		} {
			code, _, errs := runCommand(t, append([]string{"remedies", "test", "--config.file=" + file}, strings.Fields(args)...)...)
			if code != cli.ExitUsage || !strings.Contains(errs, want) {
				t.Errorf("%s: exit %d, %s", args, code, errs)
			}
		}
	})
}

// TestRemediesTestCommandReadsConfigFromPipe: the configuration can come from a pipe, which can be read only once.
func TestRemediesTestCommandReadsConfigFromPipe(t *testing.T) {
	suite.Integration(t)
	_, text := withFragmentedHistory(t)
	got := runAs(t, os.Environ(), text, "etcd-monitor", "remedies", "test", "--config.file=/dev/stdin", "--from=5h")
	if !strings.Contains(got.out, "\neast: 1 proposal in ") {
		t.Errorf("%+v", got)
	}
}

// withFragmentedHistory returns a configuration file, and its text, whose history began three hours ago.
func withFragmentedHistory(t *testing.T) (file, text string) {
	t.Helper()
	dir := t.TempDir()
	database, file := filepath.Join(dir, "history.db"), filepath.Join(dir, "monitor.yml")
	text = "etcd: {name: east, endpoints: ['127.0.0.1:1'], db_quota_bytes: 1GiB}\nstorage: {path: " + database + "}\n"
	write(t, file, text)
	storeHistory(t, file, time.Now().Add(-3*time.Hour).Truncate(time.Minute))
	return file, text
}

// TestRemediesTestCommandReportsUntestedPolicies checks that no configured policy is silently skipped, even though remediation
// is disabled.
func TestRemediesTestCommandReportsUntestedPolicies(t *testing.T) {
	t.Parallel()
	const others = `{name: nospace, mode: "off"}, {name: slow_leader, mode: "off"}, {name: learner, mode: "off"}, `
	for policy, c := range map[string]struct {
		code int
		want string
	}{
		`{name: fragmentation, when: reclaimable > 60%}`: {cli.ExitOK, "east: 0 proposals in 121 points"},
		`{name: fragmentation, when: for 3h}`:            {exitUntested, "too short"},
		`{name: fragmentation, mode: "off"}`:             {exitUntested, "  fragmentation: not tested, because its mode is off\n"},
		`{name: database, labels: {env: prod}}`:          {exitUntested, "the policy database does not apply to any cluster"},
	} {
		t.Run(policy, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				file := filepath.Join(t.TempDir(), "monitor.yml")
				write(t, file, "etcd: {name: east, endpoints: ['127.0.0.1:1'], db_quota_bytes: 1GiB}\nstorage: {path: history.db}\n"+
					"remediation: {policies: ["+others+policy+"]}\n")
				storeHistory(t, file, time.Now().Add(-3*time.Hour).Truncate(time.Minute))

				code, out, errs := runCommand(t, "remedies", "test", "--config.file="+file, "--from=5h")
				if code != c.code || !strings.Contains(out+errs, c.want) || code != cli.ExitOK && strings.Contains(out, "0 proposals") {
					t.Errorf("exit %d, want %d and %q:\n%s%s", code, c.code, c.want, out, errs)
				}
			})
		})
	}
}

// storeHistory stores two hours of history of a cluster with fragmented databases.
func storeHistory(t *testing.T, file string, from time.Time) {
	t.Helper()
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)
	h, err := sql.New(c.Storage(), slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	ctx, end := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.Run(ctx)
	}()
	yes := cluster.Known[int64](1)
	for minute := range 121 {
		p := store.Point{At: from.Add(time.Duration(minute) * time.Minute), Values: store.Values{store.Up: yes, store.Confirmed: yes}}
		for id := cluster.ID(1); id <= 3; id++ {
			p.Members = append(p.Members, store.MemberPoint{ID: id, Values: store.Values{
				store.Up: yes, store.Confirmed: yes, store.Size: cluster.Known[int64](600 << 20), store.InUse: cluster.Known[int64](100 << 20),
			}})
		}
		h.Point("east", map[cluster.ID]string{1: "m1", 2: "m2", 3: "m3"}, time.Minute, p)
	}
	etcdtest.OK(t, h.Flush(ctx))
	end()
	<-done
}

func TestRemediesResetUsesServiceDiscovery(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, dir := etcdtest.New(t, etcdtest.Options{Members: 1}), t.TempDir()
	write(t, filepath.Join(dir, "targets.yml"), "- targets: ['"+c.Member(0).ClientURL()+"']\n")
	write(t, filepath.Join(dir, "monitor.yml"), "etcd: {name: east, file: targets.yml}\n")
	if code, out, errs := runCommand(t, "remedies", "reset", "--config.file="+filepath.Join(dir, "monitor.yml")); code != cli.ExitOK {
		t.Errorf("exit %d, %s%s", code, out, errs)
	}
}
