package faulttest

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// addedLabel is the label that random changes add to alerts.
const addedLabel = "owner"

// Changing some alerts must not lose or delay the notification of another, or end another page early.
func TestCustomRulesLeaveOtherAlertsIntact(t *testing.T) {
	suite.Rules(t)
	chosen := []string{"leader killed", "two of three killed", "no space", "slow disk of the leader", "slow peers"}
	changeAtRandom(t, 2, slices.DeleteFunc(recorded(), func(s *scenario) bool { return !slices.Contains(chosen, s.name) }))
}

func TestSoakCustomRulesLeaveOtherAlertsIntact(t *testing.T) {
	suite.Soak(t, "takes minutes")
	changeAtRandom(t, 3, recorded())
}

// An alert that fires earlier mutes more, which is why a shorter `for` is refused. The comparison must notice that.
func TestShorterDelayWouldLoseAnotherAlert(t *testing.T) {
	suite.Rules(t)
	all := recorded()
	s := all[slices.IndexFunc(all, func(s *scenario) bool { return s.name == "leader killed" })]
	in, _ := s.input(t, variant{load: "idle"})

	late := loadCustomRules(t, "EtcdMemberDown: {for: 15m}")
	before := notificationsOf(deliver(t, in.posts(t, renderCustomRules(t, late)...)))
	after := notificationsOf(deliver(t, in.posts(t, ruleFiles()...)))
	if harm := strings.Join(before.harmIn(after, late), "\n"); !strings.Contains(harm, "EtcdNoFaultTolerance") {
		t.Errorf("the loss of EtcdNoFaultTolerance is not among %q", harm)
	}
}

func changeAtRandom(t *testing.T, rounds int, scenarios []*scenario) {
	seed := suite.Seed(t)
	for i, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			in, _ := s.input(t, s.variants()[random.IntN(len(s.variants()))])
			posts := in.posts(t, ruleFiles()...)
			before := notificationsOf(deliver(t, posts))
			if len(before) == 0 {
				return
			}

			for range rounds {
				entries := drawCustomRules(random, posts)
				changes := loadCustomRules(t, entries...)
				after := notificationsOf(deliver(t, in.posts(t, renderCustomRules(t, changes)...)))
				if harm := before.harmIn(after, changes); len(harm) > 0 {
					t.Errorf("%s\nwith\n%s", strings.Join(harm, "\n"), strings.Join(entries, "\n"))
				}
			}
		})
	}
}

// drawCustomRules returns allowed entries for half of the alerts that fired, and for a few others, which may
// have been pending or held back.
func drawCustomRules(random *rand.Rand, posts []byte) (entries []string) {
	for _, a := range config.BundledAlerts {
		chance := 0.1
		if bytes.Contains(posts, []byte(`"`+a.Name+`"`)) {
			chance = 0.5
		}
		if random.Float64() >= chance {
			continue
		}

		choices := []string{"labels: {" + addedLabel + ": '{{ $labels.cluster }}-dba'}"}
		if a.WhyNotOff() == "" {
			choices = append(choices, "enabled: false")
		}
		if delay := a.For + time.Duration(1+random.IntN(25))*time.Minute; a.WhyNotFor(delay) == "" {
			choices = append(choices, fmt.Sprintf("for: %s", delay))
		}
		if severity := otherSeverity(a.Severity); a.WhyNotSeverity(severity) == "" {
			choices = append(choices, "severity: "+severity)
		}

		random.Shuffle(len(choices), func(i, j int) { choices[i], choices[j] = choices[j], choices[i] })
		count := min(1+random.IntN(2), len(choices))
		entries = append(entries, a.Key()+": {"+strings.Join(choices[:count], ", ")+"}")
	}
	return entries
}

func otherSeverity(severity string) string {
	if severity == "warning" {
		return "critical"
	}
	return "warning"
}

func loadCustomRules(t *testing.T, entries ...string) []config.CustomRule {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("prometheus: {custom_rules: {"+strings.Join(entries, ", ")+"}}"), 0o600))
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)
	return c.CustomRules()
}

func renderCustomRules(t *testing.T, changes []config.CustomRule) (files []string) {
	t.Helper()
	for _, set := range []string{rules.Exporter, rules.Native} {
		text, err := rules.Render(set, rules.Options{}.WithCustomRules(changes))
		etcdtest.OK(t, err)
		file := filepath.Join(t.TempDir(), rules.FileName(set))
		etcdtest.OK(t, os.WriteFile(file, text, 0o600))
		files = append(files, file)
	}
	return files
}

// notified says when a channel was first told that an alert fired, and that it ended. Zero means never.
type notified struct {
	name, severity string
	fired, ended   time.Time
}

// notifications has an entry for each channel and set of labels.
type notifications map[string]notified

func notificationsOf(messages []message) notifications {
	all := notifications{}
	for _, m := range slices.Backward(messages) {
		for _, a := range m.Alerts {
			labels := maps.Clone(a.Labels)
			delete(labels, addedLabel)
			key := fmt.Sprint(m.Receiver, " ", labels)

			n := all[key]
			n.name, n.severity = labels["alertname"], labels["severity"]
			if a.Status == "firing" {
				n.fired = m.At
			} else {
				n.ended = m.At
			}
			all[key] = n
		}
	}
	return all
}

// harmIn describes what is worse after the changes. An alert that only got a label must be unaffected too.
func (all notifications) harmIn(after notifications, changes []config.CustomRule) (harm []string) {
	for key, was := range all {
		changed := slices.ContainsFunc(changes, func(c config.CustomRule) bool {
			return c.Alert.Name == was.name && c.Alert.Severity == was.severity && (c.Off || c.For != "" || c.ChangesSeverity())
		})
		now := after[key]
		endsEarly := !now.ended.IsZero() && (was.ended.IsZero() || now.ended.Before(was.ended))

		switch {
		case changed, was.fired.IsZero():
		case now.fired.IsZero():
			harm = append(harm, "lost: "+key)
		case now.fired.After(was.fired):
			harm = append(harm, fmt.Sprintf("%v late: %s", now.fired.Sub(was.fired), key))
		case was.severity == "critical" && endsEarly:
			harm = append(harm, "ends early: "+key)
		}
	}
	slices.Sort(harm)
	return harm
}
