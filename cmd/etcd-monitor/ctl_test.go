package main

import (
	"bytes"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// result is the output and exit code of a command.
type result struct {
	out, errs string
	code      int
}

// runAs runs this program with a command line, of which the first word is its
// name.
func runAs(t *testing.T, env []string, stdin string, args ...string) result {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := &exec.Cmd{Path: os.Args[0], Args: args, Env: append(slices.Clone(env), "RUN_AS_PROGRAM=1"), Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	return result{out.String(), errs.String(), cmd.ProcessState.ExitCode()}
}

var changing = regexp.MustCompile(`(?m)^{"level".*|took = \S+|"(revision|raft_term|member_id|mod_revision)":\d+`)

// TestCtlCommandsOnRealCluster runs commands on a configured cluster, with TLS. Those of etcdctl
// must have the same output and exit code as in etcdctl itself.
func TestCtlCommandsOnRealCluster(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true}})
	dir := t.TempDir()
	file := filepath.Join(dir, "monitor.yml")
	pair, url := c.ClientCert(), c.Member(0).ClientURL()
	text := "maintenance: {defragment: {min_gain: 1TiB}}\nclusters:\n  - {name: west, endpoints: ['127.0.0.1:1']}\n  - name: east\n    endpoints: ['" + url + "']\n    backups: backups\n" +
		"    tls: {ca_file: " + c.CA().File + ", cert_file: " + pair.CertFile + ", key_file: " + pair.KeyFile + "}\n"
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
	plain := append(os.Environ(), "ETCDCTL_ENDPOINTS="+url, "ETCDCTL_CACERT="+c.CA().File, "ETCDCTL_CERT="+pair.CertFile, "ETCDCTL_KEY="+pair.KeyFile)
	ctl := func(stdin string, args ...string) result {
		t.Helper()
		return runAs(t, os.Environ(), stdin, append([]string{"etcd-monitor", "ctl", "--config.file=" + file, "--cluster", "east"}, args...)...)
	}
	for _, args := range []string{
		"put /foo bar", "get /foo --prefix -w json", "get", "get /foo --nonsense", "nonsense", "put /stdin",
		"get / --prefix --keys-only", "endpoint health", "member list -w table", "lease revoke 1", "txn", "version", "help get", "--command-timeout=9s get /foo",
		"del /foo", "watch",
	} {
		words := strings.Fields(args)
		want := runAs(t, plain, "value", append([]string{"etcdctl"}, words...)...)
		got := ctl("value", words...)
		for _, r := range []*result{&want, &got} {
			r.out, r.errs = changing.ReplaceAllString(r.out, ""), changing.ReplaceAllString(r.errs, "")
		}
		if words[0] == "del" { // the first run has deleted the key
			got.out = want.out
		}
		if got != want {
			t.Errorf("%s:\n%+v\netcdctl:\n%+v", args, got, want)
		}
	}
	for _, s := range []struct {
		stdin, args string
		code        int
		want        string
	}{
		{"", "cas --absent /n 1", 0, "true"},
		{"", "cas --absent /n 1", 3, "false"},
		{"", "cas /n 1 2", 0, "true"},
		{"", "cas /n 1 3", 3, "has changed"},
		{"4", "cas /n 2", 0, "true"},
		{"", "get /n --print-value-only", 0, "4"},
		{"", "cas /none 1 2", 3, "there is no key /none"},
		{"", "cas --prev-revision=1 /n 5", 3, "its revision is"},
		{"", "cas --prev-revision=1 --absent /n 5", 2, "cannot be combined"},
		{"", "cas --prev-revision=0 /n 5", 2, "--prev-revision must be at least 1; use --absent"},
		{"", "cas /n", 2, "OLD is missing"},
		{"put /b 1\nget /b --rev=9999\nput /b 2\n", "batch", 1, "line 2 failed; 1 command skipped"},
		{"del /b\nptu /b 2\n", "batch", 2, `standard input:2: unknown command "ptu"`},
		{"txn\n\nput /b 2\n\nput /b 3\n", "batch --continue-on-error", 2, "standard input:1: txn reads"},
		{"", "get /b --print-value-only", 0, "1"},
		{"put /b 1\nget /b --rev=9999\nput /b 2\n", "batch --continue-on-error -w json", 1, `{"line":3,"command":["put","/b","2"],"exit_code":0`},
		{"-w json batch other.txt\n", "batch", 2, "standard input:1: batches cannot be nested"},
		{"put /b 'x\n", "batch", 2, "standard input:1: unterminated ' quote"},
		{"put /b 3 --cluster=west\n", "batch", 2, "unknown flag: --cluster"},
		{"defrag --cluster=west --dry-run\n", "batch", 1, "put --cluster before batch"},
		{"defrag --dry-run\n", "batch", 0, "less than 1024.0 GiB"},    // as configured
		{"", "defrag --cluster --dry-run", 0, "less than 1024.0 GiB"}, // as in etcdctl
		{"", "compaction --physical --dry-run", 0, "Plan for cluster east"},
		{"", "compaction 1000000 --yes", 1, "the cluster is only at revision"},
		{"", "compaction --keep=1h", 2, "--keep requires --yes"},
		{"", "compaction --keep=1h --dry-run", 0, "Plan for cluster east"},
		{"", "repair nospace --keep-revisions=-1", 2, "must not be negative"},
		{"", "snapshot save - --keep=1", 2, "--keep requires FILE to be a directory"},
		{"", "snapshot save --keep=1", 0, "Tested by restoring it"},
		{"", "snapshot save --no-proof", 0, "Snapshot saved at " + dir + "/backups/east-"},
		{"", "snapshot save " + dir + "/none/none/", 1, "no such file"},
		{"", "snapshot save --keep=1 " + dir + "/x", 2, "--keep"},
		{"", "cas --absent - -", 0, "true"},
		{"", "get -- -", 0, "-\n-"},
		{"", "cas --absent @/k @/v", 0, "true"},
		{"", "get @/k", 0, "@/v"},
		{"", "put help stored", 0, "OK"},
		{"", "get help", 0, "help\nstored"},
		{"", "cas @/k @/v debug=true", 0, "true"},
		{"", "get @/k", 0, "debug=true"},
		{"", "snapshot save " + dir + "/flags.db --no-proof --insecure-transport=false --insecure-skip-tls-verify=false --debug --hex=true --insecure-discovery --keepalive-time 3s --keepalive-timeout=9s --max-recv-bytes=9 --max-request-bytes=9 -w fields", 0, "Snapshot saved at " + dir + "/flags.db"},
		{"", "member remove m9 -w protobuf", 1, "the cluster has no member"},
		{"", "snapshot check " + file, 1, "contains no etcd database"},
		{"", "snapshot restore " + file, 1, "contains no etcd database"},
		{"", "put /e 1 --endpoints=" + url, 0, "OK"},
		{"", "--endpoints=" + url + " raw get /e", 0, "/e"}, // etcdctl rejects the flag if its variable is set
		{"", "snapshot", 0, "snapshot restore"},
		{"", "defrag --help", 0, "dry-run"},
		{"", "raw defrag --help", 0, "Defragments"},
		{"", "--help", 0, "make-mirror"},
		{"", "batch --help", 0, "--continue-on-error"},
		{"", "--login=nobody get a", 2, "--login"},
		{"", "--cluster=north get a", 2, "there is no"},
		{"", "downgrade enable 3.5", 1, "can only be downgraded to 3.6"},
		{"", "downgrade enable 3.6", 0, "enable downgrade: done"}, // without a question, as in etcdctl
		{"", "downgrade cancel", 0, "Downgrade cancel success"},
	} {
		got := ctl(s.stdin, strings.Fields(s.args)...)
		if got.code != s.code || !strings.Contains(got.out+got.errs, s.want) {
			t.Errorf("%s: exit code %d, want %d with %q\n%.500s%.500s", s.args, got.code, s.code, s.want, got.out, got.errs)
		}
	}
	backupToOutput(t, dir, ctl)
	statusOf(t, filepath.Join(dir, "flags.db"), ctl)
	windows := append(os.Environ(), "ETCDCTL_API=3") // which most scripts set
	for _, v := range plain[len(os.Environ()):] {
		windows = append(windows, v+"\r")
	}
	if got := runAs(t, windows, "", "etcd-monitor", "ctl", "get", "/e"); got.code != 0 || got.errs != "" {
		t.Errorf("with variables from a file with the line ends of Windows: %+v", got)
	}
	if got := ctl("", "lock", "/lock", "env"); got.code != 0 || !strings.Contains(got.out, "ETCD_LOCK_KEY") || strings.Contains(got.out, "ETCDCTL_") || strings.Contains(got.out, "ETCD_MONITOR_CTL_SETTINGS") {
		t.Errorf("a program started by lock inherits the settings: %+v", got)
	}
}

