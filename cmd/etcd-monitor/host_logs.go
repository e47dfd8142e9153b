package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

// searchFurther reads the logs of the members that do not serve, unless the user has named logs. If one does not
// run, and neither its files nor a log show why, it searches all of its data.
func (h *onHost) searchFurther(ctx context.Context, v *cluster.Verdict, named check.Logs) {
	if len(named.Members) > 0 {
		h.logs = named
	}

	for i, m := range h.Members {
		live := memberLabelled(v, m.Name())
		alone := live != nil && cluster.IsTrue(live.Confirmed) && len(v.List) == 1
		if alone && m.MayRunForced() && len(named.Members) == 0 {
			h.addForcedStarts(ctx, m)
		}
		if live != nil && (cluster.IsTrue(live.Confirmed) || live.Learner && cluster.IsTrue(live.Up)) || slices.Contains(h.read, m) {
			continue
		}

		m = local.Again(ctx, h.Host, m) // It may have been in one of its short lives between two crashes.
		h.Members[i], h.read = m, append(h.read, m)
		if len(named.Members) == 0 {
			h.addLogOf(ctx, m)
		}

		if m.Process == nil && h.logs.NeedsScan(m.Name(), check.StopsOnHost(h.Host, m, time.Now())) {
			if err := local.Scan(ctx, m); err != nil {
				h.Notes = append(h.Notes, err.Error()+".")
			}
		}
	}
}

// addLogOf adds what a member has logged since its last start.
func (h *onHost) addLogOf(ctx context.Context, m *host.Member) {
	report, err := logOf(ctx, logs.New(time.Now()), local.LastStart, m)
	if err != nil {
		h.Notes = append(h.Notes, fmt.Sprintf("The log of %s was not read: %v.", m.Name(), err))
	}
	h.logs = h.logs.WithOwn(report.Evidence, m.Name())
	m.Version = cmp.Or(m.Version, h.logs.Members[len(h.logs.Members)-1].Version)
}

// addForcedStarts adds whether a member that serves has removed the others. The rest of its log bears on no fault.
func (h *onHost) addForcedStarts(ctx context.Context, m *host.Member) {
	amount := local.LastStart
	if m.Forced != nil {
		amount = local.Recent
	}

	report, _ := logOf(ctx, logs.New(time.Now()), amount, m) // Without a log, the setting is still reported.
	if forced := report.Evidence.ForcedStarts(m.Forced != nil); len(forced.Findings) > 0 {
		h.logs = h.logs.WithOwn(forced, m.Name())
	}
}

// logOf returns what the logs of members of this host show.
func logOf(ctx context.Context, analysis *logs.Analysis, amount local.Amount, members ...*host.Member) (logs.Report, error) {
	var failure error
	read := 0
	for _, m := range members {
		excerpts, err := local.ReadLog(ctx, m, amount)
		failure = cmp.Or(failure, err)
		for _, e := range excerpts {
			failure, read = cmp.Or(analysis.Read(e.Name, bytes.NewReader(e.Text)), failure), read+1
		}
	}
	if read == 0 {
		return logs.Report{}, cmp.Or(failure, errNoLog)
	}

	report, err := analysis.Report()
	if err != nil {
		return logs.Report{}, cmp.Or(failure, errors.New("it has no line of etcd"))
	}
	return report, failure
}

var errNoLog = errors.New("none was found, or it is empty")
