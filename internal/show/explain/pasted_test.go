package explain

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestAMemberThatRunsHasStarted(t *testing.T) {
	begin, ready := line(0, "info", "starting an etcd server", ""), line(2, "info", "ready to serve client requests", "")
	for _, p := range problemTypes {
		if p.severity != stops || p.kind == "removed" || p.kind == "configuration" {
			continue
		}
		bad := func(second float64) string { return line(second, "error", "x", `,"error":"`+p.phrases[0]+`"`) }
		for _, log := range []string{begin + ready + bad(3), begin + bad(1) + ready, bad(1) + bad(41) + bad(81)} {
			if r := explain(t, log); strings.Contains(r.Summary, "not start") || strings.Contains(r.Summary, "not run") {
				t.Errorf("%s: %s", log, r.Summary)
			}
		}
	}
}

func TestPastedLines(t *testing.T) {
	stall := line(0, "warn", "slow fdatasync", `,"took":"2s"`)
	for _, c := range []struct{ log, kinds, text string }{
		{line(0, "warn", "failed to lock file", `,"error":"fileutil: file already locked"`), "", "harmless"},
		{line(0, "error", "failed to update storage version", `,"error":"cannot detect storage schema version"`), "", "harmless"},
		{line(0, "info", "db file is flocked by another process, or taking too long", ""), "locked", ""},
		{line(0, "warn", "rejected connection on peer endpoint", `,"error":"tls: client didn't provide a certificate"`), "", "Port checks"},
		{line(0, "warn", "rejected connection", `,"error":"EOF"`), "", "port checks"},
		{`2026-03-04 10:00:00.000000 I | embed: rejected connection from "a" (error "x509: certificate has expired", ServerName "")`, "certificate_expired", ""},
		{line(0, "info", "x", "") + "Mar 04 11:12:13 h systemd[1]: etcd-backup.service: Main process exited, code=exited, status=1/FAILURE", "client_error", "no rule"},
		{line(0, "error", "surprise 1", "") + line(0, "error", "surprise 2", ""), "", "2 lines like: surprise 1"},
		{"2026-03-04 10:00:00,123 ERROR: Invalid auth token: abc.12", "client_error", "--auth-token-ttl"},
		{line(0, "warn", "invalid auth token", `,"token":"abc.12"`), "", "--auth-token-ttl"},
		{`got malformed auth message: "CommonName of client sending a request against gateway will be ignored and not used as expected"`, "client_error", "no CN"},
		{`failed to fetch data from etcd: 404 page not found`, "client_error", "v2 API"},
		{"[error] config_etcd.lua:568: no healthy etcd endpoint available, next retry after 2s", "client_error", "given up"},
		{line(0, "info", "starting an etcd server", "") + line(500, "info", "starting an etcd server", ""), "", "has 1 restart of"},
		{`Get "http://10.0.0.1:2379/metrics": EOF`, "client_error", "requires TLS"},
		{`Get "http://10.0.0.1:2379/metrics": read tcp 10.0.0.9:4000->10.0.0.1:2379: read: connection reset by peer`, "client_error", "requires TLS"},
		{"Err: quorum check failed 12 times in a row: 4m since last heartbeat update has been received", "client_error", "Cilium's own check"},
		{"F1020 09:11:40.326219 1 server.go:244] leaderelection lost", "client_error", "not etcd's"},
		{`[WARN] [etcd/etcd_kv.go:648] ["Slow etcd operation save"] ["time spent"=7s]`, "client_error", "log of etcd itself"},
		{"remote error: tls: bad certificate", "client_error", "did not accept the certificate"},
		{`2026-03-04 10:00:00.000000 W | etcdserver: failed to apply request "header:<ID:7 > put:<key:\"/k\" >" with response "" took (76µs) to execute, err is auth: revision in header is old`, "auth_revision", "EtcdMemberDataDiffers"},
		{"Error: unhealthy cluster", "client_error", "any of its endpoints"},
		{`exec: "curl": executable file not found in $PATH`, "client_error", "tasks.md#health-checks"},
		{"failed to receive watch request from gRPC stream: stream error: stream ID 3; CANCEL", "client_error", "harmless"},
		{`2026-03-04 10:00:00.000000 I | etcdmain: Loading server configuration from "c.yml". Other configuration command line flags and environment variables will be ignored if provided.`, "", "into the file"},
		{line(0, "info", "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided", ""), "", "into the file"},
		{`time="2026-03-04T10:00:00Z" level=info msg="Kine available at unix://kine.sock"`, "client_error", "There is no etcd"},
		{"Error: open /etc/kubernetes/pki/etcd/client.crt: no such file or directory", "client_error", "platforms.md"},
		{line(0, "warn", "rejected connection", `,"error":"tls: client didn't provide a certificate"`), "", "--listen-metrics-urls"},
		{"Error: context deadline exceeded", "client_error", "gave up"},
		{`E0304 11:12:13.000000 1 status.go:71] "etcdserver: request timed out"`, "client_error", "EtcdProposalsFailing"},
		{`{"level":"warn","logger":"etcd-client","msg":"retrying of unary invoker failed","error":"DeadlineExceeded: connection refused"}`, "client_error", "Nothing listens"},
		{"member ab has already been bootstrapped", "already_bootstrapped", "--data-dir"},
		{stall[:70] + "\n" + stall[70:] + "what\n" + line(0, "info", "x", ""), "", "Most of the input"},
		{slowRead(0, "\x00\x01/a", time.Second, 9), "unknown", binaryKeys},
	} {
		r := explain(t, c.log)
		var out strings.Builder
		if err := Write(&out, "text", r); err != nil || kinds(r) != c.kinds || !strings.Contains(out.String(), c.text) {
			t.Errorf("%s: got %q, %v:\n%s", c.log, kinds(r), err, &out)
		}
	}
}

