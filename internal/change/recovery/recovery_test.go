package recovery

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// A circumstance changes the request about cluster 9, whose members m1 to m3 do not answer. In its
// history, each revision is ten below its raft index.
type circumstance func(*Request)

func list(ids ...cluster.ID) (members []cluster.ListedMember) {
	for _, id := range ids {
		name := "m" + id.String()
		members = append(members, cluster.ListedMember{
			ID: id, Name: name, PeerURLs: []string{"http://" + name + ":2380"}, ClientURLs: []string{"http://" + name + ":2379"},
		})
	}
	return members
}

func databaseAt(index uint64) *datadir.Database {
	return &datadir.Database{Applied: index, Revision: int64(index) - 10, Version: "3.6.0", Members: list(1, 2, 3)}
}

func runs(id cluster.ID, index uint64, changes ...func(*cluster.Status)) circumstance {
	return func(r *Request) {
		status := &cluster.Status{
			ClusterID: 9, RaftIndex: cluster.Known(index), Applied: cluster.Known(index), Revision: cluster.Known(int64(index) - 10),
		}
		for _, change := range changes {
			change(status)
		}
		r.Facts.HasQuorum, r.Facts.QuorumUnknown, r.Facts.List = cluster.Known(false), "", list(1, 2, 3)
		r.Facts.Members = append(r.Facts.Members, cluster.Member{Label: "m" + id.String(), ID: id, Status: status, Configured: true})
	}
}

type flaw func(*datadir.Directory)

func directory(id cluster.ID, index uint64, flaws ...flaw) circumstance {
	return func(r *Request) {
		name := "/d" + id.String()
		d := &datadir.Directory{
			Path: name + "/member", Database: databaseAt(index), Log: datadir.Log{Member: id, Cluster: 9, Commit: index, Last: index},
		}
		for _, f := range flaws {
			f(d)
		}
		r.Files = append(r.Files, directorySource(name, d))
	}
}

func crashed(d *datadir.Directory)    { d.Log.Commit -= 5 }
func committed(d *datadir.Directory)  { d.Log.Commit = d.Log.Last }
func noLog(d *datadir.Directory)      { d.Log, d.Damage = datadir.Log{Damage: "no log"}, "no log" }
func noDatabase(d *datadir.Directory) { d.Database, d.Damage, d.Start = nil, "no database", 20 }

func among(ids ...cluster.ID) flaw {
	return func(d *datadir.Directory) { d.Database.Members = list(ids...) }
}

func learner(id cluster.ID) flaw {
	return func(d *datadir.Directory) { d.Database.Members[id-1].IsLearner = true }
}
func logs(key string) flaw { return appends(datadir.Write{Keys: []string{key}}) }

func appends(w datadir.Write) flaw {
	return func(d *datadir.Directory) {
		d.Log.Last++
		w.Index = d.Log.Last
		d.Log.Writes = append(d.Log.Writes, w)
	}
}

func saved(index uint64, changes ...func(*datadir.Database)) circumstance {
	return func(r *Request) {
		s, d := &Source{Name: "b.db", Kind: Backup, file: "b.db"}, databaseAt(index)
		for _, change := range changes {
			change(d)
		}
		s.setDatabase(d)
		r.Files = append(r.Files, s)
	}
}

func ofStrangers(d *datadir.Database) { d.Members = list(7, 8) }
func corrupt(d *datadir.Database)     { d.Alarms = []cluster.Alarm{{Type: cluster.Corrupt}} }

func use(name string) circumstance          { return func(r *Request) { r.Use = name } }
func endpoints(urls ...string) circumstance { return func(r *Request) { r.Endpoints = urls } }
func unknown(why cluster.Unknown) circumstance {
	return func(r *Request) { r.Facts.QuorumUnknown = why }
}

func differ(revision int64, err error) circumstance {
	return func(r *Request) { r.Difference = func(_, _ *Source) (int64, error) { return revision, err } }
}

func given(circumstances ...circumstance) Request {
	r := Request{Site: platform.Site{DataDir: "/var/lib/etcd"}, Command: "again", LookUp: func(string) []netip.Addr { return nil }}
	for _, c := range append([]circumstance{unknown(cluster.UnknownNoAnswer), differ(0, nil)}, circumstances...) {
		c(&r)
	}
	return r
}

// plans has requests by name, each with the parts of its plan, separated by "|". A part that begins
// with "!" must not be there.
type plans map[string]struct {
	request Request
	want    string
}

// describe returns the words of the steps, their data, and their commands as they run.
func describe(steps []step.Entry) string {
	var b strings.Builder
	for _, n := range step.Number(steps, 1) {
		fmt.Fprintln(&b, n.Outline, n.Words())
		if n.Step != nil {
			fmt.Fprintln(&b, n.Step.Call(), n.Step.Commands)
		}
	}
	return b.String()
}

