package local

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// plainScripts must be understood.
var plainScripts = []string{
	`A="--name a"; A="$A --data-dir=b"; exec etcd $A`,
	`set -euo pipefail; export ETCD_NAME=a && etcd 2>&1 | cat`,
	`A=a; A=b; etcd --name "${A}" # --name c`,
	`A='--name a '; etcd ${A}--data-dir=b`,
	`A=; etcd $A --name ""$A --data-dir=b`,
	`[ -d d ] || mkdir d; if true; then cd d; fi; etcd --name 'a $b'`,
	`A=http://[::1]:1; etcd --listen-peer-urls=$A --listen-client-urls http://[::1]:2`,
	`GOMAXPROCS=$(echo "1") ETCD_NAME=a etcd`,
}

// changesOfA stand between an assignment to A and its use.
var changesOfA = []string{
	`A+=b`, `export A+=b`, `B=1 A+=b`, `A[0]=b`, `A=(b c)`, `A+=(b)`, `declare -u A; A=b`, `declare -n B=A; B=b`, `local A=b`,
	`printf -v A b`, `read A <<<b`, `mapfile -t A <<<b`, `getopts b A -b`, `let A=1`, `((A=1))`, `: $((A=1))`, `: $[A=1]`,
	`: ${B[A=1]}`, `[[ 1 -eq A=1 ]]`, `A=; : ${A:=b}`, `(A=b)`, `A=b | cat`, `A=b & :`, `A=b || A=c`, `B=$(false) && A=b`,
	`{ A=b; }`, `time A=b`, `f() { A=b; }`, `function f { A=b; }; f`, `trap A=b DEBUG`, `eval A=b`, `unset A`, `for A in b; do :; done`,
	`case x in y) A=b;; esac`, `B=b; B=c A=$B`, `A=b export B=c`, `A=a,--force-new-cluster; IFS=,`, `A='a --force-new-cluster'`,
	`A=$'b\'; A=c #'`, `B=$(echo ")"); A=b`, `B=${C:-"}"}; A=b`, `exec {A}>/dev/null`, `A=~`, "cat >/dev/null <<E\nA=b\nE",
	`export ETCD_DATA_DIR=a; ETCD_DATA_DIR+=b`, `export ETCD_DATA_DIR=a; export -n ETCD_DATA_DIR`, `set -a; ETCD_DATA_DIR=a`,
}

var unusualLaunches = []string{
	`etcd --name {a,--force-new-cluster}`, `etcd --name et[c]d`, `A=et[c]d; etcd --name $A`, `set -k; etcd ETCD_NAME=a`,
	`set -- a --force-new-cluster; etcd --name "$@"`, `export ETCD_NAME=a; exec -c etcd`, `etcd --name <(:) --data-dir=a`,
	`A=(--name a); etcd "${A[@]}"`, `RANDOM=a; etcd --name $RANDOM`,
}

// TestScriptParserAgreesWithBash checks that every setting the parser reports as known matches what bash passes to etcd.
func TestScriptParserAgreesWithBash(t *testing.T) {
	suite.Integration(t)
	dir := t.TempDir()
	const standIn = "#!/bin/sh\nenv\necho ARGUMENTS\nfor a; do printf '%s\\n' \"$a\"; done\n"
	if err := os.WriteFile(filepath.Join(dir, "etcd"), []byte(standIn), 0o700); err != nil {
		t.Fatal(err)
	}

	scripts := slices.Concat(plainScripts, unusualLaunches)
	for _, change := range changesOfA {
		scripts = append(scripts, "A=a\n"+change+"\netcd --name=$A")
	}

	for _, script := range scripts {
		given := settingsFromBash(t, dir, script)
		read, found := etcdInScript(host.Word{Text: script}, newEnvironment())
		unknown := !found || read.settings.Presumed
		if slices.Contains(plainScripts, script) && (unknown || len(read.settings.Unknown()) > 0) {
			t.Errorf("%q is not understood", script)
		}
		if unknown {
			continue
		}

		for _, s := range slices.Concat(given.All, read.settings.All) {
			if got, want := read.settings.Get(s.Name).Value, given.Get(s.Name).Value; !got.Unknown() && got != want {
				t.Errorf("%q: we read %s as %q, but bash gives %q", script, s.Name, got, want)
			}
		}
	}
}

func settingsFromBash(t *testing.T, dir, script string) host.Settings {
	t.Helper()
	bash := suite.Command(t, "bash", "-c", script)
	bash.Dir, bash.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	out, err := bash.Output()
	environment, args, ran := strings.Cut(string(out), "ARGUMENTS\n")
	if err != nil || !ran {
		t.Fatalf("%q has not run etcd: %v", script, err)
	}
	return host.NewSettings(linesAsWords(args), linesAsWords(environment))
}

func linesAsWords(text string) (all []host.Word) {
	for line := range strings.Lines(text) {
		all = append(all, host.Word{Text: strings.TrimSuffix(line, "\n")})
	}
	return all
}

func TestUnparsedScriptFallsBackToProcessFlags(t *testing.T) {
	read, _ := etcdInScript(host.Word{Text: `A=--name=a; A+=" --force-new-cluster"; etcd $A`}, newEnvironment())
	c := &candidate{process: &process{}}
	c.Definition, c.Settings = "etcd.service", read.settings
	c.Process = &host.Process{Settings: host.NewSettings(linesAsWords("--name=a\n--force-new-cluster"), nil)}

	c.fillFromProcess()
	c.detectForceNewCluster(read.settings, systemdForceFlags{})
	if c.Forced == nil || !c.Settings.On(host.ForceNewCluster) {
		t.Errorf("the flag of the process is lost: %+v", c.Settings)
	}
}
