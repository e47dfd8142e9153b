package routing

import (
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// configureReceivers removes the receivers of disabled or replaced channels and fills in the settings of the rest. In the bundled
// file, "webhook" points to etcd-monitor itself, whereas alerts.webhook in the user's configuration points to
// a third-party service.
func (r *renderer) configureReceivers() {
	all := yamlnode.Get(r.root, "receivers")
	var kept []*yaml.Node
	for _, n := range yamlnode.Items(all) {
		switch name := yamlnode.Text(n, "name"); name {
		case "nobody":
			kept = append(kept, n)
		case "watchdog":
			if r.alerts.WatchdogFile != "" {
				yamlnode.Set(yamlnode.Items(yamlnode.Get(n, "webhook_configs"))[0], "url_file", r.alerts.WatchdogFile)
				kept = append(kept, n)
			}
		case "webhook":
			kept = append(kept, r.webhookReceivers(n)...)
		default:
			if r.alerts.UsesBundledReceiver(name) {
				r.configureReceiver(name, n)
				kept = append(kept, n)
			}
		}
	}
	all.Content = kept
}

func (r *renderer) configureReceiver(name string, n *yaml.Node) {
	c := yamlnode.Items(yamlnode.Get(n, name+"_configs"))[0]
	switch name {
	case "pagerduty":
		p := r.alerts.PagerDuty
		yamlnode.Set(c, "routing_key_file", r.secretFile(p.KeyFile, "alerts.pagerduty.integration_key", "pagerduty_key", p.Key))
	case "slack":
		s := r.alerts.Slack
		yamlnode.Drop(c, "channel")
		if s.Channel != "" {
			yamlnode.Set(c, "channel", s.Channel)
		}
		yamlnode.Set(c, "username", s.Username)
		if s.Emoji != "" {
			yamlnode.Set(c, "icon_emoji", s.Emoji)
		}
	case "email":
		yamlnode.Set(c, "to", strings.Join(r.alerts.Email.To, ", "))
	}
}

// webhookReceivers creates the receivers for the webhook and console channels by copying the bundled webhook receiver.
func (r *renderer) webhookReceivers(bundled *yaml.Node) []*yaml.Node {
	var made []*yaml.Node
	if r.alerts.UsesBundledReceiver("webhook") {
		n := yamlnode.Clone(bundled)
		c := yamlnode.Items(yamlnode.Get(n, "webhook_configs"))[0]
		yamlnode.Drop(c, "url", "http_config")
		c.HeadComment, c.Content[0].HeadComment = "", ""
		yamlnode.Set(c, "url_file", r.secretFile("", "alerts.webhook.url", "webhook_url", r.alerts.Webhook.URL))
		if h := r.headers(); len(h.Content) > 0 {
			yamlnode.Set(c, "http_config", h)
		}
		made = append(made, n)
	}

	if r.alerts.UsesBundledReceiver("console") {
		n := yamlnode.Clone(bundled)
		yamlnode.Set(n, "name", "console")
		c := yamlnode.Items(yamlnode.Get(n, "webhook_configs"))[0]
		yamlnode.Set(c, "url", strings.TrimSuffix(r.opts.ConsoleURL, "/")+"/api/v1/alerts/webhook")
		if file := r.alerts.Console.TokenFile; file != "" {
			yamlnode.Set(yamlnode.Get(yamlnode.Get(c, "http_config"), "authorization"), "credentials_file", file)
		} else if isLocalHTTP(r.opts.ConsoleURL) {
			// An inherited proxy would deliver to its own host.
			yamlnode.Set(c, "http_config", yamlnode.Mapping())
		} else {
			yamlnode.Drop(c, "http_config")
		}
		made = append(made, n)
	}
	return made
}

// isLocalHTTP reports whether a URL needs neither a proxy nor a CA.
func isLocalHTTP(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// authorizationKey is the configuration key of the webhook's login.
const authorizationKey = "alerts.webhook.headers.Authorization"

// headers returns the http_config that sets the webhook's HTTP headers.
func (r *renderer) headers() *yaml.Node {
	h := config.SplitHeaders(r.alerts.Webhook)
	out, others := yamlnode.Mapping(), yamlnode.Mapping()

	if h.Scheme == config.BasicScheme {
		yamlnode.Set(out, "basic_auth", r.basicAuth(h))
	} else if h.Scheme != "" {
		file := r.secretFile("", authorizationKey, "webhook_credentials", h.Credentials)
		yamlnode.Set(out, "authorization", yamlnode.Mapping("type", h.Scheme, "credentials_file", file))
	}

	for _, name := range slices.Sorted(maps.Keys(h.Others)) {
		file := r.secretFile("", "alerts.webhook.headers."+name, "webhook_header_"+strings.ToLower(name), h.Others[name])
		yamlnode.Set(others, name, yamlnode.Mapping("files", yamlnode.List(file)))
	}
	if len(others.Content) > 0 {
		yamlnode.Set(out, "http_headers", others)
	}
	return out
}

func (r *renderer) basicAuth(h config.WebhookHeaders) *yaml.Node {
	login := yamlnode.Mapping()
	if usernameIsSecret(h) {
		yamlnode.Set(login, "username_file", r.secretFile("", authorizationKey, "webhook_username", h.Username))
	} else {
		yamlnode.Set(login, "username", h.Username.Reveal())
	}

	if h.Credentials != "" {
		yamlnode.Set(login, "password_file", r.secretFile("", authorizationKey, "webhook_password", h.Credentials))
	}
	return login
}

// usernameIsSecret recognises services that take an API key as the user name, with no password or one like "X".
func usernameIsSecret(h config.WebhookHeaders) bool {
	return h.Username != "" && len(h.Credentials) <= 1
}
