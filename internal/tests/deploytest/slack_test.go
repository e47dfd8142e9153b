package deploytest

import (
	"reflect"
	"strings"
	"testing"

	amtemplate "github.com/prometheus/alertmanager/template"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const formatSlack = "alertmanager.formatSlack=true"

// slackChannel returns what the chart makes of a Slack channel, which is given as JSON.
func slackChannel(t *testing.T, given string, values ...string) object {
	t.Helper()
	values = append(values, "preset=kubeadm", `--set-json=alertmanager.receivers={"critical": {"slackConfigs": [`+given+`]}}`)
	made := objects(t, template(t, "alertmanager.yaml", values...))
	return in[object](t, made["AlertmanagerConfig"], "spec", "receivers", 1, "slackConfigs", 0)
}

func TestChartPreservesUserSlackSettings(t *testing.T) {
	suite.Kubernetes(t)
	const given = `{"channel": "etcd", "title": "Ours", "sendResolved": false}`
	if got := slackChannel(t, given); !reflect.DeepEqual(got, decode(t, given)) {
		t.Errorf("without formatSlack, the channel is %v", got)
	}

	got := slackChannel(t, given, formatSlack)
	for key, want := range decode(t, given) {
		if got[key] != want {
			t.Errorf("%s is %v, want %v", key, got[key], want)
		}
	}
}

func TestChartFormatsSlackMessages(t *testing.T) {
	suite.Kubernetes(t)
	channel := slackChannel(t, `{"channel": "etcd"}`, formatSlack, "config.prometheus.cluster_label=etcd")
	templates, err := amtemplate.FromGlobs(nil)
	etcdtest.OK(t, err)

	message := func(alerts amtemplate.Alerts) string {
		data := amtemplate.Data{
			Status: "resolved", Alerts: alerts, CommonLabels: amtemplate.KV{"severity": "warning"},
			GroupLabels: amtemplate.KV{"alertname": "EtcdMemberDown", "etcd": "prod", "team": "db"},
		}
		if len(alerts.Firing()) > 0 {
			data.Status = "firing"
		}

		var fields []string
		for _, key := range []string{"color", "title", "text"} {
			text, err := templates.ExecuteTextString(in[string](t, channel, key), data)
			etcdtest.OK(t, err)
			fields = append(fields, text)
		}
		return strings.Join(fields, "\n")
	}
	alert := func(status, member string) amtemplate.Alert {
		return amtemplate.Alert{Status: status, Labels: amtemplate.KV{"alertname": "EtcdMemberDown"}, Annotations: amtemplate.KV{
			"summary": member + " of prod is down.", "resolved": member + " of prod was down.", "description": member + " is silent.",
			"command": "ping " + member, "run_on": "any host", "runbook_url": "https://example.com/?a&b", "dashboard_url": "/d/relative",
		}}
	}

	const links = "EtcdMemberDown · <https://example.com/?a&amp;b|Runbook>"
	for name, tt := range map[string]struct {
		alerts amtemplate.Alerts
		want   string
	}{
		"several members": {
			alerts: amtemplate.Alerts{alert("resolved", "m0"), alert("firing", "m1"), alert("firing", "m2"), alert("firing", "m3")},
			want: "warning\n[WARNING] m1 of prod is down. (db)\nm1 is silent.\nRun on any host: `ping m1`\n" +
				"Also firing: m2 of prod is down. m3 of prod is down.\nResolved: m0 of prod was down.\n" + links,
		},
		"resolved": {
			alerts: amtemplate.Alerts{alert("resolved", "m0")},
			want:   "good\n[RESOLVED] m0 of prod was down. (db)\n" + links,
		},
		"markup": {
			alerts: amtemplate.Alerts{alert("firing", "<!here>\n")},
			want:   "warning\n[WARNING] &lt;!here&gt; of prod is down. (db)\n&lt;!here&gt; is silent.\n" + links,
		},
		"no annotations": {
			alerts: amtemplate.Alerts{{Status: "firing", Labels: amtemplate.KV{"alertname": "EtcdTest"}}},
			want:   "warning\n[WARNING] EtcdTest (db)\nEtcdTest",
		},
	} {
		if got := message(tt.alerts); got != tt.want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, tt.want)
		}
	}

	var many amtemplate.Alerts
	for _, member := range limits.LongNames("member", limits.WorstCaseClusters*limits.WorstCaseMembers) {
		many = append(many, alert("firing", member), alert("resolved", member))
	}
	limits.Slack.Check(t, "the message about a whole fleet", message(many))
}
