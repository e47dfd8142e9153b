//go:build unix

package deploytest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// unpackSources copies what the recipes read, as if a source archive were unpacked with umask 077.
const unpackSources = `umask 077
mkdir -p "$0/tools/pinned" "$0/rules" "$0/internal/show/api/page"
cp -R CHANGELOG.md LICENSE Makefile VERSION dashboards deploy "$0"
cp tools/*.sh "$0/tools"
cp -R tools/pinned/licenses "$0/tools/pinned"
cp rules/*.yml "$0/rules"
cp -R internal/show/api/page/static "$0/internal/show/api/page"`

// sourceTree is a copy of the project without .git, in a path with a space. Its programs are those
// of testdata/stand-in.sh, so nothing is compiled or published.
type sourceTree struct {
	dir, home string
	env       []string
}

func newSourceTree(t *testing.T) sourceTree {
	t.Helper()
	home := t.TempDir()
	s := sourceTree{dir: filepath.Join(home, "my sources"), home: home}
	runIn(t, "..", nil, "sh", "-ec", unpackSources, s.dir)

	// The cache of go test notices a change only in files that the test itself has opened.
	for _, file := range []string{"../Makefile", "packaging.mk", "../tools/build.sh", "../tools/release.sh", testdata + "stand-in.sh"} {
		read(t, file)
	}

	// Nothing else is inherited, because the variables of make and of a workflow change the recipes.
	s.env = []string{"HOME=" + home, "PATH=" + home + ":" + os.Getenv("PATH"), "GIT_CEILING_DIRECTORIES=" + home}
	s.replace(t, "go", "docker", "helm", "gh")
	return s
}

// newMacSourceTree also refuses the options of GNU's programs that macOS lacks.
func newMacSourceTree(t *testing.T) sourceTree {
	t.Helper()
	s := newSourceTree(t)
	s.replace(t, "install", "touch", "sed", "tar")
	return s
}

func (s sourceTree) replace(t *testing.T, programs ...string) {
	t.Helper()
	for _, name := range programs {
		etcdtest.OK(t, os.Symlink(absolute(t, testdata+"stand-in.sh"), filepath.Join(s.home, name)))
	}
}

// try runs a script with umask 077. Its make ignores .SHELLFLAGS, like version 3.81 on macOS.
func (s sourceTree) try(t *testing.T, script string) (string, error) {
	t.Helper()
	cmd := suite.Command(t, "bash", "-ec", `umask 077; make() { env make .SHELLFLAGS=-c "$@"; }; `+script)
	cmd.Dir, cmd.Env = s.dir, s.env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// must runs a script that has to succeed and to print each of the texts.
func (s sourceTree) must(t *testing.T, script string, texts ...string) string {
	t.Helper()
	out, err := s.try(t, script)
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}

	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("%s does not print %q: %s", script, text, out)
		}
	}
	return out
}

// readableByAll checks that other users can read and run all that the owner can below a path.
func (s sourceTree) readableByAll(t *testing.T, path string) {
	t.Helper()
	if private := s.must(t, "find '"+path+"' ! -perm -004 -o -perm -100 ! -perm -001"); private != "" {
		t.Errorf("other users cannot use:\n%s", private)
	}
}
