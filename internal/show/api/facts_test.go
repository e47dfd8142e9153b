package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// watching returns a real fleet with these clusters.
func watching(t *testing.T, events *store.Events, clusters map[string][]string) *fleet.Fleet {
	t.Helper()
	f := fleet.New(fleet.Options{Events: events})
	t.Cleanup(f.Stop)
	s := fleet.Settings{Schedule: fleet.Schedule{HealthInterval: time.Minute, MetricsInterval: time.Minute}}
	for name, endpoints := range clusters {
		s.Clusters = append(s.Clusters, config.Cluster{
			Name: name, Endpoints: endpoints, DialTimeout: 5 * time.Second, Labels: map[string]string{"env": name},
			Network: simulated.Network(t),
		})
	}
	etcdtest.OK(t, f.Apply(s))
	return f
}

// answerOf returns the response for a path, which must have status 200.
func answerOf(t *testing.T, h http.Handler, path string) map[string]any {
	t.Helper()
	code, body, _ := get(h, path)
	var v map[string]any
	if err := json.Unmarshal([]byte(body), &v); err != nil || code != 200 {
		t.Fatalf("%s: %d, %v\n%s", path, code, err, body)
	}
	return v
}

// faulty is a cluster with a member that hangs, one with an alarm, and one that was never
// started.
func faulty(t *testing.T) *fake.Cluster {
	t.Helper()
	c := fake.New(t, 3)
	alarm := func(r *pb.StatusResponse) {
		r.Errors = []string{fmt.Sprintf("memberID:%d alarm:NOSPACE ", c.Server(1).ID)}
	}
	c.Server(0).SetScript(fake.Script{Status: alarm})
	c.Server(1).SetScript(fake.Script{Status: alarm})
	etcdtest.OK(t, c.Server(2).SetConnMode(fake.Refuse))
	c.List(&pb.Member{ID: 0xbeef, PeerURLs: []string{"http://127.0.0.1:1"}})
	return c
}

// TestAPIAgreesWithMetrics tests that the API and /metrics agree, because both use the
// same View.
func TestAPIAgreesWithMetrics(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		h := serve(t, watching(t, nil, map[string][]string{"prod": faulty(t).Endpoints()}))
		status := answerOf(t, h, "/api/v1/cluster/status")
		_, metrics, _ := get(h, "/metrics")
		metric := func(name, labels string) any {
			m := regexp.MustCompile(`(?m)^etcd_monitor_` + name + `\{cluster="prod"` + labels + `\} (\S+)$`).FindStringSubmatch(metrics)
			if m == nil {
				return nil
			}
			v, err := strconv.ParseFloat(m[1], 64)
			etcdtest.OK(t, err)
			return v
		}
		number := func(v any) any {
			if b, ok := v.(bool); ok {
				return map[bool]float64{true: 1, false: 0}[b]
			}
			return v
		}
		for field, name := range map[string]string{
			"has_quorum": "cluster_has_quorum", "has_leader": "cluster_has_leader", "voter_count": "cluster_voters", "learner_count": "cluster_learners",
			"quorum_size": "cluster_quorum_size", "failure_tolerance": "cluster_failure_tolerance", "raft_term": "cluster_raft_term",
		} {
			if got, want := number(status[field]), metric(name, ""); got != want {
				t.Errorf("%s is %v, but %s is %v", field, got, name, want)
			}
		}
		if metric("cluster_has_quorum", "") != 1.0 || metric("member_up", `,member="fake-2"`) != 0.0 {
			t.Errorf("the cluster does not have the expected faults:\n%s", metrics)
		}
		members := answerOf(t, h, "/api/v1/cluster/members")["members"].([]any)
		if len(members) != 4 {
			t.Errorf("%d members, want 4", len(members))
		}
		for _, m := range members {
			m := m.(map[string]any)
			label := fmt.Sprintf(`,member="%s"`, m["name"])
			for field, name := range map[string]string{
				"reachable": "member_up", "is_leader": "member_is_leader", "db_size": "member_db_size_bytes", "confirmed": "member_confirmed",
				"raft_applied_index": "member_raft_applied_index", "revision": "member_revision", "partition_suspected": "member_partition_suspected",
			} {
				if got, want := number(m[field]), metric(name, label); got != want {
					t.Errorf("%s of %s is %v, but %s is %v", field, m["name"], got, name, want)
				}
			}
		}
		if status["state"] != "unhealthy" || status["leader_name"] != "fake-0" || status["leader_id"] != "a000" || !strings.Contains(fmt.Sprint(status["alarms"]), "NOSPACE") {
			t.Errorf("status: %v", status)
		}
		for path, want := range map[string]string{
			"/api/v1/cluster/members/fake-2":          "reachable:false",
			"/api/v1/cluster/members/BEEF":            "is_started:false",
			"/api/v1/cluster/leader":                  "leader_name:fake-0",
			"/api/v1/clusters":                        "count:1",
			"/api/v1/clusters/prod":                   "env:prod",
			"/api/v1/clusters/prod/cluster/status":    "cluster:prod",
			"/api/v1/metrics/current":                 "db_size:32768",
			"/api/v1/metrics/latency":                 "samples:",
			"/api/v1/metrics/history":                 "source:memory",
			"/api/v1/thresholds?cluster=prod":         "max_db_size_bytes",
			"/api/v1/clusters?label=env=prod,env=lab": "count:0",
		} {
			if got := fmt.Sprint(answerOf(t, h, path)); !strings.Contains(got, want) {
				t.Errorf("%s lacks %s: %s", path, want, got)
			}
		}
	})
}

