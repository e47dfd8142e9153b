//go:build linux && wine

// Only make test-wine builds this file, and runs it through tools/wine.sh. A tier would not do, because
// ETCDTEST_TIER=all would then need Wine and compile everything once more.

package deploytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// TestWineRunsWindowsBinaryAgainstRealEtcd runs the program for Windows against real etcd.
func TestWineRunsWindowsBinaryAgainstRealEtcd(t *testing.T) {
	suite.Alone(t)
	program := filepath.Join(t.TempDir(), "etcd-monitor.exe")
	compileForWine(t, "./cmd/etcd-monitor/wine.go", "main", "-o", program)

	for name, check := range map[string]func(desktop, *testing.T){
		"serve":     desktop.checkServe,
		"benchmark": desktop.checkBenchmark,
		"snapshot":  desktop.checkSnapshot,
		"census":    desktop.checkCensus,
		"undelete":  desktop.checkUndelete,
		"render":    desktop.checkRender,
	} {
		t.Run(name, func(t *testing.T) {
			check(desktop{program: program, dir: t.TempDir()}, t)
		})
	}
}

// TestWineRunsWindowsUnitTests runs the tests that build.ps1 runs on Windows.
func TestWineRunsWindowsUnitTests(t *testing.T) {
	suite.Alone(t)
	for _, dir := range windowsPackages(t) {
		t.Run(filepath.Clean(dir), func(t *testing.T) { testInWine(t, dir) })
	}
}

// TestWineRunsBackupAndProcessTests tests the code for Windows in packages that build.ps1 leaves out.
func TestWineRunsBackupAndProcessTests(t *testing.T) {
	suite.Alone(t)

	// The tests that are left out need symbolic links or an fstab.
	testInWine(t, "./internal/keep/backup", "-test.skip="+suite.Pattern("TestScanGivesReasonForEachExcludedFile", "TestDirectoryListMatchesPathsAndPatterns", "TestScanReportsMissingMount"))
	testInWine(t, "./internal/change/ops", "-test.run="+suite.Pattern("TestExitedProcessIsNotReportedAsRunning"))
}

func testInWine(t *testing.T, dir string, flags ...string) {
	t.Helper()
	program := filepath.Join(t.TempDir(), "test.exe")
	compileForWine(t, dir+"/wine_test.go", filepath.Base(dir)+"_test", "test", "-c", "-vet=off", "-o", program)

	tests := desktop{program: program, dir: filepath.Join("..", dir)}
	tests.succeeds(t, append(flags, "-test.short")...)
}

// olderRemoval makes os.RemoveAll use the call that it uses on older file systems. Wine 8 lacks the newer
// one, so every t.TempDir would fail its test, and leftover files would prove nothing.
const olderRemoval = `package %s

import _ "unsafe"

//go:linkname olderRemoval internal/syscall/windows.TestDeleteatFallback
var olderRemoval bool

func init() { olderRemoval = true }
`

// compileForWine compiles the package of a file that does not exist, as if olderRemoval were in it.
func compileForWine(t *testing.T, file, packageName string, args ...string) {
	t.Helper()
	source := filepath.Join(t.TempDir(), "wine.go")
	etcdtest.OK(t, os.WriteFile(source, fmt.Appendf(nil, olderRemoval, packageName), 0o600))

	overlay := filepath.Join(t.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]map[string]string{"Replace": {file: source}})
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(overlay, text, 0o600))

	flags := []string{"-overlay", overlay, "-ldflags", "-s -w -checklinkname=0", "./" + filepath.Dir(file)}
	runIn(t, "..", []string{"GOOS=windows", "GOPROXY=off"}, slices.Concat([]string{"tools/compile.sh"}, args, flags)...)
}

// desktop is a program for Windows, and the directory in which it runs.
type desktop struct{ program, dir string }

func (d desktop) checkServe(t *testing.T) {
	cluster := etcdtest.New(t, etcdtest.Options{Members: 3})
	address := freeport.For(t)
	serve := d.command(t, "serve", endpointsFlag(cluster), "--web.listen-address="+address, `--storage.path=My Data\history.db`)
	serve.Stdout, serve.Stderr = t.Output(), t.Output()
	etcdtest.OK(t, serve.Start())
	t.Cleanup(func() { _ = serve.Wait() })

	const quorum = `etcd_monitor_cluster_has_quorum{cluster="default"} `
	lost := cluster.Member(2)
	up := fmt.Sprintf(`etcd_monitor_member_up{cluster="default",member=%q} `, lost.Name())
	awaitSample(t, time.Minute, address, quorum+"1")
	awaitSample(t, time.Minute, address, up+"1")

	etcdtest.OK(t, lost.Kill())
	awaitSample(t, time.Minute, address, up+"0")
	awaitSample(t, time.Minute, address, quorum+"1")

	etcdtest.OK(t, cluster.Member(1).Kill())
	awaitSample(t, time.Minute, address, quorum+"0")

	// Wine turns this signal into Ctrl-C.
	etcdtest.OK(t, serve.Process.Signal(os.Interrupt))
	etcdtest.OK(t, serve.Wait())
	includes(t, d.succeeds(t, "export", `--storage.path=My Data\history.db`), lost.Name())
}

