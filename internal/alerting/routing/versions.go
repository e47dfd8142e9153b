package routing

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// VersionRequirements returns a sentence for each setting that does not work in Alertmanager 0.25, the oldest
// version that the manual covers. Settings that need url_file are among them: 0.25 would accept an inline URL
// instead, but the URL is a secret and must not appear in the configuration.
func VersionRequirements(a config.Alerts) []string {
	const refused = ": earlier versions fail to start if the configuration contains "
	var all []string

	if a.WatchdogFile != "" {
		all = append(all, "alerts.watchdog_url_file requires Alertmanager 0.26"+refused+"url_file.")
	}
	if a.UsesBundledReceiver("webhook") {
		all = append(all, "alerts.webhook requires Alertmanager 0.26"+refused+"url_file.")

		switch headers := config.SplitHeaders(a.Webhook); {
		case len(headers.Others) > 0:
			all = append(all, "alerts.webhook.headers requires Alertmanager 0.28"+refused+"http_headers.")
		case usernameIsSecret(headers):
			all = append(all, "alerts.webhook.headers requires Alertmanager 0.27"+refused+"username_file.")
		}
	}
	if a.Email.Enabled && a.Email.Username != "" && a.Email.PasswordFile != "" {
		all = append(all, "alerts.email.password_file requires Alertmanager 0.27 if the file ends with a newline.")
	}
	return all
}

// withRequirements appends sentences to the comment at the top of a file.
func withRequirements(comment string, sentences []string) string {
	return strings.Join(append([]string{comment}, sentences...), "\n# ")
}
