package ctl

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// undeleteLab is a cluster with a client.
type undeleteLab struct {
	t         *testing.T
	cluster   *etcdtest.Cluster
	client    *clientv3.Client
	endpoints string // as a flag
}

func newUndeleteLab(t *testing.T, o etcdtest.Options) *undeleteLab {
	c := etcdtest.New(t, o)
	return &undeleteLab{t: t, cluster: c, client: c.Client(t), endpoints: "--endpoints=" + strings.Join(c.Endpoints(), ",")}
}

// expect runs a command, checks its exit code and parts of its output, and returns that.
func (l *undeleteLab) expect(code int, args []string, parts ...string) string {
	l.t.Helper()
	got, stdout, stderr := runArgs(l.t, append([]string{l.endpoints}, args...)...)
	if got != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(stdout+stderr, part) }) {
		l.t.Fatalf("%s: exit %d, want %d and %q:\n%s%s", args, got, code, parts, stdout, stderr)
	}
	return stdout + stderr
}

func (l *undeleteLab) ok(args ...string) {
	l.t.Helper()
	l.expect(cli.ExitOK, args)
}

func (l *undeleteLab) undelete(args ...string) (code int, o Outcome, stderr string) {
	l.t.Helper()
	code, stdout, stderr := runArgs(l.t, append([]string{l.endpoints, "undelete", "-w", "json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &o); err != nil {
		l.t.Fatalf("%s: %v: %s%s", args, err, stdout, stderr)
	}
	return code, o, stderr
}

// listed returns the keys in a list of a plan.
func listed(o Outcome, name string) []string {
	for _, l := range o.Plan.Keys.Lists {
		if l.Name == name {
			return l.Keys
		}
	}
	return nil
}

func (l *undeleteLab) put(key, value string, options ...clientv3.OpOption) {
	l.t.Helper()
	_, err := l.client.Put(l.t.Context(), key, value, options...)
	etcdtest.OK(l.t, err)
}

// fill writes keys with the prefix and a number, that many in a transaction.
func (l *undeleteLab) fill(prefix string, keys, size, together int) {
	for i := 0; i < keys; i += together {
		var puts []clientv3.Op
		for j := i; j < min(i+together, keys); j++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%06d", prefix, j), strings.Repeat(string(rune('a'+j%26)), size)))
		}
		_, err := l.client.Txn(l.t.Context()).Then(puts...).Commit()
		etcdtest.OK(l.t, err)
	}
}

func (l *undeleteLab) deletePrefix(prefix string) {
	_, err := l.client.Delete(l.t.Context(), prefix, clientv3.WithPrefix())
	etcdtest.OK(l.t, err)
}

func (l *undeleteLab) grant() clientv3.LeaseID {
	resp, err := l.client.Grant(l.t.Context(), 3600)
	etcdtest.OK(l.t, err)
	return resp.ID
}

func (l *undeleteLab) revision() int64 {
	resp, err := l.client.Get(l.t.Context(), "revision")
	etcdtest.OK(l.t, err)
	return resp.Header.Revision
}

func (l *undeleteLab) compactAll() {
	_, err := l.client.Compact(l.t.Context(), l.revision(), clientv3.WithCompactPhysical())
	etcdtest.OK(l.t, err)
}

func (l *undeleteLab) stored(prefix string) keyState {
	resp, err := l.client.Get(l.t.Context(), prefix, clientv3.WithPrefix())
	etcdtest.OK(l.t, err)
	keys := keyState{}
	for _, kv := range resp.Kvs {
		keys[string(kv.Key)] = storedKey{value: string(kv.Value), lease: kv.Lease}
	}
	return keys
}

func (l *undeleteLab) wantStored(prefix string, want keyState) {
	l.t.Helper()
	if got := l.stored(prefix); !maps.Equal(got, want) {
		l.t.Fatalf("%d keys below %s, want %d, or other values", len(got), prefix, len(want))
	}
}

// onPlan is an output that calls a function when the plan is printed, before anything is changed.
type onPlan struct {
	bytes.Buffer
	call func()
}

func (o *onPlan) Write(text []byte) (int, error) {
	if o.Len() == 0 {
		o.call()
	}
	return o.Buffer.Write(text)
}

func TestUndeleteFromHistory(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	l.put("/old", "1")
	l.put("/empty", "")
	l.put("/a\x1b[2J\nb", "hunter2")
	l.deletePrefix("/old")
	want := l.stored("/")
	l.deletePrefix("/")

	l.expect(cli.ExitFailed, strings.Fields("undelete / --prefix"), "nothing was changed")
	l.wantStored("/", keyState{})
	text := l.expect(cli.ExitOK, []string{"undelete", "", "--prefix", "--yes"}, `"/a\x1b[2J\nb"`, "2 of 2 keys created, 2 verified", "use --rev=4")
	if strings.Contains(text, "hunter2") || strings.Contains(text, "\x1b") {
		t.Errorf("a value or a control character was printed: %q", text)
	}
	l.wantStored("/", want)

	// The deletion of the lock is later, and is no group.
	l.expect(cli.ExitOK, strings.Fields("undelete / --prefix --yes"), "There is nothing to do", "exist again (2)")
	l.expect(cli.ExitFailed, strings.Fields("undelete /ol --yes"), "no deletion of the key /ol", "use --prefix")
	l.expect(cli.ExitFailed, strings.Fields("undelete /old --rev=1000 --yes"), "in the future")
	l.compactAll()
	l.expect(cli.ExitFailed, strings.Fields("undelete / --prefix --yes"), "are compacted", "backup.directory", "--from=BACKUP --dry-run --prefix /")
	l.expect(cli.ExitFailed, strings.Fields("undelete /old --rev=4 --yes"), "--rev=4 is compacted")
	l.wantStored("/", want)

	for _, line := range []string{"", "--prefix", "a --rev=0", "a --rev=x", "a --from=", "a --deletion=5-4", "/etcd-monitor/operation"} {
		l.expect(cli.ExitUsage, strings.Fields("undelete "+line))
	}
}

// An overwritten key is not restored, but the output shows where to find its old value.
func TestUndeleteShowsWhereOverwrittenValuesAre(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	l.put("/routes/same", "1")
	l.put("/routes/a", "with plugins")
	backup := filepath.Join(t.TempDir(), "before.db")
	l.ok("snapshot", "save", backup)
	l.put("/routes/a", "without")
	before := fmt.Sprintf("--rev=%d", l.revision()-1)
	l.put("/routes/same", "1")

	const named = "1 key with an overwritten value, most recently /routes/a"
	l.expect(cli.ExitFailed, strings.Fields("undelete /routes/ --prefix --dry-run"), named, before)
	text := l.expect(cli.ExitOK, strings.Fields("undelete /routes/a --dry-run"), named, before)
	if old := l.follow(text, "the old value: ", cli.ExitOK); !strings.Contains(old, "with plugins") {
		t.Errorf("the old value is %q", old)
	}
	l.expect(cli.ExitOK, []string{"undelete", "/routes/", "--prefix", "--dry-run", "--from=" + backup}, named, before)
	l.compactAll()
	l.expect(cli.ExitOK, []string{"undelete", "/routes/", "--prefix", "--dry-run", "--from=" + backup}, named, "is in the backup")
}

func TestUndeleteHandlesConcurrentKeyAndLeaseChanges(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	for flag, created := range map[string]string{"--no-without-lease": "2 of 4", "--without-lease": "3 of 4"} {
		prefix, ending, lasting := "/"+flag+"/", l.grant(), l.grant()
		l.put(prefix+"appears", "old")
		l.put(prefix+"ending", "1", clientv3.WithLease(ending))
		l.put(prefix+"lasting", "2", clientv3.WithLease(lasting))
		l.put(prefix+"plain", "3")
		l.deletePrefix(prefix)

		out := &onPlan{call: func() {
			l.put(prefix+"appears", "new")
			_, err := l.client.Revoke(t.Context(), ending)
			etcdtest.OK(t, err)
		}}
		code := Run(t.Context(), []string{l.endpoints, "undelete", "--prefix", prefix, "--yes", flag}, out, out)
		if code != cli.ExitOK || !strings.Contains(out.String(), created+" keys created") || !strings.Contains(out.String(), "1 already present") {
			t.Errorf("exit %d:\n%s", code, out)
		}

		want := keyState{prefix + "appears": {value: "new"}, prefix + "lasting": {value: "2", lease: int64(lasting)}, prefix + "plain": {value: "3"}}
		if flag == "--without-lease" {
			want[prefix+"ending"] = storedKey{value: "1"}
		}
		l.wantStored(prefix, want)
	}
}

func TestUndeleteFromBackup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l, dir := newUndeleteLab(t, etcdtest.Options{Members: 1}), t.TempDir()
	configuration := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, configuration, fmt.Sprintf("etcd: {endpoints: [%q]}\nbackup: {directory: %q}\n", l.cluster.Endpoints()[0], dir))
	l.endpoints = "--config.file=" + configuration

	l.ok("snapshot", "save", "--no-proof", dir+"/1.db")
	l.fill("/a/", 10, 10, 10)
	l.ok("snapshot", "save", "--no-proof", dir+"/2.db")
	l.deletePrefix("/a/000003")
	want := l.stored("/a/")
	l.deletePrefix("/a/")
	l.ok("snapshot", "save", "--no-proof", dir+"/3.db")
	l.put("/a/temporary", "")
	l.deletePrefix("/a/temporary")

	// Another tool has packed it, and left no record.
	packed := packBackup(t, dir+"/2.db")
	fromPacked := strings.Fields("undelete --prefix /a/ --yes --from=" + packed)
	l.expect(cli.ExitOK, fromPacked, "deleted earlier (1)")
	l.expect(cli.ExitOK, fromPacked, "nothing to do")
	l.compactAll()
	l.expect(cli.ExitFailed, fromPacked, "already back", "--force")
	l.wantStored("/a/", want)

	// The commands that it prints work.
	for pattern, count := range map[string]int{`own history: etcd-monitor ctl (.*3\.db.*)`: 9, `newest backup .*: etcd-monitor ctl (.*2\.db.*)`: 10} {
		l.deletePrefix("/a/")
		l.compactAll()
		text := l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /a/ --yes"))
		command := regexp.MustCompile(pattern).FindStringSubmatch(text)
		if command == nil {
			t.Fatalf("no %s in:\n%s", pattern, text)
		}
		if code, stdout, stderr := runLine(t.Context(), command[1], "--yes"); code != cli.ExitOK || len(l.stored("/a/")) != count {
			t.Fatalf("%s: exit %d, want %d keys:\n%s%s", command[1], code, count, stdout, stderr)
		}
	}
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /a/ --from="+dir+"/1.db"), "the backup does not contain a key with the prefix /a/")
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /a/ --from="+configuration), "no etcd database")
}

