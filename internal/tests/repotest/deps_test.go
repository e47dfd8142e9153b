package repotest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// goList runs go list and returns what it printed.
func goList(t *testing.T, args ...string) []byte {
	t.Helper()
	var stderr strings.Builder
	// With other compiler flags than those of make, -export would compile everything again.
	cmd := exec.CommandContext(t.Context(), "tools/compile.sh", append([]string{"list"}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	return out
}

// listModule returns the packages of this module.
func listModule(t *testing.T) []listed {
	t.Helper()
	dec := json.NewDecoder(bytes.NewReader(goList(t, "-json=ImportPath,Imports,TestImports,XTestImports", "./...")))
	var all []listed
	for {
		var p listed
		switch err := dec.Decode(&p); err {
		case nil:
			all = append(all, p)
		case io.EOF:
			return all
		default:
			t.Fatal(err)
		}
	}
}

func TestImportsFollowLayerRules(t *testing.T) {
	for _, violation := range violations(readFolderOrder(t), listModule(t)) {
		t.Error(violation)
	}
}

// A module that we import ourselves must not be marked as indirect.
func TestImportedModulesAreNotMarkedIndirect(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	imported := map[string]bool{}
	for _, p := range listModule(t) {
		for _, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			imported[path] = true
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^\t(\S+) \S+ // indirect$`).FindAllSubmatch(text, -1) {
		for path := range imported {
			if path == string(m[1]) || strings.HasPrefix(path, string(m[1])+"/") {
				t.Errorf("%s is marked as indirect in go.mod, and %s is imported", m[1], path)
			}
		}
	}
}

// etcd's server is 20 MB of code that only tests run. The product may contain
// only the parts that etcdutl needs to restore a backup.
func TestProductDoesNotLinkEtcdServer(t *testing.T) {
	needed := map[string]bool{}
	for path := range strings.Lines(string(goList(t, "-deps", "go.etcd.io/etcd/etcdutl/v3/snapshot"))) {
		needed[path] = true
	}
	args := []string{"-deps"}
	for _, p := range listModule(t) {
		if name, _ := short(p.ImportPath); !isForTests(name) {
			args = append(args, p.ImportPath)
		}
	}
	for path := range strings.Lines(string(goList(t, args...))) {
		if within(strings.TrimSpace(path), "go.etcd.io/etcd/server") && !needed[path] {
			t.Errorf("the product depends on %s", path)
		}
	}
}

// Only the operator needs client-go, which is as large as the rest of the exporter.
func TestExporterDoesNotLinkKubernetesLibraries(t *testing.T) {
	for path := range strings.Lines(string(goList(t, "-deps", "./cmd/etcd-monitor"))) {
		for _, library := range []string{"k8s.io/client-go", "k8s.io/apimachinery", "k8s.io/api", module + "/api", module + "/internal/run/operator"} {
			if within(strings.TrimSpace(path), library) {
				t.Errorf("the exporter depends on %s", path)
			}
		}
	}
}

// The metadata service is opt-in, but the SDK of AWS asks it whenever it finds no other keys. It
// cannot do so without its client for that service.
func TestBinariesDoNotLinkAWSMetadataClient(t *testing.T) {
	for path := range strings.Lines(string(goList(t, "-deps", "./cmd/..."))) {
		if within(strings.TrimSpace(path), "github.com/aws/aws-sdk-go-v2/feature/ec2/imds") {
			t.Errorf("the product depends on %s", path)
		}
	}
}

// A rule about a package that has been moved or deleted would silently stop working.
func TestImportRulesNameOnlyExistingPackages(t *testing.T) {
	var existing []string
	for _, p := range listModule(t) {
		name, _ := short(p.ImportPath)
		existing = append(existing, name)
	}

	named := slices.Clone(pure)
	for _, o := range owners {
		named = append(named, strings.Fields(o.packages)...)
	}
	for _, f := range forbidden {
		named = append(named, f.from, f.to)
	}
	for _, name := range named {
		if !slices.Contains(existing, name) {
			t.Errorf("imports_test.go names %s, which does not exist", name)
		}
	}

	for _, folder := range slices.Concat(readFolderOrder(t)...) {
		if !slices.ContainsFunc(existing, func(name string) bool { return folderOf(name) == folder }) {
			t.Errorf("%s shows the folder %s, which does not exist", pictureFile, folder)
		}
	}
}

// generated are directories that builds, tools and git fill.
var generated = []string{".git", ".cache", ".build", ".tarballs", ".release", "bin", "node_modules"}

// walk visits the files and directories of the repository. It does not ask git
// for a list, because go test then would not notice that a file was added or
// changed, and would return a cached result.
func walk(t *testing.T, visit func(path string, d fs.DirEntry)) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			if errors.Is(err, fs.ErrNotExist) {
				return nil // deleted by another process
			}
			return err
		}
		if d.IsDir() && slices.Contains(generated, d.Name()) {
			return filepath.SkipDir
		}
		if d.Name() == ".git" {
			return nil // in a second worktree, .git is a file
		}
		visit(path, d)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// oneMachine matches paths that exist on one machine only, or lead out of the
// repository.
var oneMachine = regexp.MustCompile(`\.\./shared|(^|[\s"'=(` + "`" + `])/(work|root|home/[a-z]\w*|Users/\w+)/`)

// mayName reports whether a text may match oneMachine, which takes much longer.
func mayName(text []byte) bool {
	return slices.ContainsFunc([]string{"shared", "work", "root", "home", "Users"}, func(name string) bool {
		return bytes.Contains(text, []byte("/"+name))
	})
}

// largest is the size in bytes above which a file is not searched.
const largest = 1 << 20

func TestFilesContainNoMachineSpecificPaths(t *testing.T) {
	walk(t, func(path string, d fs.DirEntry) {
		info, err := d.Info()
		if err != nil || !info.Mode().IsRegular() || info.Size() > largest {
			return
		}
		text, err := os.ReadFile(path)
		if err != nil || bytes.IndexByte(text, 0) >= 0 || !mayName(text) { // gone, a binary, or clean
			return
		}
		n := 0
		for line := range bytes.Lines(text) {
			n++
			if found := oneMachine.Find(line); found != nil {
				t.Errorf("%s:%d: %q is a path that exists on one machine only", path, n, found)
			}
		}
	})
}

func TestPatternMatchesMachineSpecificPaths(t *testing.T) {
	const slash = "/" // so that the test does not find its own source
	for text, want := range map[string]bool{
		"see .." + slash + "shared/x.md": true, "cd " + slash + "work/main": true, "x=" + slash + "home/me/x": true,
		"HOME=" + slash + "root/.cache": true,
		"https://example.com/work/x":    false, "the rest /rootless/": false, "a/work/b": false,
	} {
		if got := oneMachine.MatchString(text); got != want || want && !mayName([]byte(text)) {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

// promu does not read the Go version from go.mod, and its default is years old.
func TestPromuGoVersionMatchesGoMod(t *testing.T) {
	version := regexp.MustCompile(`(?m)^\s*(?:go|version:) (\d+\.\d+)`)
	found := map[string]string{}
	for _, name := range []string{"go.mod", ".promu.yml"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if m := version.FindSubmatch(text); m != nil {
			found[name] = string(m[1])
		}
	}
	if found["go.mod"] == "" || found["go.mod"] != found[".promu.yml"] {
		t.Errorf("Go versions differ: %v", found)
	}
}
