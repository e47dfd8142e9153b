package deploytest

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	texttemplate "text/template"

	amtemplate "github.com/prometheus/alertmanager/template"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// completed returns what the chart makes of a receiver's only channel, which is given as JSON.
func completed(t *testing.T, receiver, kind, given string, values ...string) object {
	t.Helper()
	values = append(values, "preset=kubeadm", `--set-json=alertmanager.receivers={"`+receiver+`": {"`+kind+`": [`+given+`]}}`)
	made := objects(t, template(t, "alertmanager.yaml", values...))
	return in[object](t, made["AlertmanagerConfig"], "spec", "receivers", 1, kind, 0)
}

func TestChartChannelsKeepWhatTheySet(t *testing.T) {
	suite.Kubernetes(t)
	messages := decode(t, strings.ReplaceAll(string(messagesForm(t)), "«cluster:»", "cluster"))

	for _, c := range []struct {
		kind, given string
		ownBody     bool
	}{
		{kind: "slackConfigs", given: `{}`},
		{kind: "slackConfigs", given: `{"channel": "etcd", "title": "Ours", "titleLink": "", "sendResolved": false}`},
		{kind: "slackConfigs", given: `{"text": "Ours"}`, ownBody: true},
		{kind: "slackConfigs", given: `{"pretext": "Ours"}`},
		{kind: "slackConfigs", given: `{"messageText": "Ours"}`, ownBody: true},
		{kind: "pagerdutyConfigs", given: `{"severity": "info", "pagerDutyLinkConfigs": []}`},
		{kind: "pagerdutyConfigs", given: `{"description": "Ours"}`, ownBody: true},
		{kind: "pagerdutyConfigs", given: `{"details": [{"key": "firing", "value": "Ours"}]}`, ownBody: true},
		{kind: "emailConfigs", given: `{"to": "a@example.com"}`},
		{kind: "emailConfigs", given: `{"headers": [{"key": "sUBJECT", "value": "Ours"}]}`},
		{kind: "emailConfigs", given: `{"text": "Ours"}`, ownBody: true},
		{kind: "emailConfigs", given: `{"html": ""}`, ownBody: true},
		{kind: "telegramConfigs", given: `{"chatID": 1}`},
		{kind: "telegramConfigs", given: `{"message": "Ours", "parseMode": "Markdown"}`, ownBody: true},
	} {
		want := object{}
		if !c.ownBody {
			maps.Copy(want, in[object](t, messages, c.kind))
		}
		maps.Copy(want, decode(t, c.given))

		if got := completed(t, "critical", c.kind, c.given); !reflect.DeepEqual(got, want) {
			t.Errorf("%s %s becomes %.40v, want %.40v", c.kind, c.given, got, want)
		}
	}

	mail := completed(t, "info", "emailConfigs", `{"headers": [{"key": "Reply-To", "value": "a"}]}`, "alertmanager.formatSlack=false")
	if first, second := in[string](t, mail, "headers", 0, "key"), in[string](t, mail, "headers", 1, "key"); first != "Reply-To" || second != "Subject" {
		t.Errorf("the headers are %s and %s", first, second)
	}
	pager := completed(t, "critical", "pagerdutyConfigs", `{"details": [{"key": "owner", "value": "a"}]}`)
	if first, second := in[string](t, pager, "details", 0, "key"), in[string](t, pager, "details", 1, "key"); first != "owner" || second != "firing" {
		t.Errorf("the details are %s and %s", first, second)
	}
	if got := completed(t, "critical", "slackConfigs", `{}`, "alertmanager.formatSlack=false"); len(got) > 0 {
		t.Errorf("without formatSlack, the channel is %.40v", got)
	}
	if got := completed(t, "watchdog", "emailConfigs", `{}`); len(got) > 0 {
		t.Errorf("the watchdog's channel is %.40v", got)
	}
}

func TestChartMessageUsesTheSiteLabel(t *testing.T) {
	suite.Kubernetes(t)
	channel := completed(t, "critical", "slackConfigs", `{}`, "config.prometheus.cluster_label=etcd")
	templates, err := amtemplate.FromGlobs(nil)
	etcdtest.OK(t, err)

	labels := amtemplate.KV{"alertname": "EtcdTest", "etcd": "prod", "team": "<!here>"}
	data := amtemplate.Data{Status: "firing", CommonLabels: labels, GroupLabels: labels, Alerts: amtemplate.Alerts{{Status: "firing", Labels: labels}}}
	got, err := templates.ExecuteTextString(in[string](t, channel, "title"), data)
	etcdtest.OK(t, err)
	if want := "[FIRING] EtcdTest in prod (&lt;!here&gt;)"; got != want {
		t.Errorf("the title is %q, want %q", got, want)
	}
}

// These rules are the operator's, for the runs without it. Breaking one loses every alert.
func TestChartMessagesSuitTheOperator(t *testing.T) {
	form := string(messagesForm(t))
	if variable := regexp.MustCompile(`\$\(\w+\)`).FindString(form); variable != "" {
		t.Errorf("the operator's config-reloader takes %s for an environment variable", variable)
	}

	pager := in[object](t, decode(t, form), "pagerdutyConfigs")
	urls := []string{in[string](t, pager, "clientURL")}
	for _, link := range in[[]any](t, pager, "pagerDutyLinkConfigs") {
		urls = append(urls, in[string](t, link.(object), "href"))
	}
	for _, url := range urls {
		_, err := texttemplate.New("").Parse(url)
		etcdtest.OK(t, err)
	}
}

