package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// skippingGo stands in for the go command and reports a skip, because real soak tests take minutes.
const skippingGo = `#!/bin/sh
[ "$1" = test ] || exit 0
echo '{"Action":"output","Package":"p","Test":"TestLong","Output":"it needs root"}'
echo '{"Action":"skip","Package":"p","Test":"TestLong"}'
`

func TestOnlyUnlistedSkipsFailTheSoakScript(t *testing.T) {
	suite.Rules(t)

	l := lab{t, t.TempDir()}
	testrun, fakeGo := filepath.Join(l.dir, "testrun"), filepath.Join(l.dir, "go")
	if out, err := suite.Command(t, "go", "build", "-o", testrun, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.WriteFile(fakeGo, []byte(skippingGo), 0o700); err != nil {
		t.Fatal(err)
	}

	for reason, wantFailure := range map[string]bool{"it needs root": false, "it takes a day": true} {
		l.write("skips", "p TestLong "+reason)
		cmd := suite.Command(t, "../soak.sh", testrun, "-skips", filepath.Join(l.dir, "skips"))
		cmd.Env = append(cmd.Environ(), "GO="+fakeGo, "SOAK=", "PART=1/1000")

		out, err := cmd.CombinedOutput()
		if (err != nil) != wantFailure || strings.Contains(string(out), "TestLong was skipped, and is not listed") != wantFailure {
			t.Errorf("with %q listed: %v, want a failure: %v\n%s", reason, err, wantFailure, out)
		}
	}
}
