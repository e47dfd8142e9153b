package ctl

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestBuiltinCommandsIncludeEtcdctlOutput checks that a built-in command's output includes the output of the etcdctl command
// that it replaces.
func TestBuiltinCommandsIncludeEtcdctlOutput(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	ctl := func(format string, args ...any) string {
		t.Helper()
		line := "--command-timeout=1m --endpoints=" + c.Member(0).ClientURL() + " " + fmt.Sprintf(format, args...)
		code, out, errs := runLine(t.Context(), line)
		if code != cli.ExitOK || out == "" {
			t.Fatalf("%s: exit code %d\n%s%s", line, code, out, errs)
		}
		return out
	}
	kept := func(theirs, ours string) {
		t.Helper()
		if err := storedtest.CheckJSONPreserved([]byte(theirs), []byte(ours)); err != nil {
			t.Errorf("%v\netcdctl: %s\nours: %s", err, theirs, ours)
		}
	}

	added := ctl("member add m1 --peer-urls=http://127.0.0.1:1 --yes -w json --hex")
	kept(ctl("member list -w json --hex"), added)
	var response struct{ Member struct{ ID string } }
	etcdtest.OK(t, json.Unmarshal([]byte(added), &response))

	// The first update changes something, and the others have nothing to do.
	update := "member update " + response.Member.ID + " --peer-urls=http://127.0.0.1:2"
	for _, form := range []string{"json", "json --hex"} {
		ours := ctl("%s -w %s", update, form)
		kept(ctl("raw %s -w %s", update, form), ours)
	}
	if ours, theirs := ctl("%s -w protobuf", update), ctl("raw %s -w protobuf", update); ours != theirs {
		t.Errorf("protobuf: %q, etcdctl: %q", ours, theirs)
	}
	if ours, theirs := ctl("%s", update), ctl("raw %s", update); !strings.HasSuffix(ours, theirs) {
		t.Errorf("simple: %q, etcdctl: %q", ours, theirs)
	}
	if planned := ctl("%s --dry-run -w json", update); strings.Contains(planned, `"header"`) {
		t.Errorf("a dry run has a response: %s", planned)
	}

	removed := ctl("member remove %s --yes -w json", response.Member.ID)
	kept(ctl("member list -w json"), removed)
	if strings.Contains(removed, `"isLearner"`) {
		t.Errorf("the removed member is still listed: %s", removed)
	}

	// etcd reports the old version until the members have noticed the downgrade.
	validated := ctl("downgrade validate 3.6 -w json")
	enabled := ctl("downgrade enable 3.6 -w json")
	var version struct{ Version string }
	etcdtest.OK(t, json.Unmarshal([]byte(validated), &version))
	kept(fmt.Sprintf(`{"version": %q, "header": {"member_id": %d}}`, version.Version, c.Member(0).ID()), enabled)
}
