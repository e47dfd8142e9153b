package deploytest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"log"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const (
	siteSecret = "the-sites-secret"
	siteLogin  = "smtp_smarthost: SITE_RELAY, smtp_auth_username: site, "
	// overHTTP are the channels that inherit the global http_config.
	overHTTP = "pagerduty slack telegram webhook"
)

var quietLog = log.New(io.Discard, "", 0)

// deliveryCase is a site that receives the longest page. Words in capitals stand for addresses and files.
type deliveryCase struct {
	form   string // whole, chart, or by default the additions
	global string // the entries of the site's global section
	// relay is our mail server: by default one with a login of ours, "open" for one without, or "site" for the site's.
	relay string
	// reach is "proxy" if only the site's proxy reaches our servers, or "CA" if only the site's CA has signed them.
	reach string
	// webhookLogin gives the webhook a header, and so an http_config.
	webhookLogin bool
	// remedy follows the advice of the checks: it adds settings to each entry of a channel.
	remedy map[string]string
	// harmed lists the channels that lose the page or leak a credential. The checks must name exactly these.
	harmed string
}

var deliveryCases = map[string]deliveryCase{
	"our whole configuration": {form: "whole"},
	"the chart":               {form: "chart"},
	"the additions":           {},

	"a global webhook":      {global: "slack_api_url: SITE/slack"},
	"a global webhook file": {global: "slack_api_url_file: SITE_URL_FILE"},
	"an app's token":        {global: "slack_app_url: SITE/slack, slack_app_token: SECRET", harmed: "slack"},
	"an app's token file":   {global: "slack_app_url: SITE/slack, slack_app_token_file: SECRET_FILE", harmed: "slack"},
	"a bot's token":         {global: "telegram_api_url: SITE, telegram_bot_token: SECRET"},
	"a bot's token file":    {global: "telegram_bot_token_file: SECRET_FILE"},

	"the site's sender":        {global: "smtp_smarthost: SITE_RELAY, smtp_from: site@example.com, smtp_hello: site, smtp_require_tls: false"},
	"a password beside ours":   {global: siteLogin + "smtp_auth_password: SECRET, smtp_auth_identity: site"},
	"a password for us too":    {global: siteLogin + "smtp_auth_password: SECRET, smtp_auth_identity: site", relay: "site"},
	"a password, and no login": {global: siteLogin + "smtp_auth_password: SECRET", relay: "open", harmed: "email"},
	"a password file":          {global: siteLogin + "smtp_auth_password_file: SECRET_FILE", relay: "open", harmed: "email"},
	"a secret for CRAM-MD5":    {global: siteLogin + "smtp_auth_secret: SECRET", harmed: "email"},
	"its file":                 {global: siteLogin + "smtp_auth_secret_file: SECRET_FILE", harmed: "email"},
	"implicit TLS":             {global: "smtp_force_implicit_tls: true", harmed: "email"},
	"implicit TLS, remedied":   {global: "smtp_force_implicit_tls: true", remedy: map[string]string{"email": "force_implicit_tls: false"}},
	"the relay's name":         {global: "smtp_smarthost: SITE_RELAY, smtp_tls_config: {server_name: relay.example}", harmed: "email"},

	"a proxy": {
		global: "http_config: {proxy_url: PROXY, proxy_connect_header: {Proxy-Authorization: [SECRET]}}", reach: "proxy",
	},
	"a proxy, and a header of ours": {global: "http_config: {proxy_url: PROXY}", reach: "proxy", webhookLogin: true, harmed: "webhook"},
	"that, remedied": {
		global: "http_config: {proxy_url: PROXY}", reach: "proxy", webhookLogin: true, remedy: map[string]string{"webhook": "http_config: {proxy_url: PROXY}"},
	},
	"a proxy for other servers":  {global: "http_config: {proxy_url: PROXY, no_proxy: 127.0.0.1}"},
	"a proxy for the chart":      {form: "chart", global: "http_config: {proxy_url: PROXY}", reach: "proxy"},
	"a CA":                       {global: "http_config: {tls_config: {ca_file: SITE_CA}}, smtp_tls_config: {ca_file: SITE_CA}", reach: "CA"},
	"a CA, and a header of ours": {global: "http_config: {tls_config: {ca_file: SITE_CA}}, smtp_tls_config: {ca_file: SITE_CA}", reach: "CA", webhookLogin: true, harmed: "webhook"},
	"harmless settings":          {global: "http_config: {follow_redirects: false, enable_http2: false, proxy_from_environment: true}"},
	"a server's name":            {global: "http_config: {tls_config: {server_name: site.example}}", harmed: overHTTP},
	"an authorization":           {global: "http_config: {authorization: {credentials: SECRET}}", harmed: overHTTP},
	"a login":                    {global: "http_config: {basic_auth: {username: site, password_file: SECRET_FILE}}", harmed: overHTTP},
	"a bearer token":             {global: "http_config: {bearer_token: SECRET}", harmed: overHTTP},
	"a bearer token's file":      {global: "http_config: {bearer_token_file: SECRET_FILE}", harmed: overHTTP},
	"OAuth":                      {global: "http_config: {oauth2: {client_id: site, client_secret: SECRET, token_url: SITE/token}}", harmed: overHTTP},
	"a header":                   {global: "http_config: {http_headers: {X-Key: {secrets: [SECRET]}}}", harmed: overHTTP},
	"a login for the chart":      {form: "chart", global: "http_config: {bearer_token: SECRET}", harmed: overHTTP},
	"a login, remedied": {
		global: "http_config: {bearer_token: SECRET}",
		remedy: map[string]string{"slack": "http_config: {}", "pagerduty": "http_config: {}", "telegram": "http_config: {}", "webhook": "http_config: {}"},
	},

	// Alertmanager's default for this key is not on loopback, so the other cases give PagerDuty's address to the receivers.
	"PagerDuty's address": {global: "pagerduty_url: OURS/pagerduty"},
}

