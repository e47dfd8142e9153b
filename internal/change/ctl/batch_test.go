package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// runBatch runs the lines with --continue-on-error, and returns their results.
func runBatch(t *testing.T, endpoint string, lines []string, flags ...string) []BatchLine {
	t.Helper()
	dir := t.TempDir()
	// etcdctl replaces gRPC's logger for each command, without a lock. The detector's report would be a line's output.
	t.Setenv("GORACE", os.Getenv("GORACE")+" atexit_sleep_ms=0 log_path="+filepath.Join(dir, "race"))
	write(t, filepath.Join(dir, "batch"), strings.Join(lines, "\n"))

	_, stdout, stderr := runArgs(t, append(flags, "--endpoints="+endpoint, "batch", "--continue-on-error", "-wjson", filepath.Join(dir, "batch"))...)
	var results []BatchLine
	for text := range strings.Lines(stdout) {
		var l BatchLine
		etcdtest.OK(t, json.Unmarshal([]byte(text), &l))
		results = append(results, l)
	}
	if len(results) != len(lines) {
		t.Fatalf("%d results for %d lines: %s", len(results), len(lines), stderr)
	}
	return results
}

// differsByRun matches what differs between two clusters and two runs.
var differsByRun = regexp.MustCompile(`(?i)(cluster_?id|member_?id|"ID)"? ?: ?"?\w+|lease [0-9a-f]{16}|remaining\(\d+s\)|"ttl":\d+|(?m:^\{"level".*$)`)

// compareWithProcesses runs the lines on two new clusters, once as usual and once with a process for each line.
func compareWithProcesses(t *testing.T, lines []string) []BatchLine {
	t.Helper()
	lines = append(lines, `get "" --prefix -w json`)
	run := func() []BatchLine {
		c := etcdtest.New(t, etcdtest.Options{Members: 1})
		for _, id := range []int64{7, 8, 9} {
			_, err := pb.NewLeaseClient(c.Client(t).ActiveConnection()).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: 3600})
			etcdtest.OK(t, err)
		}
		return runBatch(t, c.Endpoints()[0], lines)
	}
	got := run()

	defer func(all []string) { sharedCommands = all }(sharedCommands)
	sharedCommands = nil
	want := run()

	result := func(l BatchLine) string {
		return differsByRun.ReplaceAllString(fmt.Sprintf("exit code %d\nstdout:\n%s\nstderr:\n%s", l.ExitCode, l.Output, l.Errors), "")
	}
	for i := range want {
		if result(got[i]) != result(want[i]) {
			t.Fatalf("line %d, %q, after %q:\n%s\nbut in its own process:\n%s", i+1, lines[i], lines[max(i-1, 0)], result(got[i]), result(want[i]))
		}
	}
	return got
}

// TestWorkerResetsEveryFlag takes the flags from etcdctl, so that it covers those of a new release.
func TestWorkerResetsEveryFlag(t *testing.T) {
	defer resetFlags(etcdctlRoot)
	samples := map[string]string{"int": "7", "int64": "7", "duration": "7s", "string": "7", "stringSlice": "7"}

	for _, name := range sharedCommands {
		cmd, _, err := etcdctlRoot.Find(strings.Fields(name))
		if err != nil || !canShareWorker(strings.Fields(name)) {
			t.Fatalf("%s cannot share a worker: %v", name, err)
		}
		for _, f := range flagsOf(cmd) {
			sample := samples[f.Value.Type()]
			if f.Value.Type() == "bool" {
				sample = fmt.Sprint(f.DefValue == "false")
			}
			if err := cmd.ParseFlags([]string{"--" + f.Name + "=" + sample}); err != nil || sample == "" {
				t.Fatalf("%s --%s has the new type %s: check that resetFlags handles it: %v", name, f.Name, f.Value.Type(), err)
			}

			resetFlags(etcdctlRoot)
			want := f.DefValue
			if f.Name == "endpoints" {
				want = "[]"
			}
			if f.Changed || f.Value.String() != want {
				t.Errorf("%s --%s is left at %s, changed: %t", name, f.Name, f.Value, f.Changed)
			}
		}
	}
}

// flagsOf returns a command's flags, with the global ones and --help.
func flagsOf(cmd *cobra.Command) (flags []*pflag.Flag) {
	cmd.InitDefaultHelpFlag()
	cmd.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
	return flags
}

func TestOnlySelfContainedLinesShareWorker(t *testing.T) {
	for line, want := range map[string]bool{
		"put a b": true, "-w json ge a --prefix": true, "lease -w json grant 5": true, "put -- a --user": true,
		"watch a": false, "lock a": false, "lease keep-alive 1": false, "txn": false, "lease": false, "nonsense": false,
		"--prefix get watch": false, // cobra takes "get" for the flag's value
		"get a --user=ann":   false, "get a -d a.invalid": false, "get a --keepalive-time=1s": false, "get a --debug": false, "put a \x00": false,
	} {
		if canShareWorker(strings.Fields(line)) != want {
			t.Errorf("%q: want %t", line, want)
		}
	}
}

