package app

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

const oneAlert = `{"version":"4","receiver":"webhook","alerts":[{"status":"%s","labels":{"alertname":"EtcdQuorumLost","cluster":"prod","severity":"critical"},"startsAt":"2026-01-01T00:00:00Z","endsAt":"0001-01-01T00:00:00Z"}]}`

// notify sends an alert to the routes, with the given address and header.
func notify(h http.Handler, status, from, authorization string) int {
	req := httptest.NewRequest(http.MethodPost, "/api/v1/alerts/webhook", strings.NewReader(fmt.Sprintf(oneAlert, status)))
	req.RemoteAddr, req.Host = from, "localhost:8080"
	req.Header.Set("Content-Type", "application/json")
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	rec := httptest.NewRecorder()
	h.ServeHTTP(rec, req)
	return rec.Code
}

// write puts text into a file.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// newApp is an App that is not run.
func newApp(t *testing.T, alter func(*Options)) *App {
	t.Helper()
	o := Options{
		Access: everybody, Watch: fleet.Schedule{HealthInterval: time.Hour, MetricsInterval: time.Hour},
		Web:    httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}},
		Logger: slog.New(slog.DiscardHandler),
	}
	alter(&o)
	a, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		a.server.Close()
		a.fleet.Stop()
	})
	return a
}

// Who may send alerts: this host if there is no authentication, callers with the token if
// there is one, and callers that the listener has authenticated.
func TestAlertWebhookAuthorisesSenders(t *testing.T) {
	dir := t.TempDir()
	token, web := filepath.Join(dir, "token"), filepath.Join(dir, "web.yml")
	write(t, token, "opensesame\n")
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	write(t, web, fmt.Sprintf("basic_auth_users:\n  alertmanager: %s\n", hash))
	password := "Basic " + base64.StdEncoding.EncodeToString([]byte("alertmanager:secret"))
	const here, here6, there = "127.0.0.1:9", "[::1]:9", "192.0.2.1:9"
	for _, c := range []struct {
		token, web, from, authorization string
		want                            int
	}{
		{"", "", here, "", 202},
		{"", "", here6, "", 202},
		{"", "", there, "", 403},
		{"", "", there, "Bearer opensesame", 403},
		{"", "", "", "", 403},
		{token, "", there, "Bearer opensesame", 202},
		{token, "", here, "Bearer opensesame", 202},
		{token, "", here, "", 401},
		{token, "", there, "Bearer opensesame ", 401},
		{token, "", there, "Bearer ", 401},
		{token, "", there, "opensesame", 401},
		{token, "", there, "Basic opensesame", 401},
		{"", web, there, password, 202},
		{"", web, here, "", 401},
		{"", web, there, "Bearer opensesame", 401},
		{token, web, there, password, 202},
		{token, web, there, "Bearer opensesame", 202},
		{token, web, there, "Bearer other", 401},
		{token, web, here, "", 401},
		{filepath.Join(dir, "none"), "", here, "Bearer ", 503},
	} {
		a := newApp(t, func(o *Options) { o.Alerts.TokenFile, o.Web.ConfigFile = c.token, c.web })
		if got := notify(a.server, "firing", c.from, c.authorization); got != c.want {
			t.Errorf("token %q, web %q, from %s with %q: %d, want %d", filepath.Base(c.token), filepath.Base(c.web), c.from, c.authorization, got, c.want)
		}
	}
}

// A new token is valid at once; with an empty file, all requests are rejected.
func TestWebhookTokenChangeAppliesImmediately(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	write(t, file, "old")
	a := newApp(t, func(o *Options) { o.Alerts.TokenFile = file })
	expect := func(token string, want int) {
		t.Helper()
		if got := notify(a.server, "firing", "192.0.2.1:9", "Bearer "+token); got != want {
			t.Errorf("%q: %d, want %d", token, got, want)
		}
	}
	expect("old", 202)
	write(t, file, "new\r\n")
	expect("old", 401)
	expect("new", 202)
	write(t, file, " \n")
	expect("", 503)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	expect("new", 503)
}
