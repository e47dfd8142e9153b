package alerttest

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

// variable matches what differs between two receivers with the same message: their names, and PagerDuty's key.
var variable = regexp.MustCompile(`receiver=[\w%-]+|"dedup_key":"\w+",`)

// Messages has a page fire and resolve, and returns what Slack, PagerDuty and mail got, by keys such as "slack firing".
// The page's labels and annotations contain markup, which must stay text. Alertmanager must repeat itself every few seconds.
func (s *Sinks) Messages(t testing.TB, alertmanager *Alertmanager) map[string]string {
	t.Helper()
	messages := map[string]string{}

	// The times are fixed, because messages show them.
	start := time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)
	page := Alert{
		Labels: map[string]string{
			"alertname": "EtcdMemberDown", "severity": "critical", "origin": "exporter", "kind": "member_down",
			"cluster": "prod", "member": "<!channel>",
		},
		Annotations: map[string]string{
			"summary": "<!channel> is down.", "description": "<script> is silent.", "resolved": "<!channel> was down.",
			"command": "ping m0", "runbook_url": "https://example.com/runbook?a&b", "status_url": "http://example.com/status",
			"dashboard_url": "javascript:alert(1)",
		},
		StartsAt: &start,
	}
	collect := func(state string, since time.Time) {
		for _, channel := range []string{"slack", "pagerduty", "email"} {
			n := s.Await(t, time.Minute, channel+" "+state, func(n Notification) bool {
				return n.Channel == channel && n.Resolved == (state == "resolved") && n.At.After(since)
			})
			messages[channel+" "+state] = variable.ReplaceAllString(strings.ReplaceAll(n.Text, alertmanager.URL, "URL"), "")
		}
	}

	alertmanager.Post(page)
	collect("firing", start)
	collect("firing", time.Now()) // A repetition shows that Alertmanager has recorded the first, and so will resolve it.

	page.EndsAt = new(start.Add(time.Hour))
	alertmanager.Post(page)
	collect("resolved", start)

	for _, state := range []string{"firing", "resolved"} {
		_, html, _ := strings.Cut(messages["email "+state], "<!doctype")
		for _, text := range []string{html, strings.ReplaceAll(messages["slack "+state], `\u003c`, "<")} {
			if !strings.Contains(text, "lt;!channel") || strings.Contains(text, "<!channel") || strings.Contains(text, "<script") {
				t.Errorf("the markup is not escaped: %s", text)
			}
		}
	}
	return messages
}
