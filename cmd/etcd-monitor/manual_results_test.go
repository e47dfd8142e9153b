package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestManualExitCodesMatchProgram: the tables of exit codes have each code of their command, with its
// meaning. The tests of the commands bring these cases about.
func TestManualExitCodesMatchProgram(t *testing.T) {
	for _, c := range []struct {
		document, head string
		meanings       map[int]string
	}{
		{"diagnose.md", "Exit code | Meaning", map[int]string{
			cli.ExitOK: "healthy", cli.ExitFailed: "the diagnosis failed", cli.ExitUsage: "invalid flags",
			exitDegraded: "degraded", exitUnhealthy: "unhealthy", exitHealthUnknown: "the health is unknown",
		}},
		{"benchmarking.md", "Code | Meaning", map[int]string{
			cli.ExitOK: "completed", cli.ExitFailed: "failed", cli.ExitUsage: "invalid flags", exitSLOMissed: "an SLO was missed",
			exitTooManyErrors: "more operations failed", exitNotPushed: "completed and saved, but the push failed",
			cli.ExitInterrupted: "interrupted", cli.ExitTerminated: "interrupted or terminated",
		}},
	} {
		rows := map[string]string{}
		for _, row := range manualTable(t, c.document, c.head) {
			for code := range strings.SplitSeq(row[0], ", ") {
				rows[code] = row[1]
			}
		}
		if len(rows) != len(c.meanings) {
			t.Errorf("%s has the exit codes %v, want %d", c.document, slices.Sorted(maps.Keys(rows)), len(c.meanings))
		}
		for code, meaning := range c.meanings {
			if got := rows[fmt.Sprint(code)]; !strings.HasPrefix(got, meaning) {
				t.Errorf("%s: exit code %d means %q, but the table says %q", c.document, code, meaning, got)
			}
		}
	}

	manualSays(t, "operations.md", fmt.Sprintf("`false` with exit code %d", ctl.ExitNotSwapped))
	manualSays(t, "operations.md", fmt.Sprintf("| %d | No, or not certain: `cas`, `ok-to-stop`, a backup that is doubtful", ctl.ExitUntested))
	manualSays(t, "benchmarking.md", fmt.Sprintf("| worse | %d |", exitSLOMissed))
}

// TestManualErrorsMatchCheckConfigOutput brings about the errors and warnings that configuration.md and
// troubleshooting.md describe.
func TestManualErrorsMatchCheckConfigOutput(t *testing.T) {
	const policy = "remediation: {enabled: true, policies: [{name: fragmentation, %s}]}"
	for _, c := range []struct {
		document, says string
		file, flag     string
		code           int
		stderr         string // a regular expression, with FILE for the name of the file
	}{
		{
			"configuration.md", "All errors are reported at once, as `file:line:column: key: message`",
			"api:\n  port: many\nlogging:\n  levl: info\n", "", cli.ExitFailed, `(?m)^FILE:2:9: api\.port: \S.*\nFILE:4:3: logging\.levl: \S`,
		},
		{"configuration.md", "duplicate keys", "api: {port: 1, port: 2}", "", cli.ExitFailed, `FILE:1:16: api\.port: `},
		{"configuration.md", "Anchors, aliases and multiple documents are not supported", "api: &a {}\nlogging: *a", "", cli.ExitFailed, `FILE:1:6: `},
		{"configuration.md", "the maximum size is 1 MiB", strings.Repeat("#\n", 1<<19+1), "", cli.ExitFailed, `FILE.*1 MiB`},
		{"configuration.md", "a key whose feature is off", "remediation: {dry_run: false}", "", cli.ExitOK, `FILE:1:24: warning: remediation\.dry_run: has no effect`},
		{"configuration.md", "Flags for a single cluster cannot be combined with `clusters`", "clusters: [{name: a, endpoints: ['127.0.0.1:1']}]", "--endpoints=127.0.0.1:2", cli.ExitFailed, `--endpoints.*clusters`},
		{"configuration.md", "The last two require `dry_run: false`", fmt.Sprintf(policy, "mode: act"), "", cli.ExitOK, `warning: .*mode: has no effect: remediation\.dry_run`},
		{"configuration.md", "keys that have no effect", fmt.Sprintf(policy, "labels: {env: prod}"), "", cli.ExitOK, `warning: .*labels: has no effect: `},
		{"remedies.md", "between 1m and 7d", fmt.Sprintf(policy, "when: for 8d"), "", cli.ExitFailed, `when: .*more than 7d`},
		{"remedies.md", "above 0 and below 100 %", fmt.Sprintf(policy, "when: reclaimable > 30"), "", cli.ExitFailed, `when: .*not below 1`},
		{"remedies.md", "There is no `or` and no `>=`", fmt.Sprintf(policy, "when: reclaimable>=0.3"), "", cli.ExitFailed, `when: .*write >`},
		{"troubleshooting.md", "Exit code 2 means invalid flags", "{}", "--nonsense", cli.ExitUsage, `--nonsense`},
	} {
		manualSays(t, c.document, c.says)
		file := filepath.Join(t.TempDir(), "monitor.yml")
		write(t, file, c.file)

		code, _, stderr := commandLine(t.Context(), "check config "+c.flag, file)
		if want := regexp.MustCompile(strings.ReplaceAll(c.stderr, "FILE", regexp.QuoteMeta(file))); code != c.code || !want.MatchString(stderr) {
			t.Errorf("%s says %q, so want exit code %d and %s, but got %d and:\n%s", c.document, c.says, c.code, c.stderr, code, stderr)
		}
	}
}

