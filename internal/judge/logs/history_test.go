package logs

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
)

func identifies(second float64) string { return line(second, "info", "x", `,"local-member-id":"aa"`) }

func starts(second float64, version string) string {
	return line(second, "info", "starting an etcd server", `,"name":"a","etcd-version":"`+version+`"`)
}

func comesUp(second float64, version string) string {
	return starts(second, version) + identifies(second) + line(second+1, "info", "ready to serve client requests", "")
}

func dies(second float64, err string) string {
	return line(second, "fatal", "failed", fmt.Sprintf(`,"error":%q`, err))
}

func inJournal(second int, program, text string) string {
	pid := crc32.ChecksumIEEE([]byte(program))
	return fmt.Sprintf("2026-03-04T11:12:%02dZ h %s[%d]: %s\n", second, program, pid, strings.TrimSpace(text))
}

// describe returns the text and the figures of all findings.
func describe(r Report) string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, fmt.Sprint(f.Severity, ": ", f.Text, f.Figures))
	}
	return strings.Join(all, "\n")
}

func TestFindingsDescribeLatestState(t *testing.T) {
	const v = "3.5.21"
	up, defrag := comesUp(0, v), line(10, "info", "defragmenting", "")
	alarm := func(second float64, verb, kind string) string {
		return line(second, "warn", "alarm "+verb, `,"alarm":"`+kind+`"`)
	}
	exits := func(second int) string {
		return inJournal(second, "systemd", "etcd.service: Main process exited, code=exited, status=2/INVALIDARGUMENT")
	}
	rejects := func(second int, flag string) string {
		return inJournal(second, "etcd", "flag provided but not defined: "+flag) + exits(second)
	}

	newestFirst := slices.Collect(strings.Lines(up + dies(50, "input/output error") + comesUp(100, v)))
	slices.Reverse(newestFirst)

	for name, c := range map[string]struct{ log, ids, says string }{
		"another crash":    {log: up + dies(5, "old") + comesUp(100, v) + dies(900, "new"), ids: "crashed", says: "error: failed: new"},
		"another file":     {log: dies(0, "/a: permission denied") + starts(0.2, v) + dies(0.3, "/b: permission denied"), ids: "file_access_denied", says: "/b"},
		"another flag":     {log: rejects(0, "-old") + rejects(5, "-new"), ids: "flag_unknown", says: "-new"},
		"a slow core dump": {log: inJournal(0, "etcd", "panic: surprise") + exits(9), ids: "crashed", says: "error: panic: surprise"},
		"a crash soon after a repair": {
			log: dies(0, "address already in use") + comesUp(10, v) + dies(40, "new"), ids: "crashed address_in_use", says: "critical",
		},
		"a panic within a second of serving": {
			log: inJournal(0, "etcd", line(0.5, "info", "ready to serve client requests", "")) + inJournal(0, "etcd", "panic: x"),
			ids: "crashed", says: "critical",
		},
		"an error that was once fatal": {
			log: dies(0, "no space left on device") + comesUp(10, v) + line(900, "warn", "x", `,"error":"no space left on device"`),
			ids: "error_survived", says: "kept running",
		},
		"the newest line first": {log: strings.Join(newestFirst, ""), ids: "disk_error", says: "since started"},
		"a clock set back":      {log: comesUp(900, v) + up + dies(50, "new"), ids: "crashed", says: "critical"},

		"a failed defragmentation": {log: up + defrag + line(10.1, "warn", "failed to defragment", "") + identifies(9000)},
		"one that failed late":     {log: up + defrag + line(15, "warn", "failed to defragment", "") + identifies(9000), ids: "maintenance", says: "of 5"},
		"a crash during one":       {log: up + defrag + dies(10.1, "new") + line(9000, "info", "Running: ", ""), ids: "crashed"},
		"one that is running":      {log: up + defrag + identifies(15), ids: "maintenance", says: "of 5"},
		"one within a second":      {log: up + defrag + line(10, "info", "finished defragmenting directory", "")},

		"disarmed":           {log: alarm(0, "raised", "NOSPACE") + alarm(9, "disarmed", "NOSPACE"), ids: "alarm_active", says: "info: "},
		"raised again":       {log: alarm(0, "disarmed", "NOSPACE") + alarm(9, "raised", "NOSPACE"), ids: "alarm_active", says: "critical"},
		"data still differs": {log: alarm(0, "raised", "CORRUPT") + alarm(9, "disarmed", "CORRUPT"), ids: "alarm_active", says: "critical"},
		"disarmed in etcd 3.4": {
			log: "2026-03-04 11:12:13.000000 W | etcdserver: alarm NOSPACE raised by peer aa\n" +
				"2026-03-04 11:12:19.000000 I | etcdserver: alarm disarmed action:DEACTIVATE memberID:170 alarm:NOSPACE\n",
			ids: "alarm_active", says: "info: ",
		},
	} {
		if r := explain(t, c.log); ids(r) != c.ids || !strings.Contains(describe(r), c.says) {
			t.Errorf("%s: got %q: %s", name, ids(r), describe(r))
		}
	}
}

