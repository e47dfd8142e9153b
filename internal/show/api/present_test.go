package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

func TestLearnerDoesNotBlankClusterFigures(t *testing.T) {
	t.Parallel()
	for _, learner := range []bool{true, false} {
		v := withMembers("prod", "a", "b")
		v.Verdict.Members[1].Learner = learner
		v.Disks = map[cluster.ID]cluster.Disk{1: {WALFsync: cluster.Known(0.002)}}
		for _, op := range []string{observe.OpReadLinearizable, observe.OpWrite} {
			v.Latency = append(v.Latency, fleet.Latency{Member: "a", Op: op, Quantiles: map[float64]float64{0.5: 0.002}})
		}

		answer := answerOf(t, serve(t, &stub{views: []fleet.View{v}}), "/api/v1/metrics/current")
		for _, field := range []string{"read_latency_p50", "write_latency_p50", "fsync_duration_p99"} {
			if known := answer[field] != nil; known != learner {
				t.Errorf("the member without figures is a learner: %t, and %s is %v", learner, field, answer[field])
			}
		}
	}
}

func TestCertificateAtUnadvertisedEndpointBelongsToItsMember(t *testing.T) {
	t.Parallel()
	v := withMembers("prod", "a", "b", "c")
	v.Endpoints = map[cluster.ID]string{1: "https://a.example:2379"}
	v.Verdict.Failed = []cluster.EndpointFailure{{Endpoint: "https://b.example:2379", Member: "b", Failure: cluster.Failure{Reason: cluster.ReasonRefused}}}
	for _, name := range []string{"a", "b"} {
		v.Certificates = append(v.Certificates, cluster.Certificate{Endpoint: "https://" + name + ".example:2379", Kind: "server", NotAfter: time.Now().Add(-time.Hour)})
	}

	h := serve(t, &stub{views: []fleet.View{v}})
	for name, presented := range map[string]bool{"a": true, "b": true, "c": false} {
		if expiry := answerOf(t, h, "/api/v1/cluster/members/"+name)["cert_expires_at"]; (expiry != nil) != presented {
			t.Errorf("the certificate of %s expires at %v", name, expiry)
		}
		if _, page, _ := get(h, "/clusters/prod/members/"+name); strings.Contains(page, "<b>expired</b>") != presented {
			t.Errorf("the page of %s shows an expired certificate: %t", name, !presented)
		}
	}
}

func TestMemberThatIsDownIsNotShownAsRunning(t *testing.T) {
	t.Parallel()
	for _, up := range []bool{true, false} {
		v := withMembers("prod", "a")
		v.Verdict.Members[0].Up = cluster.Known(up)
		v.Digests = []fleet.Digest{{Member: "a", At: time.Now(), Values: []cluster.DigestValue{{Name: cluster.DigestStartTime, Value: 1e9}}}}

		if _, page, _ := get(serve(t, &stub{views: []fleet.View{v}}), "/clusters/prod/members/a"); strings.Contains(page, "Running for") != up {
			t.Errorf("the member is up: %t, and its page says the opposite", up)
		}
	}
}

func TestReplacementContinuesTheSeriesOfItsName(t *testing.T) {
	t.Parallel()
	row := func(member cluster.ID, second int64, value uint64) store.PackedRow {
		r := store.PackedRow{At: time.Unix(second, 0), Member: member}
		r.Set(store.Lag, store.SumOf(value))
		return r
	}
	past := store.Past{Labels: map[cluster.ID]string{1: "a", 2: "a"}, Rows: []store.PackedRow{row(1, 20, 3), row(1, 30, 4), row(2, 10, 1), row(2, 20, 9)}}
	lag := historyMetric{metric: store.Lag, perMember: true}

	for aggregate, want := range map[store.Aggregate]string{store.Max: "[[10 1] [20 9] [30 4]]", store.Last: "[[10 1] [20 3] [30 4]]"} {
		if got := lag.series(&past, aggregate, map[cluster.ID]string{1: "a"}); len(got) != 1 || fmt.Sprint(got[0].Points) != want {
			t.Errorf("%s: %v, want one series with %s", aggregate, got, want)
		}
	}
}

func TestRestrictedStreamEndsWhenVisibleClustersChange(t *testing.T) {
	t.Parallel()
	f := &stub{views: []fleet.View{seen("lab")}}
	o := options(t, f)
	o.Access = func() config.Access {
		return config.Access{Bindings: []config.Binding{{Role: config.Viewer, Users: []string{"token:ada"}, Clusters: []string{"lab", "new"}}}}
	}
	continues := newAPI(o).stillAuthorized(newRights(o.Access(), httpserver.Caller{Known: true, Method: "token", Name: "ada"}))

	f.views = append(f.views, seen("hidden"))
	if !continues() {
		t.Error("a hidden cluster ends the stream")
	}
	f.views = append(f.views, seen("new"))
	if continues() {
		t.Error("the stream continues without the new cluster")
	}
}
