package check

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestLogFindingsAreMatchedToLiveMembers(t *testing.T) {
	now := time.Date(2026, 3, 4, 11, 12, 0, 0, time.UTC)
	e := &Evidence{Now: now, Verdict: cluster.Verdict{
		ClusterIDs: []cluster.ID{0xc1},
		List:       []cluster.ListedMember{{ID: 0xa, Name: "up"}, {ID: 0xb, Name: "down"}},
		Members: []cluster.Member{
			{ID: 0xa, Label: "up", Up: cluster.Known(true), Alarms: map[string]bool{}},
			{ID: 0xb, Label: "down", Up: cluster.Known(false)},
		},
	}}

	for name, c := range map[string]struct {
		id           ID
		writer       LoggedMember
		age          time.Duration
		member, note string
		over         bool
	}{
		"by ID":              {id: DiskFull, writer: LoggedMember{ID: "b", Name: "up"}, age: time.Hour, member: "down", note: "belongs to member down"},
		"by name":            {id: DiskFull, writer: LoggedMember{Name: "down"}, member: "down"},
		"it serves now":      {id: DiskFull, writer: LoggedMember{ID: "a"}, member: "up", over: true},
		"not identified":     {id: DiskFull, note: "neither the ID nor the name"},
		"not a member":       {id: MemberRemoved, writer: LoggedMember{ID: "f"}, note: "not in the member list"},
		"another cluster":    {id: DiskFull, writer: LoggedMember{Name: "down", ClusterID: "c2"}, over: true, note: "another cluster"},
		"the alarm is gone":  {id: AlarmActive, writer: LoggedMember{ID: "a"}, member: "up", over: true},
		"recent slowness":    {id: SlowDisk, writer: LoggedMember{ID: "a"}, age: time.Minute, member: "up"},
		"old slowness":       {id: SlowDisk, writer: LoggedMember{ID: "a"}, age: time.Hour, member: "up", over: true},
		"data still differs": {id: DataInconsistent, writer: LoggedMember{ID: "a"}, age: time.Hour, member: "up"},
	} {
		f := Finding{ID: c.id, Severity: cluster.Critical, Source: Log, Member: "file"}
		c.writer.Label = f.Member
		f.LastLogged = now.Add(-c.age)
		l := Logs{Findings: []Finding{f}, Members: []LoggedMember{c.writer}}

		found, notes := l.Beside(e)
		if len(found) != 1 || found[0].Member != c.member || found[0].hasEnded() != c.over || !strings.Contains(strings.Join(notes, " "), c.note) {
			t.Errorf("%s: got %+v, %q", name, found, notes)
		}
		if state := (Health{}).With(found...).State; state != cluster.Healthy {
			t.Errorf("%s: the log makes the cluster %s", name, state)
		}
	}
}

// etcd also logs that it was removed if a proxy rejects its requests.
func TestLoggedRemovalIsCheckedAgainstMemberList(t *testing.T) {
	for name, c := range map[string]struct {
		id    string
		stale bool
		step  string
	}{
		"a quorum lists it":        {id: "b", step: "Keep its data"},
		"its name has another ID":  {id: "c", step: "If it should be a member"},
		"the list may be outdated": {id: "b", stale: true, step: "Continue only if"},
	} {
		e := Evidence{Verdict: cluster.Verdict{
			List:            []cluster.ListedMember{{ID: 0xb, Name: "m", PeerURLs: []string{"http://m:2380"}}},
			Members:         []cluster.Member{{ID: 0xb, Label: "m", Up: cluster.Known(false)}},
			MembershipStale: cluster.Known(c.stale),
		}}
		l := Logs{
			Findings: []Finding{{ID: MemberRemoved, Severity: cluster.Critical, Source: Log, Member: "m"}},
			Members:  []LoggedMember{{Label: "m", ID: c.id}},
		}

		found, _ := l.Beside(&e)
		if step := Advise(found, Situation{Evidence: e})[0].Steps[0]; !strings.HasPrefix(step.Text, c.step) {
			t.Errorf("%s: %s", name, step.Text)
		}
	}
}

func TestFailedConnectionsOfAStoppedMemberEndIfItsPeerServes(t *testing.T) {
	failsWith := func(why cluster.Reason) cluster.Member {
		return cluster.Member{Up: cluster.Known(false), Failure: &cluster.Failure{Reason: why}}
	}
	serves := cluster.Member{Up: cluster.Known(true), Confirmed: cluster.Known(true)}

	for name, c := range map[string]struct {
		writer, peer cluster.Member
		over         bool
	}{
		"the peer serves":           {writer: failsWith(cluster.ReasonRefused), peer: serves, over: true},
		"the peer is down too":      {writer: failsWith(cluster.ReasonRefused), peer: failsWith(cluster.ReasonRefused)},
		"the writer may be running": {writer: failsWith(cluster.ReasonTimeout), peer: serves},
	} {
		c.writer.ID, c.peer.ID = 0xa, 0xb
		e := &Evidence{Now: time.Unix(1000, 0), Verdict: cluster.Verdict{Members: []cluster.Member{c.writer, c.peer}}}
		f := Finding{ID: SlowNetwork, Severity: cluster.Warning, Source: Log, Detail: NotConnected, Peers: map[string]string{"b": ""}}

		if found, _ := (Logs{Findings: []Finding{f}}).Beside(e); found[0].hasEnded() != c.over {
			t.Errorf("%s: %+v", name, found)
		}
	}
}
