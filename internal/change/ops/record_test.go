package ops

import (
	"context"
	"testing"
)

// A remedy that ends while the record is being read does not look as if it had been killed.
func TestReadRecordSeesRemedyThatEndsMidRead(t *testing.T) {
	for _, next := range [][]Holder{nil, {{ID: "another operation"}}} {
		ended := false
		attempts := func(context.Context) ([]Attempt, error) { return []Attempt{{Helped: ended}}, nil }
		holders := func(context.Context) ([]Holder, error) {
			ended = true
			return next, nil
		}

		if r, err := readRecord(t.Context(), attempts, holders); err != nil || r.Attempts[0].Open() {
			t.Errorf("lock %v: %+v, %v", next, r.Attempts, err)
		}
	}
}
