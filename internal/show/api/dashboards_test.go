package api

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestDashboardsAreServed tests that only dashboards are served, and only if enabled.
func TestDashboardsAreServed(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{}, func(o *Options) { o.Dashboards, o.Prefix = true, "/etcd" })
	code, page, header := get(h, "/etcd/dashboards/")
	if code != 200 || !strings.HasPrefix(header.Get("Content-Type"), "text/html") {
		t.Fatalf("%d %v", code, header)
	}
	for _, name := range []string{"fleet", "cluster", "member", "benchmark", "native", "apiserver"} {
		if !strings.Contains(page, `href="`+name+`.json"`) {
			t.Errorf("the list lacks %s", name)
		}
		code, text, header := get(h, "/etcd/dashboards/"+name+".json")
		var d struct{ UID string }
		if err := json.Unmarshal([]byte(text), &d); err != nil || code != 200 || d.UID != "etcd-monitor-"+name || header.Get("Content-Type") != "application/json" {
			t.Errorf("%s: %d, %v, %v: %q", name, code, header, err, d.UID)
		}
	}
	for _, path := range []string{"/dashboards/fleet", "/dashboards/none.json", "/dashboards/..json", "/dashboards/x/fleet.json", "/dashboards/%2e%2e%2fdashboards.json"} {
		if code, _, _ := get(h, "/etcd"+path); code != 404 {
			t.Errorf("%s: %d", path, code)
		}
	}
	if _, page, _ := get(h, "/etcd/"); !strings.Contains(page, `href="dashboards/"`) {
		t.Error("the status page does not link to the dashboards")
	}
	off := serve(t, &stub{})
	if code, _, _ := get(off, "/dashboards/"); code != 404 {
		t.Errorf("disabled: %d", code)
	}
	if _, page, _ := get(off, "/"); strings.Contains(page, "dashboards/") {
		t.Error("the status page links to disabled dashboards")
	}
}
