package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// pushFlags holds the Pushgateway flags, which override the configuration file.
type pushFlags struct {
	config.Pushgateway

	interval time.Duration
	required bool
	delete   bool
	// skipVerifyGiven is true if the flag or its variable is set, so that false can override the file too.
	skipVerifyGiven bool
}

func (f *pushFlags) add(cmd *kingpin.CmdClause) {
	cli.SetFlag(cmd, &f.URL, "pushgateway.url", "", "URL of the Pushgateway to push the results to.", parseGatewayURL)
	cmd.Flag("pushgateway.job", "Value of the job label. Default: etcd-monitor-benchmark.").StringVar(&f.Job)
	cmd.Flag("pushgateway.username", "User name for basic authentication.").StringVar(&f.Username)
	cmd.Flag("pushgateway.password-file", "File containing the password for basic authentication.").StringVar(&f.PasswordFile)
	cmd.Flag("pushgateway.ca-file", "File containing the CA certificates used to verify the Pushgateway.").StringVar(&f.CAFile)
	cmd.Flag("pushgateway.cert-file", "File containing the client certificate.").StringVar(&f.CertFile)
	cmd.Flag("pushgateway.key-file", "File containing the client certificate's private key.").StringVar(&f.KeyFile)
	cli.SetFlag(cmd, &f.InsecureSkipVerify, "pushgateway.insecure-skip-verify", "", "Do not verify the Pushgateway's certificate.",
		func(s string) (bool, error) {
			f.skipVerifyGiven = true
			return cli.Bool(s)
		})
	cli.SetFlag(cmd, &f.interval, "pushgateway.expected-interval", "", "How often this benchmark is expected to run. "+
		"An alert fires if results are overdue.", cli.Duration(0))
	cmd.Flag("pushgateway.delete", "Delete the results for this cluster, type and scenario from the Pushgateway instead of "+
		"running a benchmark.").NoEnvar().BoolVar(&f.delete)
	cmd.Flag("push-required", "Exit with code 5 if the results cannot be pushed. "+
		"By default, a failed push only causes a warning.").NoEnvar().BoolVar(&f.required)
}

// parseGatewayURL validates the Pushgateway URL. It rejects embedded credentials, because the URL is
// printed in messages.
func parseGatewayURL(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	u, err := url.Parse(s)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return "", errors.New("must be a URL such as https://pushgateway:9091")
	case u.User != nil:
		return "", errors.New("the URL must not contain a user name or password: " +
			"use --pushgateway.username and --pushgateway.password-file instead")
	}
	return s, nil
}

// gateway merges the Pushgateway flags with the configuration file. The file's credentials are not used if
// --pushgateway.url specifies a different URL. It is an error to give flags that need a Pushgateway without one.
func (f *pushFlags) gateway(file *config.File) (benchmark.Gateway, error) {
	p, configured := f.Pushgateway, file.Benchmark().Pushgateway
	if p.URL == "" || p.URL == configured.URL {
		p.URL = configured.URL
		p.Username, p.PasswordFile = cmp.Or(p.Username, configured.Username), cmp.Or(p.PasswordFile, configured.PasswordFile)
		p.CAFile, p.CertFile, p.KeyFile = cmp.Or(p.CAFile, configured.CAFile), cmp.Or(p.CertFile, configured.CertFile), cmp.Or(p.KeyFile, configured.KeyFile)
		if !f.skipVerifyGiven {
			p.InsecureSkipVerify = configured.InsecureSkipVerify
		}
	}
	p.Job = cmp.Or(p.Job, configured.Job)
	g := benchmark.GatewayOf(p)
	g.Interval, g.Naming = f.interval, file.Naming()

	const needsGateway = " needs a Pushgateway: set --pushgateway.url or benchmark.pushgateway.url"
	switch {
	case g.URL == "" && f.delete:
		return g, cli.UsageError(errors.New("--pushgateway.delete" + needsGateway))
	case g.URL == "" && f.required:
		return g, cli.UsageError(errors.New("--push-required" + needsGateway))
	}
	return g, nil
}

// noEffect returns the flags that have no effect with the given Pushgateway settings.
func (f *pushFlags) noEffect(g benchmark.Gateway) []cli.NoEffectRule {
	return []cli.NoEffectRule{
		{When: g.URL == "", Flags: "pushgateway.* !pushgateway.url prometheus.*", Why: "it needs --pushgateway.url or benchmark.pushgateway.url"},
		{When: len(g.Naming.Site.OfClusters) == 0, Flags: "prometheus.keep-labels", Why: "no cluster has any of these labels"},
		{
			When:  strings.HasPrefix(g.URL, "http://"),
			Flags: "pushgateway.ca-file pushgateway.cert-file pushgateway.key-file pushgateway.insecure-skip-verify",
			Why:   "the Pushgateway URL does not use https",
		},
		{When: g.InsecureSkipVerify, Flags: "pushgateway.ca-file", Why: "the Pushgateway's certificate is not verified"},
		{When: g.Username == "", Flags: "pushgateway.password-file", Why: "it needs --pushgateway.username"},
		{
			When:  f.delete,
			Flags: "* !pushgateway.* !prometheus.* pushgateway.expected-interval !config.file !cluster !cluster.name !benchmark-type !disk-name !scenario",
			Why:   "--pushgateway.delete does not run a benchmark",
		},
	}
}

// checkOutput verifies that the report file can be written, so that a bad path fails before the benchmark
// runs.
func (f *benchmarkFlags) checkOutput() error {
	if f.output == "" {
		return nil
	}
	if _, err := os.Stat(filepath.Dir(f.output)); err != nil {
		return outputError(err)
	}

	// With --output=/dev/stdout >>log, writing the report would empty the log.
	file, _ := os.Stat(f.output)
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if log, err := stream.Stat(); err == nil && log.Mode().IsRegular() && os.SameFile(file, log) {
			return outputError(fmt.Errorf("%s is the standard output or error: use --format=json instead", f.output))
		}
	}
	return outputError(disk.CheckWritable(f.output))
}

// store writes the report to the file that --output names, if any.
func (f *benchmarkFlags) store(r printable) error {
	if f.output == "" {
		return nil
	}

	var text bytes.Buffer
	if err := r.WriteJSON(&text); err != nil {
		return outputError(err)
	}
	return outputError(disk.Save(f.output, text.Bytes()))
}

func outputError(err error) error {
	if err != nil {
		return fmt.Errorf("--output: %w", err)
	}
	return nil
}
