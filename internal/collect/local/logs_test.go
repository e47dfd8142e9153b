package local

import (
	"testing"
	"time"
)

func TestDescribeUnitExit(t *testing.T) {
	for want, properties := range map[string]variables{
		"": {{Text: "Result=success"}, {Text: "NRestarts=0"}},
		" and last exited with exit-code, status 1":               {{Text: "Result=exit-code"}, {Text: "ExecMainStatus=1"}},
		" and last exited with signal 4; restarts by systemd: 17": {{Text: "Result=core-dump"}, {Text: "ExecMainStatus=4"}, {Text: "NRestarts=17"}},
	} {
		if got := describeUnitExit(properties); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestJournalContinuesLogFile(t *testing.T) {
	file := Excerpt{Text: []byte("first\nlast\n"), written: time.Date(2026, 3, 4, 11, 0, 5, 0, time.UTC)}
	const crash = "2026-03-04T12:00:06.000001+01:00 a etcd[7]: panic\n    its second line\n"

	for _, before := range []string{
		"",
		"2026-03-04T12:00:04.000001+0100 a etcd[6]: an earlier failure\n",
		"2026-03-04T11:00:05.000001+0000 a etcd[7]: first\n2026-03-04T11:00:05.000002+0000 a etcd[7]: last\n",
	} {
		if got := string(journalAfter(file, []byte(before+crash))); got != crash {
			t.Errorf("after %q: got %q", before, got)
		}
	}
}
