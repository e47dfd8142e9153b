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

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/run/app"
)

// exitUntested is the exit code if a policy could not be tested.
const exitUntested = 3

// testRemedies shows what the remediation policies would have done.
type testRemedies struct {
	settings *settings
	cluster  string
	from, to time.Time
}

func addRemediesTest(remedies *kingpin.CmdClause) verb {
	cmd := remedies.Command("test",
		"Show what the remediation policies would have proposed in the past, based on the stored history. "+
			"The command changes nothing and works even before remediation is enabled. "+
			"It uses the current quotas, versions and thresholds. The exit code is 3 if a policy could not be tested.")
	r := &testRemedies{settings: addSettings(cmd, "storage")}
	cmd.Flag("cluster", "Test only this cluster.").NoEnvar().StringVar(&r.cluster)
	cli.SetFlag(cmd, &r.from, "from", "7d", "Start of the period, as a timestamp such as 2026-01-31T12:00:00Z or a "+
		"duration before now.", parseTime).NoEnvar()
	cli.SetFlag(cmd, &r.to, "to", "0s", "End of the period, as a timestamp or a duration before now.", parseTime).NoEnvar()

	return verb{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		return withHistory(ctx, r.settings, true, stderr, func(h *sql.History, c *config.File) error {
			if mistakes := c.PolicyMistakes(); len(mistakes) > 0 {
				return mistakes
			}
			r.settings.WarnOfKeys(stderr, c, slices.Concat(clusterSections, []string{"remediation.policies"})...)
			return r.run(ctx, h, c, stdout)
		})
	}}
}

// parseTime parses a time, or how long ago it was.
func parseTime(s string) (time.Time, error) {
	if t, err := time.Parse(time.RFC3339, s); err == nil {
		return t, nil
	}
	ago, err := config.ParseDuration(s)
	if err != nil || ago < 0 {
		return time.Time{}, errors.New("must be a timestamp such as 2026-01-31T12:00:00Z or a duration such as 7d")
	}
	return time.Now().Add(-ago), nil
}

func (r *testRemedies) run(ctx context.Context, h *sql.History, c *config.File, stdout io.Writer) error {
	if !r.from.Before(r.to) {
		return cli.UsageError(errors.New("--from must be before --to"))
	}
	if err := h.Open(ctx); err != nil {
		return err
	}

	monitor, err := startFleet(ctx, c, r.cluster, time.Second, nil)
	if err != nil {
		return err
	}
	defer monitor.Stop()
	monitor.AwaitTurns(ctx)
	if !background.Sleep(ctx, 3*time.Second) { // until the members' own metrics are read, too
		return cli.Interrupted(ctx, ctx.Err())
	}
	last, cancel := context.WithTimeout(ctx, 9*time.Second)
	defer cancel()

	s, clusters := app.SettingsOf(c, nil).Remedies, c.Clusters()
	s.Enabled, s.File = true, r.settings.file
	untested := appliedNowhere(s.Remediation, clusters)
	for _, view := range monitor.Views(last) {
		i := slices.IndexFunc(clusters, func(c config.Cluster) bool { return c.Name == view.Verdict.Cluster })
		past := remedy.Replay{Settings: s, Now: view}
		if err := r.replay(ctx, h, &past, clusters[i].QuotaBytes, stdout); err != nil {
			return fmt.Errorf("cluster %s: %w", view.Verdict.Cluster, err)
		}
		if _, err := io.WriteString(stdout, r.summary(&past)); err != nil {
			return err
		}
		untested = append(untested, untestedOn(&past)...)
	}

	if len(untested) > 0 {
		return cli.ExitError(exitUntested, errors.New(strings.Join(untested, "\n")))
	}
	return nil
}

// resolution is that of the history that is read. Policies need conditions that last at least as long.
const resolution = time.Minute

// replay prints what would have been proposed for one cluster. quota is that of the configuration.
func (r *testRemedies) replay(ctx context.Context, h store.Archive, past *remedy.Replay, quota int64, stdout io.Writer) error {
	if err := r.records(ctx, h, past); err != nil {
		return err
	}

	interval := past.Interval
	for from := r.from; from.Before(r.to); from = from.Add(24 * time.Hour) { // more would need much memory
		to := from.Add(24 * time.Hour)
		if to.After(r.to) {
			to = r.to
		}
		day, err := h.Past(ctx, store.Span{Cluster: past.Now.Verdict.Cluster, From: from, To: to, Step: resolution, Aggregate: store.Worst})
		if err != nil {
			return err
		}

		past.Labels, past.Step = day.Labels, max(day.Step, resolution)
		past.Interval = max(past.Step, interval)
		for id := range day.Labels {
			if _, known := past.Now.Quotas[id]; !known && quota > 0 {
				past.Now.Quotas[id] = cluster.Quota{Bytes: float64(quota), Source: cluster.QuotaFromConfig}
			}
		}

		for _, p := range store.PointsOf(day.Rows) {
			for _, proposal := range past.Next(p) {
				if err := printProposal(stdout, &proposal); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// records reads the events and backups of the cluster. Later events show who was a learner.
func (r *testRemedies) records(ctx context.Context, h store.Archive, past *remedy.Replay) error {
	f := store.RecordFilter{Kind: store.EventKind, Clusters: []string{past.Now.Verdict.Cluster}, Limit: 100_000}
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
		fmt.Fprintf(&b, "  blocked: %s\n", why)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
