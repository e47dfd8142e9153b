package explain

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

// printed returns the IDs of the findings and the report as text, or the error in its place.
func printed(t *testing.T, log string) (found, text string) {
	t.Helper()
	a := logs.New(start)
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
	return ids(r), out.String()
}

func TestEveryLogFormatParsesAfterAnyLinePrefix(t *testing.T) {
	const text = `rejected connection from "127.0.0.1:5" (error "EOF", ServerName "main")`
	zap := line(0, "warn", "rejected connection", `,"remote-addr":"127.0.0.1:5","server-name":"main","error":"EOF"`)
	for _, form := range []string{
		zap, text, "2026-03-04 10:00:00.000000 I | embed: " + text, `{"log":` + strconv.Quote(text) + `,"severity":"INFO"}`,
		`{"caller":"embed/a.go:1","error":"EOF","level":"warn","msg":"rejected connection","remote-addr":"127.0.0.1:5","server-name":"main"}`,
		"2026-03-04T11:12:13.000Z\twarn\tembed/a.go:1\trejected connection\t" + `{"remote-addr": "127.0.0.1:5", "server-name": "main", "error": "EOF"}`,
	} {
		for _, prefix := range []string{"", "2026-03-04 05:58:46\t", "[main-0] ", "1772622733000\t2026-03-04T11:12:13Z\t", "a b | c | ", `{"app":"db"} `, "2026-03-04T11:12:13Z INFO "} {
			if _, out := printed(t, prefix+form); !strings.Contains(out, "remote-addr=127.0.0.1:5, server-name=main") || !strings.Contains(out, "during the TLS handshake") {
				t.Errorf("%s%s:\n%s", prefix, form, out)
			}
		}
	}
}