// Every error of etcd's API has a meaning, as Go's client and as the gateway pass it on.
func TestEveryErrorOfEtcd(t *testing.T) {
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.Dir}}", "go.etcd.io/etcd/api/v3/v3rpc/rpctypes").Output()
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), "error.go"))
	all := regexp.MustCompile(`"(etcdserver: [^"]+)"`).FindAllStringSubmatch(string(source), -1)
	if err != nil || len(all) < 50 {
		t.Fatalf("%d errors of etcd: %v", len(all), err)
	}

	for _, match := range all {
		for _, form := range []string{"rpc error: code = Unknown desc = %s", `ERROR: <Unknown error: '%s', code: 2>`, `failed: {"error":"%s","code":2}`} {
			if text := fmt.Sprintf(form, match[1]); meaningOf([]byte(text), true) == nil {
				t.Errorf("no meaning for %s", text)
			}
		}
	}
}

func TestExportsAndMergedLogs(t *testing.T) {
	e := strings.TrimSpace(line(0, "warn", "slow fdatasync", `,"took":"2s"`))
	q, csv := strconv.Quote(e), `t,"`+strings.ReplaceAll(e, `"`, `""`)+"\"\n"
	for log, members := range map[string]int{
		e + " " + e: 1, e + "\r" + e: 1, csv + csv: 1, `[{"line":` + q + `},{"line":` + q + `}]`: 1,
		strings.Repeat(`{"_source":{"message":`+q+"}}\n", 2):                                    1,
		"etcd-1 etcd " + e + "\netcd-2 etcd " + e:                                               2,
		"m1.log:" + e + "\nm2.log:" + e:                                                         2,
		`{pod="a"} ` + e + "\n" + `{pod="b"} ` + e:                                              2,
		`{"labels":{"pod":"a"},"line":` + q + "}\n" + `{"labels":{"pod":"b"},"line":` + q + "}": 2,
	} {
		if r := explain(t, log); r.lines().Etcd != 2 || r.lines().CutOff > 0 || len(r.Members) != members {
			t.Errorf("%s: %+v, %+v", log, r.lines(), r.Members)
		}
	}
}

// Reports are pasted into tickets.
func TestQuotesHaveNoSecrets(t *testing.T) {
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

// Each program that reports a failed command writes its arguments in its own way.
func TestQuotedCommandsHaveNoSecrets(t *testing.T) {
	forms := []string{`%s %s`, `%s=%s`, `%s '%s'`, `%s="%s"`, `%s \"%s\"`, `['%s', '%s']`, `["%s","%s"]`, `[\"%s\", \"%s\"]`}
	for flag, user := range map[string]string{"--password": "", "--token": "", "--etcd-s3-secret-key": "", "--user": "root:", "-u": "root:"} {
		for _, form := range forms {
			for _, secret := range []string{"hunter2", "a,hunter2", "a:b&hunter2", "a hunter2"} {
				if strings.Contains(secret, " ") && !strings.ContainsAny(form, `'"`) {
					continue
				}

				text := "a command for etcd failed: " + fmt.Sprintf(form, flag, user+secret) + " returned 1"
				if got := quoteLine([]byte(text)); strings.Contains(got, "hunter2") || !strings.HasSuffix(got, " returned 1") {
					t.Errorf("%s is quoted as: %s", text, got)
				}
			}
		}
	}
}

// The journal of a host has lines of other programs, and of earlier times.
func TestAStrayLineDoesNotJudgeEtcd(t *testing.T) {
	for _, stray := range []string{
		`time="2026-03-04T08:00:00Z" level=info msg="Kine available at unix://kine.sock"`,
		"Mar  4 08:00:00 n1 cloud-init[1]: /bin/sh: 1: curl: not found",
	} {
		log := line(0, "info", "ready to serve client requests", "")
		if got, want := explain(t, stray+"\n"+log).Summary, explain(t, log).Summary; got != want {
			t.Errorf("%s changes the summary to: %s", stray, got)
		}
	}
}

func TestAHarmlessErrorHidesNoOther(t *testing.T) {
	r := explain(t, line(0, "error", "surprise", "")+"etcd watch ended: context canceled\n")
	if strings.Contains(r.Summary, "harmless") || !strings.Contains(r.Summary, "may matter") {
		t.Error(r.Summary)
	}
}

func TestAFirstStartIsNoRestart(t *testing.T) {
	r := Report{Timeline: []Event{{Member: "m", Kind: becameLeader.kind, Count: 1}, {Member: "m", Kind: started.kind, Count: 1}}}
	if n := r.restarts(); n != 0 {
		t.Errorf("%d restarts", n)
	}
}