func TestDeliveryCasesCoverEveryInheritedKey(t *testing.T) {
	var used string
	for _, c := range deliveryCases {
		used += c.global + "\n"
	}

	inherited := regexp.MustCompile(`(?m)^(?:global\.((?:smtp|slack|pagerduty|telegram)_\w+)|http_config\.(\w+)) `)
	keys := inherited.FindAllStringSubmatch(string(read(t, "../internal/alerting/filecheck/alertmanager.keys")), -1)
	for _, key := range keys {
		if !strings.Contains(used, key[1]+key[2]+": ") {
			t.Errorf("no case sets %s", key[0])
		}
	}
	if len(keys) < 30 {
		t.Errorf("only %d keys were found", len(keys))
	}
}

// TestPageArrivesThroughAnyAlertmanager lets a real Alertmanager decide which channels are harmed, and compares both
// checks with that: the one of the file, and the one of what the running server reports.
func TestPageArrivesThroughAnyAlertmanager(t *testing.T) {
	suite.Kubernetes(t)
	var page []alerttest.Alert
	etcdtest.OK(t, json.Unmarshal(read(t, "../internal/tests/faulttest/testdata/longest_page.json"), &page))
	for i := range page {
		page[i].StartsAt = new(time.Now().Add(-time.Hour)) // It is then sent without group_wait.
		page[i].Labels["namespace"] = "default"
	}

	for name, c := range deliveryCases {
		t.Run(name, func(t *testing.T) {
			s := newDeliverySite(t, c)
			file := s.writeConfig(t)
			alertmanager := alerttest.Run(t, s.alertmanager(t), file)
			alertmanager.Post(page...)

			var harmed []string
			for channel, count := range s.entries {
				if !s.arrives(t, alertmanager, channel, count, page) {
					harmed = append(harmed, channel)
				}
			}

			for source, got := range map[string][]string{
				"Alertmanager": harmed, "check alertmanager": namedInFile(file), "check prometheus": namedByServer(t, alertmanager),
			} {
				slices.Sort(got)
				if got := strings.Join(slices.Compact(got), " "); got != c.harmed {
					t.Errorf("%s has the harmed channels %q, want %q", source, got, c.harmed)
				}
			}
		})
	}
}

// deliverySite has the servers and files of one case.
type deliverySite struct {
	deliveryCase
	mocks

	dir      string
	publicCA string            // the only CA that Alertmanager trusts by itself
	fill     *strings.Replacer // replaces the words in capitals
	entries  map[string]int    // how many messages each channel must get
}

