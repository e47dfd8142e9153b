package remedy

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/store"
)

// Options of a Watcher.
type Options struct {
	Logger *slog.Logger
	Views  func() []fleet.View // the clusters as of their last rounds
	Events *store.Events       // receives the events; may be nil

	// The other ones are for policies that may act. View observes a cluster now.
	View     func(ctx context.Context, cluster string) (fleet.View, error)
	Clusters func() []config.Cluster
	Jobs     *ops.Jobs
	Audit    func(store.Change)
}

// Watcher applies the policies to the clusters. It is safe for concurrent use.
type Watcher struct {
	Options

	changed  chan struct{}  // receives a value when there are new settings
	starting sync.WaitGroup // remedies

	mu        sync.Mutex // guards the fields below
	settings  Settings
	proposals []Proposal
	attempts  map[place]attempt
}

// New returns a Watcher without policies.
func New(o Options) *Watcher {
	return &Watcher{Options: o, changed: make(chan struct{}, 1), attempts: map[place]attempt{}}
}

// Follow replaces the settings.
func (w *Watcher) Follow(s Settings) {
	w.mu.Lock()
	w.settings = s
	w.mu.Unlock()
	background.Wake(w.changed)
}

// Proposals returns what the policies would do now to a cluster.
func (w *Watcher) Proposals(cluster string) []Proposal {
	return slices.DeleteFunc(w.All(), func(p Proposal) bool { return p.Cluster != cluster })
}

// All returns what the policies would do now.
func (w *Watcher) All() []Proposal {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.proposals)
}

// Run looks at the clusters until ctx ends. It does nothing as long as remediation is off.
func (w *Watcher) Run(ctx context.Context) {
	defer w.starting.Wait()
	var trackers map[string]*Tracker // by cluster
	for {
		w.mu.Lock()
		s := w.settings
		w.mu.Unlock()
		w.stop()
		var next <-chan time.Time
		if s.Enabled {
			trackers = w.look(trackers, s, time.Now())
			next = time.After(s.Interval)
		} else {
			trackers = nil
			w.keep(nil)
		}
		for _, p := range w.due(time.Now()) {
			w.starting.Go(func() { _, _ = w.begin(ctx, &p, "policy "+p.Policy.Name) }) // it reports errors itself
		}
		select {
		case <-ctx.Done():
			return
		case <-w.changed:
		case <-next:
		}
	}
}

// look decides about every cluster, and returns the trackers of those that there are.
func (w *Watcher) look(trackers map[string]*Tracker, s Settings, now time.Time) map[string]*Tracker {
	current := map[string]*Tracker{}
	var list []Proposal
	for _, view := range w.Views() {
		name := view.Verdict.Cluster
		if current[name] = trackers[name]; current[name] == nil {
			current[name] = &Tracker{}
		}
		list = append(list, current[name].Next(&view, s, now)...)
	}
	w.keep(list)
	return current
}

// due returns the proposals to carry out now, at most one for each cluster. After an attempt,
// however it ended, the policy waits.
func (w *Watcher) due(now time.Time) []Proposal {
	w.mu.Lock()
	defer w.mu.Unlock()
	busy := map[string]bool{}
	for at, a := range w.attempts {
		busy[at.cluster] = busy[at.cluster] || a.running
	}
	var list []Proposal
	for _, p := range w.proposals {
		wait := w.attempts[place{p.Cluster, p.Policy.Name}].next
		if p.Policy.Mode == config.Act && len(p.Held) == 0 && !busy[p.Cluster] && !now.Before(wait) {
			busy[p.Cluster] = true
			list = append(list, p)
		}
	}
	return list
}

// keep stores the proposals, and reports the new ones.
func (w *Watcher) keep(list []Proposal) {
	w.mu.Lock()
	for i := range list {
		list[i].Failure = w.attempts[place{list[i].Cluster, list[i].Policy.Name}].failure
	}
	w.proposals = list
	w.mu.Unlock()
	for _, p := range list {
		if p.New {
			w.Logger.Info("remedy proposed", "cluster", p.Cluster, "policy", p.Policy.Name, "action", p.Policy.Action, "held_back_by", p.Held)
			w.Events.Add(p.event())
		}
	}
}

// event returns the event with which the proposal begins.
func (p *Proposal) event() store.Event {
	return store.Event{
		Time: p.Plan.Time, Type: store.RemedyProposed, Severity: store.Info, Cluster: p.Cluster, Message: p.Summary() + p.objections(),
		Data: map[string]any{"policy": p.Policy.Name, "action": p.Policy.Action, "command": p.Command, "held_back_by": p.Held},
	}
}

// reasons are those of triggers that need no figure.
var reasons = map[string]string{"nospace": "the alarm NOSPACE is active", "learner": "a learner has caught up"}

// Summary describes the proposal in one line.
func (p *Proposal) Summary() string {
	var why []string
	if reason := reasons[p.Policy.Trigger]; reason != "" {
		why = append(why, reason)
	}
	for _, f := range p.Figures {
		why = append(why, f.String())
	}
	text := "Policy " + p.Policy.Name + " would " + strings.ReplaceAll(p.Policy.Action, "_", " ")
	if len(why) > 0 {
		text += ", because " + strings.Join(why, " and ")
	}
	return text
}

func (p *Proposal) objections() string {
	if len(p.Held) == 0 {
		return ""
	}
	return ". Not now: " + strings.Join(p.Held, "; ")
}