func TestChartGivesTheMessageToUrgentChannelsFirst(t *testing.T) {
	suite.Kubernetes(t)
	all := []string{"critical", "critical-no-paging", "info", "info-no-paging", "warning", "warning-no-paging"}

	for name, c := range map[string]struct {
		channels, plain string
	}{
		"Slack and PagerDuty": {channels: `{"slackConfigs": [{}], "pagerdutyConfigs": [{}]}`},
		"all three kinds":     {channels: `{"slackConfigs": [{}], "pagerdutyConfigs": [{}], "emailConfigs": [{}]}`, plain: "info"},
		"large texts": {
			channels: `{"slackConfigs": [{}, {"text": "` + strings.Repeat("x", 28_000) + `"}], "pagerdutyConfigs": [{}]}`,
			plain:    "critical-no-paging",
		},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "values.json")
			channels := decode(t, c.channels)
			writeJSON(t, file, object{"alertmanager": object{"receivers": object{"critical": channels, "warning": channels, "info": channels}}})
			text := template(t, "alertmanager.yaml", "--values="+file, "preset=kubeadm,clusterName=a,config.alerts.no_paging={a}")

			config := objects(t, text)["AlertmanagerConfig"]
			applied, err := json.Marshal(config)
			etcdtest.OK(t, err)
			limits.AppliedObject.Check(t, "the AlertmanagerConfig", string(applied))

			var first string
			if warning := regexp.MustCompile(`# WARNING: .* Channels in ([\w-]+)`).FindSubmatch(text); warning != nil {
				first = string(warning[1])
			}
			if first != c.plain {
				t.Errorf("the first receiver without room is %q, want %q", first, c.plain)
			}

			for i, name := range all {
				if !in[bool](t, config, "spec", "receivers", i+1, "slackConfigs", 0, "sendResolved") {
					t.Errorf("%s gets no resolution", name)
				}
			}
		})
	}
}

// TestMessagesOnOperator compares what the chart's receivers deliver, after the real operator has converted them,
// with the messages of the bundled file.
func TestMessagesOnOperator(t *testing.T) {
	suite.Kubernetes(t)
	if os.Getenv("ETCD_MONITOR_TEST_OPERATOR") == "" {
		t.Skip("builds the Prometheus Operator: make test-operator runs it")
	}

	sinks := alerttest.NewSinks(t)
	file := sinks.WriteConfig(t, absolute(t, "../rules"), 1800, "")
	want := sinks.Messages(t, alerttest.Run(t, buildtest.Tool(t, "alertmanager"), file))

	k, sinks := startStack(t), alerttest.NewSinks(t)
	k.installReceivers(t, sinks)
	config := decode(t, k.generated(t, "alertmanager-stack-generated", "alertmanager", []*team{{namespace: "monitoring", release: "etcd-monitor"}}))
	config["route"] = object{
		"receiver": "monitoring/etcd-monitor/critical", "group_by": []string{"alertname", "cluster"},
		"group_interval": "1s", "repeat_interval": "1s",
	}

	// The site has a template with one of our names. Its user name shows that template, and our fields do not.
	k.write(t, "site.tmpl", `{{ define "etcd.status" }}etcd-monitor{{ end }}`)
	config["templates"] = []string{k.file("site.tmpl")}
	writeJSON(t, k.file("alertmanager.yml"), config)
	got := sinks.Messages(t, alerttest.Run(t, buildtest.Tool(t, "alertmanager"), k.file("alertmanager.yml")))

	for key := range want {
		if strings.HasPrefix(key, "pagerduty") {
			if event := chartEvent(t, want[key]); !reflect.DeepEqual(decode(t, got[key]), event) {
				t.Errorf("%s:\n%v\nwant\n%v", key, decode(t, got[key]), event)
			}
		} else if got[key] != want[key] {
			t.Errorf("%s:\n%s\nwant\n%s", key, got[key], want[key])
		}
	}
}

// installReceivers installs a release whose pages go to the sinks.
func (k *controlPlane) installReceivers(t *testing.T, sinks *alerttest.Sinks) {
	t.Helper()
	flags := []string{"create", "secret", "generic", "team", "--namespace=monitoring"}
	for _, name := range []string{"slack_url", "pagerduty_key", "smtp_password"} {
		flags = append(flags, "--from-literal="+name+"="+strings.TrimSpace(string(read(t, filepath.Join(sinks.SecretsDir, name)))))
	}
	k.kubectl(t, flags...)

	secret := func(key string) object { return object{"name": "team", "key": key} }
	writeJSON(t, k.file("values.json"), object{"alertmanager": object{"receivers": object{"critical": object{
		"slackConfigs":     []object{{"apiURL": secret("slack_url"), "channel": "#etcd-alerts", "username": `{{ template "etcd.status" . }}`}},
		"pagerdutyConfigs": []object{{"url": sinks.URL + "/pagerduty", "routingKey": secret("pagerduty_key")}},
		"emailConfigs": []object{{
			"to": "team@example.com", "from": "etcd@example.com", "smarthost": sinks.MailAddress, "requireTLS": false,
			"authUsername": "etcd-monitor@example.com", "authPassword": secret("smtp_password"),
		}},
	}}}})
	k.helm(t, "install", "etcd-monitor", chart, "--namespace=monitoring", "--values="+k.file("values.json"),
		"--set=endpoints={http://127.0.0.1:1},dashboards.enabled=false")
}

// chartEvent applies to a PagerDuty event of the bundled file what the operator forces the chart to do differently.
func chartEvent(t *testing.T, bundled string) object {
	t.Helper()
	event := decode(t, bundled)
	in[object](t, event, "payload")["source"] = "Alertmanager"

	links := in[[]any](t, event, "links")
	silence := len(links) - 1
	in[object](t, event, "payload", "custom_details")["silence"] = in[string](t, event, "links", silence, "href")
	event["links"] = links[:silence]
	return event
}
