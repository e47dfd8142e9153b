package promcheck

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// maxResponseBytes is the maximum size of a response in bytes. The list of all targets is the largest.
	maxResponseBytes = 64 << 20
	// maxQueryStringBytes is the maximum length of a query string in bytes; longer ones are sent by POST. It keeps
	// URLs well below nginx's default limit of 8 KiB (large_client_header_buffers).
	maxQueryStringBytes = 4096
)

var (
	// errNoEndpoint is returned if the server does not implement an endpoint of the Prometheus API.
	errNoEndpoint  = errors.New("the server does not have this endpoint")
	errDenied      = errors.New("access denied: check the credentials and the tenant")
	errNotReported = errors.New("not reported by this server")
)

// Server holds the URL, credentials and TLS settings of a Prometheus or Alertmanager server.
type Server struct {
	URL, Tenant                       string
	Username, PasswordFile, TokenFile string
	CAFile, CertFile, KeyFile         string
	InsecureSkipVerify                bool
}

// Validate checks the settings for errors that can be detected without reading any files.
func (s Server) Validate() error {
	switch u, err := url.Parse(s.URL); {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", strings.ContainsAny(s.URL, "?#"):
		return fmt.Errorf("%s is not a URL like http://host:9090", config.Quote(s.URL))
	case strings.Contains(s.URL, "@"):
		return errors.New("the URL must not contain credentials: specify a user name and a password file instead")
	case s.PasswordFile != "" && s.Username == "":
		return errors.New("a password file needs a user name")
	case s.TokenFile != "" && s.Username != "":
		return errors.New("use either a token file or a user name, not both")
	case (s.CertFile == "") != (s.KeyFile == ""):
		return errors.New("the client certificate file and key file must be specified together")
	}
	return nil
}

// client is an HTTP client for one Prometheus or Alertmanager server.
type client struct {
	base   string
	http   *http.Client
	header http.Header
	// secrets lists the credentials to redact from errors, because a proxy's error page may quote the request.
	secrets []string
}

func (s Server) client() (c *client, err error) {
	settings := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: s.InsecureSkipVerify}
	if s.CAFile != "" {
		if settings.RootCAs, err = textfile.ReadPool(s.CAFile); err != nil {
			return nil, err
		}
	}
	if s.CertFile != "" {
		pair, err := textfile.ReadKeyPair(s.CertFile, s.KeyFile)
		if err != nil {
			return nil, err
		}
		settings.Certificates = []tls.Certificate{pair}
	}

	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig, transport.MaxIdleConnsPerHost = settings, maxParallelQueries
	c = &client{base: strings.TrimRight(s.URL, "/"), http: webclient.New(transport, 0, maxResponseBytes), header: http.Header{}}
	return c, c.setAuthHeaders(s)
}

func (c *client) setAuthHeaders(s Server) (err error) {
	var secret string
	if file := cmp.Or(s.TokenFile, s.PasswordFile); file != "" {
		if secret, err = textfile.Secret(file); err != nil {
			return err
		}
	}

	if s.TokenFile != "" {
		c.header.Set("Authorization", "Bearer "+strings.TrimSpace(secret))
	}
	if s.Username != "" {
		(&http.Request{Header: c.header}).SetBasicAuth(s.Username, secret)
	}
	if s.Tenant != "" {
		c.header.Set("X-Scope-OrgID", s.Tenant)
	}

	_, sent, _ := strings.Cut(c.header.Get("Authorization"), " ")
	c.secrets = filter([]string{sent, secret}, func(s string) bool { return s != "" })
	return nil
}

// read returns the body of a successful response.
func (c *client) read(ctx context.Context, path string, parameters url.Values) ([]byte, error) {
	method, address, form := http.MethodGet, c.base+path, ""
	if encoded := parameters.Encode(); len(encoded) > maxQueryStringBytes {
		method, form = http.MethodPost, encoded
	} else if encoded != "" {
		address += "?" + encoded
	}
	request, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(form))
	if err != nil {
		return nil, err
	}
	request.Header = c.header.Clone()
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	response, err := c.http.Do(request)
	if err != nil {
		return nil, errors.Unwrap(err) // Drop the url.Error wrapper, which would quote the whole query.
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return body, err
	}
	return nil, c.statusError(response.StatusCode, string(body))
}

func (c *client) statusError(status int, body string) error {
	switch {
	// VictoriaMetrics answers an unknown path with status 400.
	case status == http.StatusNotFound, status == http.StatusNotImplemented, strings.Contains(body, "unsupported path"):
		return errNoEndpoint
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return fmt.Errorf("HTTP status %d: %w", status, errDenied)
	}
	return fmt.Errorf("HTTP status %d: %s", status, c.redact(body))
}

func (c *client) redact(text string) string {
	for _, secret := range c.secrets {
		text = strings.ReplaceAll(text, secret, "***")
	}
	return sanitize(text)
}

// api calls a Prometheus API endpoint and decodes the response's data field into data.
func (c *client) api(ctx context.Context, path string, parameters url.Values, data any) error {
	body, err := c.read(ctx, path, parameters)
	if err == nil {
		err = c.decode(body, data)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// decode unmarshals the data field of an API response. It rejects partial responses, because omitted data
// would be reported as missing. Thanos and Mimir mark a partial response with warnings, and VictoriaMetrics
// with isPartial.
func (c *client) decode(body []byte, data any) error {
	var answer struct {
		Status    string
		Data      json.RawMessage
		Warnings  []string
		IsPartial bool
	}
	if json.Unmarshal(body, &answer) != nil || answer.Status != "success" {
		return errors.New("not a valid Prometheus API response")
	}

	warnings := filter(answer.Warnings, func(w string) bool { return !strings.HasPrefix(w, "PromQL ") })
	if answer.IsPartial || len(warnings) > 0 {
		return fmt.Errorf("the server returned a partial response: %s", c.redact(cmp.Or(strings.Join(warnings, "; "), "isPartial")))
	}
	return json.Unmarshal(answer.Data, data)
}