// restores is in a plan that restores a member's own data as a cluster of one.
const restores = `"do":"found"`

func (cases plans) check(t *testing.T) {
	for name, c := range cases {
		r := Plan(c.request)
		got := fmt.Sprintf("%s\n%v\nrestores %v\n", r.Lost, describe(r.Steps), r.Restore)
		for _, s := range r.Sources {
			if s.Chosen {
				got += "uses " + s.Name
			}
		}
		if len(r.Refusals) > 0 {
			got += fmt.Sprintf("refused: %v %v", r.Refusals, r.Choices)
		}

		if refused := len(r.Refusals) > 0; refused != strings.HasPrefix(c.want, "refused") || (refused && len(r.Steps) > 0) {
			t.Errorf("%s: %s", name, got)
		}
		for part := range strings.SplitSeq(c.want, "|") {
			if text, absent := strings.CutPrefix(part, "!"); strings.Contains(got, text) == absent {
				t.Errorf("%s: want %q in\n%s", name, part, got)
			}
		}
	}
}

func TestPlanChoosesMostAdvancedSource(t *testing.T) {
	plans{
		"a later directory": {given(runs(1, 50), directory(3, 60)), "uses /d3|running member m1, which ends at revision 40"},
		"a later backup":    {given(directory(3, 50), saved(60)), "uses b.db|restores &{b.db|backup b.db is ahead"},
		"an earlier backup": {given(directory(3, 60), saved(50)), "uses /d3|backup b.db, which ends at revision 40"},
		"all the same":      {given(saved(50), directory(1, 50), runs(1, 50)), "uses m1|!Not used"},
		"a later database":  {given(runs(1, 50), directory(2, 60, noLog)), "restores &{/d2/member/snap/db|cannot start"},
		"a later learner":   {given(directory(1, 50), directory(3, 60, learner(3))), "uses /d3"},
		"applied counts":    {given(directory(1, 58), directory(2, 60, crashed)), "uses /d2"},
		"the log counts":    {given(saved(51), directory(1, 50, logs("a"), logs("b"), committed)), "uses /d1|after raft entry 52"},
		"only a backup":     {given(saved(50)), "after revision 40|b.db"},
		"the operator's":    {given(directory(3, 50), saved(60), use("/d3/")), "uses /d3|later data, which is lost: the backup"},
		"not a source":      {given(saved(60), use("c.db")), "refused|c.db|again --use=b.db"},
		"a namesake": {
			given(runs(1, 60), directory(1, 50), func(r *Request) { r.Files[0].Name = "m1/" }, differ(7, nil)),
			"refused|[again --use=1 again --use=m1/]",
		},
	}.check(t)
}

func TestPlanRefusesUnsafeRecovery(t *testing.T) {
	login := unknown(cluster.UnknownAuth)
	plans{
		"a quorum":           {given(directory(1, 50), func(r *Request) { r.Facts.HasQuorum = cluster.Known(true) }), "refused|has a quorum"},
		"certificates":       {given(directory(1, 50), unknown(cluster.UnknownTLS)), "refused|TLS"},
		"nothing":            {given(), "refused|no member is responding"},
		"nothing usable":     {given(directory(1, 50, noDatabase)), "refused|no database"},
		"login":              {given(login), "refused|reject the login"},
		"login, a backup":    {given(login, saved(50)), "refused|reject the login|--use=b.db"},
		"login, a directory": {given(login, directory(1, 50)), "uses /d1|cannot be confirmed"},
		"login, another directory": {
			given(login, directory(2, 50), func(r *Request) {
				r.Facts.Failed = []cluster.EndpointFailure{{Endpoint: "http://m1:2379", Failure: cluster.Failure{Reason: cluster.ReasonAuth}}}
			}),
			"refused|reject the login",
		},
		"it would not start again": {given(runs(1, 50), directory(1, 50, noDatabase)), "refused|snapshot save"},
		"an invalid status": {
			given(runs(1, 60, func(s *cluster.Status) { s.Revision.OK = false }), saved(50)), "refused|m1 cannot be read",
		},
	}.check(t)
}