func (d desktop) checkBenchmark(t *testing.T) {
	var pushes atomic.Int32
	gateway := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil && bytes.Contains(body, []byte("benchmark_")) {
			pushes.Add(1)
		}
	}))
	defer gateway.Close()
	endpoints := endpointsFlag(etcdtest.New(t, etcdtest.Options{Members: 1}))

	// The second report replaces the first.
	for range 2 {
		d.succeeds(t, "benchmark", "mixed", endpoints, "--ops=200", "--cluster.name=east", "--output=report.json", "--pushgateway.url="+gateway.URL)
	}
	if n := pushes.Load(); n < 2 {
		t.Errorf("two benchmarks have pushed %d results", n)
	}
	d.holds(t, ".", `report\.json`)
}

func (d desktop) checkSnapshot(t *testing.T) {
	endpoints := d.startEtcd(t)

	// A process that was killed has left these behind.
	etcdtest.OK(t, os.WriteFile(filepath.Join(d.dir, ".daily.db.1.part"), nil, 0o600))
	etcdtest.OK(t, os.MkdirAll(filepath.Join(d.dir, ".restore-test.1.part", "data"), 0o700))

	for range 2 {
		d.succeeds(t, "ctl", endpoints, "snapshot", "save", "daily.db")
	}
	d.succeeds(t, "ctl", "snapshot", "check", "daily.db")
	d.holds(t, ".", `daily\.db daily\.db\.json`)

	for range 2 {
		d.succeeds(t, "ctl", endpoints, "snapshot", "save", `My Backups\`, "--keep=1")
	}
	d.holds(t, "My Backups", `\S+\.db \S+\.db\.json`)
}

func (d desktop) checkCensus(t *testing.T) {
	endpoints := d.startEtcd(t)

	includes(t, d.succeeds(t, "ctl", endpoints, "census", "--work-dir=."), "/fruit/")
	d.holds(t, ".", "")
}

func (d desktop) checkUndelete(t *testing.T) {
	endpoints := d.startEtcd(t)
	d.succeeds(t, "ctl", endpoints, "del", "/fruit/best")

	d.succeeds(t, "ctl", endpoints, "undelete", "/fruit/best", "--yes", "--work-dir=.")
	includes(t, d.succeeds(t, "ctl", endpoints, "get", "/fruit/best"), "plum")
	d.holds(t, ".", "")
}

func (d desktop) checkRender(t *testing.T) {
	// The second run replaces the files of the first.
	for range 2 {
		d.succeeds(t, "render", "all", "--out=site")
	}
	d.holds(t, "site", ".+")
}

// startEtcd starts a cluster that has the key /fruit/best, and returns the flag that leads to it.
func (d desktop) startEtcd(t *testing.T) string {
	t.Helper()
	endpoints := endpointsFlag(etcdtest.New(t, etcdtest.Options{Members: 1}))
	d.succeeds(t, "ctl", endpoints, "put", "/fruit/best", "plum")
	return endpoints
}

func (d desktop) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := suite.Command(t, os.Getenv("WINE"), append([]string{d.program}, args...)...)
	cmd.Dir = d.dir
	cmd.Env = append(local.Environ(os.Environ()), suite.TierVariable+"=")
	return cmd
}

func (d desktop) succeeds(t *testing.T, args ...string) string {
	t.Helper()
	out, err := d.command(t, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// holds checks that the names in a directory, joined by spaces, match a regular expression.
func (d desktop) holds(t *testing.T, dir, want string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(d.dir, dir))
	etcdtest.OK(t, err)

	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if !regexp.MustCompile("^" + want + "$").MatchString(strings.Join(names, " ")) {
		t.Errorf("%s holds %q, want %#q", dir, names, want)
	}
}

func endpointsFlag(cluster *etcdtest.Cluster) string {
	return "--endpoints=" + strings.Join(cluster.Endpoints(), ",")
}
