package logs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

func TestAFailedRestoreHasOneFinding(t *testing.T) {
	for _, section := range strings.Split(recorded(t, "restores.txt"), "\n== ")[1:] {
		title, output, _ := strings.Cut(section, "\n")
		want, _, _ := strings.Cut(title, " ")

		pasted := []string{output}
		if at := strings.Index(output, "\nError: "); at >= 0 { // People often paste only the last line.
			pasted = append(pasted, output[at+1:])
		}

		for _, text := range pasted {
			if r := explain(t, text); len(r.Findings) != 1 || string(r.Findings[0].ID) != want {
				t.Errorf("%s\n%s\ngot %d findings: %s", title, text, len(r.Findings), r.Summary)
			}
		}
	}
}

func TestCrashAfterRestoreIsNotBlamedOnBackup(t *testing.T) {
	const prefix = "2026-03-04T11:12:00Z\tinfo\tsnapshot/v3_snapshot.go:306\t"
	crash := line(1, "fatal", "failed to open database", `,"error":"invalid database"`)

	for _, between := range []string{prefix + "restored snapshot\n", line(0, "info", "starting an etcd server", "")} {
		if r := explain(t, prefix+"restoring snapshot\n"+between+crash); r.Findings[0].ID != check.CorruptDatabase {
			t.Errorf("after %s: %s", between, r.Summary)
		}
	}
}

func TestRefusedForcedStartAdvisesRestoreFromDatabase(t *testing.T) {
	const refusal = "adjusted commit index 9 exceeds the last WAL entry index 4"
	announced := line(0, "error", "adjusted commit index is ahead of the last WAL entry", "")

	for _, log := range []string{refusal, announced, announced + line(0, "fatal", "discovery failed", `,"error":"`+refusal+`"`)} {
		r := explain(t, log)
		if len(r.Findings) != 1 || !strings.Contains(fmt.Sprint(r.Steps), "restored from this database") {
			t.Errorf("%s: %s %s", log, r.Summary, r.Steps)
		}
	}
}
