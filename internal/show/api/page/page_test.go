package page

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

var now = time.Date(2026, 1, 31, 3, 0, 0, 0, time.UTC)

func TestFormatTimesForecastsAndNumbers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ got, want string }{
		{formatTime(now.Add(-time.Hour), now), "02:00:00"},
		{formatTime(now.Add(-4*time.Hour), now), "30 Jan 23:00"},
		{formatForecast(now.Add(5*time.Hour), now), "on 31 January at 08:00"},
		{formatForecast(now.Add(40*24*time.Hour), now), "on 12 March"},
		{formatForecast(now.Add(400*24*time.Hour), now), "in March 2027"},
		{quotaForecast(1<<20, 2<<20, map[cluster.ID]cluster.Growth{1: {Size: 1 << 10, Over: 5 * time.Minute}}, &cluster.Member{ID: 1}, now), "full on 31 January at 03:17 if it grows as in the last 5 minutes"},
		{quotaForecast(1<<20, 2<<20, map[cluster.ID]cluster.Growth{1: {}}, &cluster.Member{ID: 1}, now), "not growing"},
		{quotaForecast(2<<20, 2<<20, nil, &cluster.Member{ID: 1}, now), "full"},
		{quotaForecast(1<<20, 2<<20, nil, &cluster.Member{ID: 1}, now), "growth rate not known yet"},
		{quotaForecast(1<<20, 2<<20, nil, &cluster.Member{Alarms: map[string]bool{"NOSPACE": true}}, now), "full"},
		{percent(0.004), "< 1 %"},
		{percent(0.999), "99 %"},
		{formatCount(1234567), "1\u202f234\u202f567"},
		{formatCount(-1234), "-1\u202f234"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}

func TestOnlyAChosenWindowLimitsTheEvents(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for last, want := range map[string]bool{"": true, "15m": false, "1h": false, "3h": true} {
		w, err := windowOf(url.Values{"last": {last}}, now, false)
		if err != nil || w.listsEvent(now.Add(-2*time.Hour)) != want || !w.listsEvent(now.Add(time.Second)) {
			t.Errorf("last=%s: an event of two hours ago must be listed: %t, and a new one always; %v", last, want, err)
		}
	}
}

// A link always shows the same time range.
func TestWindowRoundTripsThroughQuery(t *testing.T) {
	t.Parallel()
	w, err := windowOf(url.Values{"from": {"2026-01-31T02:00:00Z"}, "to": {"2026-01-31T03:30:00+01:00"}}, now, false)
	if err != nil || !w.Fixed || w.To.Sub(w.From) != 30*time.Minute || w.Text() != "31 Jan 02:00 to 31 Jan 02:30" {
		t.Errorf("%+v, %v", w, err)
	}
	again, err := url.ParseQuery(w.Query)
	if err != nil {
		t.Fatal(err)
	}
	if same, err := windowOf(again, now.Add(time.Hour), false); err != nil || !reflect.DeepEqual(same, w) {
		t.Errorf("%+v, %v, want %+v", same, err, w)
	}
	if w, err = windowOf(url.Values{"last": {"3h"}}, now, false); err != nil || w.Fixed || !w.From.Equal(now.Add(-3*time.Hour)) {
		t.Errorf("%+v, %v", w, err)
	}
}

func member(id cluster.ID, label string, alter func(*cluster.Member)) cluster.Member {
	m := cluster.Member{ID: id, Label: label, Started: true, Listed: true, Up: cluster.Known(true), Confirmed: cluster.Known(true)}
	if alter != nil {
		alter(&m)
	}
	return m
}

func viewOf(leader cluster.ID, members ...cluster.Member) *fleet.View {
	return &fleet.View{Verdict: cluster.Verdict{Cluster: "prod", Start: now, Leader: cluster.Claim{Leader: leader, Term: 2}, Members: members}}
}

func down(m *cluster.Member) { m.Up, m.Confirmed = cluster.Known(false), cluster.Known(false) }
func cut(m *cluster.Member) {
	m.Confirmed, m.Partition = cluster.Known(false), cluster.Known(true)
}

func lostLearner(m *cluster.Member) { m.Learner, m.HasLeader = true, cluster.Known(false) }

func TestTopologyShowsRolesAndBrokenLinks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, want    string
		view          *fleet.View
		whole, broken int
	}{
		{"healthy", "a: leader. b and c: follower.", viewOf(1, member(1, "a", nil), member(2, "b", nil), member(3, "c", nil)), 2, 0},
		{"one down", "a: no answer. b: leader. c: follower.", viewOf(2, member(1, "a", down), member(2, "b", nil), member(3, "c", nil)), 1, 0},
		{"one cut off", "a: leader. b: cut off. c: follower.", viewOf(1, member(1, "a", nil), member(2, "b", cut), member(3, "c", nil)), 1, 1},
		{"learner without a leader", "a: leader. b: learner. c: follower.", viewOf(1, member(1, "a", nil), member(2, "b", lostLearner), member(3, "c", nil)), 1, 1},
		{"no member reaches another", "a, b and c: cut off.", viewOf(0, member(1, "a", cut), member(2, "b", cut), member(3, "c", cut)), 0, 3},
	} {
		got := topologyOf(c.view)
		broken := len(slices.DeleteFunc(slices.Clone(got.Links), func(l link) bool { return !l.Cut }))
		if got.Text != c.want || broken != c.broken || len(got.Links)-broken != c.whole {
			t.Errorf("%s: %q with %+v", c.name, got.Text, got.Links)
		}
		if n := got.Nodes[0]; n.X != topologyWidth/2 {
			t.Errorf("%s: the first member is at %d", c.name, n.X)
		}
	}
}

