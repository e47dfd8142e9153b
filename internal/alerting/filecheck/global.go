package filecheck

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/alertmanager/pkg/labels"
	"go.yaml.in/yaml/v4"
	"golang.org/x/net/http/httpproxy"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A GlobalConflict is a setting in the global section of an Alertmanager that harms a receiver of ours. The additions
// cannot prevent these: Alertmanager has no way to unset an inherited value, and a receiver with an http_config of
// its own loses the proxy and the CAs.
type GlobalConflict struct {
	Receiver     string
	Path         string // of the receiver's entry
	Harm, Remedy string // whole sentences
	// MayBeHarmless is true if the receiver lacks a proxy or a CA, which its server may not need.
	MayBeHarmless bool

	entry *yaml.Node
}

// RunningConflicts returns the conflicts in the configuration that a running Alertmanager reports.
func RunningConflicts(top *yaml.Node) []GlobalConflict { return globalConflicts(top, true) }

func (c *amChecker) checkGlobalConflicts(top *yaml.Node) {
	for _, conflict := range globalConflicts(top, false) {
		c.addProblem(conflict.entry, conflict.Path, "%s %s", conflict.Harm, conflict.Remedy)
	}
}

func globalConflicts(top *yaml.Node, isResolved bool) (all []GlobalConflict) {
	ours, relays := ourReceivers(top), siteRelays(top)

	for i, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		name := yamlnode.Text(receiver, "name")
		if !ours[name] {
			continue
		}

		yamlnode.Each(receiver, yamlnode.IndexPath("receivers", i), func(kind, entries *yaml.Node, path string) {
			for j, entry := range yamlnode.Present(entries) {
				h := heir{entry: entry, global: yamlnode.Get(top, "global"), isResolved: isResolved}
				h.check(name, kind.Value, relays)

				for _, c := range h.conflicts {
					c.Receiver, c.entry, c.Path = name, entry, yamlnode.IndexPath(path, j)
					all = append(all, c)
				}
			}
		})
	}
	return all
}

// ourReceivers reports for each receiver whether only the routes of the additions or of the chart name it. What any
// other receiver inherits is the site's own choice.
func ourReceivers(top *yaml.Node) map[string]bool {
	ours := map[string]bool{}

	var visit func(route *yaml.Node, isOurs bool)
	visit = func(route *yaml.Node, isOurs bool) {
		isOurs = isOurs || isOurRoute(route)

		name := yamlnode.Text(route, "receiver")
		if was, seen := ours[name]; was || !seen {
			ours[name] = isOurs
		}
		for _, child := range yamlnode.Items(yamlnode.Get(route, "routes")) {
			visit(child, isOurs)
		}
	}

	visit(yamlnode.Get(top, "route"), false)
	return ours
}

func isOurRoute(route *yaml.Node) bool {
	values := map[string]string{}
	for _, text := range yamlnode.Items(yamlnode.Get(route, "matchers")) {
		m, err := labels.ParseMatcher(text.Value) // checkMatchers reports an error.
		if err == nil && (m.Type == labels.MatchEqual || m.Type == labels.MatchRegexp) {
			values[m.Name] = m.Value
		}
	}

	takesAllOfOurs := values["alertname"] == "Etcd.+" && values["origin"] == strings.Join(rulefile.Names, "|")
	return takesAllOfOurs || values["alertname"] == rulefile.WatchdogAlert
}

// siteRelays returns the hosts for which the global mail settings are meant: the global one, or without it, those of
// the site's own receivers.
func siteRelays(top *yaml.Node) (hosts []string) {
	if address := yamlnode.Text(yamlnode.Get(top, "global"), "smtp_smarthost"); address != "" {
		return []string{hostOf(address)}
	}

	ours := ourReceivers(top)
	for _, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		for _, entry := range yamlnode.Items(yamlnode.Get(receiver, "email_configs")) {
			if !ours[yamlnode.Text(receiver, "name")] {
				hosts = append(hosts, hostOf(yamlnode.Text(entry, "smarthost")))
			}
		}
	}
	return hosts
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // checkSmarthost reports an invalid address.
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// heir is one entry of a receiver, with the global section from which it inherits.
type heir struct {
	entry, global *yaml.Node
	// isResolved is true for the configuration that a running Alertmanager reports. It has copied the inherited
	// settings into the entry, and masked all secrets, so a setting counts as inherited if it equals the global one.
	isResolved bool

	conflicts []GlobalConflict
}

func (h *heir) report(harm, remedy string) {
	h.conflicts = append(h.conflicts, GlobalConflict{Harm: harm, Remedy: remedy})
}

