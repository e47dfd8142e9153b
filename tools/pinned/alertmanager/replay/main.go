// Command replay passes alerts through Alertmanager's own store, dispatcher, inhibitor and notification
// pipeline, and prints the messages in place of sending them. The clock is that of testing/synctest: it
// starts in the year 2000 and moves only when everything waits, so a slow machine gets the same result.
//
//	replay alertmanager.yml <posts.json
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/alertmanager/alert"
	"github.com/prometheus/alertmanager/config"
	"github.com/prometheus/alertmanager/dispatch"
	"github.com/prometheus/alertmanager/eventrecorder"
	"github.com/prometheus/alertmanager/featurecontrol"
	"github.com/prometheus/alertmanager/inhibit"
	"github.com/prometheus/alertmanager/nflog"
	"github.com/prometheus/alertmanager/notify"
	"github.com/prometheus/alertmanager/provider/mem"
	"github.com/prometheus/alertmanager/silence"
	"github.com/prometheus/alertmanager/template"
	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"github.com/prometheus/common/promslog"
)

var groupInterval = flag.Duration("group-interval", 0, "use this in place of every group_interval")

var logger = promslog.New(&promslog.Config{})

// Only a test can have the simulated clock. Its verdict follows the messages in the output.
func main() {
	test := testing.InternalTest{Name: "replay", F: func(t *testing.T) { synctest.Test(t, replay) }}
	testing.Main(regexp.MatchString, []testing.InternalTest{test}, nil, nil)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func replay(t *testing.T) {
	var posts []struct {
		At     time.Time
		Alerts []model.Alert
	}
	check(t, json.NewDecoder(os.Stdin).Decode(&posts))
	conf, err := config.LoadFile(flag.Arg(0))
	check(t, err)
	templates, err := template.FromGlobs(conf.Templates)
	check(t, err)
	templates.ExternalURL = &url.URL{Scheme: "http", Host: "alertmanager.example.com"}

	box := &inbox{templates: templates, ours: len(conf.Templates) > 0}
	store, silences := start(t, conf, box)
	for _, p := range readPresses(t) {
		time.AfterFunc(time.Until(p.At), func() {
			if err := p.silence(t.Context(), box, silences); err != nil {
				t.Error(err)
			}
		})
	}
	for _, c := range readCommands(t) {
		time.AfterFunc(time.Until(c.At), func() {
			if err := submit(t.Context(), c.Matchers, c.Lasts, silences); err != nil {
				t.Error(err)
			}
		})
	}

	for i, p := range posts {
		// Each post is a little later, so that none races with a timer that an earlier one has set.
		time.Sleep(time.Until(p.At) + time.Duration(i)*time.Microsecond)
		for _, a := range p.Alerts {
			check(t, store.Put(t.Context(), alert.New(a, time.Now(), false)))
			synctest.Wait()
		}
	}

	time.Sleep(time.Hour) // for the last resolutions
	synctest.Wait()
	check(t, json.NewEncoder(os.Stdout).Encode(box.messages))
}

// start connects the parts as the daemon does, with its defaults and without peers.
func start(t *testing.T, conf *config.Config, box *inbox) (*mem.Alerts, *silence.Silences) {
	registry, events, features := prometheus.NewRegistry(), eventrecorder.NopRecorder(), featurecontrol.NoopFlags{}
	store, err := mem.NewAlerts(t.Context(), 30*time.Minute, 0, nil, logger, events, registry, features)
	check(t, err)
	sent, err := nflog.New(nflog.Options{Retention: 120 * time.Hour, Metrics: registry})
	check(t, err)
	silences, err := silence.New(silence.Options{Metrics: registry})
	check(t, err)

	receivers := map[string][]notify.Integration{}
	for _, r := range conf.Receivers {
		receivers[r.Name] = slices.Concat(
			channels(box, r.Name, r.EmailConfigs), channels(box, r.Name, r.SlackConfigs),
			channels(box, r.Name, r.PagerdutyConfigs), channels(box, r.Name, r.WebhookConfigs))
	}

	routes := dispatch.NewRoute(conf.Route, nil)
	if *groupInterval > 0 {
		routes.Walk(func(r *dispatch.Route) { r.RouteOpts.GroupInterval = *groupInterval })
	}

	intervals := timeinterval.NewIntervener(nil)
	inhibitor := inhibit.NewInhibitor(store, conf.InhibitRules, logger, events)
	pipeline := notify.NewPipelineBuilder(registry, features, events).New(receivers, func() time.Duration { return 0 },
		inhibitor, silence.NewSilencer(silences, logger, events), intervals, sent, nil)
	dispatcher := dispatch.NewDispatcher(store, routes, pipeline, intervals, func(d time.Duration) time.Duration { return d },
		30*time.Second, nil, logger, events, dispatch.NewDispatcherMetrics(false, registry, features), box.templates)

	go inhibitor.Run()
	go dispatcher.Run(time.Now())
	t.Cleanup(inhibitor.Stop)
	t.Cleanup(dispatcher.Stop)
	synctest.Wait()
	return store, silences
}

func channels[C notify.ResolvedSender](box *inbox, receiver string, configs []C) (list []notify.Integration) {
	for i, c := range configs {
		list = append(list, notify.NewIntegration(box, c, fmt.Sprintf("%T", c), i, receiver))
	}
	return list
}

// inbox takes the place of every channel.
type inbox struct {
	templates *template.Template
	ours      bool // whether the configuration has the bundled templates

	mu       sync.Mutex // guards messages
	messages []message
}

type message struct {
	*template.Data
	At           time.Time
	Group, Title string
	Silences     []pressed
}

func (b *inbox) Notify(ctx context.Context, alerts ...*alert.Alert) notify.NotifyVerdict {
	m := message{At: time.Now(), Data: notify.GetTemplateData(ctx, b.templates, alerts, logger)}
	m.Group, _ = notify.GroupKey(ctx)
	if b.ours {
		title, err := b.templates.ExecuteTextString(`{{ template "etcd.title" . }}`, m.Data)
		if err != nil {
			return notify.Unrecoverable(err, notify.DefaultReason)
		}
		m.Title = title
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, m)
	return notify.Success()
}
