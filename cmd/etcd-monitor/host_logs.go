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
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
)

// searchFurther reads the logs of the members, unless the user has named logs. If one does not run, and neither
// its files nor a log show why, it searches all of its data. watched is when our requests began.
func (h *onHost) searchFurther(ctx context.Context, view *fleet.View, watched time.Time, named check.Logs) {
	v, own := &view.Verdict, len(named.Members) == 0
	if !own {
		h.logs = named
	}

	for i, m := range h.Members {
		if slices.Contains(h.read, m) {
			continue
		}

		live := memberLabelled(v, m.Name())
		serves := live != nil && (cluster.IsTrue(live.Confirmed) || (live.Learner && cluster.IsTrue(live.Up)))
		m = local.Again(ctx, h.Host, m) // It may have crashed, or been restarted with other settings, while we watched.
		h.Members[i], h.read = m, append(h.read, m)
		if len(v.List) == 0 {
			local.ReadMemberList(ctx, m)
		}

		if own && serves && len(v.List) == 1 && m.MayRunForced() {
			h.addForcedStarts(ctx, m)
		}
		if own {
			h.addLogOf(ctx, m, h.processOf(m, view, watched, serves))
		}

		if !serves && m.Process == nil && h.logs.NeedsScan(m.Name(), check.StopsOnHost(h.Host, m, time.Now())) {
			if err := local.Scan(ctx, m); err != nil {
				h.Notes = append(h.Notes, err.Error()+".")
			}
		}
	}
	h.addContainers(ctx, v, own)
}

// processOf returns what we have seen of a member beside its log; nil if it does not run.
func (h *onHost) processOf(m *host.Member, view *fleet.View, watched time.Time, serves bool) *logs.Process {
	if !serves && !local.Runs(m) {
		return nil
	}

	p := &logs.Process{Name: m.Name(), Watched: watched, Serves: serves, Healthy: view.Health.State == cluster.Healthy, OnHost: h.Has}
	p.RejectsUs = slices.ContainsFunc(view.Verdict.Failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason.TLS() })
	if m.Process != nil { // It may be hidden from us.
		p.Started = m.Process.Started
	}
	return p
}

// addLogOf adds what a member has logged lately, or since its last start if it does not run.
func (h *onHost) addLogOf(ctx context.Context, m *host.Member, running *logs.Process) {
	analysis, amount := logs.New(time.Now()), local.LastStart
	if running != nil {
		analysis.Process, amount = running, local.LastMinutes
	}

	report, err := logOf(ctx, analysis, amount, m)
	if err != nil {
		notes := &h.Notes
		if running != nil && running.Serves { // Nothing is amiss with the host.
			notes = &report.Evidence.Notes
		}
		*notes = append(*notes, fmt.Sprintf("The log of %s could not be read: %v.", m.Name(), err))
	}
	h.logs = h.logs.WithOwn(report.Evidence, m.Name())
	m.Version = cmp.Or(m.Version, h.logs.Members[len(h.logs.Members)-1].Version)
}

// addContainers picks the containers that stand for a missing member: by their logs, or because nothing else can be meant.
func (h *onHost) addContainers(ctx context.Context, v *cluster.Verdict, withLogs bool) {
	nothingElse := !v.Up && !slices.ContainsFunc(h.Members, func(m *host.Member) bool { return m.Process != nil || m.Wanted })
	h.Containers = slices.Clone(h.Containers)
	for i, c := range h.Containers {
		if c.Member != "" {
			continue
		}

		report, err := logOf(ctx, logs.New(time.Now()), local.LastStart, &host.Member{Log: c.Log})
		member := report.Evidence.MemberThatIsDown(v)
		if member == "" && nothingElse {
			member = c.Name
		}
		h.Containers[i].Member = member

		if member != "" && err != nil {
			h.Notes = append(h.Notes, fmt.Sprintf("The log of container %s could not be read: %v.", c.Name, err))
		} else if member != "" && withLogs {
			h.logs = h.logs.WithOwn(report.Evidence, member)
		}
	}
}

// addForcedStarts adds whether a member that serves has removed the others. That may be far back in its log.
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
		return logs.Report{Evidence: check.Logs{Fatal: analysis.FatalLines()}}, cmp.Or(failure, errors.New("no etcd log lines were found"))
	}
	return report, failure
}

var errNoLog = errors.New("the log is missing or empty")