// inherits reports whether the entry takes a setting from the global section, where its key has a prefix. A secret
// and its file are one setting.
func (h *heir) inherits(prefix, key string) bool {
	own := []*yaml.Node{yamlnode.Get(h.entry, key), yamlnode.Get(h.entry, key+"_file")}
	global := []*yaml.Node{yamlnode.Get(h.global, prefix+key), yamlnode.Get(h.global, prefix+key+"_file")}

	switch {
	case !slices.ContainsFunc(global, isSet):
		return false
	case h.isResolved:
		return slices.EqualFunc(own, global, sameValue)
	}
	return !slices.ContainsFunc(own, isSet)
}

// isSet is false for an empty text, which Alertmanager treats like a missing one.
func isSet(n *yaml.Node) bool { return n != nil && (n.Kind != yaml.ScalarNode || n.Value != "") }

func sameValue(a, b *yaml.Node) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, sameValue)
}

func (h *heir) check(receiver, kind string, relays []string) {
	switch {
	case kind == "email_configs":
		h.checkMail(relays)
	case h.usesSiteAddress(kind):
		// The global settings are meant for this server.
	case kind == "slack_configs" && h.isDivertedToSlackApp():
		h.report("The global slack_app_token overrides api_url_file, so the messages go to the Slack app instead of the webhook.",
			"Move the token to your own Slack receivers, as app_token or app_token_file.")
	case h.inherits("", "http_config"):
		h.checkInheritedHTTP()
	case receiver != consoleReceiver:
		h.checkOwnHTTP()
	}
}

// consoleReceiver is the exporter itself in the additions. It is on the site's own network, and pages nobody.
const consoleReceiver = "etcd-console"

// siteAddresses has the integrations of ours that can take their address from the global section. The value that
// Alertmanager uses by default is a public service, and not a server that the site has chosen.
var siteAddresses = map[string]struct{ prefix, key, byDefault string }{
	"slack_configs":     {prefix: "slack_", key: "api_url"},
	"pagerduty_configs": {prefix: "pagerduty_", key: "url", byDefault: "https://events.pagerduty.com/v2/enqueue"},
	"telegram_configs":  {prefix: "telegram_", key: "api_url", byDefault: "https://api.telegram.org"},
}

func (h *heir) usesSiteAddress(kind string) bool {
	a, has := siteAddresses[kind]
	isDefault := a.byDefault != "" && yamlnode.Text(h.global, a.prefix+a.key) == a.byDefault
	return has && h.inherits(a.prefix, a.key) && !isDefault
}

// isDivertedToSlackApp follows Alertmanager, which lets an inline api_url or an authorization keep the token away,
// but not an api_url_file.
func (h *heir) isDivertedToSlackApp() bool {
	hasAuthorization := yamlnode.Get(yamlnode.Get(h.entry, "http_config"), "authorization") != nil
	takesToken := h.inherits("slack_", "app_token") && (h.isResolved || !hasAuthorization)
	return takesToken && yamlnode.Text(h.entry, "api_url_file") != ""
}

// httpCredentials are the keys of an http_config whose values go to the server with each request. A client
// certificate is not among them, because its key never leaves the host.
var httpCredentials = []string{"authorization", "basic_auth", "bearer_token", "bearer_token_file", "oauth2", "http_headers"}

func (h *heir) checkInheritedHTTP() {
	const remedy = "Move it to the receivers that need it, or give this one an http_config with only the proxy and the CAs."
	global := yamlnode.Get(h.global, "http_config")

	for _, key := range lists.Filter(httpCredentials, func(key string) bool { return isSet(yamlnode.Get(global, key)) }) {
		h.report(fmt.Sprintf("The global http_config.%s is sent to this receiver's server.", key), remedy)
	}
	if yamlnode.Text(yamlnode.Get(global, "tls_config"), "server_name") != "" {
		h.report("The global http_config.tls_config.server_name is expected of this receiver's server, so HTTPS fails.", remedy)
	}
}

func (h *heir) checkOwnHTTP() {
	own, global := yamlnode.Get(h.entry, "http_config"), yamlnode.Get(h.global, "http_config")
	server := h.webhookURL()
	isDirect := server != nil && bypassesProxy(global, server)
	isPlain := server != nil && server.Scheme == "http"

	if hasProxy(global) && !hasProxy(own) && !isDirect {
		h.report("This receiver has an http_config of its own, so it does not use the global proxy.",
			"Copy the proxy settings into it. If its server needs no proxy, also list that in no_proxy.")
	}
	if hasCA(global) && !hasCA(own) && !isPlain {
		h.report("This receiver has an http_config of its own, so it does not trust the global CAs.",
			"Set tls_config.ca_file in it, to the same file or to the system's CAs.")
	}

	for i := range h.conflicts {
		h.conflicts[i].MayBeHarmless = true
	}
}

