package app

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestEachClusterChangeEmitsOneEvent tests that each change of a real cluster causes one event, in the correct
// order.
func TestEachClusterChangeEmitsOneEvent(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	s := start(t, e.Endpoints(), func(o *Options) {
		o.Watch.HealthInterval = 200 * time.Millisecond
		o.LocalTimeout = time.Minute // a busy machine must not look like a member that is down
		o.Watch.KeyPrefixes = []string{"/config/"}
	})
	// memberEvents are the events about members so far, oldest first.
	memberEvents := func() []string {
		resp, err := http.Get(s.url + "/api/v1/events?limit=1000&type=member_added,member_removed,member_promoted,member_started,member_down,member_up,alarm_raised,alarm_cleared")
		etcdtest.OK(t, err)
		defer func() { _ = resp.Body.Close() }()
		var answer struct {
			Events []struct{ Type, Member string }
		}
		etcdtest.OK(t, json.NewDecoder(resp.Body).Decode(&answer))
		var list []string
		for _, ev := range slices.Backward(answer.Events) {
			list = append(list, ev.Type+" "+ev.Member)
		}
		return list
	}
	var want []string
	expect := func(events ...string) {
		t.Helper()
		want = append(want, events...)
		etcdtest.Eventually(t, time.Minute, strings.Join(events, ", "), func() bool { return len(memberEvents()) >= len(want) })
	}
	leader, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	follower := e.Member((leader + 1) % 3)
	etcdtest.Eventually(t, time.Minute, "the first round", func() bool {
		resp, err := http.Get(s.url + "/-/ready")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	})
	etcdtest.OK(t, follower.Kill())
	expect("member_down " + follower.Name())
	etcdtest.OK(t, follower.Restart(t.Context()))
	expect("member_up " + follower.Name())
	learner, err := e.AddLearner(t.Context())
	etcdtest.OK(t, err)
	etcdtest.Eventually(t, time.Minute, "the learner", func() bool { // it has no name before it starts
		return slices.ContainsFunc(memberEvents(), func(event string) bool { return strings.HasPrefix(event, "member_added ") })
	})
	etcdtest.OK(t, e.Promote(t.Context(), 3))
	etcdtest.Eventually(t, time.Minute, "its promotion", func() bool { return slices.Contains(memberEvents(), "member_promoted "+learner.Name()) })
	etcdtest.OK(t, e.RemoveMember(t.Context(), 3))
	etcdtest.Eventually(t, time.Minute, "its removal", func() bool { return slices.Contains(memberEvents(), "member_removed "+learner.Name()) })
	etcdtest.Eventually(t, time.Minute, "an event about a key", func() bool { // the watch was on a member that was killed
		_, err := e.Client(t).Put(t.Context(), "/config/a", "secret")
		_, text, _ := s.get("/api/v1/events?type=keys_changed")
		return err == nil && strings.Contains(text, "keys under /config/: /config/a") && !strings.Contains(text, "secret")
	})
	got := memberEvents()
	if !slices.Equal(got[:len(want)], want) {
		t.Errorf("events %v, want %v first", got, want)
	}
	for i, event := range got {
		if slices.Contains(got[:i], event) && !strings.HasSuffix(event, learner.Name()) {
			t.Errorf("duplicate event %s: %v", event, got)
		}
	}
}
