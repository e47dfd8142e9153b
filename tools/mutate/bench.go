package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing/fstest"

	"go.yaml.in/yaml/v4"
)

// harness holds everything that is needed to test the mutants of one rule file.
type harness struct {
	options
	source *source
	tests  []*testFile
	inputs fstest.MapFS // the tests, and the rule files that they load
	plans  map[*rule]*plan
}

// testFile is a promtool unit test file that loads the rule file being mutated.
type testFile struct {
	name   string
	groups []testGroup
}

// testGroup is one entry of a test file's tests list, with its name and YAML text.
type testGroup struct{ name, text string }

// newHarness reads the test files for s and works out which tests cover each rule.
func newHarness(o options, s *source) (*harness, error) {
	b := &harness{options: o, source: s, inputs: fstest.MapFS{}, plans: map[*rule]*plan{}}
	dir := filepath.Join(filepath.Dir(s.path), "tests")
	files, err := filepath.Glob(filepath.Join(dir, "*.yml"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if err := b.load(file); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if len(b.tests) == 0 {
		return nil, fmt.Errorf("%s: no file in %s loads it", s.path, dir)
	}
	for _, r := range s.rules {
		if b.ruleFilter.MatchString(r.name) {
			b.plans[r] = b.plan(r)
		}
	}
	return b, nil
}

// topicFilesPattern matches a list of per-topic rule files in a test's rule_files setting. The files in such
// a list are concatenated to generate one bundled rule file.
var topicFilesPattern = regexp.MustCompile(`(\.\./exporter/\w+\.yml, )*\.\./exporter/\w+\.yml|(\.\./native/\w+\.yml, )*\.\./native/\w+\.yml`)

// bundledFile returns the path of the bundled rule file that is generated from the listed per-topic files.
// Mutations are applied to the bundled file.
func bundledFile(list []byte) []byte {
	if bytes.HasPrefix(list, []byte("../native/")) {
		return []byte("../etcd-native.rules.yml")
	}
	return []byte("../etcd-monitor.rules.yml")
}

// load adds a test file to b, unless the file does not load the rule file being mutated.
func (b *harness) load(file string) error {
	raw, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	raw = topicFilesPattern.ReplaceAllFunc(raw, bundledFile)

	var content struct {
		RuleFiles []string    `yaml:"rule_files"`
		Tests     []yaml.Node `yaml:"tests"`
	}
	if err := yaml.Unmarshal(raw, &content); err != nil {
		return err
	}
	if !slices.Contains(content.RuleFiles, "../"+b.source.fileName()) {
		return nil
	}
	t := &testFile{name: filepath.Base(file)}
	b.inputs["tests/"+t.name] = &fstest.MapFile{Data: raw}
	for _, n := range content.Tests {
		text, err := yaml.Marshal(&n)
		if err != nil {
			return err
		}
		var test struct{ Name string }
		if err := n.Decode(&test); err != nil {
			return err
		}
		if test.Name == "" {
			return fmt.Errorf("line %d: a test without a name", n.Line)
		}
		t.groups = append(t.groups, testGroup{test.Name, string(text)})
	}
	b.tests = append(b.tests, t)
	for _, rules := range content.RuleFiles {
		text, err := os.ReadFile(filepath.Join(filepath.Dir(file), rules))
		if err != nil {
			return err
		}
		b.inputs[filepath.Base(rules)] = &fstest.MapFile{Data: text}
	}
	return nil
}
