package rulefile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// rulesByLimit maps each configurable limit to the native rules that use it. A rule is identified by its recorded
// series, or by its alert name and severity.
var rulesByLimit = map[string][]string{
	config.ThresholdMaxLeaderChangesPerHour: {"EtcdServerLeaderFlapping warning"},
	config.ThresholdMaxPendingProposals:     {"EtcdServerProposalsPending warning"},
	config.ThresholdDBQuotaRatioWarning:     {"EtcdServerDatabaseNearQuota warning"},
	config.ThresholdDBQuotaRatioCritical:    {"EtcdServerDatabaseNearQuota critical"},
	config.ThresholdWALFsyncWarning:         {"EtcdServerWALFsyncSlow warning"},
	config.ThresholdWALFsyncCritical:        {"EtcdServerWALFsyncSlow critical", "etcd_server:wal_fsync_slow:ongoing"},
	config.ThresholdBackendCommit:           {"EtcdServerBackendCommitSlow warning"},
	config.ThresholdWatchers:                {"EtcdServerWatcherExplosion warning", "EtcdServerWatcherLeak warning"},
	config.ThresholdKeysFallRatio:           {"etcd_server:keys_fell"},
	config.ThresholdKeysFallMin:             {"etcd_server:keys_fell"},
	config.ThresholdLeases:                  {"EtcdServerLeaseExplosion warning"},
	config.LimitPeerRoundTrip:               {"EtcdServerPeerRoundTripSlow warning"},
	config.LimitRequestDuration:             {"EtcdServerGRPCRequestsSlow warning"},
}

// statusURLAnnotation is the name of the annotation that links to the status page. In the output of [Form],
// its value is only the path of the page.
const statusURLAnnotation = "status_url"

// Form returns a rule file with placeholders for all site-specific values, which the Helm chart fills in.
func Form(files fs.FS, name string) ([]byte, error) {
	top, err := readWithPlaceholders(files, name)
	if err != nil {
		return nil, err
	}
	yamlnode.Descend(top, func(n *yaml.Node) { n.HeadComment, n.FootComment = "", "" })
	return yamlnode.Dump(top)
}

// readForSite returns a rule file with the labels and limits of a site.
func readForSite(files fs.FS, name string, site promql.Site, statusPage string) ([]byte, error) {
	if site.IsDefault() && statusPage == "" {
		return readBundled(files, name)
	}

	top, err := readWithPlaceholders(files, name)
	if err != nil {
		return nil, err
	}

	yamlnode.Descend(top, func(n *yaml.Node) { n.Value = site.Fill(n.Value) })
	yamlnode.Descend(top, func(n *yaml.Node) {
		switch link := yamlnode.Get(n, statusURLAnnotation); {
		case link == nil:
		case statusPage == "":
			yamlnode.Drop(n, statusURLAnnotation)
		default:
			link.Value = strings.TrimSuffix(statusPage, "/") + link.Value
		}
	})

	top.Content[0].HeadComment += "\n#\n# Rendered for one site. Where comments say `cluster`, the rules use: " +
		strings.Join(site.Identity(), ", ") + "."
	return yamlnode.Dump(top)
}

func readWithPlaceholders(files fs.FS, name string) (*yaml.Node, error) {
	source, err := readBundled(files, name)
	if err != nil {
		return nil, err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(source, &doc); err != nil {
		return nil, fmt.Errorf("rules %s: %w", name, err)
	}

	top := doc.Content[0]
	for _, rule := range rulesOf(top) {
		if err := errors.Join(parameterizeExpr(name, rule), parameterizeAnnotations(name, rule)); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", FileName(name), rule.Line, err)
		}
	}
	return top, nil
}

func parameterizeExpr(name string, rule *yaml.Node) (err error) {
	id := cmp.Or(yamlnode.Text(rule, "record"), yamlnode.Text(rule, "alert")+" "+severityOf(rule))
	options := promql.Options{Native: name == Native, Limits: map[string]float64{}}
	for _, limit := range config.NativeLimits() {
		if slices.Contains(rulesByLimit[limit.Name], id) {
			options.Limits[limit.Name] = limit.Value
		}
	}

	expr := yamlnode.Get(rule, "expr")
	expr.Style = yaml.LiteralStyle
	expr.Value, err = promql.QueryForm(expr.Value, options)
	return err
}

func parameterizeAnnotations(name string, rule *yaml.Node) (err error) {
	annotations := yamlnode.Get(rule, "annotations")
	if annotations == nil {
		return nil
	}
	yamlnode.Set(annotations, statusURLAnnotation, statusPath(name, rule))

	for pair := range slices.Chunk(annotations.Content, 2) {
		key, value := pair[0], pair[1]
		if value.Value, err = promql.TemplateForm(value.Value); err != nil {
			return fmt.Errorf("%s: %w", key.Value, err)
		}
		if key.Value == "dashboard_url" && strings.Contains(value.Value, "?") {
			value.Value += promql.KeepSlot("{{ with $labels.LABEL }}&var-label_LABEL={{ . | urlquery }}{{ end }}")
		}
	}
	return nil
}

// statusPath returns the path of the status page that an alert links to. Only alerts about a configured
// cluster link to a cluster's page, because other alerts may use a cluster name that the exporter does
// not know.
func statusPath(name string, rule *yaml.Node) string {
	knowsCluster := name == Exporter || name == DataVolume
	if subject := yamlnode.Text(yamlnode.Get(rule, "labels"), "type"); !knowsCluster || subject == "monitoring" || subject == "benchmark" {
		return "/"
	}
	return `/clusters/{{ $labels.cluster | urlquery | reReplaceAll "[+]" "%20" }}`
}
