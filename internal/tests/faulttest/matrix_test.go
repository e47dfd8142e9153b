package faulttest

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The matrix takes half an hour of real faults, so make golden must not write it.
var updateMatrix = flag.Bool("update-matrix", false, "write the results of TestFaults to docs/fault-matrix.md")

const matrixFile = root + "/docs/fault-matrix.md"

const preface = `# Fault matrix

This page shows which alerts fire for each fault, and how soon. It is written by ` + "`make faults`" + ` from runs on real etcd clusters, of the version in go.mod, with a real exporter, Prometheus, the exporter's rules and the native rules (the last run was on %s, %d CPUs, %s). Each row shows the last successful test of a fault: all expected alerts fired, and there were no false alarms.

Prometheus scrapes and evaluates every 5 seconds. So that alerts that need hours fire within minutes, every duration in a rule is divided by %d, but is never less than four scrapes. Members measure round trips to their peers as moving averages, every 30 seconds, so the ranges of those rules are divided by %d and their ` + "`for`" + ` by %d. Thresholds are not changed.

* **seen** is the time from the fault until the alert's expression became true. With the original rules, that is when the alert's ` + "`for`" + ` starts. **fired** is the time until the alert fired in this test.
* **cleared** is the time from the repair until the last alert ended.
* **also true** lists other alerts that fired as a consequence of the fault. Alertmanager [mutes most of those warnings](alerting.md#inhibition-rules).
* The severity is warning unless stated otherwise.
* Every [remediation policy](remedies.md) was on, in mode ` + "`plan`" + `. They proposed something in these cases only: %s.

`

// writeMatrix writes the document. Rows without a new result are kept, so that a
// scenario that failed on a busy machine can be repeated alone.
func writeMatrix(t *testing.T, results map[string]result) {
	t.Helper()
	before, err := os.ReadFile(matrixFile)
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{} // by fault
	for line := range strings.Lines(string(before)) {
		if cells := strings.Split(line, " | "); len(cells) == columns {
			rows[strings.TrimPrefix(cells[0], "| ")] = line
		}
	}
	var remedied []string
	for _, s := range scenarios() {
		if len(s.remedies) > 0 {
			remedied = append(remedied, s.fault+" ("+strings.Join(s.remedies, ", ")+")")
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, preface, time.Now().UTC().Format(time.DateOnly), runtime.NumCPU(), runtime.GOOS+"/"+runtime.GOARCH, factor, sparse, patient, strings.Join(remedied, "; "))
	b.WriteString("| fault | members | must fire | seen after | fired after | cleared after | also true | false alarms |\n|---|---|---|---|---|---|---|---|\n")
	var seen []int // seconds
	for _, s := range scenarios() {
		row, ok := rows[s.fault]
		if res, ran := results[s.name]; ran {
			row = rowOf(s, res)
		} else if !ok {
			t.Errorf("%s has never passed: the document has no row for it", s.name)
			continue
		}
		b.WriteString(row)
		for after := range strings.SplitSeq(strings.Split(row, " | ")[3], "<br>") {
			if n, err := strconv.Atoi(strings.TrimSuffix(after, " s")); err == nil {
				seen = append(seen, n)
			}
		}
	}
	slices.Sort(seen)
	fmt.Fprintf(&b, "\nMedian time until an alert's expression was true: %d s, the longest %d s, of %d alerts in %d scenarios.\n",
		seen[len(seen)/2], seen[len(seen)-1], len(seen), len(scenarios()))
	b.WriteString(notRun)
	if err := os.WriteFile(matrixFile, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// columns of the table.
const columns = 8

func rowOf(s *scenario, res result) string {
	var names, pending, firing []string
	for _, name := range s.must {
		m := res.fired[name]
		names = append(names, shown(name))
		pending = append(pending, seconds(m.pending))
		firing = append(firing, seconds(m.firing))
	}
	if len(names) == 0 {
		names = []string{"nothing"}
	}
	cleared := "not repaired"
	if s.heal != nil {
		cleared = seconds(res.cleared)
	}
	return fmt.Sprintf("| %s | %d | %s | %s | %s | %s | %s | none |\n", s.fault, res.members,
		strings.Join(names, "<br>"), strings.Join(pending, "<br>"), strings.Join(firing, "<br>"), cleared, strings.Join(also(s, res), ", "))
}

const notRun = `
## Notifications

[messages.txt](../internal/tests/faulttest/testdata/messages.txt) lists the messages on each channel for these faults, with a reason for every alert after the first. It comes from a replay with both rule files and the Alertmanager configuration as they are shipped.

* **Recorded** are scrapes of a real exporter and its members, every 15 seconds: a minute before the fault, 90 seconds of it, and at least 90 after the repair. One cluster is **idle**, and a **busy** one gets ten reads and ten writes a second. **direct** is the busy one with members that are not scraped through the exporter; **vanishing** is the idle one, scraped directly, where a member that is down is no target.
* **Extrapolated** is the last minute of each phase. Gauges keep their value, elections are not repeated, and other counters go on at the rate that both halves of that minute reached. That gives three hours before the fault (a day for the series of recording rules), 25 minutes of it (more if its alert needs that), and at least 15 after the repair, until no alert is left. Planned work keeps its recorded length.
* **Evaluated** is every minute, all groups at the same moment, by Prometheus's rule manager. Alertmanager's dispatcher, inhibitor and pipeline then run on a simulated clock.
* **Left out** is the latency in recordings from an overloaded machine, except during a fault that is about latency; the log of the test names them. The staged faults compare the cause in their first alerts with that of diagnose.

## Tested with promtool only

Some alerts take too long even with shorter durations, or need conditions that these tests cannot create. They are covered by promtool tests in ` + "`rules/tests/`" + ` only: slow disks on systems other than Linux, versions that differ for a day, pending downgrades, burn rates of six hours and more, diverging hashes, growth to the quota over hours, file descriptors, memory and CPU, tens of thousands of watchers and leases, benchmarks and Pushgateway.
`

func also(s *scenario, res result) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(res.fired)) {
		if !slices.Contains(s.must, name) && !slices.Contains(always, name) {
			names = append(names, shown(name))
		}
	}
	return names
}

// shown returns the alert's name, with the severity unless it is warning.
func shown(name string) string {
	alert, severity, _ := strings.Cut(name, "/")
	if severity == "warning" {
		return alert
	}
	return alert + " (" + severity + ")"
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.0f s", d.Seconds()) }
