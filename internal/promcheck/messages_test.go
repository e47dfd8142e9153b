package promcheck

import (
	"fmt"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestDefaultTelegramMessageIsReportedAsInfo(t *testing.T) {
	const usual, own = `{{ template "telegram.default.message" . }}`, `{{ .CommonLabels.alertname }}`

	for _, c := range []struct {
		name, receiver, message string
		want                    int
	}{
		{name: "the default", receiver: "chat", message: usual, want: 1},
		{name: "another message", receiver: "chat", message: own},
		{name: "not for our alerts", receiver: "pager", message: usual},
	} {
		f := healthyFacts(t)
		f.route("{receiver: " + c.receiver + ", routes: [{receiver: nobody, matchers: [severity=none]}]}")
		receivers := fmt.Sprintf("[{name: pager, slack_configs: [{}]}, {name: chat, telegram_configs: [{message: %q}]}]", c.message)
		f.routing.err = parseYAML(receivers, &f.routing.value.Receivers)

		r := judge(f, nil)

		found := filter(r.findings(Info), func(f Finding) bool { return f.Code == codeTelegramDefaultMessage })
		if len(found) != c.want || codes(r) != "" {
			t.Errorf("%s: got %v, want %d about Telegram, and only info", c.name, r.Findings, c.want)
		}
	}
}

func TestMessageWithoutItsTemplatesIsReported(t *testing.T) {
	const call, inline = `{{ template "etcd.title" . }}`, `{{ define "etcd.title" }}etcd{{ end }}{{ template "etcd.title" . }}`

	for _, c := range []struct {
		name, receiver, title, templates string
		want                             cluster.Severity
	}{
		{name: "forgotten", receiver: "chat", title: call, want: cluster.Critical},
		{name: "only Debian's", receiver: "chat", title: call, templates: "/etc/prometheus/alertmanager_templates/*.tmpl", want: Info},
		{name: "as rendered", receiver: "chat", title: call, templates: "/other/*.tmpl, /etc/site/alertmanager/templates/*.tmpl"},
		{name: "as in the chart's Secret", receiver: "chat", title: call, templates: "/etc/alertmanager/config/*.tmpl"},
		{name: "defined in place, as by the chart", receiver: "chat", title: inline},
		{name: "not for our alerts", receiver: "pager", title: call},
	} {
		f := healthyFacts(t)
		f.route("{receiver: " + c.receiver + ", routes: [{receiver: nobody, matchers: [severity=none]}]}")
		text := fmt.Sprintf("{templates: [%s], receivers: [{name: pager, slack_configs: [{}]}, {name: chat, email_configs: [{headers: {Subject: %q}}]}]}",
			c.templates, c.title)
		f.routing.err = parseYAML(text, &f.routing.value)

		r := judge(f, nil)

		found := lists.First(r.Findings, func(f Finding) bool { return f.Code == codeTemplatesMissing })
		if found.Severity != c.want {
			t.Errorf("%s: got %v, want the severity %q", c.name, r.Findings, c.want)
		}
	}
}
