package alert

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// requestTimeout is the total timeout for trying all Alertmanager instances once.
	requestTimeout = 5 * time.Second
	// cacheTTL is how long a response is cached.
	cacheTTL = 3 * time.Second
	// maxResponseBytes is the maximum size of a response, in bytes.
	maxResponseBytes = 16 << 20
	// originFilter selects the alerts of the bundled rules, as Alertmanager may have thousands of others.
	originFilter = `origin=~"exporter|native|apiserver"`
	// helperAlertFilter excludes EtcdFaultKnown and EtcdServerFaultKnown. These helper alerts only duplicate
	// other alerts in order to inhibit follow-on alerts.
	helperAlertFilter = `fault_severity=""`
)

// Active is the current state of an alert in Alertmanager.
type Active struct {
	Alert
	State       string   // active, suppressed or unprocessed
	SilencedBy  []string // IDs of silences
	InhibitedBy []string // fingerprints of alerts
}

// Alertmanager reads alerts and silences from a single Alertmanager or a cluster. It is safe for
// concurrent use.
type Alertmanager struct {
	urls   []string
	naming *config.Naming
	client *http.Client
	log    *slog.Logger

	alerts   cachedResponse[[]Active]
	silences cachedResponse[[]Silence]
}

// cachedResponse caches a response. Concurrent callers wait for the same request.
type cachedResponse[T any] struct {
	mu        sync.Mutex // guards the fields below; held during a request
	fetchedAt time.Time
	value     T
	err       error
}

// NewAlertmanager returns a client for the Alertmanager instances at urls, or nil if urls is empty.
func NewAlertmanager(urls []string, naming *config.Naming, log *slog.Logger) *Alertmanager {
	if len(urls) == 0 {
		return nil
	}
	limit := requestTimeout / time.Duration(len(urls)) // so that a hung instance leaves time for the next
	client := webclient.New(http.DefaultTransport, limit, maxResponseBytes)
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Alertmanager{urls: urls, naming: naming, client: client, log: log}
}

// Close closes idle connections.
func (a *Alertmanager) Close() {
	if a != nil {
		a.client.CloseIdleConnections()
	}
}

// Alerts returns the current alerts of the bundled rules, including silenced ones. The result is cached for a
// few seconds. The maps of the alerts are shared and must not be modified.
func (a *Alertmanager) Alerts() ([]Active, error) {
	return fetchCached(a, &a.alerts, "/api/v2/alerts?"+url.Values{"filter": {originFilter, helperAlertFilter}}.Encode(), a.activeOf)
}

// Silences returns all silences, including expired ones.
func (a *Alertmanager) Silences() ([]Silence, error) {
	return fetchCached(a, &a.silences, "/api/v2/silences", func(s Silence) Silence {
		s.naming = a.naming
		return s
	})
}

// gettableAlert is an alert as returned by Alertmanager's API.
type gettableAlert struct {
	rawAlert // its Status field is shadowed by the one below

	UpdatedAt time.Time `json:"updatedAt"`
	Status    struct {
		State       string   `json:"state"`
		SilencedBy  []string `json:"silencedBy"`
		InhibitedBy []string `json:"inhibitedBy"`
	} `json:"status"`
}

func (a *Alertmanager) activeOf(g gettableAlert) Active {
	g.rawAlert.Status = "firing"
	return Active{
		Alert: g.alert(a.naming, "", g.UpdatedAt),
		State: g.Status.State, SilencedBy: g.Status.SilencedBy, InhibitedBy: g.Status.InhibitedBy,
	}
}

// fetchCached returns the cached response if it is recent enough, and otherwise fetches a new one.
func fetchCached[From, To any](a *Alertmanager, last *cachedResponse[[]To], path string, of func(From) To) ([]To, error) {
	last.mu.Lock()
	defer last.mu.Unlock()
	if time.Since(last.fetchedAt) < cacheTTL {
		return last.value, last.err
	}

	list, err := fetchFromAny[From](a, path)
	switch {
	case err == nil && last.err != nil:
		a.log.Info("alertmanager is responding again", "path", path)
	case err != nil && last.err == nil:
		a.log.Warn("request to alertmanager failed", "err", err)
	}
	last.value, last.err, last.fetchedAt = lists.Map(list, of), err, time.Now()
	return last.value, err
}

// fetchFromAny tries the instances in order until one responds, since all instances of an Alertmanager cluster have
// the same data.
func fetchFromAny[T any](a *Alertmanager, path string) ([]T, error) {
	var errs []error
	for _, base := range a.urls {
		var list []T
		err := a.get(strings.TrimRight(base, "/")+path, &list)
		if err == nil && list != nil {
			return list, nil
		}
		errs = append(errs, cmp.Or(err, fmt.Errorf("get %s: the response is null, not a list", base)))
	}
	return nil, errors.Join(errs...)
}

// get fetches address and decodes the JSON response. It takes no context, because all waiting callers share
// the request.
func (a *Alertmanager) get(address string, into any) error {
	resp, err := a.client.Get(address)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("get %s: %s", address, resp.Status)
	}
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		return fmt.Errorf("get %s: %w", address, err)
	}
	return nil
}
