package undelete

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// choiceCase is a history, a request, and the plan that docs/undelete.md promises for them.
type choiceCase struct {
	name    string
	history string  // see play
	foreign string  // the history of another cluster, which the backup is from
	chooser Chooser // nil for all keys
	request Request

	creates string // the keys in their order, as in a=2 for the value that revision 2 wrote, with @ before a lease
	lists   string // the other lists of the plan
	refusal string // a part of the only one; the keys of a refused plan are not compared
	doubt   string // a part of it
	options string // the deletions that a doubt offers
	advice  string // a part of it
	search  bool   // backups must be searched
}

func expect(t *testing.T, cases []choiceCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p := c.prepare(t)
			if got := strings.Join(p.Refusals, "; "); len(p.Refusals) > 1 || !matches(got, c.refusal) {
				t.Errorf("the refusals are %q, want %q", got, c.refusal)
			}
			if got := optionsOf(p); !matches(p.Doubt, c.doubt) || got != c.options {
				t.Errorf("the doubt is %q with the options %q, want %q with %q", p.Doubt, got, c.doubt, c.options)
			}
			if keys, lists := created(t, p), listsOf(p); c.refusal == "" && (keys != c.creates || lists != c.lists) {
				t.Errorf("it creates %q and lists %q, want %q and %q", keys, lists, c.creates, c.lists)
			}
			if !strings.Contains(strings.Join(p.Advice, " "), c.advice) {
				t.Errorf("the advice %q lacks %q", p.Advice, c.advice)
			}
			if p.NeedsBackup != c.search {
				t.Errorf("NeedsBackup is %v", p.NeedsBackup)
			}
		})
	}
}

func (c choiceCase) prepare(t *testing.T) Prepared {
	r := c.request
	_, objects := c.chooser.(ByObject)
	r.Live, r.Backup = play(t, c.history, objects)
	if c.foreign != "" {
		r.Backup, _ = play(t, c.foreign, objects)
	}

	p, err := Prepare(t.Context(), cmp.Or[Chooser](c.chooser, ByKey{Prefix: true}), r)
	must(t, err)
	return p
}

// matches reports whether a text has that part, or both are empty.
func matches(text, part string) bool {
	return strings.Contains(text, part) && (text == "") == (part == "")
}

func created(t *testing.T, p Prepared) string {
	var keys []string
	for _, stage := range p.Stages {
		for _, k := range stage.Keys {
			value, err := k.Value()
			must(t, err)
			text := fmt.Sprintf("%s=%d@%d", path.Base(k.Key), writtenAt(t, value), k.Lease)
			keys = append(keys, strings.TrimSuffix(text, "@0"))
		}
	}
	return strings.Join(keys, " ")
}

func listsOf(p Prepared) string {
	var all []string
	for _, list := range p.Keys.Lists {
		for _, key := range list.Keys {
			if list.Name != "create" {
				all = append(all, list.Name+":"+path.Base(key))
			}
		}
	}
	return strings.Join(all, " ")
}

func optionsOf(p Prepared) string {
	var spans []string
	for _, o := range p.Options {
		spans = append(spans, o.Span.String())
	}
	slices.Sort(spans)
	return strings.Join(spans, " ")
}

func deletions(first, last int64) Request { return Request{Deletion: Span{First: first, Last: last}} }

func TestPrepareSelectsDeletedKeys(t *testing.T) {
	expect(t, []choiceCase{
		{name: "the last values", history: "a,b a -a,b", creates: "a=3 b=2"},
		{name: "one key", history: "a,ab,b -a,ab,b", chooser: ByKey{Key: "a"}, creates: "a=2"},
		{name: "a prefix", history: "a,ab,b -a,ab -b", chooser: ByKey{Key: "a", Prefix: true}, creates: "a=2 ab=2"},
		{name: "never our own", history: "a,/etcd-monitor/x -a -/etcd-monitor/x", creates: "a=2"},
		{name: "one exists again", history: "a,b -a,b b", creates: "a=2", lists: "exists:b"},
		{name: "deleted twice", history: "a -a a -a", creates: "a=4"},
		{name: "leases", history: "a@1,b@2 -a,b", creates: "a=2@1", lists: "lease_gone:b", advice: "--without-lease"},
		{
			name: "without a lease", history: "a@1,b@2 -a,b", request: Request{WithoutLease: true}, creates: "a=2@1 b=2",
			lists: "without_lease:b",
		},
		{name: "only overwritten", history: "a b a", chooser: ByKey{Key: "a"}, advice: "get --rev=3 -- a"},
		{name: "overwritten since the backup", history: "a backup a compact", advice: "The old value is in the backup"},
		{name: "nothing was deleted", history: "a", refusal: "no deletion"},
		{name: "a prefix as a key", history: "ab -ab", chooser: ByKey{Key: "a"}, refusal: "use --prefix"},
		{name: "compacted just before", history: "a,b compact -a,b", creates: "a=2 b=2", advice: "compacted up to revision 2"},
		{name: "compacted at the deletion", history: "a,b -a,b compact", refusal: "compacted", search: true},
		{name: "compacted after it", history: "a,b -a,b c compact", refusal: "compacted", search: true},
	})
}

