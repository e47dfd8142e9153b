package ruletest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// causeSubjects tell apart the alerts of one kind and member.
var causeSubjects = map[string]string{
	"alarm_active":         "$labels.alarm",
	"certificate_expiring": `(print $labels.subject " of " (or $labels.file $labels.endpoint))`,
	check.CatchAllKind:     "$labels.code",
}

// causeQuery returns the beginning of the description of an alert; "" if no finding bears on it.
func causeQuery(r rule) string {
	kind := r.Labels["kind"]
	ofMember, explained := check.ExplainedKinds()[kind]
	ofTwoExporters := r.Alert == "EtcdClusterIDMismatch" && r.Labels["severity"] == "warning"
	if !explained || ofTwoExporters || r.Labels["origin"] != "exporter" {
		return ""
	}

	series, values := "etcd_monitor_cluster_cause{cluster=%q,kind='"+kind+"'", "$labels.cluster"
	if ofMember {
		series, values = series+",member=%q", values+" $labels.member"
	}
	if subject := causeSubjects[kind]; subject != "" {
		series, values = series+",subject=%q", values+" "+subject
	}
	return fmt.Sprintf(`{{ range printf "topk(1, %[1]s} or on () last_over_time(%[1]s}[2m]))" %[2]s %[2]s | query }}`+
		`{{ .Labels.cause }} {{ end -}} `, series, values)
}

// The phrase must select the cause by the labels that the exporter gives it.
func TestAlertDescriptionsBeginWithTheCause(t *testing.T) {
	unused := check.ExplainedKinds()
	for _, r := range rulesOf(t, exporterRules) {
		delete(unused, r.Labels["kind"])
		rest, begins := strings.CutPrefix(r.Annotations["description"], causeQuery(r))
		if !begins {
			t.Errorf("the description of %s must begin with\n%s", r.Alert, causeQuery(r))
		}
		if strings.Contains(rest+r.Expr, "_cluster_cause") || strings.Contains(r.Expr, "_finding_rank") {
			t.Errorf("%s%s reads the cause elsewhere", r.Alert, r.Record)
		}

		const reported = "etcd_monitor:finding_reported"
		readsFindings := strings.Contains(r.Expr, "_cluster_finding") || strings.Contains(r.Expr, reported)
		if readsFindings && r.Record != reported && r.Labels["severity"] != "warning" {
			t.Errorf("%s%s reads findings, which must not decide about a page", r.Alert, r.Record)
		}
	}

	for kind := range unused {
		t.Errorf("the exporter explains the kind %s, which no alert has", kind)
	}
}

// catchAllSelector matches the selector of the alert for findings without their own. The group is its list of codes.
var catchAllSelector = regexp.MustCompile(`alert: ` + check.CatchAll + `\n(?: {8}.*\n)*? {12}(code=~".*")\n`)

func TestCatchAllAlertCodesMatchCheckCatalogue(t *testing.T) {
	var codes []string
	for _, c := range check.All() {
		if c.Alert == check.CatchAll && c.ID != check.CatchAllKind {
			codes = append(codes, string(c.ID))
		}
	}
	slices.Sort(codes)

	const file = "exporter/causes.yml"
	text := read(t, file)
	found := catchAllSelector.FindStringSubmatchIndex(text)
	if found == nil {
		t.Fatalf("in %s, %s does not select findings by code", file, check.CatchAll)
	}
	golden.Check(t, file, text[:found[2]]+`code=~"`+strings.Join(codes, "|")+`"`+text[found[3]:])
}

// Two sites may have clusters and members of the same name.
func TestCauseQueriesFilterBySiteLabel(t *testing.T) {
	text := strings.Join(strings.Fields(renderFor(t, rules.Exporter, promql.Site{ClusterLabel: "etcd", Keep: []string{"site"}})), " ")
	all, pinned := strings.Count(text, "_cluster_cause{"), strings.Count(text, "_cluster_cause{etcd=%q,site=%q,kind=")
	values := strings.Repeat("$labels.etcd $labels.site $labels.member $labels.alarm ", 2)
	if all != pinned || !strings.Contains(text, values) {
		t.Errorf("%d of %d selectors have the site, or no query has the values %s", pinned, all, values)
	}
}
