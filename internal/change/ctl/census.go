package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
)

const censusHelp = "Summarise a database's contents from a backup. " +
	"Shows space usage by prefix or by Kubernetes resource and namespace, the largest and most frequently rewritten keys, " +
	"and what can be cleaned up. With --live, shows who is currently writing. The output contains names and sizes but never values."

// maxCensusBytes is the maximum size of the JSON file given with --since, in bytes.
const maxCensusBytes = 64 << 20

type censusCommand struct {
	*backupFlags
	file              string
	earlierCensusFile string
	push              bool
	watchDuration     time.Duration // how long to watch the cluster's writes; 0 if --live was not given
}

func addCensus(cmd *kingpin.CmdClause, t *target) cli.Action {
	c := &censusCommand{}
	cmd.Arg("FILE", "The backup. It can come from any tool and can be compressed, in an archive file or in an object store: "+
		"s3://bucket/name. Default: a new snapshot of the cluster, which is removed afterwards. "+
		"The command refuses to take a snapshot if doing so could fill the database.").StringVar(&c.file)
	cmd.Flag("since", "Also show what has grown since an earlier census that was saved to this "+
		"file with -w json.").PlaceHolder("FILE").StringVar(&c.earlierCensusFile)
	c.backupFlags = addBackupFlags(cmd, t, "Directory for a temporary copy, if no backup is given or the backup is compressed, "+
		"in an archive file or in an object store. Default: the backup's directory, or the system's temporary directory.")
	cmd.Flag("push", "Also push the sizes of the largest resources to the configured Pushgateway (benchmark.pushgateway).").BoolVar(&c.push)
	cli.SetFlag(cmd, &c.watchDuration, "live", "", "Watch the cluster for this long, such as 30s, "+
		"and count the writes during that time instead of the stored data. No snapshot is taken. The user must be allowed to read all keys.",
		cli.Duration(time.Second)).PlaceHolder("DURATION")
	return c.run
}

func (c *censusCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	if c.watchDuration > 0 {
		return c.runLive(ctx, stdout, stderr)
	}

	c.target.Warn(stderr, unusedConnectionFlags(c.file != ""))
	if c.file != "" && !c.push {
		c.target.Warn(stderr, unusedConfigFlags(c.file))
	}

	var earlier *census.Census
	if c.earlierCensusFile != "" {
		text, err := textfile.Await(ctx, func() ([]byte, error) { return textfile.Read(c.earlierCensusFile, maxCensusBytes) })
		if err != nil {
			return err
		}
		if earlier, err = census.Parse(text); err != nil {
			return fmt.Errorf("%s: %w", c.earlierCensusFile, err)
		}
	}

	gateway, err := c.target.censusGateway(ctx)
	if err != nil {
		return err
	}
	if c.push && gateway.URL == "" {
		return cli.UsageError(errors.New("--push needs a Pushgateway: set benchmark.pushgateway.url in the configuration"))
	}

	result, taken, err := c.count(ctx, stderr)
	if err != nil {
		return err
	}
	if earlier != nil {
		if err := result.Compare(earlier); err != nil {
			return fmt.Errorf("%s: %w", c.earlierCensusFile, err)
		}
	}

	if c.target.output == "json" {
		err = printJSON(stdout, result)
	} else {
		err = result.WriteText(stdout)
	}
	if c.push {
		err = errors.Join(err, c.target.pushCensus(ctx, gateway, result))
	}
	return cmp.Or(err, doubtError("the census was taken", taken))
}

// count takes a census of the backup file, or of the cluster if no file was given. It then also returns the record of
// the snapshot that it has taken.
func (c *censusCommand) count(ctx context.Context, stderr io.Writer) (result *census.Census, taken backup.Record, err error) {
	if c.file == "" {
		return c.countCluster(ctx, stderr)
	}
	err = c.read(ctx, c.file, stderr, func(local, database string) (err error) {
		if result, err = census.Count(database); err != nil {
			return fmt.Errorf("%s: %w", c.file, err)
		}
		r, err := backup.DescribeCurrent(ctx, local)
		result.Cluster, result.ClusterID, result.TakenAt = r.Cluster, r.ClusterID, r.TakenAt
		return err
	})
	return result, taken, err
}

