package deploytest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestChartNotesNameLabelsThatAlertsWillLack(t *testing.T) {
	suite.Kubernetes(t)
	const labelled = "--set=preset=kubeadm,dashboards.enabled=false,config.etcd.labels.team=db"

	for values, want := range map[string]bool{labelled: true, labelled + ",config.prometheus.keep_labels={team}": false} {
		out, err := suite.Command(t, filepath.Join(tools(t), "helm"), "install", "a", chart, "--dry-run=client", values).CombinedOutput()
		_, notes, _ := strings.Cut(string(out), "\nNOTES:")
		if err != nil || strings.Contains(notes, "label team reaches no alert") != want {
			t.Errorf("%s: %v, and these notes:%s", values, err, notes)
		}
	}
}