// A name cannot reorder the text around it, and the buttons still send the real one.
func TestBidiCharactersInNamesAreEscaped(t *testing.T) {
	t.Parallel()
	view := viewOf(1, member(1, "a\u202eb", nil), member(2, "שרת", nil))
	view.Verdict.Cluster = "x\u2066 %/y"
	model := clusterPageOf(view, nil, nil, now)
	model.MayChange = true
	html, err := renderPart("cluster", "", model)
	if err != nil {
		t.Fatal(err)
	}
	page := string(html)
	if strings.ContainsAny(page, "\u202e\u2066") || !strings.Contains(page, `>a\u202eb</a>`) || !strings.Contains(page, ">שרת</a>") {
		t.Errorf("%s", page)
	}
	_, sent, _ := strings.Cut(page, `data-cluster="`)
	sent, _, _ = strings.Cut(sent, `"`)
	if name, err := url.PathUnescape(sent); name != view.Verdict.Cluster {
		t.Errorf("the buttons send %q, %v", name, err)
	}
}

func TestFilterViewsMatchesNamesAndLabels(t *testing.T) {
	t.Parallel()
	var views []fleet.View
	for _, name := range []string{"eu-1", "eu-2", "us-1"} {
		v := fleet.View{Verdict: cluster.Verdict{Cluster: name}, Labels: map[string]string{"env": "prod"}}
		if name == "eu-2" {
			v.Labels["env"], v.Labels["team"] = "staging", "Data Platform"
		}
		views = append(views, v)
	}
	for query, want := range map[string]string{
		"": "eu-1 eu-2 us-1", "EU": "eu-1 eu-2", "eu env=prod": "eu-1", "env=pro": "eu-1 us-1", "1 env=prod": "eu-1 us-1",
		"team=Data Platform": "eu-2", "team=data  platform env=staging eu": "eu-2", "team=Data": "eu-2", "en": "eu-1 eu-2 us-1", "env=x": "", "prod": "eu-1 us-1", "platform": "eu-2",
	} {
		var got []string
		for _, v := range filterViews(views, query) {
			got = append(got, v.Verdict.Cluster)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q finds %v, want %s", query, got, want)
		}
	}
}

// The time comes from the latest event that matches the reason.
func TestFindingDurationUsesLatestMatchingEvent(t *testing.T) {
	t.Parallel()
	at := func(minutes int, kind store.EventType, member string) store.Event {
		return store.Event{Time: now.Add(time.Duration(minutes) * time.Minute), Type: kind, Member: member}
	}
	events := []store.Event{at(-50, store.MemberDown, "a"), at(-40, store.MemberUp, "a"), at(-30, store.MemberDown, "a"), at(-10, store.MemberDown, "b")}
	if got := describeDuration(check.Finding{ID: check.MemberDown, Member: "a"}, events, now); got != "for 30 minutes, since 02:30:00" {
		t.Error(got)
	}
	if got := describeDuration(check.Finding{ID: check.DatabaseNearQuota, Member: "a"}, events, now); got != "" {
		t.Errorf("%q, although no event shows it", got)
	}
	if got := describeDuration(check.Finding{ID: check.NoFaultTolerance, Since: now.Add(-time.Hour)}, events, now); got != "for 60 minutes, since 02:00:00" {
		t.Error(got)
	}
	if got := headlineOf(check.Health{}, events, now).Since; got != "Last event 10 minutes ago." {
		t.Error(got)
	}
}

