package grafanatest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestInterpolateSubstitutesVariables(t *testing.T) {
	d := &Dashboard{}
	d.Templating.List = []Variable{
		{Name: "cluster", Type: "query", AllValue: ".+"}, {Name: "member", Type: "query"},
	}
	for _, c := range []struct {
		chosen      Values
		query, want string
	}{
		{Values{"cluster": {All}, "member": {All}}, `up{c=~"$cluster",m=~"$member"}`, `up{c=~".+",m=~"(m0|m1)"}`},
		{Values{"cluster": {"a.b"}, "member": {"m0", "m(1)"}}, `up{c=~"$cluster",m=~"${member}"}`, `up{c=~"a\\.b",m=~"(m0|m\\(1\\))"}`},
		{Values{"cluster": {All}}, `rate(x[$__rate_interval])`, `rate(x[60s])`},
		{Values{"cluster": {All}}, `x[$__range]`, `x[3600s]`},
		{Values{"cluster": {All}}, `label_replace(up, "a", "$1", "b", "(.*)")`, `label_replace(up, "a", "$1", "b", "(.*)")`},
	} {
		v := &View{
			Dashboard: d, Prometheus: Prometheus{ScrapeInterval: 15 * time.Second}, Step: 30 * time.Second,
			To: time.Unix(3600, 0), From: time.Unix(0, 0), chosen: c.chosen, variableOptions: map[string][]string{"member": {"m0", "m1"}},
		}
		if got, err := v.Interpolate(c.query); err != nil || got != c.want {
			t.Errorf("%s: %s, %v; want %s", c.query, got, err, c.want)
		}
	}
	if _, err := (&View{Dashboard: d}).Interpolate("$none"); err == nil {
		t.Error("an unknown variable is accepted")
	}
}

// answers returns a Prometheus with fixed responses by query.
func answers(t *testing.T, by map[string]string) Prometheus {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := by[r.FormValue("query")+r.FormValue("match[]")]
		if strings.Contains(answer, `"status":"error"`) {
			w.WriteHeader(http.StatusBadRequest)
		}
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(s.Close)
	return Prometheus{URL: s.URL, ScrapeInterval: time.Second}
}

func vector(series ...string) string {
	return `{"status":"success","data":{"resultType":"vector","result":[` + strings.Join(series, ",") + `]}}`
}

// TestDashboardResolvesDependentVariables: a variable may depend on earlier ones, and a regular expression can
// extract its values from query results.
func TestDashboardResolvesDependentVariables(t *testing.T) {
	d, err := Read([]byte(`{"templating": {"list": [
		{"name": "datasource", "type": "datasource", "query": "prometheus"},
		{"name": "job", "type": "query", "query": {"query": "label_values(up, job)"}},
		{"name": "who", "type": "query", "query": {"query": "query_result(max by (who) (up{job=~\"$job\"}))"}, "regex": "/\\bwho=\"([^\"]*)\"/"}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	p := answers(t, map[string]string{
		"up":                              `{"status":"success","data":["etcd","plain"]}`,
		`max by (who) (up{job=~"plain"})`: vector(`{"metric":{"who":"b"},"value":[0,"1"]}`, `{"metric":{"who":"a"},"value":[0,"1"]}`),
	})
	v, err := d.Open(t.Context(), p, Values{"job": {"plain"}}, time.Unix(0, 0), time.Unix(60, 0), time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(v.VariableOptions("job"), v.VariableOptions("who")); got != "[etcd plain] [a b]" {
		t.Error(got)
	}
}

// TestInstantQueryFailsOnErrorOrWarning: errors and warnings of a query are reported.
func TestInstantQueryFailsOnErrorOrWarning(t *testing.T) {
	p := answers(t, map[string]string{
		"bad":     `{"status":"error","error":"parse error"}`,
		"warned":  `{"status":"success","warnings":["not what it seems"],"data":{"resultType":"vector","result":[]}}`,
		"no JSON": `<html>`,
	})
	for query, says := range map[string]string{"bad": "parse error", "warned": "not what it seems", "no JSON": "bad_response"} {
		if _, err := p.Instant(t.Context(), query, time.Unix(0, 0)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", query, err)
		}
	}
}
