package logs

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var start = time.Date(2026, 3, 4, 11, 12, 0, 0, time.UTC)

func explain(t testing.TB, logs ...string) Report {
	t.Helper()
	a := New(start)
	for i, log := range logs {
		if err := a.Read(fmt.Sprintf("f%d.log", i), strings.NewReader(log)); err != nil {
			t.Fatal(err)
		}
	}
	r, err := a.Report()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// recorded returns a log of real members. Those in incidents are from TestSoakDiagnoseAndExplainIdentifyEveryCause.
func recorded(t testing.TB, name string) string {
	t.Helper()
	log, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(log)
}

// line returns a line of zap that was written some seconds after start.
func line(second float64, level, message, fields string) string {
	at := start.Add(time.Duration(second * float64(time.Second))).Format(time.RFC3339Nano)
	return fmt.Sprintf(`{"level":%q,"ts":%q,"caller":"etcdserver/util.go:1","msg":%q%s}`+"\n", level, at, message, fields)
}

func slowRead(second float64, key string, took time.Duration, size int) string {
	return line(second, "warn", "apply request took too long",
		fmt.Sprintf(`,"took":%q,"request":%q,"response":"range_response_count:1 size:%d"`, took, fmt.Sprintf("key:%q ", key), size))
}

func TestRecordedIncidentsGetExpectedCause(t *testing.T) {
	for name, want := range map[string]struct{ id, member, text string }{
		"3.5-disk-1":        {id: "slow_disk", member: "m1"},
		"3.7-disk-0":        {id: "slow_disk", member: "m1"},
		"3.6-network-0":     {id: "slow_network"},
		"3.7-large_reads-1": {id: "large_reads", member: "m0", text: "/app/reports/"},
		"3.5-writes-1":      {id: "write_flood", text: "/app/status/"},
		"3.7-writes-1":      {id: "write_flood", text: "/app/status/"}, // Only here, etcd has sampled the traces.
		"3.6-maintenance-0": {id: "maintenance", member: "m2"},

		// A process that is paused leaves the same lines as a slow link, or a slow disk for the WAL alone.
		"3.6-cpu-0": {id: "cause_unknown", text: "CPU"},
		"3.7-cpu-1": {id: "cause_unknown", text: "CPU"},
	} {
		r := explain(t, recorded(t, "incidents/"+name+".log.zst"))
		if ids(r) != want.id || r.Findings[0].Member != want.member || !strings.Contains(r.Summary, want.text) {
			t.Errorf("%s: got %+v, want %+v", name, r.Findings, want)
		}
		for _, g := range r.Expensive {
			if g.Group != "/app/reports/" || want.id != "large_reads" {
				t.Errorf("%s: a victim is blamed: %+v", name, g)
			}
		}
	}
}

// In this log, two commits of the database took 7 s each, while the WAL was fast.
func TestLongBackendCommitsAreBlamedOnDisk(t *testing.T) {
	if r := explain(t, recorded(t, "incidents/3.5-long-commits.log.gz")); ids(r) != "slow_disk" {
		t.Errorf("got %+v", r.Findings)
	}
}

// A pause of the process sometimes falls into a commit. The counts are those of real members at the edges of
// both causes, from TestSoakDiagnoseAndExplainIdentifyEveryCause.
func TestDiskIsBlamedOnlyIfEnoughRequestsWaitedForCommits(t *testing.T) {
	for name, c := range map[string]struct {
		slow, inDatabase int
		want             string
	}{
		"a throttled 3.7 leader":      {slow: 37, inDatabase: 13, want: "cause_unknown"},
		"a throttled 3.6 leader":      {slow: 38, inDatabase: 14, want: "cause_unknown"},
		"a follower with 70 ms syncs": {slow: 62, inDatabase: 28, want: "slow_disk"},
	} {
		var log strings.Builder
		for i := range c.slow {
			second, key := float64(i)/4, fmt.Sprintf("/key/%d", i)
			if i < c.inDatabase {
				request := fmt.Sprintf("header:<> put:<key:%q >", key)
				log.WriteString(line(second, "warn", "apply request took too long", fmt.Sprintf(`,"took":"200ms","request":%q,"response":"size:4"`, request)))
			} else {
				log.WriteString(slowRead(second, key, 200*time.Millisecond, 9))
			}
		}

		if got := ids(explain(t, log.String())); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRecordedStartupFailuresAreClassified(t *testing.T) {
	want := map[string]string{
		"address": "address_in_use", "bootstrapped": "already_bootstrapped", "certificate": "certificate_files", "db": "corrupt_database",
		"flag": "flag_unknown", "permission": "file_access_denied", "removed": "member_removed", "snapdb": "missing_snapshot", "space": "disk_full",
		"version": "etcd_older_than_data", "wal": "corrupt_wal", "stall": "slow_disk", "healthy": "",
	}
	files, err := filepath.Glob("testdata/starts/*.log.gz")
	if err != nil || len(files) < len(want) {
		t.Fatal(files, err)
	}

	for _, file := range files {
		name := filepath.Base(file)
		if got := ids(explain(t, recorded(t, "starts/"+name))); got != want[strings.TrimSuffix(name[4:], ".log.gz")] {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestLinesAboutOneSlowRequestCountOnce(t *testing.T) {
	for _, release := range []string{"3.4", "3.5", "3.7"} {
		r := explain(t, recorded(t, "starts/"+release+"-stall.log.gz"))
		i := slices.IndexFunc(r.Victims, func(g Requests) bool { return g.Group == "/tiny" })
		if i < 0 || r.Victims[i].Count != 1 || len(r.Expensive) > 0 || release != "3.4" && len(r.Victims[i].Callers) != 1 {
			t.Errorf("%s: victims %+v, expensive %+v", release, r.Victims, r.Expensive)
		}
	}
}

func TestReportClassifiesAndSummarisesIncidents(t *testing.T) {
	stall := func(second float64) string { return line(second, "warn", "slow fdatasync", `,"took":"2s"`) }
	full := line(0, "fatal", "failed to save", `,"error":"no space left on device"`)
	peer := func(err string) string {
		return strings.Repeat(line(0, "warn", "prober detected unhealthy status", `,"remote-peer-id":"ab","error":"dial tcp 127.0.0.1:1: `+err+`"`), 2)
	}
	starved := line(0, "info", "trace[1] range", `,"detail":"{range_begin:/a; }","duration":"200ms","steps":["'assemble the response'  (duration: 190ms)"]`)

	for name, c := range map[string]struct{ log, ids, text string }{
		"a large read that waited": {log: slowRead(0, "/a/b", 2*time.Second, 5<<20) + stall(0), ids: "slow_disk"},
		"two episodes":             {log: stall(0) + slowRead(3600, "/registry/pods/", 5*time.Second, 90<<20), ids: "large_reads slow_disk", text: "of pods kept"},
		"a small read":             {log: slowRead(0, "/a", time.Second, 9), ids: "cause_unknown"},
		"starved":                  {log: strings.Repeat(starved, 3), ids: "short_of_cpu"},
		"unreachable":              {log: peer("i/o timeout"), ids: "slow_network"},
		"refused":                  {log: peer("connect: connection refused"), ids: "peer_down"},
		"long compaction":          {log: line(0, "info", "finished scheduled compaction", `,"took":"40s"`), ids: "maintenance"},
		"short compaction":         {log: line(0, "info", "finished scheduled compaction", `,"took":"40ms"`), text: "No slow request"},
		"cut off defragmentation":  {log: line(0, "info", "finished defragmenting directory", `,"path":"abcdef`), ids: "maintenance", text: "unknown length"},
		"votes":                    {log: line(0, "info", "a1 [logterm: 1, index: 3] sent MsgVote request to b2 at term 9", ""), ids: "cause_unknown"},
		"started again":            {log: full + line(60, "info", "ready to serve client requests", ""), ids: "disk_full", text: "since started"},
		"ran on":                   {log: line(0, "error", "purge", `,"error":"permission denied"`) + line(99, "info", "x", ""), ids: "error_survived", text: "kept running"},
		"a client without rights":  {log: "Mar 04 11:12:13 h etcd[1]: failed to apply: auth: permission denied\n"},
		"unknown crash":            {log: line(0, "panic", "surprise", ""), ids: "crashed"},
		"exit seen by systemd":     {log: "Mar 04 11:12:13 h systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE", ids: "crashed"},
		"runtime error":            {log: "2026-03-04T11:12:13Z fatal error: runtime: out of memory", ids: "out_of_memory"},
		"killed":                   {log: "Mar 04 11:12:13 h kernel: Out of memory: Killed process 7 (etcd) total-vm:1kB\n", ids: "out_of_memory"},
		"alarm":                    {log: line(0, "warn", "alarm raised", `,"alarm":"NOSPACE"`) + stall(0), ids: "alarm_active slow_disk"},
		"alarm seen by k3s":        {log: `time="2026-03-04T11:12:13Z" level=warning msg="memberID:1 alarm:NOSPACE "`, ids: "alarm_active"},
		"other cluster":            {log: line(0, "warn", "request cluster ID mismatch", ""), ids: "cluster_id_mismatch"},
		"drift":                    {log: line(0, "warn", "prober found high clock drift", `,"clock-drift":"3s"`), ids: "clock_drift"},
		"expired":                  {log: line(0, "warn", "rejected connection", `,"error":"x509: certificate has expired"`), ids: "certificate_expired"},
		"rejected":                 {log: line(0, "warn", "rejected connection", `,"error":"remote error: tls: bad certificate"`), ids: "certificate_rejected"},
		"a file is no connection": {
			log: line(0, "error", "creating peer listener failed", `,"error":"x509: malformed"`) + line(0, "fatal", "discovery failed", `,"error":"x509: malformed"`),
			ids: "certificate_files",
		},
		"partly understood": {log: line(0, "info", "x", "") + "what\n", text: "Nothing is known about 1 other line"},
	} {
		if r := explain(t, c.log); ids(r) != c.ids || !strings.Contains(r.Summary, c.text) {
			t.Errorf("%s: got %q, %s", name, ids(r), r.Summary)
		}
	}
}

func TestReportFailsWithoutEtcdLines(t *testing.T) {
	for log, want := range map[string]string{
		"": "is empty", "\n\n": "is empty", "hello\n": "no etcd log lines",
		`{"level":"info","ts":1,"caller":"api/handler.go:1","msg":"served"}`: "1 from other programs",
	} {
		a := New(start)
		if err := a.Read("f", strings.NewReader(log)); err != nil {
			t.Fatal(err)
		}
		if _, err := a.Report(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", log, err, want)
		}
	}
}

func TestLogsWithSameMemberIDAreMerged(t *testing.T) {
	of := func(id string, second float64) string {
		return line(second, "info", "x", `,"local-member-id":"`+id+`"`) + line(second, "warn", "slow fdatasync", `,"took":"2s"`)
	}
	for _, logs := range [][]string{{of("aa", 0) + of("bb", 100) + of("aa", 200)}, {of("aa", 200), of("bb", 100), of("aa", 0)}} {
		r := explain(t, logs...)
		if len(r.Members) != 2 || len(r.Timeline) != 3 || r.Timeline[0].Member != r.Timeline[2].Member || r.Timeline[0].Member == r.Timeline[1].Member {
			t.Errorf("members %+v, timeline %+v", r.Members, r.Timeline)
		}
	}
}

func TestKeysAreGroupedByPrefixOrResource(t *testing.T) {
	for key, want := range map[string]string{
		"/registry/pods/default/a": "pods", "/registry/minions": "nodes", "/registry/services/specs/a/b": "services",
		"/registry/cert-manager.io/orders/a/b": "orders.cert-manager.io", "/kubernetes.io/leases/a/b": "leases.coordination.k8s.io",
		"/registry/health": "/registry/health", "/a/b/c/d": "/a/b/", "/a/b": "/a/", "a": "a", "/": "/", "": noKey,
	} {
		if got := resourceName(string(prefixOf([]byte(key)))); got != want {
			t.Errorf("%q: got %q, want %q", key, got, want)
		}
	}
}

// Every line has a new prefix, caller, peer and period, and there are too many members.
func TestLogAnalysisUsesBoundedMemory(t *testing.T) {
	const rounds = 40_000
	in, out := io.Pipe()
	go func() {
		for i := range rounds {
			second := float64(100 * i)
			fmt.Fprintf(out, "m%d | %s", i%100, line(second, "warn", "request stats",
				fmt.Sprintf(`,"time spent":"1s","remote":"h%d:1","response type":"/Range","request content":"key:\"/%0200d/x\""`, i, i)))
			fmt.Fprint(out, line(second, "warn", "peer became inactive", fmt.Sprintf(`,"peer-id":"%0200d"`, i)))
		}
		fmt.Fprint(out, slowRead(100*rounds, "/late/", 3*time.Second, 50<<20))
		out.Close()
	}()

	a := New(start)
	if err := a.Read("f", in); err != nil {
		t.Fatal(err)
	}
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	r, err := a.Report()
	if err != nil || memory.HeapAlloc > 25<<20 || len(r.Timeline) > maxShownEvents {
		t.Fatalf("%v, %d bytes, %d events", err, memory.HeapAlloc, len(r.Timeline))
	}

	var victims int64
	for _, g := range r.Victims {
		victims += g.Count
	}
	if victims != rounds || len(r.Expensive) != 1 || r.Expensive[0].Group != "/late/" {
		t.Errorf("%d victims, expensive %+v", victims, r.Expensive)
	}
}

// The first member may have been upgraded after its log was saved.
func TestVersionSkewRequiresLogsFromSamePeriod(t *testing.T) {
	for later, want := range map[time.Duration]bool{time.Minute: true, 24 * time.Hour: false} {
		r := explain(t,
			line(0, "info", "starting an etcd server", `,"name":"a","etcd-version":"3.5.21"`),
			line(later.Seconds(), "info", "starting an etcd server", `,"name":"b","etcd-version":"3.6.4"`))

		mixed := slices.ContainsFunc(r.Versions, func(f check.Finding) bool { return f.ID == check.VersionSkew })
		if mixed != want {
			t.Errorf("%s apart: got %v", later, r.Versions)
		}
	}
}
