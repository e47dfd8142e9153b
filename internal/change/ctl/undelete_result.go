package ctl

import (
	"context"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
)

// countMissing queries the cluster after the run to find which keys of the selected deletions are still
// missing. inBackups is the advice on where to find keys that the source did not contain. finished is false
// if the run was interrupted or failed.
func (u *undeleteCommand) countMissing(
	ctx context.Context, p *undelete.Prepared, inBackups []string, finished bool,
) *ops.KeyResult {
	result := &ops.KeyResult{Uncounted: p.Uncounted, Advice: []string{}}
	keys, unavailable := slices.Clone(p.Existing), map[string]bool{}
	for _, stage := range p.Stages {
		keys = append(keys, stage.Keys...)
	}
	for _, key := range p.Unavailable {
		keys, unavailable[key] = append(keys, ops.NewKey{Key: key}), true
	}

	// Ignore cancellation, because the count matters most after an interruption. Each request has its own timeout.
	missing, err := u.cluster.MissingKeys(context.WithoutCancel(ctx), keys)
	if err != nil {
		result.Uncounted = "the cluster could not be queried (" + err.Error() + ")"
	} else {
		result.Missing = []string{}
	}

	var compacted int
	for _, key := range missing {
		result.Missing = append(result.Missing, ops.FormatKey(key))
		if unavailable[key] {
			compacted++
		}
	}

	if compacted > 0 || p.Uncounted != "" {
		result.Advice = append(result.Advice, inBackups...)
	}
	switch again := len(missing) - compacted; {
	case !finished || err != nil:
		result.Advice = append(result.Advice, "To continue exactly this run: "+u.commandForDeletion(p.Span))
	case again > 0:
		result.Advice = append(result.Advice, fmt.Sprintf("Another client has deleted %s again. "+
			"Stop it, and then find its deletions with: %s",
			display.Count(again, "key"), u.commandLine("", 0, undelete.Span{}, "--dry-run")))
	}
	return result
}

// missingKeysError returns an error if any keys are still missing or if not all keys could be counted.
func missingKeysError(r *ops.KeyResult) error {
	switch {
	case r.Uncounted != "" && len(r.Missing) > 0:
		return fmt.Errorf("the cluster is still missing %s, and perhaps more, because %s",
			display.Count(len(r.Missing), "deleted key"), r.Uncounted)
	case r.Uncounted != "":
		return fmt.Errorf("cannot determine how many keys are still missing, because %s", r.Uncounted)
	case len(r.Missing) > 0:
		return fmt.Errorf("the cluster is still missing %s", display.Count(len(r.Missing), "deleted key"))
	}
	return nil
}
