package filecheck

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// checkHTTPConfig reports logins and headers for which Alertmanager rejects the whole file.
func (c *amChecker) checkHTTPConfig(n *yaml.Node, path, key string) {
	if key != "http_config" {
		return
	}

	authorization := yamlnode.Get(n, "authorization")
	if strings.EqualFold(strings.TrimSpace(yamlnode.Text(authorization, "type")), config.BasicScheme) {
		c.addProblem(authorization, path+".authorization.type", "must not be Basic: use basic_auth")
	}
	if authorization != nil && yamlnode.Get(n, "basic_auth") != nil {
		c.addProblem(authorization, path+".authorization", "cannot be combined with basic_auth")
	}

	yamlnode.Each(yamlnode.Get(n, "http_headers"), path+".http_headers", func(name, _ *yaml.Node, path string) {
		if config.IsReservedHeader(name.Value) {
			c.addProblem(name, path, "Alertmanager does not allow this header to be set")
		}
	})
}

// checkSmarthost checks the address of a mail server.
func (c *amChecker) checkSmarthost(n *yaml.Node, path string) {
	if n.Value == "" {
		return
	}

	host, port, err := net.SplitHostPort(n.Value)
	_, notIP := netip.ParseAddr(host)
	invalidHost := notIP != nil && strings.ContainsAny(host, ":/@, ")
	if err != nil || port == "" || invalidHost {
		c.addProblem(n, path, "is not an address like smtp.example.com:587")
	}
}

// checkChannels reports settings that may keep messages from arriving where they should. These are only warnings,
// because the outcome depends on the other side or on Alertmanager's version.
func (c *amChecker) checkChannels(top *yaml.Node) {
	global := yamlnode.Get(top, "global")
	yamlnode.Walk(top, yaml.MappingNode, "", "", func(n *yaml.Node, path, key string) {
		switch key {
		case "slack_configs":
			c.checkSlackChannel(n, global, path)
		case "email_configs":
			c.checkMailTLS(n, global, path)
		}
	})
}

// checkSlackChannel reports a `channel` that Slack ignores if the webhook belongs to a Slack app. Legacy custom
// integrations honour the setting, and the URL does not reveal the webhook's type. A token needs the channel.
func (c *amChecker) checkSlackChannel(slack, global *yaml.Node, path string) {
	address := cmp.Or(yamlnode.Text(slack, "api_url"), yamlnode.Text(global, "slack_api_url"))
	mayBeApp := address == "" || strings.HasPrefix(address, "https://hooks.slack.com/")
	hasToken := cmp.Or(yamlnode.Text(slack, "app_token"), yamlnode.Text(slack, "app_token_file"),
		yamlnode.Text(global, "slack_app_token"), yamlnode.Text(global, "slack_app_token_file")) != ""
	usesToken := hasToken && yamlnode.Text(slack, "api_url") == ""
	if mayBeApp && !usesToken && yamlnode.Text(slack, "channel") != "" {
		c.addProblem(yamlnode.Get(slack, "channel"), path+".channel",
			"Slack ignores channel, username and icon for app webhooks: alerts go to the channel that the webhook was created for")
	}
}

func (c *amChecker) checkMailTLS(email, global *yaml.Node, path string) {
	setting := func(key string) string { return cmp.Or(yamlnode.Text(email, key), yamlnode.Text(global, "smtp_"+key)) }
	host, port, err := net.SplitHostPort(setting("smarthost"))
	if err != nil || setting("force_implicit_tls") != "" {
		return // checkSmarthost reports the first, and with the second the port says nothing about TLS.
	}

	implicitTLS := port == strconv.Itoa(config.ImplicitTLSPort)
	startTLS := !slices.Contains([]string{"false", "no", "off"}, strings.ToLower(setting("require_tls")))
	loginNeedsTLS := setting("auth_username") != "" && config.PlainLoginNeedsTLS(host)
	switch {
	case implicitTLS && startTLS:
		c.addProblem(email, path, "older versions of Alertmanager, such as 0.25, send no email to port 465 unless require_tls is false; TLS is used anyway")
	case !implicitTLS && !startTLS && loginNeedsTLS:
		c.addProblem(email, path, "require_tls is false, and Alertmanager refuses a PLAIN login without TLS, so most servers will get no email")
	}
}
