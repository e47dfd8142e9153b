package ctl

import (
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

func TestBatchWithAMistakeRunsNothing(t *testing.T) {
	const branches = "\n\nput /a then\n\nput /a else\n"
	file := filepath.Join(t.TempDir(), "commands")
	endpoints := "--endpoints=" + fake.New(t, 1).Endpoints()[0]
	for line, want := range map[string]string{
		"ptu /a 1":               `unknown command "ptu"`,
		"etcdctl put /a 1":       `unknown command "etcdctl"`,
		"set /a 1":               "use put",
		"lease grnat 5":          "did you mean lease grant?",
		"raw lease grnat 5":      `unknown command "lease grnat"`,
		"lease":                  "requires a subcommand",
		"repair":                 "requires a subcommand",
		"--prefix":               "no command",
		"del /a --prefx":         "unknown flag: --prefx",
		"get /a --limit=many":    `invalid argument "many"`,
		"get /a --limit":         "needs an argument",
		"put /a":                 "cannot take 1 argument",
		"put /a two words":       "cannot take 3 arguments",
		"user grant-role ann":    "the usage is user grant-role <user name> <role name>",
		"defrag --dry-rnu":       "--dry-rnu",
		"member remove":          "required argument",
		"-w json batch other":    "cannot be nested",
		"txn" + branches:         "use cas",
		"raw tx -i" + branches:   "use cas",
		`mod("/a")>0` + branches: "",
	} {
		write(t, file, "version\n"+line)
		code, stdout, stderr := runArgs(t, endpoints, "batch", "--continue-on-error", file)

		isExplained := strings.Contains(stderr, file+":2:") && strings.Contains(stderr, want)
		if code != cli.ExitUsage || stdout != "" || !isExplained {
			t.Errorf("%q: exit code %d, want %q\nstdout: %s\nstderr: %s", line, code, want, stdout, stderr)
		}
	}
}

func TestBatchAcceptsValidLines(t *testing.T) {
	lines := []string{
		"put /a --ignore-value", "put /a 1", "put -- /a -1", "-w json ge /a /b --limit 2", "put --help", "txn -h",
		"lease -w json grant 5", "lease --help", "lease help", "help put", "raw help", "--help", "repair -h",
		"endpoint health --cluster", "role grant-permission r read /a /b", "user add ann --no-password",
		"lock name -- sh -c true", "watch /a -- echo a b c", "raw defrag --cluster", "completion bash",
	}
	for name, sample := range commandSamples {
		if name != "batch" {
			lines = append(lines, name+" "+sample.args)
		}
	}

	for _, line := range lines {
		if err := checkLine(strings.Fields(line)); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// A new release of etcdctl may add a command whose usage line leaves out an argument. The numbers here are those that
// the commands' code uses.
func TestUsageLinesGiveTheNumberOfArguments(t *testing.T) {
	want := map[[2]int]string{
		{0, 0}: "alarm disarm,alarm list,auth disable,auth enable,auth status,check datascale,check perf,defrag," +
			"downgrade cancel,endpoint hashkv,endpoint health,endpoint status,lease list,member list,options," +
			"role list,txn,user list,version",
		{1, 1}: "compaction,downgrade enable,downgrade validate,lease grant,lease keep-alive,lease revoke," +
			"lease timetolive,make-mirror,member add,member promote,member remove,member update,move-leader," +
			"role add,role delete,role get,snapshot save,user add,user delete,user get,user passwd",
		{0, 1}:           "completion",
		{1, 2}:           "del,elect,get",
		{2, 2}:           "put,user grant-role,user revoke-role",
		{2, 3}:           "role revoke-permission",
		{3, 4}:           "role grant-permission",
		{0, math.MaxInt}: "watch",
		{1, math.MaxInt}: "lock",
	}

	etcdctlRoot.InitDefaultHelpCmd()
	for _, name := range etcdctlCommands() {
		cmd, _, err := etcdctlRoot.Find(strings.Fields(name))
		etcdtest.OK(t, err)
		if !cmd.Runnable() || name == "help" {
			continue
		}

		least, most := argumentRange(cmd)
		if !strings.Contains(","+want[[2]int{least, most}]+",", ","+name+",") {
			t.Errorf("%s takes %d to %d arguments according to %q", name, least, most, cmd.Use)
		}
	}
}
