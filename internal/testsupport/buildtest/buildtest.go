// Package buildtest builds the programs that tests run, with the scripts in tools/. They
// compile as make does, so a test finds in Go's cache what make has compiled.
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

// Exporter is the package of etcd-monitor, for [Compile] and [Program].
const Exporter = "github.com/etcd-monitor/etcd-monitor/cmd/etcd-monitor"

// exporterEnv is the environment variable with the path of an exporter that is built already.
// make sets it, because linking one for each test takes seconds.
const exporterEnv = "ETCDTEST_EXPORTER"

// Compile builds a main package into the file. An error has the compiler's output.
func Compile(ctx context.Context, pkg, file string) error {
	if built := os.Getenv(exporterEnv); pkg == Exporter && built != "" {
		// If we wrote the copy ourselves, a child could inherit the open file, and nobody could execute it.
		if out, err := exec.CommandContext(ctx, "cp", built, file).CombinedOutput(); err != nil {
			return fmt.Errorf("copy %s: %w\n%s", built, err, out)
		}
		return nil
	}

	_, err := Script(ctx, "compile.sh", "-o", file, pkg)
	return err
}

// Program builds a main package into a directory of the test, and returns the file.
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

	if path, ok := tools.Load(name); ok {
		return path.(string)
	}
	path, err := Script(t.Context(), "build.sh", name)
	if err != nil {
		t.Fatal(err)
	}
	tools.Store(name, path)
	return path
}

var tools sync.Map // paths by name: the tests of the rules ask for promtool again and again

// Script runs a script in tools/ and returns what it printed, without the final line break.
// An error has the script's standard error.
func Script(ctx context.Context, name string, args ...string) (string, error) {
	module, err := goMod()
	if err != nil {
		return "", fmt.Errorf("go env GOMOD: %w", err)
	}
	running.Lock()
	defer running.Unlock()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(filepath.Dir(string(module)), "tools", name)}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("tools/%s %s: %w\n%s", name, strings.Join(args, " "), err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}

var running sync.Mutex // held while a script runs: parallel tests would all build the same

var goMod = sync.OnceValues(func() ([]byte, error) {
	return exec.CommandContext(context.Background(), "go", "env", "GOMOD").Output()
})
