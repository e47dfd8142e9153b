package ruletest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// database is the history of one member. Times are in minutes, sizes are fractions of the quota.
type database struct {
	name         string
	data         func(at float64) float64
	file         float64 // the size at the start; it grows with the data
	firstScrape  float64
	defragmented float64 // 0 means never
	unlimited    bool
	notice       float64 // how long before the end the alert must fire, if the database fills
	mayFireUntil float64 // because of an earlier fault
	steady       bool    // the time that the alert predicts must be right
}

// progress rises from 0 to 1.
func progress(at, start, length float64) float64 { return min(max((at-start)/length, 0), 1) }

// sawTooth returns the size of the revisions that await compaction.
func sawTooth(random *rand.Rand, period, height float64) func(float64) float64 {
	phase := random.Float64()
	return func(at float64) float64 { return height * math.Mod(at/period+phase, 1) }
}

// fillingDatabases grow for length minutes, and are full at the end.
func fillingDatabases(random *rand.Rand, length, end, notice float64) (all []database) {
	start := end - length
	for _, first := range []float64{0.05, 0.6} {
		steps := float64(4+random.IntN(5)) + math.Floor(length/60)
		linear := func(at float64) float64 { return first + (1-first)*progress(at, start, length) }
		compacted := func(period float64) func(float64) float64 {
			return func(at float64) float64 { return max(0.01, linear(at)-0.1*math.Mod((end-at)/period, 1)) }
		}

		for _, d := range []database{
			{name: "linear", data: linear, steady: length <= 360},
			{name: "exponential", data: func(at float64) float64 { return math.Pow(first, 1-progress(at, start, length)) }},
			{name: "steps", data: func(at float64) float64 { return first + (1-first)*math.Floor(steps*progress(at, start, length))/steps }},
			{name: "compacted often", data: compacted(5)},
			{name: "compacted hourly", data: compacted(60)},
		} {
			d.notice = notice
			if d.name == "steps" && steps <= 5 && length <= 20 { // The first steps look like one import, and few are left.
				d.notice = 2
			}
			d.name += fmt.Sprint(" from ", first)
			all = append(all, d)
			if length > 360 { // The circumstances below matter little, and days are expensive.
				continue
			}

			fresh, sparse, repaired := d, d, d
			fresh.name, fresh.firstScrape = d.name+" without history", start
			sparse.name, sparse.file, sparse.notice = d.name+" into free pages", 0.75, min(d.notice, 10)
			repaired.name, repaired.defragmented, repaired.mayFireUntil = d.name+" after a repair", start-5, start
			repaired.data = func(at float64) float64 {
				if at < start-5 {
					return first + (1-first)*progress(at, start-30, 20)
				}
				return d.data(at)
			}
			all = append(all, fresh, sparse, repaired)
		}
	}
	return all
}

// harmlessDatabases change at about the given time, if at all.
func harmlessDatabases(random *rand.Rand, about float64) []database {
	jump := func(before, then, length float64) func(float64) float64 {
		start := about + 10*random.Float64()
		return func(at float64) float64 { return before + (then-before)*progress(at, start, length) }
	}
	compacted := func(data func(float64) float64, period, height float64) func(float64) float64 {
		old := sawTooth(random, period, height)
		return func(at float64) float64 { return data(at) + old(at) }
	}
	flat := func(float64) float64 { return 0.25 }

	return []database{
		{name: "small teeth", data: compacted(flat, 5, 0.1)},
		{name: "large teeth", data: compacted(flat, 5, 0.45), file: 0.7},
		{name: "small hourly teeth", data: compacted(flat, 60, 0.3)},
		{name: "large hourly teeth", data: compacted(flat, 60, 0.5), file: 0.75},
		{name: "long import", data: jump(0.02, 0.49, 5)},
		{name: "short import", data: jump(0.3, 0.49, 1+3*random.Float64())},
		{name: "import into free pages", data: jump(0.05, 0.49, 5), file: 0.7},
		{name: "import without history", data: jump(0.01, 0.49, 5), firstScrape: about},
		{name: "import on teeth", data: compacted(jump(0.1, 0.44, 5), 5, 0.05)},
		{name: "import on hourly teeth", data: compacted(jump(0.1, 0.39, 5), 60, 0.1)},
		{name: "snapshot", data: jump(0, 0.75, 0.1), firstScrape: about},
		{name: "defragmentation", data: compacted(flat, 5, 0.2), file: 0.9, defragmented: about},
		{name: "defragmentation on hourly teeth", data: compacted(flat, 60, 0.3), file: 0.9, defragmented: about},
		{name: "no quota", data: jump(0.1, 2, 40), unlimited: true},
		{name: "jump near the quota", data: jump(0.05, 0.85, 1)},
		{name: "jump to the quota", data: jump(0.05, 1, 1)},
	}
}

