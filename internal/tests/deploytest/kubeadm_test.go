package deploytest

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestKubernetesKubeadmAcceptsDocumentedCommands lets kubeadm parse each of its commands in the manual and the code. With
// --help it runs nothing, but also ignores surplus words, so its usage must repeat all of them.
func TestKubernetesKubeadmAcceptsDocumentedCommands(t *testing.T) {
	suite.Kubernetes(t)
	kubeadm := filepath.Join(tools(t), "kubeadm")
	if _, err := exec.LookPath(kubeadm); err != nil {
		t.Skipf("*** NOT TESTED: only a downloaded Kubernetes has kubeadm: %v ***", err)
	}
	command := regexp.MustCompile("(?m)(?:^ *|[`\"])(kubeadm (?:certs|config|init|join|kubeconfig|reset|token|upgrade)\\b[^`\"\n]*)")

	found := map[string]string{}
	for _, dir := range []string{"../docs", "../internal", "../cmd"} {
		etcdtest.OK(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".md") || strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				for _, m := range command.FindAllStringSubmatch(string(read(t, path)), -1) {
					found[strings.TrimSuffix(m[1], " &&")] = path
				}
			}
			return err
		}))
	}
	if len(found) == 0 {
		t.Fatal("no command was found")
	}

	for line, path := range found {
		words, _, _ := strings.Cut(line, " -")
		out, err := suite.Command(t, kubeadm, append(strings.Fields(line)[1:], "--help")...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Usage:\n  "+words+" [") {
			t.Errorf("%s: kubeadm does not know %q: %v", path, line, err)
		}
	}
}
