package config

import (
	"encoding/base64"
	"errors"
	"maps"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// WebhookHeaders holds the webhook's headers in the forms that Alertmanager accepts.
type WebhookHeaders struct {
	Scheme      string // type of the Authorization header; "" if there is none
	Username    Secret // only for BasicScheme
	Credentials Secret // for BasicScheme, the password

	Others  map[string]Secret
	Omitted map[string]error // the headers that Alertmanager cannot send, with the reason
}

// BasicScheme is the type of an Authorization header that holds a user name and a password.
const BasicScheme = "Basic"

// reservedHeaders repeats the list in prometheus/common, which is too large a dependency for this package.
var reservedHeaders = []string{
	"accept-encoding", "authorization", "connection", "content-encoding", "content-length", "content-type", "host",
	"keep-alive", "proxy-authenticate", "proxy-authorization", "user-agent", "www-authenticate",
	"x-amz-content-sha256", "x-amz-date", "x-amz-security-token",
	"x-prometheus-remote-read-version", "x-prometheus-remote-write-version", "x-prometheus-scrape-timeout-seconds",
}

// IsReservedHeader reports whether Alertmanager rejects a configuration that has this header in http_headers.
func IsReservedHeader(name string) bool {
	return slices.Contains(reservedHeaders, strings.ToLower(name))
}

// SplitHeaders sorts the headers by how Alertmanager can send them.
func SplitHeaders(w Webhook) WebhookHeaders {
	h := WebhookHeaders{Others: map[string]Secret{}, Omitted: map[string]error{}}
	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(w.Headers)) {
		if seen[strings.ToLower(name)] {
			h.Omitted[name] = errors.New("it is also set in another spelling")
			continue
		}

		seen[strings.ToLower(name)] = true
		if err := h.add(name, strings.TrimSpace(w.Headers[name].Reveal())); err != nil {
			h.Omitted[name] = err
		}
	}
	return h
}

func (h *WebhookHeaders) add(name, value string) error {
	switch {
	case !httpguts.ValidHeaderFieldName(name):
		return errors.New("this is not a valid name for a header")
	case value == "" || !httpguts.ValidHeaderFieldValue(value):
		return errors.New("its value must be one line of text")
	case strings.EqualFold(name, "Authorization"):
		return h.addAuthorization(value)
	case strings.EqualFold(name, "Content-Type") && strings.EqualFold(value, "application/json"):
		return nil // Alertmanager sends this anyway.
	case IsReservedHeader(name):
		return errors.New("it is reserved by Alertmanager")
	}

	h.Others[name] = Secret(value)
	return nil
}

func (h *WebhookHeaders) addAuthorization(value string) error {
	scheme, credentials, hasScheme := strings.Cut(value, " ")
	if !hasScheme {
		return errors.New(`it needs a type for Alertmanager, as in "Bearer TOKEN"; put a bare key into another header or the URL`)
	}
	credentials = strings.TrimSpace(credentials)
	if !strings.EqualFold(scheme, BasicScheme) {
		h.Scheme, h.Credentials = scheme, Secret(credentials)
		return nil
	}

	login, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(credentials, "="))
	username, password, hasColon := strings.Cut(string(login), ":")
	if err != nil || !hasColon {
		return errors.New(`"Basic" must be followed by USER:PASSWORD in base64`)
	}
	if password != strings.TrimSpace(password) {
		return errors.New("the password begins or ends with white space, which Alertmanager would remove; encode it without a newline")
	}

	h.Scheme, h.Username, h.Credentials = BasicScheme, Secret(username), Secret(password)
	return nil
}

// warnWebhook warns about the headers that will not reach the webhook.
func (d *document) warnWebhook(w Webhook) {
	if !w.Enabled {
		return
	}
	const path = "alerts.webhook.headers"
	at, headers := d.settings[path].origin, SplitHeaders(w)

	for _, name := range slices.Sorted(maps.Keys(headers.Omitted)) {
		d.warnNoEffect(at, path, "%s is not sent: %s", Quote(name), headers.Omitted[name])
	}
}