func TestPlanRequiresChoiceIfSourcesConflict(t *testing.T) {
	otherCluster := func(d *datadir.Directory) { d.Log.Cluster = 8 }
	beforeRestore := func(d *datadir.Database) { d.Revision = 30 }
	plans{
		"another cluster ID":  {given(directory(1, 50), directory(2, 90, otherCluster)), "refused|another cluster|--use=/d1|--use=/d2"},
		"other members":       {given(runs(1, 50), saved(90, ofStrangers)), "refused|no member in common"},
		"two databases":       {given(directory(1, 50, noLog), directory(8, 50, noLog, among(8, 9))), "refused|no member in common"},
		"beside a log":        {given(directory(1, 50), directory(8, 50, noLog, among(8))), "refused|no member in common"},
		"no members":          {given(directory(1, 50, noLog), directory(2, 50, noLog, among())), "refused|no member in common"},
		"a member replaced":   {given(directory(1, 50, noLog, among(1, 2)), directory(3, 60, noLog, among(2, 3))), "uses /d3"},
		"a restore between":   {given(directory(1, 50), saved(900, beforeRestore)), "refused|restored or recreated"},
		"other content":       {given(directory(1, 50), saved(60), differ(7, nil)), "refused|differ at revision 7"},
		"a failed comparison": {given(runs(1, 50), saved(60), differ(0, errors.New("timeout"))), "refused|timeout"},
		"its own directory":   {given(runs(1, 50), directory(1, 50), differ(0, errors.New("denied"))), "uses m1"},
		"compacted":           {given(runs(1, 50), saved(90, func(d *datadir.Database) { d.Compacted = 70 })), "unknown whether its last writes are kept"},
		"nothing readable":    {given(runs(1, 50), directory(2, 60, noLog, noDatabase)), "refused|may contain newer data|!--use=/d2"},
		"a doubt":             {given(runs(1, 50), saved(60, corrupt)), "refused|may be wrong"},
		"a doubt, no choice":  {given(saved(60, corrupt)), "uses b.db|may be wrong|ctl repair corrupt"},
		// The steps must not send the operator to the machines of the other cluster.
		"a stranger is chosen": {given(runs(1, 50), saved(90, ofStrangers), use("b.db")), "All keys of the running member m1|Warning|is lost, too|http://m1:2380|!http://m7"},
	}.check(t)
}

func TestPlanDescribesDataLoss(t *testing.T) {
	plans{
		"keys of v2":           {given(directory(1, 50), func(r *Request) { r.Files[0].hasV2Keys = true }), "through the v2 API"},
		"a damaged member":     {given(runs(1, 50), directory(2, 50), differ(7, nil), use("m1")), "after revision 40|!All keys"},
		"a minority":           {given(directory(1, 50)), "!Nothing|no complete log of m2 or m3|as soon as 2 of 3"},
		"a majority":           {given(directory(1, 50), directory(2, 45)), "Nothing|m1 and m2 is intact"},
		"one on an empty disk": {given(directory(1, 50), directory(2, 3)), "!Nothing|!is intact"},
		"old copies of it":     {given(directory(1, 50), directory(2, 45), saved(60)), "!Nothing|!is intact"},
		"the only member":      {given(directory(1, 50, among(1))), "Nothing|!other machine"},
		"its last write":       {given(directory(1, 50, among(1), logs("/a"))), `Nothing|start etcd there as usual|"index":51`},
		"that of a majority":   {given(directory(1, 50, logs("/a")), directory(2, 50)), "!Nothing|1 write after|: /a|is intact"},
		"it adds a voter":      {given(directory(1, 50, among(1), appends(datadir.Write{Member: 2, IsVoter: true}))), `!Nothing|"index":50`},
		"in another log":       {given(runs(1, 50), directory(2, 49, logs("/kept"), logs("/a b"))), `"/a b"|!/kept`},
		"a log alone":          {given(saved(50), directory(2, 50, logs("/a"), committed, noDatabase)), "uses b.db|: /a"},
		"in a learner's log":   {given(directory(3, 50, learner(3), logs("/a"), committed, logs("/b"))), `: /b|!/a,|"index":51`},
		"a majority, by hand":  {given(directory(1, 50), directory(2, 45), use("/d2")), "!Nothing"},
	}.check(t)
}

func TestPlanRestoresTheOwnDataOfEveryMember(t *testing.T) {
	learns := func(s *cluster.Status) { s.IsLearner = true }
	upTo := func(index int) string { return fmt.Sprintf(`%s|"index":%d}`, restores, index) }
	plans{
		"running":         {given(runs(1, 50)), upTo(50)},
		"database behind": {given(directory(1, 50, logs("a"), committed, logs("b"))), upTo(51)},
		"database ahead":  {given(directory(1, 50, crashed)), upTo(50)},
		"a learner":       {given(directory(3, 50, learner(3))), upTo(50)},
		"a running one":   {given(runs(3, 50, learns)), upTo(50)},
		"a voter as well": {given(directory(2, 50, learner(2)), directory(3, 50, learner(2))), "uses /d3"},
		"without a list":  {given(runs(3, 50), func(r *Request) { r.Facts.List = nil }), "refused|--data-dir"},
		"just promoted":   {given(directory(3, 50, learner(3), appends(datadir.Write{Member: 3, IsVoter: true}), committed)), upTo(51)},
		"just removed":    {given(directory(3, 50, appends(datadir.Write{Member: 3, Removed: true}), committed)), "restores &{/d3"},
		"removed":         {given(directory(3, 50, among(1, 2))), "restores &{/d3|!http://m3"},
	}.check(t)
}

