package promcheck

import "github.com/etcd-monitor/etcd-monitor/internal/cluster"

// Report is the result of a check. Its JSON is an interface for scripts.
type Report struct {
	// Health is that of the monitoring, and not that of etcd.
	Health        cluster.HealthState `json:"health"`
	Summary       string              `json:"summary"`
	Findings      []Finding           `json:"findings"` // worst first
	NotChecked    []Unchecked         `json:"not_checked"`
	Targets       []Target            `json:"targets"`
	Rules         []RuleCount         `json:"rules"` // of the sets that the server lists
	Clusters      []Cluster           `json:"clusters"`
	Alertmanagers []string            `json:"alertmanagers"` // those to which Prometheus sends alerts
	Routes        []Route             `json:"routes"`        // of critical alerts
	OtherRoutes   []Route             `json:"other_routes"`  // of warnings and info alerts
}

// Info is the severity of a finding that does not change the health.
const Info cluster.Severity = "info"

// severities are those of the alerts for people, the worst first.
var severities = []cluster.Severity{cluster.Critical, cluster.Warning, Info}

// Finding is one problem, with all targets, rules or clusters that have it.
type Finding struct {
	Code     Code             `json:"code"`
	Severity cluster.Severity `json:"severity"`
	Text     string           `json:"text"`
	Items    []string         `json:"items"`
	Advice   string           `json:"advice"`
}

// What may remain unchecked.
const (
	subjectTargets       = "targets"
	subjectRules         = "rules"
	subjectSeries        = "series"
	subjectNames         = "names"
	subjectAlertLabels   = "alert-labels"
	subjectAlertmanagers = "alertmanagers"
	subjectRoutes        = "routes"
	subjectServers       = "servers"
)

// Subjects lists what may remain unchecked.
var Subjects = []string{
	subjectTargets, subjectRules, subjectSeries, subjectNames, subjectAlertLabels, subjectAlertmanagers, subjectRoutes,
	subjectServers,
}

// Unchecked is something that could not be checked. Unless it is allowed, the health is unknown.
type Unchecked struct {
	Subject string `json:"subject"`
	Reason  string `json:"reason"`
	Allowed bool   `json:"allowed"`
}

// Target is a target of etcd-monitor or etcd.
type Target struct {
	Labels map[string]string `json:"labels"`
	Up     bool              `json:"up"`
	Reason string            `json:"reason,omitempty"` // why it is down, such as tls_expired
	Error  string            `json:"error,omitempty"`  // in the words of the server
}

// RuleCount says how much of a rule set is loaded as this version renders it.
type RuleCount struct {
	Set      string `json:"set"`
	Expected int    `json:"expected"`
	Current  int    `json:"current"`
}

// Cluster is a cluster as one rule set sees it.
type Cluster struct {
	Set        string            `json:"set"`
	Labels     map[string]string `json:"labels"`
	CannotFire []Disarmed        `json:"cannot_fire"`
	// Impaired are the other alerts that read a missing series. They may miss a case, or fire wrongly.
	Impaired []string `json:"impaired"`

	// Each absent series is in one of these lists, unless another form of it is present.
	Missing    []string `json:"missing_series"`
	Optional   []string `json:"optional_series"`
	WithFault  []string `json:"fault_series"`
	OnlyToShow []string `json:"dashboard_series"`
}

// Disarmed is an alert that cannot fire.
type Disarmed struct {
	Alert    string   `json:"alert"`
	Severity string   `json:"severity"`
	Lacks    []string `json:"lacks"`
	// Optional says that it could not fire with all series of a default setup either, and Needs what it takes.
	Optional bool     `json:"optional"`
	Needs    []string `json:"needs"`
}

// Route has the alerts of one severity that reach the same receivers.
type Route struct {
	Severity  cluster.Severity  `json:"severity"`
	Receivers []Receiver        `json:"receivers"` // none if relabelling drops the alerts
	Alerts    []string          `json:"alerts"`
	Clusters  []string          `json:"clusters"`
	Example   map[string]string `json:"example"` // the labels of one of the alerts
}

// Receiver is a receiver of Alertmanager.
type Receiver struct {
	Name          string   `json:"name"`
	Channels      []string `json:"channels"`
	TimeIntervals []string `json:"time_intervals"` // those that mute or activate its route
}
