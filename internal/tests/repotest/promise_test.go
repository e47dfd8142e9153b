package repotest

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

var (
	makeTarget   = regexp.MustCompile(`(?m)^([a-z][a-z -]*):(?:[^=]|$)`)
	makeVariable = regexp.MustCompile(`(?m)^([A-Z_]+) \?=`)
)

// TestPromiseMakeKeepsTargetsAndVariables: scripts call make with the targets and variables of released
// versions.
func TestPromiseMakeKeepsTargetsAndVariables(t *testing.T) {
	offer := promise.Offer{}
	for _, file := range []string{"Makefile", "deploy/packaging.mk"} {
		text := read(t, file)
		for _, m := range makeTarget.FindAllStringSubmatch(text, -1) {
			for target := range strings.FieldsSeq(m[1]) {
				offer.Add(target, "")
			}
		}
		for _, m := range makeVariable.FindAllStringSubmatch(text, -1) {
			offer.Add(m[1], "")
		}
	}
	promise.Check(t, "make", offer)
}

// published are directories with files that users download or link to.
var published = regexp.MustCompile(`^(docs|deploy|dashboards|rules)/.*\.(md|png|ya?ml|json|service|timer|tmpl)$|^[\w.-]+\.(md|yaml|ps1)$`)

// buildInput matches the files from which the rule files are generated. Only the results are promised.
var buildInput = regexp.MustCompile(`^rules/(source|exporter|native)/`)

var (
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notSlug = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	anchor  = regexp.MustCompile(`\b([\w/-]+\.md)#([\w-]+)`)

	movedAnchor  = regexp.MustCompile(`<a id="([\w-]+)">`)
	linkToManual = regexp.MustCompile(`\]\(\.\./([\w-]+\.md#[\w-]+)\)`)
)

// TestPromiseReleasedFilesAndLinksStillExist: links and downloads of released versions keep working: files,
// sections of documents that the program or an alert names, and dashboards.
func TestPromiseReleasedFilesAndLinksStillExist(t *testing.T) {
	recorded, all := promise.Offer{}, promise.Offer{}
	walk(t, func(path string, d fs.DirEntry) {
		path = filepath.ToSlash(path)
		forTests := strings.Contains(path, "/test") && !strings.HasPrefix(path, "docs/")
		if d.IsDir() || forTests || strings.Contains(path, "/helm/") {
			return
		}
		if published.MatchString(path) && !buildInput.MatchString(path) {
			recorded.Add(path, "")
		}
		if filepath.Ext(path) == ".md" {
			addSections(path, read(t, path), recorded, all)
			return
		}
		if ext := filepath.Ext(path); ext == ".yml" || ext == ".go" && !strings.HasSuffix(path, "_test.go") {
			for _, m := range anchor.FindAllStringSubmatch(read(t, path), -1) {
				recorded.Add("docs/"+strings.TrimPrefix(m[1], "docs/")+"#"+m[2], "")
			}
		}
	})
	for _, c := range check.All() {
		if strings.Contains(c.Runbook, "#") {
			recorded.Add("docs/"+strings.TrimPrefix(check.RunbookURL(c.Runbook), docs.URL), "")
		}
	}
	addDashboards(t, recorded)
	promise.CheckFunc(t, "files", recorded, func(p promise.Promise) string {
		// A link that the code spells as a full URL is recorded with part of that URL.
		name := strings.TrimPrefix(p.Name, "docs/com/etcd-monitor/etcd-monitor/blob/main/")
		_, here := recorded[name]
		if _, section := all[name]; here || section || buildInput.MatchString(name) {
			return ""
		}
		return "is gone"
	})
}

// addSections adds the anchors of a document to all. The links of a runbook to the manual are recorded, because
// the released program serves them. A section that has moved leaves its anchor in the line that points to it.
func addSections(path, text string, recorded, all promise.Offer) {
	for _, section := range sections(text) {
		all.Add(path+"#"+section, "")
	}
	for _, m := range movedAnchor.FindAllStringSubmatch(text, -1) {
		recorded.Add(path+"#"+m[1], "")
	}

	if strings.HasPrefix(path, "docs/runbooks/") {
		for _, m := range linkToManual.FindAllStringSubmatch(text, -1) {
			recorded.Add("docs/"+m[1], "")
		}
	}
}

// addDashboards adds what links to dashboards contain.
func addDashboards(t *testing.T, o promise.Offer) {
	files, err := filepath.Glob("dashboards/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d dashboards, %v", len(files), err)
	}
	for _, file := range files {
		var d struct {
			UID        string
			Templating struct{ List []struct{ Name string } }
		}
		if err := json.Unmarshal([]byte(read(t, file)), &d); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		o.Add("/d/"+d.UID, "")
		for _, v := range d.Templating.List {
			o.Add("/d/"+d.UID+"?var-"+v.Name, "")
		}
	}
}

// TestPromiseChartValuesKeepTheirDefaults: values of released charts keep their defaults.
func TestPromiseChartValuesKeepTheirDefaults(t *testing.T) {
	var values map[string]any
	if err := yaml.Unmarshal([]byte(read(t, "deploy/helm/etcd-monitor/values.yaml")), &values); err != nil {
		t.Fatal(err)
	}
	offer := promise.Offer{}
	addValues(t, offer, "", values)
	promise.Check(t, "chart", offer)
}

func addValues(t *testing.T, o promise.Offer, prefix string, values map[string]any) {
	for name, value := range values {
		if section, ok := value.(map[string]any); ok && len(section) > 0 {
			addValues(t, o, prefix+name+".", section)
			continue
		}
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(fmt.Errorf("%s%s: %w", prefix, name, err))
		}
		o.Add(prefix+name, string(text))
	}
}

// TestPromiseManifestsKeepNamesAndSelectors: the objects of released manifests can be updated. Kubernetes
// rejects another selector, and under another name an object would exist twice.
func TestPromiseManifestsKeepNamesAndSelectors(t *testing.T) {
	files, err := filepath.Glob("deploy/kubernetes/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d manifests, %v", len(files), err)
	}
	offer := promise.Offer{}
	for _, file := range files {
		for document := range strings.SplitSeq(read(t, file), "\n---\n") {
			var object struct {
				Kind     string
				Metadata struct{ Name, Namespace string }
				Spec     struct{ Selector any }
			}
			if err := yaml.Unmarshal([]byte(document), &object); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			selector, err := json.Marshal(object.Spec.Selector)
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if object.Kind != "" {
				name := strings.TrimPrefix(object.Metadata.Namespace+"/"+object.Metadata.Name, "/")
				offer.Add(filepath.Base(file)+" "+object.Kind+" "+name, strings.TrimPrefix("selector "+string(selector), "selector null"))
			}
		}
	}
	promise.Check(t, "manifests", offer)
}
