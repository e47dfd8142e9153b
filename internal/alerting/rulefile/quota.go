package rulefile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// quotaPlaceholder is the placeholder expression in the apiserver rules that Quotas.Apply replaces.
const quotaPlaceholder = "vector(0)"

// minQuota is the smallest accepted quota, in bytes. It is below any real quota, but high enough to catch a
// size given without a unit.
const minQuota = 1 << 20

// Quotas maps each value of the cluster label to that cluster's database quota in bytes. The key "" holds the
// default for all other clusters.
type Quotas map[string]int64

// ParseQuotas reads quotas that are written as SIZE or CLUSTER=SIZE.
func ParseQuotas(values []string) (Quotas, error) {
	quotas := Quotas{}
	for _, value := range values {
		cluster, size := "", value
		if i := strings.LastIndex(value, "="); i > 0 {
			cluster, size = value[:i], value[i+1:]
		}

		n, err := config.ParseSize(size)
		switch {
		case err != nil:
			return nil, err
		case n < minQuota:
			return nil, fmt.Errorf("%s is less than 1MiB: add a unit, as in 8GiB", config.Quote(size))
		case quotas[cluster] != 0:
			return nil, fmt.Errorf("duplicate quota %s: specify at most one quota per cluster and one default", config.Quote(value))
		}
		quotas[cluster] = n
	}
	return quotas, nil
}

// Apply inserts the quotas into the apiserver rules. text may be a rule file or a PrometheusRule.
func (q Quotas) Apply(text []byte) ([]byte, error) {
	if len(q) == 0 {
		return nil, errors.New("no quota was specified")
	}
	if bytes.Count(text, []byte(" "+quotaPlaceholder+"\n")) != 1 {
		return nil, errors.New("only the apiserver rules accept a quota")
	}

	var series []string
	for _, cluster := range slices.Sorted(maps.Keys(q)) {
		expr := fmt.Sprintf("vector(%d)", q[cluster])
		if cluster != "" {
			// A label called cluster would override an external label of Prometheus.
			expr = fmt.Sprintf(`label_replace(%s, "name", %s, "", "")`, expr, quoteReplacement(cluster))
		}
		series = append(series, expr)
	}
	return bytes.Replace(text, []byte(" "+quotaPlaceholder+"\n"), []byte(" "+strings.Join(series, " or ")+"\n"), 1), nil
}
