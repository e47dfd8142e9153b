package promcheck

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// facts holds the responses from Prometheus and Alertmanager. All facts are collected first, so that
// evaluating them needs no further requests.
type facts struct {
	site promql.Site
	sets []*setFacts
	// volumes is nil if no cluster has a data volume. Otherwise its rule set is the last of sets.
	volumes *volumeFacts
	// configured has the name and the kept labels of each cluster that this Prometheus must scrape.
	configured []labels
	// watchdog is true if the watchdog alert (the dead man's switch) has a receiver.
	watchdog bool

	// now is the current time according to Prometheus.
	now           time.Time
	prometheus    serverState
	rules         answer[[]loadedRule]
	settings      answer[promConfig]
	alertmanagers answer[[]string]
	up            answer[upSeries]
	targets       answer[[]target]
	// proseDisabled contains a sample for each exporter that runs with --no-collector.prose, and so puts no
	// explanatory sentences in its labels.
	proseDisabled answer[[]sample]

	// routing is nil if no Alertmanager was specified. inhibitions holds the bundled inhibition rules.
	routing     *answer[routing]
	inhibitions []inhibition

	alertmanagerURL string
	alertmanager    serverState
	silences        answer[[]silence]
	alertDelivery   answer[deliveryState]
	// foreignAlerts lists the alerts in Alertmanager that do not come from the bundled rules.
	foreignAlerts answer[[]receivedAlert]
}

// scrapedSets returns the rule sets that find their clusters in scraped series, rather than in the configuration.
func (f *facts) scrapedSets() []*setFacts { return f.sets[:len(rules.Names)] }

// answer holds either a value read from a server or the error that prevented reading it.
type answer[T any] struct {
	value T
	err   error
}

func answerOf[T any](value T, err error) answer[T] { return answer[T]{value, err} }

// setFacts holds the series that Prometheus stores for one rule set. They are incomplete if err is set.
type setFacts struct {
	*ruleSet

	err error
	// recorded is non-empty if the server stores any of the set's recorded series.
	recorded []sample
	// markers holds the series that identify clusters (see markerSeries). startTimes holds the process start
	// times. leaders holds the series that show which member is the leader. All three keep their target
	// labels.
	markers, startTimes, leaders []sample
	// failures holds the series in which the exporter reports why it could not read from etcd.
	failures []sample
	// presentInputs maps each input metric to one sample for every target and cluster that exposes it.
	presentInputs map[string][]sample
}

// upSeries holds the `up` series of targets that may be etcd-monitor or etcd.
type upSeries struct {
	// selected holds the targets that match the site's selector, and likelyEtcd those whose job name or port
	// suggests etcd.
	selected, likelyEtcd []sample
	// recentlySeen holds the job and instance of each target that exposed etcd-monitor or etcd metrics in the last
	// day. inSameJobs holds all targets in those jobs.
	recentlySeen, inSameJobs []sample
}

// sample is one element of an instant query's result.
type sample struct {
	Labels labels      `json:"metric"`
	Value  sampleValue `json:"value"`
}

// sampleValue is a sample's value. The API encodes it as a pair of a timestamp and a string.
type sampleValue float64

// UnmarshalJSON implements json.Unmarshaler.
func (n *sampleValue) UnmarshalJSON(data []byte) error {
	var text string
	if err := json.Unmarshal(data, &[2]any{nil, &text}); err != nil {
		return err
	}
	value, err := strconv.ParseFloat(text, 64)
	*n = sampleValue(value)
	return err
}

// target is an element of /api/v1/targets.
type target struct {
	Labels                        labels
	ScrapeURL, Health, LastError  string
	ScrapeInterval, ScrapeTimeout string
	ScrapePool                    string
}

// loadedRule is an element of /api/v1/rules. Its durations are in seconds.
type loadedRule struct {
	Name, Type, Query, Health, LastError string
	Labels                               labels
	Duration                             float64
	// vmalert uses a different name for this field, and older Thanos releases omit it.
	KeepFiringFor   *float64
	VMKeepFiringFor *float64 `json:"keep_firing_for"`

	group, file string
	interval    model.Duration
	// scope selects the clusters that the rule's Helm release covers. It is nil if the rule covers all clusters.
	scope *promql.Selector
}

// promConfig is the part of the Prometheus configuration that affects the labels of series and alerts.
type promConfig struct {
	Global struct {
		ExternalLabels     labels `yaml:"external_labels"`
		EvaluationInterval string `yaml:"evaluation_interval"`
		LabelLimit         int    `yaml:"label_value_length_limit"`
	}
	Jobs []struct {
		Name       string `yaml:"job_name"`
		LabelLimit int    `yaml:"label_value_length_limit"`
	} `yaml:"scrape_configs"`
	JobFiles []string `yaml:"scrape_config_files"`
	Alerting struct {
		Relabelling   promql.Relabelling `yaml:"alert_relabel_configs"`
		Alertmanagers []alertmanagerConfig
	}
}

// labelLimit returns the maximum length of a label value in the job, or 0 if there is no limit. Prometheus does
// not report the jobs in scrape_config_files. For those, it returns the global limit, and certain is false.
func (s promConfig) labelLimit(job string) (limit int, certain bool) {
	for _, j := range s.Jobs {
		if j.Name == job {
			return cmp.Or(j.LabelLimit, s.Global.LabelLimit), true
		}
	}
	return s.Global.LabelLimit, len(s.JobFiles) == 0
}

// alertmanagerConfig is an element of `alerting.alertmanagers`.
type alertmanagerConfig struct {
	Relabelling *promql.Relabelling `yaml:"alert_relabel_configs"`
	Static      []staticConfig      `yaml:"static_configs"`
}

type staticConfig struct{ Targets []string }

func (d alertmanagerConfig) hasTarget(address string) bool {
	return slices.ContainsFunc(d.Static, func(group staticConfig) bool { return slices.Contains(group.Targets, address) })
}

func parsePromConfig(text string) (promConfig, error) {
	var s promConfig
	if err := parseYAML(text, &s); err != nil {
		return promConfig{}, err
	}
	// A missing evaluation interval means that this is not a full Prometheus configuration. Mimir returns an
	// empty configuration, and VictoriaMetrics returns only its scrape settings.
	if s.Global.EvaluationInterval == "" {
		return promConfig{}, errors.New("the server does not report its rule evaluation settings")
	}
	return s, nil
}

func parseYAML(text string, into any) error {
	err := config.CheckExpansion([]byte(text))
	if err == nil {
		err = yaml.Unmarshal([]byte(text), into)
	}
	if err != nil {
		return fmt.Errorf("parse the server's configuration: %w", err)
	}
	return nil
}
