//go:build linux && powershell

// Only make test-powershell builds this file. A tier would not do, because ETCDTEST_TIER=all would then need
// PowerShell and run the project's tests twice more.

package deploytest

import (
	"archive/zip"
	"bytes"
	"debug/buildinfo"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// TestPowerShellBuildScriptWorksInCheckout runs build.ps1 in a copy of this checkout.
func TestPowerShellBuildScriptWorksInCheckout(t *testing.T) {
	suite.Alone(t)
	p := copyOfCheckout(t)

	t.Run("help", func(t *testing.T) {
		includes(t, p.succeeds(t, "help"), "Builds etcd-monitor", "deps-update", "-Endpoints")
	})

	t.Run("deps", func(t *testing.T) {
		includes(t, p.succeeds(t, "deps"), "all modules verified")
	})

	t.Run("fmt", func(t *testing.T) {
		p.write(t, "collector/untidy.go", "package   collector\n")
		p.succeeds(t, "fmt")
		includes(t, p.read(t, "collector/untidy.go"), "package collector\n")
	})

	t.Run("build", func(t *testing.T) {
		p.succeeds(t, "-Command", "build", "-Platform", "linux", "-Arch", runtime.GOARCH)

		commit := strings.TrimSpace(runIn(t, p.dir, nil, "git", "rev-parse", "HEAD"))
		version := runIn(t, p.dir, nil, "bin/etcd-monitor-linux-"+runtime.GOARCH, "--version")
		includes(t, version, "version "+ourVersion(t), commit, "branch: copy", "Pat_O'Neil@desktop", "20200102-03:04:05")
	})

	t.Run("run", func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Options{Members: 1})
		address := freeport.For(t)
		_, port, err := net.SplitHostPort(address)
		etcdtest.OK(t, err)

		cmd := p.command(t, "run", "-Arch", runtime.GOARCH, "-Endpoints", cluster.Endpoints()[0], "-ApiPort", port)
		cmd.Env = append(cmd.Env, "ETCD_MONITOR_API_HOST=127.0.0.1")
		cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
		etcdtest.OK(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })

		// The script builds the exporter first.
		awaitSample(t, 10*time.Minute, address, `etcd_monitor_cluster_has_quorum{cluster="default"} 1`)
	})

	t.Run("benchmark", func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Options{Members: 1})
		includes(t, p.succeeds(t, "benchmark", "-Arch", runtime.GOARCH, "-Endpoints", cluster.Endpoints()[0]), "mixed", "10000")

		status, err := cluster.Member(0).Status(t.Context())
		etcdtest.OK(t, err)
		if status.Header.Revision < 1000 {
			t.Errorf("etcd is only at revision %d after the benchmark", status.Header.Revision)
		}
	})

	t.Run("slow", func(t *testing.T) {
		if testing.Short() {
			t.Skip("takes many minutes: make test-powershell runs it without SHORT=1")
		}
		p.checkSlowCommands(t)
	})

	t.Run("clean", func(t *testing.T) {
		for _, name := range []string{"bin/old", ".build/old", "coverage.out", "coverage.html"} {
			p.write(t, name, "")
		}

		p.succeeds(t, "clean")
		p.succeeds(t, "clean") // Having nothing to remove is not an error.

		if wrong := runIn(t, p.dir, nil, "git", "ls-files", "--deleted"); wrong != "" {
			t.Errorf("clean removed tracked files:\n%s", wrong)
		}
		if left := runIn(t, p.dir, nil, "git", "ls-files", "--others", "bin", ".build", "coverage.*"); left != "" {
			t.Errorf("clean left files behind:\n%s", left)
		}
	})
}

// TestPowerShellScriptRunsSlowBuildCommands covers the slow commands cheaply, and without a git repository.
func TestPowerShellScriptRunsSlowBuildCommands(t *testing.T) {
	suite.Alone(t)
	smallModule(t).checkSlowCommands(t)
}

