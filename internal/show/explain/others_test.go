package explain

import (
	"strconv"
	"strings"
	"testing"
)

// printed returns the kinds of the findings and the report as text, or the error in its place.
func printed(t *testing.T, log string) (found, text string) {
	t.Helper()
	a := New(start)
	if err := a.Read("f.log", strings.NewReader(log)); err != nil {
		t.Fatal(err)
	}
	r, err := a.Report()
	if err != nil {
		return "no report", err.Error()
	}

	var out strings.Builder
	if err := Write(&out, "text", r); err != nil {
		t.Fatal(err)
	}
	return kinds(r), out.String()
}

func TestAnyPrefixBeforeAnyForm(t *testing.T) {
	const text = `rejected connection from "127.0.0.1:5" (error "EOF", ServerName "main")`
	zap := line(0, "warn", "rejected connection", `,"remote-addr":"127.0.0.1:5","server-name":"main","error":"EOF"`)
	for _, form := range []string{
		zap, text, "2026-03-04 10:00:00.000000 I | embed: " + text, `{"log":` + strconv.Quote(text) + `,"severity":"INFO"}`,
		`{"caller":"embed/a.go:1","error":"EOF","level":"warn","msg":"rejected connection","remote-addr":"127.0.0.1:5","server-name":"main"}`,
		"2026-03-04T11:12:13.000Z\twarn\tembed/a.go:1\trejected connection\t" + `{"remote-addr": "127.0.0.1:5", "server-name": "main", "error": "EOF"}`,
	} {
		for _, prefix := range []string{"", "2026-03-04 05:58:46\t", "[main-0] ", "1772622733000\t2026-03-04T11:12:13Z\t", "a b | c | ", `{"app":"db"} `, "2026-03-04T11:12:13Z INFO "} {
			if _, out := printed(t, prefix+form); !strings.Contains(out, "remote-addr=127.0.0.1:5, server-name=main") || !strings.Contains(out, "had begun") {
				t.Errorf("%s%s:\n%s", prefix, form, out)
			}
		}
	}
}

func TestFailuresOfOtherProgramsAreListed(t *testing.T) {
	quiet := line(0, "info", "x", "")
	for log, want := range map[string]string{
		`time="2026-03-04T11:12:13Z" level=fatal msg="etcd is odd"`:                                "platforms.md",
		`time="2026-03-04T11:12:13Z" level=info msg="Failed to reconcile with temporary etcd"`:     "no rule",
		"Mar 04 11:12:13 h k3s[1]: E0304 11:12:13.000000 1 a.go:1] etcd is odd":                    "etcd is odd",
		"error execution phase check-etcd: odd":                                                    diagnose,
		`{"level":"error","caller":"x/y.go:1","msg":"odd","endpoint":"10.0.0.1:2379"}`:             "no rule",
		"[2026/03/04 11:12:13.000 +00:00] [ERROR] [a.go:1] [\"etcd 1\"]\n[ERROR] [\"Etcd b\"]":     "Etcd b",
		"ERROR: etcd 1\nERROR: etcd 2":                                                             "2 lines like",
		"2026/03/04 00:07:26 [warn] 1#1: [lua] v3.lua:2: https://127.0.0.1:2379: timeout. Retry":   "in time",
		"[error] etcd: request refused":                                                            "was refused",
		"[error] https://etcd:2379: SSL handshake failed":                                          "names TLS",
		`level=info msg="this server is a not a member of the etcd cluster. Found [a], expect: b"`: "platforms.md#k3s-and-rke2",
	} {
		for _, input := range []string{log, quiet + log} {
			if found, out := printed(t, input); found != "client_error" || !strings.Contains(out, want) {
				t.Errorf("%s: got %q:\n%s", input, found, out)
			}
		}
	}

	for _, log := range []string{
		`time="2026-03-04T11:12:13Z" level=info msg="Running kube-apiserver --etcd-servers=a --request-timeout=1m --fail-swap-on=false"`,
		`{"level":"info","caller":"x/y.go:1","msg":"etcd client","timeout":"5s","error":null}`,
		"Mar 04 11:12:13 etcd-1 sshd[1]: error: odd",
	} {
		if found, out := printed(t, quiet+log); found != "" {
			t.Errorf("%s:\n%s", log, out)
		}
	}
}

func TestLinesAreQuotedAndExplained(t *testing.T) {
	older := line(0, "fatal", "invalid downgrade; server version is lower than determined cluster version", `,"current-server-version":"3.5.35","determined-cluster-version":"3.6"`)
	for _, c := range []struct{ log, kinds, text string }{
		{older, "version", "current-server-version=3.5.35, determined-cluster-version=3.6"},
		{older, "version", "is older than"},
		{older[:strings.Index(older, " version is")], "version", "invalid downgrade; server"},
		{line(0, "panic", "detected disallowed v2 WAL for stage", ""), "version", "tasks.md#data-of-the-v2-api"},
		{line(0, "error", "illegal v2store content", ""), "version", "tasks.md#data-of-the-v2-api"},
		{line(0, "warn", "rejected connection", `,"server-name":"","error":"EOF"`), "", "Next: Nothing, unless"},
		{line(0, "warn", "'data-dir' was empty; using default", ""), "", "stall or failure"},
		{"2026-03-04 10:00:00.000000 W | etcdmain: no data-dir provided, using default data-dir ./a", "", "stall or failure"},
		{line(0, "warn", "invalid auth token", `,"token":"abc.12"`), "", "like: invalid auth token. "},
	} {
		if found, out := printed(t, c.log); found != c.kinds || !strings.Contains(out, c.text) {
			t.Errorf("%s: got %q:\n%s", c.log, found, out)
		}
	}
}
