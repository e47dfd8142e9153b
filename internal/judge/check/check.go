// Package check is the catalogue of everything that etcd-monitor can detect. It combines the
// findings into one verdict on the cluster's health. It does not read the clock or perform I/O.
//
// Each subject has one file, which contains its checks, their detectors and their first
// remediation steps. The files host*.go inspect the machine that we run on. The data flows as follows:
//
//	Evidence -> Assess -> Health -> Diagnose -> front end
//
// [Assess] runs the detectors, and is all that a scrape needs. [Diagnose] is the pipeline of a report: it adds
// the findings from logs and from the host, and ends with [Advise]. A front end that has nothing to add calls
// Advise itself.
//
// Detectors for other input, such as logs, live in the package that reads that input and return
// findings with IDs from this catalogue. Front ends only display findings and add no advice.
package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// ID identifies a check in the catalogue. IDs appear in JSON and in metric labels, so they must never change.
type ID string

// Check is a catalogue entry: it describes one kind of finding and what to do about it.
type Check struct {
	ID      ID
	Meaning string   // one sentence for the reference documentation
	Needs   []Source // sources of evidence, any one of which is sufficient
	Traits  Trait

	Limits     string   // describes the limits that are not configurable
	Thresholds []string // names of the configurable thresholds

	Alert string
	// Kinds lists the values of the kind label on this check's alerts, in addition to the ID itself.
	Kinds []string
	// AlertDiffers explains how and why the alert's condition differs from the check's.
	AlertDiffers string
	// NoAlert explains why the check has no alert, if the exporter can report it as a warning or worse.
	NoAlert string
	// Runbook names a runbook or a page of the manual, with an optional section, such as
	// "EtcdAlarmActive#nospace" or "tasks#health-checks". It defaults to the alert's runbook.
	Runbook string

	// Explains lists the findings that this one can cause. The relation must not contain cycles.
	Explains []ID
	// Steps returns the first remediation steps. It is nil only if the advice is simply to follow the
	// runbook. The steps name etcd's settings as flags, and the catalogue rewrites them into the form that
	// the host uses. The result may be empty, as when the finding's cause has the steps that help.
	Steps stepsFunc

	Subject Subject // set by the catalogue
}

// Source is a kind of evidence. The values appear in JSON.
type Source string

// The sources of evidence.
const (
	ClientAPI     Source = "client_api"     // requests to the members, and our probes
	MemberMetrics Source = "member_metrics" // the members' own /metrics
	PeerPorts     Source = "peer_ports"     // connections to the peer URLs
	Handshakes    Source = "certificates"   // the certificates seen in TLS handshakes and in our own files
	BackupFiles   Source = "backups"
	Log           Source = "log"
	Host          Source = "host"     // the processes, units, manifests and files of the machine that we run on
	Rules         Source = "rules"    // the alerting rules, which evaluate the history in Prometheus
	Exporter      Source = "exporter" // a finding of the exporter that diagnose quotes
)

// Trait is a bit flag for a property that several checks share. Code tests for a trait instead of listing check IDs.
type Trait uint

// The traits that a check can have.
const (
	// Advisory marks findings that leave the health as it is, because they are about etcd-monitor or another
	// cluster, or about a risk that working clusters commonly have.
	Advisory Trait = 1 << iota
	// Cause marks findings that explain others, and are always reported as faults. Unless they are about this
	// host, they rest on a few seconds, so it is their symptoms that decide the health.
	Cause
	// Remembered marks findings that rest on a running exporter's history or configuration. diagnose takes them over.
	Remembered
	// Outage marks findings about missing members, which must be dealt with before anything else.
	Outage
	// Connection marks the symptoms of members that cannot reach each other, or that we cannot reach.
	Connection
	// Slowness marks findings that are measured over minutes, and so outlast their cause.
	Slowness
	// Consistency marks findings in which the members do not share a single data history.
	Consistency
	// StopsMember marks findings that prevent a member from running.
	StopsMember
	// LosesData marks findings that prevent a member from running with its existing data.
	LosesData
	// HarmfulAtStart marks findings about settings that do harm when the member next starts, and so must be
	// removed before any step starts it.
	HarmfulAtStart
	// StableText marks findings whose text in the exporter contains no measurement or age, and so can be used as
	// a label value.
	StableText
	// AboutLoad marks findings whose steps examine what clients read and write, which requires a quorum.
	AboutLoad
	// AboutJoining marks findings whose steps add or remove a member, or change the settings with which it joins.
	AboutJoining
)

