package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestUpstreamBenchmarkFlagsGetMigrationHint(t *testing.T) {
	for line, foreign := range map[string]string{
		"put --conns=100 --clients=1000 --total=100000 --val-size=256": "put, --conns, --total, --val-size:",
		"--target-leader --conns 1 --clients 1 put --sequential-keys":  "--conns, put, --sequential-keys:",
		"range foo --consistency=s --user=root:secret":                 "--consistency, --user:",
		"write --conections=3": "",
	} {
		var out strings.Builder
		code := runContext(t.Context(), strings.Fields("benchmark "+line), &out, &out)

		leadsToTable := strings.Contains(out.String(), equivalentsPage)
		if code != cli.ExitUsage || leadsToTable != (foreign != "") || !strings.Contains(out.String(), foreign) {
			t.Errorf("%s: exit code %d, and %s", line, code, out.String())
		}
	}
}

func TestBenchmarkGivesHintForEtcdctlAuthFlags(t *testing.T) {
	for line, ours := range map[string]string{
		"benchmark read --rate=20 --user=shop:secret":             "--username",
		"benchmark read --rate=20 --user shop:secret":             "--username",
		"benchmark read --rate=20 --user=shop --password=secret":  "--username",
		"benchmark read --rate=20 --password=secret --user=shop":  "--password-file",
		"--user shop:secret benchmark read --rate=20":             "--username",
		"benchmark --user=shop":                                   "--username",
		"benchmark read --rate=20 --total=100 --user=shop:secret": "--username",
		"--run-benchmark --user=shop:secret":                      "--username",
	} {
		code, _, errs := commandLine(t.Context(), line)
		if code != cli.ExitUsage || !strings.Contains(errs, ours) || strings.Contains(errs, "write") || strings.Contains(errs, "secret") {
			t.Errorf("%s: exit code %d, and %s", line, code, errs)
		}
	}
}

func TestDocsCoverUpstreamBenchmarkArguments(t *testing.T) {
	page, err := os.ReadFile("../../docs/benchmarking.md")
	etcdtest.OK(t, err)

	words := regexp.MustCompile(`[a-z-]+`).FindAllString(string(page), -1)
	for word := range etcdToolWords {
		if !slices.Contains(words, word) {
			t.Errorf("%s does not mention %s", equivalentsPage, word)
		}
	}
}
