package store

import (
	"encoding/json"
	"fmt"
	"time"
)

// Kind is the kind of a record.
type Kind string

// All kinds of records.
const (
	EventKind     Kind = "event"        // an Event
	AlertKind     Kind = "alert"        // a change of an alert
	ChangeKind    Kind = "change"       // a Change, for the audit log
	BenchmarkKind Kind = "benchmark"    // a finished run
	BackupKind    Kind = "backup"       // a Backup
	PeriodKind    Kind = "availability" // a cluster.Period
)

// Kinds lists the kinds of records that make up the history.
var Kinds = []Kind{EventKind, AlertKind, ChangeKind, BenchmarkKind, BackupKind, PeriodKind}

// Record is an event, alert, change, benchmark or backup in the form in which it is stored.
type Record struct {
	Kind Kind
	// ID is unique within a kind, across all processes that write to a store. Storing a record with the same
	// ID again has no effect, except that a backup's record is updated, because the backup may pass a test
	// restore later.
	ID      string
	Time    time.Time
	Cluster string // "" if no cluster is involved
	Subject string // what it is about within the cluster, such as the type of event, the member and the alert
	Body    json.RawMessage
}

// NewRecord creates a record from a value that can be encoded as JSON.
func NewRecord(kind Kind, id string, at time.Time, cluster, subject string, value any) (Record, error) {
	body, err := json.Marshal(value)
	if err != nil {
		return Record{}, fmt.Errorf("%s %s: %w", kind, id, err)
	}
	return Record{Kind: kind, ID: id, Time: at, Cluster: cluster, Subject: subject, Body: body}, nil
}

// RecordFilter selects records of one kind.
type RecordFilter struct {
	Kind          Kind
	ID            string    // "" for any
	Since, Before time.Time // zero means no limit
	// BeforeID also selects records whose time equals Before, if their ID is smaller. To get the next page,
	// set Before and BeforeID to the time and ID of the last record.
	BeforeID string
	// AfterID selects records with a larger ID, and returns them in the order of their IDs.
	AfterID string
	// BelowID selects records with a smaller ID. Without AfterID, it returns those with the
	// largest IDs first.
	BelowID  string
	Subjects []string // subject prefixes; empty means all
	Clusters []string // empty means all
	Limit    int      // maximum number of records, keeping the newest
	// OldestFirst reverses the order by time, so that Limit keeps the oldest.
	OldestFirst bool
}

// DecodeRecords decodes the bodies of records. It skips records that cannot be decoded, such as those written by
// another version.
func DecodeRecords[T any](records []Record) []T {
	values := make([]T, 0, len(records))
	for _, r := range records {
		var v T
		if json.Unmarshal(r.Body, &v) == nil {
			values = append(values, v)
		}
	}
	return values
}
