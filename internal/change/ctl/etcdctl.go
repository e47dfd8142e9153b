package ctl

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"go.etcd.io/etcd/etcdctl/v3/ctlv3"
	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// etcdctlName is the name under which this program acts as etcdctl: as a child
// process of ctl, or through a link.
const etcdctlName = "etcdctl"

// settingsVariable has the flags that ctl adds to the command line of etcdctl,
// separated by settingsSeparator. Other users can see a command line, and the
// programs that lock and watch start would inherit etcdctl's own variables.
const (
	settingsVariable  = "ETCD_MONITOR_CTL_SETTINGS"
	settingsSeparator = "\x1f"
)

// RunAsEtcdctl runs etcdctl and exits, if the program was started under that
// name. etcdctl needs its own process, because it reads os.Args and exits on
// errors. That takes 50 ms for each command.
func RunAsEtcdctl() {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") != etcdctlName {
		return
	}
	if flags := os.Getenv(settingsVariable); flags != "" {
		os.Args = slices.Insert(os.Args, 1, strings.Split(flags, settingsSeparator)...)
		_ = os.Unsetenv(settingsVariable)
	}
	_ = os.Unsetenv(VariablePrefix + "API") // most scripts set it, and etcdctl has warned about it since 3.6
	explainFailures(os.Args[1:], os.Stderr)
	ctlv3.MustStart()
	os.Exit(cli.ExitOK)
}

// runInEtcdctl runs a command with etcdctl.
func (t *target) runInEtcdctl(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags, environ := flagsIn(args), os.Environ()
	if t.unconfigured(environ) {
		t.hintBeforeEtcdctl(ctx, args)
		return etcdctl(ctx, etcdctlEnv(environ, nil, flags), args, t.stdin, stdout, stderr)
	}

	t.hasOwnEndpoints = slices.Contains(flags, "endpoints")
	c, err := t.configured(ctx)
	if err != nil {
		return cli.Fail(stderr, err)
	}
	t.hintBeforeEtcdctl(ctx, args)
	if !t.hasOwnEndpoints {
		if c, err = cli.WithEndpoints(ctx, c); err != nil {
			return cli.Fail(stderr, err)
		}
	}

	settings, err := etcdctlSettings(c)
	if err != nil {
		return cli.Fail(stderr, err)
	}
	if c.TLS.ServerName != "" {
		fmt.Fprintln(stderr, "etcd-monitor: etcdctl does not support tls.server_name: the certificate must be valid for the endpoint's host")
	}
	return etcdctl(ctx, etcdctlEnv(environ, settings, flags), args, t.stdin, stdout, stderr)
}

// hintBeforeEtcdctl is hintAtLocal for a command line of etcdctl, whose flags and variables may name endpoints too.
func (t *target) hintBeforeEtcdctl(ctx context.Context, args []string) {
	flags := flagsIn(args)
	given := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(flags, name) || os.Getenv(variableOf(name)) != "" })
	}

	if connects(args) && !given("endpoints", "discovery-srv", "help", "-h") {
		t.hintAtLocal(ctx, given("cacert", "cert", "insecure-transport", "insecure-skip-tls-verify"))
	}
}

// connects is like needsEtcd, but excludes a single word, which is usually a group of commands or lacks its arguments.
func connects(args []string) bool {
	_, words := splitFlags(args)
	return len(words) > 1 && needsEtcd(args)
}

// needsEtcd reports whether a command line of etcdctl has a command that needs etcd.
func needsEtcd(args []string) bool {
	_, words := splitFlags(args)
	return len(words) > 0 && !slices.Contains([]string{"help", "completion", "version", "options"}, words[0])
}

// keepPrefix makes make-mirror write the keys under the prefix that they have at the source,
// unless another one is given. etcdctl documents this, but with --rev it removes the prefix,
// and so may overwrite unrelated keys.
func keepPrefix(args []string) []string {
	flags := ctlcommand.NewMakeMirrorCommand().Flags()
	flags.ParseErrorsAllowlist.UnknownFlags = true // the global ones
	flags.SetOutput(io.Discard)
	if err := flags.Parse(args); err != nil {
		return args // which etcdctl reports
	}

	prefix, _ := flags.GetString("prefix")
	to, _ := flags.GetString("dest-prefix")
	if root, _ := flags.GetBool("no-dest-prefix"); root || to != "" || prefix == "" {
		return args
	}

	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}
	return slices.Insert(slices.Clone(args), end, "--dest-prefix="+prefix)
}

// unconfigured reports whether etcdctl's own flags and variables are all there is.
// etcdctl accepts more of them than etcd-monitor, such as unix:// endpoints.
func (t *target) unconfigured(environ []string) bool {
	ours := func(v string) bool {
		return strings.HasPrefix(v, "ETCD_MONITOR_") && !strings.HasPrefix(v, "ETCD_MONITOR_PLATFORM=") // It changes no connection.
	}
	return t.batchCluster == nil && t.file == "" && t.name == "" && !t.local && !slices.ContainsFunc(environ, ours)
}