// webhookURL returns the address of a webhook, or nil if it is unknown. A running Alertmanager does not report it.
func (h *heir) webhookURL() *url.URL {
	address := yamlnode.Text(h.entry, "url")
	if file := yamlnode.Text(h.entry, "url_file"); file != "" && !h.isResolved {
		text, _ := textfile.ReadRegular(file, config.MaxFile) // checkSecretFile reports an error.
		address = strings.TrimSpace(string(text))
	}

	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return nil
	}
	return u
}

// bypassesProxy asks the library that Alertmanager uses whether no_proxy covers a server.
func bypassesProxy(http *yaml.Node, server *url.URL) bool {
	proxy, except := yamlnode.Text(http, "proxy_url"), yamlnode.Text(http, "no_proxy")
	through, err := (&httpproxy.Config{HTTPProxy: proxy, HTTPSProxy: proxy, NoProxy: except}).ProxyFunc()(server)
	return except != "" && err == nil && through == nil
}

func hasProxy(http *yaml.Node) bool {
	return yamlnode.Text(http, "proxy_url") != "" || isTrue(yamlnode.Get(http, "proxy_from_environment"))
}

func hasCA(http *yaml.Node) bool {
	tls := yamlnode.Get(http, "tls_config")
	return yamlnode.Text(tls, "ca_file") != "" || yamlnode.Text(tls, "ca") != ""
}

func isTrue(n *yaml.Node) bool {
	if n == nil {
		return false
	}
	value, _ := yamlnode.Bool(n)
	return value
}

// maskedSecret is what a running Alertmanager reports in place of any secret.
const maskedSecret = "<secret>"

func (h *heir) checkMail(relays []string) {
	setting := func(key string) string {
		return cmp.Or(yamlnode.Text(h.entry, key), yamlnode.Text(h.global, "smtp_"+key))
	}
	address, username := setting("smarthost"), setting("auth_username")
	isOtherRelay := !slices.Contains(relays, hostOf(address))
	isOtherUser := username != yamlnode.Text(h.global, "smtp_auth_username")

	// Two masked passwords look equal, and are probably different if their users are.
	isOtherPassword := h.isResolved && isOtherUser && setting("auth_password") == maskedSecret
	sendsPassword := username != "" && h.inherits("smtp_", "auth_password") && !isOtherPassword
	sendsSecret := username != "" && h.inherits("smtp_", "auth_secret")

	switch {
	case isOtherRelay && (sendsPassword || sendsSecret):
		h.report("The global mail login is offered to this receiver's server, which is not the global smtp_smarthost.",
			"Move the smtp_auth settings to your own mail receivers. If they are meant for this server, name it in smtp_smarthost.")
	case isOtherUser && sendsSecret:
		h.report("The global smtp_auth_secret is used with this receiver's user name, so the login can fail.",
			"Move it to your own mail receivers, as auth_secret.")
	case isOtherUser && h.inherits("smtp_", "auth_identity") && setting("auth_identity") != username:
		h.report("The global smtp_auth_identity is used with this receiver's user name, so the login can fail.",
			"Set auth_identity to that user name.")
	}

	if address != yamlnode.Text(h.global, "smtp_smarthost") {
		h.checkRelayTLS(address, isOtherRelay)
	}
}

func (h *heir) checkRelayTLS(address string, isOtherRelay bool) {
	isImplicit := strings.HasSuffix(address, ":"+strconv.Itoa(config.ImplicitTLSPort))
	if h.inherits("smtp_", "force_implicit_tls") && isTrue(yamlnode.Get(h.global, "smtp_force_implicit_tls")) != isImplicit {
		h.report("The global smtp_force_implicit_tls does not suit the port of this receiver's server, so no mail is sent.",
			fmt.Sprintf("Set force_implicit_tls to %t in this receiver.", isImplicit))
	}

	name := yamlnode.Text(yamlnode.Get(h.global, "smtp_tls_config"), "server_name")
	if isOtherRelay && h.inherits("smtp_", "tls_config") && name != "" && name != hostOf(address) {
		h.report("The global smtp_tls_config.server_name is expected of this receiver's server, so TLS fails.",
			"Give this receiver a tls_config without it.")
	}
}
