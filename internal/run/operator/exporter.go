package operator

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Exporter is the etcd-monitor in our pod.
type Exporter struct {
	URL       string // such as http://localhost:9379
	TokenFile string // with a bearer token; "" if it requires none
	// CAFile verifies its certificate, which must be for ServerName or else for the host of the
	// URL. Without it, the certificate is not verified.
	CAFile, ServerName string
}

// clusterReport is what the exporter's API says about a cluster. Nil means unknown.
type clusterReport struct {
	State   string  `json:"state"`
	Summary string  `json:"summary"`
	Version *string `json:"version"`
	Reasons []struct {
		Alert string `json:"alert"`
	} `json:"reasons"`
	Findings []check.Finding `json:"findings"`
	Alarms   []struct {
		Type   string `json:"type"`
		Member string `json:"member_name"`
	} `json:"alarms"`
	Members []struct {
		ID         string   `json:"id"`
		Name       string   `json:"name"`
		ClientURLs []string `json:"client_urls"`
		State      string   `json:"state"`
		Version    *string  `json:"version"`
		IsLearner  bool     `json:"is_learner"`
		Lag        *uint64  `json:"raft_lag_entries"`
	} `json:"members"`
	Comparison *struct {
		Differs *bool `json:"differs"`
		Members int   `json:"members"`
	} `json:"data_comparison"`
	Errors     *float64 `json:"error_rate"`
	Thresholds []struct {
		Name  string  `json:"name"`
		Value float64 `json:"value"`
	} `json:"thresholds"`
}

// errNotLoaded means that the exporter does not know the cluster.
var errNotLoaded = errors.New("etcd-monitor has not loaded the cluster yet; if this persists, see the exporter's log")

// errNotObserved means that the exporter knows the cluster, whose first turn has not come. With hundreds of
// new ones, that takes a while.
var errNotObserved = errors.New("etcd-monitor has not observed the cluster yet")

// client asks the exporter.
type client struct {
	Exporter

	http *http.Client
}

// An observation without a quorum takes five seconds.
const exporterTimeout = 15 * time.Second

func newClient(e Exporter, log *slog.Logger) (*client, error) {
	address, err := url.Parse(e.URL)
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil, fmt.Errorf("--exporter.url: %q is not a URL such as http://localhost:9379", e.URL)
	}
	e.URL = strings.TrimSuffix(e.URL, "/")

	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.MaxIdleConnsPerHost = nil, 2*reporters
	if transport.TLSClientConfig, err = e.tlsConfig(address); err != nil {
		return nil, err
	}

	// Only this pod can listen on its loopback address.
	ip := net.ParseIP(address.Hostname())
	if local := address.Hostname() == "localhost" || ip.IsLoopback(); !local && e.CAFile == "" {
		log.Warn("the exporter's identity is not verified, so the token could be intercepted: use https and --exporter.ca-file", "host", address.Host)
	}
	return &client{e, webclient.New(transport, exporterTimeout, 16<<20)}, nil
}

func (e Exporter) tlsConfig(address *url.URL) (*tls.Config, error) {
	switch {
	case e.CAFile == "" && e.ServerName != "":
		return nil, errors.New("--exporter.server-name needs --exporter.ca-file")
	case e.CAFile == "":
		return &tls.Config{InsecureSkipVerify: true}, nil // newClient warns if that matters.
	case address.Scheme != "https":
		return nil, errors.New("--exporter.ca-file needs an --exporter.url that begins with https")
	}

	pem, err := textfile.ReadRegular(e.CAFile, config.MaxFile)
	if err != nil {
		return nil, fmt.Errorf("--exporter.ca-file: %w", err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("--exporter.ca-file: %s contains no PEM certificate", e.CAFile)
	}
	return &tls.Config{RootCAs: authorities, ServerName: e.ServerName}, nil
}

// configurationHash returns the hash of the configuration that the exporter runs.
func (c *client) configurationHash(ctx context.Context) (string, error) {
	var version struct {
		Hash string `json:"configuration_hash"`
	}
	err := c.get(ctx, "/api/v1/version", &version)
	return version.Hash, err
}

// cluster returns what is known about a cluster; errNotLoaded if it is not monitored yet. The
// answer has the rate of errors and the thresholds only withRates.
func (c *client) cluster(ctx context.Context, name string, withRates bool) (*clusterReport, error) {
	// Two have members. Those of the second have all the fields, and replace the others.
	paths := []string{"thresholds", "metrics/current", "cluster/members", "cluster/status"}
	if !withRates {
		paths = paths[2:]
	}

	var a clusterReport
	for _, path := range paths {
		if err := c.get(ctx, "/api/v1/"+path+"?cluster="+url.QueryEscape(name), &a); err != nil {
			return nil, err
		}
	}
	return &a, nil
}

func (c *client) get(ctx context.Context, path string, to any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+path, nil)
	if err != nil {
		return err
	}
	if c.TokenFile != "" {
		token, err := textfile.Secret(c.TokenFile)
		if err != nil {
			return fmt.Errorf("read the exporter token: %w", err)
		}
		req.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}

	if resp.StatusCode != http.StatusOK {
		var problem struct{ Error, Code string }
		_ = json.Unmarshal(text, &problem) // then only the status is known
		switch problem.Code {
		case "unknown_cluster":
			return errNotLoaded
		case "not_ready":
			return errNotObserved
		}
		return fmt.Errorf("%s: %s %s", path, resp.Status, problem.Error)
	}
	return json.Unmarshal(text, to)
}
