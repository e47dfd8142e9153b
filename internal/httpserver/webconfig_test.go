package httpserver

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/exporter-toolkit/web"
)

// Our parser and exporter-toolkit interpret the file in the same way.
func TestWebConfigParsingMatchesExporterToolkit(t *testing.T) {
	var texts []string
	for _, header := range []string{
		"Content-Security-Policy", "Strict-Transport-Security", "X-Content-Type-Options", "X-Frame-Options", "X-XSS-Protection",
		"Cache-Control", "x-frame-options", "Server",
	} {
		for _, value := range []string{"anything", "nosniff", "deny", "DENY", "sameorigin", ""} {
			texts = append(texts, fmt.Sprintf("http_server_config:\n  headers:\n    %s: %q\n", header, value))
		}
	}
	texts = append(texts, "", "nonsense: 1\n", "{{{", "http_server_config:\n  http2: perhaps\n", "tls_server_config:\n  min_version: TLS9\n",
		"basic_auth_users:\n", users(t, "u", "p"), "rate_limit:\n  interval: 1s\n  burst: 3\n", "rate_limit:\n  interval: soon\n")
	// Only a strict parser refuses these.
	texts = append(texts, `http_server_config: {headers: {Content-Security-Policy: "default-src \'none\'"}}`,
		`http_server_config: {headers: {X-Frame-Options: "deny"}}# no space before the comment`)
	good := 0
	for _, text := range texts {
		path := filepath.Join(t.TempDir(), "web.yml")
		write(t, path, text)
		_, err := webConfigAt(path).read()
		theirs := web.Validate(path)
		if (err == nil) != (theirs == nil) {
			t.Errorf("%q: our error is %v, that of the toolkit %v", text, err, theirs)
		}
		if err == nil {
			good++
		}
	}
	if good == 0 || good == len(texts) {
		t.Errorf("%d of %d files are valid", good, len(texts))
	}
}

// A file that should protect the server but does not is an error at startup. One with
// another purpose is valid.
func TestNewRejectsEmptyWebConfig(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "is empty",
		"# basic_auth_users:\n":                "is empty",
		"{}\n":                                 "is empty",
		"http_server_config:\n":                "is empty",
		"basic_auth_users:\n":                  "has no user under basic_auth_users",
		"basic_auth_users: {}\n":               "has no user under basic_auth_users",
		"tls_server_config: {}\n":              "has no certificate under tls_server_config",
		users(t, "u", "p"):                     "",
		"rate_limit: {interval: 1s}\n":         "",
		"http_server_config: {http2: false}\n": "",
		"http_server_config: {headers: {X-Frame-Options: deny}}\n":                          "",
		"http_server_config: {headers: {X-Frame-Options: deny}}\nbasic_auth_users:\n":       "has no user under basic_auth_users",
		"http_server_config: {headers: {X-Frame-Options: deny}}\ntls_server_config: null\n": "has no certificate",
	} {
		path := filepath.Join(t.TempDir(), "web.yml")
		write(t, path, text)
		s, err := New(Options{ListenAddresses: []string{"127.0.0.1:0"}, ConfigFile: path}, nil, slog.New(slog.DiscardHandler))
		if err == nil {
			s.Close()
		}
		if got := fmt.Sprint(err); want == "" && err != nil || want != "" && !strings.Contains(got, path+" "+want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestRateLimitReturns429AfterBurst(t *testing.T) {
	file := filepath.Join(t.TempDir(), "web.yml")
	write(t, file, "rate_limit:\n  interval: 1h\n  burst: 2\n")
	s := serve(t, Options{ConfigFile: file}, hello)
	var got []string
	for range 4 {
		code, _, _ := get(t, fresh(t), s.url)
		got = append(got, fmt.Sprint(code))
	}
	if strings.Join(got, " ") != "200 200 429 429" {
		t.Errorf("status codes %v", got)
	}
}

// The toolkit would read this file up to the second line, and run without the users.
func TestWebConfigIsNotReadInPart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "web.yml")
	write(t, path, "  http_server_config: {http2: false}\n"+users(t, "u", "p"))
	if _, err := newGuard(path, slog.New(slog.DiscardHandler)); !strings.Contains(fmt.Sprint(err), "line 2") {
		t.Errorf("got %v, want an error for line 2", err)
	}
}