func TestFailuresOfOtherProgramsAreListed(t *testing.T) {
	quiet := line(0, "info", "x", "")
	for log, want := range map[string]string{
		`time="2026-03-04T11:12:13Z" level=fatal msg="etcd is odd"`:                                "platforms.md",
		`time="2026-03-04T11:12:13Z" level=info msg="Failed to reconcile with temporary etcd"`:     "no known pattern",
		"Mar 04 11:12:13 h k3s[1]: E0304 11:12:13.000000 1 a.go:1] etcd is odd":                    "etcd is odd",
		"error execution phase check-etcd: odd":                                                    "etcd-monitor diagnose",
		`{"level":"error","caller":"x/y.go:1","msg":"odd","endpoint":"10.0.0.1:2379"}`:             "no known pattern",
		"[2026/03/04 11:12:13.000 +00:00] [ERROR] [a.go:1] [\"etcd 1\"]\n[ERROR] [\"Etcd b\"]":     "Etcd b",
		"ERROR: etcd 1\nERROR: etcd 2":                                                             "2 lines like",
		"2026/03/04 00:07:26 [warn] 1#1: [lua] v3.lua:2: https://127.0.0.1:2379: timeout. Retry":   "reports a timeout",
		"[error] etcd: request refused":                                                            "was refused",
		"[error] https://etcd:2379: SSL handshake failed":                                          "mentions TLS",
		`level=info msg="this server is a not a member of the etcd cluster. Found [a], expect: b"`: "platforms.md#k3s-and-rke2",
	} {
		for _, input := range []string{log, quiet + log} {
			if found, out := printed(t, input); check.ID(found).Check().Subject != check.ClientErrors || !strings.Contains(out, want) {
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
	for _, c := range []struct{ log, ids, text string }{
		{older, "etcd_older_than_data", "current-server-version=3.5.35, determined-cluster-version=3.6"},
		{older, "etcd_older_than_data", "is older than"},
		{older[:strings.Index(older, " version is")], "version_does_not_fit", "invalid downgrade; server"},
		{line(0, "panic", "detected disallowed v2 WAL for stage", ""), "v2_data", "tasks.md#v2-api-data"},
		{line(0, "error", "illegal v2store content", ""), "v2_data", "tasks.md#v2-api-data"},
		{line(0, "warn", "rejected connection", `,"server-name":"","error":"EOF"`), "", "Next: No action is needed unless"},
		{line(0, "warn", "'data-dir' was empty; using default", ""), "", "stall or failure"},
		{"2026-03-04 10:00:00.000000 W | etcdmain: no data-dir provided, using default data-dir ./a", "", "stall or failure"},
		{line(0, "warn", "invalid auth token", `,"token":"abc.12"`), "", "like: invalid auth token. "},
	} {
		if found, out := printed(t, c.log); found != c.ids || !strings.Contains(out, c.text) {
			t.Errorf("%s: got %q:\n%s", c.log, found, out)
		}
	}
}

func TestDataLossHintsAreNotCalledHarmless(t *testing.T) {
	for _, message := range []string{
		"'data-dir' was empty; using default",
		"it isn't recommended to use default name, please set a value for --name",
		"loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
	} {
		if _, out := printed(t, line(0, "warn", message, "")); strings.Contains(out, "harmless") {
			t.Errorf("%s:\n%s", message, out)
		}
	}
}

func TestPastedLogLinesAreExplained(t *testing.T) {
	stall := line(0, "warn", "slow fdatasync", `,"took":"2s"`)
	for _, c := range []struct{ log, ids, text string }{
		{line(0, "warn", "failed to lock file", `,"error":"fileutil: file already locked"`), "", "harmless"},
		{line(0, "error", "failed to update storage version", `,"error":"cannot detect storage schema version"`), "", "harmless"},
		{line(0, "info", "db file is flocked by another process, or taking too long", ""), "data_dir_locked", ""},
		{line(0, "warn", "rejected connection on peer endpoint", `,"error":"tls: client didn't provide a certificate"`), "", "port check"},
		{line(0, "warn", "rejected connection", `,"error":"EOF"`), "", "port checks"},
		{`2026-03-04 10:00:00.000000 I | embed: rejected connection from "a" (error "x509: certificate has expired", ServerName "")`, "certificate_expired", ""},
		{line(0, "info", "x", "") + "Mar 04 11:12:13 h systemd[1]: etcd-backup.service: Main process exited, code=exited, status=1/FAILURE", "other_failure", "no known pattern"},
		{line(0, "error", "surprise 1", "") + line(0, "error", "surprise 2", ""), "", "2 lines like: surprise 1"},
		{"2026-03-04 10:00:00,123 ERROR: Invalid auth token: abc.12", "token_expired", "--auth-token-ttl"},
		{line(0, "warn", "invalid auth token", `,"token":"abc.12"`), "", "--auth-token-ttl"},
		{`got malformed auth message: "CommonName of client sending a request against gateway will be ignored and not used as expected"`, "gateway_rejects_common_name", "no CN"},
		{`failed to fetch data from etcd: 404 page not found`, "path_not_found", "v2 API"},
		{"[error] config_etcd.lua:568: no healthy etcd endpoint available, next retry after 2s", "client_gave_up", "given up"},
		{line(0, "info", "starting an etcd server", "") + line(500, "info", "starting an etcd server", ""), "", "shows 1 restart of"},
		{`Get "http://10.0.0.1:2379/metrics": EOF`, "scrape_without_tls", "requires TLS"},
		{`Get "http://10.0.0.1:2379/metrics": read tcp 10.0.0.9:4000->10.0.0.1:2379: read: connection reset by peer`, "scrape_without_tls", "requires TLS"},
		{"Err: quorum check failed 12 times in a row: 4m since last heartbeat update has been received", "cilium_check_failed", "Cilium's own check"},
		{"F1020 09:11:40.326219 1 server.go:244] leaderelection lost", "controller_lost_lease", "not etcd's"},
		{`[WARN] [etcd/etcd_kv.go:648] ["Slow etcd operation save"] ["time spent"=7s]`, "client_request_slow", "etcd's own log"},
		{"remote error: tls: bad certificate", "client_tls_rejected", "rejected the other's certificate"},
		{`2026-03-04 10:00:00.000000 W | etcdserver: failed to apply request "header:<ID:7 > put:<key:\"/k\" >" with response "" took (76µs) to execute, err is auth: revision in header is old`, "auth_revision_old", "EtcdMemberDataDiffers"},
		{"Error: unhealthy cluster", "endpoint_unhealthy", "any of its endpoints"},
		{`exec: "curl": executable file not found in $PATH`, "health_check_needs_curl", "tasks.md#health-checks"},
		{"failed to receive watch request from gRPC stream: stream error: stream ID 3; CANCEL", "stream_ended", "harmless"},
		{`2026-03-04 10:00:00.000000 I | etcdmain: Loading server configuration from "c.yml". Other configuration command line flags and environment variables will be ignored if provided.`, "", "into the file"},
		{line(0, "info", "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided", ""), "", "into the file"},
		{`time="2026-03-04T10:00:00Z" level=info msg="Kine available at unix://kine.sock"`, "kine_in_use", "There is no etcd"},
		{"Error: open /etc/kubernetes/pki/etcd/client.crt: no such file or directory", "certificate_path_missing", "platforms.md"},
		{line(0, "warn", "rejected connection", `,"error":"tls: client didn't provide a certificate"`), "", "--listen-metrics-urls"},
		{"Error: context deadline exceeded", "client_deadline", "gave up"},
		{`E0304 11:12:13.000000 1 status.go:71] "etcdserver: request timed out"`, "request_timed_out", "EtcdProposalsFailing"},
		{`{"level":"warn","logger":"etcd-client","msg":"retrying of unary invoker failed","error":"DeadlineExceeded: connection refused"}`, "connection_refused", "Nothing is listening"},
		{"member ab has already been bootstrapped", "already_bootstrapped", "--data-dir"},
		{stall[:70] + "\n" + stall[70:] + "what\n" + line(0, "info", "x", ""), "", "Most of the input"},
		{slowRead(0, "\x00\x01/a", time.Second, 9), "cause_unknown", "(binary keys)"},
	} {
		r := explain(t, c.log)
		var out strings.Builder
		if err := Write(&out, "text", r); err != nil || ids(r) != c.ids || !strings.Contains(out.String(), c.text) {
			t.Errorf("%s: got %q, %v:\n%s", c.log, ids(r), err, &out)
		}
	}
}

// Reports are pasted into tickets.
func TestSecretsAreRedactedFromQuotedLines(t *testing.T) {
	for _, text := range []string{
		`etcd login failed: {"name":"root","password":"hunter2"}`, `etcd login failed: body="{\"password\":\"hunter2\"}"`, "etcd failed, password: hunter2",
		"failed: etcdctl --user root:hunter2 get a", "failed: etcdctl --user=root:hunter2 get a", "ERROR: Invalid auth token: hunter2.12",
		"etcd failed: {'password': 'hunter2'}", "etcd failed at https://root:hunter2@m1:2379", "2026-03-04 10:00:00.000000 W | auth: invalid auth token: hunter2.12",
		"etcd backup failed: AWS_SECRET_ACCESS_KEY=hunter2", "etcd request failed: Authorization: hunter2.12", "etcd request failed: Authorization: Bearer hunter2",
		"failed: ETCDCTL_USER=root:hunter2 etcdctl get a", "failed: ETCDCTL_PASSWORD=a,hunter2 etcdctl get a", `etcd failed: {'password': 'a hunter2'}`,
	} {
		var out strings.Builder
		if err := Write(&out, "text", explain(t, text)); err != nil || strings.Contains(out.String(), "hunter2") {
			t.Errorf("%s: %v\n%s", text, err, &out)
		}
	}
}
