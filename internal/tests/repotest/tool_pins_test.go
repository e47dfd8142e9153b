package repotest

import (
	"regexp"
	"testing"
)

// alignedTools are the modules in tools/pinned that .ci/run builds with our versions of shared libraries.
// The older etcd and Alertmanager keep their own, because they stand for what users run.
// actionlint does not compile with our YAML library.
var alignedTools = []string{"alertmanager", "kubernetes", "lint", "prometheus", "pushgateway", "versitygw"}

// A control plane compiles only with the libraries of its own release, which can be older than the newest client's.
var kubernetesLibrary = regexp.MustCompile(`^(sigs\.)?k8s\.io/`)

// Go compiles a package again if its version differs, or that of a package which it imports.
func TestToolsPinSameModuleVersionsAsGoMod(t *testing.T) {
	ours := requirements(t, "go.mod")

	for _, tool := range alignedTools {
		file := "tools/pinned/" + tool + "/go.mod"
		for path, theirs := range requirements(t, file) {
			if tool == "kubernetes" && kubernetesLibrary.MatchString(path) {
				continue
			}
			if version, shared := ours[path]; shared && version != theirs {
				t.Errorf("%s is %s in go.mod and %s in %s, so it is compiled twice: raise the lower one", path, version, theirs, file)
			}
		}
	}
}

var requirement = regexp.MustCompile(`(?m)^(?:\t|require )(\S+) (v\S+)`)

// requirements returns the versions in a go.mod file by the paths of their modules.
func requirements(t *testing.T, file string) map[string]string {
	t.Helper()
	versions := map[string]string{}
	for _, match := range requirement.FindAllStringSubmatch(read(t, file), -1) {
		versions[match[1]] = match[2]
	}
	if len(versions) == 0 {
		t.Fatalf("%s requires nothing", file)
	}
	return versions
}