// countCluster saves a temporary snapshot of the cluster and takes a census of it.
func (c *censusCommand) countCluster(ctx context.Context, stderr io.Writer) (_ *census.Census, none backup.Record, _ error) {
	opened, facts, err := c.target.open(ctx)
	if err != nil {
		return nil, none, err
	}
	opened.Close()

	if split := cluster.DescribeSplit(&facts.Verdict); split != "" {
		return nil, none, fmt.Errorf("%s, so a census would describe only one: save a backup of the one that you mean, "+
			"and pass that file", split)
	}
	if err := facts.CheckSnapshotSpace(); err != nil {
		return nil, none, fmt.Errorf("no snapshot was taken, because the database could reach its quota while one is being taken: %w. Use an existing backup instead: "+
			"etcd-monitor ctl census FILE. If you have no backup, estimate the prefix sizes with this read-only command: "+
			"`%s repair nospace --dry-run`", err, c.target.connection(opened.Settings()).Ctl())
	}

	directory, done, err := backup.TempDir(cmp.Or(c.workDir, os.TempDir()), "etcd-monitor-census")
	if err != nil {
		return nil, none, fmt.Errorf("create a directory for a temporary snapshot (see --work-dir): %w", err)
	}
	defer done()

	saved, err := snapshot.Save(ctx, c.snapshotOptions(opened.Settings(), true, stderr), filepath.Join(directory, "db"))
	if err != nil {
		return nil, none, snapshotError("take a snapshot", err)
	}

	result, err := census.Count(saved.File)
	if err == nil {
		result.Cluster, result.ClusterID, result.TakenAt = saved.Cluster, saved.ClusterID, saved.TakenAt
	}
	return result, saved.Record, err
}

// censusJob is the job label of the pushed census metrics. The job name in the configuration applies only to
// benchmarks.
const censusJob = "etcd-monitor-census"

// censusGateway returns the Pushgateway to which census results are pushed. Its URL is empty if none is configured.
func (t *target) censusGateway(ctx context.Context) (pushgateway.Gateway, error) {
	file, err := t.config(ctx)
	if err != nil {
		return pushgateway.Gateway{}, err
	}
	g := pushgateway.Gateway{Pushgateway: file.Benchmark().Pushgateway, Naming: file.Naming()}
	g.Job = censusJob
	return g, nil
}

// pushCensus pushes a census under the name of the selected cluster. If --cluster was not given and no
// cluster can be selected, as when several are configured, it uses the cluster name in the backup's record.
// Backups made by other tools do not record their cluster.
func (t *target) pushCensus(ctx context.Context, g pushgateway.Gateway, c *census.Census) error {
	configured, err := t.configuredCluster(ctx)
	name := configured.Name
	if err != nil {
		if t.name != "" || c.Cluster == "" {
			return err
		}
		name = c.Cluster
	}
	return g.Replace(ctx, pushgateway.Group{Cluster: name}, c.Metrics())
}

// reportCensus prints the census of a backup that was just saved, and pushes it if a Pushgateway is configured.
// With -w json it prints nothing, because the backup record must be the only output.
func (t *target) reportCensus(ctx context.Context, c *census.Census, stdout, stderr io.Writer) error {
	if t.output != "json" {
		if _, err := fmt.Fprintln(stdout); err != nil {
			return err
		}
		if err := c.WriteText(stdout); err != nil {
			return err
		}
	}

	gateway, err := t.censusGateway(ctx)
	if err != nil {
		return err
	}
	if gateway.URL == "" {
		t.Warn(stderr, cli.NoEffectRule{
			When:  t.output == "json",
			Flags: "census",
			Why:   "-w json prints only the backup record, and no Pushgateway is configured",
		})
		return nil
	}
	return t.pushCensus(ctx, gateway, c)
}
