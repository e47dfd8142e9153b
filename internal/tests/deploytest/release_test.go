package deploytest

import (
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const modulePath = "github.com/etcd-monitor/etcd-monitor"

// released returns the one file of make release that matches a pattern.
func released(t *testing.T, pattern string) string {
	t.Helper()
	dir := os.Getenv("ETCD_MONITOR_RELEASE")
	if dir == "" {
		t.Skip("*** NOT TESTED: the files of a release; make test-release builds them, and runs this ***")
	}

	// Nobody reads the log of a green workflow, and the next job publishes these files.
	t.Cleanup(func() {
		if t.Skipped() && os.Getenv("GITHUB_ACTIONS") != "" {
			t.Error("a workflow must not skip a test of the release")
		}
	})

	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s matches %q: %v", pattern, found, err)
	}
	return found[0]
}

func ourVersion(t *testing.T) string { return strings.TrimSpace(string(read(t, "../VERSION"))) }

// runIn runs a command in a directory, with further variables, and returns all of its output.
func runIn(t *testing.T, dir string, env []string, command ...string) string {
	t.Helper()
	cmd := suite.Command(t, command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
	return string(out)
}

// judgesEtcd checks that a program has our version, and that it finds a real cluster healthy.
func judgesEtcd(t *testing.T, program string) {
	t.Helper()
	dir := filepath.Dir(program)
	if got := runIn(t, dir, nil, program, "--version"); !strings.Contains(got, "version "+ourVersion(t)+" ") {
		t.Errorf("--version: %s", got)
	}

	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	if got := runIn(t, dir, nil, program, "diagnose", "--endpoints="+c.Endpoints()[0]); !strings.Contains(got, "default is healthy") {
		t.Errorf("diagnose: %s", got)
	}
}

func TestReleaseChecksumsCoverEveryFile(t *testing.T) {
	list := released(t, "sha256sums.txt")
	files, err := filepath.Glob(filepath.Join(filepath.Dir(list), "*"))
	etcdtest.OK(t, err)

	for _, file := range files {
		line := fmt.Sprintf("%x  %s\n", sha256.Sum256(read(t, file)), filepath.Base(file))
		if file != list && !strings.Contains(string(read(t, list)), line) {
			t.Errorf("the checksums lack %s", line)
		}
	}
}

// The archive works by itself, and has a licence and an entry in the bill of materials for each module that is linked.
func TestReleaseArchiveRunsAndHasLicencesAndSBOM(t *testing.T) {
	name := fmt.Sprintf("etcd-monitor-%s.linux-%s", ourVersion(t), runtime.GOARCH)
	dir := t.TempDir()
	runIn(t, dir, nil, "tar", "-xf", released(t, name+".tar.gz"))
	program := filepath.Join(dir, name, "etcd-monitor")
	judgesEtcd(t, program)

	type component struct{ Name, Version string }
	var bill struct{ Components []component }
	etcdtest.OK(t, json.Unmarshal(read(t, released(t, name+".cdx.json")), &bill))
	info, err := buildinfo.ReadFile(program)
	etcdtest.OK(t, err)

	licenses := runIn(t, filepath.Join(dir, name, "licenses"), nil, "find", ".", "-type", "f")
	for _, m := range info.Deps {
		if !slices.Contains(bill.Components, component{m.Path, m.Version}) {
			t.Errorf("%s %s is not in the bill of materials", m.Path, m.Version)
		}
		if !strings.Contains(licenses, "./"+m.Path+"/") {
			t.Errorf("the licence of %s is missing", m.Path)
		}
	}
}

// A bill of materials names the platform of its program, not that of the machine which built it.
func TestReleaseSBOMsNameTargetPlatform(t *testing.T) {
	bills, err := filepath.Glob(filepath.Join(filepath.Dir(released(t, "sha256sums.txt")), "*.cdx.json"))
	if err != nil || len(bills) == 0 {
		t.Fatalf("%d bills of materials, %v", len(bills), err)
	}

	for _, file := range bills {
		var bill struct {
			Metadata struct{ Component struct{ PURL string } }
		}
		etcdtest.OK(t, json.Unmarshal(read(t, file), &bill))
		purl, err := url.Parse(bill.Metadata.Component.PURL)
		etcdtest.OK(t, err)

		if platform := purl.Query().Get("goos") + "-" + purl.Query().Get("goarch"); !strings.HasSuffix(file, "."+platform+".cdx.json") {
			t.Errorf("%s describes %s", filepath.Base(file), purl)
		}
	}
}

func TestReleaseChartMatchesSource(t *testing.T) {
	dir := t.TempDir()
	runIn(t, dir, nil, "tar", "-xf", released(t, "etcd-monitor-"+ourVersion(t)+".tgz"))

	// These lines name whoever publishes the chart, which TestForkReleaseRefersToItsOwnImage checks.
	const addresses = `--ignore-matching-lines=^home: \|^sources: \|^  repository: \|eq $repository `
	runIn(t, ".", nil, "diff", "--recursive", "--exclude=.helmignore", addresses, "helm/etcd-monitor", filepath.Join(dir, "etcd-monitor"))
}

// TestReleaseWorksWithGoInstall installs the last commit as a tagged module, from a clone that stands in for GitHub.
func TestReleaseWorksWithGoInstall(t *testing.T) {
	released(t, "sha256sums.txt")
	dir, tag := t.TempDir(), "v"+ourVersion(t)
	origin := filepath.Join(dir, "origin")
	runIn(t, "..", nil, "git", "clone", "--quiet", ".", origin)
	runIn(t, origin, nil, "git", "tag", "--force", tag)

	// The other modules come from this machine's cache, into one of the test, which a tag that moves cannot spoil.
	cache := strings.TrimSpace(runIn(t, ".", nil, "go", "env", "GOMODCACHE"))
	runIn(t, dir, []string{
		"GOPROXY=file://" + cache + "/cache/download", "GONOPROXY=" + modulePath, "GOSUMDB=off", "GOFLAGS=-modcacherw",
		"GOMODCACHE=" + filepath.Join(dir, "modules"), "GOBIN=" + dir,
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + origin + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + modulePath, "GIT_ALLOW_PROTOCOL=file",
		// With the flags of tools/compile.sh, most packages are in Go's cache.
		"CGO_ENABLED=0",
	}, "go", "install", "-trimpath", "-gcflags=all=-dwarf=false", modulePath+"/cmd/etcd-monitor@"+tag)
	judgesEtcd(t, filepath.Join(dir, "etcd-monitor"))
}