// packBackup returns a compressed copy of a backup, without its record.
func packBackup(t *testing.T, file string) string {
	data, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(data)
	etcdtest.OK(t, err)
	etcdtest.OK(t, w.Close())

	name := filepath.Join(t.TempDir(), "backup.db.gz")
	write(t, name, packed.String())
	return name
}

func TestUndeleteFromAnotherClusterRequiresForce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	other, l := newUndeleteLab(t, etcdtest.Options{Members: 1}), newUndeleteLab(t, etcdtest.Options{Members: 1})
	file := filepath.Join(t.TempDir(), "other.db")
	other.put("/key", "value")
	other.ok("snapshot", "save", "--no-proof", file)
	l.put("/own", "value")

	l.expect(cli.ExitFailed, strings.Fields("undelete /key --yes --from="+file), "another cluster", "cluster ID")
	l.expect(cli.ExitFailed, strings.Fields("undelete /key --yes --from="+packBackup(t, file)), "none of its members")
	l.wantStored("/key", keyState{})
	l.expect(cli.ExitOK, strings.Fields("undelete /key --yes --force --from="+file), "another cluster", "1 verified")

	// A cluster that starts again without data has the same IDs.
	etcdtest.OK(t, other.cluster.Rewind(t.Context(), "", 0))
	other.expect(cli.ExitFailed, strings.Fields("undelete /key --yes --from="+file), "the cluster is only at 1")
	other.client = other.cluster.Client(t)
	other.put("/different", "value")
	other.expect(cli.ExitFailed, strings.Fields("undelete /key --yes --from="+file), "its revision 2 differs")
}

