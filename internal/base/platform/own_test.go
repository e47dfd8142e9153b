package platform

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

var guards = Guards{
	Backup: step.Backup{File: "FILE", Size: 7, SHA256: "ab"}, OldIDs: []step.ID{1, 2}, Quorum: &step.Quorum{Idle: 1},
	Roles: step.Roles{Founder: []step.Member{{Name: "m1"}}, Others: []step.Member{{Name: "m2"}}},
}

// guardsOf describes what a part does, and what it checks first.
func guardsOf(s *step.Step) string {
	words := []string{string(s.Do)}
	for _, need := range s.Needs {
		words = append(words, string(need))
	}
	if s.Quorum != nil {
		words = append(words, "quorum")
	}
	for _, m := range s.Machines.Own {
		words = append(words, "on "+m.Name)
	}
	if len(s.Member.IDs) > 0 {
		words = append(words, "old data")
	}
	return strings.Join(words, ", ")
}

func TestPartsOfProceduresHaveTheirGuards(t *testing.T) {
	const plain, rejoin = "run, quorum", "rejoin, quorum, on m2, old data"
	type parts struct{ restore, recovery []string }
	rancher := parts{
		restore:  []string{"stop-server, no other backup, room beside, quorum, old data", "reset, same backup, room beside, quorum, on m1", rejoin},
		recovery: []string{"stop-server, no other backup, quorum, old data", "reset, same backup, quorum, on m1", rejoin},
	}
	both := func(guards ...string) parts { return parts{restore: guards, recovery: guards} }

	want := map[Name]parts{
		K3s: rancher, RKE2: rancher,
		KOps: both(plain, plain, plain, plain, "run"),
		RKE1: both(plain, plain),
		K0s:  both("run, room beside, quorum", "run, room beside, quorum", "run"),
		Talos: {
			restore:  []string{"run, same backup, quorum", "run, same backup, quorum", "run, same backup"},
			recovery: []string{"run, room here, quorum", "run, intact copy, quorum", "run"},
		},
		OpenShift: {restore: []string{"run, room instead, quorum", "run, room instead, quorum"}, recovery: []string{"run, quorum, on m1"}},
	}

	for _, p := range table {
		site := Site{Name: p.Name, PlanID: "1"}
		describe := func(procedure step.Entry) (all []string) {
			for _, part := range procedure.Parts {
				s := part.Step
				all = append(all, guardsOf(s))
				if s.Plan != "1" || len(s.Needs) > 0 && (s.Backup != guards.Backup || s.Bytes != guards.Backup.Size) {
					t.Errorf("%s lacks what its guards need: %s", p.Name, s.Call())
				}
			}
			return all
		}

		got := parts{restore: describe(OwnRestore(site, guards)), recovery: describe(OwnRecovery(site, guards))}
		if !reflect.DeepEqual(got, want[p.Name]) || HasOwnProcedures(site) != (got.restore != nil) {
			t.Errorf("%s:\ngot  %q\nwant %q", p.Name, got, want[p.Name])
		}
	}
}

// A restore goes on without the copy. A recovery has nothing else to start from.
func TestRemoteRestoreFirstCopiesCurrentData(t *testing.T) {
	for _, c := range []struct {
		procedure      step.Entry
		copies, erases string
		mayFail        bool
	}{
		{procedure: OwnRestore(Site{Name: Talos}, guards), copies: " cp ", erases: " reset ", mayFail: true},
		{procedure: OwnRecovery(Site{Name: Talos}, guards), copies: "snapshot status db", erases: " reset "},
		{procedure: OwnRestore(Site{Name: RKE1}, guards), copies: "snapshot-save", erases: "snapshot-restore", mayFail: true},
	} {
		first, second := c.procedure.Parts[0].Step, c.procedure.Parts[1].Step
		copying := first.Commands
		if c.mayFail {
			copying = first.Attempts
		}
		if !strings.Contains(fmt.Sprint(copying), c.copies) || !strings.Contains(fmt.Sprint(second.Commands), c.erases) {
			t.Errorf("want %q before %q:\n%s\n%s", c.copies, c.erases, first.Call(), second.Call())
		}
	}
}

func TestTalosRestoresACopiedDatabaseWithoutItsHash(t *testing.T) {
	for _, copied := range []bool{true, false} {
		last := OwnRestore(Site{Name: Talos}, Guards{Backup: step.Backup{File: "db", Copied: copied}}).Parts[2].Step
		if strings.Contains(last.Commands[0], "--recover-skip-hash-check") != copied {
			t.Errorf("copied is %t: %s", copied, last.Commands)
		}
	}
}

func TestProcedureHasACommandForEachMachine(t *testing.T) {
	entry := Site{}.entryOf(procedure{text: "Do it.", parts: []part{
		{on: "one node", commands: []string{"first-command"}},
		{on: "another node", commands: []string{"second-command"}},
	}}, Guards{})

	for _, command := range slices.Concat(entry.Listing().Commands, []string{entry.Parts[0].Step.Call(), entry.Parts[1].Step.Call()}) {
		if strings.Contains(command, "first-command") && strings.Contains(command, "second-command") {
			t.Error(command)
		}
	}
}

func TestK3sRestoreMovesOnlyK3sData(t *testing.T) {
	for dir, want := range map[string]string{
		"/data/my k3s/server/db/etcd": "/data/my k3s/server/db",
		"/var/lib/etcd":               "/var/lib/rancher/k3s/server/db",
	} {
		rejoin := OwnRestore(Site{Name: K3s, DataDir: dir}, guards).Parts[2]
		if moved := MovedDirectory(SiteOf(rejoin.Step.Site)); moved != want || !strings.HasPrefix(rejoin.Shown[0], "mv "+quoted(want)+" ") {
			t.Errorf("%s: %s is moved, and the plan shows %q", dir, moved, rejoin.Shown)
		}
	}
}

// asJSON returns the commands of an entry as a script gets them.
func asJSON(t *testing.T, entry step.Entry) []string {
	t.Helper()
	text, err := json.Marshal(entry)
	if err != nil {
		t.Fatal(err)
	}

	var listed display.Step
	if err := json.Unmarshal(text, &listed); err != nil {
		t.Fatal(err)
	}
	return listed.Commands
}

// A comment in a chain of commands would hide the rest.
func TestPartsAddNoEntriesToJSON(t *testing.T) {
	for name, want := range map[Name]int{Talos: 1, KOps: 1, RKE1: 1, K0s: 1, OpenShift: 1, K3s: 6, RKE2: 6} {
		if commands := asJSON(t, OwnRecovery(Site{Name: name}, guards)); len(commands) != want {
			t.Errorf("%s: %q", name, commands)
		}
	}
}
