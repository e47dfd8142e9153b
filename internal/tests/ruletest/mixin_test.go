package ruletest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Each known flaw of other rule bundles is introduced into our rules, and the unit test that covers it must
// then fail.
func TestUnitTestsCatchFlawsOfOtherRuleBundles(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for _, f := range flaws {
		t.Run(f.rule, func(t *testing.T) {
			t.Parallel()
			rules := nativeRules
			if strings.HasPrefix(f.file, "exporter_") {
				rules = exporterRules
			}
			tests := strings.Split(read(t, "tests/"+f.file), nextTest)
			i := slices.IndexFunc(tests, func(test string) bool {
				name, _, _ := strings.Cut(test, "\n")
				return strings.Trim(name, ` '"`) == f.test
			})
			if i < 0 {
				t.Fatalf("%s has no test %q", f.file, f.test)
			}
			files := withRules(t, map[string][]rule{rules: made(t, rules, f)}, f.file, tests[0]+nextTest+tests[i])
			out, err := runPromtool(t, "test", "rules", files[0])
			// An invalid rule fails too, but without "got:" in the output.
			if err == nil || !strings.Contains(out, "got:") {
				t.Errorf("%s %q passes %s, %q: %v\n%s", f.key, f.value, f.file, f.test, err, out)
			}
		})
	}
}

// made returns the rules of a file with the flaw in them.
func made(t *testing.T, file string, f flaw) []rule {
	t.Helper()
	all := rulesOf(t, file)
	i := slices.IndexFunc(all, func(r rule) bool { return r.Alert+r.Record == f.rule })
	if i < 0 {
		t.Fatalf("%s has no %s", file, f.rule)
	}
	switch f.key {
	case "expr":
		all[i].Expr = f.value
	case "for":
		all[i].For = f.value
	default:
		t.Fatalf("%s: cannot change %s", f.rule, f.key)
	}
	return all
}

var (
	ranged   = regexp.MustCompile(`\b(\w+)\(([^()]*)\[(\d+[smhd])[\]:]`)
	counting = strings.Fields("rate irate increase delta idelta deriv changes resets predict_linear")
	// instead is a fallback to the last value, which may be short: the value itself is read first.
	instead = regexp.MustCompile(`([\w:]+(?:\{[^}]*\})?)\s+or last_over_time\(([^()]*)\[\d+[smhd]\]\)`)
)

// A range must contain several scrapes, even if Prometheus scrapes every two
// minutes, or once a minute and one scrape fails. Other bundles use rate() over one minute, which
// then has no result.
func TestRangeSelectorsSpanEnoughScrapes(t *testing.T) {
	found := 0
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules)) {
		expr := instead.ReplaceAllStringFunc(inQuotes.ReplaceAllString(r.Expr, ""), func(s string) string {
			if m := instead.FindStringSubmatch(s); m[1] == m[2] {
				return m[1]
			}
			return s
		})
		for _, m := range ranged.FindAllStringSubmatch(expr, -1) {
			found++
			least := 2 * time.Minute
			// These records only hold a page back, so it is safe for them to have no result.
			mayBeEmpty := strings.HasSuffix(r.Record, ":ongoing")
			if slices.Contains(counting, m[1]) && !mayBeEmpty {
				least = 5 * time.Minute
			}
			if d, err := model.ParseDuration(m[3]); err != nil || time.Duration(d) < least {
				t.Errorf("%s%s: %s over %s, want %v or more: %v", r.Alert, r.Record, m[1], m[3], least, err)
			}
		}
	}
	if found < 100 {
		t.Errorf("only %d ranges found", found)
	}
}

func TestMigrationGuideNamesExistingAlerts(t *testing.T) {
	known := slices.Concat(alerts(t, exporterRules), alerts(t, nativeRules))
	named := regexp.MustCompile(`\bEtcd[A-Z]\w+`).FindAllString(read(t, "../docs/migrating.md"), -1)
	if len(named) == 0 {
		t.Fatal("docs/migrating.md names no alerts")
	}

	for _, name := range named {
		if !slices.Contains(known, name) {
			t.Errorf("docs/migrating.md names %s, which no rule has", name)
		}
	}
}
