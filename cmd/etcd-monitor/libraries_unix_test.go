//go:build unix

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc/grpclog"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestYAMLErrorsIncludeLineAndColumn checks that every command that reads YAML reports the line and column of an error,
// even if its parser does not.
func TestYAMLErrorsIncludeLineAndColumn(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.yml")
	readers := []string{
		"check config " + file, "check rules " + file, "check alertmanager " + file, "check config --endpoints=127.0.0.1:1 --web.config.file=" + file,
	}
	texts := []string{"b: \xff", "b: \ufffe", "b: *c", `b: "\q"`, "b: @c"}
	for c := range rune(' ') {
		if !strings.ContainsRune("\t\n\r", c) {
			texts = append(texts, fmt.Sprintf("b: 'c%cd'", c))
		}
	}

	place := regexp.MustCompile(`a\.yml(:2:\d|: line 2, column \d)`)
	for _, text := range texts {
		write(t, file, "# a comment\n"+text+"\n")
		for _, line := range readers {
			var out bytes.Buffer
			code := runContext(t.Context(), strings.Fields(line), &out, &out)
			if code == cli.ExitOK || !place.MatchString(out.String()) || strings.Contains(out.String(), "go-yaml") {
				t.Errorf("%s with %q: exit code %d: %s", line, text, code, out.String())
			}
		}
	}
}

func TestCheckConfigReportsEncryptedServerKey(t *testing.T) {
	dir := t.TempDir()
	ca, err := etcdtest.NewCA(dir, "ca")
	etcdtest.OK(t, err)
	file := filepath.Join(dir, "web.yml")
	write(t, filepath.Join(dir, "locked.pem"), "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n")
	write(t, file, "tls_server_config: {cert_file: '"+ca.File+"', key_file: locked.pem}\n")

	var out bytes.Buffer
	runContext(t.Context(), []string{"check", "config", "--endpoints=127.0.0.1:1", "--web.config.file=" + file}, &out, &out)
	contains(t, out.String(), []string{"locked.pem: failed to load X509KeyPair: tls: failed to parse private key"}, nil)
}

// onlyJSON fails for each line of a log that is not JSON.
func onlyJSON(t *testing.T, log string) {
	t.Helper()
	for line := range strings.Lines(log) {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
}

// TestEveryLogLineUsesConfiguredFormat triggers messages that do not come from our logger, and checks that they are
// logged as JSON too.
func TestEveryLogLineUsesConfiguredFormat(t *testing.T) {
	suite.Integration(t)
	// This Alertmanager sends a second response, about which net/http complains.
	alertmanager := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer func() { _ = conn.Close() }()
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n[]HTTP/1.1 400 Bad Request\r\n\r\n")
		_, _ = io.Copy(io.Discard, conn)
	}))
	defer alertmanager.Close()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, monitorFile(50, "east")+"alertmanager: {urls: ['"+alertmanager.URL+"']}\nlogging: {format: json}\n")

	p := programWith(t, []string{"ETCD_MONITOR_ENDPOINT=a"}, "--config.file="+file, "--web.listen-address=127.0.0.1:0")
	await(t, "the complaint of net/http", func() bool {
		get(t, p.url+"/api/v1/alerts")
		return strings.Contains(p.log.String(), "Unsolicited response")
	})

	// The port is taken, so this one fails after it has opened its log.
	var second buffer
	if code := runContext(t.Context(), []string{"--config.file=" + file, "--web.listen-address=" + strings.TrimPrefix(p.url, "http://")}, &second, &second); code != cli.ExitFailed {
		t.Errorf("exit code %d", code)
	}
	p.end()

	onlyJSON(t, p.log.String()+second.String())
	contains(t, p.log.String()+second.String(), []string{"ETCD_MONITOR_ENDPOINT", "address already in use"}, nil)
}

func TestGRPCLogsUseConfiguredFormat(t *testing.T) {
	var out buffer
	log, _, err := logging.New(logging.Options{Writer: &out, Format: "json"})
	etcdtest.OK(t, err)
	defer logging.Capture(log)()

	grpclog.Component("core").Error("two\nlines")
	onlyJSON(t, out.String())
	contains(t, out.String(), []string{`"detail":"[core] two`, `"level":"warn"`}, nil)
}
