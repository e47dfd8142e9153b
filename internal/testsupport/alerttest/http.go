package alerttest

import (
	"crypto/subtle"
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

// decodeJSON decodes the JSON body of a request into v and returns the raw body. If that fails, it fails the test
// and responds with status 400.
func (s *Sinks) decodeJSON(w http.ResponseWriter, r *http.Request, v any) (text string, ok bool) {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(body, v)
	}
	if err != nil {
		s.errorf("%s: %v", r.URL.Path, err)
		http.Error(w, err.Error(), http.StatusBadRequest)
		return "", false
	}
	return string(body), true
}

// serveSlack records a Slack webhook message and responds with "ok", the only plain-text response that
// Alertmanager accepts.
func (s *Sinks) serveSlack(w http.ResponseWriter, r *http.Request) {
	var m struct {
		Attachments []struct {
			Title, Color string
			Fields       []struct{ Title, Value string }
		}
	}
	text, ok := s.decodeJSON(w, r, &m)
	if !ok || len(m.Attachments) != 1 {
		s.errorf("slack: %d attachments", len(m.Attachments))
		return
	}
	a := m.Attachments[0]
	n := Notification{Channel: "slack", Title: a.Title, Resolved: a.Color == "good", Text: text}
	for _, f := range a.Fields {
		switch f.Title {
		case "Cluster":
			n.Cluster = strings.Trim(f.Value, "-") // "-" means no cluster
		case "Severity":
			n.Severity = f.Value
		}
	}
	s.add(n)
	_, _ = io.WriteString(w, "ok")
}

// servePagerDuty implements version 2 of the PagerDuty Events API.
func (s *Sinks) servePagerDuty(w http.ResponseWriter, r *http.Request) {
	var m struct {
		RoutingKey  string `json:"routing_key"`
		DedupKey    string `json:"dedup_key"`
		EventAction string `json:"event_action"`
		Payload     struct{ Summary, Source, Severity, Group string }
	}
	text, ok := s.decodeJSON(w, r, &m)
	switch {
	case !ok:
		return
	case m.RoutingKey != routingKey:
		s.errorf("pagerduty: routing key %q", m.RoutingKey)
	case m.Payload.Source == "", m.Payload.Summary == "", m.DedupKey == "":
		s.errorf("pagerduty: a required field is missing: %s", text)
	}
	n := Notification{
		Channel: "pagerduty", Resolved: m.EventAction == "resolve", Key: m.DedupKey, Text: text,
		Title: m.Payload.Summary, Cluster: m.Payload.Group, Severity: m.Payload.Severity,
	}
	s.add(n)
	w.WriteHeader(http.StatusAccepted)
}

// serveWebhook checks the bearer token and records one Notification for each alert in the request.
func (s *Sinks) serveWebhook(w http.ResponseWriter, r *http.Request) {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+WebhookToken)) != 1 {
		s.errorf("webhook: wrong token")
		http.Error(w, "wrong token", http.StatusUnauthorized)
		return
	}
	s.recordAlerts(w, r, "webhook")
}

func (s *Sinks) serveWatchdog(w http.ResponseWriter, r *http.Request) {
	s.recordAlerts(w, r, "watchdog")
}

func (s *Sinks) recordAlerts(w http.ResponseWriter, r *http.Request, channel string) {
	var m struct {
		Alerts []struct {
			Status string
			Labels map[string]string
		}
	}
	text, ok := s.decodeJSON(w, r, &m)
	if !ok {
		return
	}
	for _, a := range m.Alerts {
		s.add(Notification{
			Channel: channel, Alert: a.Labels["alertname"], Cluster: a.Labels["cluster"], Severity: a.Labels["severity"],
			Resolved: a.Status == "resolved", Text: text,
		})
	}
}
