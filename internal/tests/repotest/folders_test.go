package repotest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// folders, lowest first, as in the picture of CONTRIBUTING.md. A package may import its own folder and those of
// earlier rows. The layers of imports_test.go order the packages more finely.
var folders = [][]string{
	{"base", "docs", "api"},
	{"cluster", "config"},
	{"host", "pushgateway", "alerting"},
	{"collect"},
	{"judge"},
	{"keep"},
	{"fleet", "cli"},
	{"collector", "benchmark", "rules", "dashboards"},
	{"change", "promcheck", "diskbench", "httpserver"},
	{"show"},
	{"run"},
	{"cmd"},
}

// inputAndOutput are the packages of the standard library that judge must do without.
var inputAndOutput = []string{"os", "os/exec", "net/http", "syscall", "database/sql"}

// folderOf returns the first directory of a package, or the one below internal.
func folderOf(name string) string {
	folder, _, _ := strings.Cut(strings.TrimPrefix(name, "internal/"), "/")
	return folder
}

func rowOf(folder string) int {
	return slices.IndexFunc(folders, func(row []string) bool { return slices.Contains(row, folder) })
}

// checkFolders checks whether the package name may import path outside its tests.
func checkFolders(name, path string) []string {
	from := folderOf(name)
	if from == "judge" && slices.Contains(inputAndOutput, path) {
		return []string{fmt.Sprintf("%s imports %s, but judge does no I/O", name, path)}
	}

	imported, ours := short(path)
	to := folderOf(imported)
	switch {
	case !ours, from == to, slices.Contains([]string{"testsupport", "tools"}, from), to == "testsupport":
		return nil // The layers deal with these.
	case rowOf(from) < 0:
		return []string{fmt.Sprintf("the folder %s is missing in folders_test.go", from)}
	case rowOf(to) >= rowOf(from):
		return []string{fmt.Sprintf("%s imports %s, but the folder %s is not below %s", name, imported, to, from)}
	}
	return nil
}

func TestLayerCheckRejectsUpwardImports(t *testing.T) {
	for _, test := range []struct{ name, path, want string }{
		{name: "internal/show/api", path: module + "/internal/change/ops"},
		{name: "internal/show/api", path: module + "/internal/show/api/page"},
		{name: "internal/change/ctl", path: module + "/internal/show/alert", want: "show is not below change"},
		{name: "internal/fleet", path: module + "/internal/cli", want: "cli is not below fleet"},
		{name: "internal/judge/check", path: "net/http", want: "no I/O"},
		{name: "internal/utils", path: module + "/internal/cluster", want: "utils is missing"},
	} {
		got := strings.Join(checkFolders(test.name, test.path), "")
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s imports %s: %q, want %q", test.name, test.path, got, test.want)
		}
	}
}

var rowOfPicture = regexp.MustCompile(`(?m)^[│↓] (\w+(?:, \w+)*)  `)

func TestContributingDiagramMatchesFolderLayers(t *testing.T) {
	var drawn [][]string
	for _, row := range rowOfPicture.FindAllStringSubmatch(documents(t)["CONTRIBUTING.md"], -1) {
		drawn = append(drawn, strings.Split(row[1], ", "))
	}

	slices.Reverse(drawn)
	if !slices.EqualFunc(drawn, folders, slices.Equal) {
		t.Errorf("CONTRIBUTING.md shows the folders %v, want %v", drawn, folders)
	}
}
