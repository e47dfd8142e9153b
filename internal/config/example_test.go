package config

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

const example = "../../config.example.yaml"

// installed returns a copy of a file with the usual mode. That of the original depends on the umask
// of whoever made the checkout.
func installed(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), filepath.Base(name))
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestExampleFileMatchesDefaults: the example in the root directory loads without warnings, and its
// values are the defaults.
func TestExampleFileMatchesDefaults(t *testing.T) {
	f, warnings, err := Load(installed(t, example), Overrides{})
	if err != nil || len(warnings) > 0 {
		t.Fatalf("%v\n%v", err, warnings)
	}
	plain, _, err := Load("", Overrides{})
	if err != nil {
		t.Fatal(err)
	}
	without := map[string]string{}
	for _, v := range plain.Values() {
		without[v.Key] = v.Text
	}
	for _, v := range f.Values() {
		if without[v.Key] != v.Text {
			t.Errorf("config.example.yaml sets %s to %s, but the default is %q", v.Key, v.Text, without[v.Key])
		}
		delete(without, v.Key)
	}
	for key := range without {
		t.Errorf("%s has no value if config.example.yaml is loaded", key)
	}
}

// commentedOut matches a commented-out line of YAML. Comments for people have
// one space after the #.
var commentedOut = regexp.MustCompile(`(?m)^( *)#([^ \n#]|  )`)

// TestExampleHasEveryKey: the example has every key in its place, active or
// commented out, with a valid value.
func TestExampleHasEveryKey(t *testing.T) {
	data, err := os.ReadFile(example)
	if err != nil {
		t.Fatal(err)
	}
	text := commentedOut.ReplaceAllString(string(data), "$1$2")
	// The head shows command lines, which are not YAML.
	_, text, _ = strings.Cut(text, "\n\n")
	found := map[string]bool{}
	docs, err := ParseYAMLDocuments([]byte(text), 2)
	if err != nil || len(docs) != 1 {
		t.Fatalf("%d documents, %v", len(docs), err)
	}
	d := newDocument(example)
	d.walk(docs[0].Content[0], root, "", Origin{})
	for _, p := range d.problems {
		t.Errorf("%s: %s", p.Key, p.Message)
	}
	pathsOf(docs[0].Content[0], "", found)
	for _, k := range keys {
		if k.hasOwnRow() && !found[k.path] {
			t.Errorf("%s is missing in config.example.yaml", k.path)
		}
	}
}

// pathsOf adds the paths of the keys below n.
func pathsOf(n *yaml.Node, path string, into map[string]bool) {
	switch n.Kind {
	case yaml.SequenceNode:
		for _, e := range n.Content {
			pathsOf(e, path+"[]", into)
		}
	case yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			full := joinPath(path, n.Content[i].Value)
			into[full] = true
			pathsOf(n.Content[i+1], full, into)
		}
	}
}
