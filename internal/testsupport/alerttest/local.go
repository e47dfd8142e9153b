package alerttest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// WriteConfig copies the bundled Alertmanager configuration and returns the path of the copy. The shipped
// argument is the directory that contains the original. The copy uses the addresses and secret files of the
// fake servers, and every duration is divided by factor.
//
// The webhook argument replaces the URL of etcd-monitor's own receiver; if it is empty, the fake webhook
// server is used. Nothing else changes, so the tests cover the configuration that users get.
func (s *Sinks) WriteConfig(t testing.TB, shipped string, factor int, webhook string) string {
	t.Helper()
	out := readFile(t, filepath.Join(shipped, "alertmanager.yml"))
	for _, r := range [][2]string{
		{"smtp_smarthost: smtp.example.com:587", "smtp_require_tls: false\n  pagerduty_url: " + s.URL + "/pagerduty\n  smtp_smarthost: " + s.MailAddress},
		{"/etc/alertmanager/secrets", s.SecretsDir},
		{"http://etcd-monitor.example.com:8080/api/v1/alerts/webhook", cmp.Or(webhook, s.URL+"/webhook")},
	} {
		if !strings.Contains(out, r[0]) {
			t.Fatalf("alertmanager.yml: no %q in it", r[0])
		}
		out = strings.ReplaceAll(out, r[0], r[1])
	}
	out = divideDurations(t, out, routeDurations, factor)
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "templates"), os.DirFS(filepath.Join(shipped, "templates"))); err != nil {
		t.Fatal(err)
	}
	return writeFile(t, dir, "alertmanager.yml", out)
}

// These patterns match durations in routes and rules. Each captures the preceding text, the duration and the
// following text.
var (
	routeDurations = regexp.MustCompile(`((?:group_wait|group_interval|repeat_interval): )(\d+[smh])(\b)`)
	ruleDurations  = regexp.MustCompile(`(?m)^(\s+(?:for|keep_firing_for|interval): )(\d+[smhd])($)`)
	rangeDurations = regexp.MustCompile(`(\[|offset )(\d+[smhd])(\]|:|\s)`)
)

// divideDurations divides every matching duration in text by factor, with a minimum of one millisecond.
func divideDurations(t testing.TB, text string, durations *regexp.Regexp, factor int) string {
	t.Helper()
	return durations.ReplaceAllStringFunc(text, func(found string) string {
		m := durations.FindStringSubmatch(found)
		d, err := model.ParseDuration(m[2])
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%s%dms%s", m[1], max(time.Duration(d).Milliseconds()/int64(factor), 1), m[3])
	})
}

// CopyRulesScaled copies a rule file to dir and returns the path of the copy. Every duration is divided by factor, both
// in `for` clauses and in range selectors.
func CopyRulesScaled(t testing.TB, file, dir string, factor int) string {
	t.Helper()
	text := divideDurations(t, readFile(t, file), ruleDurations, factor)
	return writeFile(t, dir, filepath.Base(file), divideDurations(t, text, rangeDurations, factor))
}

func readFile(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t testing.TB, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
