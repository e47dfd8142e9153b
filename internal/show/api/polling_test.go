package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// poller follows the events of one replica as the manual describes.
type poller struct {
	ours, other replica
	db          *sharedDatabase
	query       string
	messages    []string
}

func (p *poller) poll(t *testing.T) {
	t.Helper()
	time.Sleep(time.Second)
	code, body, _ := get(p.ours, "/api/v1/events"+p.query)
	var answer struct {
		Events []eventJSON `json:"events"`
	}
	if err := json.Unmarshal([]byte(body), &answer); err != nil || code != http.StatusOK {
		t.Fatal(code, body, err)
	}

	for _, e := range slices.Backward(answer.Events) {
		p.query = "?after=" + e.ID
		p.messages = append(p.messages, e.Message)
	}
}

// record adds simultaneous events, each with a name as its member and message.
func (r replica) record(kind store.EventType, cluster string, names ...string) {
	time.Sleep(10 * time.Millisecond)
	for _, name := range names {
		r.events.Add(store.Event{Time: time.Now(), Type: kind, Cluster: cluster, Member: name, Message: name})
	}
	time.Sleep(10 * time.Millisecond)
}

func TestPollingAReplicaReturnsEachEventOnce(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(p *poller, poll func()){
		"the other sees a fault first": func(p *poller, poll func()) {
			p.other.record(store.MemberDown, "prod", "x", "y")
			poll()
			time.Sleep(time.Minute)
			poll()
			p.ours.record(store.MemberDown, "prod", "x", "y")
		},
		"the other is notified first": func(p *poller, poll func()) {
			p.other.record(store.AlertFiring, "prod", "x", "y")
			poll()
			p.ours.record(store.AlertFiring, "prod", "x", "y")
		},
		"we are notified of more": func(p *poller, poll func()) {
			p.other.record(store.AlertFiring, "prod", "x")
			poll()
			p.ours.record(store.AlertFiring, "prod", "x", "y")
		},
		"only the other can know": func(p *poller, poll func()) {
			poll()
			p.other.record(store.AlertFiring, "prod", "x")
			p.other.record(store.MemberDown, "elsewhere", "y")
		},
		"the other runs an operation": func(p *poller, poll func()) {
			p.other.record(store.OperationStarted, "prod", "x")
			poll()
			p.other.record(store.OperationSucceeded, "prod", "y")
		},
		"the other runs a remedy": func(p *poller, poll func()) {
			p.other.record(store.RemedyStarted, "prod", "x")
			poll()
			p.other.record(store.OperationFailed, "prod", "y")
		},
		"events arrive during the query": func(p *poller, poll func()) {
			poll()
			p.db.beforeNextRead = func() {
				p.ours.record(store.MemberDown, "prod", "x")
				p.db.stored = p.db.stored[1:] // Our event is still queued.
				p.other.record(store.AlertFiring, "prod", "y")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := &sharedDatabase{}
				p := &poller{ours: newReplica(t, db), other: newReplica(t, db), db: db}
				p.ours.record(store.ClusterConnected, "prod", "start")

				play(p, func() { p.poll(t) })
				p.poll(t)
				p.poll(t)
				if got := strings.Join(p.messages, " "); got != "start x y" {
					t.Errorf("got %q, want start x y", got)
				}
			})
		})
	}
}
