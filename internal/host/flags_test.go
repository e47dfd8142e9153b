package host

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// unlisted are flags that the help of some version leaves out.
var unlisted = strings.Fields(`cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer
	max-retry-attempts peer-election-timeout peer-heartbeat-interval retry-interval snapshot test.coverprofile test.outputdir v vv
	experimental-backend-bbolt-freelist-type`)

// TestFlagTableMatchesEtcdBinaries asks each version of etcd which flags it has, and what their values must be. With --version,
// etcd ends as soon as it has parsed them.
func TestFlagTableMatchesEtcdBinaries(t *testing.T) {
	suite.Rules(t) // It starts a thousand processes, none of which serves.
	binaries := map[string]string{"3.7": buildtest.Program(t, "go.etcd.io/etcd/server/v3")}
	for _, minor := range KnownMinorVersions[:3] {
		binaries[minor] = etcdtest.Binary(t, minor)
	}
	ask := func(minor string, args ...string) (said string, accepted bool) {
		out, err := suite.Command(t, binaries[minor], append(args, "--version")...).CombinedOutput()
		return string(out), err == nil
	}

	names := slices.Concat(unlisted, etcdtest.FlagNames(), FlagsOf(""))
	for minor := range binaries {
		help, _ := ask(minor, "--help")
		for _, match := range regexp.MustCompile(`(?m)^ +--([a-z][a-z0-9-]+)`).FindAllStringSubmatch(help, -1) {
			names = append(names, match[1])
		}
	}

	rows := map[string]string{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		var minors []string
		for _, minor := range KnownMinorVersions {
			if said, _ := ask(minor, "--"+name+"=1"); !strings.Contains(said, "flag provided but not defined") {
				minors = append(minors, minor)
			}
		}

		if len(minors) > 0 && name != "help" {
			kind := kindFrom(func(value string) (string, bool) { return ask(minors[len(minors)-1], "--"+name+"="+value) })
			rows[name] = fmt.Sprintln(name, kind, strings.Join(minors, " "))
		}
	}

	table := strings.Join(slices.Sorted(maps.Values(rows)), "")
	if golden.Updating() {
		golden.Check(t, "flags.txt", table)
		return
	}
	for row := range strings.Lines(table) {
		// The 3.4 of conda-forge is older than Debian's, and lacks some of its flags.
		if !strings.Contains("\n"+flagTable, "\n"+row) && !strings.Contains(flagTable, strings.Replace(row, " 3.5", " 3.4 3.5", 1)) {
			t.Errorf("flags.txt lacks %q: run make golden", row)
		}
	}
}

func kindFrom(try func(value string) (said string, accepted bool)) Kind {
	accepts := func(value string) bool { _, accepted := try(value); return accepted }

	switch said, anything := try("no such value"); {
	case anything:
		return Other
	case strings.Contains(said, "invalid boolean"):
		return Switch
	case accepts("1s"):
		return Duration
	case accepts("-1"):
		return Integer
	case accepts("1"):
		return Unsigned
	case accepts("http://127.0.0.1:1"):
		return URLs
	}
	return Other
}
