package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/app"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/store"
	"github.com/etcd-monitor/etcd-monitor/internal/store/sql"
)

// testRemedies shows what the remediation policies would have done.
type testRemedies struct {
	settings *settings
	cluster  string
	from, to time.Time
}

func addRemedies(a *kingpin.Application) []verb {
	remedies := a.Command("remedies", "Remediation policies.")
	return []verb{addRemediesTest(remedies), addRemediesReset(remedies)}
}

func addRemediesReset(remedies *kingpin.CmdClause) verb {
	cmd := remedies.Command("reset",
		"Forget the last remedies of a cluster, so that policies which have failed too often can act again. Repair the cluster first.")
	s := addSettings(cmd, "etcd")
	name := cmd.Flag("cluster", "Name of the cluster, if the configuration has several.").NoEnvar().String()
	return verb{cmd.FullCommand(), func(ctx context.Context, stdout, stderr io.Writer) error {
		s.warn(stderr, idle{true, "db-quota-bytes metrics-urls member-metrics", "this command only deletes a key"})
		file, err := s.use(ctx, stderr, clusterSections...)
		if err != nil {
			return err
		}
		c, err := (&target{loaded: file, name: *name, login: loginOperations}).configured(ctx)
		if err != nil {
			return err
		}
		s.warn(stderr, idle{c.Operations.Enabled, "cert key username password-file", "the login for operations in the configuration replaces it"})
		if c, err = withEndpoints(ctx, c); err != nil {
			return err
		}
		cluster, err := ops.Open(ops.Options{Cluster: c})
		if err != nil {
			return err
		}
		defer cluster.Close()
		if err := cluster.Forget(ctx); err != nil {
			return fmt.Errorf("cluster %s: %w", c.Name, err)
		}
		_, err = fmt.Fprintf(stdout, "The last remedies of cluster %s are forgotten.\n", c.Name)
		return err
	}}
}

func addRemediesTest(remedies *kingpin.CmdClause) verb {
	cmd := remedies.Command("test",
		"Show what the remediation policies would have proposed in the past, according to the stored history. "+
			"This works before remediation is enabled, and changes nothing. Quotas, versions and thresholds are those of today.")
	r := &testRemedies{settings: addSettings(cmd, "storage")}
	cmd.Flag("cluster", "Only this cluster.").NoEnvar().StringVar(&r.cluster)
	setFlag(cmd, &r.from, "from", "7d", "Begin at this time, such as 2026-01-31T12:00:00Z, or this long ago.", moment).NoEnvar()
	setFlag(cmd, &r.to, "to", "0s", "End at this time, or this long ago.", moment).NoEnvar()
	return verb{cmd.FullCommand(), func(ctx context.Context, stdout, stderr io.Writer) error {
		return withHistory(ctx, r.settings, true, stderr, func(h *sql.History, c *config.File) error {
			r.settings.warnOfKeys(stderr, c, clusterSections...)
			return r.run(ctx, h, c, stdout)
		})
	}}
}

// moment parses a time, or how long ago it was.
func moment(s string) (time.Time, error) {
	if t, err := time.Parse(time.RFC3339, s); err == nil {
		return t, nil
	}
	ago, err := config.ParseDuration(s)
	if err != nil || ago < 0 {
		return time.Time{}, errors.New("is neither a time such as 2026-01-31T12:00:00Z nor a duration such as 7d")
	}
	return time.Now().Add(-ago), nil
}

func (r *testRemedies) run(ctx context.Context, h *sql.History, c *config.File, stdout io.Writer) error {
	if !r.from.Before(r.to) {
		return usageError{errors.New("--from must be before --to")}
	}
	if err := h.Open(ctx); err != nil {
		return err
	}
	now, err := watch(c, r.cluster, time.Second)
	if err != nil {
		return err
	}
	defer now.Stop()
	now.AwaitTurns(ctx)
	if !etcd.Sleep(ctx, 3*time.Second) { // until the members' own metrics are read, too
		return interrupted(ctx, ctx.Err())
	}
	last, cancel := context.WithTimeout(ctx, 9*time.Second)
	defer cancel()
	clusters := c.Clusters()
	for _, view := range now.Views(last) {
		i := slices.IndexFunc(clusters, func(c config.Cluster) bool { return c.Name == view.Verdict.Cluster })
		if err := r.replay(ctx, h, app.SettingsOf(c, nil).Remedies, view, clusters[i].QuotaBytes, stdout); err != nil {
			return fmt.Errorf("cluster %s: %w", view.Verdict.Cluster, err)
		}
	}
	return nil
}

