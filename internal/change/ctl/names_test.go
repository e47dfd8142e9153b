package ctl

import (
	"strings"
	"testing"
)

func TestFindCommand(t *testing.T) {
	for args, want := range map[string]string{
		"snapshot save f": "snapshot save | f", "snap sa f": "snapshot save | f", "snapshot --endpoints a:1 save f": "snapshot save | --endpoints a:1 f",
		"snapshot": "", "snapshot list": "", "cas k a b": "cas | k a b", "ca k": "", "repai": "", "batch": "batch | ", "get cas": "", "c": "", "member list": "", "": "",
		"downgrade enable 3.5": "downgrade enable | 3.5", "down e 3.5": "downgrade enable | 3.5", "downgrade cancel": "", "downgrade validate 3.5": "",
	} {
		got := ""
		if c, rest := findCommand(strings.Fields(args)); c != nil {
			got = c.name + " | " + strings.Join(rest, " ")
		}
		if got != want {
			t.Errorf("%s: %q, want %q", args, got, want)
		}
	}
}

// Unknown subcommands are errors: etcdctl would print a help text and exit with 0.
func TestUnknownSubcommandIsRejected(t *testing.T) {
	for args, want := range map[string]string{
		"member lst": "did you mean member list?", "mem remov 1": "", "snapshot list": "use one of save, check, remove, status, diff, restore", "endpoint --cluster=true stats": "did you mean endpoint status?",
		"endpoint h": "use one of", "repair space": "did you mean repair nospace?", "cluster-health": "use endpoint health --cluster",
		"endpoint": "", "endpoint --cluster health": "", "member help": "", "lease keep-alive 1": "", "get member": "", "nonsense": "", "completion bash": "", "-- member": "",
	} {
		if err := checkCommandName(strings.Fields(args)); (err != nil) != (want != "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}
