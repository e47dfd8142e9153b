package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// shell is the wrapper script that runs one command. It saves variables and functions to a file, so that they
// persist between commands as they would in an operator's shell.
const shell = `
set -o pipefail
[[ -e ~/.shell ]] && source ~/.shell
%s
set -a
eval "$1"
status=$?
{ declare -px | grep -v ' \(DRILL_[A-Z]*\|SHLVL\)='; declare -f; } > ~/.shell.$$ && mv ~/.shell.$$ ~/.shell
exit $status
`

// Process is a command that was started and may still be running.
type Process struct {
	site     *Site
	command  string
	terminal *os.File      // keyboard end of the pseudo-terminal
	ended    chan struct{} // closed when err is set
	err      error

	mu     sync.Mutex // guards output
	output strings.Builder
}

// Start starts a command on this machine, and does not wait for it.
func (m *Machine) Start(command string) *Process {
	s := m.site
	s.T.Helper()
	s.commandsRun[command] = true
	s.startMonitoringFor(command)
	keyboard, input, err := openTerminal(s.T)
	etcdtest.OK(s.T, err)

	p := &Process{site: s, command: m.replaceExamples(command), terminal: keyboard, ended: make(chan struct{})}
	ctx, cancel := context.WithTimeout(s.T.Context(), waitTimeout)
	cmd := exec.CommandContext(ctx, "bash", "-c", fmt.Sprintf(shell, fakeCommands), "bash", p.command)
	cmd.Dir, cmd.Env = s.Dir, append(s.systemd.env(m), s.env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = input, p, p
	cmd.Cancel = func() error { return killGroup(cmd.Process) }
	cmd.WaitDelay = time.Second
	if err := etcdtest.StartCommand(cmd); err != nil {
		cancel()
		s.T.Fatal(err)
	}

	go func() {
		defer close(p.ended)
		defer cancel()
		if p.err = cmd.Wait(); ctx.Err() != nil {
			p.err = ctx.Err()
		}
	}()
	s.T.Cleanup(func() { <-p.ended })
	return p
}

// Write records the command's output and answers any confirmation or password prompt in it.
func (p *Process) Write(output []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.output.Write(output)

	var err error
	switch shown := p.output.String(); {
	case strings.HasSuffix(shown, "[y/N] "):
		_, err = p.terminal.WriteString("y\n")
	case strings.HasSuffix(shown, "Password: "), strings.HasSuffix(shown, "Password for root: "):
		_, err = p.terminal.WriteString(p.site.drill.Options.Auth.RootPassword + "\n")
	}
	return len(output), err
}

// Output returns what the command has printed so far, on both streams.
func (p *Process) Output() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.String()
}

// Await waits until the command has printed the text, and returns its output so far.
func (p *Process) Await(text string) string {
	p.site.T.Helper()
	for !strings.Contains(p.Output(), text) {
		select {
		case <-p.ended:
			p.site.RequireOutput(p.Output(), text)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return p.Output()
}

// Wait waits for the command to exit and returns its output. It fails the drill if the command fails.
func (p *Process) Wait() string {
	p.site.T.Helper()
	output, err := p.result()
	if err != nil {
		p.site.skipIfProgramMissing()
		p.site.T.Fatalf("%s: %v\n%s", p.command, err, output)
	}
	return output
}

var (
	// usageError matches the usage errors that indicate an invalid command line, regardless of the cluster's state.
	usageError = regexp.MustCompile(`(?i)unknown (long |short |shorthand )?(flag|command|option)|(invalid|unrecognized|illegal) (option|argument)|^usage:|\nusage:|` +
		`unexpected argument|expected command|try --help|command not found|syntax error|parse error|conflicting environment variable|curl: option|no stand-in`)
	// missingTool matches the "command not found" error for tools that are optional on a development machine.
	missingTool = regexp.MustCompile(`\b(curl|jq|openssl|iostat|vmstat|pidstat|ionice|pidof|nc|ping|lsof|dmesg|zstd|ss): command not found`)
)

// result waits for the command to exit. It fails the drill if the command line was invalid or the command timed out.
func (p *Process) result() (string, error) {
	t := p.site.T
	t.Helper()
	<-p.ended
	output := p.Output()
	t.Logf("$ %s\n%s", p.command, output)

	if absent := missingTool.FindStringSubmatch(output); absent != nil {
		t.Logf("*** NOT RUN: %s is not installed ***", absent[1])
		p.site.missingProgram = absent[1]
		return output, p.err
	}
	if usageError.MatchString(output) || errors.Is(p.err, context.DeadlineExceeded) {
		t.Fatalf("this command is wrong, or does not end: %s\n%s", p.command, output)
	}
	return output, p.err
}

// Run runs commands on this machine and returns their output. Every command must succeed.
func (m *Machine) Run(commands ...string) string {
	m.site.T.Helper()
	var all strings.Builder
	for _, command := range commands {
		all.WriteString(m.Start(command).Wait())
	}
	return all.String()
}

// Try is like Run for commands that may fail because of the fault.
func (m *Machine) Try(commands ...string) string {
	m.site.T.Helper()
	var all strings.Builder
	for _, command := range commands {
		output, _ := m.Start(command).result() // the caller checks the output instead
		all.WriteString(output)
	}
	return all.String()
}

// RunExpectingFailure runs a command that must fail and returns its output.
func (m *Machine) RunExpectingFailure(command string) string {
	m.site.T.Helper()
	output, err := m.Start(command).result()
	if err == nil {
		m.site.T.Fatalf("%s has succeeded:\n%s", command, output)
	}
	return output
}

// Repeat runs a command until it succeeds and returns the output of the last run. Use it only if the runbook
// tells the reader to retry.
func (m *Machine) Repeat(command string) (output string) {
	m.site.T.Helper()
	m.site.Eventually(command, func(context.Context) (err error) {
		if output, err = m.Start(command).result(); err != nil {
			m.site.skipIfProgramMissing()
		}
		return err
	})
	return output
}

// skipIfProgramMissing skips the drill if one of its commands needed a program that is not installed.
func (s *Site) skipIfProgramMissing() {
	s.T.Helper()
	if s.missingProgram != "" {
		s.T.Skipf("*** NOT TESTED: %s is not installed ***", s.missingProgram)
	}
}
