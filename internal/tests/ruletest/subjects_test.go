package ruletest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// subjectDirs maps each generated rule file to the directory of its subjects.
var subjectDirs = map[string]string{exporterRules: "exporter/", nativeRules: "native/"}

// promtool evaluates every loaded rule at every step, so a file loads only the subjects that it needs. It
// must load all of those, or a test that expects no alert would pass without the rule. It must also list
// their groups, which promtool would otherwise evaluate in a random order.
func TestLoadedSubjectsMatchWhatUnitTestsNeed(t *testing.T) {
	for _, file := range unitTests(t, "*.yml") {
		golden.Check(t, file, withSubjects(t, read(t, file)))
	}
}

var loadedRules = regexp.MustCompile(`(?m)^(rule_files: \[(.*)\]\n)(?:group_eval_order: .*\n)?`)

// withSubjects rewrites rule_files and group_eval_order in a file of tests/.
func withSubjects(t *testing.T, tests string) string {
	t.Helper()
	found := loadedRules.FindStringSubmatch(tests)
	if found == nil {
		t.Fatalf("there is no line rule_files: [...] in the file that begins with %.80q", tests)
	}

	var all []rule
	var subjects []string
	for _, file := range wholeFiles(found[2]) {
		all = append(all, rulesOf(t, file)...)
		subjects = append(subjects, subjectsOf(t, file)...)
	}
	neededGroups := map[string]bool{}
	for _, r := range needed(all, tests) {
		neededGroups[r.group] = true
	}

	var files, groups []string
	for _, subject := range subjects {
		rules := rulesOf(t, subject)
		if !slices.ContainsFunc(rules, func(r rule) bool { return neededGroups[r.group] }) {
			continue
		}
		files = append(files, "../"+subject)
		for _, r := range rules {
			groups = append(groups, r.group)
		}
	}

	head := "rule_files: [" + strings.Join(files, ", ") + "]\n" +
		"group_eval_order: [" + strings.Join(slices.Compact(groups), ", ") + "]\n"
	return strings.Replace(tests, found[0], head, 1)
}

// subjectsOf returns the files from which a rule file is put together, in order.
func subjectsOf(t *testing.T, file string) (subjects []string) {
	t.Helper()
	dir, generated := subjectDirs[file]
	if !generated {
		return []string{file}
	}

	_, list, _ := strings.Cut(read(t, dir+"index.txt"), "\n\n")
	for name := range strings.FieldsSeq(list) {
		subjects = append(subjects, dir+name)
	}
	return subjects
}

// wholeFiles returns the rule files to which the entries of a list rule_files belong.
func wholeFiles(list string) (files []string) {
	for entry := range strings.SplitSeq(list, ", ") {
		file := strings.TrimPrefix(entry, "../")
		for whole, dir := range subjectDirs {
			if strings.HasPrefix(file, dir) {
				file = whole
			}
		}
		files = append(files, file)
	}
	return slices.Compact(files)
}

// withWholeFiles makes a test load the whole rule files in place of their subjects.
func withWholeFiles(tests string) string {
	found := loadedRules.FindStringSubmatch(tests)
	return strings.Replace(tests, found[2], "../"+strings.Join(wholeFiles(found[2]), ", ../"), 1)
}
