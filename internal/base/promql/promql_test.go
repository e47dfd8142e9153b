package promql

import (
	"slices"
	"strings"
	"testing"
)

// theirs uses our name for the site, which a replacement of text would mix up with the etcd cluster.
var theirs = Site{
	ClusterLabel: "etcd", Keep: []string{"cluster", "team"},
	Selector: `job="«keep:x»"`, Limits: map[string]float64{"slow": 0.25},
}

func TestQueryFormInsertsSitePlaceholders(t *testing.T) {
	native := Options{Native: true}
	for _, c := range []struct {
		query, want string
		options     Options
	}{
		{query: `max by (cluster, cluster_id) (a_cluster{b="cluster"})`, want: `max by (etcd, cluster_id, cluster, team) (a_cluster{b="cluster"})`},
		{query: `sum(a) without (cluster) / ignoring (x) group_left (cluster) b`, want: `sum(a) without (etcd) / ignoring (x) group_left (etcd) b`},
		{query: `a and on () b and on (name) c and on (cluster) d`, want: `a and on () b and on (name) c and on (etcd, cluster, team) d`},
		{query: `a and on (job, instance) up`, want: `a and on (job, instance) up`},
		{query: `a:b and on (job) c:d`, options: native, want: `a:b and on (job, cluster, team) c:d`},
		{query: `up{` + DefaultJobMatcher + excludeCompanionJobs + `, a="b"}`, options: native, want: `up{job="«keep:x»", a="b"}`},
		{query: `label_replace(a, "cluster", "cluster", 'cluster', "cluster")`, want: `label_replace(a, "etcd", "cluster", 'cluster', "cluster")`},
		{query: `label_join(a, "b", "cluster", "job", "cluster")`, want: `label_join(a, "b", "cluster", "job", "etcd")`},
		{query: `etcd_monitor_a{exported_cluster!=""} + b{exported_cluster!=""}`, want: `etcd_monitor_a{exported_etcd!=""} + b{exported_cluster!=""}`},
		{
			query: `rate(a{cluster=~"$cluster"}[$__rate_interval])`, options: Options{KeepMatcher: `,LABEL=~"$LABEL"`},
			want: `rate(a{etcd=~"$cluster",cluster=~"$cluster",team=~"$team"}[$__rate_interval])`,
		},
		{query: `rate(a[5m] offset 1m) + b:c + ALERTS`, options: native, want: `rate(a{job="«keep:x»"}[5m] offset 1m) + b:c + ALERTS`},
		{query: `a{cluster=""} + up{job=~".*etcd.*"}`, options: native, want: `a{job="«keep:x»",etcd=""} + up{job="«keep:x»"}`},
		{query: `a > 0.1 unless b < 0.1`, options: Options{Limits: map[string]float64{"slow": 0.1}}, want: `a > 0.25 unless b < 0.1`},
	} {
		form, err := QueryForm(c.query, c.options)
		if err != nil {
			t.Fatal(err)
		}
		if got := theirs.Fill(form); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
		if got := (Site{}).Fill(form); got != c.query {
			t.Errorf("by default, %s becomes %s", c.query, got)
		}
	}
}

func TestQueryFormNeedsThresholdExactlyOnce(t *testing.T) {
	for _, query := range []string{"a > 2", "a > 1 and b >= 1"} {
		if form, err := QueryForm(query, Options{Limits: map[string]float64{"slow": 1}}); err == nil {
			t.Errorf("%s became %s", query, form)
		}
	}
}

func TestTemplateFormInsertsSitePlaceholders(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`cluster {{ $labels.cluster }} {{ $labels.cluster_id }}`, `cluster {{ $labels.etcd }} {{ $labels.cluster_id }}`},
		{
			`{{ define "a.cluster" }}{{ if .A.B.cluster }}{{ template "b" (index . 0).A.cluster }}{{ else }}{{ .cluster }}{{ end }}{{ end }}`,
			`{{ define "a.cluster" }}{{ if .A.B.etcd }}{{ template "b" (index . 0).A.etcd }}{{ else }}{{ .etcd }}{{ end }}{{ end }}`,
		},
		{`{{ query "max by (cluster) (a)" | sortByLabel "cluster" }}`, `{{ query "max by (etcd, cluster, team) (a)" | sortByLabel "etcd" }}`},
		{
			`{{ printf "a{job=%q,cluster=%q,b=\"c\"}" $labels.cluster $labels.cluster | query }}`,
			`{{ printf "a{job=%q,etcd=%q,cluster=%q,team=%q,b=\"c\"}" $labels.etcd $labels.etcd $labels.cluster $labels.team | query }}`,
		},
	} {
		form, err := TemplateForm(c.text)
		if err != nil {
			t.Fatal(err)
		}
		if got := theirs.Fill(form); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
		if got := (Site{}).Fill(form); got != c.text {
			t.Errorf("by default, %s becomes %s", c.text, got)
		}
	}
}

func TestTemplateFormRejectsUnsupportedQueries(t *testing.T) {
	for _, text := range []string{
		`{{ query $value }}`, `{{ print "a" "b" | query }}`, `{{ query "a{" }}`, `{{ printf "a{cluster=%q}" $labels.job | query }}`,
	} {
		if form, err := TemplateForm(text); err == nil {
			t.Errorf("%s became %s", text, form)
		}
	}
}

func TestMetricsReturnsSortedUniqueNames(t *testing.T) {
	got, err := Metrics(`sum by (x) (rate(b{y="z"}[$__range])) or max_over_time(a:c[1h:]) or b`)
	if err != nil || !slices.Equal(got, []string{"a:c", "b"}) {
		t.Errorf("got %v, %v", got, err)
	}
}

// Whatever a user writes as the selector, it is refused or selects, and never changes the query around it.
func FuzzParseSelector(f *testing.F) {
	for _, seed := range []string{`job="etcd"`, ` {a=~'x|y', "b.c"!="\"",} `, `{}`, `up`, `"up"`, `a="b"} or up{c="d"`, "a=\"b\" # c\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		selector, err := ParseSelector(text)
		if err != nil || strings.ContainsAny(selector, "%$") { // Metrics would take those for placeholders.
			return
		}
		form, err := QueryForm(`a + b{c="d"}`, Options{Native: true})
		if err != nil {
			t.Fatal(err)
		}
		query := Site{Selector: selector}.Fill(form)
		if got, err := Metrics(query); err != nil || !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("%s reads %v: %v", query, got, err)
		}
	})
}
