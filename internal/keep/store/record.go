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
	EventKind     Kind = "event"     // an Event
	AlertKind     Kind = "alert"     // a change of an alert
	ChangeKind    Kind = "change"    // a Change, for the audit log
	BenchmarkKind Kind = "benchmark" // a finished run
	BackupKind    Kind = "backup"    // a Backup
)

// Kinds lists all of them.
var Kinds = []Kind{EventKind, AlertKind, ChangeKind, BenchmarkKind, BackupKind}

// Record is something that happened, in the form in which it is stored.
type Record struct {
	Kind Kind
	// ID is unique within a kind, across all processes that write to a store.
	// Storing the same record twice has no effect. Only that of a backup is
	// replaced, because it may be proven later.
	ID      string
	Time    time.Time
	Cluster string // "" if it concerns no cluster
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
	// BeforeID also selects records at Before, if their ID is smaller. With the time
	// and ID of the last record, the next page begins after it.
	BeforeID string
	// AfterID selects records with a larger ID, and returns them in the order of their IDs.
	AfterID string
	// BelowID selects records with a smaller ID. Without AfterID, it returns those with the
	// largest IDs first.
	BelowID  string
	Subjects []string // beginnings of the subject; empty means all
	Clusters []string // empty means all
	Limit    int      // return only the newest ones, at most this many
}

// ValuesOf decodes the values of records. It skips those that cannot be decoded,
// because another version wrote them.
func ValuesOf[T any](records []Record) []T {
	values := make([]T, 0, len(records))
	for _, r := range records {
		var v T
		if json.Unmarshal(r.Body, &v) == nil {
			values = append(values, v)
		}
	}
	return values
}