func TestRestoreOfOwnDataRaisesRevision(t *testing.T) {
	raises := func(r *Request) { r.RaiseTo = 7000 }
	const raised = `"raise_to":7000|"revision":7000|!restart programs`
	plans{
		"running":         {given(runs(1, 50), raises), raised},
		"crashed":         {given(directory(1, 50, crashed), raises), raised},
		"a learner":       {given(directory(3, 50, learner(3)), raises), raised},
		"the only member": {given(directory(1, 50, among(1)), raises), raised},
		"declined":        {given(directory(1, 50, crashed)), "!raise_to|restart programs"},
	}.check(t)
}

func TestLastStepAsksTheMembersThatThePlanLeavesOut(t *testing.T) {
	only := func(url string) circumstance {
		return func(r *Request) { r.Members = []backup.Member{{Name: "m1", PeerURLs: []string{url}}} }
	}
	plans{
		"all are planned": {given(runs(1, 50)), `!"former"`},
		"only one is":     {given(runs(1, 50), only("https://m1:2380")), `"former":[{"id":"2","name":"m2"|{"id":"3","name":"m3"`},
		"all have moved":  {given(runs(1, 50), only("http://new:2380")), `!"former"|all except m1`},
		"a smaller stranger": {
			given(runs(1, 50), directory(1, 50, among(1), func(d *datadir.Directory) { d.Log.Cluster = 8 }), use("/d1")),
			`All keys of the running member m1|all except m1|"former":[{"id":"2"`,
		},
	}.check(t)
}

func TestPlanStepsUseCorrectAddressesAndPaths(t *testing.T) {
	moved := func(r *Request) {
		r.Members = []backup.Member{{Name: "m3", PeerURLs: []string{"http://new:1"}}, {Name: "m4", PeerURLs: []string{"http://new:2"}}}
	}
	hostile := func(d *datadir.Directory) { d.Database.Members[0].Name = "m1; reboot" }
	plans{
		"no endpoints":     {given(directory(3, 50)), "ctl --endpoints=http://m3:2379 get|ctl --endpoints=http://m3:2379 member add m2|m3=http://m3:2380"},
		"old endpoints":    {given(directory(3, 50), endpoints("m1:2379", "m3:2379")), "ctl --endpoints=m3:2379 get"},
		"only others":      {given(directory(3, 50), endpoints("m1:2379")), "ctl --endpoints=http://m3:2379 get|new client address"},
		"new endpoints":    {given(directory(3, 50), endpoints("m1:2379", "new:2379")), "ctl --endpoints=new:2379 get|!ctl --endpoints=http://m3"},
		"it answers":       {given(runs(1, 50)), "ctl get"},
		"new members":      {given(directory(3, 50), moved), "m3=http://new:1|add m4|!add m1"},
		"a new host":       {given(directory(3, 50), moved), `ctl --endpoints=http://new:2379,http://m3:2379 member add|"ctl":"etcd-monitor ctl --endpoints=http://new:2379,http://m3:2379","expected"`},
		"a stale file":     {given(directory(3, 50), moved, endpoints("http://m1:2379", "http://m3:2379")), "ctl --endpoints=http://new:2379,http://m3:2379 get"},
		"another new host": {given(directory(3, 50), moved, endpoints("http://m4:2379")), "ctl --endpoints=http://new:2379,http://m4:2379 get"},
		"a new port too":   {given(directory(3, 50), moved, endpoints("http://new:7")), "ctl --endpoints=http://new:7 get"},
		"a moved backup":   {given(saved(60), moved, endpoints("http://m1:2379", "http://lb:1")), "ctl --endpoints=http://new:2379,http://lb:1}"},
		"no name is known": {given(runs(3, 50), moved, func(r *Request) { r.Facts.List = nil }), "m3=http://new:1|!NAME"},
		"not among them":   {given(directory(1, 50), moved), "refused|--initial-cluster"},
		"a learner":        {given(directory(3, 50, learner(2))), `"former":[{"id":"2"|!member add m2`},
		"a hostile name":   {given(directory(3, 50, hostile)), "add 'm1; reboot'"},
		"a copy":           {given(directory(3, 50)), `new cluster from /d3|"source":"/d3/member"`},
		"in its place":     {given(directory(3, 50), func(r *Request) { r.Site.DataDir = "/d3" }), "!new cluster from /d3"},
	}.check(t)
}

func TestPlanListsEachSurvivorOnce(t *testing.T) {
	r := Plan(given(runs(1, 50), directory(1, 50), directory(2, 60, crashed), directory(3, 70, noLog), saved(80)))
	if got, want := fmt.Sprint(r.Survivors), "[{m2 2 /d2 0 60} {m1 1 running 0 50}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
