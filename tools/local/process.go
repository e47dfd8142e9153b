// Package local runs programs on this machine, for make run and make demo.
package local

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	pollInterval = 100 * time.Millisecond
	stopTimeout  = 10 * time.Second
)

// Process is a child process that is terminated when the current process exits.
type Process struct {
	name string
	cmd  *exec.Cmd
	stop context.CancelFunc
	done chan struct{} // closed when the process has exited
}

// Start starts a program and writes its stdout and stderr to output. The name argument identifies the program
// in messages. The program inherits the environment, except for the variables that [Environ] removes.
func Start(name, binary string, args []string, output io.Writer) (*Process, error) {
	ctx, stop := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopTimeout
	cmd.Env = Environ(os.Environ())
	cmd.Stdout, cmd.Stderr = output, output
	if err := etcdtest.StartCommand(cmd); err != nil {
		stop()
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	p := &Process{name: name, cmd: cmd, stop: stop, done: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the exit status is in cmd.ProcessState
		close(p.done)
	}()
	return p, nil
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Environ removes the environment variables that could point an exporter at another cluster.
func Environ(all []string) []string {
	return slices.DeleteFunc(all, func(kv string) bool {
		return strings.HasPrefix(kv, "ETCDCTL_") || strings.HasPrefix(kv, "ETCD_MONITOR_")
	})
}

// AwaitReady polls url until it returns HTTP 200. It returns an error if the process exits or ctx is done first.
func (p *Process) AwaitReady(ctx context.Context, url string) error {
	tick := time.Tick(pollInterval)
	for {
		err := checkReady(ctx, url)
		if err == nil {
			return nil
		}
		select {
		case <-tick:
		case <-p.done:
			return p.Ended()
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", p.name, err)
		}
	}
}

func checkReady(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, resp.Status)
	}
	return nil
}

// Ended returns an error that says the process exited unexpectedly, including its exit status.
func (p *Process) Ended() error {
	return fmt.Errorf("%s exited unexpectedly (%v)", p.name, p.cmd.ProcessState)
}

// Stop sends SIGTERM to the process, kills it if it does not exit in time, and waits until it has exited.
func (p *Process) Stop() {
	p.stop()
	<-p.done
}
