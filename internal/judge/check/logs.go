package check

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Logs is what the logs of a cluster's members show. Package explain reads them.
type Logs struct {
	Findings []Finding // their members are labels of Members
	Members  []LoggedMember
	Voters   cluster.Opt[int] // the size of the cluster
	Notes    []string         // on what could not be read
}

// LoggedMember is the writer of a log.
type LoggedMember struct {
	Label    string
	ID, Name string // empty unless the log has them
}

// Beside returns the findings of the logs as they bear on a cluster that was observed just now, and
// notes for the reader.
func (l Logs) Beside(e *Evidence) (findings []Finding, notes []string) {
	return nil, nil
}
