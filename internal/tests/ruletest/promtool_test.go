package ruletest

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// promtool runs the pinned promtool, and expects no errors.
func promtool(t *testing.T, args ...string) {
	t.Helper()
	if out, err := runPromtool(t, args...); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// runPromtool returns the output, and an error if promtool finds a problem.
func runPromtool(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd := suite.Command(t, buildtest.Tool(t, "promtool"), args...)
	cmd.Env = append(os.Environ(), "GOGC=400") // 20 % faster, for some more memory
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// ruleFiles are the rule files.
var ruleFiles = []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml", apiServerRules, volumeRules}

func TestRulesPassPromtoolLint(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	promtool(t, append([]string{"check", "rules", "--lint=all", "--lint-fatal"}, ruleFiles...)...)
}

// unitTests returns the files in tests/ that match a pattern.
func unitTests(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := fs.Glob(os.DirFS(absolute(t, ".")), "tests/"+pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("tests/%s: %d files, %v", pattern, len(files), err)
	}
	return files
}

func TestRulesPassPromtoolUnitTests(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	rules := bundled(t)
	for _, file := range unitTests(t, "*.yml") {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			promtool(t, append([]string{"test", "rules"}, withRules(t, rules, filepath.Base(file), read(t, file))...)...)
		})
	}
}

// bundled returns the rules of all files.
func bundled(t *testing.T) map[string][]rule {
	t.Helper()
	rules := map[string][]rule{}
	for _, file := range ruleFiles {
		rules[file] = rulesOf(t, file)
	}
	return rules
}

// nextTest begins each test in a file.
const nextTest = "\n  - name:"

// withRules writes each test of a file to a file of its own, next to the rules that it needs,
// and returns the paths. promtool evaluates every rule for every test, which would take several
// times as long with all rules.
func withRules(t *testing.T, rules map[string][]rule, name, tests string) []string {
	t.Helper()
	dir := t.TempDir()
	head, rest, ok := strings.Cut(tests, nextTest)
	if !ok {
		t.Fatalf("%s: there is no test", name)
	}
	if !strings.Contains(head, "group_eval_order:") {
		head = groupOrder(rules) + head
	}

	var paths []string
	for i, test := range strings.Split(rest, nextTest) {
		own := filepath.Join(dir, strconv.Itoa(i))
		path := filepath.Join(own, "tests", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		writeFile(t, path, head+nextTest+test)

		// The native rules read some of the exporter's.
		queries := []string{test}
		for _, r := range needed(rules[nativeRules], test) {
			queries = append(queries, recorded.FindAllString(r.Expr, -1)...)
		}
		for file, all := range rules {
			writeFile(t, filepath.Join(own, file), ruleFile(t, needed(all, strings.Join(queries, "\n"))))
		}
		paths = append(paths, path)
	}
	return paths
}

// groupOrder returns the line that keeps promtool from evaluating groups in a random order.
func groupOrder(rules map[string][]rule) string {
	var groups []string
	for _, file := range slices.Sorted(maps.Keys(rules)) {
		for _, r := range rules[file] {
			groups = append(groups, r.group)
		}
	}
	return "group_eval_order: [" + strings.Join(slices.Compact(groups), ", ") + "]\n"
}

// ruleFile returns a rule file in JSON, which is YAML too.
func ruleFile(t *testing.T, rules []rule) string {
	t.Helper()
	type group struct {
		Name  string `json:"name"`
		Rules []rule `json:"rules"`
	}
	groups := []group{}
	for _, r := range rules {
		if len(groups) == 0 || groups[len(groups)-1].Name != r.group {
			groups = append(groups, group{Name: r.group})
		}
		last := &groups[len(groups)-1]
		last.Rules = append(last.Rules, r)
	}
	text, err := json.Marshal(map[string]any{"groups": groups})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// needed returns the rules that a test names or queries, and those that these rules query.
func needed(rules []rule, test string) []rule {
	need, writers := make([]bool, len(rules)), map[string][]int{}
	for i, r := range rules {
		names := []string{r.Record}
		if r.Alert != "" {
			names = []string{r.Alert, "ALERTS", "ALERTS_FOR_STATE"}
		}
		for _, name := range names {
			writers[name] = append(writers[name], i)
		}
	}
	queries := slices.DeleteFunc(strings.Split(test, "\n"), func(line string) bool { return strings.Contains(line, "{series: '") })
	for ; len(queries) > 0; queries = queries[1:] {
		for _, s := range selectorsOf(queries[0]) {
			for _, i := range writers[s.name] {
				r := rules[i]
				if need[i] || !r.matches(s) {
					continue
				}
				need[i] = true
				queries = append(queries, r.Expr)
				for _, text := range r.Annotations {
					if strings.Contains(text, "| query") {
						queries = append(queries, strings.ReplaceAll(text, `\"`, `"`))
					}
				}
			}
		}
	}
	var found []rule
	for i, r := range rules {
		if need[i] {
			found = append(found, r)
		}
	}
	return found
}

var (
	selectors = regexp.MustCompile(`([a-zA-Z_][a-zA-Z0-9_:]*)(?:\{([^}]*)\})?`)
	matchers  = regexp.MustCompile(`(\w+)(=~?|![=~])"([^"]*)"`)
)

// selector is a name in a query, with its conditions on labels.
type selector struct {
	name     string
	matchers []labelCondition
}

type labelCondition struct {
	name    string
	pattern *regexp.Regexp
	negated bool
}

var selectorsOf = cached(func(query string) (all []selector) {
	for _, found := range selectors.FindAllStringSubmatch(query, -1) {
		s := selector{name: found[1]}
		for _, m := range matchers.FindAllStringSubmatch(found[2], -1) {
			if !strings.HasSuffix(m[2], "~") {
				m[3] = regexp.QuoteMeta(m[3])
			}
			s.matchers = append(s.matchers, labelCondition{name: m[1], pattern: whole(m[3]), negated: m[2][0] == '!'})
		}
		all = append(all, s)
	}
	return all
})

var whole = cached(func(pattern string) *regexp.Regexp { return regexp.MustCompile("^(?:" + pattern + ")$") })

// cached returns f with a memory. Callers share its results, and must not change them.
func cached[T any](f func(string) T) func(string) T {
	var results sync.Map
	return func(s string) T {
		result, _ := results.LoadOrStore(s, sync.OnceValue(func() T { return f(s) }))
		return result.(func() T)()
	}
}

// matches reports whether a rule may write series with the labels of a selector.
func (r rule) matches(s selector) bool {
	for _, m := range s.matchers {
		label, known := r.Labels[m.name] // otherwise it comes from the expression
		if m.name == "alertname" {
			label, known = r.Alert, true
		}
		if known && m.pattern.MatchString(label) == m.negated {
			return false
		}
	}
	return true
}
