package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/alertmanager/silence"
	"github.com/prometheus/alertmanager/silence/silencepb"
	"github.com/prometheus/alertmanager/template"
	"google.golang.org/protobuf/types/known/timestamppb"
)

var presses = flag.String("presses", "[]", "when somebody presses Silence, as a JSON list of the type press")
var typed = flag.String("silences", "[]", "the silences that somebody adds with amtool, as a JSON list of the type command")

// silenceLasts is what Alertmanager's form suggests.
const silenceLasts = 2 * time.Hour

// press is a person who presses Silence in one of the messages so far, if there is any.
type press struct {
	At    time.Time
	About string // a cluster, or the start of an exporter's name
	Pick  int    // which of those messages
}

// pressed is the silence that came of it, and the alerts that the person saw.
type pressed struct {
	At       time.Time
	Matchers string
	Shown    template.Alerts
}

// command is one call of amtool silence add.
type command struct {
	At       time.Time
	Lasts    time.Duration
	Matchers string
}

func readCommands(t *testing.T) (all []command) {
	check(t, json.Unmarshal([]byte(*typed), &all))
	return all
}

func readPresses(t *testing.T) (all []press) {
	check(t, json.Unmarshal([]byte(*presses), &all))
	return all
}

func (p press) concerns(a template.Alert) bool {
	return strings.HasPrefix(cmp.Or(a.Labels["cluster"], a.Labels["instance"]), p.About)
}

func (p press) silence(ctx context.Context, box *inbox, silences *silence.Silences) error {
	box.mu.Lock()
	defer box.mu.Unlock()

	var read []*message
	for i, m := range box.messages {
		if slices.ContainsFunc(m.Alerts, p.concerns) {
			read = append(read, &box.messages[i])
		}
	}
	if len(read) == 0 {
		return nil
	}

	// Messages of the same moment arrive in any order.
	slices.SortFunc(read, func(a, b *message) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Receiver, b.Receiver))
	})
	m := read[p.Pick%len(read)]
	form, err := p.form(box, m)
	if err != nil {
		return err
	}
	m.Silences = append(m.Silences, form)
	return submit(ctx, form.Matchers, silenceLasts, silences)
}

// form follows the link in one of our messages. Other messages lead to Alertmanager's page, where the
// button of an alert fills in all its labels.
func (p press) form(box *inbox, m *message) (pressed, error) {
	if !box.ours {
		a := m.Alerts[slices.IndexFunc(m.Alerts, p.concerns)]
		var all []string
		for _, label := range a.Labels.SortedPairs() {
			all = append(all, fmt.Sprintf("%s=%q", label.Name, label.Value))
		}
		return pressed{At: p.At, Matchers: strings.Join(all, ","), Shown: template.Alerts{a}}, nil
	}

	link, err := box.templates.ExecuteTextString(`{{ template "etcd.silence" . }}`, m.Data)
	if err != nil {
		return pressed{}, err
	}
	_, filter, _ := strings.Cut(link, "filter=")
	filter, err = url.PathUnescape(filter)
	return pressed{At: p.At, Matchers: filter, Shown: m.Alerts}, err
}

func submit(ctx context.Context, filter string, lasts time.Duration, silences *silence.Silences) error {
	matchers, err := parse.Matchers(filter)
	if err != nil {
		return fmt.Errorf("silence %s: %w", filter, err)
	}

	types := map[labels.MatchType]silencepb.Matcher_Type{
		labels.MatchEqual: silencepb.Matcher_EQUAL, labels.MatchNotEqual: silencepb.Matcher_NOT_EQUAL,
		labels.MatchRegexp: silencepb.Matcher_REGEXP, labels.MatchNotRegexp: silencepb.Matcher_NOT_REGEXP,
	}
	set := &silencepb.MatcherSet{}
	for _, m := range matchers {
		set.Matchers = append(set.Matchers, &silencepb.Matcher{Type: types[m.Type], Name: m.Name, Pattern: m.Value})
	}
	return silences.Set(ctx, &silencepb.Silence{
		MatcherSets: []*silencepb.MatcherSet{set}, EndsAt: timestamppb.New(time.Now().Add(lasts)),
	})
}
