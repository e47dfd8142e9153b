package ctl

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// Starting etcdctl costs far more than a request, so the lines of a batch share one etcdctl process, the worker. It
// reads one command at a time from its standard input, and ends the command's output on both streams with a mark.
// If the command fails, etcdctl exits instead. That exit code is the line's, and the next line starts a new worker.

// workerVariable is the environment variable that makes etcdctl a worker. Its value is the mark.
const workerVariable = "ETCD_MONITOR_CTL_WORKER"

// linesPerWorker bounds a worker's connections and memory, because etcdctl never closes a client.
const linesPerWorker = 100

// sharedCommands lists the etcdctl commands that may run in a worker. They keep no state except in their flags,
// and leave nothing running that prints.
var sharedCommands = []string{
	"del", "get", "put", "lease grant", "lease list", "lease revoke", "lease timetolive",
	"role add", "role delete", "role get", "role grant-permission", "role list", "role revoke-permission",
	"user add", "user delete", "user get", "user grant-role", "user list", "user revoke-role",
}

// canShareWorker reports whether an etcdctl command line behaves in a worker as it does in a process of its own.
func canShareWorker(args []string) bool {
	cmd, _, err := etcdctlRoot.Find(args)
	if err != nil || !slices.Contains(sharedCommands, strings.TrimPrefix(cmd.CommandPath(), etcdctlName+" ")) {
		return false
	}

	flags := flagValues(args)
	given := func(name string) bool { return flags[name] != nil }
	ownConnection := slices.ContainsFunc(connectionFlags, given) || given("keepalive-time") || given("keepalive-timeout")
	logsLater := given("debug") || os.Getenv(variableForFlag("debug")) != ""
	hasSeparator := slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, "\x00") })
	return !ownConnection && !logsLater && !hasSeparator
}

// worker is the batch's end of a worker. The zero value starts the process when it is first needed.
type worker struct {
	env            []string
	mark           string
	lines          int      // commands sent to this process
	commands       *os.File // nil if there is no process
	stdout, stderr *bufio.Reader
	exitCode       chan int
}

// run is like [etcdctl], for a command that can share the worker.
func (w *worker) run(ctx context.Context, env, args []string, stdout, stderr io.Writer) int {
	if w.lines == linesPerWorker || !slices.Equal(env, w.env) { // env changes with the password file.
		w.stop()
	}
	if w.commands == nil {
		if err := w.start(ctx, env); err != nil {
			return cli.Fail(stderr, fmt.Errorf("start etcdctl: %w", err))
		}
	}

	w.lines++
	var finished bool
	var relays sync.WaitGroup
	relays.Go(func() { finished = copyUntil(stdout, w.stdout, w.mark) })
	relays.Go(func() { copyUntil(stderr, w.stderr, w.mark) })
	fmt.Fprintf(w.commands, "%q\n", strings.Join(args, "\x00")) // This fails only if the worker has exited.
	relays.Wait()

	if finished {
		return cli.ExitOK
	}
	return w.stop()
}

func (w *worker) start(ctx context.Context, env []string) error {
	stdin, commands, err := os.Pipe()
	if err != nil {
		return err
	}
	fromStdout, stdout := io.Pipe()
	fromStderr, stderr := io.Pipe()
	mark, exitCode := rand.Text()+"\n", make(chan int, 1)

	go func() {
		exitCode <- etcdctl(ctx, append(slices.Clip(env), workerVariable+"="+mark), nil, stdin, stdout, stderr)
		for _, pipe := range []io.Closer{commands, stdin, stdout, stderr} {
			_ = pipe.Close()
		}
	}()
	*w = worker{env: env, mark: mark, commands: commands, stdout: bufio.NewReader(fromStdout), stderr: bufio.NewReader(fromStderr), exitCode: exitCode}
	return nil
}

// stop ends the process, if there is one, and returns its exit code.
func (w *worker) stop() int {
	if w.commands == nil {
		return cli.ExitOK
	}

	_ = w.commands.Close()
	go copyUntil(io.Discard, w.stdout, w.mark) // Output that belongs to no line must not block the exit.
	go copyUntil(io.Discard, w.stderr, w.mark)
	code := <-w.exitCode
	*w = worker{}
	return code
}

// copyUntil copies up to the mark, which ends with a line break. It returns false if the input ends first.
func copyUntil(to io.Writer, from *bufio.Reader, mark string) bool {
	for {
		line, err := from.ReadBytes('\n')
		line, found := bytes.CutSuffix(line, []byte(mark))
		_, _ = to.Write(line) // A batch collects the output in memory.
		if found || err != nil {
			return found
		}
	}
}
