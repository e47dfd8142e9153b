package store

import (
	"testing"
	"time"
)

// Unauthenticated callers can send any number of requests without pushing out the
// changes by authenticated users.
func TestAnonymousAuditEntriesDoNotEvictUserEntries(t *testing.T) {
	t.Parallel()
	a := NewAudit(time.Unix(1, 0), nil)
	a.Add(Change{User: "ann", Outcome: Done})
	for range 3 * maxAuditEntries {
		a.Add(Change{Outcome: Refused})
	}
	list := a.List()
	if len(list) != maxAuditEntries+1 || list[len(list)-1].User != "ann" {
		t.Errorf("%d changes are kept, the oldest by %q", len(list), list[len(list)-1].User)
	}
	if list[0].ID <= list[1].ID || list[1].ID <= list[len(list)-1].ID {
		t.Errorf("not sorted newest first: %d %d", list[0].ID, list[1].ID)
	}
}
