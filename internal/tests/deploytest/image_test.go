//go:build unix

package deploytest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// instructionsOf returns the arguments of a Dockerfile's instructions whose names match a pattern.
func instructionsOf(t *testing.T, file, pattern string) (all []string) {
	t.Helper()
	text := strings.ReplaceAll(string(read(t, file)), "\\\n", "")
	for _, m := range regexp.MustCompile(`(?m)^(?:`+pattern+`) (.*)`).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}

	if len(all) == 0 {
		t.Fatalf("%s has no %s", file, pattern)
	}
	return all
}

func TestImageBuildsFromSources(t *testing.T) {
	suite.Integration(t)
	steps := instructionsOf(t, "../Dockerfile", "RUN")
	for arch, want := range map[string]string{"": "arm64", "s390x": "s390x"} {
		s := newSourceTree(t)
		s.must(t, "export OS=linux ARCH="+arch+"; "+steps[len(steps)-1])
		s.must(t, "cat .build/programs/etcd-monitor", "for linux/"+want)

		for _, line := range instructionsOf(t, "../Dockerfile", "COPY --from=build") {
			s.readableByAll(t, strings.NewReplacer("/src/", "", "${OS}", "linux").Replace(strings.Fields(line)[0]))
		}
	}
}

func TestDockerignoreKeepsAllBuildInputs(t *testing.T) {
	suite.Integration(t)
	needed := strings.Fields(runIn(t, "..", nil, "sed", "-n", "s/^include //p", "Makefile"))
	for name := range strings.FieldsSeq(runIn(t, "..", nil, "go", "list", "-buildvcs=false", "-deps", "./cmd/...")) {
		if dir, ours := strings.CutPrefix(name, modulePath+"/"); ours {
			needed = append(needed, dir)
		}
	}

	patterns := strings.Split(string(read(t, "../.dockerignore")), "\n")
	for _, path := range needed {
		if !slices.ContainsFunc(patterns, func(p string) bool { return strings.HasPrefix("!"+path+"/", p+"/") }) {
			t.Errorf(".dockerignore leaves out %s", path)
		}
	}
}

func TestSourceAndReleaseDockerfilesMatch(t *testing.T) {
	const kinds = "FROM|LABEL|COPY|ENV|USER|EXPOSE|ENTRYPOINT|CMD"
	compiled := strings.Join(instructionsOf(t, "../Dockerfile", kinds), "\n")
	packed := strings.Join(instructionsOf(t, "release.Dockerfile", kinds), "\n")

	asPacked := strings.NewReplacer("--from=build /src/.build/", "", "programs/", "${OS}-${ARCH}/")
	if !strings.HasSuffix(asPacked.Replace(compiled), packed) {
		t.Errorf("the last stage of\n%s\ndiffers from\n%s", compiled, packed)
	}

	ourGo := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(string(read(t, "../go.mod")))[1]
	if !strings.Contains(compiled, "/golang:"+ourGo+"-") {
		t.Errorf("the Dockerfile does not compile with Go %s", ourGo)
	}
}

func TestMakeDevBuildsImageAndRunsCompose(t *testing.T) {
	suite.Integration(t)
	s := newMacSourceTree(t)
	s.must(t, "make -s dev IMAGE=mine", "-f deploy/release.Dockerfile --platform linux/arm64", "called for mine: docker compose")

	for _, line := range instructionsOf(t, "release.Dockerfile", "COPY") {
		s.readableByAll(t, ".build/"+strings.NewReplacer("${OS}", "linux", "${ARCH}", "arm64").Replace(strings.Fields(line)[0]))
	}
	for _, mount := range regexp.MustCompile(`- (\.[^:]+):`).FindAllStringSubmatch(string(read(t, "compose.yaml")), -1) {
		s.readableByAll(t, filepath.Join("deploy", mount[1]))
	}
}

func TestMakeCrossbuildFailsOnCompileError(t *testing.T) {
	suite.Integration(t)
	out, err := newSourceTree(t).try(t, "BROKEN_PACKAGE=./cmd/etcd-monitor make crossbuild")
	if err == nil {
		t.Errorf("make succeeds although the compiler fails: %s", out)
	}
}