// TestUnknownValuesDoNotCountAsOutage: what is unknown is no outage.
func TestUnknownValuesDoNotCountAsOutage(t *testing.T) {
	t.Parallel()
	yes, no := cluster.Known[int64](1), cluster.Known[int64](0)
	up, down := store.MemberPoint{Values: store.Values{store.Up: yes}}, store.MemberPoint{Values: store.Values{store.Up: no}}
	for _, c := range []struct {
		quorum  cluster.Opt[int64]
		members []store.MemberPoint
		want    bool
	}{
		{yes, []store.MemberPoint{up, down}, false},
		{no, []store.MemberPoint{up, down}, true},
		{cluster.Opt[int64]{}, []store.MemberPoint{up, down}, false},
		{cluster.Opt[int64]{}, []store.MemberPoint{down, down}, true},
		{cluster.Opt[int64]{}, []store.MemberPoint{down, {}}, false},
		{cluster.Opt[int64]{}, nil, false},
	} {
		if got := isOutage(&store.Point{Values: store.Values{store.Confirmed: c.quorum}, Members: c.members}); got != c.want {
			t.Errorf("quorum %v, members %+v: %t", c.quorum, c.members, got)
		}
	}
}

func TestHistoryHasOneColumnPerMember(t *testing.T) {
	t.Parallel()
	view := viewOf(1, member(1, "a", nil), member(2, "b", nil))
	point := func(seconds int, members ...store.MemberPoint) store.Point {
		p := store.Point{At: now.Add(time.Duration(seconds) * time.Second), Members: members}
		p.Values[store.Confirmed] = cluster.Known(map[int]int64{-90: 1, -30: 1, -20: 0}[seconds])
		return p
	}
	points := []store.Point{
		point(-90, store.MemberPoint{ID: 1}), // before the window
		point(-30, store.MemberPoint{ID: 1, Values: store.Values{store.RTT: cluster.Known[int64](1000)}}, store.MemberPoint{ID: 9, Values: store.Values{store.Size: cluster.Known[int64](4096)}}),
		point(-20, store.MemberPoint{ID: 2, Values: store.Values{store.RTT: cluster.Known[int64](2000), store.Size: cluster.Known[int64](8192)}}),
	}
	h := chartDataOf(view, points, []store.Event{{Time: now.Add(-time.Hour)}, {Time: now.Add(-25 * time.Second), Message: "x"}}, now.Add(-time.Minute), now)
	if !slices.Equal(h.Members, []string{"9", "a", "b"}) || len(h.Times) != 2 || !slices.Equal(h.Outages, [][2]float64{{unixSeconds(now) - 20, unixSeconds(now)}}) || len(h.Events) != 1 {
		t.Errorf("%+v", h)
	}
	if *h.Answer[1][0] != 1 || h.Answer[1][1] != nil || *h.Answer[2][1] != 2 || *h.Size[0] != 4096 || *h.Size[1] != 8192 {
		t.Errorf("%+v", h)
	}
}

// Soon after the first start, charts have the time that there is, not an empty hour.
func TestChartsStartAtFirstRecordedPoint(t *testing.T) {
	t.Parallel()
	view := viewOf(1, member(1, "a", nil))
	for _, c := range []struct{ first, want time.Duration }{
		{10 * time.Second, time.Minute}, {20 * time.Minute, 20 * time.Minute}, {time.Hour, time.Hour}, {0, time.Hour},
	} {
		var points []store.Point
		if c.first > 0 {
			points = []store.Point{{At: now.Add(-c.first)}, {At: now.Add(-time.Second)}}
		}
		h := chartDataOf(view, points, nil, now.Add(-time.Hour), now)
		if got := time.Duration(h.To-h.From) * time.Second; got != c.want {
			t.Errorf("history since %v: charts of %v, want %v", c.first, got, c.want)
		}
	}
}