func newDeliverySite(t *testing.T, c deliveryCase) *deliverySite {
	t.Helper()
	dir, err := os.MkdirTemp(scratch, "site") // The name of t.TempDir would have the case's commas.
	etcdtest.OK(t, err)
	s := &deliverySite{deliveryCase: c, dir: dir}
	public, err := etcdtest.NewCA(s.dir, "public")
	etcdtest.OK(t, err)
	private, err := etcdtest.NewCA(s.dir, "private")
	etcdtest.OK(t, err)
	s.publicCA = public.File

	signer := public
	if c.reach == "CA" {
		signer = private
	}
	ours, site := s.serveHTTP(t, "ours", signer), "http://"+s.serveHTTP(t, "site", nil)
	proxy := serveProxy(t, ours)
	if c.reach == "proxy" {
		ours = freeport.For(t) // Nothing listens there.
	}

	siteRelay := s.serveMail(t, "site", "127.0.0.2", "site:"+siteSecret, signer)
	relay := map[string]string{
		"":     s.serveMail(t, "ours", "127.0.0.1", "etcd:our-password", signer),
		"open": s.serveMail(t, "ours", "127.0.0.1", "", signer),
		"site": siteRelay,
	}[c.relay]

	s.fill = strings.NewReplacer(
		"SITE_RELAY", siteRelay, "SITE_CA", private.File, "SITE_URL_FILE", s.write(t, "site_url", site+"/slack"), "SITE", site,
		"SECRET_FILE", s.write(t, "site_secret", siteSecret), "SECRET", siteSecret, "PROXY", proxy,
		"RELAY", relay, "OURS", "https://"+ours, "CONSOLE", "http://"+s.serveHTTP(t, "ours", nil),
		"SLACK_FILE", s.write(t, "our_slack", "https://"+ours+"/slack"), "KEY_FILE", s.write(t, "our_key", "our-key"),
		"PASSWORD_FILE", s.write(t, "our_password", "our-password"), "DIR", s.dir,
	)
	return s
}

func (s *deliverySite) write(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(s.dir, name)
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o700))
	return file
}

// alertmanager returns a script that starts Alertmanager without the proxies and CAs of this machine.
func (s *deliverySite) alertmanager(t *testing.T) string {
	t.Helper()
	const script = "#!/bin/sh\nexec env -i SSL_CERT_DIR=/nonexistent SSL_CERT_FILE=%q %q \"$@\"\n"
	return s.write(t, "alertmanager", fmt.Sprintf(script, s.publicCA, buildtest.Tool(t, "alertmanager")))
}

// writeConfig returns the file of an Alertmanager with our entries and the site's global section.
func (s *deliverySite) writeConfig(t *testing.T) string {
	t.Helper()
	var file object
	if s.form == "chart" {
		file = s.fromChart(t)
	} else {
		file = s.fromRender(t)
	}

	if s.form != "whole" {
		file["global"] = decode(t, s.fill.Replace("{"+s.global+"}"))
		file["receivers"] = append(in[[]any](t, file, "receivers"), object{"name": "theirs"})
		in[object](t, file, "route")["receiver"] = "theirs"
	}

	for _, receiver := range in[[]any](t, file, "receivers") {
		for _, entry := range entriesOf(receiver, "pagerduty") {
			if !strings.Contains(s.global, "pagerduty_url") {
				entry["url"] = s.fill.Replace("OURS/pagerduty")
			}
		}
		for channel, settings := range s.remedy {
			for _, entry := range entriesOf(receiver, channel) {
				if receiver.(object)["name"] != "etcd-console" { // The checks do not name it.
					maps.Copy(entry, decode(t, s.fill.Replace(settings)))
				}
			}
		}
	}

	text, err := yaml.Marshal(file)
	etcdtest.OK(t, err)

	// The first alert is sent at once, and the whole group after the interval.
	return s.write(t, "alertmanager.yml", regexp.MustCompile(`group_interval: \w+`).ReplaceAllString(string(text), "group_interval: 1s"))
}

