package dashboards

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pictures has the selection and the width of each picture, and the heading at which it ends.
var pictures = map[string]struct {
	chosen grafanatest.Values
	width  int
	until  string
}{
	"fleet":     {width: 1800, until: "Trends: details"},
	"cluster":   {chosen: ofClusters("prod"), width: 1366, until: "Members"},
	"member":    {chosen: grafanatest.Values{"cluster": {"prod"}, "member": {"etcd-2"}}, width: 1366, until: "Resources: details"},
	"benchmark": {chosen: grafanatest.Values{"type": {"write"}}, width: 1800, until: "Latest results: details"},
	"native":    {chosen: ofClusters(quorumLost), width: 1366, until: "Requests"},
}

// plainNames replaces the names with special characters, which the scenes have for the sake of other tests.
var plainNames = strings.NewReplacer(memberDown, "prod", healthy, "billing", "etcd.a", "etcd-1", "etcd+b", "etcd-2", "etcd c", "etcd-3")

// forPictures leaves out the scene of the dead exporter, whose alert every picture would show beside its own fault.
// It also omits the single member, which has different thresholds.
func forPictures(s *recordedSeries) bool {
	for name, value := range s.Labels {
		s.Labels[name] = plainNames.Replace(value)
	}
	omitted := s.Labels["cluster"] == exporterDead || s.Labels["cluster"] == singleMember
	return !omitted && s.Labels["job"] != "etcd-monitor-lab" && s.Labels["alertname"] != "EtcdMonitorDown"
}

// TestDrawDashboardPictures draws the pictures of the manual from the recorded scenes.
func TestDrawDashboardPictures(t *testing.T) {
	out := os.Getenv("ETCD_MONITOR_PICTURES")
	if out == "" {
		t.Skip("make dashboard-pictures runs it")
	}

	r, all := readRecording(t).with(forPictures).replay(t), bundled(t)
	pages, heights := map[string]grafanatest.Page{}, map[string]int{}
	for name, picture := range pictures {
		panels := all[name].Panels
		end := slices.IndexFunc(panels, func(p grafanatest.Panel) bool { return p.Title == picture.until })
		page, err := r.open(t, all[name], picture.chosen).Load(t.Context(), panels[:end]...)
		must(t, err)
		pages[name], heights[name] = page, panels[end].GridPos.Y*rowHeight+8
	}

	document := filepath.Join(t.TempDir(), "pages.html")
	must(t, os.WriteFile(document, grafanatest.RunNodeTool(t, "pictures", pages), 0o600))

	for name, height := range heights {
		file := filepath.Join(out, "dashboard-"+name+".png")
		browser := suite.Command(t, "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars",
			"--host-resolver-rules=MAP * ~NOTFOUND", "--disable-background-networking", "--user-data-dir="+t.TempDir(),
			"--enable-logging=stderr", "--virtual-time-budget=3000", fmt.Sprintf("--window-size=%d,%d", pictures[name].width, height),
			"--screenshot="+file, "file://"+document+"#"+name)
		if log, err := browser.CombinedOutput(); err != nil || bytes.Contains(log, []byte("Uncaught")) {
			t.Fatalf("chromium: %v\n%s", err, log)
		}

		if _, err := exec.LookPath("pngquant"); err == nil {
			must(t, suite.Command(t, "pngquant", "--force", "--ext", ".png", file).Run())
		}
	}
}