// TestPowerShellScriptUpdatesGoModules uses a directory as the module proxy, because the project's own updates would need the internet.
func TestPowerShellScriptUpdatesGoModules(t *testing.T) {
	suite.Alone(t)
	p := smallModule(t)
	p.env = []string{"GOPROXY=file://" + p.dir + "/.proxy", "GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw"}

	const versions = ".proxy/example.com/library/@v/"
	p.write(t, versions+"list", "v1.0.0\nv1.1.0\n")
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		var archive bytes.Buffer
		w := zip.NewWriter(&archive)
		file, err := w.Create("example.com/library@" + version + "/library.go")
		etcdtest.OK(t, err)
		io.WriteString(file, "package library\n")
		etcdtest.OK(t, w.Close())

		p.write(t, versions+version+".zip", archive.String())
		p.write(t, versions+version+".mod", "module example.com/library\n")
		p.write(t, versions+version+".info", `{"Version": "`+version+`"}`)
	}
	p.write(t, "go.mod", p.read(t, "go.mod")+"require example.com/library v1.0.0\n")
	p.write(t, "internal/cluster/library.go", `package sum; import _ "example.com/library"`)

	p.succeeds(t, "deps-update")
	includes(t, p.read(t, "go.mod"), "example.com/library v1.1.0")
	if sums := p.read(t, "go.sum"); strings.Contains(sums, "v1.0.0") {
		t.Errorf("go.sum was not tidied:\n%s", sums)
	}
}

func TestPowerShellScriptReportsFailures(t *testing.T) {
	suite.Alone(t)
	for _, test := range []struct {
		commands, file, text, want string
		code                       int
	}{
		{commands: "build build-all run benchmark fmt", file: "cmd/etcd-monitor/bad.go", text: "package main; func", want: "bad.go", code: 1},
		{commands: "deps deps-update", file: "go.mod", text: "nonsense here", want: "nonsense", code: 1},
		{commands: "test coverage", file: "internal/cluster/sum.go", text: "package sum; func Two() int { return 3 }", want: "FAIL: TestTwo", code: 1},
		{commands: "run benchmark", want: "built bin/", code: 7},
		{commands: "nonsense", want: "nonsense", code: 1},
	} {
		for command := range strings.FieldsSeq(test.commands) {
			t.Run(command, func(t *testing.T) {
				p := smallModule(t)
				if test.file != "" {
					p.write(t, test.file, test.text)
				}

				cmd := p.command(t, command, "-Arch", runtime.GOARCH)
				out, err := cmd.CombinedOutput()
				if cmd.ProcessState.ExitCode() != test.code {
					t.Errorf("got %v, want exit code %d:\n%s", err, test.code, out)
				}
				includes(t, string(out), test.want)
			})
		}
	}
}

func TestPowerShellScriptWorksInteractively(t *testing.T) {
	suite.Alone(t)
	p := smallModule(t)
	p.write(t, "cmd/etcd-monitor/main.go", `package main; import "os"; func main() { println(os.Args[1]) }`)
	run := "& $script run -Arch " + runtime.GOARCH

	for _, test := range []struct{ name, line, want string }{
		{name: "list", line: run + " -Endpoints a:1,http://b:2", want: "--endpoints=a:1,http://b:2\n"},
		{name: "quoted list", line: run + " -Endpoints 'a:1,b:2'", want: "--endpoints=a:1,b:2\n"},
		{name: "no git", line: `$env:PATH = "$(go env GOROOT)/bin"; ` + run, want: "built bin/"},
		{name: "no go", line: `$env:PATH = ''; try { & $script } catch { "$_" }; exit 0`, want: "Go is not installed"},
		{name: "directory", line: `$before = "$PWD"; ` + run + `; "stayed: $($before -eq $PWD)"`, want: "stayed: True"},
		{
			// Windows PowerShell 5.1 has not set the variable at that point, if it is called with -File.
			name: "defaults",
			line: `"needs the root: $((Get-Command $script).ScriptBlock.Ast.ParamBlock.Extent.Text.Contains('$PSScriptRoot'))"`,
			want: "needs the root: False",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			includes(t, p.typed(t, test.line), test.want)
		})
	}
}

// scriptProject is a temporary Go module that contains build.ps1.
type scriptProject struct {
	dir string
	env []string
}

// copyOfCheckout includes uncommitted changes.
func copyOfCheckout(t *testing.T) scriptProject {
	t.Helper()
	const script = `git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - | tar -C "$0" -xf -
cd "$0"
git init --quiet --initial-branch=copy
git add --all
git -c user.name=test -c user.email=test@example.com commit --quiet --no-gpg-sign --message=copy`

	// Windows sets these variables, and allows spaces and apostrophes in user names.
	p := scriptProject{dir: t.TempDir(), env: []string{"USERNAME=Pat O'Neil", "COMPUTERNAME=desktop"}}
	runIn(t, "..", []string{"GIT_COMMITTER_DATE=2020-01-02T03:04:05Z"}, "bash", "-eo", "pipefail", "-c", script, p.dir)
	return p
}