// TestManualSampleOutputMatchesRealOutput compares the output that the manual shows with that of the commands.
func TestManualSampleOutputMatchesRealOutput(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, dir := etcdtest.New(t, etcdtest.Options{Members: 3, LogLevel: "error"}), t.TempDir()
	endpoints := "--endpoints=" + strings.Join(c.Endpoints(), ",")

	// No cluster meets this target, so the report has a line for it as the sample does.
	_, out, stderr := commandLine(t.Context(), "benchmark mixed --rate=200 --duration=2s --slo-p99-ms=0.001", endpoints)
	resembles(t, "benchmarking.md", "mixed on cluster", out+stderr)

	_, out, stderr = commandLine(t.Context(), "ctl snapshot save", endpoints, dir+"/")
	resembles(t, "kubernetes.md", "Tested by restoring it", out+stderr)

	file := filepath.Join(dir, "monitor.yml")
	write(t, file, "etcd: {name: east, endpoints: ['"+strings.Join(c.Endpoints(), "', '")+"'], db_quota_bytes: 1GiB}\nstorage: {path: history.db}\n")
	storeHistory(t, file, time.Now().Add(-3*time.Hour).Truncate(time.Minute))
	_, out, stderr = commandLine(t.Context(), "remedies test --from=5h", "--config.file="+file)
	resembles(t, "remedies.md", "Policy fragmentation would", out+stderr)

	etcdtest.OK(t, c.Member(2).Kill())
	etcdtest.Eventually(t, time.Minute, "the cluster to be degraded", func() bool {
		var code int
		code, out, stderr = commandLine(t.Context(), "diagnose --duration=2s", endpoints)
		return code == exitDegraded
	})
	resembles(t, "diagnose.md", "is degraded", out+stderr)
}

var (
	// measured matches what differs between two runs: numbers with their units, and who leads.
	measured = regexp.MustCompile(`(<= )?\d[\d.:-]*( (µs|ms|s|[KMG]i?B)\b)?| \(leader\)`)
	// variableLine matches the lines of a report that depend on the machine, or on more than
	// the stored history has: steps need a leader, versions and a backup.
	variableLine = regexp.MustCompile(`^(\.\.\.|bottleneck:|steps:|m\d)`)
)

// resembles checks that the output has each line of the block with these words, in the same order.
func resembles(t *testing.T, document, words, output string) {
	t.Helper()
	shape := func(line string) string {
		return strings.Join(strings.Fields(measured.ReplaceAllString(line, "")), " ")
	}
	var printed []string
	for line := range strings.Lines(output) {
		printed = append(printed, shape(line))
	}

	sample := manualBlock(t, document, words)
	for line := range strings.Lines(sample.text) {
		if line = strings.TrimSpace(line); line == "" || variableLine.MatchString(line) {
			continue
		}
		at := slices.IndexFunc(printed, func(p string) bool { return strings.HasPrefix(p, shape(line)) })
		if at < 0 {
			t.Errorf("%s shows %q, but the command prints:\n%s", sample.where, line, output)
			return
		}
		printed = printed[at+1:]
	}
}
