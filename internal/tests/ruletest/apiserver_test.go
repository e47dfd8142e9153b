package ruletest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const apiServerRules = "etcd-apiserver.rules.yml"

// Each cluster gets its own quota, whatever its name, or else the common one.
func TestAPIServerRulesUsePerClusterQuotas(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const odd = `a=b "$1" \ #: ü`
	quotas, err := rules.ParseQuotas([]string{"2GiB", "prod=8GiB", odd + "=1MiB"})
	if err != nil {
		t.Fatal(err)
	}
	text, err := quotas.Apply([]byte(read(t, apiServerRules)))
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "rules.yml"), string(text))
	writeFile(t, filepath.Join(dir, "test.yml"), fmt.Sprintf(`
rule_files: [rules.yml]
tests:
  - input_series:
      - {series: 'apiserver_request_total{cluster="prod",resource="namespaces"}', values: '1'}
      - {series: 'apiserver_request_total{job="other",resource="namespaces"}', values: '1'}
      - {series: 'apiserver_request_total{job=%[1]q,resource="namespaces"}', values: '1'}
    promql_expr_test:
      - expr: sum by (cluster, name) (etcd_apiserver:configured_quota_bytes)
        eval_time: 1m
        exp_samples:
          - {value: 8589934592, labels: '{name="prod"}'}
          - {value: 2147483648, labels: '{}'}
          - {value: 1048576, labels: '{name=%[1]q}'}
      - expr: sum by (cluster, job) (etcd_apiserver:quota_bytes)
        eval_time: 1m
        exp_samples:
          - {value: 8589934592, labels: '{cluster="prod"}'}
          - {value: 2147483648, labels: '{job="other"}'}
          - {value: 1048576, labels: '{job=%[1]q}'}
`, odd))
	promtool(t, "test", "rules", filepath.Join(dir, "test.yml"))
}

func TestInvalidDatabaseQuotasAreRejected(t *testing.T) {
	for values, want := range map[string]string{
		"":              "is not a size",
		"=8GiB":         "is not a size",
		"prod=":         "is not a size",
		"8":             "add a unit",
		"0":             "add a unit",
		"-1":            "is negative",
		"2GiB 8GiB":     "duplicate quota",
		"a=2GiB a=8GiB": "duplicate quota",
	} {
		if _, err := rules.ParseQuotas(strings.Split(values, " ")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", values, err, want)
		}
	}

	if _, err := (rules.Quotas{"": 1 << 30}).Apply([]byte(read(t, nativeRules))); err == nil {
		t.Error("the native rules take a quota")
	}
	if _, err := (rules.Quotas{}).Apply([]byte(read(t, apiServerRules))); err == nil {
		t.Error("no quota at all is accepted")
	}
}
