package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestTelemetryPathCannotTakeAnotherRoute(t *testing.T) {
	t.Parallel()
	_, o := closed(t, withPprof)
	literal := strings.NewReplacer("{$}", "", "{", "", "}", "")

	for _, rt := range newAPI(*o).routes() {
		_, path, _ := strings.Cut(literal.Replace(rt.pattern), " ")
		if path != "/" {
			path = strings.TrimSuffix(path, "/")
		}

		_, _, err := config.Load("", config.Overrides{Flags: map[string]string{"web.telemetry-path": path}})
		rejected := err != nil && strings.Contains(err.Error(), "--web.telemetry-path")
		if rejected == (path == config.DefaultTelemetryPath) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestRoutesFollowTelemetryPath(t *testing.T) {
	t.Parallel()
	move := func(o *Options) { o.Prefix, o.Settings.TelemetryPath = "/etcd", "/-/stats" }
	h, _ := closed(t, move)

	var verdicts strings.Builder
	for _, caller := range append([]string{"", "here"}, callers...) {
		verdicts.WriteString(verdictOf(visit(h, &route{pattern: "GET /etcd/-/stats"}, caller, "")))
	}
	if verdicts.String() != readAll {
		t.Errorf("access is %s, want %s", &verdicts, readAll)
	}
	if w := askBy(h, "admin", http.MethodGet, "/etcd/metrics", there, ""); w.Code != http.StatusNotFound {
		t.Errorf("the default path responds with %d", w.Code)
	}
	if page := answerAs(t, h, "admin", "/etcd/clusters/lab"); !strings.Contains(page, `href="../-/stats"`) {
		t.Errorf("the page does not link to the metrics:\n%s", page)
	}

	described, err := openapi3.NewLoader().LoadFromData([]byte(answerAs(t, h, "admin", "/etcd/api/v1/openapi.yaml")))
	etcdtest.OK(t, err)
	if described.Paths.Value("/-/stats") == nil || described.Paths.Value("/metrics") != nil {
		t.Error("openapi.yaml does not follow the path")
	}

	disabled, _ := closed(t, move, func(o *Options) { o.NoExport = true })
	if w := askBy(disabled, "admin", http.MethodGet, "/etcd/-/stats", there, ""); !strings.Contains(w.Body.String(), "prometheus_export") {
		t.Errorf("without the export: %s", w.Body)
	}
}

// Together, this prefix and path spell the path of a health check, which needs no password.
func TestServerRulesFollowTelemetryPath(t *testing.T) {
	t.Parallel()
	const prefix, path = "/-", "/ready"

	if slices.Contains(UnauthenticatedPaths(prefix), prefix+path) {
		t.Error("the metrics need no password")
	}
	if !slices.Contains(ScrapeAndHealthPaths(prefix, path), prefix+path) {
		t.Error("scrapes have no priority")
	}
	if !ExemptFromHostCheck(prefix, path)(httptest.NewRequest(http.MethodGet, prefix+path, http.NoBody)) {
		t.Error("scrapes cannot pass a proxy")
	}
}
