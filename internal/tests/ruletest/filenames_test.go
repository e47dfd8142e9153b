package ruletest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

var (
	testFileName = regexp.MustCompile(`^tests/(exporter|native)_([a-z]+)(_\w+)?\.yml$`)
	recordName   = regexp.MustCompile(`\w+(:\w+)+`)
)

// A rule's tests must be easy to find from the name of its file. rules/README.md states the convention.
func TestUnitTestFilesAreNamedAfterTheirSubject(t *testing.T) {
	subjects := slices.Concat(subjectsOf(t, exporterRules), subjectsOf(t, nativeRules))
	for _, file := range unitTests(t, "*.yml") {
		if strings.HasPrefix(file, "tests/apiserver_") || strings.HasPrefix(file, "tests/volume_") { // These rules are not divided into subjects.
			continue
		}

		name := testFileName.FindStringSubmatch(file)
		if name == nil {
			t.Errorf("%s: want SET_SUBJECT.yml, SET_SUBJECT_ASPECT.yml or SET_all_PROPERTY.yml", file)
			continue
		}

		set, subject, aspect := name[1], name[2], name[3]
		asserted := assertedRules(t, file)
		tested := slices.DeleteFunc(slices.Clone(subjects), func(s string) bool {
			return !slices.ContainsFunc(rulesOf(t, s), func(r rule) bool { return asserted[r.Alert+r.Record] })
		})

		switch own := path.Join(set, subject+".yml"); {
		case subject != "all" && !slices.Contains(tested, own):
			t.Errorf("%s asserts on no rule in %s: name it after one of %v", file, own, tested)
		case subject == "all" && aspect == "":
			t.Errorf("%s: add the property that it tests to its name", file)
		}
	}
}

// assertedRules returns the alerts and records that the expectations in a test file name.
func assertedRules(t *testing.T, file string) map[string]bool {
	t.Helper()
	var content struct{ Tests []unitTest }
	if err := yaml.Unmarshal([]byte(read(t, file)), &content); err != nil {
		t.Fatalf("%s: %v", file, err)
	}

	names := map[string]bool{}
	for _, u := range content.Tests {
		for _, a := range u.Alerts {
			names[a.Name] = true
		}

		for _, q := range u.PromQL {
			text := q.Expr
			for _, s := range q.Samples {
				text += " " + s.Labels
			}
			for _, m := range named.FindAllStringSubmatch(text, -1) {
				names[m[1]] = true
			}
			for _, record := range recordName.FindAllString(text, -1) {
				names[record] = true
			}
		}
	}
	return names
}
