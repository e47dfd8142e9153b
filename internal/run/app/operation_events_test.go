package app

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// tokenUser calls the API with a token.
type tokenUser struct {
	t     *testing.T
	url   string
	token config.Secret
}

// call returns the status, and decodes a successful response into answer unless that is nil.
func (u tokenUser) call(method, path, body string, answer any) int {
	u.t.Helper()
	req, err := http.NewRequestWithContext(u.t.Context(), method, u.url+"/api/v1"+path, strings.NewReader(body))
	etcdtest.OK(u.t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+u.token.Reveal())

	resp, err := http.DefaultClient.Do(req)
	etcdtest.OK(u.t, err)
	defer func() { _ = resp.Body.Close() }()
	if answer != nil && resp.StatusCode < http.StatusBadRequest {
		etcdtest.OK(u.t, json.NewDecoder(resp.Body).Decode(answer))
	}
	return resp.StatusCode
}

// plan returns the ID of a new plan.
func (u tokenUser) plan(request string) string {
	u.t.Helper()
	var job ops.Job
	if status := u.call(http.MethodPost, "/operations", request, &job); status != http.StatusCreated {
		u.t.Fatalf("%s: status %d", request, status)
	}
	return job.ID
}

func (u tokenUser) startPlan(id string, wantStatus int) {
	u.t.Helper()
	if status := u.call(http.MethodPost, "/operations/"+id+"/start", "", nil); status != wantStatus {
		u.t.Fatalf("start: status %d, want %d", status, wantStatus)
	}
}

// eventsOf returns one line for each event of an operation, oldest first.
func (u tokenUser) eventsOf(id string) (lines []string) {
	u.t.Helper()
	var answer struct {
		Events []struct {
			Type, Severity, Message string
			Data                    struct{ ID, By, State string }
		}
	}
	if status := u.call(http.MethodGet, "/events?q=operation", "", &answer); status != http.StatusOK {
		u.t.Fatalf("events: status %d", status)
	}

	for _, e := range slices.Backward(answer.Events) {
		if e.Data.ID == id {
			lines = append(lines, strings.Join([]string{e.Type, e.Severity, e.Data.By, e.Data.State, e.Message}, " "))
		}
	}
	return lines
}

// expectEvents waits until an operation has ended, and compares its events with one pattern each.
func (u tokenUser) expectEvents(id string, patterns ...string) {
	u.t.Helper()
	etcdtest.Eventually(u.t, 3*time.Minute, "the events of the operation", func() bool { return len(u.eventsOf(id)) >= len(patterns) })

	got := strings.Join(u.eventsOf(id), "\n")
	if want := strings.Join(patterns, "\n"); !regexp.MustCompile("^" + want + "$").MatchString(got) {
		u.t.Errorf("got the events\n%s\nwant\n%s", got, want)
	}
}

func TestEventsSayWhoRanAnOperationAndHowItEnded(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Names: []string{"m1", "m2", "m3"}, LogLevel: "error"})
	etcdtest.OK(t, e.Fragment(t.Context(), 16))

	tokens, lines := map[string]config.Secret{}, ""
	for _, name := range []string{"ann", "bob", "eve"} {
		token, line, err := config.NewToken(name, nil)
		etcdtest.OK(t, err)
		tokens[name], lines = token, lines+line+"\n"
	}
	file := filepath.Join(t.TempDir(), "tokens")
	etcdtest.OK(t, os.WriteFile(file, []byte(lines), 0o600))

	monitor := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(monitor, []byte("maintenance: {defragment: {min_gain: 1MiB, min_quota_share: 0, pause: 1h}}"), 0o600))
	settings, _, err := config.Load(monitor, config.Overrides{})
	etcdtest.OK(t, err)

	s := start(t, nil, func(o *Options) {
		o.File = settings
		o.Clusters = []config.Cluster{clusterAt("lab", e.Endpoints()), clusterAt("other", e.Endpoints())}
		o.Clusters[0].Operations.Enabled = true
		o.API, o.Identity = config.API{Admin: true}, config.Identity{TokensFile: file}
		o.Access = config.Access{Reading: config.Bound, Bindings: []config.Binding{
			{Role: config.Operator, Users: []string{"token:ann", "token:bob"}},
			{Role: config.Viewer, Users: []string{"token:eve"}, Clusters: []string{"other"}},
		}}
	})
	user := func(name string) tokenUser { return tokenUser{t: t, url: s.url, token: tokens[name]} }
	ann, bob, eve := user("ann"), user("bob"), user("eve")

	const (
		defragment = `{"cluster": "lab", "operation": "defragment", "members": ["m1"]}`
		started    = `operation_started info ann running The operation .* by ann has started`
	)

	id := ann.plan(`{"cluster": "lab", "operation": "defragment", "members": ["m9"]}`)
	ann.startPlan(id, http.StatusConflict)
	ann.expectEvents(id, `operation_failed info ann refused .* was refused: .*m9.*`)

	client := e.Client(t)
	const lock = "/etcd-monitor/operation"
	id = ann.plan(defragment)
	_, err = client.Put(t.Context(), lock, `{"id":"x","operation":"compact"}`)
	etcdtest.OK(t, err)
	ann.startPlan(id, http.StatusAccepted)
	ann.expectEvents(id, started, `operation_failed info ann refused .* was refused: another operation holds the cluster lock.*`)
	_, err = client.Delete(t.Context(), lock)
	etcdtest.OK(t, err)

	doomed := ann.plan(defragment)

	// The events name who started the plan, not who made it. A second click adds none.
	id = bob.plan(defragment)
	ann.startPlan(id, http.StatusAccepted)
	bob.startPlan(id, http.StatusConflict)
	ann.expectEvents(id, started, `operation_succeeded info ann done The operation defragment \(m1\) by ann succeeded after .*, and freed .*MiB`)
	if seen := eve.eventsOf(id); len(seen) > 0 {
		t.Errorf("a viewer of another cluster sees %q", seen)
	}

	// This operation pauses between the two other members, so it cannot end before it is cancelled.
	id = ann.plan(`{"cluster": "lab", "operation": "defragment"}`)
	ann.startPlan(id, http.StatusAccepted)
	etcdtest.Eventually(t, 3*time.Minute, "the first step", func() bool {
		var job ops.Job
		ann.call(http.MethodGet, "/operations/"+id, "", &job)
		return job.Result != nil && len(job.Result.Steps) > 0
	})
	ann.call(http.MethodDelete, "/operations/"+id, "", nil)
	ann.expectEvents(id, started, `operation_failed info ann cancelled .* was cancelled; completed steps were not undone.*`)

	for _, m := range e.Members() {
		etcdtest.OK(t, m.Kill())
	}
	ann.startPlan(doomed, http.StatusAccepted)
	ann.expectEvents(doomed, started, `operation_failed warning ann failed .* failed: .+`)
}
