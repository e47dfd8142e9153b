// Package pushgateway pushes metrics to a Prometheus Pushgateway, grouped by cluster.
package pushgateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/push"
	promconfig "github.com/prometheus/common/config"
	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	defaultTimeout = 10 * time.Second
	// maxPushResponseBytes is the maximum size in bytes of the response to a push, which contains at most an error message.
	maxPushResponseBytes = 1 << 20
	// maxGroupListBytes is the maximum size in bytes of the response that lists all metric groups.
	maxGroupListBytes = 64 << 20
)

// Gateway holds the URL and credentials of a Pushgateway, and the job name under which metrics are pushed.
type Gateway struct {
	config.Pushgateway

	Timeout time.Duration  // per request; 10 s if it is 0
	Naming  *config.Naming // provides each cluster's grouping labels; may be nil
}

// Group holds the labels that, together with the job, identify a group of metrics.
type Group struct {
	Cluster        string
	Type, Scenario string // the label of an empty one is omitted
}

// groupingKey returns the grouping key without the job. It includes the keep_labels, so that clusters with the same
// name at different sites do not overwrite each other's metrics.
func (g Gateway) groupingKey(group Group) map[string]string {
	key := g.Naming.Identity(group.Cluster)
	if group.Type != "" {
		key["type"] = group.Type
	}
	if group.Scenario != "" {
		key[config.ScenarioLabel] = group.Scenario
	}
	return key
}

// Replace replaces all metrics of a group.
func (g Gateway) Replace(ctx context.Context, group Group, metrics prometheus.Gatherer) error {
	return g.send(ctx, group, func(p *push.Pusher) error { return p.Gatherer(metrics).PushContext(ctx) })
}

// Add pushes metrics to a group. It replaces existing metrics with the same names and keeps the rest.
func (g Gateway) Add(ctx context.Context, group Group, metrics prometheus.Gatherer) error {
	return g.send(ctx, group, func(p *push.Pusher) error { return p.Gatherer(metrics).AddContext(ctx) })
}

// Delete removes a group. The Pushgateway never expires groups by itself.
func (g Gateway) Delete(ctx context.Context, group Group) error {
	return g.send(ctx, group, (*push.Pusher).Delete)
}

// Sample is the value of a gauge in a Pushgateway.
type Sample struct {
	Labels map[string]string `json:"labels"`
	Value  float64           `json:"value,string"`
}

// Gauges returns the samples of the named gauges in a group, keyed by metric name. Missing gauges are
// omitted. It returns an error if the server only accepts pushes and cannot list its groups.
func (g Gateway) Gauges(ctx context.Context, group Group, names ...string) (map[string][]Sample, error) {
	var list struct {
		Data []map[string]json.RawMessage `json:"data"` // the labels of each group, and its metrics by name
	}
	err := g.withClient(maxGroupListBytes, func(client *http.Client) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(g.URL, "/")+"/api/v1/metrics", http.NoBody)
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }()

		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("cannot list the metric groups: HTTP status %s", response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&list)
	})
	if err != nil {
		return nil, err
	}

	key := g.groupingKey(group)
	key["job"] = g.Job
	gauges := map[string][]Sample{}
	for _, pushed := range list.Data {
		var labels map[string]string
		if err := json.Unmarshal(pushed["labels"], &labels); err != nil {
			return nil, fmt.Errorf("pushgateway: cannot decode the list of metric groups: %w", err)
		}
		if !maps.Equal(labels, key) {
			continue
		}

		for _, name := range names {
			if pushed[name] == nil {
				continue
			}
			var family struct {
				Metrics []Sample `json:"metrics"`
			}
			if err := json.Unmarshal(pushed[name], &family); err != nil {
				return nil, fmt.Errorf("pushgateway: cannot decode metric %s: %w", name, err)
			}
			gauges[name] = family.Metrics
		}
	}
	return gauges, nil
}

// Destination describes the URL and the group's labels, for use in messages.
func (g Gateway) Destination(group Group) string {
	labels := model.LabelSet{"job": model.LabelValue(g.Job)}
	for name, value := range g.groupingKey(group) {
		labels[model.LabelName(name)] = model.LabelValue(value)
	}
	return fmt.Sprintf("%s as %s", config.Masked(g.URL), labels)
}

// send makes one request for a group.
func (g Gateway) send(ctx context.Context, group Group, request func(*push.Pusher) error) error {
	return g.withClient(maxPushResponseBytes, func(client *http.Client) error {
		p := push.New(g.URL, g.Job).Client(pathEscapingClient{ctx: ctx, client: client})
		for name, value := range g.groupingKey(group) {
			p = p.Grouping(name, value)
		}
		return request(p)
	})
}

// withClient calls use with a client that reads responses of at most limit bytes.
func (g Gateway) withClient(limit int64, use func(client *http.Client) error) error {
	// The URL appears in errors, so one with credentials must go no further.
	if u, err := url.Parse(g.URL); err != nil || u.Hostname() == "" || u.User != nil {
		return errors.New("pushgateway: the URL is malformed, or contains a user name or password")
	}

	client, err := g.client()
	if err == nil {
		defer client.CloseIdleConnections()
		err = use(webclient.New(client.Transport, cmp.Or(g.Timeout, defaultTimeout), limit))
	}
	if err != nil {
		return fmt.Errorf("pushgateway %s: %w", g.URL, err)
	}
	return nil
}

func (g Gateway) client() (*http.Client, error) {
	c := promconfig.DefaultHTTPClientConfig
	if g.Username != "" {
		c.BasicAuth = &promconfig.BasicAuth{Username: g.Username, PasswordFile: g.PasswordFile}
	}
	c.TLSConfig = promconfig.TLSConfig{
		CAFile: g.CAFile, CertFile: g.CertFile, KeyFile: g.KeyFile, InsecureSkipVerify: g.InsecureSkipVerify,
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if g.KeyFile != "" {
		if _, err := textfile.ReadKeyPair(g.CertFile, g.KeyFile); err != nil {
			return nil, fmt.Errorf("client certificate %s with key %s: %w", g.CertFile, g.KeyFile, err)
		}
	}
	return promconfig.NewClientFromConfig(c, "pushgateway")
}

// pathEscapingClient is an HTTP client that fixes the URL path of a push. The client library escapes a space as +,
// which the Pushgateway takes literally, so the cluster "prod eu" would get the label "prod+eu". A real plus
// sign is unaffected, because it is escaped as %2B.
type pathEscapingClient struct {
	ctx    context.Context // needed because Pusher.Delete takes no context
	client *http.Client
}

func (e pathEscapingClient) Do(r *http.Request) (*http.Response, error) {
	path := r.URL.EscapedPath()
	if i := strings.LastIndex(path, "/metrics/job"); i >= 0 {
		path = path[:i] + strings.ReplaceAll(path[i:], "+", "%20")
	}
	plain, err := url.PathUnescape(path)
	if err != nil {
		return nil, err
	}
	r.URL.Path, r.URL.RawPath = plain, path
	return e.client.Do(r.WithContext(e.ctx))
}
