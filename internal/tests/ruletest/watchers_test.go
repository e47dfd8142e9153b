package ruletest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	watchedDays  = 12
	scrapesDaily = 144
)

// watcherCount returns the watchers of a member at a time in days, or NaN while the member is down.
type watcherCount func(day float64) float64

func leaking(base, daily float64) watcherCount {
	return func(day float64) float64 { return base + daily*day }
}

func levelAt(count float64) watcherCount { return leaking(count, 0) }

// swinging adds a rhythm with a period in days.
func (w watcherCount) swinging(share, period float64) watcherCount {
	return func(day float64) float64 { return w(day) * (1 + share*math.Sin(2*math.Pi*day/period)) }
}

// from continues with another count from a day on.
func (w watcherCount) from(start float64, next watcherCount) watcherCount {
	return func(day float64) float64 {
		if day < start {
			return w(day)
		}
		return next(day - start)
	}
}

// restarted is like from, but the member is first down for half an hour.
func (w watcherCount) restarted(day float64, next watcherCount) watcherCount {
	return w.from(day, levelAt(math.NaN())).from(day+1.0/48, next)
}

// watcherHistory is what happens in one cluster, and what the alerts must make of it. Times are in days.
type watcherHistory struct {
	name       string
	members    []watcherCount
	noise      float64 // the share by which a sample may be off
	firesBy    float64 // 0 means never
	resolvesBy float64 // 0 means that it fires to the end
}

var watcherHistories = []watcherHistory{
	{name: "leak", members: []watcherCount{leaking(200, 4000)}, firesBy: 3.5},
	{name: "slow leak", members: []watcherCount{leaking(9500, 100)}, firesBy: 7.5},
	{name: "noisy leak", members: []watcherCount{leaking(7000, 500)}, noise: 0.1, firesBy: 7},
	{name: "leak with a daily rhythm", members: []watcherCount{leaking(5000, 700).swinging(0.3, 1)}, firesBy: 5},
	{name: "leak on a large base", members: []watcherCount{leaking(40000, 1000), levelAt(40000), levelAt(40000)}, noise: 0.02, firesBy: 8},
	{name: "leak that begins later", members: []watcherCount{levelAt(40000).from(7, leaking(40000, 2000))}, firesBy: 10.5},
	{
		name: "leak that moves", firesBy: 4,
		members: []watcherCount{leaking(9000, 2000).restarted(6, levelAt(0)), levelAt(9000).from(6, leaking(30000, 2000))},
	},
	{name: "leak that survives a restart", members: []watcherCount{leaking(9000, 2000).restarted(6, leaking(21000, 2000))}, firesBy: 4},
	{name: "leak that begins anew", members: []watcherCount{leaking(200, 3000).restarted(3, leaking(200, 3000))}, firesBy: 7},
	{name: "repaired leak", members: []watcherCount{leaking(20000, 2000).from(6, levelAt(20000))}, noise: 0.02, firesBy: 4, resolvesBy: 6.1},
	{name: "leak that stops", members: []watcherCount{leaking(20000, 2000).from(6, levelAt(32000))}, noise: 0.02, firesBy: 4, resolvesBy: 9.1},

	{name: "leak below the limit", members: []watcherCount{leaking(3000, 500), leaking(3000, 500)}},
	{name: "level", members: []watcherCount{levelAt(40000)}},
	{name: "noise", members: []watcherCount{levelAt(40000)}, noise: 0.2},
	{name: "daily rhythm", members: []watcherCount{levelAt(40000).swinging(-0.4, 1)}, noise: 0.05},
	{name: "weekly rhythm", members: []watcherCount{levelAt(40000).swinging(0.2, 7)}},
	{name: "weekend", members: []watcherCount{levelAt(40000).from(2, levelAt(25000)).from(4, levelAt(40000))}, noise: 0.05},
	{name: "rollout", members: []watcherCount{levelAt(30000).from(4, levelAt(45000)).swinging(0.2, 1)}, noise: 0.05},
	{name: "moved", members: []watcherCount{levelAt(20000).restarted(5, leaking(0, 2500)), levelAt(20000).from(5, leaking(40000, -2500))}},
}

func (h watcherHistory) inputs(random *rand.Rand, metric string) string {
	var lines strings.Builder
	lines.WriteString(input("etcd_monitor_threshold", fmt.Sprintf(`cluster=%q,name="watchers"`, h.name), fmt.Sprint("10000x", watchedDays*scrapesDaily)))

	for member, count := range h.members {
		var values []string
		for i := range watchedDays*scrapesDaily + 1 {
			value := count(float64(i)/scrapesDaily) * (1 + h.noise*(2*random.Float64()-1))
			values = append(values, fmt.Sprintf("%.0f", value))
		}

		labels := fmt.Sprintf(`cluster=%q,member="m%d",instance="%[2]d",job="etcd"`, h.name, member)
		lines.WriteString(input(metric, labels, strings.ReplaceAll(strings.Join(values, " "), "NaN", "_")))
	}
	return lines.String()
}

// expectations are queries that return a series only if the alerts are wrong.
func (h watcherHistory) expectations() string {
	firing := fmt.Sprintf(`ALERTS{alertname=~"Etcd(Server)?Watcher.+",alertstate="firing",cluster=%q}`, h.name)
	at := func(day float64) string { return fmt.Sprintf("%.0fm", 10*math.Round(day*scrapesDaily)) }
	end := at(watchedDays)
	if h.firesBy == 0 {
		return expectation(end, fmt.Sprintf("count_over_time(%s[%s])", firing, end))
	}

	inTime := expectation(at(h.firesBy), "absent("+firing+")")
	once := expectation(end, fmt.Sprintf("resets((count(%s) or vector(0))[%s:10m]) != %v", firing, end, min(h.resolvesBy, 1)))
	if h.resolvesBy == 0 {
		return inTime + once
	}
	return inTime + once + expectation(end, fmt.Sprintf("count_over_time(%s[%s])", firing, at(watchedDays-h.resolvesBy)))
}

func TestWatcherAlertsFireOnlyForLeaks(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for file, metric := range map[string]string{exporterRules: "etcd_monitor_member_watchers", nativeRules: "etcd_debugging_mvcc_watcher_total"} {
		t.Run(file, func(t *testing.T) {
			var inputs, expectations strings.Builder
			for seed, h := range watcherHistories {
				inputs.WriteString(h.inputs(rand.New(rand.NewPCG(uint64(seed), 0)), metric))
				expectations.WriteString(h.expectations())
			}

			text := "rule_files: [../rules.yml]\nevaluation_interval: 10m\ntests:" + nextTest + " watchers\n    interval: 10m\n" +
				"    input_series:\n" + inputs.String() + "    promql_expr_test:\n" + expectations.String()
			promtool(t, "test", "rules", withRules(t, map[string][]rule{"rules.yml": rulesOf(t, file)}, "test.yml", text)[0])
		})
	}
}
