package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// jsonCommand is a command of ctl that prints JSON, with an example of its use.
type jsonCommand struct {
	name, args string
	// ours is the type of the output, if the command is not one of etcdctl.
	ours    any
	stdin   string
	endless bool // it runs until it is stopped
	code    int  // its exit code
}

// savedRecord is what snapshot save and snapshot check print.
type savedRecord struct {
	File string `json:"file"`
	backup.Record
}

// jsonCommands run in this order, on a cluster with the member m0 and the learner m1. Words
// that begin with $ are replaced.
var jsonCommands = []jsonCommand{
	{name: "lease grant", args: "600"},
	{name: "put", args: "/a/k 1 --lease=$LEASE"},
	{name: "put", args: "/a/k 2 --lease=$LEASE --prev-kv"},
	{name: "get", args: "/a/k"},
	{name: "watch", args: "/a/k --rev=1", endless: true},
	{name: "lease list"},
	{name: "lease timetolive", args: "$LEASE --keys"},
	{name: "lease keep-alive", args: "$LEASE --once"},
	{name: "txn", stdin: "\nget /a/k\nput /a/t 1\n\n\n"},
	{name: "del", args: "/a/t --prev-kv"},
	{name: "undelete", args: "/a/t --yes", ours: ctl.Outcome{}},
	{name: "lease revoke", args: "$LEASE"},
	{name: "lock", args: "/lock", endless: true},
	{name: "elect", args: "/election me", endless: true},
	{name: "cas", args: "--absent /a/c 1", ours: ops.SwapResult{}},
	{name: "batch", stdin: "get /a/c\n", ours: ctl.BatchLine{}},

	{name: "role add", args: "r"},
	{name: "role grant-permission", args: "r readwrite /a/ --prefix"},
	{name: "role get", args: "r"},
	{name: "role list"},
	{name: "user add", args: "u --no-password"},
	{name: "user add", args: "p:secret"},
	{name: "user passwd", args: "p --interactive=false", stdin: "other\n"},
	{name: "user grant-role", args: "u r"},
	{name: "user get", args: "u"},
	{name: "user list"},
	{name: "user revoke-role", args: "u r"},
	{name: "user delete", args: "u"},
	{name: "role revoke-permission", args: "r /a/ --prefix"},
	{name: "role delete", args: "r"},
	{name: "auth status"},

	{name: "alarm list"},
	{name: "alarm disarm"},
	{name: "endpoint health"},
	{name: "endpoint status"},
	{name: "endpoint hashkv"},

	{name: "snapshot save", args: "$FILE", ours: savedRecord{}},
	{name: "snapshot check", args: "$FILE", ours: savedRecord{}},
	{name: "snapshot status", args: "$FILE", ours: snapshot.Status{}},
	{name: "snapshot diff", args: "$FILE $FILE --keys", ours: census.Diff{}},
	{name: "snapshot restore", args: "$FILE", ours: map[string]string{}},
	{name: "census", args: "$FILE", ours: census.Census{}},
	{name: "census", args: "--live=1s", ours: census.Live{}},
	{name: "snapshot remove", args: "$FILE", ours: savedRecord{}},

	{name: "compaction", args: "--dry-run", ours: ctl.Outcome{}},
	{name: "defrag", args: "--dry-run --allow-outage", ours: ctl.Outcome{}},
	{name: "repair nospace", args: "--dry-run --allow-outage", ours: ctl.Outcome{}},
	{name: "repair quorum", ours: ctl.RecoveryResult{}, code: cli.ExitFailed}, // the cluster has one
	{name: "ok-to-stop", args: "$M1", ours: ops.StopAnswer{}},
	{name: "unlock", ours: ctl.UnlockResult{}},

	{name: "member list"},
	{name: "member update", args: "$M1 --peer-urls=$PEER1,http://127.0.0.1:1", ours: ctl.Outcome{}},
	{name: "member update", args: "$M1 --peer-urls=$PEER1", ours: ctl.Outcome{}},
	{name: "member promote", args: "$M1 --yes", ours: ctl.Outcome{}},
	{name: "repair corrupt", args: "--dry-run", ours: ctl.Outcome{}},
	{name: "move-leader", args: "$M0 --endpoints=$CLIENT1"},
	{name: "member replace", args: "$M1 m2 --peer-urls=http://127.0.0.1:1 --dry-run", ours: ctl.Outcome{}},
	{name: "member remove", args: "$M1 --yes", ours: ctl.Outcome{}},
	{name: "downgrade validate", args: "3.6"},
	{name: "downgrade enable", args: "3.6", ours: ctl.Outcome{}},
	{name: "downgrade cancel"},
	{name: "member add", args: "m2 --peer-urls=http://127.0.0.1:1 --yes", ours: ctl.Outcome{}},
}

