package diagnose

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// etcdctl refuses a flag if its variable is set too, and people follow runbooks in the shell in which they have set ours.
func TestRunbooksDoNotRepeatExportedTimeouts(t *testing.T) {
	exports := etcdctlEnvironment(config.Cluster{Endpoints: []string{"https://etcd.example:2379"}, DialTimeout: time.Minute})
	timeouts := regexp.MustCompile(`ETCDCTL_(\w+)_TIMEOUT=`).FindAllStringSubmatch(strings.Join(exports, "\n"), -1)
	runbooks, err := filepath.Glob("../../../docs/runbooks/*.md")
	if err != nil || len(runbooks) == 0 || len(timeouts) == 0 {
		t.Fatalf("found %d runbooks and %d timeouts: %v", len(runbooks), len(timeouts), err)
	}

	for _, runbook := range runbooks {
		text, err := os.ReadFile(runbook)
		if err != nil {
			t.Fatal(err)
		}

		for _, timeout := range timeouts {
			conflict := regexp.MustCompile(`etcdctl .*--` + strings.ToLower(timeout[1]) + `-timeout`)
			if command := conflict.Find(text); command != nil {
				t.Errorf("%s: %q fails after export %s", runbook, command, timeout[0])
			}
		}
	}
}