func TestUndeleteRespectsRequestLimits(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1, ExtraFlags: []string{"--max-request-bytes=8000000"}})
	l.fill("/a/", 200, 3000, 100)
	want := l.stored("/a/")
	// The second value is larger than the usual limit of a response.
	large, err := clientv3.New(clientv3.Config{Endpoints: l.cluster.Endpoints(), MaxCallSendMsgSize: 8 << 20})
	etcdtest.OK(t, err)
	defer func() { _ = large.Close() }()
	l.put("/a/000100-large", strings.Repeat("x", 20000))
	_, err = large.Put(t.Context(), "/a/000101-huge", strings.Repeat("x", 5<<20))
	etcdtest.OK(t, err)

	l.deletePrefix("/a/")
	l.expect(cli.ExitOK, strings.Fields("undelete --prefix /a/ --yes"), "202 verified")
	l.deletePrefix("/a/")

	m := l.cluster.Member(0)
	etcdtest.OK(t, m.Stop(t.Context()))
	etcdtest.OK(t, m.Launch("--max-request-bytes=10000", "--max-txn-ops=7"))
	_, err = l.cluster.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /a/ --yes"), "200 verified, 2 too large", "/a/000100-large", "--max-request-bytes")
	l.wantStored("/a/", want)
}

func TestUndeleteRefusesToExceedQuota(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const quota = 16 << 20
	l := newUndeleteLab(t, etcdtest.Options{Members: 1, QuotaBytes: quota})
	l.fill("/small/", 10, 100, 10)
	l.fill("/large/", 100, 20000, 10)
	l.fill("/filler/", 600, 20000, 10)
	// Sizes are current only after a commit, which a compaction forces.
	for i := 0; ; i++ {
		l.fill(fmt.Sprintf("/filler/%d/", i), 10, 20000, 10)
		l.compactAll()
		status, err := l.cluster.Member(0).Status(t.Context())
		etcdtest.OK(t, err)
		if status.DbSizeInUse > quota*91/100 {
			break
		}
	}
	l.deletePrefix("/small/")
	l.deletePrefix("/large/")

	l.expect(cli.ExitOK, strings.Fields("undelete --prefix /small/ --yes"), "10 verified")
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /large/ --yes"), "reach its quota of 16.0 MiB", "snapshot save")
	l.writeDuringSnapshot()
	etcdtest.OK(t, l.cluster.RaiseNoSpace(t.Context()))
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /large/ --yes"), "NOSPACE", "To be created (100)")
	l.wantStored("/large/", keyState{})
}