// Subject is the title of a group of related checks.
type Subject string

// subject holds the checks and detectors that one file defines. One detector may serve several mutually
// exclusive checks.
type subject struct {
	name      Subject
	checks    []Check
	detectors []func(*detectorRun)
}

// subjects lists all subjects, in the order in which findings of equal rank are reported.
var subjects = []subject{
	quorum, data, members, newConnections, peers, access, spaceChecks, causes, speed, requests, memory, certificates, versions, clients, backups,
	thisHost, leftovers, startChecks, settings, lostData, disturbances, clientErrors, notices, monitoring,
}

// catalogue points to the checks of all subjects, and catalogueIndex maps each ID to its index in catalogue.
var (
	catalogue      []*Check
	catalogueIndex = map[ID]int{}
)

// The catalogue is built in init because detectors look up checks, so variable initialisers would form an
// initialisation cycle.
func init() {
	for _, s := range subjects {
		for i := range s.checks {
			c := &s.checks[i]
			if c.Alert != CatchAll || c.ID == CatchAllKind { // Skip the CatchAll alert's runbook, which only refers back to the check.
				c.Runbook = cmp.Or(c.Runbook, c.Alert)
			}
			if c.Steps != nil {
				c.Steps = withHostSettingStyle(c.Steps)
			}
			c.Subject, catalogueIndex[c.ID] = s.name, len(catalogue)
			catalogue = append(catalogue, c)
		}
	}
}

// All returns a copy of the catalogue, grouped by subject.
func All() []Check {
	return lists.Map(catalogue, func(c *Check) Check { return *c })
}

// Check returns the catalogue entry for the ID. For an unknown ID, such as one from a later version, only the
// ID field is set.
func (id ID) Check() *Check {
	if i, ok := catalogueIndex[id]; ok {
		return catalogue[i]
	}
	return &Check{ID: id}
}

// Has reports whether the check has any of the given traits.
func (id ID) Has(traits Trait) bool { return id.Check().Traits&traits != 0 }

// IDForAlertKind returns the check ID for a value of the bundled alerts' kind label, or "" if there is none.
func IDForAlertKind(kind string) ID {
	for _, c := range catalogue {
		if string(c.ID) == kind || slices.Contains(c.Kinds, kind) {
			return c.ID
		}
	}
	return ""
}

// RunbookName returns the name to pass to `etcd-monitor render runbook`. It returns "" for a page of the
// manual, whose name begins in lower case.
func RunbookName(runbook string) string {
	name, _, _ := strings.Cut(runbook, "#")
	if !strings.HasPrefix(name, "Etcd") {
		return ""
	}
	return name
}

// RunbookURL returns the URL for a Check.Runbook value, or "" if the value is empty.
func RunbookURL(runbook string) string {
	if runbook == "" {
		return ""
	}

	name, _, _ := strings.Cut(runbook, "#")
	page := name + ".md" + runbook[len(name):]
	if RunbookName(runbook) != "" {
		page = "runbooks/" + page
	}
	return docs.URL + page
}

// stepsFunc returns the first steps for a finding.
type stepsFunc = func(*Situation, Finding) []display.Step

// fixedStep gives the same step in every situation.
func fixedStep(text string, commands ...string) stepsFunc {
	return func(*Situation, Finding) []display.Step { return singleStep(text, commands...) }
}

// ctlStep gives a step that runs ctl with the given words against the cluster.
func ctlStep(text, words string) stepsFunc {
	return func(s *Situation, _ Finding) []display.Step { return singleStep(text, s.ctl(words)) }
}

// singleStep returns a slice that contains a single step.
func singleStep(text string, commands ...string) []display.Step {
	return []display.Step{display.Do(text, commands...)}
}

// ruleOnlyCheck returns a check that only the alerting rules can detect, because it needs history. Its ID is the
// kind label of its alert, and its steps are in the runbook.
func ruleOnlyCheck(id ID, alert, meaning string) Check {
	return Check{ID: id, Meaning: meaning, Needs: []Source{Rules}, Alert: alert}
}