// With -, standard output contains only the backup.
func backupToOutput(t *testing.T, dir string, ctl func(stdin string, args ...string) result) {
	t.Helper()
	got := ctl("", "snapshot", "save", "-", "--command-timeout=1m")
	file := filepath.Join(dir, "piped.db")
	etcdtest.OK(t, os.WriteFile(file, []byte(got.out), 0o600))
	if c, err := snapshot.Read(file); err != nil || c.Copied || got.code != 0 || !strings.Contains(got.errs, "Snapshot saved at standard output") {
		t.Errorf("to standard output: %v, exit code %d, %s", err, got.code, got.errs)
	}
}

// snapshot status prints what etcdutl prints, and fails if the backup is damaged.
func statusOf(t *testing.T, file string, ctl func(stdin string, args ...string) result) {
	t.Helper()
	for _, form := range []string{"simple", "table", "json", "fields"} {
		want := runAs(t, os.Environ(), "", "etcdutl", "snapshot", "status", file, "-w", form)
		if got := runAs(t, os.Environ(), "", "etcd-monitor", "ctl", "snapshot", "status", file, "-w", form); got != want || want.code != 0 || want.out == "" {
			t.Errorf("-w %s: %+v\netcdutl: %+v", form, got, want)
		}
	}
	whole, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	changed := bytes.Clone(whole)
	changed[len(changed)/2] ^= 1
	for want, damaged := range map[string][]byte{"truncated": whole[:len(whole)-5000], "does not match": changed, "contains no etcd database": nil} {
		etcdtest.OK(t, os.WriteFile(file+".damaged", damaged, 0o600))
		if got := ctl("", "snapshot", "status", file+".damaged"); got.code != cli.ExitFailed || got.out != "" || !strings.Contains(got.errs, want) {
			t.Errorf("%+v, want %q", got, want)
		}
	}
}