func TestPrepareUndoesLatestOrRequestedDeletion(t *testing.T) {
	expect(t, []choiceCase{
		{name: "the latest", history: "a,b,c,d -b -a,c,d", creates: "a=2 c=2 d=2", advice: "--rev=2"},
		{
			name: "not the next when it is undone", history: "a,b,c -a -b,c +b,c", lists: "exists:b exists:c",
			advice: "already undone",
		},
		{name: "the rest of an interrupted run", history: "a,b -a,b +a", creates: "b=2", lists: "exists:a"},
		{name: "a named one", history: "a,b,c -a -b -c", request: deletions(4, 4), creates: "b=2"},
		{name: "a range", history: "a,b,c -a b -b -c", request: deletions(3, 5), creates: "a=2 b=4"},
		{
			name: "deleted again later", history: "a,b -a,b b -b", request: deletions(3, 3), creates: "a=2",
			lists: "deleted_later:b",
		},
		{name: "a revision that deleted nothing", history: "a b -a", request: deletions(3, 3), refusal: "no deletion"},
		{
			name: "a compacted one", history: "a,b -a c compact -b", request: deletions(3, 3),
			refusal: "--deletion=3 is compacted", search: true,
		},
		{
			name: "a range that is partly compacted", history: "a,b -a compact -b", request: deletions(3, 4), creates: "b=2",
			lists: "unavailable:a", search: true,
		},
	})
}

// These cases cover histories that the model test does not generate. An empty want means that the selection
// must be reported as ambiguous.
func TestPrepareDoesNotRestoreRoutineChurn(t *testing.T) {
	const tick = " /etcd-monitor/tick"
	for _, c := range []struct {
		name, history, want string
		chooser             Chooser
		request             Request
	}{
		{name: "keys come and go", history: "x -x a y -y b z -z c -a,b,c", want: "a b c"},
		{name: "then one is deleted", history: "x -x a y -y b z -z c -b", want: "b"},
		{name: "the same key comes and goes", history: "a x -x x -x -a", want: "a"},
		{name: "one came and went", history: "x -x a b -a", want: "a"},
		{name: "keys replace each other", history: "a,b,c,v w -v x -w y -x z -y -a,b,c", want: "a b c"},
		{name: "a larger cleanup, then all", history: "a,x,y,z -x,y,z b -a,b", want: "a b"},
		{name: "a key was rescued from it", history: "a,x,y,z -x,y,z +x -a,x", want: "a x"},
		{name: "most were written again", history: "a,b,x -a,b,x a,b -a,b", want: "a b"},
		{name: "an interrupted run", history: "x -x a y -y b -a,b +a", want: "b"},
		{name: "all that came after the mistake", history: "a,b,c -a,b,c x,y -x,y"},
		{name: "a loop among churn", history: "a b -a x -x y -y -b"},
		{name: "leases end", history: "x@2 -x a@3,b@3 -a,b", request: Request{WithoutLease: true}, want: "a b"},
		{name: "they end after the mistake", history: "a,x@2,y@2 -a -x,y", request: Request{WithoutLease: true}},
		{name: "only writes are compacted", history: "a b a" + tick + " compact -b", want: "b"},
		{name: "long after a compaction", history: "a,x -x a compact" + strings.Repeat(tick, maxLoopLookback) + " -a", want: "a"},
		{name: "a cleanup before the backup", history: "a,b,x,y,z -x,y,z backup -a,b compact", want: "a b"},
		{name: "a new key goes after the mistake", history: "a,b backup x -a,b -x", want: "a b"},
		{name: "churn spans the compaction", history: "a,b backup -a,b x compact y -x", want: "a b"},
		{name: "a loop spans it", history: "a,b backup x -a -b compact -x"},
		{name: "new keys outnumber the mistake", history: "a backup -a x,y,z -z -x,y"},
		{name: "a loop ends with a new key", history: "a backup b -a -b"},
		{name: "a loop over new keys", history: "x backup -x a b -a -b"},
		{name: "a second mistake, of a new key", history: "a,b backup -a,b +a,b c -c", want: "c"},
		{name: "a run from a backup is repeated", history: "a,b backup -a,b x -x +a", want: "b"},
		{name: "a namespace after a cleanup", history: "shop a x y z -x -y -z shop! -a -shop", chooser: inShop, want: "a shop"},
		{name: "churn after a late backup", history: "shop a,b -a,b backup x -x", chooser: inShop, want: "a b"},
		{name: "a run is compacted", history: "shop a shop! -a -shop backup +a compact", chooser: inShop, want: "shop"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, refusal := unattended(choiceCase{history: c.history, chooser: c.chooser, request: c.request}.prepare(t))
			if got != c.want || (refusal == "") == (c.want == "") {
				t.Errorf("it creates %q, want %q: %s", got, c.want, refusal)
			}
		})
	}
}

