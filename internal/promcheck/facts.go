package promcheck

import (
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
)

// facts are the answers of the servers. They are collected first, and then judged without a request.
type facts struct {
	site promql.Site
	sets []*setFacts
	// watchdog says that the dead man's switch has a receiver.
	watchdog bool

	// now is the time of Prometheus.
	now           time.Time
	prometheus    state
	rules         answer[[]loadedRule]
	settings      answer[settings]
	alertmanagers answer[[]string]
	up            answer[upSeries]
	targets       answer[[]target]
	// withoutProse has a sample for each exporter whose labels hold no sentences.
	withoutProse answer[[]sample]

	// routing is nil if no Alertmanager is given. inhibitions are the bundled ones.
	routing     *answer[routing]
	inhibitions []inhibition

	alertmanagerURL string
	alertmanager    state
	silences        answer[[]silence]
	transit         answer[transit]
	// others are the alerts in Alertmanager that are not ours.
	others answer[[]receivedAlert]
}

// answer is a value, or the reason why it is unknown.
type answer[T any] struct {
	value T
	err   error
}

func answerOf[T any](value T, err error) answer[T] { return answer[T]{value, err} }

// setFacts are the series of one rule set. If err is set, they are incomplete.
type setFacts struct {
	*ruleSet

	err error
	// recorded has a sample if the server stores any recorded series of the set.
	recorded []sample
	// witnesses, starts and leaders have all labels of their targets.
	witnesses, starts, leaders []sample
	// failures are the series in which the exporter gives a reason for what it could not read.
	failures []sample
	// present has, for each input, a sample for each target and cluster that has it.
	present map[string][]sample
}

// upSeries has the series `up` of targets that may be ours or etcd's.
type upSeries struct {
	// selected fit the selector of the site, and guessed have a telling name or port.
	selected, guessed []sample
	// seen have the job and instance of targets that were ours within a day, and ofJobs all targets of their jobs.
	seen, ofJobs []sample
}

// sample is an element of the result of a query.
type sample struct {
	Labels labels `json:"metric"`
	Value  number `json:"value"`
}

// number is the value of a sample, which the API sends as a time and a string.
type number float64

// UnmarshalJSON implements json.Unmarshaler.
func (n *number) UnmarshalJSON(data []byte) error {
	var text string
	if err := json.Unmarshal(data, &[2]any{nil, &text}); err != nil {
		return err
	}
	value, err := strconv.ParseFloat(text, 64)
	*n = number(value)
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
	// vmalert has its own name for this field, and older releases of Thanos leave it out.
	KeepFiringFor   *float64
	VMKeepFiringFor *float64 `json:"keep_firing_for"`

	group, file string
	interval    model.Duration
	// scope admits the clusters of its release, and is nil for all.
	scope *promql.Selector
}

// settings is what the configuration of Prometheus says about the labels of series and alerts.
type settings struct {
	Global struct {
		ExternalLabels     labels `yaml:"external_labels"`
		EvaluationInterval string `yaml:"evaluation_interval"`
		LabelLimit         int    `yaml:"label_value_length_limit"`
	}
	Jobs []struct {
		Name       string `yaml:"job_name"`
		LabelLimit int    `yaml:"label_value_length_limit"`
	} `yaml:"scrape_configs"`
	Alerting struct {
		Relabelling   promql.Relabelling `yaml:"alert_relabel_configs"`
		Alertmanagers []destination
	}
}

// labelLimit returns the length of the longest label value that a job accepts, or 0 if it accepts all.
func (s settings) labelLimit(job string) int {
	for _, j := range s.Jobs {
		if j.Name == job && j.LabelLimit > 0 {
			return j.LabelLimit
		}
	}
	return s.Global.LabelLimit
}

// destination is an element of `alerting.alertmanagers`.
type destination struct {
	Relabelling *promql.Relabelling          `yaml:"alert_relabel_configs"`
	Static      []struct{ Targets []string } `yaml:"static_configs"`
}

func (d destination) lists(address string) bool {
	for _, group := range d.Static {
		if slices.Contains(group.Targets, address) {
			return true
		}
	}
	return false
}

func parseSettings(text string) (settings, error) {
	var s settings
	if err := parseYAML(text, &s); err != nil {
		return settings{}, err
	}
	// Prometheus always prints the interval. Mimir returns an empty text, and VictoriaMetrics only how it scrapes.
	if s.Global.EvaluationInterval == "" {
		return settings{}, errors.New("the server does not report its rule evaluation settings")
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
