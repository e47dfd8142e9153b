package ruletest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// subjectDirs maps each generated rule file to the directory of its subjects.
var subjectDirs = map[string]string{exporterRules: "exporter/", nativeRules: "native/"}

// promtool evaluates the groups that a file does not list in a random order.
func TestUnitTestsListTheGroupsInOrder(t *testing.T) {
	for _, file := range unitTests(t, "*.yml") {
		golden.Check(t, file, withGroupOrder(t, read(t, file)))
	}
}

var loadedRules = regexp.MustCompile(`(?m)^(rule_files: \[(.*)\]\n)(?:group_eval_order: .*\n)?`)

// withGroupOrder rewrites group_eval_order in a file of tests/.
func withGroupOrder(t *testing.T, tests string) string {
	t.Helper()
	found := loadedRules.FindStringSubmatch(tests)
	if found == nil {
		t.Fatalf("there is no line rule_files: [...] in the file that begins with %.80q", tests)
	}

	loaded := map[string][]rule{}
	for entry := range strings.SplitSeq(found[2], ", ") {
		file := strings.TrimPrefix(entry, "../")
		loaded[file] = rulesOf(t, file)
	}
	return strings.Replace(tests, found[0], found[1]+groupOrder(loaded), 1)
}

// subjectsOf returns the files from which a rule file is put together, in order.
func subjectsOf(t *testing.T, file string) (subjects []string) {
	t.Helper()
	dir := subjectDirs[file]
	_, list, _ := strings.Cut(read(t, dir+"index.txt"), "\n\n")
	for name := range strings.FieldsSeq(list) {
		subjects = append(subjects, dir+name)
	}
	return subjects
}