// TestBatchCarriesNoFlagOver follows each flag of each shared command with the same command without it.
func TestBatchCarriesNoFlagOver(t *testing.T) {
	suite.Integration(t)
	const grants = "role grant-permission r read /a\nrole grant-permission r read /p --prefix\nrole grant-permission r read /f --from-key"
	// Each command's arguments, and the lines that let it succeed again.
	uses := map[string][2]string{
		"del": {"/a", "put /a 1\nput /a/b 2\nput /c 3"}, "get": {"/a /b", "put /a 1\nput /a/b 2"}, "put": {"/a 1", "put /a 0 --lease=7"},
		"lease grant": {"600"}, "lease list": {}, "lease revoke": {"8"}, "lease timetolive": {"7"},
		"role add": {"new", "role delete new"}, "role delete": {"new", "role add new"}, "role get": {"r"}, "role list": {},
		"role grant-permission": {"r read /a", "role get r"}, "role revoke-permission": {"r /a", grants},
		"user add": {"new:pw", "user delete new"}, "user delete": {"new", "user add new --no-password"}, "user get": {"u"}, "user list": {},
		"user grant-role": {"u r"}, "user revoke-role": {"u r", "user grant-role u r"},
	}
	samples := map[string]string{
		"write-out": "json", "consistency": "s", "order": "DESCEND", "sort-by": "VALUE", "lease": "7", "interactive": "false",
		"command-timeout": "20s", "dial-timeout": "20s", "max-recv-bytes": "3000000", "max-request-bytes": "100", "rev": "2", "limit": "1",
		"max-create-rev": "1", "max-mod-rev": "1",
	}

	// The arguments for flags that do not go with the usual ones.
	special := map[string]string{
		"get --prefix": "/a", "get --from-key": "/a", "get --count-only": "/a -w fields", "put --ignore-value": "/a",
		"user add --no-password": "other", "lease revoke --write-out=json": "9",
		"role revoke-permission --prefix": "r /p", "role revoke-permission --from-key": "r /f",
	}

	flagged := map[int]bool{}
	lines := []string{"role add r", "user add u --no-password", "user grant-role u r"}
	commands := slices.Clone(sharedCommands)
	slices.Reverse(commands) // lease list must come before the leases, whose IDs vary.
	for _, name := range commands {
		use, known := uses[name]
		cmd, _, err := etcdctlRoot.Find(strings.Fields(name))
		if !known || err != nil {
			t.Fatalf("add %s to uses: %v", name, err)
		}

		for _, f := range flagsOf(cmd) {
			flag := "--" + f.Name
			if sample := samples[f.Name]; sample != "" {
				flag += "=" + sample
			} else if f.NoOptDefVal == "" {
				flag += "=1000"
			}
			// The same code reads the global flags for all commands.
			isRepeat := etcdctlRoot.PersistentFlags().Lookup(f.Name) != nil && name != "get" && f.Name != "write-out"
			if isRepeat || !canShareWorker(strings.Fields(name+" "+flag)) {
				continue
			}
			with := name + " " + cmp.Or(special[name+" "+flag], use[0]) + " " + flag
			flagged[len(lines)+len(slices.Collect(strings.Lines(use[1])))] = true
			for _, line := range []string{use[1], with, use[1], name + " " + use[0]} {
				lines = slices.AppendSeq(lines, strings.FieldsFuncSeq(line, func(r rune) bool { return r == '\n' }))
			}
		}
	}

	for i, l := range compareWithProcesses(t, lines) {
		if flagged[i] && l.ExitCode != cli.ExitOK {
			t.Errorf("%q ended the worker, so it proves nothing: %s", l.Command, l.Errors)
		}
	}
}

func TestRandomBatchMatchesOneProcessPerLine(t *testing.T) {
	suite.Integration(t)
	t.Setenv("ETCDCTL_COMMAND_TIMEOUT", "30s") // etcdctl exits if a variable's flag seems to be set already.
	forms := []string{
		"put K V", "put K V", "put K V --prev-kv", "put K --ignore-value", "put -w json K V", "get K", "get K --prefix", "get K --stream --prefix",
		"get K --from-key --keys-only --limit=2", "get K --print-value-only", "get K --hex", "get K --count-only -w fields", "del K",
		"del K --prefix --prev-kv", "get K --command-timeout=20s", "put --help", "cas --absent K V", "raw get K",
		"put K V --lease=1", "get K --prefix --from-key", "get K --rev=99999", "get K -w nonsense",
	}
	keys := []string{"/a", "/a/b", "/ab", "/c", "'/d e'"}
	values := []string{"1", "''", `$'\xff\n"'`, "'two words'", `$'\x00'`, strings.Repeat("x", 70_000)}

	random := rand.New(rand.NewPCG(1, 2))
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	var lines []string
	for range 200 {
		lines = append(lines, strings.NewReplacer("K", pick(keys), "V", pick(values)).Replace(pick(forms)))
	}
	compareWithProcesses(t, lines)
}

