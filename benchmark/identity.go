package benchmark

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
)

// Identity holds what the user says about a result.
type Identity struct {
	// Scenario separates the result from others of the same cluster and type, in the Pushgateway and in alerts.
	Scenario string `json:"scenario,omitempty"`
	// Labels only describe the result, so they may change with every run.
	Labels map[string]string `json:"labels,omitempty"`
}

// The info series has these labels beside the user's and those of its group.
const (
	settingPrefix = "setting_"
	versionLabel  = "server_version"
)

const maxLabelBytes = 200

var labelName = lazyregexp.New(`^_?[a-zA-Z][a-zA-Z0-9_]*$`)

// CheckLabelValue validates a scenario, or the value of a label.
func CheckLabelValue(value string) error {
	printable := utf8.ValidString(value) && !strings.ContainsFunc(value, unicode.IsControl)
	if !printable || value == "" || len(value) > maxLabelBytes {
		return fmt.Errorf("must be 1 to %d bytes of UTF-8, without control characters", maxLabelBytes)
	}
	return nil
}

// CheckLabelName validates the name of a user's label for a result of the cluster.
func (g Gateway) CheckLabelName(cluster, name string) error {
	_, identifiesCluster := g.Naming.Identity(cluster)[name]
	ours := []string{"cluster", "type", "job", "instance", "exported_job", config.ScenarioLabel, versionLabel}
	switch {
	case !labelName.MatchString(name):
		return fmt.Errorf("%q is not a valid label name", name)
	case identifiesCluster, slices.Contains(ours, name), strings.HasPrefix(name, settingPrefix):
		return fmt.Errorf("the results already use the label %s: choose another name", name)
	}
	return nil
}

// Lines describes the identity in a text report.
func (i Identity) Lines() string {
	var text strings.Builder
	if i.Scenario != "" {
		fmt.Fprintf(&text, "  scenario %s\n", i.Scenario)
	}
	for _, name := range slices.Sorted(maps.Keys(i.Labels)) {
		fmt.Fprintf(&text, "  label %s=%s\n", name, i.Labels[name])
	}
	return text.String()
}

// Group returns the result's group in the Pushgateway.
func (r Report) Group() pushgateway.Group {
	return pushgateway.Group{Cluster: r.Cluster, Type: r.Type, Scenario: r.Scenario}
}

// etcdVersions lists the members' distinct versions. It is empty if none is known.
func (r Report) etcdVersions() string {
	versions := map[string]bool{}
	for _, m := range r.Server.Members {
		versions[m.Version] = true
	}
	delete(versions, "")
	return strings.Join(slices.Sorted(maps.Keys(versions)), ",")
}

// infoLabels returns the labels of the info series. The settings have the same names as in JSON.
func (r Report) infoLabels() map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, r.Labels)
	if versions := r.etcdVersions(); versions != "" {
		labels[versionLabel] = versions
	}

	for name, setting := range r.Settings.byName() {
		// The disk benchmark lacks most settings.
		if value := formatSetting(setting); value != "" && value != "0" {
			labels[settingPrefix+name] = value
		}
	}
	return labels
}
