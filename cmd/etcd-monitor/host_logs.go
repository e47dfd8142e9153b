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

// collectEvidence reads the local members' logs, unless the user has supplied logs. If a member is stopped and
// neither its files nor its log explain why, its whole data directory is scanned. observedSince is when we
// started sending requests.
func (h *localCluster) collectEvidence(ctx context.Context, view *fleet.View, observedSince time.Time, userLogs check.Logs) {
	v, readHostLogs := &view.Verdict, len(userLogs.Members) == 0
	if !readHostLogs {
		h.logs = userLogs
	}

	for i, m := range h.Members {
		if slices.Contains(h.inspectedMembers, m) {
			continue
		}

		observedMember := memberByLabel(v, m.Name())
		serving := observedMember != nil && (cluster.IsTrue(observedMember.Confirmed) || (observedMember.Learner && cluster.IsTrue(observedMember.Up)))
		m = local.RefreshIfExited(ctx, h.Host, m) // The member may have crashed or restarted during the observation.
		h.Members[i], h.inspectedMembers = m, append(h.inspectedMembers, m)
		if len(v.List) == 0 {
			local.ReadMemberList(ctx, m)
		}

		if readHostLogs && serving && len(v.List) == 1 && m.MayRunForced() {
			h.addForcedStarts(ctx, m)
		}
		if readHostLogs {
			h.addLogOf(ctx, m, h.processOf(m, view, observedSince, serving))
		}

		if !serving && m.Process == nil && h.logs.NeedsScan(m.Name(), check.StartBlocker(h.Host, m, time.Now())) {
			if err := local.ScanData(ctx, m); err != nil {
				h.Notes = append(h.Notes, err.Error()+".")
			}
		}
	}
	h.addContainers(ctx, v, readHostLogs)
}

// processOf returns the observed state of a member's process, as context for analysing its log. It returns nil
// if the member is not running.
func (h *localCluster) processOf(m *host.Member, view *fleet.View, observedSince time.Time, serving bool) *logs.Process {
	if !serving && !local.Runs(m) {
		return nil
	}

	p := &logs.Process{Name: m.Name(), Watched: observedSince, Serves: serving, Healthy: view.Health.WorksNow(), OnHost: h.Has}
	p.RejectsUs = slices.ContainsFunc(view.Verdict.Failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason.TLS() })
	if m.Process != nil { // The process may not be visible to this user.
		p.Started = m.Process.Started
	}
	return p
}

// addLogOf adds evidence from a member's log. It reads the last few minutes for a running member, and
// everything since the last start for a stopped one.
func (h *localCluster) addLogOf(ctx context.Context, m *host.Member, process *logs.Process) {
	analysis, amount := logs.New(time.Now()), local.LastStart
	if process != nil {
		analysis.Process, amount = process, local.LastMinutes
	}

	report, err := analyseMemberLogs(ctx, analysis, amount, m)
	if err != nil {
		notes := &h.Notes
		if process != nil && process.Serves { // The member is serving, so report this as a problem with the log, not the host.
			notes = &report.Evidence.Notes
		}

		unread := "The log"
		if report.Summary != "" { // For example, its file was read, but its journal was not.
			unread = "Part of the log"
		}
		*notes = append(*notes, fmt.Sprintf("%s of %s could not be read: %v.", unread, m.Name(), err))
	}
	h.logs = h.logs.WithOwn(report.Evidence, m.Name())
	m.Version = cmp.Or(m.Version, h.logs.Members[len(h.logs.Members)-1].Version)
}

// addContainers works out which local containers belong to members that are down, using each container's log.
// If the log does not identify such a member, the container is still treated as one when two conditions hold:
// the cluster is down, and no other member is running or expected to run on this host.
func (h *localCluster) addContainers(ctx context.Context, v *cluster.Verdict, withLogs bool) {
	noOtherCandidate := !v.Up && !slices.ContainsFunc(h.Members, func(m *host.Member) bool { return m.Process != nil || m.Wanted })
	h.Containers = slices.Clone(h.Containers)
	for i, c := range h.Containers {
		if c.Member != "" {
			continue
		}

		report, err := analyseMemberLogs(ctx, logs.New(time.Now()), local.LastStart, &host.Member{Log: c.Log})
		member := report.Evidence.MemberThatIsDown(v)
		if member == "" && noOtherCandidate {
			member = cmp.Or(check.LatestWriter(report.Evidence).Name, c.Name)
		}
		h.Containers[i].Member = member

		if member != "" && err != nil {
			h.Notes = append(h.Notes, fmt.Sprintf("The log of container %s could not be read: %v.", c.Name, err))
		} else if member != "" && withLogs {
			h.logs = check.WithContainerLog(h.logs, report.Evidence, member)
		}
	}
}

// addForcedStarts searches a running member's log to see whether the member was started with
// --force-new-cluster and dropped its peers as a result. It reads further back than usual, because the member
// may have started long ago.
func (h *localCluster) addForcedStarts(ctx context.Context, m *host.Member) {
	amount := local.LastStart
	if m.Forced != nil {
		amount = local.Recent
	}

	// Ignore the error, because --force-new-cluster is reported even if the log cannot be read.
	report, _ := analyseMemberLogs(ctx, logs.New(time.Now()), amount, m)
	if forced := report.Evidence.ForcedStarts(m.Forced != nil); len(forced.Findings) > 0 {
		h.logs = h.logs.WithOwn(forced, m.Name())
	}
}

// analyseMemberLogs reads and analyses the logs of local members.
func analyseMemberLogs(ctx context.Context, analysis *logs.Analysis, amount local.LogLimit, members ...*host.Member) (logs.Report, error) {
	var readErr error
	excerptCount := 0
	for _, m := range members {
		excerpts, err := local.ReadLog(ctx, m, amount)
		readErr = cmp.Or(readErr, err)
		excerptCount += len(excerpts)

		read := analysis.Read
		for _, e := range excerpts {
			readErr = cmp.Or(read(e.Name, bytes.NewReader(e.Text)), readErr)
			read = analysis.ReadSequel
		}
	}
	if excerptCount == 0 {
		return logs.Report{}, cmp.Or(readErr, errNoLog)
	}

	report, err := analysis.Report()
	if err != nil {
		return logs.Report{Evidence: check.Logs{Fatal: analysis.FatalLines()}}, cmp.Or(readErr, errors.New("no etcd log lines were found"))
	}
	return report, readErr
}

var errNoLog = errors.New("the log is missing or empty")
