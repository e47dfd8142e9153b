package ruletest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rulesOfRelease1 returns a rule file as version 1.0.0 had it.
func rulesOfRelease1(t *testing.T, file string) []rule {
	t.Helper()
	return rulesOf(t, promise.Unzip(t, filepath.Join(promise.Dir(t), "released", "2026-12-27_1.0.0", file+".gz")))
}

// TestSoakRuleCPUCostScalesLinearly reports the CPU time that Prometheus needs for the queries of each rule set, on
// copies of a real cluster and its exporter. MIXIN_ALERTS is the path of the alerts of etcd's
// mixin, as YAML.
func TestSoakRuleCPUCostScalesLinearly(t *testing.T) {
	suite.Soak(t, "measures")
	sets := map[string][]rule{
		"native": rulesOf(t, nativeRules), "native of 1.0.0": rulesOfRelease1(t, nativeRules),
		"exporter": rulesOf(t, exporterRules), "exporter of 1.0.0": rulesOfRelease1(t, exporterRules),
	}
	if path := os.Getenv("MIXIN_ALERTS"); path != "" {
		sets["mixin"] = rulesOf(t, path)
	} else {
		t.Log("the mixin is not measured, because MIXIN_ALERTS is not set")
	}
	scraped, depth := scrapeRealCluster(t), lookBack(t, slices.Concat(slices.Collect(maps.Values(sets))...))

	costs := map[string][]time.Duration{}
	for _, members := range []int{15, 150} {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			p := startFilledPrometheus(t, depth)
			for i := range members / 3 {
				p.write(copyOfCluster(scraped, i))
			}
			p.record(slices.Concat(sets["native"], sets["exporter"]))
			p.expectSameRecords(slices.Concat(sets["native of 1.0.0"], sets["exporter of 1.0.0"]))

			for _, name := range slices.Sorted(maps.Keys(sets)) {
				costs[name] = append(costs[name], p.cost(name, sets[name], 2+60/members))
			}
		})
	}

	for _, name := range []string{"native", "exporter"} {
		if c := costs[name]; len(c) == 2 && c[1] > 15*c[0] { // The margin is for other work on the machine.
			t.Errorf("%s: %v for 15 members, but %v for ten times as many", name, c[0], c[1])
		}
	}
}

// lookBack returns how far into the past the rules read each metric.
func lookBack(t *testing.T, rules []rule) map[string]time.Duration {
	t.Helper()
	depth := map[string]time.Duration{}
	for _, r := range rules {
		expr, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		etcdtest.OK(t, err)

		parser.Inspect(expr, func(node parser.Node, path []parser.Node) error {
			s, ok := node.(*parser.VectorSelector)
			if !ok {
				return nil
			}
			back := s.OriginalOffset
			for _, outer := range path {
				switch outer := outer.(type) {
				case *parser.MatrixSelector:
					back += outer.Range
				case *parser.SubqueryExpr:
					back += outer.Range
				}
			}
			depth[s.Name] = max(depth[s.Name], back, 30*time.Minute) // A query decodes whole chunks.
			return nil
		})
	}
	return depth
}

// expectSameRecords checks that other rules would record what is stored.
func (p *filledPrometheus) expectSameRecords(rules []rule) {
	for _, r := range rules {
		if r.Record == "" || len(r.Labels) > 0 {
			continue
		}
		differences := fmt.Sprintf("abs((%s) - %s) > 1e-6 or ((%[1]s) unless %[2]s) or (%[2]s unless (%[1]s))", r.Expr, r.Record)
		if found, _ := p.query(differences); len(found) > 0 {
			p.t.Errorf("%s differs in %d series, such as %v", r.Record, len(found), found[0])
		}
	}
}

// cost returns the CPU time of one evaluation, and logs it with the most expensive rules. The fastest
// run of each query is the one that other work on the machine has disturbed least.
func (p *filledPrometheus) cost(name string, rules []rule, rounds int) time.Duration {
	fastest, before := slices.Repeat([]time.Duration{math.MaxInt64}, len(rules)), p.cpu()
	for range rounds {
		for i, r := range rules {
			found, took := p.query(r.Expr)
			fastest[i] = min(fastest[i], took)
			if r.Labels["type"] == "monitoring" && r.Labels["severity"] == "warning" && len(found) > 0 {
				p.t.Fatalf("the data is incomplete: %s %v", r.Alert, found[0])
			}
		}
	}
	cpu := (p.cpu() - before) / time.Duration(rounds)

	total, byRule := time.Duration(0), map[string]time.Duration{}
	for i, r := range rules {
		total += fastest[i]
		byRule[r.Alert+r.Record] += fastest[i]
	}
	p.t.Logf("%s, %d rules: %v of CPU, %v in the engine", name, len(rules), cpu.Round(time.Millisecond), total.Round(time.Millisecond))
	order := slices.SortedFunc(maps.Keys(byRule), func(a, b string) int { return cmp.Compare(byRule[b], byRule[a]) })
	for _, rule := range order[:min(len(order), 8)] {
		p.t.Logf("%12v %s", byRule[rule].Round(10*time.Microsecond), rule)
	}
	return cpu
}