// sizeMetrics names what a rule set reads and raises.
type sizeMetrics struct{ rules, alert, left, file, data, quota, unlimited string }

var sizeSources = []sizeMetrics{
	{
		rules: exporterRules, alert: "EtcdDatabaseFillingUp", left: "etcd_monitor:db_filling_seconds", unlimited: "1e300",
		file: "etcd_monitor_member_db_size_bytes", data: "etcd_monitor_member_db_in_use_bytes", quota: "etcd_monitor_member_db_quota_bytes",
	},
	{
		rules: nativeRules, alert: "EtcdServerDatabaseFillingUp", left: "etcd_server:db_filling_seconds", unlimited: "-1",
		file: "etcd_mvcc_db_total_size_in_bytes", data: "etcd_mvcc_db_total_size_in_use_in_bytes", quota: "etcd_server_quota_backend_bytes",
	},
}

// inputs scrapes the database every one, two or four steps, but at least every two minutes, and loses one scrape in 17.
func (d database) inputs(random *rand.Rand, m sizeMetrics, step, end float64) string {
	every, shift, quota := min(1<<random.IntN(3), int(2/step)), random.IntN(100), "1e9"
	if d.unlimited {
		quota = m.unlimited
	}

	values, file := map[string][]string{}, d.file
	for i := range int(end/step) + 1 {
		at := float64(i) * step
		data := d.data(at)
		if data > file || d.defragmented > 0 && at >= d.defragmented && at < d.defragmented+step {
			file = data
		}

		for name, value := range map[string]string{m.file: strconv.Itoa(int(file * 1e9)), m.data: strconv.Itoa(int(data * 1e9)), m.quota: quota} {
			switch {
			case at < d.firstScrape || (i+shift)%every != 0:
				value = "_"
			case (i+shift)/every%17 == 0:
				value = "stale"
			}
			values[name] = append(values[name], value)
		}
	}

	var lines strings.Builder
	for name, v := range values {
		lines.WriteString(input(name, fmt.Sprintf(`cluster=%q,member="m1",instance="1",job="etcd"`, d.name), strings.Join(v, " ")))
	}
	return lines.String()
}

// measure returns figures by "database/figure": for how many minutes the warning has fired without a break at the end,
// how often it began anew, the minutes that it predicted four minutes before the end, for how many minutes the page
// has fired at the end, and in how many evaluations it has fired at all.
func (m sizeMetrics) measure(t *testing.T, random *rand.Rand, all []database, end float64) map[string]float64 {
	t.Helper()
	step, evaluation := 30*time.Second, time.Minute
	if end > 24*60 {
		step, evaluation = 2*time.Minute, 4*time.Minute
	}

	var inputs strings.Builder
	var queries []string
	for _, d := range all {
		inputs.WriteString(d.inputs(random, m, step.Minutes(), end))
		began := fmt.Sprintf("ALERTS_FOR_STATE{alertname=%q,cluster=%q,severity=%q}", m.alert, d.name, "warning")
		paged := strings.Replace(began, "warning", "critical", 1)
		for figure, query := range map[string]string{
			"notice":    "(time() - " + began + ") / 60",
			"starts":    fmt.Sprintf("1 + changes(%s[%vm])", began, end-d.mayFireUntil),
			"page":      "(time() - " + paged + ") / 60",
			"paged":     fmt.Sprintf("count_over_time(%s[%vm])", paged, end),
			"predicted": fmt.Sprintf("%s{cluster=%q} offset 4m / 60", m.left, d.name),
		} {
			queries = append(queries, fmt.Sprintf(`label_replace(max(%s), "figure", "%s/%s", "", "")`, query, d.name, figure))
		}
	}

	// promtool prints a result only if it is unexpected, so the query always has one, and none is expected.
	text := fmt.Sprintf("rule_files: [../rules.yml]\nevaluation_interval: %s\ntests:%s sizes\n    interval: %s\n", evaluation, nextTest, step) +
		"    input_series:\n" + inputs.String() + "    promql_expr_test:\n" +
		expectation(fmt.Sprint(end, "m"), strings.Join(append(queries, "vector(1)"), " or "))
	out, _ := runPromtool(t, "test", "rules", withRules(t, map[string][]rule{"rules.yml": rulesOf(t, m.rules)}, "test.yml", text)[0])
	if !strings.Contains(out, "got:") {
		t.Fatal(out)
	}

	figures := map[string]float64{}
	for _, found := range regexp.MustCompile(`\{figure="([^"]+)"\} ([^,\s]+)`).FindAllStringSubmatch(out, -1) {
		value, err := strconv.ParseFloat(found[2], 64)
		if err != nil {
			t.Fatal(err)
		}
		figures[found[1]] = value
	}
	return figures
}

