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
