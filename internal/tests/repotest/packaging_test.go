package repotest

import (
	"go/version"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Every command of build.ps1 is also a make target.
func TestWindowsBuildCommandsAreMakeTargets(t *testing.T) {
	script := read(t, "build.ps1")
	targets := read(t, "Makefile") + read(t, "deploy/packaging.mk")
	list := regexp.MustCompile(`(?s)\[ValidateSet\((.*?)\)\]`).FindStringSubmatch(script)
	if list == nil {
		t.Fatal("build.ps1 lists no commands")
	}
	commands := regexp.MustCompile(`'([a-z-]+)'`).FindAllStringSubmatch(list[1], -1)
	if len(commands) != 11 {
		t.Errorf("%d commands in build.ps1", len(commands))
	}
	for _, c := range commands {
		if !regexp.MustCompile(`(?m)^ +'` + c[1] + `' \{`).MatchString(script) {
			t.Errorf("build.ps1 does not implement %s", c[1])
		}
		if !regexp.MustCompile(`(?m)^`+c[1]+`:`).MatchString(targets) && !strings.Contains(targets, " "+c[1]+":") {
			t.Errorf("make has no target %s", c[1])
		}
	}
}

// docs/dependencies.md must list every linked module with its version.
func TestLinkedModulesAreListedInDocs(t *testing.T) {
	listed := read(t, "docs/dependencies.md")
	for line := range strings.Lines(string(goList(t, "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}{{end}}{{end}}", "./cmd/..."))) {
		path, version, ok := strings.Cut(strings.TrimSpace(line), " ")
		if ok && !regexp.MustCompile(`(?m)^\| `+regexp.QuoteMeta(path)+`(/\S*)? \| `+regexp.QuoteMeta(version)+` \|`).MatchString(listed) {
			t.Errorf("%s %s is linked but not in docs/dependencies.md: run make licenses", path, version)
		}
	}
}

// Third-party scripts of the page must be listed, too, and have their licence
// next to them and in the release archives.
func TestThirdPartyScriptsAreListedWithLicences(t *testing.T) {
	listed, archives := read(t, "docs/dependencies.md")+read(t, "tools/pinned/licenses/table.md.tmpl"), read(t, "tools/release.sh")
	scripts, err := filepath.Glob("internal/show/api/page/static/*.min.js")
	if err != nil || len(scripts) != 2 {
		t.Fatalf("%v, %v", scripts, err)
	}
	for _, path := range scripts {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		if n := len(regexp.MustCompile(`(?m)\| `+name+`, a script of the page \| [0-9.]+ \| \S+ \|$`).FindAllString(listed, -1)); n != 2 {
			t.Errorf("%s is not in docs/dependencies.md and tools/pinned/licenses/table.md.tmpl", name)
		}
		if read(t, "internal/show/api/page/static/"+name+".LICENSE.txt") == "" || !strings.Contains(archives, "page/static/*.LICENSE.txt") {
			t.Errorf("%s is distributed without its licence", name)
		}
	}
}

// setup-go installs exactly the version in go.mod, and forbids any other toolchain. Some tools need a
// later patch release, so the workflows must ask for the latest one, of the same minor version.
func TestWorkflowsInstallGoNewEnoughForTools(t *testing.T) {
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`)
	ours := minor.FindStringSubmatch(read(t, "go.mod"))[1]
	modules, _ := filepath.Glob("tools/pinned/*/go.mod") // The pattern is valid.
	for _, module := range modules {
		if needed := minor.FindStringSubmatch(read(t, module))[1]; version.Compare("go"+needed, "go"+ours) > 0 {
			t.Errorf("%s needs Go %s, and the workflows install %s", module, needed, ours)
		}
	}

	for _, name := range workflows {
		text := read(t, name)
		if uses, latest := strings.Count(text, "actions/setup-go@"), strings.Count(text, `go-version: "`+ours+"\"\n          check-latest: true"); uses == 0 || latest != uses {
			t.Errorf("%s: %d of %d jobs install the latest Go %s", name, latest, uses, ours)
		}
	}
}

var workflows = []string{".github/workflows/ci.yml", ".github/workflows/release.yml", ".github/workflows/scheduled.yml"}

// targetsNeedingRoot matches the make targets whose tests create namespaces or mount file systems.
// Without root they skip those tests.
var targetsNeedingRoot = regexp.MustCompile(` (drills|soak|test-kubernetes|test-wine)( |$)`)

// The workflows cannot run here, so a mistake in them would show only on GitHub.
func TestWorkflowsCallRealTargetsAndPinActions(t *testing.T) {
	targets := read(t, "Makefile") + read(t, "deploy/packaging.mk")
	for _, name := range workflows {
		for _, step := range regexp.MustCompile(`(?m)^[ -]*run: (.*)$`).FindAllStringSubmatch(read(t, name), -1) {
			command, asRoot := strings.CutPrefix(step[1], "tools/as-root.sh ")
			isCI := command == ".ci/run ${{ matrix.part }}"
			needsRoot := isCI || targetsNeedingRoot.MatchString(command)
			if needsRoot && !asRoot {
				t.Errorf("%s: %q has tests that need root", name, command)
			}

			called, isMake := strings.CutPrefix(command, "make ")
			for target := range strings.FieldsSeq(called) {
				if isMake && !strings.Contains(targets, "\n"+target+":") {
					t.Errorf("%s: make has no target %s", name, target)
				}
			}
		}
		for _, step := range regexp.MustCompile(`(?m)^[ -]*uses: (\S+)`).FindAllStringSubmatch(read(t, name), -1) {
			if !regexp.MustCompile(`@[0-9a-f]{40}$`).MatchString(step[1]) {
				t.Errorf("%s: %s is not pinned to a commit", name, step[1])
			}
		}
	}
}