func entriesOf(receiver any, channel string) []object {
	entries, _ := receiver.(object)[channel+"_configs"].([]any)
	return lists.Map(entries, func(entry any) object { return entry.(object) })
}

// The team's receivers take their addresses from our channels.
const (
	deliveryChannels = `
alerts:
  custom_routes_file: DIR/routes.yml
  slack: {enabled: true, webhook_url_file: SLACK_FILE}
  pagerduty: {enabled: true, integration_key_file: KEY_FILE}
  webhook: {enabled: true, url: OURS/webhook, headers: {%s}}
  email: {enabled: true, smtp_server: "RELAY", from: etcd@example.com, to: [sre@example.com], %s}
`
	deliveryRoutes = `
routes: [{receiver: team, continue: true}]
receivers:
  - name: team
    slack_configs: [{channel: team}]
    email_configs: [{to: team@example.com}]
    telegram_configs: [{api_url: OURS/telegram, bot_token_file: KEY_FILE, chat_id: 1}]
`
)

func (s *deliverySite) fromRender(t *testing.T) object {
	t.Helper()
	s.entries = map[string]int{"slack": 2, "email": 2, "pagerduty": 1, "telegram": 1, "webhook": 2} // The console is a webhook too.

	var header, login string
	if s.webhookLogin {
		header = "Authorization: Bearer our-token"
	}
	if s.relay == "" {
		login = "username: etcd, password_file: PASSWORD_FILE"
	}
	s.write(t, "routes.yml", s.fill.Replace(deliveryRoutes))
	file, _, err := config.Load(s.write(t, "etcd-monitor.yml", s.fill.Replace(fmt.Sprintf(deliveryChannels, header, login))), config.Overrides{})
	etcdtest.OK(t, err)

	templates, err := rules.Templates()
	etcdtest.OK(t, err)
	file, _, err = routing.LoadCustomRoutes(file, templates)
	etcdtest.OK(t, err)
	d, err := rules.Alertmanager(file.Alerts(), rules.DeliveryOptions{SecretsDir: s.dir, ConsoleURL: s.fill.Replace("CONSOLE/webhook")})
	etcdtest.OK(t, err)

	etcdtest.OK(t, os.CopyFS(filepath.Join(s.dir, "templates"), os.DirFS(absolute(t, "../rules/templates"))))
	for path, secret := range d.Secrets {
		s.write(t, filepath.Base(path), secret.Reveal())
	}

	text := d.Config
	if s.form != "whole" {
		text, err = d.Additions("templates/*.tmpl")
		etcdtest.OK(t, err)
	}
	return decode(t, string(text))
}

// The addresses are in Alertmanager's format, which the chart passes on, so that no Secrets have to be resolved.
const deliveryValues = `
preset: kubeadm
alertmanager:
  receivers:
    critical:
      slackConfigs: [{api_url_file: SLACK_FILE}]
      pagerdutyConfigs: [{routing_key_file: KEY_FILE}]
      webhookConfigs: [{url: OURS/webhook}]
      telegramConfigs: [{api_url: OURS/telegram, bot_token_file: KEY_FILE, chat_id: 1, parseMode: MarkdownV2}]
      emailConfigs: [{to: sre@example.com, from: etcd@example.com, smarthost: "RELAY", auth_username: etcd, auth_password_file: PASSWORD_FILE}]
`

// fromChart converts the chart's receiver as the Prometheus Operator does. TestMessagesOnOperator has the real one.
func (s *deliverySite) fromChart(t *testing.T) object {
	t.Helper()
	s.entries = map[string]int{"slack": 1, "email": 1, "pagerduty": 1, "telegram": 1, "webhook": 1}
	made := objects(t, template(t, "alertmanager.yaml", "--values="+s.write(t, "values.yaml", s.fill.Replace(deliveryValues))))
	spec := in[object](t, made["AlertmanagerConfig"], "spec")

	receiver := object{"name": "critical"}
	for channel := range s.entries {
		receiver[channel+"_configs"] = []any{fromOperatorFormat(in[object](t, spec, "receivers", 1, channel+"Configs", 0))}
	}

	matchers := lists.Map(in[[]any](t, spec, "route", "matchers"), func(m any) string {
		return fmt.Sprintf("%s%s%q", m.(object)["name"], m.(object)["matchType"], m.(object)["value"])
	})
	route := object{"receiver": "critical", "matchers": matchers, "group_interval": "1m", "group_by": in[[]any](t, spec, "route", "groupBy")}
	return object{"route": object{"routes": []any{route}}, "receivers": []any{receiver}}
}

