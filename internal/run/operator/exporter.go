package operator

import (
	"context"
	"crypto/tls"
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
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Exporter describes how to reach the etcd-monitor exporter that runs in the operator's pod.
type Exporter struct {
	URL       string // such as http://localhost:9379
	TokenFile string // file containing a bearer token; "" if none is required
	// CAFile is the CA bundle used to verify the exporter's certificate, which must be valid for ServerName
	// or, if that is empty, for the host in URL. Without CAFile, the certificate is not verified.
	CAFile, ServerName string
}

// clusterReport combines the exporter's API responses about one cluster. A nil field means that the value is unknown.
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
		Version    string   `json:"version"`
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

// errNotLoaded means that the cluster is not in the configuration that the exporter is running.
var errNotLoaded = errors.New("etcd-monitor has not loaded the cluster yet; if this persists, see the exporter's log")

// errNotObserved means that the exporter has loaded the cluster but has not polled it yet. That can take a
// while when hundreds of clusters are added at once.
var errNotObserved = errors.New("etcd-monitor has not observed the cluster yet")

// client is an HTTP client for the exporter's API.
type client struct {
	Exporter

	http *http.Client
}

// exporterTimeout limits each request to the exporter. Observing a cluster without a quorum takes five seconds.
const exporterTimeout = 15 * time.Second

func newClient(e Exporter, log *slog.Logger) (*client, error) {
	address, err := url.Parse(e.URL)
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil, fmt.Errorf("--exporter.url: %q is not a URL such as http://localhost:9379", e.URL)
	}
	e.URL = strings.TrimSuffix(e.URL, "/")

	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.MaxIdleConnsPerHost = nil, 2*reportWorkers
	if transport.TLSClientConfig, err = e.tlsConfig(address); err != nil {
		return nil, err
	}

	// Loopback addresses need no verification, because only this pod can listen on them.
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
		return &tls.Config{InsecureSkipVerify: true}, nil // newClient warns unless the address is loopback.
	case address.Scheme != "https":
		return nil, errors.New("--exporter.ca-file needs an --exporter.url that begins with https")
	}

	authorities, err := textfile.ReadPool(e.CAFile)
	if err != nil {
		return nil, fmt.Errorf("--exporter.ca-file: %w", err)
	}
	return &tls.Config{RootCAs: authorities, ServerName: e.ServerName}, nil
}

// configurationHash returns the hash of the configuration that the exporter is running.
func (c *client) configurationHash(ctx context.Context) (string, error) {
	var version struct {
		Hash string `json:"configuration_hash"`
	}
	err := c.get(ctx, "/api/v1/version", &version)
	return version.Hash, err
}

// cluster fetches the exporter's report on a cluster. It returns errNotLoaded if the cluster is not monitored
// yet. The error rate and the thresholds are fetched only if withRates is true.
func (c *client) cluster(ctx context.Context, name string, withRates bool) (*clusterReport, error) {
	// All responses are decoded into one struct, so the order matters: two of them list members, and the
	// complete list must come later so that it overwrites the partial one.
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
		_ = json.Unmarshal(text, &problem) // If this fails, only the HTTP status is reported.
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
