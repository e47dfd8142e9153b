package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: command lines of released versions keep working.
func TestPromise(t *testing.T) {
	commands := promise.Offer{}
	app, _ := newApp(io.Discard, io.Discard)
	if _, err := app.ParseContext(nil); err != nil { // also derives the names of the variables
		t.Fatal(err)
	}
	model := app.Model()
	addFlags(commands, "etcd-monitor", model.FlagGroupModel)
	for _, c := range model.Commands {
		addCommand(commands, c)
	}
	addCommandsOfCtl(t, commands)
	for name, code := range exitCodes {
		commands.Add(fmt.Sprintf("exit code %d", code)+name, "")
	}
	promise.CheckFunc(t, "commands", commands, func(p promise.Promise) string {
		now, ok := commands[p.Name]
		switch {
		case !ok:
			return "is gone"
		case !accepts(now, p.Meaning):
			return fmt.Sprintf("is now %q, and was %q", now, p.Meaning)
		}
		return ""
	})
}

// accepts reports whether a flag still has the properties that it had: the type of its
// value, default, short name and variable. Its type may have become wider.
func accepts(now, before string) bool {
	properties := strings.Split(now, ", ")
	for i, property := range strings.Split(before, ", ") {
		wider := i == 0 && property != "switch" && property != "" &&
			(properties[0] == "text" || property == "value" && properties[0] != "switch" || property == "whole number" && properties[0] == "number")
		if !wider && !slices.Contains(properties, property) {
			return false
		}
	}
	return true
}

func TestIncompatibleFlagChangesAreDetected(t *testing.T) {
	for _, c := range []struct {
		before, now string
		want        bool
	}{
		{"text", "text", true},
		{"whole number", "number, -n", true},
		{"number", "whole number", false},
		{"value, -d", "text, -d", true},
		{"value, -d", "text", false},
		{"switch", "text", false},
		{"text", "switch", false},
		{"duration, default 5s", "duration, default 6s", false},
	} {
		if got := accepts(c.now, c.before); got != c.want {
			t.Errorf("from %q to %q: %v", c.before, c.now, got)
		}
	}
}

// exitCodes are the codes that scripts check.
var exitCodes = map[string]int{
	": success": cli.ExitOK, ": failure": cli.ExitFailed, ": invalid command line": cli.ExitUsage,
	" of benchmark: missed a target":    exitSLOMissed,
	" of benchmark: too many errors":    exitTooManyErrors,
	" of benchmark: results not pushed": exitNotPushed,
	" of benchmark: Ctrl-C":             cli.ExitInterrupted,
	" of benchmark: SIGTERM":            cli.ExitTerminated,
	" of ctl cas: not swapped":          ctl.ExitNotSwapped,
	" of ctl snapshot: not tested":      ctl.ExitUntested,
	" of diagnose: degraded":            exitDegraded,
	" of diagnose: unhealthy":           exitUnhealthy,
	" of diagnose: unknown":             exitHealthUnknown,
	" of remedies test: not tested":     exitUntested,
}

func addCommand(o promise.Offer, c *kingpin.CmdModel) {
	o.Add(c.FullCommand, "")
	for i, a := range c.Args {
		o.Add(fmt.Sprintf("%s, argument %d", c.FullCommand, i+1), map[bool]string{true: "several"}[isRepeatable(a)])
	}
	addFlags(o, c.FullCommand, c.FlagGroupModel)
	for _, sub := range c.Commands {
		addCommand(o, sub)
	}
}

// addFlags adds flags with their types, defaults and variables, and the words that
// they accept.
func addFlags(o promise.Offer, command string, group *kingpin.FlagGroupModel) {
	for _, f := range group.Flags {
		name := command + " --" + f.Name
		meaning := "switch"
		if !f.IsBoolFlag() {
			meaning = typeOf(f.Value)
			for _, word := range wordsOf(f.Value) {
				o.Add(name+"="+word, "")
			}
		}
		if len(f.Default) > 0 {
			meaning += ", default " + strings.Join(f.Default, " ")
		}
		if f.Short != 0 {
			meaning += ", -" + string(f.Short)
		}
		if f.Envar != "" {
			meaning += ", $" + f.Envar
		}
		o.Add(name, meaning)
	}
}

// typeOf returns the type of a flag, found out with examples of values.
func typeOf(v kingpin.Value) string {
	for _, example := range []struct{ value, kind string }{
		{"some-text", "text"}, {"1.5", "number"}, {"7", "whole number"}, {"90s", "duration"},
	} {
		if v.Set(example.value) == nil {
			return example.kind
		}
	}
	return "value"
}

var listed = regexp.MustCompile(`one of ([\w, -]+?)(, got .*)?$`)

// wordsOf returns the words that a flag accepts, if it accepts only some.
func wordsOf(v kingpin.Value) []string {
	err := v.Set("no such word")
	if err == nil {
		return nil
	}
	if m := listed.FindStringSubmatch(err.Error()); m != nil {
		return strings.FieldsFunc(m[1], func(r rune) bool { return r == ',' || r == ' ' })
	}
	return nil
}

// isRepeatable reports whether an argument can be repeated.
func isRepeatable(a *kingpin.ArgModel) bool {
	v, ok := a.Value.(interface{ IsCumulative() bool })
	return ok && v.IsCumulative()
}
