package setups

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const tuningPage = "docs/performance.md"

// readSources reads the settings from the repository. The chart's settings come first, so that All combines
// them with a single voter and the shortest scrape interval. That combination has the fewest probes per
// scrape.
func readSources(t testing.TB) []Settings {
	t.Helper()
	root := repositoryRoot(t)
	all := fromManifest(t, "chart", read(t, root, "deploy/kubernetes/kubeadm.yaml"))
	all = append(all, Settings{Source: "defaults"}, fromFile(t, "package", read(t, root, "deploy/package/etcd-monitor.yml")))

	// These manifests are the chart rendered with each preset. internal/tests/deploytest keeps them up to date.
	manifests, err := os.ReadDir(filepath.Join(root, "deploy/kubernetes"))
	must(t, err)
	for _, m := range manifests {
		source := "chart-" + strings.TrimSuffix(m.Name(), ".yaml")
		all = append(all, fromManifest(t, source, read(t, root, "deploy/kubernetes/"+m.Name()))...)
	}

	return append(all, fromManualPage(read(t, root, tuningPage))...)
}

// fromManifest returns the settings in the ConfigMaps of a manifest.
func fromManifest(t testing.TB, source, text string) (found []Settings) {
	t.Helper()
	for document := range strings.SplitSeq(text, "\n---\n") {
		if !strings.Contains(document, "\nkind: ConfigMap\n") {
			continue
		}

		var configMap struct{ Data map[string]string }
		must(t, yaml.Unmarshal([]byte(document), &configMap))
		found = append(found, fromFile(t, source, configMap.Data["etcd-monitor.yml"]))
	}
	return found
}

// fromFile returns the settings in a configuration file.
func fromFile(t testing.TB, source, text string) Settings {
	t.Helper()
	type cluster struct{ Endpoints []string }
	var file struct {
		Etcd       cluster
		Clusters   []cluster
		Monitoring map[string]any
	}
	must(t, yaml.Unmarshal([]byte(text), &file))

	first := file.Etcd
	if len(file.Clusters) > 0 {
		first = file.Clusters[0]
	}
	return Settings{Source: source, LocalEndpoint: len(first.Endpoints) == 1, monitoring: file.Monitoring}
}

// recommendedFlags matches a group of flags that the manual recommends, either in a Markdown code span or on an
// `etcd-monitor serve` command line.
var recommendedFlags = regexp.MustCompile("(?m)`--[^`]+`|^etcd-monitor serve .*")

// fromManualPage returns the settings that a page of the manual recommends.
func fromManualPage(text string) (found []Settings) {
	for _, piece := range recommendedFlags.FindAllString(text, -1) {
		flags := map[string]string{}
		var words []string
		for word := range strings.FieldsSeq(strings.Trim(piece, "`")) {
			if name, value, ok := monitoringFlag(word); ok {
				flags[name] = value
				words = append(words, strings.TrimPrefix(word, "--"))
			}
		}

		if len(flags) > 0 {
			found = append(found, Settings{Source: strings.Join(words, ","), flags: flags})
		}
	}
	return found
}

// monitoringFlag parses word as a flag that controls how clusters are monitored. It ignores a flag that needs
// a value but has none, because the text is then only mentioning the flag.
func monitoringFlag(word string) (name, value string, ok bool) {
	name, value, hasValue := strings.Cut(strings.TrimPrefix(word, "--"), "=")
	name, negated := strings.CutPrefix(name, "no-")
	if !hasValue {
		value = strconv.FormatBool(!negated)
	}

	flags := config.Flags()
	i := slices.IndexFunc(flags, func(f config.Flag) bool { return f.Name == name })
	if i < 0 {
		return name, value, strings.HasPrefix(name, "collector.")
	}
	return name, value, strings.HasPrefix(flags[i].Key, "monitoring.") && (hasValue || flags[i].IsBool)
}

func repositoryRoot(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	must(t, err)

	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, tuningPage)); err == nil {
			return dir
		}
	}
	t.Fatalf("no parent of the working directory has %s", tuningPage)
	return ""
}

func read(t testing.TB, root, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	must(t, err)
	return string(text)
}
