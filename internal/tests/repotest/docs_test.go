package repotest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documents returns the text of all Markdown files, by path.
func documents(t *testing.T) map[string]string {
	t.Helper()
	found := map[string]string{}
	walk(t, func(path string, d fs.DirEntry) {
		if d.IsDir() || filepath.Ext(path) != ".md" {
			return
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		found[path] = string(text)
	})
	return found
}

// source returns the text of all Go files of a directory, without tests.
func source(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", dir, len(files), err)
	}
	var all strings.Builder
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

var (
	metric = regexp.MustCompile(`\betcd_monitor_[a-z0-9_]*[a-z0-9]\b`)
	// Our flags are written as --name in backquotes; flags of other programs appear
	// only in whole command lines.
	flagName = regexp.MustCompile("`--(?:\\[no-\\])?([a-z][a-z.-]*[a-z])[ `=]")
	suffix   = regexp.MustCompile(`_(bucket|sum|count)$`)
)

// otherFlags matches flags that are not literals in our code: those of libraries,
// and one per collector.
var otherFlags = regexp.MustCompile(`^(collector\.[a-z]+$|web\.(listen-address|config\.file|systemd-socket)$)`)

// Metrics and flags that a document names must exist. This works because the code
// has their names as whole literals.
func TestDocumentsMentionOnlyRealMetricsAndFlags(t *testing.T) {
	metrics := source(t, "collector") + source(t, "benchmark") + source(t, "internal/collect/census") + source(t, "internal/run/operator")
	metrics += read(t, "deploy/helm/etcd-monitor/templates/_scope.tpl") // It has a label that is named like a metric.
	flags := source(t, "cmd/etcd-monitor") + source(t, "internal/change/ctl") + source(t, "internal/config")
	for name, text := range documents(t) {
		if name == "CHANGELOG.md" {
			continue // An upgrade step must name the metric that was removed.
		}
		for _, found := range metric.FindAllString(text, -1) {
			if found != "etcd_monitor_build_info" && !strings.Contains(metrics, `"`+suffix.ReplaceAllString(found, "")+`"`) {
				t.Errorf("%s names the metric %s, which does not exist", name, found)
			}
		}
		if filepath.Base(name) != "README.md" {
			continue // decisions and the changelog may mention what was removed
		}
		for _, m := range flagName.FindAllStringSubmatch(text, -1) {
			if !otherFlags.MatchString(m[1]) && !strings.Contains(flags, `"`+m[1]+`"`) {
				t.Errorf("%s names the flag --%s, which does not exist", name, m[1])
			}
		}
	}
}

// link does not match the links in message templates.
var link = regexp.MustCompile(`\]\(([^)#:{]*)(?:#([^)]*))?\)`)

// Links between documents lead to files and sections that exist.
func TestDocumentsHaveNoBrokenLinks(t *testing.T) {
	texts := documents(t)
	anchors := map[string][]string{}
	for name, text := range texts {
		anchors[name] = sections(text)
	}

	for name, text := range texts {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			target := name
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(name), m[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", name, m[1])
			} else if m[2] != "" && texts[target] != "" && !slices.Contains(anchors[target], m[2]) {
				t.Errorf("%s links to the section #%s of %s, which does not exist", name, m[2], target)
			}
		}
	}
}

var (
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notSlug = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// sections returns the anchors of a document's headings, as GitHub makes them.
func sections(text string) []string {
	var found []string
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		found = append(found, strings.ReplaceAll(notSlug.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return found
}
