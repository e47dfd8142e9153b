package ruletest

import (
	"regexp"
	"strings"
	"testing"

	amtemplate "github.com/prometheus/alertmanager/template"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Alertmanager sorts a group by labels, so a resolved alert may come first. No field may depend on that.
func TestMixedGroupsLinkToAFiringAlert(t *testing.T) {
	t.Parallel()
	templates, err := amtemplate.FromGlobs([]string{"templates/*.tmpl"})
	etcdtest.OK(t, err)
	render := func(field string, alerts ...amtemplate.Alert) string {
		text, err := templates.ExecuteTextString(field, amtemplate.Data{Status: "firing", Alerts: alerts})
		etcdtest.OK(t, err)
		return text
	}

	resolved := amtemplate.Alert{Status: "resolved", Labels: labelSet{"member": "m0"}}
	firing := amtemplate.Alert{Status: "firing", Labels: labelSet{"member": "m1"}, Annotations: labelSet{}}
	for name := range strings.FieldsSeq("summary runbook_url status_url dashboard_url") {
		firing.Annotations[name] = "https://example.com/" + name
	}

	fields := regexp.MustCompile(`\{\{.*?\}\}`).FindAllString(read(t, "alertmanager.yml"), -1)
	fields = append(fields, `{{ template "etcd.chat.text" . }}`, `{{ template "etcd.dashboard" . }}`)
	for _, field := range fields {
		if got, want := render(field, resolved, firing), render(field, firing, resolved); got != want {
			t.Errorf("%s is %q if the resolved alert comes first, want %q", field, got, want)
		}
	}
}
