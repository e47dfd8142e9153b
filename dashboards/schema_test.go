package dashboards

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDashboardsMatchGrafanaSchema checks the dashboards against the types that Grafana generates
// from its own schemas. It also checks that those types detect fields that
// Grafana does not know.
func TestDashboardsMatchGrafanaSchema(t *testing.T) {
	suite.Rules(t)
	tool := buildtest.Tool(t, "dashboard-schema")
	files, err := filepath.Glob("*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	if out, err := suite.Command(t, tool, files...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	good := text(t, "cluster.json")
	for what, change := range map[string][2]string{
		"a field of the dashboard":        {`"graphTooltip"`, `"graphToolTip"`},
		"a field of a query":              {`"legendFormat"`, `"legend"`},
		"an option of tables":             {`"cellHeight"`, `"cellheight"`},
		"an option of lines":              {`"lineWidth"`, `"lineWitdh"`},
		"the type of an option":           {`"fillOpacity": 8`, `"fillOpacity": "8"`},
		"an option of heat maps":          {`"yAxis"`, `"yaxis"`},
		"an option of timelines":          {`"rowHeight": 0.85`, `"rowHeight": "high"`},
		"a field of a variable":           {`"includeAll"`, `"include_all"`},
		"a field of a link":               {`"keepTime"`, `"keeptime"`},
		"the type of an override's match": {`"byFrameRefID"`, `7`},
	} {
		bad := filepath.Join(t.TempDir(), "bad.json")
		changed := strings.ReplaceAll(good, change[0], change[1])
		if changed == good {
			t.Fatalf("%s: %s is not there", what, change[0])
		}
		if err := os.WriteFile(bad, []byte(changed), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := suite.Command(t, tool, bad).Run(); err == nil {
			t.Errorf("%s: %s passes", what, change[1])
		}
	}
}
