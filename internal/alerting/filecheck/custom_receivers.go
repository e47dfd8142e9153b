package filecheck

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	texttemplate "text/template"

	"github.com/prometheus/alertmanager/template"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// requiredSettings lists the settings without which Alertmanager refuses an integration, from its config package.
// Each is a list of alternatives, which may also be given as files. Any further rules are left to amtool.
var requiredSettings = map[string][]string{
	"discord_configs":    {"webhook_url"},
	"email_configs":      {"to", "from", "smarthost"},
	"mattermost_configs": {"webhook_url"},
	"msteams_configs":    {"webhook_url"},
	"msteamsv2_configs":  {"webhook_url"},
	"opsgenie_configs":   {"api_key"},
	"pagerduty_configs":  {"routing_key service_key"},
	"pushover_configs":   {"user_key", "token"},
	"slack_configs":      {"api_url app_token"},
	"telegram_configs":   {"bot_token", "chat_id"},
	"victorops_configs":  {"api_key", "routing_key"},
	"webhook_configs":    {"url"},
}

// checkOwnReceivers checks the receivers in a file of custom routes.
func (c *routesChecker) checkOwnReceivers() {
	c.checkNames(c.Top, "receivers", "receiver")

	for i, receiver := range yamlnode.Items(yamlnode.Get(c.Top, "receivers")) {
		path, name := yamlnode.IndexPath("receivers", i), yamlnode.Text(receiver, "name")
		c.Defined = append(c.Defined, name)
		if !hasIntegration(receiver) {
			c.Empty = append(c.Empty, name)
		}

		switch {
		case name == "nobody" || name == "watchdog":
			c.addProblem(receiver, path, "the receiver %s cannot be replaced, because the helper alerts depend on it: choose another name", name)
		case slices.Contains(config.Channels, name) && !hasIntegration(receiver):
			c.suspects.addProblem(receiver, path, "replaces the channel %s, but has no integration, so it notifies nobody", name)
		case name == "webhook" && c.alerts.WatchdogFile == "" && yamlnode.Get(receiver, "webhook_configs") == nil:
			c.suspects.addProblem(receiver, path, "also gets EtcdMonitorWatchdog every five minutes: set alerts.watchdog_url_file, or replace another channel")
		}
		yamlnode.Walk(receiver, yaml.MappingNode, path, "", c.checkIntegration)
		yamlnode.Walk(receiver, yaml.MappingNode, path, "", c.checkHTTPConfig)
		yamlnode.Walk(receiver, yaml.ScalarNode, path, "", c.checkReceiverValue)
	}

	if len(c.problems) == 0 {
		c.executeTemplates(c.Top, c.loadTemplates)
	}
}

// hasIntegration reports whether a receiver sends its alerts anywhere.
func hasIntegration(receiver *yaml.Node) (has bool) {
	yamlnode.Each(receiver, "", func(key, value *yaml.Node, _ string) {
		has = has || strings.HasSuffix(key.Value, "_configs") && len(value.Content) > 0
	})
	return has
}

// NamesMailServer reports whether a file of custom routes has a mail server of its own. The global section then has
// no login, because Alertmanager would offer it to that server too, and so its server is of no use to the file.
func NamesMailServer(top *yaml.Node) bool {
	hasServer := func(email *yaml.Node) bool { return yamlnode.Text(email, "smarthost") != "" }
	return slices.ContainsFunc(yamlnode.Items(yamlnode.Get(top, "receivers")), func(receiver *yaml.Node) bool {
		return slices.ContainsFunc(yamlnode.Items(yamlnode.Get(receiver, "email_configs")), hasServer)
	})
}

func (c *routesChecker) checkIntegration(n *yaml.Node, path, key string) {
	if c.freeForm[n] || c.types[n].name != "mapping" {
		return
	}

	yamlnode.Each(n, path, func(setting, _ *yaml.Node, path string) {
		if yamlnode.Text(n, setting.Value) != "" && yamlnode.Text(n, setting.Value+"_file") != "" {
			c.addProblem(setting, path, "cannot be combined with %s_file", setting.Value)
		}
	})

	for _, required := range requiredSettings[key] {
		names := strings.Fields(required)
		isSet := func(name string) bool {
			return yamlnode.Text(n, name) != "" || yamlnode.Text(n, name+"_file") != "" || c.isGlobal(key, name)
		}
		if !slices.ContainsFunc(names, isSet) {
			c.addProblem(n, path, "has no %s, so Alertmanager would not start", strings.Join(names, " or "))
		}
	}
}

// isGlobal reports whether the global section of the rendered configuration has a default for a setting.
func (c *routesChecker) isGlobal(integration, setting string) bool {
	switch integration {
	case "email_configs":
		return c.alerts.Email.Enabled && (setting == "from" || setting == "smarthost" && !NamesMailServer(c.Top))
	case "slack_configs":
		return c.alerts.Slack.Enabled
	}
	return false
}

// slackBotURL is the same for every bot, whose token is a setting of its own.
const slackBotURL = "https://slack.com/api/chat.postMessage"

func (c *routesChecker) checkReceiverValue(n *yaml.Node, path, key string) {
	if c.types[n].isSecret && n.Value != "" && n.Value != slackBotURL || hasPassword(n.Value) {
		c.noteSecret(n, path, key)
	}

	if !isTemplate(n, key) {
		return
	}
	if _, err := texttemplate.New("").Funcs(texttemplate.FuncMap(template.DefaultFuncs)).Parse(n.Value); err != nil {
		c.addProblem(n, path, "is not a valid template: %s", trimTemplateError(err))
	}
}

// noteSecret records an inline secret, with the key that reads it from a file.
func (c *routesChecker) noteSecret(n *yaml.Node, path, key string) {
	advice := "Alertmanager has no _file form for it"
	if fileKey := c.types[n].fileKey; fileKey != "" {
		advice = "put it into a file on the Alertmanager host, and name that in " + fileKey
	}

	found := checker{file: c.file}
	found.addProblem(n, path, "is a secret: %s", advice)
	c.Secrets = append(c.Secrets, config.InlineSecret{Problem: found.problems[0], IsWebhookURL: key == "url" && !hasPassword(n.Value)})
}

func hasPassword(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	_, has := u.User.Password()
	return has
}

// loadTemplates returns Alertmanager's default templates and the bundled ones.
func (c *routesChecker) loadTemplates(o template.Option) (*template.Template, error) {
	t, err := template.FromGlobs(nil, o)
	if err != nil {
		return nil, err
	}

	for _, text := range c.templates {
		if err := t.Parse(bytes.NewReader(text)); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func (c *routesChecker) warnUnusedReceivers() {
	for i, name := range c.Defined {
		if !slices.Contains(c.Used, name) && !slices.Contains(config.Channels, name) {
			c.suspects.addProblem(yamlnode.Get(c.Top, "receivers").Content[i], yamlnode.IndexPath("receivers", i),
				"has no effect: no route leads to %q, and it is not named after a channel (%s)", name, strings.Join(config.Channels, ", "))
		}
	}
}
