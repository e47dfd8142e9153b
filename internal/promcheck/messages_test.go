package promcheck

import (
	"fmt"
	"strings"
	"testing"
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
		want                             Code
	}{
		{name: "forgotten", receiver: "chat", title: call, templates: "[]", want: codeTemplatesMissing},
		{name: "loaded", receiver: "chat", title: call, templates: "[/etc/site/*.tmpl]"},
		{name: "defined in place, as by the chart", receiver: "chat", title: inline, templates: "[]"},
		{name: "not for our alerts", receiver: "pager", title: call, templates: "[]"},
	} {
		f := healthyFacts(t)
		f.route("{receiver: " + c.receiver + ", routes: [{receiver: nobody, matchers: [severity=none]}]}")
		text := fmt.Sprintf("{templates: %s, receivers: [{name: pager, slack_configs: [{}]}, {name: chat, email_configs: [{headers: {Subject: %q}}]}]}",
			c.templates, c.title)
		f.routing.err = parseYAML(text, &f.routing.value)

		if r := judge(f, nil); !strings.Contains(codes(r), string(c.want)) || c.want == "" && codes(r) != "" {
			t.Errorf("%s: got %v, want %q", c.name, r.Findings, c.want)
		}
	}
}
