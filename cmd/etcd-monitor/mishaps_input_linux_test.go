package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMishapOfEmptyInputChangesNothing: a script's variable or pipe is empty, because an earlier command has
// failed. The cell's cluster is the default one, to which the command must not fall back.
func TestMishapOfEmptyInputChangesNothing(t *testing.T) {
	suite.Integration(t)
	c := newCell(t, realProgram(t), etcdtest.New(t, etcdtest.Options{Members: 1}), mishapRow{prepare: writeBatch})
	c.write("empty.txt", "cas /mode blue green --endpoints=''\n")
	c.ok(c.cluster.Put(t.Context(), 1100, 1)) // A compaction keeps 1000 revisions by default.

	endpoint := c.cluster.Member(0).ClientURL()
	c.write("one.yml", "etcd: {endpoints: ['"+endpoint+"']}\n")
	c.write("domain.txt", "del --discovery-srv=\n")

	const (
		noEndpoint = "--endpoints: no endpoint given"
		noFile     = "--config.file is empty"
		noCluster  = "--cluster is empty"
		noDomain   = "--discovery-srv is empty"
	)
	for _, tt := range []struct {
		line string
		code int
		want string
	}{
		{line: `ctl cas /mode blue`, code: 2, want: "standard input is empty"},
		{line: `ctl cas --absent /new`, code: 2, want: "standard input is empty"},
		{line: `ctl compaction 0 --yes`, want: "nothing to compact"},
		{line: `ctl compaction 0 --keep-revisions=0 --yes`, want: "nothing to compact"},
		{line: `ctl compaction 0 --keep=1s --yes`, want: "nothing to compact"},
		{line: `ctl compaction "" --yes`, code: 2},
		{line: `ctl compaction --keep-revisions="" --yes`, code: 2},
		{line: `ctl compaction --keep="" --yes`, code: 2},
		{line: `ctl defrag "" --min-gain=0 --allow-outage --yes`, code: 1, want: "no member"},
		{line: `ctl member remove "" --yes`, code: 1, want: "no member"},

		{line: `ctl --endpoints="" cas /mode blue green`, code: 2, want: noEndpoint},
		{line: `ctl cas /mode blue green --endpoints ""`, code: 2, want: noEndpoint},
		{line: `--endpoints="" ctl cas /mode blue green`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints=, cas /mode blue green`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints="" compaction --keep-revisions=0 --yes`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints="" undelete /mode --yes`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints="" unlock --yes`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints="" batch batch.txt`, code: 2, want: noEndpoint},
		{line: `ctl batch empty.txt`, code: 2, want: noEndpoint},
		{line: `ctl --endpoints="" put /mode green`, code: 2, want: "endpoint"},
		{line: `ctl raw del /mode --endpoints ""`, code: 2, want: "endpoint"},
		{line: `benchmark write --ops=1 --endpoints=""`, code: 2, want: noEndpoint},
		{line: `remedies reset --endpoints=""`, code: 2, want: noEndpoint},

		{line: `ctl --endpoints="" snapshot save a.db --min-free=0`, code: 2, want: noEndpoint},
		{line: `ctl --config.file=one.yml --endpoints="" del /mode`, code: 2, want: noEndpoint},

		{line: `ctl --config.file="" del /mode --prefix`, code: 2, want: noFile},
		{line: `ctl --config.file "" get /mode`, code: 2, want: noFile},
		{line: `--config.file="" ctl del /mode`, code: 2, want: noFile},
		{line: `ctl del /mode --config.file=""`, code: 2, want: noFile},
		{line: `ctl cas /mode blue green --config.file ""`, code: 2, want: noFile},
		{line: `ctl --config.file=one.yml cas /mode blue green --config.file=""`, code: 2, want: noFile},
		{line: `ctl --config.file="" --cluster=default raw del /mode`, code: 2, want: noFile},
		{line: `ctl --config.file="" --local=false batch batch.txt`, code: 2, want: noFile},
		{line: `benchmark write --ops=1 --config.file=""`, code: 2, want: noFile},
		{line: `--run-benchmark --benchmark-ops=1 --config.file ""`, code: 2, want: noFile},
		{line: `remedies reset --config.file=""`, code: 2, want: noFile},

		{line: `ctl --cluster="" del /mode`, code: 2, want: noCluster},
		{line: `ctl defrag --cluster "" --min-gain=0 --allow-outage --yes`, code: 2, want: noCluster},
		{line: `benchmark write --ops=1 --cluster=""`, code: 2, want: noCluster},
		{line: `remedies reset --cluster ""`, code: 2, want: noCluster},

		// Without a key, etcdctl cannot delete anything at its own default endpoint, which is not the cell's.
		{line: `ctl --discovery-srv="" del`, code: 2, want: noDomain},
		{line: `ctl del -d ""`, code: 2, want: noDomain},
		{line: `ctl cas /mode blue green --discovery-srv ""`, code: 2, want: noDomain},
		{line: `ctl batch domain.txt`, code: 2, want: noDomain},

		// Another flag names the cluster, or the command needs none.
		{line: `ctl --config.file=one.yml --cluster="" get /mode`, want: "blue"},
		{line: `ctl --config.file="" --cluster="" get /mode -d "" --endpoints=` + endpoint, want: "blue"},
		{line: `ctl unlock --dry-run --config.file="" --endpoints="" --endpoints=` + endpoint},
		{line: `ctl endpoint health --cluster`, want: "is healthy"},
		{line: `ctl get -- --discovery-srv=`},
		{line: `ctl --config.file="" version`},
	} {
		c.put("/mode", "blue")
		got := c.run(tt.line)
		if got.code != tt.code || !strings.Contains(got.out+got.errs, tt.want) {
			t.Errorf("%s: %+v, want exit code %d with %q", tt.line, got, tt.code, tt.want)
		}

		status, err := c.cluster.Member(0).Status(t.Context())
		c.ok(err)
		if status.Header.Revision != c.revision { // An operation would have written its lock.
			t.Errorf("%s changed the cluster", tt.line)
		}
	}

	c.mustRun(`ctl cas /mode blue ""`)
	if !c.holds("/mode", "") {
		t.Error("an explicitly empty value was not stored")
	}
}

// TestMishapsActLikeFirstInterrupt: an operation with several steps stops after the current one, however many
// mishaps come together.
func TestMishapsActLikeFirstInterrupt(t *testing.T) {
	suite.Integration(t)
	program, cluster := realProgram(t), etcdtest.New(t, etcdtest.Options{Members: 1})
	row := mishapRow{name: "ctl member add", args: "new --peer-urls=$PEER --promote --yes", prepare: removeLearner, halfway: hasLearner}

	for name, disturb := range map[string]func(*heldCommand){
		"two hangups":            func(h *heldCommand) { h.signal(syscall.SIGHUP).signal(syscall.SIGHUP) },
		"closed output":          func(h *heldCommand) { h.stdout.Close() },
		"Ctrl-C ends tee":        func(h *heldCommand) { h.signal(syscall.SIGINT).closePipes() },
		"systemd ends a session": func(h *heldCommand) { h.signal(syscall.SIGTERM).signal(syscall.SIGHUP) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCell(t, program, cluster, row)
			disturb(c.startAndHold())

			if got := c.held.finish(); got.code != cli.ExitFailed {
				t.Errorf("%+v, want exit code 1", got)
			}
			c.checkNoLeftovers(name)
		})
	}

	t.Run("nohup and a broken connection", func(t *testing.T) {
		c := newCell(t, program, cluster, mishapRow{prepare: removeLearner, halfway: batchBegun})
		writeBatch(c)
		nohup, err := exec.LookPath("nohup")
		c.ok(err)
		c.program = nohup

		got := c.hold(c.command(program + " ctl batch batch.txt")).signal(syscall.SIGHUP).signal(syscall.SIGPIPE).finish()
		if got.code != cli.ExitOK || !swapped(c) {
			t.Errorf("the batch was stopped: %+v", got)
		}
	})
}

// TestMishapOfClosedPipeEndsReadersQuietly: "| head" is no error.
func TestMishapOfClosedPipeEndsReadersQuietly(t *testing.T) {
	suite.Integration(t)
	c := newCell(t, realProgram(t), etcdtest.New(t, etcdtest.Options{Members: 1}), mishapRow{prepare: saveBackup})
	reader, closedPipe, err := os.Pipe()
	c.ok(err)
	defer closedPipe.Close()
	c.ok(reader.Close())

	for _, line := range []string{
		"ctl watch /mode --rev=1", "ctl compaction --dry-run", "ctl census in.db", "ctl snapshot save -",
		"ctl snapshot check in.db in.db.gz --min-free=0", "render rules", "version",
	} {
		var errs strings.Builder
		cmd := c.command(line)
		cmd.Stdout, cmd.Stderr = closedPipe, &errs
		err := cmd.Run()

		status := cmd.ProcessState.Sys().(syscall.WaitStatus)
		endedByPipe := status.Signal() == syscall.SIGPIPE || status.ExitStatus() == cli.ExitClosedPipe
		if !endedByPipe || errs.Len() > 0 {
			t.Errorf("%s: %v: %s", line, err, &errs)
		}
	}
}

// TestMishapAtPromptEndsCommand: the first Ctrl-C ends every prompt, and leaves the terminal's echo on.
func TestMishapAtPromptEndsCommand(t *testing.T) {
	suite.Integration(t)
	program, cluster := realProgram(t), etcdtest.New(t, etcdtest.Options{Members: 1})

	for _, tt := range []struct {
		line, prompt string
		hidden       bool
		code         int
	}{
		{line: "ctl compaction --keep-revisions=0", prompt: "Continue?", code: cli.ExitFailed},
		{line: "ctl unlock", prompt: "Continue?", code: cli.ExitFailed},
		{line: "ctl unlock --user=ann", prompt: "Password", hidden: true, code: cli.ExitInterrupted},
	} {
		t.Run(tt.line, func(t *testing.T) {
			c := newCell(t, program, cluster, mishapRow{prepare: leaveOldLock})
			terminal, errs := c.openTerminal(), &buffer{}
			cmd := c.command(tt.line)
			cmd.Stdin, cmd.Stderr = terminal, errs
			c.ok(cmd.Start())

			await(t, "the prompt", func() bool { return strings.Contains(errs.String(), tt.prompt) && c.echoes(terminal) != tt.hidden })
			c.ok(cmd.Process.Signal(os.Interrupt))
			err := cmd.Wait()

			if cmd.ProcessState.ExitCode() != tt.code || compacted(c) || unlocked(c) {
				t.Errorf("%v, want exit code %d and no change: %s", err, tt.code, errs)
			}
			if !c.echoes(terminal) {
				t.Error("the terminal's echo stays off")
			}
		})
	}
}

// openTerminal returns a pseudo-terminal on which nobody types.
func (c *cell) openTerminal() *os.File {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	c.ok(err)
	c.t.Cleanup(func() { keyboard.Close() })

	c.ok(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	c.ok(err)

	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	c.ok(err)
	c.t.Cleanup(func() { terminal.Close() })
	return terminal
}

func (c *cell) echoes(terminal *os.File) bool {
	settings, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
	c.ok(err)
	return settings.Lflag&unix.ECHO != 0
}
