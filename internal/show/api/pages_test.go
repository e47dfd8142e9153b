package api

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// TestClusterPageShowsHealthAndFindings tests that the page shows exactly what Health contains, also in its colours.
func TestClusterPageShowsHealthAndFindings(t *testing.T) {
	t.Parallel()
	v := named("prod<script>/x")
	v.Verdict.Start = time.Now()
	v.Verdict.Members = []cluster.Member{{ID: 2, Label: "m2", Started: true}, {ID: 1, Label: "m1", Started: true}}
	v.Health = check.Health{
		State: cluster.Degraded, Members: map[string]cluster.HealthState{"m1": cluster.Unhealthy, "m2": cluster.Healthy},
		Findings: []check.Finding{
			{ID: check.MemberDown, Severity: cluster.Warning, Text: "First reason."},
			{ID: check.MemberUnconfirmed, Severity: cluster.Warning, Text: "Second reason of member m1.", Member: "m1"},
			{ID: check.MemberUnconfirmed, Severity: cluster.Warning, Text: "Second reason of member m2.", Member: "m2"},
		},
	}
	h := serve(t, &stub{views: []fleet.View{v}}, func(o *Options) { o.Prefix = "/etcd" })
	code, first, _ := get(h, "/etcd/")
	for _, want := range []string{"First reason.", `href="runbooks/EtcdMemberDown"`, `data-stream="live?"`} {
		if code != 200 || !strings.Contains(first, want) {
			t.Errorf("%d, the first page with the only cluster lacks %s:\n%s", code, want, first)
		}
	}
	code, page, header := get(h, "/etcd/clusters/prod%3Cscript%3E%2Fx")
	if code != 200 || !strings.Contains(header.Get("Content-Security-Policy"), "script-src 'self'; style-src 'self'") {
		t.Errorf("%d %v", code, header)
	}
	for _, want := range []string{
		`data-state="degraded"`, "prod&lt;script&gt;/x", "First reason.", `href="../runbooks/EtcdMemberDown"`,
		"Second reason of member m1. The same applies to m2.", `<tr id="m-m1" class="unhealthy">`, `<tr id="m-m2" class="healthy">`,
		`data-stream="../clusters/prod%3Cscript%3E%2Fx/live?"`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s:\n%s", want, page)
		}
	}
	if regexp.MustCompile(`style=|<style|onclick|<script>`).MatchString(page) {
		t.Errorf("the content security policy forbids parts of the page:\n%s", page)
	}
	if _, page, _ = get(h, "/etcd/clusters/prod%3Cscript%3E%2Fx/members/m1"); !strings.Contains(page, "Second reason of member m1.") {
		t.Errorf("the page of the member lacks its reason:\n%s", page)
	}
}

func TestPagesRejectUnknownNamesAndInvalidRanges(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{named("prod"), named("staging")}})
	for path, want := range map[string]int{
		"/clusters/none": 404, "/clusters/none/live": 404, "/clusters/none/history": 404, "/clusters/prod/members/none": 404,
		"/runbooks/none": 404, "/runbooks/..%2Fdecisions": 404, "/static/none": 404, "/static/..%2Fpage.go": 404,
		"/clusters/prod?last=x": 400, "/clusters/prod?from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z": 400,
		"/clusters/prod?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z": 200, "/clusters/prod/history?last=15m": 200, "/?q=x": 200,
	} {
		if code, body, _ := get(h, path); code != want {
			t.Errorf("%s: %d, want %d: %.200s", path, code, want, body)
		}
	}
}

// Runbooks must work without internet access, so their links lead to pages of this server.
func TestRunbooksAreServed(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{})
	// Each runbook links to the preparation for its commands.
	if _, index, _ := get(h, "/runbooks/"); !strings.Contains(index, `id="prerequisites"`) || !strings.Contains(index, "export MONITOR=") {
		t.Errorf("the index lacks the preparation for the commands:\n%s", index)
	}
	link := regexp.MustCompile(`<a href="([^"]*)"`)
	for _, name := range docs.Runbooks() {
		code, page, _ := get(h, "/runbooks/"+name)
		if code != 200 || !strings.Contains(page, ">"+name+"</h1>") {
			t.Errorf("%s: %d", name, code)
		}
		_, article, _ := strings.Cut(page, "<article")
		article, _, _ = strings.Cut(article, "</article>")
		if !strings.Contains(article, ">Mitigation</h2>") || strings.Contains(article, "|---") {
			t.Errorf("%s is shown without its text, or with a table as text:\n%s", name, article)
		}
		for _, m := range link.FindAllStringSubmatch(article, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			to, _, _ := strings.Cut(m[1], "#")
			if code, _, _ := get(h, "/runbooks/"+strings.TrimPrefix(to, "./")); code != 200 {
				t.Errorf("%s links to %s, which does not exist", name, m[1])
			}
		}
	}
}
