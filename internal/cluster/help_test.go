package cluster

import (
	"strings"
	"testing"
)

func TestEveryReasonHasHelpText(t *testing.T) {
	check := func(name, help string) {
		if !strings.HasSuffix(help, ".") {
			t.Errorf("the help of %q is %q, want a sentence", name, help)
		}
	}
	for _, r := range Reasons {
		check(string(r), r.Help())
	}
	for _, u := range QuorumUnknownReasons {
		check(string(u), u.Help())
	}
	if len(reasonHelp) != len(Reasons) || len(unknownHelp) != len(QuorumUnknownReasons) {
		t.Error("there is help for an unlisted reason")
	}
}