func TestPrepareRestoresStateAtRevision(t *testing.T) {
	expect(t, []choiceCase{
		{name: "the values of that time", history: "a,b a -a -b", request: Request{Revision: 2}, creates: "a=2 b=2"},
		{name: "not what was deleted by then", history: "a,b -a -b", request: Request{Revision: 3}, creates: "b=2"},
		{
			name: "not what came later", history: "a b -a,b", request: Request{Revision: 2}, creates: "a=2",
			lists: "not_at_revision:b",
		},
		{
			name: "limited to a deletion", history: "a,b a -a -b",
			request: Request{Revision: 2, Deletion: Span{First: 4, Last: 4}}, creates: "a=2",
		},
		{name: "the present", history: "a -a", request: Request{Revision: 3}},
		{name: "the future", history: "a -a", request: Request{Revision: 4}, refusal: "in the future"},
		{name: "that of the compaction", history: "a a compact -a", request: Request{Revision: 3}, creates: "a=3"},
		{
			name: "the one before", history: "a a compact -a", request: Request{Revision: 2}, refusal: "--rev=2 is compacted",
			search: true,
		},
		{name: "the same with a backup", history: "a a backup compact -a", request: Request{Revision: 2}, creates: "a=2"},
	})
}

// In each ambiguous case, undoing only the latest deletion could leave a mistake in place or undo an
// intentional deletion.
func TestPrepareReportsAmbiguousDeletions(t *testing.T) {
	expect(t, []choiceCase{
		{name: "a loop over keys", history: "a,b,c -a -b -c", creates: "c=2", doubt: "loop", options: "3-5 4 5"},
		{
			name: "a loop over prefixes", history: "a,b,c,d,e -a,b -c,d,e", creates: "c=2 d=2 e=2", doubt: "loop",
			options: "3 3-4 4",
		},
		{name: "a creation ends a loop", history: "a,b,c,d -a,b e -c,d,e", creates: "c=2 d=2 e=4"},
		{
			name: "a small deletion after the mistake", history: "a,b,c -a,b,c x -x", creates: "x=4",
			doubt: "after the mistake", options: "3 3-5 5",
		},
		{
			name: "a lease expires after the mistake", history: "a,x@2 -a -x", lists: "lease_gone:x", doubt: "lease is gone",
			options: "3",
		},
		{name: "leases expire before it", history: "a,x@2,y@2 -x,y -a", creates: "a=2"},
		{
			name: "a client has recreated the latest", history: "a,x -a -x x", lists: "exists:x", doubt: "no missing keys",
			options: "3",
		},
		{
			name: "an earlier one is partly undone", history: "a,b,c,d,e -a,b +a -c,d,e", creates: "c=2 d=2 e=2",
			doubt: "partly undone", options: "3 3-7 7",
		},
		{
			name: "a run has passed over the latest", history: "a,b -a -b +a", creates: "b=2", doubt: "an earlier run",
			options: "4",
		},
		{name: "a run has left the earlier ones", history: "a,b,c,d -a,b -c +c -d", creates: "d=2"},
		{
			name: "a compaction leaves only an expired lease", history: "a -a x@2 compact -x", lists: "lease_gone:x",
			doubt: "compacted", search: true,
		},
		{
			name: "a compaction within a loop", history: "a,b,x -a x compact -b", creates: "b=2",
			doubt: "beginning is compacted", options: "5", search: true,
		},
		{name: "the same for one key", history: "a,b,x -a x compact -b", chooser: ByKey{Key: "b"}, creates: "b=2"},
		{name: "a creation after the compaction", history: "a compact x -a", creates: "a=2"},
		{name: "a backup shows that there was no loop", history: "a,x backup x compact -a", creates: "a=2"},
	})
}

