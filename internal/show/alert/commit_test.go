package alert

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// storage is a Storage that can fail.
type storage struct {
	err    error
	stored []string // alert names
}

func (s *storage) Commit(_ context.Context, records ...store.Record) error {
	for _, r := range records {
		if s.err == nil {
			s.stored = append(s.stored, r.Subject)
		}
	}
	return s.err
}

// TestAlertIsAcceptedOnlyOnceStored: Alertmanager repeats an alert until it is stored permanently, also if
// its repetition brings nothing new.
func TestAlertIsAcceptedOnlyOnceStored(t *testing.T) {
	t.Parallel()
	s := &storage{}
	r := newReceiver(t, func(o *Options) { o.Storage = s })
	body := func(name, status string) *strings.Reader {
		return strings.NewReader(`{"alerts":[{"status":"` + status + `","labels":{"alertname":"` + name + `"},"startsAt":"2026-01-01T00:00:00Z"}]}`)
	}
	for _, step := range []struct {
		err          error
		name, status string
		code         int
		stored       []string
	}{
		{nil, "A", "firing", http.StatusAccepted, []string{"A"}},
		{errors.New("the disk is full"), "B", "firing", http.StatusServiceUnavailable, []string{"A"}},
		{errors.New("the disk is full"), "B", "firing", http.StatusServiceUnavailable, []string{"A"}},
		{errors.New("the disk is full"), "A", "firing", http.StatusAccepted, []string{"A"}}, // is stored already
		{nil, "B", "firing", http.StatusAccepted, []string{"A", "B"}},
		{nil, "B", "firing", http.StatusAccepted, []string{"A", "B"}},
		{errors.New("the disk is full"), "B", "resolved", http.StatusServiceUnavailable, []string{"A", "B"}},
		{nil, "B", "resolved", http.StatusAccepted, []string{"A", "B", "B"}},
	} {
		s.err = step.err
		if code := r.post(body(step.name, step.status)); code != step.code || !slices.Equal(s.stored, step.stored) {
			t.Errorf("%s %s with %v: status %d and %v, want %d and %v", step.name, step.status, step.err, code, s.stored, step.code, step.stored)
		}
	}
	if len(r.pendingRecords) != 0 {
		t.Errorf("%d alerts still wait", len(r.pendingRecords))
	}
}