// smallModule returns a module whose program does nothing but exit with code 7.
func smallModule(t *testing.T) scriptProject {
	t.Helper()
	p := scriptProject{dir: filepath.Join(t.TempDir(), "My Projects")}
	p.write(t, "build.ps1", string(read(t, "../build.ps1")))
	p.write(t, "VERSION", "0.0.1\n")
	p.write(t, "go.mod", "module example.com/small\ngo 1.24\n")
	p.write(t, "cmd/etcd-monitor/main.go", `package main; import "syscall"; func main() { syscall.Exit(7) }`)
	p.write(t, "internal/cluster/sum.go", "package sum; func Two() int { return 1 + 1 }")
	p.write(t, "internal/cluster/sum_test.go", `package sum; import "testing"; func TestTwo(t *testing.T) { if Two() != 2 || !testing.Short() { t.Fail() } }`)
	p.write(t, "linux/linux_test.go", `package linux; import "testing"; func TestNeedsLinux(t *testing.T) { t.Fail() }`)
	for _, dir := range windowsPackages(t) {
		p.write(t, dir+"/doc.go", "package sum")
	}
	return p
}

// checkSlowCommands runs the commands that cross-compile or test.
func (p scriptProject) checkSlowCommands(t *testing.T) {
	t.Run("default", func(t *testing.T) {
		p.succeeds(t)
		p.builtFor(t, "bin/etcd-monitor.exe", "windows")
	})

	t.Run("build-all", func(t *testing.T) {
		etcdtest.OK(t, os.RemoveAll(filepath.Join(p.dir, "bin")))
		p.succeeds(t, "build-all")
		p.builtFor(t, "bin/etcd-monitor.exe", "windows")
		p.builtFor(t, "bin/etcd-monitor-linux-amd64", "linux")
		p.builtFor(t, "bin/etcd-monitor-darwin-amd64", "darwin")
	})

	t.Run("test", func(t *testing.T) {
		out := p.succeeds(t, "test")
		includes(t, out, "known to pass on Windows")
		for _, dir := range windowsPackages(t) {
			includes(t, out, strings.TrimPrefix(dir, ".")+"\t")
		}
	})

	t.Run("coverage", func(t *testing.T) {
		includes(t, p.succeeds(t, "coverage"), "total:", "100.0%")
		includes(t, p.read(t, "coverage.html"), "<html>", "/internal/cluster/")
	})
}

func (p scriptProject) builtFor(t *testing.T, name, system string) {
	t.Helper()
	info, err := buildinfo.ReadFile(filepath.Join(p.dir, name))
	etcdtest.OK(t, err)
	includes(t, info.String(), "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=0")
}

// command returns a call of build.ps1 as another shell makes it.
func (p scriptProject) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return p.powerShell(t, append([]string{"-File", filepath.Join(p.dir, "build.ps1")}, args...)...)
}

// typed returns the output of a line at PowerShell's own prompt, in which $script is build.ps1.
func (p scriptProject) typed(t *testing.T, line string) string {
	t.Helper()
	out, err := p.powerShell(t, "-Command", "$script = '"+p.dir+"/build.ps1'; "+line).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// powerShell returns a call of PowerShell in another directory, with downloads and telemetry turned off.
func (p scriptProject) powerShell(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := suite.Command(t, "pwsh", append([]string{"-NoProfile", "-NonInteractive"}, args...)...)
	cmd.Dir = t.TempDir()

	// The tests that the script runs must not inherit our tier.
	inherited := slices.DeleteFunc(local.Environ(os.Environ()), func(v string) bool { return strings.HasPrefix(v, "ETCDTEST_") })
	offline := []string{"GOPROXY=off", "GONOSUMDB=example.com", "POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off"}
	cmd.Env = slices.Concat(inherited, offline, p.env)

	// Killing only PowerShell would leave the exporter running.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

func (p scriptProject) succeeds(t *testing.T, args ...string) string {
	t.Helper()
	out, err := p.command(t, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("build.ps1 %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func (p scriptProject) read(t *testing.T, name string) string {
	t.Helper()
	return string(read(t, filepath.Join(p.dir, name)))
}

func (p scriptProject) write(t *testing.T, name, text string) {
	t.Helper()
	file := filepath.Join(p.dir, name)
	etcdtest.OK(t, os.MkdirAll(filepath.Dir(file), 0o755))
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o644))
}