// needsTerminal lists the commands of etcdctl that draw a progress bar, or run a program while
// they hold a lock.
var needsTerminal = []string{"check", "elect", "lock"}

// outputsFor returns where a command of etcdctl writes. etcdctl ignores errors of its output, so
// this process passes on what goes to a file, as it does for a terminal.
func outputsFor(args []string, stdout, stderr io.Writer) (out, errs io.Writer) {
	command := ""
	if _, words := splitFlags(args); len(words) > 0 {
		command = fullName("", words[0])
	}

	switch {
	case slices.Contains(needsTerminal, command):
		return cli.Direct(stdout), cli.Direct(stderr)
	case !cli.CanFill(stdout), command == "make-mirror": // it prints too rarely to notice that this process was killed
		return cli.Unchecked(stdout), stderr
	case cli.SameFile(stdout, stderr): // one pipe keeps the order of the lines
		return stdout, stdout
	}
	return stdout, stderr
}

// etcdctl runs etcdctl and returns its exit code. If it uses the input and output of this
// process, it replaces the process: then it gets all signals itself, and even SIGKILL leaves no
// child that holds a lock. Windows cannot do that.
func etcdctl(ctx context.Context, env, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	self, err := os.Executable()
	if err != nil {
		return cli.Fail(stderr, err)
	}
	stdout, stderr = outputsFor(args, stdout, stderr)
	args = append([]string{etcdctlName}, args...)
	if runtime.GOOS != "windows" && stdin == os.Stdin && stdout == os.Stdout && stderr == os.Stderr {
		signal.Reset() // a signal that arrives before etcdctl starts must not be lost
		err = ctx.Err()
		if err == nil {
			err = syscall.Exec(self, args, env)
		}
		return cli.Fail(stderr, cli.Interrupted(ctx, fmt.Errorf("start etcdctl: %w", err)))
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out, checked := stdout.(*cli.Output)
	if checked {
		defer out.OnError(cancel)() // a watch would go on until its next event
	}
	cmd := exec.CommandContext(ctx, self)
	cmd.Args, cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = args, env, stdin, stdout, stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	err = runChild(cmd)

	switch {
	case checked && out.Err() != nil:
		return cli.Fail(stderr, fmt.Errorf("cannot write to standard output: %w", out.Err()))
	case cmd.ProcessState == nil:
		return cli.Fail(stderr, fmt.Errorf("start etcdctl: %w", err))
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal()) // as in a shell
	}
	return cmd.ProcessState.ExitCode()
}

// etcdctlSettings returns the flags of etcdctl for a cluster. An empty value means
// that a variable for this flag must be ignored.
func etcdctlSettings(c config.Cluster) (map[string]string, error) {
	s := map[string]string{
		"cacert": c.TLS.CAFile, "cert": c.TLS.CertFile, "key": c.TLS.KeyFile,
		"insecure-transport": "", "insecure-skip-tls-verify": "", "user": c.Auth.Username, "password": c.Auth.Password.Reveal(),
		"auth-jwt-token": c.Auth.Token.Reveal(), "discovery-srv": "",
	}

	endpoints := make([]string, len(c.Endpoints))
	for i, e := range c.Endpoints {
		endpoints[i] = etcd.Localhost(e)
	}
	s["endpoints"] = strings.Join(endpoints, ",")

	if slices.ContainsFunc(c.Endpoints, etcd.Secure) {
		s["insecure-transport"] = "false"
	}
	if c.TLS.InsecureSkipVerify {
		s["insecure-skip-tls-verify"] = "true"
	}

	if c.Auth.PasswordFile != "" {
		var err error
		if s["password"], err = textfile.Secret(c.Auth.PasswordFile); err != nil {
			return nil, fmt.Errorf("read the password for cluster %s: %w", c.Name, err)
		}
	}
	return s, nil
}

// etcdctlEnv returns the environment for etcdctl with these settings, which the
// given flags override. It has no variables for either, because etcdctl rejects a
// flag whose variable is set too.
func etcdctlEnv(environ []string, settings map[string]string, given []string) []string {
	if slices.Contains(given, "user") {
		delete(settings, "password") // it is that of another user
	}

	var env, flags []string
	for _, v := range environ {
		name, _, _ := strings.Cut(v, "=")
		if _, replaced := settings[flagOf(name)]; !replaced && !slices.Contains(given, flagOf(name)) {
			env = append(env, v)
		}
	}

	for _, flag := range slices.Sorted(maps.Keys(settings)) {
		if settings[flag] != "" && !slices.Contains(given, flag) {
			flags = append(flags, "--"+flag+"="+settings[flag])
		}
	}
	if len(flags) > 0 {
		env = append(env, settingsVariable+"="+strings.Join(flags, settingsSeparator))
	}
	return env
}

// flagOf returns the flag for a variable of etcdctl, "" for other variables.
func flagOf(variable string) string {
	name, ok := strings.CutPrefix(variable, VariablePrefix)
	if !ok {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(name, "_", "-"))
}
