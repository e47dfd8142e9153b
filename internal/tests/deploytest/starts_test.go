package deploytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var someTexts = []any{
	"", "a", "A b", "true", "debug", "json", "bound", "s3://bucket/a", "s3://a", "https://a.example.com", "http://a.example.com:9090",
	"a.example.com:9090", "https://u:p@a.example.com", "ops@example.com", "/a", "/a/", "/registry/a", `{job="a"}`, `up{job="a"}`, "token:a",
	`a=~"\."`, `a=~"\\."`, `a="b" c="d"`, `{"a.b"="c",}`, "{}", "http://a:1/metrics",
	"10.0.0.1:2379", "[::1]:2379", "https://10.0.0.1:65536", "tcp://a:1", "a:1,b:1", "1m", "22:00-5:30", ":2379", "unix:a", "::1", "http://[::1]:1/metrics", "http://127.0.0.1:1?a",
	strings.Repeat("a", 129),
}

var someDurations = []any{
	"", "0", "0s", "5", "-1s", "9ms", "10ms", "600ms", "0.5s", "1s", "1.5s", "59s", "1m", "1m0s", "1m1s", "90s", "5m", "1h", "1h0m0s", "1.5h",
	"1h30m", "3601s", "24h", "25h", "1d", "1d12h", "1w", "8d", "31d", "1y", "2y", "101y", "1 m", "1min",
}

// someValues holds values that people might write, by type.
var someValues = map[string][]any{
	"boolean": {true, false}, "word": {true, false, "auto", "plan", "act", "maybe"}, "duration": someDurations,
	"integer": {0, 1}, "number": {-1, 0, 0.05, 0.5, 0.96, 1, 1.5, 80, 600, 1e6},
	"seconds": {-1, 0, 0.6, "0", "0s", "0.6", "50ms", "600ms", "1s", "1d", "30d", "soon"},
	"size":    {-1, 0, 1, "0", "1", "8GiB", "8GB", "8Gi", "1.5GiB"},
	"string":  someTexts, "secret": someTexts, "file": {"", "https://a.example.com/b", "s3://bucket/a", "s3://a"},
	"mapping of strings": {object{"team": "a"}, object{"a-b": "a"}, object{"job": "a"}, object{"__a": "a"}},
}

// candidates returns values for a key, which include the ends of its range and what lies beyond them.
func (l loader) candidates(path, kind string) []any {
	values := slices.Clone(someValues[kind])
	if kind == "list of strings" {
		for _, text := range someTexts {
			values = append(values, []any{text})
		}
	}
	if kind == "integer" {
		for _, number := range regexp.MustCompile(`\d+`).FindAllString(l.complaints(path, -1), -1) {
			n, _ := strconv.Atoi(number)
			values = append(values, n-1, n, n+1)
		}
	}
	return values
}

// beyondSchema matches the exporter's refusals that a schema cannot foresee: those about the pod's files, about
// what other keys define, and about the language of policies.
var beyondSchema = regexp.MustCompile(strings.Join([]string{
	`no such file or directory`, `there is no cluster`, `is false, but endpoint`,
	`^remediation\.policies\[0\]\.(trigger|action|when)`,
}, "|"))

// withRequired returns the settings, with what an element of a list cannot be without.
func withRequired(s settings) settings {
	all := settings{}
	for path := range s {
		switch {
		case strings.HasPrefix(path, "clusters[0]."):
			all["clusters[0].name"], all["clusters[0].endpoints"] = "a", []any{"a:1"}
		case strings.HasPrefix(path, "api.auth.bindings[0]."):
			all["api.auth.bindings[0].users"] = []any{"password:a"}
		case strings.HasPrefix(path, "remediation.policies[0]."):
			all[policyName], all[policyTrigger] = "a", config.Triggers[0].Name
		}
	}
	maps.Copy(all, s)
	return all
}

// install renders a release, and returns Helm's refusal, or else those of the exporter that a schema can foresee.
func (l loader) install(document object, flags ...string) (problems []string, refused error) {
	l.t.Helper()
	values := filepath.Join(filepath.Dir(l.file), "values.json")
	writeJSON(l.t, values, object{"config": document})
	out, err := templated(l.t, "configmap.yaml", append(flags, "--values="+values)...)
	if err != nil {
		return nil, err
	}

	file := in[string](l.t, objects(l.t, out)["ConfigMap"], "data", "etcd-monitor.yml")
	return foreseeable(l.problems(decode(l.t, file))), nil
}

