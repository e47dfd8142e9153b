package promcheck

import "github.com/etcd-monitor/etcd-monitor/internal/cluster"

// Report is the result of a check. Scripts depend on its JSON encoding.
type Report struct {
	// Health describes the monitoring setup, not etcd itself.
	Health        cluster.HealthState `json:"health"`
	Summary       string              `json:"summary"`
	Findings      []Finding           `json:"findings"` // worst first
	NotChecked    []Unchecked         `json:"not_checked"`
	Targets       []Target            `json:"targets"`
	Rules         []RuleCount         `json:"rules"` // one entry per loaded rule set
	Clusters      []Cluster           `json:"clusters"`
	Volumes       []Volume            `json:"data_volumes,omitempty"`
	Alertmanagers []string            `json:"alertmanagers"` // where Prometheus sends alerts
	Routes        []Route             `json:"routes"`        // routes taken by critical alerts
	OtherRoutes   []Route             `json:"other_routes"`  // routes taken by warning and info alerts
}

// Info is the severity of a finding that does not change the health.
const Info cluster.Severity = "info"

// severities lists the severities of all alerts except helper alerts, most severe first.
var severities = []cluster.Severity{cluster.Critical, cluster.Warning, Info}

// Finding describes one problem and lists all the targets, rules or clusters that it affects.
type Finding struct {
	Code     Code             `json:"code"`
	Severity cluster.Severity `json:"severity"`
	Text     string           `json:"text"`
	Items    []string         `json:"items"`
	Advice   string           `json:"advice"`
}

// The subjects that a report can list as not checked.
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

// Subjects lists the valid values for Options.AllowUnchecked.
var Subjects = []string{
	subjectTargets, subjectRules, subjectSeries, subjectNames, subjectAlertLabels, subjectAlertmanagers, subjectRoutes,
	subjectServers,
}

// Unchecked describes something that could not be checked. It makes the health unknown unless Allowed is true.
type Unchecked struct {
	Subject string `json:"subject"`
	Reason  string `json:"reason"`
	Allowed bool   `json:"allowed"`
}

// Target is the state of a scrape target that runs etcd-monitor or etcd.
type Target struct {
	Labels map[string]string `json:"labels"`
	Up     bool              `json:"up"`
	Reason string            `json:"reason,omitempty"` // why it is down, such as tls_expired
	Error  string            `json:"error,omitempty"`  // the scrape error reported by the server
}

// RuleCount counts the expected rules in a set, and how many of them are loaded exactly as this version renders them.
type RuleCount struct {
	Set      string `json:"set"`
	Expected int    `json:"expected"`
	Current  int    `json:"current"`
}

// Cluster lists the series that one cluster lacks for one rule set, and the alerts that are affected.
type Cluster struct {
	Set        string             `json:"set"`
	Labels     map[string]string  `json:"labels"`
	CannotFire []InoperativeAlert `json:"cannot_fire"`
	// Impaired lists the alerts that can fire but read a missing series. They may miss faults or raise false alarms.
	Impaired []string `json:"impaired"`

	// Each absent series is listed in Missing, Optional, OnlyDuringFault or DisplayOnly, unless an equivalent
	// series is present.
	Missing         []string `json:"missing_series"`
	Optional        []string `json:"optional_series"`
	OnlyDuringFault []string `json:"fault_series"`
	DisplayOnly     []string `json:"dashboard_series"`
}

// Volume is a writable file system that a cluster's data_volume matches.
type Volume struct {
	Cluster    string `json:"cluster"`
	Instance   string `json:"instance"`
	Mountpoint string `json:"mountpoint"`
}

// String names the file system without its cluster.
func (v Volume) String() string { return v.Instance + " " + v.Mountpoint }

// InoperativeAlert is an alert that cannot fire because series are missing.
type InoperativeAlert struct {
	Alert    string   `json:"alert"`
	Severity string   `json:"severity"`
	Lacks    []string `json:"lacks"`
	// Optional is true if the alert could not fire even with all the series of a default setup. Needs then
	// lists its prerequisites.
	Optional bool     `json:"optional"`
	Needs    []string `json:"needs"`
}

// Route groups the alerts of one severity that reach the same receivers.
type Route struct {
	Severity  cluster.Severity  `json:"severity"`
	Receivers []Receiver        `json:"receivers"` // empty if relabelling drops the alerts
	Alerts    []string          `json:"alerts"`
	Clusters  []string          `json:"clusters"`
	Example   map[string]string `json:"example"` // the labels of one of the alerts
}

// Receiver describes an Alertmanager receiver that a route leads to.
type Receiver struct {
	Name          string   `json:"name"`
	Channels      []string `json:"channels"`
	TimeIntervals []string `json:"time_intervals"` // intervals that mute or activate the route
}
