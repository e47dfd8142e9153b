package rulefile

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// RunbookBaseURL is the default prefix of the runbook links in the rules.
const RunbookBaseURL = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

// Links overrides the base URLs of the links in alerts, for sites that cannot reach the defaults. An empty
// field keeps the default: runbook links point to the project's repository, and dashboard links have no host
// because Grafana's address is unknown.
type Links struct {
	Runbooks   string // URL of the directory of runbooks
	Dashboards string // URL of Grafana
}

// replace substitutes the base URLs into a rule file.
func (l Links) replace(text []byte) ([]byte, error) {
	var pairs []string
	if l.Runbooks != "" {
		base, err := baseURL(l.Runbooks)
		if err != nil {
			return nil, fmt.Errorf("--runbook-base-url: %w", err)
		}
		pairs = append(pairs, RunbookBaseURL, base)
	}
	if l.Dashboards != "" {
		base, err := baseURL(l.Dashboards)
		if err != nil {
			return nil, fmt.Errorf("--dashboard-base-url: %w", err)
		}
		pairs = append(pairs, "dashboard_url: /d/", "dashboard_url: "+base+"d/")
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(text))), nil
}

// baseURL returns the URL with a slash at the end. It rejects characters with a
// special meaning in YAML or templates.
func baseURL(s string) (string, error) {
	u, err := url.Parse(s)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", u.RawQuery != "", u.Fragment != "":
		return "", fmt.Errorf("%s is not a URL like https://host.example.com/path/", config.Quote(s))
	case u.User != nil:
		return "", errors.New("the URL must not contain a user name or password, because everyone who sees an alert could read them")
	case strings.ContainsAny(s, " \t\r\n\"'`{}#&*!|>%@\\"):
		return "", fmt.Errorf("%s contains characters that are not allowed in a rule file", config.Quote(s))
	}
	return strings.TrimSuffix(s, "/") + "/", nil
}
