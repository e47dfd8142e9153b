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

// replayFlags holds the flags of "remedies test", which replays stored history through the remediation
// policies.
type replayFlags struct {
	settings *settings
	cluster  string
	from, to time.Time
}

func addRemediesTest(remedies *kingpin.CmdClause) command {
	cmd := remedies.Command("test",
		"Show what the remediation policies would have proposed in the past, based on the stored history. "+
			"The command changes nothing and works even before remediation is enabled. "+
			"It uses the current quotas, versions and thresholds. The exit code is 3 if a policy could not be tested.")
	r := &replayFlags{settings: addSettings(cmd, "storage")}
	cmd.Flag("cluster", "Test only this cluster.").NoEnvar().StringVar(&r.cluster)
	cli.SetFlag(cmd, &r.from, "from", "7d", "Start of the period, as a timestamp such as 2026-01-31T12:00:00Z or a "+
		"duration before now.", parseTime).NoEnvar()
	cli.SetFlag(cmd, &r.to, "to", "0s", "End of the period, as a timestamp or a duration before now.", parseTime).NoEnvar()

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		return withHistory(ctx, r.settings, true, stderr, func(h *sql.History, c *config.File) error {
			r.settings.WarnUnusedKeys(stderr, c, slices.Concat(clusterSections, []string{"remediation.policies"})...)
			return r.run(ctx, h, c, stdout)
		})
	}}
}

// parseTime parses an RFC 3339 timestamp, or a duration before now.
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

func (r *replayFlags) run(ctx context.Context, h *sql.History, c *config.File, stdout io.Writer) error {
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
	monitor.AwaitAdmission(ctx)
	if !background.Sleep(ctx, 3*time.Second) { // Allow time for the members' metrics to be read.
		return cli.Interrupted(ctx, ctx.Err())
	}
	viewCtx, cancel := context.WithTimeout(ctx, 9*time.Second)
	defer cancel()

	s, clusters := app.SettingsOf(c, nil).Remedies, c.Clusters()
	s.Enabled, s.File = true, r.settings.file
	untestedErrors := unusedPolicyErrors(s.Remediation, clusters)
	for _, view := range monitor.Views(viewCtx) {
		i := slices.IndexFunc(clusters, func(c config.Cluster) bool { return c.Name == view.Verdict.Cluster })
		replay := remedy.Replay{Settings: s, Now: view}
		if err := r.replay(ctx, h, &replay, clusters[i].QuotaBytes, stdout); err != nil {
			return fmt.Errorf("cluster %s: %w", view.Verdict.Cluster, err)
		}
		if _, err := io.WriteString(stdout, r.summary(&replay)); err != nil {
			return err
		}
		untestedErrors = append(untestedErrors, untestedPolicyErrors(&replay)...)
	}

	if len(untestedErrors) > 0 {
		return cli.ExitError(exitUntested, errors.New(strings.Join(untestedErrors, "\n")))
	}
	return nil
}

// resolution is the step at which history is replayed. Policy conditions must hold for at least this long.
const resolution = time.Minute

// replay prints what the policies would have proposed for one cluster. quota is the configured database quota
// in bytes.
func (r *replayFlags) replay(ctx context.Context, h store.Archive, replay *remedy.Replay, quota int64, stdout io.Writer) error {
	if err := r.loadRecords(ctx, h, replay); err != nil {
		return err
	}

	interval := replay.Interval
	for from := r.from; from.Before(r.to); from = from.Add(24 * time.Hour) { // Read one day at a time to limit memory use.
		to := from.Add(24 * time.Hour)
		if to.After(r.to) {
			to = r.to
		}
		day, err := h.Past(ctx, store.Span{Cluster: replay.Now.Verdict.Cluster, From: from, To: to, Step: resolution, Aggregate: store.Worst})
		if err != nil {
			return err
		}

		replay.Labels, replay.Step = day.Labels, max(day.Step, resolution)
		replay.Interval = max(replay.Step, interval)
		for id := range day.Labels {
			if _, known := replay.Now.Quotas[id]; !known && quota > 0 {
				replay.Now.Quotas[id] = cluster.Quota{Bytes: float64(quota), Source: cluster.QuotaFromConfig}
			}
		}

		for _, p := range store.PointsOf(day.Rows) {
			for _, proposal := range replay.Next(p) {
				printProposal(stdout, &proposal)
			}
		}
	}
	return nil
}

// loadRecords loads the cluster's events and backups. It includes events after the replayed period, because
// they reveal which members were learners.
func (r *replayFlags) loadRecords(ctx context.Context, h store.Archive, replay *remedy.Replay) error {
	f := store.RecordFilter{Kind: store.EventKind, Clusters: []string{replay.Now.Verdict.Cluster}, Limit: 100_000}
	backups, err := h.Records(ctx, store.RecordFilter{Kind: store.BackupKind, Clusters: f.Clusters, Before: r.to, Limit: f.Limit})
	if err != nil {
		return err
	}
	replay.Backups = slices.DeleteFunc(store.DecodeRecords[store.Backup](backups), func(b store.Backup) bool { return b.Proven.IsZero() })

	for _, kind := range remedy.HistoryEvents {
		f.Subjects = append(f.Subjects, string(kind)+" ")
	}
	events, err := h.Records(ctx, f)
	slices.Reverse(events)
	replay.Events = store.DecodeRecords[store.Event](events)
	return err
}

func printProposal(w io.Writer, p *remedy.Proposal) {
	fmt.Fprintf(w, "%s  %s: %s\n", p.Plan.Time.UTC().Format(time.DateTime), p.Cluster, p.Summary())
	steps := make([]string, len(p.Plan.Steps))
	for i, s := range p.Plan.Steps {
		steps[i] = strings.TrimSpace(strings.ReplaceAll(string(s.Action), "_", " ") + " " + s.Member)
	}
	if len(steps) > 0 {
		fmt.Fprintf(w, "  steps: %s\n", strings.Join(steps, ", "))
	}
	for _, reason := range p.Held {
		fmt.Fprintf(w, "  blocked: %s\n", reason)
	}
}
