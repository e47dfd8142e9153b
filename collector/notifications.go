package collector

import "github.com/prometheus/client_golang/prometheus"

var (
	notificationsTotal = counter("etcd_monitor_alert_notifications_total",
		"Requests from Alertmanager to /api/v1/alerts/webhook, by result: accepted, refused (wrong credentials), malformed, too_large, busy (Alertmanager retries).",
		"result")
	alertsTotal = counter("etcd_monitor_alerts_received_total",
		"Alerts in accepted notifications, including repeated ones, by status: firing, resolved.",
		"status")
	alertsOmitted = counter("etcd_monitor_alerts_left_out_total",
		"Alerts missing from accepted notifications: Alertmanager truncated the notification, or the alert was invalid.")
)

var notificationFamilies = []*family{notificationsTotal, alertsTotal, alertsOmitted}

// Notifications counts the notifications that Alertmanager sends to etcd-monitor.
type Notifications struct {
	requests, alerts *prometheus.CounterVec
	omitted          prometheus.Counter
}

// newNotifications registers the notification counters and initialises every series to 0.
func newNotifications(r prometheus.Registerer) *Notifications {
	n := &Notifications{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: notificationsTotal.name, Help: notificationsTotal.help}, notificationsTotal.labels),
		alerts:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: alertsTotal.name, Help: alertsTotal.help}, alertsTotal.labels),
		omitted:  prometheus.NewCounter(prometheus.CounterOpts{Name: alertsOmitted.name, Help: alertsOmitted.help}),
	}
	r.MustRegister(n.requests, n.alerts, n.omitted)
	for _, result := range []string{"accepted", "refused", "malformed", "too_large", "busy"} {
		n.requests.WithLabelValues(result)
	}
	for _, status := range []string{"firing", "resolved"} {
		n.alerts.WithLabelValues(status)
	}
	return n
}

// Notification counts one webhook request from Alertmanager with the given result.
func (n *Notifications) Notification(result string) { n.requests.WithLabelValues(result).Inc() }

// Alert counts an alert that was accepted.
func (n *Notifications) Alert(firing bool) {
	status := "resolved"
	if firing {
		status = "firing"
	}
	n.alerts.WithLabelValues(status).Inc()
}

// LeftOut counts alerts that were missing from a notification.
func (n *Notifications) LeftOut(count uint64) { n.omitted.Add(float64(count)) }