// A token that outlived its line would be refused once authentication has been switched off and on.
func TestBatchLogsInForEachLine(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "pw"}})
	lines := []string{"put /a 1", "auth disable", "auth enable", "get /a", "user add ann:pw", "get /a", "get /a --user=ann:pw", "get /a"}
	for i, l := range runBatch(t, c.Endpoints()[0], lines, "--user=root:pw") {
		if refused := strings.Contains(lines[i], "--user"); refused != (l.ExitCode != cli.ExitOK) {
			t.Errorf("%+v", l)
		}
	}
}

func TestBatchSharesProcessAndConnection(t *testing.T) {
	suite.Integration(t)
	member := strings.TrimPrefix(etcdtest.New(t, etcdtest.Options{Members: 1}).Endpoints()[0], "http://")
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	defer func() { _ = relay.Close() }()

	var connections atomic.Int64
	go func() {
		for client, err := relay.Accept(); err == nil; client, err = relay.Accept() {
			connections.Add(1)
			if server, err := net.Dial("tcp", member); err == nil {
				go func() { _, _ = io.Copy(client, server); _ = client.Close() }()
				go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
			}
		}
	}()

	const n = 2*linesPerWorker + 1
	results := runBatch(t, relay.Addr().String(), slices.Repeat([]string{"put /a 1 -w json"}, n))
	for i, l := range results {
		if !strings.Contains(l.Output, fmt.Sprintf(`"revision":%d,`, i+2)) {
			t.Fatalf("a line ran twice or not at all: %+v", l)
		}
	}
	if got := connections.Load(); got > n/2 {
		t.Errorf("%d connections for %d lines", got, n)
	}
}

func TestCheckedBatchKeepsOnlyItsText(t *testing.T) {
	b := &batch{file: "-", target: &target{stdin: strings.NewReader(strings.Repeat("put a b\n", 100_000))}}
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}

	before := heap()
	file, err := b.read()
	etcdtest.OK(t, err)
	if grown := heap() - before; grown > 3*len(file.text) {
		t.Errorf("%d bytes for a file of %d", grown, len(file.text))
	}
	runtime.KeepAlive(b)
}

func TestBatchTextIsDecodedLikeOtherFiles(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for _, data := range []string{"", "# a\rget a\r", "\xef\xbb\xbfget a\r\n", "\xff\xfea\x00\n\x00", strings.Repeat("get a\n", largeBatchBytes/5)} {
		want, _ := textfile.Text([]byte(data))
		if got, err := readBatchText(strings.NewReader(data)); err != nil || got != string(want) {
			t.Errorf("%.20q: %.20q, %v", data, got, err)
		}
	}
}

func TestBatchRefusesExcessiveSizes(t *testing.T) {
	const maxCommandWords, maxCommandBytes = 100_000, 8 << 20 // the limits of package shellwords
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	file := filepath.Join(t.TempDir(), "batch")
	for arguments, want := range map[string]string{
		strings.Repeat(" a", 2*maxCommandWords):      ":2: the command has more than",
		strings.Repeat("a", maxCommandBytes):         ":2: the command is longer than",
		"'" + strings.Repeat("a\n", maxCommandBytes): ":2: the command is longer than",
	} {
		write(t, file, "get a\nget "+arguments)
		if code, _, stderr := runArgs(t, "batch", file); code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("exit %d: %s", code, stderr)
		}
	}

	etcdtest.OK(t, os.Truncate(file, maxBatchBytes+1))
	f, err := os.Open(file)
	etcdtest.OK(t, err)
	defer func() { _ = f.Close() }()
	_, err = readBatchText(f)
	if read, _ := f.Seek(0, io.SeekCurrent); err == nil || read > 0 {
		t.Errorf("after %d bytes: %v", read, err)
	}
	if _, err = readBatchText(io.MultiReader(f)); err == nil || !strings.Contains(err.Error(), "larger than") {
		t.Errorf("from a pipe: %v", err)
	}
}

func TestLoginMovesRequestsToItsOwnConnection(t *testing.T) {
	intercept := reuseConnection()
	for range 2 {
		own, err := grpc.NewClient("passthrough:///127.0.0.1:1", grpc.WithTransportCredentials(insecure.NewCredentials()))
		etcdtest.OK(t, err)
		t.Cleanup(func() { _ = own.Close() })

		for _, method := range []string{pb.Auth_Authenticate_FullMethodName, pb.KV_Put_FullMethodName} {
			etcdtest.OK(t, intercept(t.Context(), method, nil, nil, own,
				func(_ context.Context, _ string, _, _ any, used *grpc.ClientConn, _ ...grpc.CallOption) error {
					if used != own {
						t.Errorf("%s was sent with the token of an earlier line", method)
					}
					return nil
				}))
		}
	}
}
