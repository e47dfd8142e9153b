package ruletest

import (
	"path/filepath"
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

var (
	quotedAlert = regexp.MustCompile("`(Etcd\\w+)`")
	linkedTest  = regexp.MustCompile(`\]\((\.\./(?:rules|internal/tests/ruletest)/[\w/]+\.\w+)\)`)
)

// The table of other bundles' flaws (docs/migrating.md) names existing alerts,
// and tests that cover them. Every flaw that fits in a single rule is in flaws.
func TestMigrationGuideCitesExistingAlertsAndTests(t *testing.T) {
	_, table, ok := strings.Cut(read(t, "../docs/migrating.md"), "\n|---|---|---|---|\n")
	if !ok {
		t.Fatal("docs/migrating.md has no table of four columns")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	known := slices.Concat(alerts(t, exporterRules), alerts(t, nativeRules))
	done := map[flaw]bool{}
	rows := strings.Split(table, "\n")
	for _, row := range rows {
		cells := strings.Split(strings.Trim(row, "| "), " | ")
		if len(cells) != 4 {
			t.Fatalf("%d cells in %s", len(cells), row)
		}
		var names, files []string
		for _, m := range quotedAlert.FindAllStringSubmatch(cells[2], -1) {
			names = append(names, m[1])
		}
		tests, inGo := "", false
		for _, m := range linkedTest.FindAllStringSubmatch(cells[3], -1) {
			files = append(files, filepath.Base(m[1]))
			tests += read(t, m[1])
			inGo = inGo || strings.HasSuffix(m[1], ".go")
		}
		if len(files) == 0 || len(names) == 0 && cells[2] != "all" {
			t.Errorf("no alert or no test in %s", row)
		}
		for _, name := range names {
			if !slices.Contains(known, name) {
				t.Errorf("no rule has %s: %s", name, row)
			}
			if !regexp.MustCompile(`\b` + name + `\b`).MatchString(tests) {
				t.Errorf("%v do not mention %s: %s", files, name, row)
			}
		}
		tried := inGo
		for _, f := range flaws {
			if slices.Contains(files, f.file) && (slices.Contains(names, f.rule) || !strings.HasPrefix(f.rule, "Etcd")) {
				done[f], tried = true, true
			}
		}
		if !tried {
			t.Errorf("no flaw is tested with %v: %s", files, row)
		}
	}
	for _, f := range flaws {
		if !done[f] {
			t.Errorf("no row of the table has %s and %s", f.rule, f.file)
		}
	}
	if len(rows) < 23 {
		t.Errorf("only %d rows", len(rows))
	}
}
