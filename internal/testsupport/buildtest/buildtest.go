// Package buildtest builds the programs that tests run, using the scripts in tools/. The scripts compile in
// the same way as make, so tests and make share Go's build cache.
package buildtest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Exporter is the import path of etcd-monitor's main package, for use with [Compile] and [Program].
const Exporter = "github.com/etcd-monitor/etcd-monitor/cmd/etcd-monitor"

// exporterEnv names the environment variable that holds the path of a prebuilt exporter. make sets it,
// because linking the exporter again for each test takes seconds.
const exporterEnv = "ETCDTEST_EXPORTER"

// Compile builds the main package pkg and writes the binary to file. On failure, the error includes the
// compiler's output.
func Compile(ctx context.Context, pkg, file string) error {
	if built := os.Getenv(exporterEnv); pkg == Exporter && built != "" {
		// Copy in a subprocess. If this process wrote the file, a child could inherit the open descriptor,
		// and executing the file would fail with ETXTBSY.
		if out, err := exec.CommandContext(ctx, "cp", built, file).CombinedOutput(); err != nil {
			return fmt.Errorf("copy %s: %w\n%s", built, err, out)
		}
		return nil
	}

	_, err := RunScript(ctx, "compile.sh", "-o", file, pkg)
	return err
}

// Program builds a main package in a temporary directory and returns the path of the binary.
func Program(t testing.TB, pkg string) string {
	t.Helper()
	suite.Starts(t, pkg)

	file := filepath.Join(t.TempDir(), filepath.Base(pkg))
	var err error
	if built := os.Getenv(exporterEnv); pkg == Exporter && built != "" {
		err = os.Symlink(built, file)
	} else {
		err = Compile(t.Context(), pkg, file)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// Tool returns the path of a tool that is pinned in tools/, and builds it if necessary.
func Tool(t testing.TB, name string) string {
	t.Helper()
	suite.Starts(t, name)

	if path, ok := toolPaths.Load(name); ok {
		return path.(string)
	}
	path, err := RunScript(t.Context(), "build.sh", name)
	if err != nil {
		t.Fatal(err)
	}
	toolPaths.Store(name, path)
	return path
}

var toolPaths sync.Map // caches tool paths by name; the rule tests request promtool many times

// RunScript runs a script in tools/ and returns its standard output, trimmed of surrounding white space. On
// failure, the error includes the script's standard error.
func RunScript(ctx context.Context, name string, args ...string) (string, error) {
	module, err := goModPath()
	if err != nil {
		return "", fmt.Errorf("go env GOMOD: %w", err)
	}
	scriptMu.Lock()
	defer scriptMu.Unlock()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(filepath.Dir(string(module)), "tools", name)}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("tools/%s %s: %w\n%s", name, strings.Join(args, " "), err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}

var scriptMu sync.Mutex // serialises scripts, so that parallel tests do not repeat a build

var goModPath = sync.OnceValues(func() ([]byte, error) {
	return exec.CommandContext(context.Background(), "go", "env", "GOMOD").Output()
})
