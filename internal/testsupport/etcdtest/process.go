package etcdtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// process is a started member, gateway or proxy.
type process struct {
	cmd   *exec.Cmd
	pipe  io.WriteCloser  // the child's stdin, which carries commands; EOF makes the child exit
	log   string          // path of its log
	alive context.Context // cancelled when the process exits
}

// launch starts etcd with args, using binary, or the current executable if binary is empty. Cluster.Close
// kills the process.
func (c *Cluster) launch(binary string, args []string, logPath string) (*process, error) {
	env := environ()
	if binary == "" {
		self, err := os.Executable()
		if err != nil {
			return nil, fmt.Errorf("find this binary: %w", err)
		}
		self = cmp.Or(os.Getenv(memberEnv), self)
		raw, err := json.Marshal(append([]string{"etcd"}, args...))
		if err != nil {
			return nil, fmt.Errorf("encode arguments: %w", err)
		}
		binary, args, env = self, nil, append(env, argsEnv+"="+string(raw))
	}
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open log: %w", err)
	}
	defer log.Close() // the child has a copy
	cmd := exec.Command(binary, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, log, log
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("make pipe: %w", err)
	}
	if err := StartCommand(cmd); err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", binary, err), pipe.Close())
	}
	alive, ended := context.WithCancel(context.Background())
	go func() {
		defer ended()
		_ = cmd.Wait() // closes the pipe; the exit status is in cmd.ProcessState
	}()
	p := &process{cmd: cmd, pipe: pipe, log: logPath, alive: alive}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.processes = append(c.processes, p)
	return p, nil
}

// environ returns our environment without variables that etcd would interpret
// as flags.
func environ() []string {
	return slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "ETCD_") })
}

// running reports whether the process is still alive. It returns false for a nil process, which was never started.
func (p *process) running() bool { return p != nil && p.alive.Err() == nil }

// kill kills the process, even if it is frozen, and waits for it to exit.
func (p *process) kill() error {
	if !p.running() {
		return nil
	}
	if err := p.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill process %d: %w", p.cmd.Process.Pid, err)
	}
	<-p.alive.Done()
	return nil
}

// errPortTaken means that another process took the port first.
var errPortTaken = errors.New("port taken")

// exitError returns an error that describes how a process ended unexpectedly.
func (p *process) exitError() error {
	tail := logTail(p.log)
	err := fmt.Errorf("etcd ended (%v); its log ends with:\n%s", p.cmd.ProcessState, tail)
	if strings.Contains(tail, "address already in use") {
		return fmt.Errorf("%w: %w", errPortTaken, err)
	}
	return err
}

// logTail returns the last lines of a log, or the reason why there are none.
func logTail(path string) string {
	const lines = 15
	raw, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	var all []string
	for line := range strings.Lines(string(raw)) {
		// Drop the usage text that etcd prints after an invalid flag. It would push the error itself out of
		// the last lines.
		if usage := strings.HasPrefix(line, "  "); !usage && line != "\n" {
			all = append(all, line)
		}
	}
	return strings.Join(all[max(0, len(all)-lines):], "")
}

// spawner returns a channel whose functions are run on one OS thread that never exits. Commands must be
// started on that thread, because the kernel sends the parent-death signal when the spawning thread exits,
// and Go may terminate other threads at any time.
var spawner = sync.OnceValue(func() chan<- func() {
	in := make(chan func())
	go func() {
		runtime.LockOSThread()
		for start := range in {
			start()
		}
	}()
	return in
})

// StartCommand starts cmd so that it does not receive signals from the terminal. On Linux, cmd is also killed
// when this process exits for any reason. StartCommand returns the error from cmd.Start.
func StartCommand(cmd *exec.Cmd) error {
	cmd.SysProcAttr = childAttr()
	err := make(chan error)
	spawner() <- func() { err <- cmd.Start() }
	return <-err
}
