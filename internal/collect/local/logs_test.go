package local

import "testing"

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
