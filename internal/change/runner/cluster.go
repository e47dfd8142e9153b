package runner

import (
	"errors"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// This file has the action that changes the member list of the new cluster. ctl brings the checks for that.

// ctlFlags returns the flags of a command that is ctl without a subcommand.
func (r *run) ctlFlags(command string) ([]string, error) {
	words, err := r.wordsOf(command)
	flags, isCtl := ctlWords(words)
	if err == nil && !isCtl {
		err = errors.New("the step does not say how to reach the cluster")
	}
	return flags, err
}

// readMemberList reads the members of the cluster. There are none if it does not answer.
func (r *run) readMemberList() error {
	flags, err := r.ctlFlags(r.Ctl)
	if err != nil {
		return err
	}

	c, facts, err := r.OpenCluster(r.ctx, flags)
	if err != nil {
		return err
	}
	c.Close()

	r.list = facts.List
	return nil
}

// join adds a member again. An entry with an old ID belongs to the old cluster.
func (r *run) join() error {
	hasJoined := func(m cluster.ListedMember) bool {
		return m.Name == r.Member.Name && m.Started() && !m.IsLearner && !slices.Contains(r.Member.IDs, step.ID(m.ID))
	}
	if slices.ContainsFunc(r.list, hasJoined) {
		return alreadyDone(r.Member.Name + " is a voting member of the new cluster.")
	}

	r.willChangeMembers()
	return nil
}
