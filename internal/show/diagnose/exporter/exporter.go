// Package exporter asks the exporter on this host for its findings and events, on behalf of diagnose.
package exporter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

const (
	// maxEntries limits the number of events and of findings per cluster. maxTextLength limits the length of each
	// text field, in characters.
	maxEntries, maxTextLength = 500, 500
	// concurrentClusters is the number of clusters queried at once. It is far below the API's concurrency limit.
	concurrentClusters = 4
)

var errNotMonitored = errors.New("none of its clusters matches this one")

// routineEvents lists the event types that are omitted because they are unrelated to a cluster's health or
// only duplicate an alert.
var routineEvents = []store.EventType{
	store.ClusterConnected, store.KeysChanged, store.AlertFiring, store.AlertResolved, store.RemedyProposed,
}

// Options selects the exporter to query and the clusters to query it about.
type Options struct {
	ListenAddress string
	ExternalURL   *url.URL // sets the path prefix and the status page link; may be nil
	Network       config.Network
	Clusters      []config.Cluster
	// ClusterID returns the ID of the named cluster as observed by diagnose itself, or 0 if it is unknown.
	ClusterID func(ctx context.Context, name string) cluster.ID
}

// listedCluster is an entry of the exporter's list of clusters.
type listedCluster struct {
	Name      string   `json:"name"`
	ID        string   `json:"cluster_id"` // empty if no member responds
	Endpoints []string `json:"endpoints"`
}

func (l listedCluster) sharesEndpointWith(own config.Cluster) bool {
	return slices.ContainsFunc(l.Endpoints, func(e string) bool { return slices.Contains(own.Endpoints, e) })
}

// Ask returns the exporter's findings and events for each cluster, keyed by the cluster's name in o.Clusters.
// If ctx is done first, it returns partial results.
func Ask(ctx context.Context, o Options) map[string]*diagnose.Exporter {
	root := url.URL{Scheme: "http", Host: dialAddress(o.ListenAddress)}
	if o.ExternalURL != nil {
		root.Path = strings.TrimRight(o.ExternalURL.Path, "/")
	}
	c := newClient(root.String(), o.Network)

	listed, listErr := c.candidateClusters(ctx, o.Clusters)
	if errors.Is(listErr, errTLSRequired) {
		root.Scheme = "https"
	}

	results := map[string]*diagnose.Exporter{}
	slots := make(chan struct{}, concurrentClusters)
	var wg sync.WaitGroup
	for _, own := range o.Clusters {
		seen := &diagnose.Exporter{StatusPage: cmp.Or(o.ExternalURL, &root).Redacted()}
		results[own.Name] = seen

		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			err := listErr
			if err == nil {
				name := matchCluster(listed, own, func() cluster.ID { return o.ClusterID(ctx, own.Name) })
				err = c.fetch(ctx, name, own.Backups.Place != "", seen)
			}
			if err != nil {
				seen.Failure = fmt.Sprintf("Could not ask %s: %v.", root.Host, err)
			}
		})
	}
	wg.Wait()
	return results
}

// candidateClusters returns the exporter's clusters that may match those in own. Listing all clusters takes seconds
// while any of them has lost its quorum, so a single cluster is first looked up by name.
func (c client) candidateClusters(ctx context.Context, own []config.Cluster) ([]listedCluster, error) {
	if len(own) == 1 {
		var namesake listedCluster
		err := c.get(ctx, "/clusters/"+url.PathEscape(own[0].Name), &namesake)
		if err == nil && namesake.sharesEndpointWith(own[0]) {
			return []listedCluster{namesake}, nil
		}
	}

	var list struct {
		Clusters []listedCluster `json:"clusters"`
	}
	err := c.get(ctx, "/clusters", &list)
	if err == nil && list.Clusters == nil {
		return nil, errUnexpectedResponse
	}
	return list.Clusters, err
}