func TestSparklineHasGapForMissingSamples(t *testing.T) {
	t.Parallel()
	var points []store.Point
	for i := range 61 {
		m := store.MemberPoint{ID: 1}
		if i < 20 || i > 40 {
			m.Values[store.RTT] = cluster.Known(int64(i+1) * 1000)
		}
		points = append(points, store.Point{At: now.Add(time.Duration(i) * time.Minute), Members: []store.MemberPoint{m}})
	}
	if path := sparklinesOf(points)[1]; strings.Count(path, "M") != 2 {
		t.Errorf("%s has %d parts, want 2", path, strings.Count(path, "M"))
	}
}

func TestSilenceAppliesOnlyToMatchingCluster(t *testing.T) {
	t.Parallel()
	no := false
	type matcher = struct {
		Name    string `json:"name"`
		Value   string `json:"value"`
		IsRegex bool   `json:"isRegex"`
		IsEqual *bool  `json:"isEqual"`
	}
	for _, c := range []struct {
		matcher matcher
		want    bool
	}{
		{matcher{Name: "cluster", Value: "prod"}, true},
		{matcher{Name: "cluster", Value: "pro"}, false},
		{matcher{Name: "cluster", Value: "pro.|x", IsRegex: true}, true},
		{matcher{Name: "cluster", Value: "(", IsRegex: true}, false},
		{matcher{Name: "cluster", Value: "prod", IsEqual: &no}, false},
		{matcher{Name: "alertname", Value: "prod"}, false},
	} {
		s := alert.Silence{}
		s.Matchers = append(s.Matchers, c.matcher)
		if got := s.AppliesTo("prod"); got != c.want {
			t.Errorf("%+v: %t", c.matcher, got)
		}
	}
}

func TestBackupFactDescribesNewestBackup(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	last := store.Backup{Time: now.Add(-3 * time.Hour), Size: 5 << 20}
	proven := last
	proven.Proven = now
	for _, tt := range []struct {
		backups *fleet.Backups
		want    string
	}{
		{nil, " "},
		{&fleet.Backups{Failure: "refused"}, unknown + " backups cannot be read: refused"},
		{&fleet.Backups{OK: true, LeftOut: []backup.Note{{Reason: backup.Incomplete}}}, "none no backup found; 1 left out (incomplete)"},
		{&fleet.Backups{OK: true, List: []store.Backup{last}, Count: 1, Unread: []backup.Note{{Reason: backup.Archived}}}, "3 hours ago 5.0 MiB; 1 not read (archived)"},
		{&fleet.Backups{OK: true}, "none no backup found"},
		{&fleet.Backups{OK: true, List: []store.Backup{last}}, "3 hours ago 5.0 MiB"},
		{&fleet.Backups{OK: true, Proof: true, List: []store.Backup{last, proven}}, "3 hours ago 5.0 MiB, not tested"},
		{&fleet.Backups{OK: true, Proof: true, List: []store.Backup{proven}}, "3 hours ago 5.0 MiB, tested by a restore"},
	} {
		if f := backupFact(&fleet.View{Backups: tt.backups}, now); f.Value+" "+f.Note != tt.want {
			t.Errorf("%+v: %q %q, want %s", tt.backups, f.Value, f.Note, tt.want)
		}
	}
}

// notified stands for the alerts that Alertmanager has sent.
type notified []alert.Alert

func (n notified) HasReceived() bool     { return true }
func (n notified) Firing() []alert.Alert { return n }

// Without Alertmanager's API, an alert may have ended since it was sent.
func TestWebhookAlertsAreShownAsUnconfirmed(t *testing.T) {
	t.Parallel()
	sent := alert.Alert{Cluster: "prod", StartsAt: now.Add(-2 * time.Hour), ReceivedAt: now.Add(-time.Hour)}
	sent.Labels = map[string]string{"alertname": "EtcdMemberDown", "cluster": "prod"}
	a := &alertCache{webhookAlerts: notified{sent}}
	if got := a.forCluster("prod", now).Firing; len(got) != 1 || got[0].Since != "for 2 hours, not confirmed since 02:00:00" {
		t.Errorf("%+v", got)
	}
	if got := a.forCluster("other", now).Firing; len(got) != 0 {
		t.Errorf("another cluster has %+v", got)
	}
}
