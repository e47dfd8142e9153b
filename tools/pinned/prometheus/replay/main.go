// Command replay evaluates rule files with Prometheus's own rule manager and query engine, without
// waiting between evaluations. Unlike promtool, it prints what Prometheus would send to Alertmanager.
//
//	replay RULES... <input.gob >posts.json
package main

import (
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/common/promslog"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/notifier"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/rules"
)

// input is written by internal/tests/faulttest.
type input struct {
	First              time.Time // of the first scrape
	Scrape, Evaluation time.Duration
	// Rules are evaluated from From to Until, and on to Limit while an alert is pending or firing.
	// If those two are equal, alerts may remain.
	From, Until, Limit time.Time
	// Shuffle is the seed for the order of the groups, which is arbitrary in a server. 0 sorts them by name.
	Shuffle uint64
	// Past is how long recorded series have had the values of the first evaluations.
	Past   time.Duration
	Series map[string][]run
}

// run is a number of scrapes in which a value changes evenly. NaN means that the series is absent.
type run struct {
	Scrapes     int
	First, Step float64
}

// post is what one evaluation sends to Alertmanager.
type post struct {
	At     time.Time
	Alerts []*notifier.Alert
}

func (p *post) Send(alerts ...*notifier.Alert) { p.Alerts = append(p.Alerts, alerts...) }

func main() {
	if err := replay(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func replay(ctx context.Context, files []string) error {
	var in input
	if err := gob.NewDecoder(os.Stdin).Decode(&in); err != nil {
		return fmt.Errorf("read input: %w", err)
	}
	db, err := newMemory(in)
	if err != nil {
		return err
	}
	var now post
	groups, err := load(ctx, files, in.Evaluation, db, &now)
	if err != nil {
		return err
	}

	if in.Shuffle != 0 {
		rand.New(rand.NewPCG(in.Shuffle, 0)).Shuffle(len(groups), reflect.Swapper(groups))
	}

	var posts []post
	for at, active := in.From, true; !at.After(in.Until) || active && in.Limit.After(in.Until); at = at.Add(in.Evaluation) {
		if at.After(in.Limit) {
			return errors.New("an alert is still pending or firing when the scrapes end")
		}
		now = post{At: at}
		if active, err = evaluate(ctx, groups, at); err != nil {
			return err
		}
		posts = append(posts, now)

		if len(posts) == 3 { // by now, rules that read other groups have their input
			db.backdate(in.Past, in.Evaluation)
		}
	}
	return json.NewEncoder(os.Stdout).Encode(posts)
}

// load returns the groups in a fixed order. The limits are the defaults of the server.
func load(ctx context.Context, files []string, every time.Duration, db *memory, to rules.Sender) ([]*rules.Group, error) {
	p := parser.NewParser(parser.Options{})
	engine := promql.NewEngine(promql.EngineOpts{
		MaxSamples: 50_000_000, Timeout: 2 * time.Minute, EnableAtModifier: true, EnableNegativeOffset: true,
		Parser:                   parseOnce{Parser: p, trees: map[string]parser.Expr{}},
		NoStepSubqueryIntervalFn: func(int64) int64 { return every.Milliseconds() },
	})
	manager := rules.NewManager(&rules.ManagerOptions{
		Context: ctx, Logger: promslog.New(&promslog.Config{}), ResendDelay: time.Minute,
		Parser: printOnce{p}, RuleDependencyController: inOrder{},
		AppendableV2: db, QueryFunc: skipIdle(rules.EngineQueryFunc(engine, db), db),
		NotifyFunc: rules.SendAlerts(to, "http://prometheus.example.com"),
	})
	byKey, errs := manager.LoadGroups(every, labels.EmptyLabels(), "", nil, false, files...)

	var groups []*rules.Group
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		for _, rule := range byKey[key].AlertingRules() {
			rule.SetRestored(true) // or it would not write ALERTS
		}
		groups = append(groups, byKey[key])
	}
	return groups, errors.Join(errs...)
}

// skipIdle does not repeat a query that has neither input nor a result, until there are new series.
func skipIdle(query rules.QueryFunc, db *memory) rules.QueryFunc {
	idleWith := map[string]int{}
	return func(ctx context.Context, text string, at time.Time) (promql.Vector, error) {
		if series, ok := idleWith[text]; ok && series == len(db.byLabels) {
			return nil, nil
		}

		before := db.selected
		result, err := query(ctx, text, at)
		if err == nil && len(result) == 0 && db.selected == before {
			idleWith[text] = len(db.byLabels)
		}
		return result, err
	}
}

// evaluate reports whether an alert that is meant for people is pending or firing.
func evaluate(ctx context.Context, groups []*rules.Group, at time.Time) (active bool, err error) {
	for _, g := range groups {
		g.Eval(ctx, at)
		for _, rule := range g.Rules() {
			if err := rule.LastError(); err != nil {
				return false, fmt.Errorf("%s at %s: %w", rule.Name(), at, err)
			}
		}
		for _, rule := range g.AlertingRules() {
			active = active || rule.State() != rules.StateInactive && rule.Labels().Get("severity") != "none"
		}
	}
	return active, nil
}