// fromOperatorFormat is the reverse of inOperatorFormat.
func fromOperatorFormat(entry object) object {
	names := map[string]string{"parseMode": "parse_mode"}
	for ours, theirs := range operatorKeys {
		names[theirs] = ours
	}

	converted := object{}
	for key, value := range entry {
		switch key {
		case "headers", "details":
			pairs := object{}
			for _, pair := range value.([]any) {
				pairs[pair.(object)["key"].(string)] = pair.(object)["value"]
			}
			value = pairs
		case "pagerDutyLinkConfigs":
			value = lists.Map(value.([]any), func(link any) object { return object{"href": link.(object)["href"], "text": link.(object)["alt"]} })
		}

		if value != "" { // The operator omits empty fields.
			converted[cmp.Or(names[key], key)] = value
		}
	}
	return converted
}

// arrives waits until a channel's messages have arrived whole at our address, or until something has gone wrong: an
// attempt has failed, a message has gone elsewhere, or a server of ours has seen the site's secret.
func (s *deliverySite) arrives(t *testing.T, alertmanager *alerttest.Alertmanager, channel string, count int, page []alerttest.Alert) (arrived bool) {
	t.Helper()
	failure := regexp.MustCompile(`(?m)^alertmanager_notification_requests_failed_total\{integration="` + channel + `".*\} [1-9]`)
	right := "ours"
	if channel == "email" && s.relay == "site" {
		right = "site"
	}

	etcdtest.Eventually(t, startLimit, "an outcome for "+channel, func() bool {
		messages := 0
		for _, a := range lists.Filter(s.all(), func(a arrival) bool { return strings.HasPrefix(a.path, channel) }) {
			leaks := a.server == "ours" && strings.Contains(a.path+a.credentials+a.body, siteSecret)
			if leaks || a.server != right {
				return true
			}
			if isWhole(channel, a.body, page) {
				messages++
			}
		}
		arrived = messages >= count
		return arrived || failure.MatchString(alertmanager.Metrics())
	})
	return arrived
}

// isWhole looks for the start of the message, for its end, and for the members. Telegram shows three, and counts the rest.
func isWhole(channel, body string, page []alerttest.Alert) bool {
	wanted := []string{page[0].Labels["alertname"], page[0].Annotations["runbook_url"]}
	if channel == "telegram" {
		wanted, page = append(wanted, fmt.Sprintf("Showing 3 of %d alerts", len(page))), page[:3]
	}
	for _, a := range page {
		cause, _, _ := strings.Cut(a.Annotations["description"], ":")
		wanted = append(wanted, cause)
	}

	body = html.UnescapeString(strings.ReplaceAll(body, `\u0026`, "&"))
	return !slices.ContainsFunc(wanted, func(text string) bool { return !strings.Contains(body, text) })
}

var channelInPath = regexp.MustCompile(`receivers\[\d+\]\.(\w+)_configs\[\d+\]`)

// namedInFile returns the channels for which `check alertmanager` fails, or the error if that has another subject.
func namedInFile(file string) (channels []string) {
	if _, err := filecheck.Alertmanager(file); err != nil {
		for line := range strings.Lines(err.Error()) {
			if m := channelInPath.FindStringSubmatch(line); m != nil && strings.Contains(line, "global") {
				line = m[1]
			}
			channels = append(channels, line)
		}
	}
	return channels
}

func namedByServer(t *testing.T, alertmanager *alerttest.Alertmanager) []string {
	t.Helper()
	var status struct{ Config struct{ Original string } }
	alertmanager.Send(http.MethodGet, "/api/v2/status", nil, &status)
	var doc yaml.Node
	etcdtest.OK(t, yaml.Unmarshal([]byte(status.Config.Original), &doc))

	return lists.Map(filecheck.RunningConflicts(doc.Content[0]), func(c filecheck.GlobalConflict) string {
		return channelInPath.FindStringSubmatch(c.Path)[1]
	})
}