// resolution of the history that is read. Policies need conditions that last at least as long.
const resolution = time.Minute

// replay prints what would have been proposed for one cluster.
func (r *testRemedies) replay(ctx context.Context, h store.Archive, s remedy.Settings, now fleet.View, quota int64, stdout io.Writer) error {
	name := now.Verdict.Cluster
	s.Enabled, s.Interval, s.File = true, resolution, r.settings.file
	past := remedy.Replay{Settings: s, Now: now}
	if err := r.records(ctx, h, &past); err != nil {
		return err
	}
	points, proposals := 0, 0
	for from := r.from; from.Before(r.to); from = from.Add(24 * time.Hour) { // more would need much memory
		to := from.Add(24 * time.Hour)
		if to.After(r.to) {
			to = r.to
		}
		day, err := h.Past(ctx, store.Span{Cluster: name, From: from, To: to, Step: resolution, Aggregate: store.Worst})
		if err != nil {
			return err
		}
		past.Labels, past.Interval = day.Labels, max(day.Step, resolution)
		for id := range day.Labels {
			if _, known := now.Quotas[id]; !known && quota > 0 {
				now.Quotas[id] = cluster.Quota{Bytes: float64(quota), Source: cluster.QuotaFromConfig}
			}
		}
		for _, p := range store.PointsOf(day.Rows) {
			points++
			for _, proposal := range past.Next(p) {
				proposals++
				if err := printProposal(stdout, &proposal); err != nil {
					return err
				}
			}
		}
	}
	found := cluster.Count(proposals, "proposal") + " in " + cluster.Count(points, "point") + " of"
	if points == 0 {
		found = "no policy was tested, because there is no"
	}
	_, err := fmt.Fprintf(stdout, "%s: %s history from %s to %s\n", name, found, r.from.UTC().Format(time.DateTime), r.to.UTC().Format(time.DateTime))
	return err
}

// records reads the events and backups of the cluster.
func (r *testRemedies) records(ctx context.Context, h store.Archive, past *remedy.Replay) error {
	f := store.RecordFilter{Kind: store.EventKind, Clusters: []string{past.Now.Verdict.Cluster}, Before: r.to, Limit: 100_000}
	backups, err := h.Records(ctx, store.RecordFilter{Kind: store.BackupKind, Clusters: f.Clusters, Before: r.to, Limit: f.Limit})
	if err != nil {
		return err
	}
	past.Backups = slices.DeleteFunc(store.ValuesOf[store.Backup](backups), func(b store.Backup) bool { return b.Proven.IsZero() })
	for _, kind := range remedy.HistoryEvents {
		f.Subjects = append(f.Subjects, string(kind)+" ")
	}
	events, err := h.Records(ctx, f)
	slices.Reverse(events)
	past.Events = store.ValuesOf[store.Event](events)
	return err
}

func printProposal(w io.Writer, p *remedy.Proposal) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s: %s\n", p.Plan.Time.UTC().Format(time.DateTime), p.Cluster, p.Summary())
	steps := make([]string, len(p.Plan.Steps))
	for i, s := range p.Plan.Steps {
		steps[i] = strings.TrimSpace(strings.ReplaceAll(string(s.Action), "_", " ") + " " + s.Member)
	}
	if len(steps) > 0 {
		fmt.Fprintf(&b, "  steps: %s\n", strings.Join(steps, ", "))
	}
	for _, why := range p.Held {
		fmt.Fprintf(&b, "  not then: %s\n", why)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