// TestStatusOfDownClusterIs200UnlessStrict tests that the status of a dead cluster is returned with 200, unless
// fail_on_unhealthy is set.
func TestStatusOfDownClusterIs200UnlessStrict(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		h := serve(t, watching(t, nil, map[string][]string{"dead": {"http://127.0.0.1:1"}}))
		status := answerOf(t, h, "/api/v1/cluster/status")
		if status["healthy"] != false || status["has_quorum"] != nil || status["member_count"] != nil {
			t.Errorf("%v", status)
		}
		for _, path := range []string{"cluster/members", "cluster/leader", "metrics/current", "metrics/latency", "metrics/history", "clusters", "thresholds"} {
			answerOf(t, h, "/api/v1/"+path)
		}
		if code, body, _ := get(h, "/api/v1/cluster/status?fail_on_unhealthy=true"); code != 503 || !strings.Contains(body, `"etcd_unavailable"`) {
			t.Errorf("%d %s", code, body)
		}
	})
}

// point returns a history point of a cluster with one member.
func point(at time.Time, size int64) store.Point {
	p := store.Point{At: at, Values: store.Values{store.Up: cluster.Known[int64](1)}, Members: []store.MemberPoint{{ID: 1}}}
	if size > 0 {
		p.Members[0].Values[store.Size] = cluster.Known(size)
	}
	return p
}

func TestHistoryAppliesStepAggregateAndLimit(t *testing.T) {
	t.Parallel()
	at := time.Unix(1_700_000_000, 0)
	s := &stub{views: []fleet.View{named("prod")}}
	for i, size := range []int64{4096, 8192, 0, 12288, 4096} { // one was unknown
		s.points = append(s.points, point(at.Add(time.Duration(i)*10*time.Second), size))
	}
	h := serve(t, s)
	const path = "/api/v1/metrics/history?metric=member_db_size_bytes&from=1700000000&to=1700000040"
	for query, want := range map[string]string{
		"":                             "[[1.7e+09 4096] [1.70000001e+09 8192] [1.70000003e+09 12288] [1.70000004e+09 4096]]",
		"&step=30s":                    "[[1.69999998e+09 4096] [1.70000001e+09 10240]]",
		"&step=30s&aggregate=max":      "[[1.69999998e+09 4096] [1.70000001e+09 12288]]",
		"&step=1m&aggregate=last":      "[[1.69999998e+09 12288]]",
		"&step=1m&aggregate=p95":       "[[1.69999998e+09 12288]]",
		"&step=1m&aggregate=min":       "[[1.69999998e+09 4096]]",
		"&limit=1&duration=1h&cluster": "[[1.70000004e+09 4096]]",
	} {
		answer := answerOf(t, h, path+query)
		series := answer["series"].([]any)[0].(map[string]any)
		if got := fmt.Sprint(series["points"]); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
		if answer["truncated"] != strings.Contains(query, "limit") {
			t.Errorf("%s: truncated %v", query, answer["truncated"])
		}
	}
	_, csv, header := get(h, path+"&format=csv")
	if want := "time,cluster,member,metric,value\n2023-11-14T22:13:20Z,prod,1,member_db_size_bytes,4096\n"; !strings.HasPrefix(csv, want) || header.Get("Content-Type") != "text/csv; charset=utf-8" {
		t.Errorf("%v\n%s", header, csv)
	}
}