// Signals are passed on to etcdctl, and its exit code is returned.
func TestCtlInterruptReleasesLockAndExitsZero(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	out := &buffer{}
	cmd := &exec.Cmd{Path: os.Args[0], Args: []string{"etcd-monitor", "ctl", "--endpoints=" + c.Member(0).ClientURL(), "lock", "l"}, Env: append(os.Environ(), "RUN_AS_PROGRAM=1"), Stdout: out, Stderr: out}
	etcdtest.OK(t, cmd.Start())
	await(t, "the lock", func() bool { return strings.Contains(out.String(), "l/") })
	etcdtest.OK(t, cmd.Process.Signal(os.Interrupt))
	ended := time.AfterFunc(time.Minute, func() { _ = cmd.Process.Kill() })
	defer ended.Stop()
	_ = cmd.Wait()
	left, err := c.Client(t).Get(t.Context(), "l/")
	etcdtest.OK(t, err)
	if cmd.ProcessState.ExitCode() != 0 || left.Count != 0 {
		t.Errorf("exit code %d, %d locks are left: %s", cmd.ProcessState.ExitCode(), left.Count, out)
	}
}

// etcdctl takes over ctl's process. Signals that were ignored at the start stay ignored, as with
// nohup, and if ctl is killed, no child is left that could hold a lock.
func TestCtlReplacesItsProcessWithEtcdctl(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	out := &buffer{}
	cmd := &exec.Cmd{
		Path: os.Args[0], Args: []string{"etcd-monitor", "ctl", "watch", "k"}, Stdout: out, Stderr: out, WaitDelay: 10 * time.Second,
		Env: append(os.Environ(), "RUN_AS_PROGRAM=1", "ETCD_MONITOR_ENDPOINTS="+c.Member(0).ClientURL()),
	}
	signal.Ignore(os.Interrupt, syscall.SIGHUP)
	err := cmd.Start()
	signal.Reset(os.Interrupt, syscall.SIGHUP)
	etcdtest.OK(t, err)
	for _, value := range []string{"before", "after the signals"} {
		await(t, value, func() bool {
			_, err := c.Client(t).Put(t.Context(), "k", value)
			etcdtest.OK(t, err)
			return strings.Contains(out.String(), value)
		})
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Process.Signal(syscall.SIGHUP)
	}
	etcdtest.OK(t, cmd.Process.Kill())
	killed := time.Now()
	_ = cmd.Wait() // until nothing holds the output
	if time.Since(killed) >= cmd.WaitDelay {
		t.Error("etcdctl still runs")
	}
}

// A pipe, as from sops or envsubst, can be read only once.
func TestCtlReadsConfigFromPipe(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	for _, line := range []string{"defrag --dry-run", "census"} {
		got := runAs(t, os.Environ(), "etcd: {endpoints: ['"+c.Member(0).ClientURL()+"']}", strings.Fields("etcd-monitor ctl --config.file=/dev/stdin "+line)...)
		if got.code != cli.ExitOK {
			t.Errorf("%s: %+v", line, got)
		}
	}
}