func TestFillingUpAlertsFireOnlyForDangerousGrowth(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	warnsInTime(t, 240)
	ignoresHarmlessGrowth(t, 220, 160)
}

func TestSoakFillingUpAlertsFireOnlyForDangerousGrowth(t *testing.T) {
	suite.Soak(t, "takes minutes")
	warnsInTime(t, math.Inf(1))
	ignoresHarmlessGrowth(t, 420, 20, 130, 200, 260)
}

// warnsInTime draws databases of each speed, until their growth adds up to a budget of minutes.
func warnsInTime(t *testing.T, budget float64) {
	t.Helper()
	for seed, m := range sizeSources {
		for _, c := range []struct{ length, notice float64 }{
			{length: 18, notice: 4},
			{length: 20, notice: 4},
			{length: 100, notice: 15},
			{length: 120, notice: 15},
			{length: 360, notice: 45},
			{length: 2880, notice: 240},
		} {
			t.Run(fmt.Sprintf("%s/%vm", m.alert, c.length), func(t *testing.T) {
				random, end := rand.New(rand.NewPCG(uint64(seed), uint64(c.length))), c.length+32
				all := fillingDatabases(random, c.length, end, c.notice)
				random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
				all = all[:int(min(math.Ceil(budget/c.length), float64(len(all))))]
				got := m.measure(t, random, all, end)

				for _, d := range all {
					notice, starts, predicted := got[d.name+"/notice"], got[d.name+"/starts"], got[d.name+"/predicted"]
					page := got[d.name+"/page"]
					t.Logf("%s: warned %v and paged %v minutes ahead", d.name, notice, page)
					if d.steady && (page < 4 || page > 25) {
						t.Errorf("%s: paged %v minutes ahead, want about 15, or as soon as it warns", d.name, page)
					}
					if notice < d.notice || starts != 1 {
						t.Errorf("%s: began %v times, last with %v minutes left, want once with %v", d.name, starts, notice, d.notice)
					}
					if d.steady && (predicted < 2 || predicted > 15) { // A lost scrape makes the size older and the rate lower.
						t.Errorf("%s: predicted %.1f minutes, want about 4", d.name, predicted)
					}
				}
			})
		}
	}
}

// ignoresHarmlessGrowth stages each harmless change at each of the times, in minutes.
func ignoresHarmlessGrowth(t *testing.T, end float64, times ...float64) {
	t.Helper()
	for seed, m := range sizeSources {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		var all []database
		for _, about := range times {
			for _, d := range harmlessDatabases(random, about) {
				d.name += fmt.Sprint(" at ", about)
				all = append(all, d)
			}
		}

		got := m.measure(t, random, all, end)
		for _, d := range all {
			if got[d.name+"/starts"]+got[d.name+"/paged"] > 0 {
				t.Errorf("%s: %s fired, want no alert", d.name, m.alert)
			}
		}
	}
}
