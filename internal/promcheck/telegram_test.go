package promcheck

import (
	"fmt"
	"testing"
)

func TestDefaultTelegramMessageIsReportedAsInfo(t *testing.T) {
	const usual, own = `{{ template "telegram.default.message" . }}`, `{{ template "etcd.chat.text" . }}`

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
