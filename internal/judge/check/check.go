// Package check is the catalogue of everything that etcd-monitor can find, and draws one verdict
// from what was found. It is pure: no clock, no requests, no files.
//
// Each subject has one file, with its entries, their detectors and their first steps. The way of
// the data is
//
//	Evidence -> detectors -> []Finding -> Conclude -> Health -> Advise -> a face
//
// Detectors with other input, such as logs, live with that input and return findings with the
// IDs of this catalogue. Faces only show findings, and have no advice of their own.
package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// ID names an entry of the catalogue. IDs are in JSON and in labels, so they never change.
type ID string

// Check is an entry of the catalogue.
type Check struct {
	ID      ID
	Meaning string   // one sentence, for the reference
	Needs   []Source // any one of them can show it
	Traits  Trait

	Limits     string   // a sentence on those that cannot be configured
	Thresholds []string // the names of those that can

	Alert string
	// Kinds are the values of the label kind of its alerts, besides the ID itself.
	Kinds []string
	// AlertDiffers says how the limit of the alert differs from ours, and why.
	AlertDiffers string
	// NoAlert says why there is no alert, if the exporter can find it as a warning or worse.
	NoAlert string
	// Runbook is a runbook or a page of the manual, with an optional section: "EtcdAlarmActive#nospace",
	// "tasks#health-checks". By default, it is that of the alert.
	Runbook string

	// Explains lists the findings that this one can cause. It must not lead in a circle.
	Explains []ID
	// Steps returns what to do first. It is nil only if that is to follow the runbook.
	// Its texts name etcd's settings as flags, which the catalogue rewrites for the host.
	Steps func(*Situation, Finding) []display.Step

	Subject Subject // set by the catalogue
}

// Source is a kind of evidence. The values appear in JSON.
type Source string

// The sources of evidence.
const (
	ClientAPI     Source = "client_api"     // requests to the members, and our probes
	MemberMetrics Source = "member_metrics" // the members' own /metrics
	PeerPorts     Source = "peer_ports"     // connections to the peer URLs
	Handshakes    Source = "certificates"   // in TLS handshakes and in our own files
	BackupFiles   Source = "backups"
	Log           Source = "log"
	Host          Source = "host"  // the processes, units, manifests and files of the machine that we run on
	Rules         Source = "rules" // the alerting rules, on the history in Prometheus
)

// Trait is a property that entries share, so that no code needs a list of their IDs.
type Trait uint

// The traits of entries.
const (
	// DecidesHealth: if it is observed, its severity decides the health and the exit code.
	DecidesHealth Trait = 1 << iota
	// Cause: it leaves the health as it is, but is a fault in itself, and not only a remark.
	Cause
	// Outage: members are missing, which has to be dealt with before anything else.
	Outage
	// Connection: members that cannot talk to each other, or to us, look like this.
	Connection
	// Slowness: it is judged over minutes, so it outlasts its cause.
	Slowness
	// Consistency: the members do not have one history of data.
	Consistency
	// Stops: the member cannot run.
	Stops
	// LosesData: the member cannot run with the data that it has.
	LosesData
	// StrikesAtStart: it must be removed before any step starts the member.
	StrikesAtStart
	// Steady: the text that the exporter finds has no measurement or age in it, so it can be a label.
	Steady
)

// Subject is what a group of entries is about.
type Subject string

// subject is the content of one file. A detector may serve several entries that exclude each other.
type subject struct {
	name      Subject
	checks    []Check
	detectors []func(*search)
}

// subjects are in the order in which findings of equal rank are reported.
var subjects = []subject{
	quorum, data, members, newConnections, peers, access, spaces, causes, speed, requests, memory, certificates, versions, clients, backups,
	thisHost, leftovers, start, settings, lostData, disturbances, clientErrors, notices, monitoring,
}

// The catalogue has the entries of all subjects, and position their places in it.
var (
	catalogue []Check
	position  = map[ID]int{}
)

// Detectors look up entries, so Go would see a circle if these variables had initializers.
func init() {
	for _, s := range subjects {
		for _, c := range s.checks {
			if c.Alert != CatchAll || c.ID == CatchAllKind { // That runbook only leads back to the entry.
				c.Runbook = cmp.Or(c.Runbook, c.Alert)
			}
			if c.Steps != nil {
				c.Steps = forThisHost(c.Steps)
			}
			c.Subject, position[c.ID] = s.name, len(catalogue)
			catalogue = append(catalogue, c)
		}
	}
}

// All returns the catalogue, subject by subject.
func All() []Check { return slices.Clone(catalogue) }

// Check returns the entry. It is empty for an ID that a later version has added.
func (id ID) Check() *Check {
	if i, ok := position[id]; ok {
		return &catalogue[i]
	}
	return &Check{ID: id}
}

// Has reports whether the entry has one of these traits.
func (id ID) Has(traits Trait) bool { return id.Check().Traits&traits != 0 }

// OfKind returns the entry for a value of the label kind of the bundled alerts; "" if there is none.
func OfKind(kind string) ID {
	for i := range catalogue {
		if c := &catalogue[i]; string(c.ID) == kind || slices.Contains(c.Kinds, kind) {
			return c.ID
		}
	}
	return ""
}

// RunbookName returns the name of a runbook for etcd-monitor render runbook. It is empty for a page
// of the manual, whose name begins in lower case.
func RunbookName(runbook string) string {
	name, _, _ := strings.Cut(runbook, "#")
	if !strings.HasPrefix(name, "Etcd") {
		return ""
	}
	return name
}

// RunbookURL returns the address of a value of Check.Runbook; "" for none.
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

// fixed returns steps that are the same in every situation.
func fixed(text string, commands ...string) func(*Situation, Finding) []display.Step {
	return func(*Situation, Finding) []display.Step { return do(text, commands...) }
}

// do returns a single step.
func do(text string, commands ...string) []display.Step {
	return []display.Step{display.Do(text, commands...)}
}

// byRule returns an entry that only the rules can find, because it takes history. Its ID is the
// kind of its alert, and its steps are in the runbook.
func byRule(id ID, alert, meaning string) Check {
	return Check{ID: id, Meaning: meaning, Needs: []Source{Rules}, Alert: alert}
}
