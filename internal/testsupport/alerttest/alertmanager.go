package alerttest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Alertmanager is a real Alertmanager process that runs until the test ends.
type Alertmanager struct {
	URL string

	t testing.TB
}

// Run starts an Alertmanager binary with a configuration file.
func Run(t testing.TB, binary, file string, args ...string) *Alertmanager {
	t.Helper()
	suite.Starts(t, "Alertmanager")

	address := freeport.For(t)
	a := &Alertmanager{URL: "http://" + address, t: t}
	// The command does not use the test's context, which would kill it. A cleanup function stops it
	// gracefully instead.
	cmd := exec.Command(binary, append([]string{
		"--config.file=" + file, "--storage.path=" + filepath.Join(t.TempDir(), "data"),
		"--web.listen-address=" + address, "--cluster.listen-address=", "--web.external-url=" + a.URL, "--log.level=warn",
	}, args...)...)
	var logs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &logs, &logs
	cmd.Dir = t.TempDir() // so that relative paths cannot work by accident
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	go func() {
		defer ended()
		_ = cmd.Wait()
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		<-running.Done()
		if t.Failed() {
			t.Logf("alertmanager: %s", logs.String())
		}
	})
	err := await(t.Context(), 30*time.Second, func() bool { return running.Err() != nil || a.do(http.MethodGet, "/-/ready", nil, nil) == nil })
	if err != nil || running.Err() != nil {
		t.Fatalf("alertmanager does not start: %v", err)
	}
	return a
}

// Alert is an alert as sent to Alertmanager, and as returned by it.
type Alert struct {
	Labels       map[string]string `json:"labels"`
	Annotations  map[string]string `json:"annotations,omitempty"`
	StartsAt     *time.Time        `json:"startsAt,omitempty"`
	EndsAt       *time.Time        `json:"endsAt,omitempty"`
	GeneratorURL string            `json:"generatorURL,omitempty"`

	// Only Alertmanager sets the fields below.
	Receivers []struct{ Name string } `json:"receivers,omitempty"`
	Status    *struct {
		State       string
		InhibitedBy []string
	} `json:"status,omitempty"`
}

// Post sends alerts to Alertmanager.
func (a *Alertmanager) Post(alerts ...Alert) {
	a.t.Helper()
	a.Send(http.MethodPost, "/api/v2/alerts", alerts, nil)
}

// Send sends a request with a JSON body to Alertmanager, and decodes the response into v.
func (a *Alertmanager) Send(method, path string, body, v any) {
	a.t.Helper()
	if err := a.do(method, path, body, v); err != nil {
		a.t.Fatal(err)
	}
}

// Alerts returns the alerts in Alertmanager.
func (a *Alertmanager) Alerts() []Alert {
	a.t.Helper()
	var all []Alert
	a.Send(http.MethodGet, "/api/v2/alerts", nil, &all)
	return all
}

// Metrics returns the text of Alertmanager's /metrics page.
func (a *Alertmanager) Metrics() string {
	a.t.Helper()
	var text string
	a.Send(http.MethodGet, "/metrics", nil, &text)
	return text
}

// do sends a request and decodes the response into v, as JSON or as plain text.
func (a *Alertmanager) do(method, path string, body, v any) error {
	sent, err := json.Marshal(body)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(a.t.Context(), 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, a.URL+path, bytes.NewReader(sent))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s: %s", req.Method, req.URL, resp.Status, text)
	}
	switch v := v.(type) {
	case nil:
		return nil
	case *string:
		*v = string(text)
		return nil
	}
	return json.Unmarshal(text, v)
}
