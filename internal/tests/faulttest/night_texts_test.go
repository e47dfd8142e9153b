package faulttest

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// keptFor is how long an alert may outlast its fault. Prometheus does not renew its text in that time.
const keptFor = 5 * time.Minute

var (
	// fixedFigure matches numbers that say nothing about the night.
	fixedFigure = regexp.MustCompile(`At 100%|Below 10ms|allows 0\.1%|the limit is \S+|for 15 minutes`)
	anyFigure   = regexp.MustCompile(` \d\S*`)
)

func (j judge) checkTextsAreTrue() {
	for _, m := range slices.Concat(j.events, j.warnings) {
		firing := slices.DeleteFunc(slices.Clone(m.Alerts), func(a sentAlert) bool { return a.Status != "firing" })
		for _, a := range firing {
			j.checkText(a, m.At.Sub(epoch), keptFor+evaluateEvery)
		}

		if len(firing) > 0 && !j.plain {
			summary := firing[0].Annotations["summary"]
			j.require(textsAreTrue, strings.Contains(m.Title, summary), "the title %q lacks %q", m.Title, summary)
		}
	}
}

// checkText also fails for a figure that no claim covers, so that none can be added without a check.
func (j judge) checkText(a sentAlert, sent, frozen time.Duration) {
	text := a.Annotations["summary"] + "\n" + a.Annotations["description"]
	unchecked := fixedFigure.ReplaceAllString(text, "")
	for _, c := range claims {
		for _, match := range c.words.FindAllStringSubmatch(text, -1) {
			wasTrue := j.wasTrue(c, reading{alert: a, figure: match[len(match)-1]}, sent, frozen)
			j.require(textsAreTrue, wasTrue, "at %v, %q is false in %q", sent, match[0], text)
			unchecked = strings.Replace(unchecked, match[0], "", 1)
		}
	}

	figure := anyFigure.FindString(unchecked)
	j.require(textsAreTrue, figure == "", "at %v, no claim checks%s in %q", sent, figure, text)
}

// wasTrue looks back as far as scraping and evaluation can delay a text, and as long as it may have been frozen.
func (n night) wasTrue(c claim, r reading, sent, frozen time.Duration) bool {
	age := sent - r.alert.StartsAt.Sub(epoch)
	allowed := n.scrapeInterval() + evaluateEvery + c.window + min(age, frozen)

	for _, m := range slices.Backward(n.moments(r.alert.Labels["cluster"], 0, sent)) {
		r.moment = m
		if c.holds(r) {
			return true
		}

		// A member that is away may be the one with the fault.
		hidden := r.silent() || r.inSubjectOf(r.alert, func(i int) bool { return !m.runs(i) || r.alert.native() && !m.scraped(i) })
		if !c.lastKnown || !hidden {
			allowed -= scrapeEvery
		}
		if allowed < 0 {
			break
		}
	}
	return false
}

// Alertmanager may repeat a message at any time, so this reads all that Prometheus posts.
func TestAlertTextsStayAccurateAsFaultsEvolve(t *testing.T) {
	suite.Rules(t)

	both := setup{exporters: 1, exporterRules: true, nativeRules: true}
	single, perNode, five := both, both, both
	single.shipped.Voters = 1
	perNode.exporters = 3
	five.shipped.Voters, five.exporters = 5, 5

	for name, n := range map[string]night{
		"two nodes lose power": {setup: perNode, faults: []fault{inNorth(1, 12, nodesLost, 1, 2)}},
		"a node of five is lost while a member is cut off": {
			setup: five, faults: []fault{inNorth(1, 10, partitioned, 3), inNorth(2, 10, nodesLost, 4)},
		},
		"the only member is restarted four times": {
			setup: single, faults: []fault{inNorth(1, 18, killed, 0).flapping(45*time.Second, 255*time.Second)},
		},
		"the only member keeps crashing": {
			setup: single, faults: []fault{inNorth(1, 18, killed, 0).flapping(15*time.Second, 225*time.Second)},
		},
		"the quorum comes and goes": {
			setup: both, faults: []fault{inNorth(1, 12, killed, 1, 2).flapping(time.Minute, time.Minute)},
		},
		"the quorum returns unseen": {
			setup: both, faults: []fault{inNorth(1, 6, killed, 1, 2), inNorth(5, 22, exporterDead, 0), inNorth(5, 22, unscraped, 0, 1, 2)},
		},
		"a database stays full": {setup: both, faults: []fault{inNorth(1, 21, filling, 0, 1, 2), inNorth(21, 35, full, 0, 1, 2)}},
		"a backup is restored":  {setup: both, faults: []fault{inNorth(5, 10, restored, 0, 1, 2)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var posts []struct {
				At     time.Time
				Alerts []struct {
					sentAlert
					EndsAt time.Time
				}
			}
			etcdtest.OK(t, json.Unmarshal(n.evaluate(t, n.end()-closedAfter+keptFor), &posts))

			j := judge{night: n, t: t, broken: map[requirement]bool{}}
			for _, p := range posts {
				// Until the first repair, every evaluation renews the texts.
				at, frozen := p.At.Sub(epoch), time.Duration(0)
				if slices.ContainsFunc(n.faults, func(f fault) bool { return f.off > 0 || f.to <= at }) {
					frozen = keptFor + evaluateEvery
				}

				for _, a := range p.Alerts {
					if a.EndsAt.After(p.At) && a.Labels["severity"] != "none" {
						j.checkText(a.sentAlert, at, frozen)
					}
				}
			}
			if len(j.broken) == 0 {
				t.Error("no alert fires")
			}
		})
	}
}
