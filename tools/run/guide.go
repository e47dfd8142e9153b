package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
)

// member is a row in the table of members.
type member struct {
	name, url string
	pid       int
	isLeader  bool
}

// printGuide prints the exporter's URLs, the cluster members and some faults to try.
func printGuide(w io.Writer, base string, members []member) {
	fmt.Fprintf(w, `
etcd-monitor is monitoring a local etcd cluster.

  status page  %[1]s/
  metrics      %[1]s/metrics

  curl -s %[1]s/metrics | grep ^etcd_monitor_cluster

`, base)
	tab := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(tab, "  MEMBER\tCLIENT URL\tPID\tLEADER\tFOUND THROUGH")
	for i, m := range members {
		leads, from := "", "member list"
		if m.isLeader {
			leads = "yes"
		}
		if i == 0 {
			from = "--endpoints"
		}
		fmt.Fprintf(tab, "  %s\t%s\t%d\t%s\t%s\n", m.name, m.url, m.pid, leads, from)
	}
	_ = tab.Flush()

	fmt.Fprintln(w, "\nBreak something and watch the status page:")
	fmt.Fprintln(w)
	tab = tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, b := range killCommands(members) {
		fmt.Fprintf(tab, "  kill %s\t%s\n", b.args, b.effect)
	}
	_ = tab.Flush()
	fmt.Fprintln(w, "\nCtrl-C stops everything and deletes all data.")
}

// killCommand holds the arguments of a kill command and a description of its effect.
type killCommand struct{ args, effect string }

// killCommands returns kill commands in the order in which the user should try them. Only the final kill -KILL
// cannot be undone.
func killCommands(members []member) []killCommand {
	var follower member
	var pids []string // the leader's PID comes first
	for _, m := range members {
		if m.isLeader {
			pids = append([]string{strconv.Itoa(m.pid)}, pids...)
			continue
		}
		pids, follower = append(pids, strconv.Itoa(m.pid)), m
	}
	all := strings.Join(pids, " ")
	lost := strings.Join(pids[:(len(pids)+1)/2], " ") // the smallest number of members that breaks the quorum
	if len(members) < 3 {
		return []killCommand{{"-STOP " + lost, "the quorum is lost"}, {"-CONT " + all, "all members resume"}}
	}
	pid := strconv.Itoa(follower.pid)
	return []killCommand{
		{"-STOP " + pid, follower.name + " hangs"},
		{"-CONT " + pid, follower.name + " resumes"},
		{"-STOP " + pids[0], "the leader hangs, and a new one is elected"},
		{"-STOP " + lost, "another member hangs, and the quorum is lost"},
		{"-CONT " + all, "all members resume"},
		{"-KILL " + pid, follower.name + " is killed"},
	}
}