// A shell expands etcd.log* to the newest file first.
func TestOrderOfRotatedLogsDoesNotMatter(t *testing.T) {
	up, upgraded := comesUp(0, "3.5.21"), comesUp(100, "3.6.4")
	forces := line(100, "info", "forcing restart member", `,"local-member-id":"aa"`) + line(100, "info", "removed member", "")

	for name, c := range map[string]struct{ older, newer, ids, says string }{
		"repaired": {older: up + dies(50, "input/output error"), newer: upgraded, ids: "disk_error", says: "since started"},
		"forced":   {older: up, newer: starts(100, "3.6.4") + forces, ids: "new_cluster_forced", says: "which removed all"},
		"crashed":  {older: up + dies(50, "old"), newer: upgraded + dies(900, "new"), ids: "crashed", says: "error: failed: new"},
		"stopped":  {older: up, newer: upgraded + line(200, "info", "received signal; shutting down", ""), says: "told to stop"},

		"killed while defragmenting": {older: up + line(10, "info", "defragmenting", ""), newer: upgraded + identifies(9000)},
		"forced without an ID": {
			older: up, newer: starts(100, "3.6.4") + line(100, "info", "forcing restart of member", ""), ids: "new_cluster_forced",
		},
	} {
		for order, logs := range map[string][]string{"oldest first": {c.older, c.newer}, "newest first": {c.newer, c.older}} {
			r := explain(t, logs...)
			if ids(r) != c.ids || !strings.Contains(r.Summary, c.says) || r.Members[0].Version != "3.6.4" {
				t.Errorf("%s, %s: got %q, %+v: %s", name, order, ids(r), r.Members, r.Summary)
			}
		}
	}
}

// With dates in their names, a shell lists the newest file first, and then the others from the oldest on.
func TestOrderOfThreeRotatedLogsDoesNotMatter(t *testing.T) {
	up, upgraded, quiet := comesUp(0, "3.5.21"), comesUp(100, "3.6.4"), identifies(9000)
	forced := starts(100, "3.6.4") + line(100, "info", "forcing restart member", `,"local-member-id":"aa"`) +
		line(100, "info", "removed member", "") + line(101, "info", "ready to serve client requests", "")
	adds := func(second float64) string { return line(second, "info", "added member", `,"local-member-id":"aa"`) }

	for name, c := range map[string]struct{ oldest, middle, newest, says string }{
		"repaired":                   {oldest: up + dies(50, "input/output error"), middle: upgraded, newest: quiet, says: "since started"},
		"grew before a forced start": {oldest: up + adds(50), middle: forced, newest: quiet, says: "which removed all"},
		"grew after a forced start":  {oldest: up + adds(50), middle: forced, newest: adds(9000), says: "added since"},
		"replayed an addition":       {oldest: up, middle: forced, newest: starts(9000, "3.6.4") + adds(9000), says: "which removed all"},
	} {
		logs := []string{c.oldest, c.middle, c.newest}
		for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			r := explain(t, logs[order[0]], logs[order[1]], logs[order[2]])
			if !strings.Contains(describe(r), c.says) || r.Members[0].Version != "3.6.4" {
				t.Errorf("%s, in the order %v: got %+v: %s", name, order, r.Members, describe(r))
			}
		}
	}
}

func TestUnrelatedLinesAreNoFaultOfMember(t *testing.T) {
	for _, other := range []string{
		inJournal(5, "kubelet", "panic: runtime error"),
		inJournal(5, "coredns", "flag provided but not defined: -x"),
		inJournal(5, "app", `{"level":"fatal","caller":"storage/db.go:1","msg":"no space left on device"}`),
		inJournal(5, "etcd-backup.sh", "write /mnt/a: no space left on device"),
		inJournal(5, "etcdctl", "open /a: permission denied"),
		inJournal(5, "etcd", "recognized and used environment variable ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true"),
		inJournal(5, "etcd", "2026-03-04 11:12:05.000000 W | pkg/flags: unrecognized environment variable ETCD_CORRUPT_CHECK=1"),
		inJournal(5, "etcd", line(5, "warn", "rejecting HTTP request to prevent DNS rebinding attacks", `,"host":"lb"`)),
		inJournal(5, "etcd", line(5, "info", "got bootstrap from DNS for etcd-server", `,"node":"0=http://b:2380"`)),
	} {
		r := explain(t, inJournal(0, "etcd", identifies(0))+other)
		if len(r.Members) != 1 || strings.Contains(describe(r), "Member h") {
			t.Errorf("%sgot %+v: %s", other, r.Members, describe(r))
		}
	}

	for server, panics := range map[string]string{"k3s": "k3s", "etcd": "bash", "etcd3": "ionice", "0123456789ab": "ba9876543210"} {
		if r := explain(t, inJournal(0, server, identifies(0))+inJournal(5, panics, "panic: x")); ids(r) != "crashed" {
			t.Errorf("a panic of %s: got %q", panics, ids(r))
		}
	}
}

func TestPanicUnderNameOfStartScriptIsFound(t *testing.T) {
	for _, format := range []string{"2026-03-04T11:12:00Z h %s[%d]: %s\n", `{"SYSLOG_IDENTIFIER":%q,"_PID":"%d","MESSAGE":%q}` + "\n"} {
		for pid, want := range map[int]string{7: "crashed", 8: ""} {
			log := fmt.Sprintf(format, "etcd", 7, "ready to serve client requests") + fmt.Sprintf(format, "start.sh", pid, "panic: x")
			if got := ids(explain(t, log)); got != want {
				t.Errorf("%sgot %q", log, got)
			}
		}
	}
}
