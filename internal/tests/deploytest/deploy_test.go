package deploytest

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// testdata is the path from the deploy directory to this package's test data.
const testdata = "../internal/tests/deploytest/testdata/"

func TestMain(m *testing.M) {
	// This comes first, because a test binary that is started as an etcd member must not change directory again.
	etcdtest.Main()

	if err := changeDirectory("../../../deploy"); err != nil {
		panic(err)
	}
	os.Exit(withScratch(m))
}

// changeDirectory also updates PWD. Without it, a program in another mount namespace cannot
// find the path of its working directory.
func changeDirectory(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}

	if err := os.Chdir(dir); err != nil {
		return err
	}
	return os.Setenv("PWD", dir)
}

// scratch is a directory that all tests share.
var scratch string

func withScratch(m *testing.M) int {
	var err error
	if scratch, err = os.MkdirTemp("", "etcd-monitor-deploy"); err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	return m.Run()
}

// absolute returns the path to use when opening a file. The go test cache does not know that TestMain has changed
// directory, so it would miss changes to a file that is opened by a relative path.
func absolute(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(name)
	etcdtest.OK(t, err)
	return path
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(absolute(t, file))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// object is a Kubernetes object, or a part of one.
type object = map[string]any

// in returns the value at a path of keys; numbers are list indexes.
func in[T any](t *testing.T, o object, path ...any) T {
	t.Helper()
	var at any = o
	for _, step := range path {
		switch step := step.(type) {
		case string:
			if m, ok := at.(object); ok {
				at = m[step]
			} else {
				at = nil
			}
		case int:
			if l, ok := at.([]any); ok && step < len(l) {
				at = l[step]
			} else {
				at = nil
			}
		}
	}
	value, ok := at.(T)
	if !ok {
		t.Fatalf("%s: %v is %T", o["kind"], path, at)
	}
	return value
}

// documents returns the objects of a manifest.
func documents(t *testing.T, text []byte) (all []object) {
	t.Helper()
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var o object
		switch err := d.Decode(&o); {
		case errors.Is(err, io.EOF):
			return all
		case err != nil:
			t.Fatal(err)
		case o != nil:
			all = append(all, o)
		}
	}
}

// objects returns the last object of each kind in a manifest.
func objects(t *testing.T, text []byte) map[string]object {
	t.Helper()
	all := map[string]object{}
	for _, o := range documents(t, text) {
		all[in[string](t, o, "kind")] = o
	}
	return all
}

// groupsIn returns the rule groups of all PrometheusRules among some objects.
func groupsIn(t *testing.T, all []object) (groups []any) {
	t.Helper()
	for _, o := range ofKind(all, "PrometheusRule") {
		groups = append(groups, in[[]any](t, o, "spec", "groups")...)
	}
	return groups
}

// sameGroups compares rule groups in any order.
func sameGroups(t *testing.T, got, want []any) {
	t.Helper()
	if len(got) != len(want) {
		t.Errorf("%d groups, want %d", len(got), len(want))
	}
	for _, group := range want {
		if !slices.ContainsFunc(got, func(other any) bool { return reflect.DeepEqual(group, other) }) {
			t.Errorf("the group %s is missing or differs", group.(object)["name"])
		}
	}
}

const chart = "helm/etcd-monitor"

// A chart cannot read files outside its directory, so it contains copies.
func TestChartCopiesMatchBundledFiles(t *testing.T) {
	kept := map[string]bool{ // its own
		"presets.yaml": true, "crds/etcd.clay.io_etcdclusters.yaml": true, "crds/etcd.clay.io_etcdinspections.yaml": true,
	}
	for name, text := range forms(t) {
		kept[name] = true
		golden.Check(t, filepath.Join(chart, "files", name), text)
	}

	files := absolute(t, filepath.Join(chart, "files"))
	err := filepath.WalkDir(files, func(path string, d os.DirEntry, err error) error {
		if name, _ := filepath.Rel(files, path); err == nil && !d.IsDir() && !kept[name] {
			t.Errorf("%s has no original", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The chart installs the version of this repository.
func TestChartVersion(t *testing.T) {
	version := strings.TrimSpace(string(read(t, "../VERSION")))
	var o object
	if err := yaml.Unmarshal(read(t, chart+"/Chart.yaml"), &o); err != nil {
		t.Fatal(err)
	}
	if o["version"] != version || o["appVersion"] != version {
		t.Errorf("the chart has version %v and appVersion %v, not %s", o["version"], o["appVersion"], version)
	}
	for preset := range presets {
		if !strings.Contains(string(read(t, "kubernetes/"+preset+".yaml")), "/etcd-monitor:"+version+"\n") {
			t.Errorf("%s.yaml does not run %s", preset, version)
		}
	}
}
