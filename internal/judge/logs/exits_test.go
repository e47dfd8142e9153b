package logs

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// withoutEntry has the reasons why an exit in testdata/exits.tsv needs no entry.
var withoutEntry = map[string]string{
	"-asserts":  "it asserts what etcd's own code ensures, so only a bug reaches it, and that is reported as crashed, with the release",
	"-constant": "it concerns defaults and tables that are compiled in",
	"-encodes":  "it encodes a value of etcd's own, or decodes one that has just passed a checksum",
	"-memory":   "it handles an error of a store in memory, which has none",
	"-returns":  "the error fails one connection or request, and the process goes on",
	"-unused":   "only tests and the v2 proxy get there",
	"-wraps":    "it only passes on another error, which decides the entry",
}

// listedExit is a row of testdata/exits.tsv.
type listedExit struct {
	exit
	entry, minors, example string
}

func listedExits(t *testing.T) (all []listedExit) {
	t.Helper()
	for row := range strings.Lines(recorded(t, "exits.tsv")) {
		if !strings.HasPrefix(row, "#") {
			c := append(strings.Split(strings.TrimSuffix(row, "\n"), "\t"), "")
			all = append(all, listedExit{entry: c[0], minors: c[1], form: c[2], message: c[3], example: c[4]})
		}
	}
	return all
}

// TestAllFatalExitsInEtcdSourceAreCatalogued shows what is new when go.mod gets another etcd. To compare another release, set
// ETCD_SOURCE to a checkout of it.
func TestAllFatalExitsInEtcdSourceAreCatalogued(t *testing.T) {
	var found []exit
	if dir := os.Getenv("ETCD_SOURCE"); dir != "" {
		found = exitsIn(t, dir, "")
	}
	for _, module := range []string{"etcd/server", "etcd/pkg", "etcd/client/pkg", "raft"} {
		dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "go.etcd.io/"+module+"/v3").Output()
		if err != nil || len(dir) < 2 {
			t.Fatalf("%s is not in the module cache: %v", module, err)
		}
		found = append(found, exitsIn(t, strings.TrimSpace(string(dir)), module)...)
	}
	if len(found) < 300 {
		t.Fatalf("only %d exits were found: have etcd's packages moved?", len(found))
	}

	listed := listedExits(t)
	for _, e := range found {
		if !slices.ContainsFunc(listed, func(l listedExit) bool { return l.message == e.message }) {
			t.Errorf("add to testdata/exits.tsv: ENTRY\tMINOR\t%s\t%s", e.form, e.message)
		}
	}
}

// logs returns the ways in which etcd logs an exit.
func (l listedExit) logs() (all []string) {
	text := cmp.Or(l.example, strings.ReplaceAll(l.message, "%v", "7"))
	inText := func(level, message string) {
		if strings.Contains(l.minors, "4") {
			const exited = "Mar 04 11:12:13 h systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE\n"
			all = append(all, "2026-03-04 11:12:13.000000 "+level+" | etcdmain: "+message, "Mar 04 11:12:13 h etcd[1]: "+message+"\n"+exited)
		}
	}

	switch l.form {
	case "error": // The list does not say whether the settings or the start have failed.
		field := fmt.Sprintf(`,"error":%q`, text)
		all = append(all, line(0, "fatal", "discovery failed", field), line(0, "warn", "failed to verify flags", field))
		inText("C", text)
	case "warn":
		all = append(all, line(0, "error", text, ""))
	case "panic":
		all = append(all, line(0, "panic", text, "")+"panic: "+text, "panic: "+text)
		inText("C", text)
	default:
		all = append(all, line(0, "fatal", text, ""))
		inText("C", text)
	}
	return all
}

func TestEveryReachableEtcdExitGetsAFinding(t *testing.T) {
	reachable := 0
	for _, l := range listedExits(t) {
		if withoutEntry[l.entry] != "" {
			continue
		}
		reachable++

		for _, log := range l.logs() {
			r := explain(t, log)
			if got := ids(r); got != l.entry || l.entry == string(check.Crashed) || r.Findings[0].Next.Text == "" {
				t.Errorf("got %q, want %s: %s", got, l.entry, log)
			}
		}
	}
	t.Logf("users can reach %d exits", reachable)
}
