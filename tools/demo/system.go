package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

const startTimeout = 3 * time.Minute

// system holds the cluster and the other programs of the demo.
type system struct {
	opts      options
	dir       string
	cluster   *etcdtest.Cluster
	stdout    io.Writer
	running   []*local.Process
	tourIndex int // index of the next tour step
}

// stop stops the programs in reverse order.
func (s *system) stop() {
	for _, p := range slices.Backward(s.running) {
		p.Stop()
	}
}

// start starts all programs and runs a benchmark.
func (s *system) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for name, addr := range map[string]*string{
		"the exporter": &s.opts.exporterAddr, "Prometheus": &s.opts.prometheusAddr,
		"Alertmanager": &s.opts.alertmanagerAddr, "Pushgateway": &s.opts.pushgatewayAddr,
	} {
		var err error
		if *addr, err = local.Addr(name, *addr, local.Free, s.stdout); err != nil {
			return err
		}
	}
	if err := s.configure(); err != nil {
		return err
	}
	for _, p := range []struct {
		name, binary, addr string
		args               []string
	}{
		{"the exporter", s.opts.exporter, s.opts.exporterAddr, []string{
			"serve", "--config.file=" + s.path("etcd-monitor.yaml"), "--cluster.name=demo", "--endpoints=" + s.endpoints(),
		}},
		{"Pushgateway", s.opts.pushgateway, s.opts.pushgatewayAddr, []string{"--log.level=error"}},
		{"Alertmanager", s.opts.alertmanager, s.opts.alertmanagerAddr, []string{
			"--config.file=" + s.path("alertmanager.yml"), "--storage.path=" + s.path("alertmanager"),
			"--cluster.listen-address=", "--log.level=error",
		}},
		{"Prometheus", s.opts.prometheus, s.opts.prometheusAddr, []string{
			"--config.file=" + s.path("prometheus.yml"), "--storage.tsdb.path=" + s.path("prometheus"), "--log.level=error",
		}},
	} {
		fmt.Fprintf(s.stdout, "starting %s ...\n", p.name)
		process, err := local.Start(p.name, p.binary, append(p.args, "--web.listen-address="+p.addr), s.stdout)
		if err != nil {
			return err
		}
		s.running = append(s.running, process)
		if err := process.AwaitReady(ctx, local.URL(p.addr)+"/-/ready"); err != nil {
			return err
		}
	}
	return s.pushInitialBenchmark(ctx)
}

// pushInitialBenchmark runs a benchmark, so that the Pushgateway has results to show.
func (s *system) pushInitialBenchmark(ctx context.Context) error {
	fmt.Fprintln(s.stdout, "running a benchmark of 2000 mixed operations ...")
	process, err := local.Start("the benchmark", s.opts.exporter, []string{
		"benchmark", "mixed", "--cluster.name=demo", "--endpoints=" + s.endpoints(), "--ops=2000", "--connections=2", "--clients=4",
		"--pushgateway.url=" + local.URL(s.opts.pushgatewayAddr),
	}, s.stdout)
	if err != nil {
		return err
	}
	select {
	case <-process.Done():
		return nil
	case <-ctx.Done():
		process.Stop()
		return ctx.Err()
	}
}

func (s *system) endpoints() string { return strings.Join(s.cluster.Endpoints(), ",") }

func (s *system) path(name string) string { return filepath.Join(s.dir, name) }

// configure writes the configuration files of the programs, based on those in the repository.
func (s *system) configure() error {
	for _, file := range []string{
		"deploy/compose/prometheus.yml", "deploy/compose/alertmanager.yml", "rules/etcd-monitor.rules.yml", "rules/etcd-native.rules.yml",
	} {
		original, err := os.ReadFile(filepath.Join(s.opts.root, file))
		if err != nil {
			return err
		}
		text := strings.NewReplacer(
			"http://127.0.0.1:8080", local.URL(s.opts.exporterAddr),
			"etcd-monitor:8080", s.opts.exporterAddr, "etcd-monitor:9093", s.opts.alertmanagerAddr, "pushgateway:9091", s.opts.pushgatewayAddr,
			"/etc/prometheus/rules/", "./",
			"interval: 15s", "interval: 5s", "scrape_timeout: 10s", "scrape_timeout: 5s", "refresh_interval: 30s", "refresh_interval: 5s",
			"group_interval: 1m", "group_interval: 10s", "group_wait: 10s", "group_wait: 1s",
		).Replace(string(original))
		if s.opts.shortenAlerts && strings.HasSuffix(file, ".rules.yml") {
			text = shortenAlertDurations(text)
		}
		if err := os.WriteFile(s.path(filepath.Base(file)), []byte(text), 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(s.path("etcd-monitor.yaml"), []byte("alerts:\n  console:\n    enabled: true\n"), 0o600)
}

var alertDurationPattern = regexp.MustCompile(`(?m)^(\s+(?:for|keep_firing_for): )([0-9a-z]+)$`)

// shortenAlertDurations divides the for and keep_firing_for durations of alerting rules by 12, with a minimum of 10 seconds.
func shortenAlertDurations(rules string) string {
	return alertDurationPattern.ReplaceAllStringFunc(rules, func(line string) string {
		m := alertDurationPattern.FindStringSubmatch(line)
		d, err := model.ParseDuration(m[2])
		if err != nil {
			return line
		}
		return m[1] + model.Duration(max(time.Duration(d)/12, 10*time.Second).Round(time.Second)).String()
	})
}
