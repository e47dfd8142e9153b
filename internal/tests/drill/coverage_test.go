package drill

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// noDrill says why no drill can follow a section of a runbook.
var noDrill = map[string]string{
	"EtcdAPIServerDatabaseNearQuota#diagnosis":  needsAPIServer,
	"EtcdAPIServerDatabaseNearQuota#mitigation": needsAPIServer,
	"EtcdAPIServerWritesFailing#diagnosis":      needsAPIServer,
}

const needsAPIServer = "it needs an API server: TestKubernetesManaged in internal/tests/deploytest runs its commands"

// aboutData matches the alerts about members, space, deletions and backups.
var aboutData = regexp.MustCompile(`Member|Learner|FaultTolerance|Database|Compaction|Defrag|KeysFell|Snapshot(Never|TooOld|Unproven)`)

// drilledRunbooks returns the runbooks that need drills: those of critical alerts, and those
// about members, space, deletions and backups.
func drilledRunbooks(t *testing.T) []string {
	var names []string
	for _, file := range rules.Names {
		text, err := rules.Render(file, rules.Options{})
		etcdtest.OK(t, err)
		var content struct {
			Groups []struct {
				Rules []struct {
					Alert  string
					Labels struct{ Severity string }
				}
			}
		}
		etcdtest.OK(t, yaml.Unmarshal(text, &content))

		for _, group := range content.Groups {
			for _, r := range group.Rules {
				if strings.Contains(r.Labels.Severity, "critical") || aboutData.MatchString(r.Alert) {
					names = append(names, docs.RunbookName(r.Alert))
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Every command in the blocks of these runbooks is run by a drill, unless there is a reason why
// that is impossible.
func TestEveryRunbookHasItsDrill(t *testing.T) {
	followed := map[string]bool{}
	for _, d := range all {
		for _, name := range d.Follows {
			followed[name] = true
		}
	}

	needed := map[string]bool{}
	for _, runbook := range drilledRunbooks(t) {
		page, err := docs.Runbook(runbook)
		etcdtest.OK(t, err)
		found := sections(string(page))
		if len(found) == 0 {
			t.Errorf("%s has no commands", runbook)
		}

		for _, section := range found {
			name := runbook + "#" + section.anchor
			needed[name] = true
			if followed[name] == (noDrill[name] != "") {
				t.Errorf("%s needs either a drill that follows it, or a reason in noDrill", name)
			}
		}
	}

	for name := range noDrill {
		if !needed[name] {
			t.Errorf("%s is in noDrill, but there is no such section with commands", name)
		}
	}
	if !needed["EtcdQuorumLost#mitigation"] || !needed["EtcdMonitorDown#diagnosis"] {
		t.Errorf("the runbooks of critical alerts were not found: %v", needed)
	}
}

func TestEveryDocumentedTaskIsRunByADrill(t *testing.T) {
	page, err := os.ReadFile(tasksFile)
	etcdtest.OK(t, err)

	for _, section := range sections(string(page)) {
		name := "tasks#" + section.anchor
		if !slices.ContainsFunc(all, func(d Drill) bool { return slices.Contains(d.Follows, name) }) {
			t.Errorf("%s needs a drill that follows it", name)
		}
	}
}
