package promise

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// tree writes files with their directories, and returns the root.
func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestBrokenPromiseNeedsAnException(t *testing.T) {
	releases := map[string]string{
		"interfaces/flags.txt": "releases\t1_old\t2_new\n" +
			"old..\t--both\ttext\nold..old\t--changed\tdefault 1\nnew..\t--changed\tdefault 2\nold..old\t--lost\nnew..\t--new\n",
		"released/1_old/lost.txt": "",
		"released/2_new/lost.txt": "# comment\nflags\t--lost\tno longer needed\nflags\t--ch*\tthe default was wrong\n",
	}
	for _, c := range []struct {
		name        string
		now         Offer
		corrections string
		want        []string // parts of the problems, in order
		needless    []string
	}{
		{"nothing changed", Offer{"--both": "text", "--changed": "default 2", "--new": ""}, "", nil, nil},
		{"additions are free", Offer{"--both": "text", "--changed": "default 2", "--new": "", "--newer": ""}, "", nil, nil},
		{"gone", Offer{"--changed": "default 2"}, "", []string{"--both, promised since 1_old, gone", "--new, promised since 2_new, gone"}, nil},
		// The exception of a release applies to older ones only.
		{"changed again", Offer{"--both": "text", "--changed": "default 3", "--new": ""}, "", []string{"--changed, promised since 2_new, other"}, nil},
		{"corrected", Offer{"--both": "text", "--changed": "default 2"}, "flags\t--new\tit was wrong\n", nil, nil},
		{"of another kind", Offer{"--both": "text", "--changed": "default 2"}, "metrics\t--new\tit was wrong\n", []string{"--new"}, nil},
		{"back", Offer{"--both": "text", "--changed": "default 2", "--new": "", "--lost": ""}, "", nil, []string{"--lost"}},
	} {
		releases["corrections.txt"] = c.corrections
		h, err := read(tree(t, releases), "flags")
		if err != nil {
			t.Fatal(err)
		}
		problems := h.problems(func(p Promise) string {
			switch meaning, ok := c.now[p.Name]; {
			case !ok:
				return "gone"
			case meaning != p.Meaning:
				return "other"
			}
			return ""
		})
		if !slices.EqualFunc(problems, c.want, strings.Contains) {
			t.Errorf("%s: %q, want %q", c.name, problems, c.want)
		}
		if got := h.needless(); !slices.EqualFunc(got, c.needless, strings.Contains) {
			t.Errorf("%s: needless exceptions %q, want %q", c.name, got, c.needless)
		}
	}
}

func TestCompatibilityExceptionNeedsAReason(t *testing.T) {
	for _, line := range []string{"flags\t--lost", "flags\t--lost\t", "flags --lost why"} {
		files := map[string]string{"interfaces/flags.txt": "releases\t1_a\na..\t--lost\n", "released/1_a/lost.txt": "", "corrections.txt": line}
		_, err := read(tree(t, files), "flags")
		if err == nil || !strings.Contains(err.Error(), "corrections.txt:1: want a kind, a name and a reason") {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestRecordedSampleFileIsNeverOverwritten(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "1")
	if err := writeSample(dir, "result.json", []byte("{}")); err != nil {
		t.Fatal(err)
	}
	if err := writeSample(dir, "result.json", nil); err == nil || !strings.Contains(err.Error(), "never rewritten") {
		t.Errorf("written again: %v", err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "result.json")); err != nil || string(text) != "{}" {
		t.Errorf("%q, %v", text, err)
	}
}

func TestJSONComparisonReportsFirstLostValue(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{`{"a": 1, "b": [{"c": "x"}], "d": null}`, `{"a": 1, "b": [{"c": "x", "e": 2}]}`, ""},
		{`{"a": 1}`, `{"a": 2}`, "$.a is lost or changed"},
		{`{"b": [{"c": "x"}]}`, `{"b": [{}]}`, "$.b[0].c is lost or changed"},
		{`{"b": [1, 2]}`, `{"b": [1]}`, "$.b is lost or changed"},
		{`{"b": [1]}`, `{"b": {}}`, "$.b is lost or changed"},
	} {
		got := ""
		if err := CheckJSONPreserved([]byte(c.before), []byte(c.after)); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s, then %s: %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