// matchCluster returns the exporter's name for a cluster, or "" if no cluster matches. It compares the name and
// endpoints before the cluster ID, because they also match a cluster that is down or has been replaced.
func matchCluster(listed []listedCluster, own config.Cluster, ownID func() cluster.ID) string {
	if slices.ContainsFunc(listed, func(l listedCluster) bool { return l.Name == own.Name && l.sharesEndpointWith(own) }) {
		return own.Name
	}

	id := ownID()
	sameID := slices.DeleteFunc(slices.Clone(listed), func(l listedCluster) bool { return id == 0 || l.ID != id.String() })
	for _, l := range sameID {
		// Clusters started with the same peer URLs and token have the same ID, so if several match, also
		// require a shared endpoint.
		if len(sameID) == 1 || l.sharesEndpointWith(own) {
			return l.Name
		}
	}
	return ""
}

// fetch fetches what the exporter knows of a cluster into seen. The requests run concurrently because each can be slow:
// the findings depend on etcd, and the rest on the history database.
func (c client) fetch(ctx context.Context, name string, hasBackups bool, seen *diagnose.Exporter) error {
	if name == "" {
		return errNotMonitored
	}

	var findingsErr, eventsErr error
	var wg sync.WaitGroup
	wg.Go(func() { seen.Findings, findingsErr = c.findings(ctx, name) })
	wg.Go(func() { seen.Events, eventsErr = c.events(ctx, name) })
	if hasBackups {
		wg.Go(func() { seen.NewestBackup = c.newestBackup(ctx, name) })
	}
	wg.Wait()
	return cmp.Or(findingsErr, eventsErr)
}

// newestBackup returns zero if the exporter does not say. That is no failure: it may not have read the location yet,
// and its findings tell if it cannot. diagnose then keeps its own result, which says what evidence is missing.
func (c client) newestBackup(ctx context.Context, name string) time.Time {
	var backups struct {
		Location diagnose.BackupLocation `json:"location"`
	}
	err := c.get(ctx, "/clusters/"+url.PathEscape(name)+"/backups?limit=1", &backups)
	if err != nil || backups.Location.Newest == nil {
		return time.Time{}
	}
	return *backups.Location.Newest
}

func (c client) findings(ctx context.Context, name string) ([]diagnose.ExporterFinding, error) {
	var status struct {
		Findings []diagnose.ExporterFinding `json:"findings"`
	}
	if err := c.get(ctx, "/clusters/"+url.PathEscape(name)+"/cluster/status", &status); err != nil {
		return nil, err
	}

	findings := status.Findings[:min(len(status.Findings), maxEntries)]
	for i := range findings {
		f := &findings[i]
		f.ID, f.Severity = sanitise(f.ID), normaliseSeverity(f.Severity)
		f.Member, f.Text = sanitise(f.Member), sanitise(f.Text)
	}
	return findings, nil
}

func (c client) events(ctx context.Context, name string) ([]diagnose.ExporterEvent, error) {
	var types []string
	for _, t := range store.EventTypes {
		if !slices.Contains(routineEvents, t) {
			types = append(types, string(t))
		}
	}

	// Filter by time here, because a request with the "since" parameter fails while the history database is down.
	query := url.Values{"type": {strings.Join(types, ",")}, "limit": {strconv.Itoa(maxEntries)}}
	var list struct {
		Events []struct {
			diagnose.ExporterEvent

			Data struct {
				Alarm    string `json:"alarm"`
				Endpoint string `json:"endpoint"`
			} `json:"data"`
		} `json:"events"`
	}
	if err := c.get(ctx, "/clusters/"+url.PathEscape(name)+"/events?"+query.Encode(), &list); err != nil {
		return nil, err
	}

	var events []diagnose.ExporterEvent
	for _, e := range list.Events[:min(len(list.Events), maxEntries)] {
		if time.Since(e.Time) <= time.Hour {
			e.Type, e.Severity = sanitise(e.Type), normaliseSeverity(e.Severity)
			e.Member, e.Message = sanitise(e.Member), sanitise(e.Message)
			e.Subject = cmp.Or(e.Data.Alarm, e.Data.Endpoint)
			events = append(events, e.ExporterEvent)
		}
	}
	return events, nil
}

// sanitise reduces untrusted text to one short line without control characters.
func sanitise[T ~string](text T) T {
	short := fmt.Sprintf("%.*s", maxTextLength, text)
	return T(textfile.Visible(strings.Join(strings.Fields(short), " ")))
}

func normaliseSeverity(s cluster.Severity) cluster.Severity {
	if s == cluster.Critical || s == cluster.Warning || s == cluster.SeverityUnknown {
		return s
	}
	return cluster.Info
}