func TestUndeleteAdviceMakesRoomNearQuota(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20})
	l.fill("/large/", 300, 20000, 10)
	l.deletePrefix("/large/")
	file := filepath.Join(t.TempDir(), "a.db")

	refusal := l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /large/ --yes"), "reach its quota")
	for _, command := range regexp.MustCompile("`[^`]* ((?:snapshot|compaction|defrag|repair) [^`]*)`").FindAllStringSubmatch(refusal, 3) {
		args := strings.Fields(strings.ReplaceAll(command[1], "FILE", file))
		if args[0] != "snapshot" {
			args = append(args, "--yes")
		}
		l.ok(args...)
	}
	l.expect(cli.ExitOK, strings.Fields("undelete --prefix /large/ --yes --from="+file), "300 verified")
}

// writeDuringSnapshot checks that a snapshot near the quota is stopped if the database grows.
func (l *undeleteLab) writeDuringSnapshot() {
	c, facts, err := (&target{endpoints: l.cluster.Endpoints(), insecure: true}).open(l.t.Context())
	etcdtest.OK(l.t, err)
	defer c.Close()
	room := int64(facts.Quotas[facts.Members[0].ID].Bytes) - facts.Members[0].DBSize().Or(0)

	err = c.GuardSnapshot(l.t.Context(), &facts, func(ctx context.Context) error {
		l.fill("/growth/", int(room*8/10/20000), 20000, 5)
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
		return ctx.Err()
	})
	if err == nil || !strings.Contains(err.Error(), "growing towards the quota") {
		l.t.Errorf("the snapshot was not stopped: %v", err)
	}
}

// cancelling is an output that cancels at the first line of progress.
type cancelling struct {
	io.Writer
	cancel func()
}

func (c cancelling) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("%)")) {
		c.cancel()
	}
	return c.Writer.Write(text)
}

func TestUndeleteCanResumeAfterInterruption(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	l.fill("/a/", 300, 20000, 50)
	want := l.stored("/a/")
	l.deletePrefix("/a/")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var out bytes.Buffer
	code := Run(ctx, strings.Fields(l.endpoints+" undelete --prefix /a/ --yes"), &out, cancelling{&out, cancel})
	if n := len(l.stored("/a/")); code == cli.ExitOK || n == 0 || n == 300 || !strings.Contains(out.String(), fmt.Sprintf("cancelled; %d of 300 keys created", n)) {
		t.Fatalf("exit %d with %d keys:\n%s", code, n, &out)
	}
	l.wantStored(ops.OwnPrefix, keyState{})

	// The lock of a process that runs is respected.
	host, err := os.Hostname()
	etcdtest.OK(t, err)
	l.put(ops.OwnPrefix+"operation", fmt.Sprintf(`{"id":"x","operation":"undelete","host":%q,"pid":%d}`, host, os.Getpid()))
	l.expect(cli.ExitFailed, strings.Fields("undelete --prefix /a/ --yes"), "holds the cluster lock")
	l.ok("unlock", "--yes")

	if missing := 300 - len(l.stored("/a/")); !strings.Contains(out.String(), fmt.Sprintf("Still missing (%d)", missing)) {
		t.Errorf("%d keys are missing:\n%s", missing, &out)
	}
	l.deletePrefix("/a/000000")
	delete(want, "/a/000000")
	l.follow(out.String(), "To continue exactly this run: ", cli.ExitOK)
	l.wantStored("/a/", want)
}