func foreseeable(problems config.Problems) (texts []string) {
	for _, p := range problems {
		if text := p.Key + ": " + p.Message; !beyondSchema.MatchString(text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// refusedByHelm returns the paths at which Helm's schema refuses the settings.
func (l loader) refusedByHelm(s settings) (paths []string) {
	l.t.Helper()
	_, refused := l.install(withRequired(s).document(), "endpoints={a:1}")
	for _, m := range regexp.MustCompile(`at '/config/([^']+)'`).FindAllStringSubmatch(fmt.Sprint(refused), -1) {
		paths = append(paths, strings.NewReplacer("/0/", "[0].", "/", ".").Replace(strings.TrimSuffix(m[1], "/0")))
	}
	return paths
}

// Helm judges one value for every key at once. Where it seems to disagree with the exporter, that value is installed alone.
func TestChartAcceptsTheValuesThatTheExporterAccepts(t *testing.T) {
	suite.Kubernetes(t)
	exporter := newLoader(t)
	var rounds []settings
	for path, kind := range configKeys(t) {
		for i, value := range exporter.candidates(path, kind) {
			if i == len(rounds) {
				rounds = append(rounds, settings{})
			}
			rounds[i][path] = value
		}
	}

	for i, round := range rounds {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			exporter := newLoader(t)
			refusedPaths := exporter.refusedByHelm(round)
			for _, path := range slices.Sorted(maps.Keys(round)) {
				alone := withRequired(settings{path: round[path]}).document()
				problems := exporter.problems(alone)

				switch isRefused := slices.Contains(refusedPaths, path); {
				case isRefused && len(problems) == 0:
					t.Errorf("Helm refuses %s: %#v, which the exporter accepts", path, round[path])
				case !isRefused && len(foreseeable(problems)) > 0:
					if problems, _ := exporter.install(alone, "endpoints={a:1}"); problems != nil {
						t.Errorf("Helm installs %s: %#v, but the exporter exits: %q", path, round[path], problems)
					}
				}
			}
		})
	}
}

func TestChartSchemaAdmitsTheManualsConfigurations(t *testing.T) {
	suite.Kubernetes(t)
	pages, err := filepath.Glob("../docs/*.md")
	etcdtest.OK(t, err)

	exporter, tried := newLoader(t), 0
	for _, page := range pages {
		for _, block := range regexp.MustCompile("(?s)\n```yaml\n(.*?)```").FindAllSubmatch(read(t, page), -1) {
			var document object
			if yaml.Unmarshal(block[1], &document) != nil || len(foreseeable(exporter.problems(document))) > 0 {
				continue // not the exporter's configuration
			}

			tried++
			if _, refused := exporter.install(document, "endpoints={a:1}"); strings.Contains(fmt.Sprint(refused), "schema") {
				t.Errorf("%s: %s: %v", page, block[1], refused)
			}
		}
	}
	if tried < 20 {
		t.Errorf("the manual has only %d configurations", tried)
	}
}

// The chart adds settings of its own, and the keys of a section limit each other.
func TestChartInstallsCombinationsThatStart(t *testing.T) {
	suite.Kubernetes(t)
	sites := []string{
		"preset=kubeadm", "preset=kops,backup.enabled=true", "preset=k3s,storage.file.enabled=true", "endpoints={a:1},operator.enabled=true",
		"endpoints={https://a:1},tls.secretName=a,storage.postgresql.host=a,backup.enabled=true,backup.address=s3://bucket/a",
	}
	kinds, exporter := configKeys(t), newLoader(t)
	valid := map[string][]settings{} // by section
	for _, path := range slices.Sorted(maps.Keys(kinds)) {
		for _, value := range exporter.candidates(path, kinds[path]) {
			if section, _ := splitPath(path); exporter.problems(withRequired(settings{path: value}).document()) == nil {
				valid[section] = append(valid[section], settings{path: value})
			}
		}
	}

	random, installed := rand.New(rand.NewPCG(1, 2)), 0
	sections := slices.Sorted(maps.Keys(valid))
	for i := range 2 * len(sections) {
		choices, mix, site := valid[sections[i%len(sections)]], settings{}, sites[random.IntN(len(sites))]
		for range 4 {
			maps.Copy(mix, choices[random.IntN(len(choices))])
		}

		problems, refused := exporter.install(withRequired(mix).document(), site)
		if refused == nil {
			installed++
		}
		if problems != nil {
			text, err := json.Marshal(mix)
			etcdtest.OK(t, err)
			t.Errorf("Helm installs %s with %s, but the exporter exits: %q", text, site, problems)
		}
	}
	if installed < len(sections) {
		t.Errorf("Helm has accepted only %d combinations", installed)
	}
}