func TestEveryOwnCtlCommandIsInJSONTable(t *testing.T) {
	for _, name := range ownCommandsOfCtl() {
		if name == "step" { // It has no output of its own: a caller reads its exit code.
			continue
		}
		if !slices.ContainsFunc(jsonCommands, func(c jsonCommand) bool { return c.name == name && c.ours != nil }) {
			t.Errorf("ctl %s: add it to jsonCommands, with the type of its output", name)
		}
	}
}

func TestEveryCtlCommandPrintsJSON(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Learners: 1})
	words := map[string]string{
		"FILE": filepath.Join(t.TempDir(), "a.db"), "PEER1": c.Member(1).PeerURL(), "CLIENT1": c.Member(1).ClientURL(),
		"M0": fmt.Sprintf("%x", c.Member(0).ID()), "M1": fmt.Sprintf("%x", c.Member(1).ID()),
	}

	for _, command := range jsonCommands {
		args := strings.Fields("etcd-monitor ctl -w json --command-timeout=1m --endpoints=" + c.Member(0).ClientURL() + " " + command.name)
		for word := range strings.FieldsSeq(command.args) {
			args = append(args, os.Expand(word, func(name string) string { return words[name] }))
		}
		text := command.run(t, args)
		if command.name == "lease grant" {
			var lease struct{ ID int64 }
			etcdtest.OK(t, json.Unmarshal(text, &lease))
			words["LEASE"] = fmt.Sprintf("%x", lease.ID)
		}

		if command.ours != nil {
			command.checkType(t, text)
		}
	}
}

// run returns the first JSON value that the command prints.
func (c jsonCommand) run(t *testing.T, args []string) json.RawMessage {
	t.Helper()
	var errs bytes.Buffer
	cmd := suite.Command(t, os.Args[0])
	cmd.Args, cmd.Env, cmd.Stdin, cmd.Stderr = args, append(os.Environ(), "RUN_AS_PROGRAM=1"), strings.NewReader(c.stdin), &errs
	out, err := cmd.StdoutPipe()
	etcdtest.OK(t, err)
	etcdtest.OK(t, cmd.Start())

	var text json.RawMessage
	err = json.NewDecoder(out).Decode(&text)
	if c.endless {
		_ = cmd.Process.Kill() // it may have failed already, which err shows
	}
	_ = cmd.Wait() // the exit code is checked below

	if code := cmd.ProcessState.ExitCode(); err != nil || code != c.code && !c.endless {
		t.Fatalf("%s: exit code %d, %v\n%s\n%s", args, code, err, text, errs.String())
	}
	return text
}

// checkType checks that the command really prints the type in its row.
func (c jsonCommand) checkType(t *testing.T, text []byte) {
	t.Helper()
	value := reflect.New(reflect.TypeOf(c.ours)).Interface()
	etcdtest.OK(t, json.Unmarshal(text, value))
	again, err := json.Marshal(value)
	etcdtest.OK(t, err)

	if err := storedtest.CheckJSONPreserved(again, text); err != nil {
		t.Errorf("ctl %s does not print a %T: %v", c.name, c.ours, err)
	}
}
