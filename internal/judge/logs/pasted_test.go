package logs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestRunningMemberIsNotReportedAsFailedToStart(t *testing.T) {
	begin, ready := line(0, "info", "starting an etcd server", ""), line(2, "info", "ready to serve client requests", "")
	for _, p := range problemTypes {
		if p.effect != effectStops || p.exits {
			continue
		}
		bad := func(second float64) string { return line(second, "error", "x", `,"error":"`+p.phrases[0]+`"`) }
		for _, log := range []string{begin + ready + bad(3), begin + bad(1) + ready, bad(1) + bad(41) + bad(81)} {
			if r := explain(t, log); strings.Contains(r.Summary, " to start") || strings.Contains(r.Summary, "not run") {
				t.Errorf("%s: %s", log, r.Summary)
			}
		}
	}
}

// Every error in etcd's API matches a rule, in the formats of both the Go client and the gateway.
func TestEveryEtcdAPIErrorMatchesARule(t *testing.T) {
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
			if text := fmt.Sprintf(form, match[1]); matchRule([]byte(text), true) == nil {
				t.Errorf("no meaning for %s", text)
			}
		}
	}
}

func TestExportedAndMergedLogsAreSplitIntoEntries(t *testing.T) {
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

// A host's journal also contains lines from other programs and from earlier periods.
func TestUnrelatedJournalLineDoesNotChangeSummary(t *testing.T) {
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

func TestHarmlessErrorDoesNotHideOtherErrors(t *testing.T) {
	r := explain(t, line(0, "error", "surprise", "")+"etcd watch ended: context canceled\n")
	if strings.Contains(r.Summary, "harmless") || !strings.Contains(r.Summary, "may matter") {
		t.Error(r.Summary)
	}
}

func TestFirstStartIsNotCountedAsRestart(t *testing.T) {
	r := Report{Timeline: []Event{{Member: "m", Kind: becameLeader.kind, Count: 1}, {Member: "m", Kind: started.kind, Count: 1}}}
	if n := r.restarts(); n != 0 {
		t.Errorf("%d restarts", n)
	}
}

func TestAddressThatAnotherLineShowsToBeEtcdIsTreatedAsEtcd(t *testing.T) {
	reasons := []string{"x509: certificate has expired", "connect: connection refused", "i/o timeout", "something new"}
	proofs := []string{
		"F0302 08:15:21.200000 1 s.go:57] Unable to create storage backend: etcd3 at https://%s: context deadline exceeded\n",
		`I0302 08:15:00.000000 1 flags.go:64] FLAG: --etcd-servers="[https://other:7,https://%s]"` + "\n",
	}
	failure := func(address, reason string) string {
		return fmt.Sprintf("W0302 08:15:01.100000 1 l.go:55] failed to connect to {Addr: %q}. Err: %s\n", address, reason)
	}

	for _, reason := range reasons {
		for _, proof := range proofs {
			want := ids(explain(t, failure("db:2379", reason)+fmt.Sprintf(proof, "db:2379")))
			for _, address := range []string{"127.0.0.1:4001", "[::1]:12379", "db.example:400"} {
				own, shown := failure(address, reason), fmt.Sprintf(proof, address)
				foreign := failure(address+"1", "x509: certificate signed by unknown authority")
				for _, logs := range [][]string{{own + foreign + shown}, {shown + foreign + own}, {own, shown}} {
					if got := ids(explain(t, logs...)); got != want {
						t.Errorf("found %q, want %q in:\n%s", got, want, logs)
					}
				}
			}
		}
	}
}

func TestAddressNextToTheWordEtcdIsNotTakenForEtcd(t *testing.T) {
	for address, mention := range map[string]string{
		"10.96.0.10:53":  "dial tcp: lookup etcd on 10.96.0.10:53: no such host\n",
		"10.0.0.1:10250": `Get "https://10.0.0.1:10250/containerLogs/kube-system/etcd-a/etcd": i/o timeout` + "\n",
	} {
		other := "failed to reach " + address + ": connection refused\n"
		if got, want := ids(explain(t, mention+other)), ids(explain(t, mention)); got != want {
			t.Errorf("%s: found %q, want %q", address, got, want)
		}
	}
}

func TestShortLeaseErrorIsRecognisedOnlyForEtcd(t *testing.T) {
	want := ids(explain(t, "etcdserver: requested lease not found\n"))
	if got := ids(explain(t, "etcd keepalive: lease not found\n")); got != want {
		t.Errorf("found %q, want %q", got, want)
	}
	if got := ids(explain(t, line(0, "info", "ready to serve client requests", "")+"vault: lease not found\n")); got != "" {
		t.Errorf("found %q in another service's line", got)
	}
}

func TestPhraseDoesNotBeginInsideAWord(t *testing.T) {
	for text, want := range map[string]bool{
		"etcd: release not found":                  false,
		"etcd: release not found: lease not found": true,
		`etcd said:\nlease not found`:              true,
	} {
		if rule := matchRule([]byte(text), true); (rule != nil) != want {
			t.Errorf("%q matches %+v", text, rule)
		}
	}
}

func TestPhrasesAreInLowerCase(t *testing.T) {
	for _, rule := range messageRules {
		for _, phrase := range rule.phrases {
			if phrase != strings.ToLower(phrase) {
				t.Errorf("%q can never match", phrase)
			}
		}
	}
}
