package httpserver

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"

	"github.com/prometheus/exporter-toolkit/web"
	"go.yaml.in/yaml/v2"
	"golang.org/x/crypto/bcrypt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// webConfig is the content of exporter-toolkit's web configuration file.
type webConfig struct {
	web.Config

	lacks string // why a file that should protect the server does not; "" if there is no such reason
}

// parseWebConfig parses the file at path. The toolkit exports no function for that, so this code must be
// consistent with web.Validate.
func parseWebConfig(path string, text []byte) (*webConfig, error) {
	// The toolkit's parser gives no position for most syntax errors. Ours does, but it is also stricter.
	if _, err := config.ParseYAMLDocuments(text, 1); err != nil && !isValidForToolkit(text) {
		line, column, message := config.DescribeYAMLError(text, err)
		return nil, fmt.Errorf("line %d, column %d: %s", line, column, message)
	}
	if err := config.CheckExpansion(text); err != nil {
		return nil, err
	}

	c := web.Config{
		TLSConfig:  web.TLSConfig{MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS13},
		HTTPConfig: web.HTTPConfig{HTTP2: true},
	}
	var sections map[string]any
	if err := cmp.Or(yaml.UnmarshalStrict(text, &c), yaml.Unmarshal(text, &sections)); err != nil {
		return nil, errors.New(config.RedactYAMLError(err.Error()))
	}
	if err := cmp.Or(config.CheckMisleadingChars(text), checkHeaders(c.HTTPConfig.Header)); err != nil {
		return nil, err
	}

	c.TLSConfig.SetDirectory(filepath.Dir(path))
	return &webConfig{Config: c, lacks: missingProtection(sections)}, nil
}

// webConfigAt returns the web configuration file at path.
func webConfigAt(path string) *parsedFile[*webConfig] {
	parse := func(text []byte) (*webConfig, error) { return parseWebConfig(path, text) }
	return &parsedFile[*webConfig]{name: "web configuration", path: path, parse: parse}
}

// isValidForToolkit reports whether the toolkit's parser accepts the syntax of the whole text. The toolkit itself
// stops at a line that is indented less than the first, and so may miss the users.
func isValidForToolkit(text []byte) bool {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		if err := decoder.Decode(new(struct{})); err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// checkConfig applies the same checks as web.Validate, except that it accepts certificate and key files
// regardless of the encoding that an editor has saved them in.
func checkConfig(c *webConfig) error {
	for name, hash := range c.Users {
		if _, err := bcrypt.Cost([]byte(hash)); err != nil {
			return fmt.Errorf("invalid password hash for user %q: %w", name, err)
		}
	}
	if !c.TLSConfig.IsEnabled() {
		return nil
	}
	_, err := tlsConfig(c.TLSConfig)
	return err
}

// tlsConfig builds a tls.Config from the current contents of the certificate, key and CA files. It reads the
// files itself, because exporter-toolkit would skip CA certificates that it cannot parse.
func tlsConfig(c web.TLSConfig) (*tls.Config, error) {
	certFile, keyFile := cmp.Or(c.TLSCertPath, "cert"), cmp.Or(c.TLSKeyPath, "key")
	for _, f := range []struct{ path, text *string }{
		{&c.TLSCertPath, &c.TLSCert}, {&c.TLSKeyPath, (*string)(&c.TLSKey)}, {&c.ClientCAs, &c.ClientCAsText},
	} {
		if *f.path == "" {
			continue
		}
		text, err := textfile.ReadPEM(*f.path)
		if err != nil {
			return nil, err
		}
		*f.path, *f.text = "", string(text)
	}

	settings, err := web.ConfigToTLSConfig(&c)
	if err != nil {
		return nil, fmt.Errorf("set up TLS with certificate %s and unencrypted PEM key %s: %w", certFile, keyFile, err)
	}

	// The toolkit's check of client_allowed_sans panics without a certificate. If one is required, crypto/tls
	// has already ended such a handshake.
	if checkNames := settings.VerifyPeerCertificate; checkNames != nil {
		settings.VerifyPeerCertificate = func(presented [][]byte, chains [][]*x509.Certificate) error {
			if len(presented) == 0 {
				return nil
			}
			return checkNames(presented, chains)
		}
	}
	return settings, nil
}

// missingProtection describes a file that should protect the server but does not: an empty file, for example after a
// failed deployment, or one with an empty section for users or certificates. A file that only sets headers is valid.
func missingProtection(sections map[string]any) string {
	if value, ok := sections["tls_server_config"]; ok && isEmptySection(value) {
		return "has no certificate under tls_server_config"
	}
	if value, ok := sections["basic_auth_users"]; ok && isEmptySection(value) {
		return "has no user under basic_auth_users"
	}

	maps.DeleteFunc(sections, func(_ string, value any) bool { return isEmptySection(value) })
	if len(sections) == 0 {
		return "is empty"
	}
	return ""
}

// isEmptySection reports whether a YAML section is empty.
func isEmptySection(section any) bool {
	entries, isMapping := section.(map[any]any)
	return section == nil || isMapping && len(entries) == 0
}

// allowedHeaders maps each header that a web configuration may set to its allowed values. A nil list allows any value.
var allowedHeaders = map[string][]string{
	"Content-Security-Policy":   nil,
	"Strict-Transport-Security": nil,
	"X-Content-Type-Options":    {"nosniff"},
	"X-Frame-Options":           {"deny", "sameorigin"},
	"X-XSS-Protection":          nil,
}

func checkHeaders(headers map[string]string) error {
	for name, value := range headers {
		values, ok := allowedHeaders[name]
		if !ok {
			return fmt.Errorf("header %q cannot be set", name)
		}
		if len(values) > 0 && !slices.Contains(values, value) {
			return fmt.Errorf("header %s has the unsupported value %q: use one of %q", name, value, values)
		}
	}
	return nil
}

// configureTLS configures srv for TLS if the web configuration has a TLS section, and reports whether it does. That
// decision is made once, but certificates, CAs and client requirements are reloaded for each connection. If
// they become invalid, the last valid settings remain in use, because without a handshake the server could
// not even send the client an error.
func (g *webConfigGuard) configureTLS(srv *http.Server) (bool, error) {
	c, err := g.file.read()
	if err != nil || !c.TLSConfig.IsEnabled() {
		return false, err
	}
	srv.TLSConfig, err = tlsConfig(c.TLSConfig)
	if err != nil {
		return false, fmt.Errorf("web configuration %s: %w", g.file.path, err)
	}
	if !c.HTTPConfig.HTTP2 {
		srv.TLSNextProto = map[string]func(*http.Server, *tls.Conn, http.Handler){}
	}

	var mu sync.Mutex // guards the variables below
	valid, problem := srv.TLSConfig.Clone(), ""
	srv.TLSConfig.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		fresh, err := g.currentTLS()
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			valid, problem = fresh, ""
		} else if text := err.Error(); text != problem { // log each distinct error once, not for every connection
			problem = text
			g.log.Error("web configuration is invalid, the last valid certificate remains in use", "err", err)
		}

		settings := valid.Clone()
		settings.NextProtos = []string{"http/1.1"}
		if srv.TLSNextProto["h2"] != nil { // net/http adds this entry unless HTTP/2 is disabled.
			settings.NextProtos = []string{"h2", "http/1.1"}
		}
		return settings, nil
	}
	return true, nil
}

// currentTLS reloads the web configuration and its certificates, and returns the resulting TLS settings.
func (g *webConfigGuard) currentTLS() (*tls.Config, error) {
	c, err := g.file.read()
	if err != nil {
		return nil, err
	}
	return tlsConfig(c.TLSConfig)
}