func TestPrepareCombinesBackupAndHistory(t *testing.T) {
	expect(t, []choiceCase{
		{
			name: "the value of the backup", history: "a backup a -a", creates: "a=2", lists: "outdated:a",
			advice: "omit --from",
		},
		{name: "with the last lease", history: "a@2 backup a@1 -a", creates: "a=2@1", lists: "outdated:a"},
		{name: "a key that is newer", history: "a backup b -a,b", creates: "a=2 b=3", lists: "from_history:b"},
		{name: "a backup after the deletion", history: "a,b -a,b backup compact", creates: "a=2 b=2"},
		{name: "not what was deleted earlier", history: "a,b,c backup -a -b,c", creates: "b=2 c=2", lists: "deleted_earlier:a"},
		{name: "all that vanished in a gap", history: "a,b,c backup -a -b c compact", creates: "a=2 b=2", advice: "on purpose"},
		{
			name: "a key that neither has", history: "a backup b -a,b compact", creates: "a=2", lists: "unavailable:b",
			search: true,
		},
		{
			name: "a part of a gap", history: "a,b backup -a -b compact", request: deletions(4, 4), creates: "a=2 b=2",
			doubt: "cannot be separated", options: "3-4",
		},
		{
			name: "a gap and a later deletion", history: "a,b backup -a compact -b", creates: "b=2", lists: "deleted_earlier:a",
			doubt: "does not show when", options: "3 3-4 4",
		},
		{
			name: "a deletion before the backup, and a gap", history: "a,b -a backup b compact", creates: "a=2",
			doubt: "before the backup", options: "3",
		},
		{
			name: "what a run has left out", history: "a,b backup -a -b +b compact", creates: "a=2", lists: "exists:b",
			doubt: "on purpose", options: "3-7",
		},
		{
			name: "the same by force", history: "a,b backup -a -b +b compact", request: Request{Force: true}, creates: "a=2",
			lists: "exists:b",
		},
		{
			name: "a backup without the key", history: "a backup b -b", chooser: ByKey{Key: "b"},
			refusal: "the backup does not contain the key b",
		},
		{name: "another cluster", history: "x x x", foreign: "a,b -b", refusal: "from another cluster"},
		{
			name: "another cluster by force", history: "x x x", foreign: "a,b -b", request: Request{Force: true},
			creates: "a=2", advice: "from another cluster",
		},
		{
			name: "an unknown origin", history: "a backup -a", request: Request{Origin: Origin{Unknown: "no record"}},
			creates: "a=2", advice: "no record",
		},
	})
}

var (
	inShop  = ByObject{Namespace: "shop"}
	objectA = ByObject{Namespace: "shop", Resource: "configmaps", Name: "a"}
)

func TestPrepareSelectsKubernetesObjects(t *testing.T) {
	expect(t, []choiceCase{
		{
			name: "the namespace comes last, as it was before", history: "shop a b shop! -a -b -shop", chooser: inShop,
			creates: "a=3 b=4 shop=2",
		},
		{
			name: "not what was deleted before it", history: "shop a -a b c shop! -b -c -shop", chooser: inShop,
			creates: "b=5 c=6 shop=2",
		},
		{name: "it is still terminating", history: "shop a shop! -a", chooser: inShop, refusal: "terminating"},
		{name: "one object by its name", history: "shop a b -a -b", chooser: objectA, creates: "a=3"},
		{name: "before it was marked", history: "shop a a! -a", chooser: objectA, creates: "a=3"},
		{name: "a loop", history: "shop a b -a -b", chooser: inShop, creates: "b=4", doubt: "loop", options: "5 5-6 6"},
		{name: "at a revision", history: "shop a b a -a -b", chooser: inShop, request: Request{Revision: 4}, creates: "a=3 b=4"},
		{name: "nothing was deleted", history: "shop a", chooser: inShop, refusal: "no deletion"},
		{
			name: "its beginning is compacted", history: "shop a b shop! -a compact -b -shop", chooser: inShop,
			refusal: "compacted", search: true,
		},
		{name: "from a backup", history: "shop a backup shop! -a -shop compact", chooser: inShop, creates: "a=3 shop=2"},
	})
}

func TestOriginOfDetectsForeignBackups(t *testing.T) {
	for _, c := range []struct {
		name, clusterID  string
		revision         int64
		foreign, unknown bool
	}{
		{name: "of this cluster", clusterID: "c1", revision: 10},
		{name: "of another", clusterID: "c2", revision: 10, foreign: true},
		{name: "from before a restore", clusterID: "c1", revision: 11, foreign: true},
		{name: "without a record or members", revision: 10, unknown: true},
	} {
		r := Request{Live: &Database{Revision: 10}, Backup: &Database{Revision: c.revision}}
		got := OriginOf(r, new(store).save(t), backup.Record{ClusterID: c.clusterID}, &cluster.Verdict{MainCluster: 0xc1})
		if (got.Foreign != "") != c.foreign || (got.Unknown != "") != c.unknown {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestParseSpan(t *testing.T) {
	for text, want := range map[string]Span{
		"1": {First: 1, Last: 1}, "3-40": {First: 3, Last: 40},
		"": {}, "0": {}, "-3": {}, "3-": {}, "4-3": {}, "3,4": {},
	} {
		if got, err := ParseSpan(text); got != want || (err != nil) != want.IsZero() {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}
