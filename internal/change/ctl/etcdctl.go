package ctl

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"go.etcd.io/etcd/etcdctl/v3/ctlv3"
	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// etcdctlName is the program name (argv[0]) that makes this binary act as etcdctl, either as a child process
// of ctl or when started through a link.
const etcdctlName = "etcdctl"

// settingsVariable is the environment variable in which ctl passes extra flags to etcdctl, separated by
// settingsSeparator. The flags are not put on the command line, where other users could see them, or in
// ETCDCTL_* variables, which the programs started by lock and watch would inherit.
const (
	settingsVariable  = "ETCD_MONITOR_CTL_SETTINGS"
	settingsSeparator = "\x1f"
)

// RunAsEtcdctl runs etcdctl and exits if the program was started under the name etcdctl. Otherwise it returns
// immediately. etcdctl needs a process to itself, because it reads os.Args and exits on errors.
func RunAsEtcdctl() {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") != etcdctlName {
		return
	}
	var settings []string
	if flags := os.Getenv(settingsVariable); flags != "" {
		settings = strings.Split(flags, settingsSeparator)
		_ = os.Unsetenv(settingsVariable)
	}

	serverName := os.Getenv(serverNameVariable)
	if serverName != "" {
		acceptServerName(serverName)
		_ = os.Unsetenv(serverNameVariable)
	}

	_ = os.Unsetenv(VariablePrefix + "API") // most scripts set ETCDCTL_API, which makes etcdctl 3.6 and later warn
	run := func(args []string) {
		os.Args = slices.Concat(os.Args[:1], settings, args)
		stop := explainFailures(os.Args[1:], serverName, os.Stderr)
		ctlv3.MustStart()
		stop()
	}

	if mark := os.Getenv(workerVariable); mark != "" {
		os.Exit(cli.Fail(os.Stderr, serveBatch(mark, run)))
	}
	run(os.Args[1:])
	os.Exit(cli.ExitOK)
}

// runInEtcdctl passes a command to etcdctl, together with the connection settings of the configured cluster,
// if any. It returns the exit code.
func (t *target) runInEtcdctl(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if err := t.checkEtcdctlTarget(args); err != nil {
		return cli.Fail(stderr, err)
	}

	flags, environ := flagsOverridingEnv(args), environFor(args)
	if t.hasNoConfig(environ) {
		t.suggestLocalForEtcdctl(ctx, args)
		return etcdctl(ctx, withServerName(etcdctlEnv(environ, nil, flags), t.serverName), args, t.stdin, stdout, stderr)
	}

	t.hasEtcdctlEndpoints = slices.Contains(flags, "endpoints")
	t.hasEtcdctlLogin = hasLogin(flags)
	c, err := t.configuredCluster(ctx)
	if err != nil {
		return cli.Fail(stderr, err)
	}
	t.suggestLocalForEtcdctl(ctx, args)
	if !t.hasEtcdctlEndpoints {
		if c, err = cli.WithEndpoints(ctx, c); err != nil {
			return cli.Fail(stderr, err)
		}
	}

	settings, err := etcdctlSettings(c)
	if err != nil {
		return cli.Fail(stderr, err)
	}
	if timeout := c.RaisedDialTimeout(); timeout != "" && os.Getenv(variableForFlag("dial-timeout")) == "" {
		settings["dial-timeout"] = timeout
	}
	serverName := cmp.Or(t.serverName, config.ServerName(c, cmp.Or(c.Endpoints...)))
	env := withServerName(etcdctlEnv(environ, settings, flags), serverName)
	if t.worker != nil && canShareWorker(args) {
		return t.worker.run(ctx, env, args, stdout, stderr)
	}
	return etcdctl(ctx, env, args, t.stdin, stdout, stderr)
}

// checkEtcdctlTarget is [cli.Input.CheckTarget] for an etcdctl command line, in which --cluster has another meaning.
func (t *target) checkEtcdctlTarget(args []string) error {
	values := flagValues(args)
	asksForHelp := values["-h"] != nil || values["help"] != nil && !slices.Contains(values["help"], "false")
	if asksForHelp || !needsEtcd(args) {
		return nil
	}

	for _, flag := range []string{"config.file", "endpoints", "discovery-srv"} {
		for _, value := range values[flag] {
			t.Note(flag, value)
		}
	}
	return t.CheckTarget()
}

// environFor returns our environment, with the password that goes with the --user of an etcdctl command line.
func environFor(args []string) []string {
	environ := os.Environ()
	for _, user := range flagValues(args)["user"] {
		if password := passwordFromVariables(user); password != os.Getenv("ETCDCTL_PASSWORD") {
			environ = append(environ, "ETCDCTL_PASSWORD="+password)
		}
	}
	return environ
}

// suggestLocalForEtcdctl suggests --local, if appropriate, before an etcdctl command connects to etcd. It
// does nothing if the user asked for help, or set the endpoints through etcdctl's flags or environment
// variables.
func (t *target) suggestLocalForEtcdctl(ctx context.Context, args []string) {
	flags := flagsOverridingEnv(args)
	given := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(flags, name) || os.Getenv(variableForFlag(name)) != "" })
	}

	// A single word is usually a group of commands, or a command without its arguments.
	_, words := splitFlags(args)
	if len(words) > 1 && needsEtcd(args) && !given("endpoints", "discovery-srv", "help", "-h") {
		t.suggestLocalFlag(ctx, given("cacert", "cert", "insecure-transport", "insecure-skip-tls-verify"))
	}
}

// needsEtcd reports whether the etcdctl command in args needs a connection to etcd.
func needsEtcd(args []string) bool {
	_, words := splitFlags(args)
	return len(words) > 0 && !slices.Contains([]string{"help", "completion", "version", "options"}, words[0])
}

// withMirrorDestPrefix adds --dest-prefix to a make-mirror command line so that the keys keep their source prefix,
// unless the user has chosen another destination prefix or none. etcdctl documents this as the default, but
// with --rev it strips the prefix and so may overwrite unrelated keys.
func withMirrorDestPrefix(args []string) []string {
	flags := ctlcommand.NewMakeMirrorCommand().Flags()
	flags.ParseErrorsAllowlist.UnknownFlags = true // ignore etcdctl's global flags
	flags.SetOutput(io.Discard)
	if err := flags.Parse(args); err != nil {
		return args // etcdctl will report the error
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

// hasNoConfig reports whether no etcd-monitor configuration is in use, so that only etcdctl's flags and
// environment variables define the connection. etcdctl accepts values for them that etcd-monitor does not,
// such as unix:// endpoints.
func (t *target) hasNoConfig(environ []string) bool {
	ours := func(v string) bool {
		return strings.HasPrefix(v, "ETCD_MONITOR_") && !strings.HasPrefix(v, "ETCD_MONITOR_PLATFORM=") // The platform does not affect the connection.
	}
	return t.batchCluster == nil && t.file == "" && t.name == "" && !t.local && !slices.ContainsFunc(environ, ours)
}

// terminalCommands lists the etcdctl commands that need direct access to the terminal, because they draw a
// progress bar or run a program while holding a lock.
var terminalCommands = []string{"check", "elect", "lock"}

// outputsFor returns the stdout and stderr to give an etcdctl command. etcdctl ignores write errors, so
// output to a file or a terminal is relayed through this process, which does detect them.
func outputsFor(args []string, stdout, stderr io.Writer) (out, errs io.Writer) {
	command := ""
	if _, words := splitFlags(args); len(words) > 0 {
		command = expandCommandName("", words[0])
	}

	switch {
	case slices.Contains(terminalCommands, command):
		return cli.Direct(stdout), cli.Direct(stderr)
	case !cli.IsFileOrDevice(stdout), command == "make-mirror": // A child notices our death only when it writes, which make-mirror rarely does.
		return cli.Unchecked(stdout), stderr
	case cli.SameFile(stdout, stderr): // sharing one pipe preserves the order of the lines
		return stdout, stdout
	}
	return stdout, stderr
}

// becomeEtcdctl gives this process to etcdctl, with the given environment and arguments. That saves a second start of
// the program, which takes longer than most commands do. It returns only if a signal has already cancelled ctx.
func becomeEtcdctl(ctx context.Context, env, args []string) error {
	signal.Reset() // From here on, a signal acts as it does on etcdctl.
	if err := ctx.Err(); err != nil {
		return cli.Interrupted(ctx, fmt.Errorf("start etcdctl: %w", err))
	}

	os.Clearenv()
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		_ = os.Setenv(name, value) // This fails only for an entry without a name, which nothing could look up.
	}

	os.Args = args
	RunAsEtcdctl()
	return nil
}

// etcdctl runs the embedded etcdctl and returns its exit code. If etcdctl can use this process's standard streams
// as they are, it runs in this process and ends it. Not even SIGKILL can then leave behind a child that holds a lock.
func etcdctl(ctx context.Context, env, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	stdout, stderr = outputsFor(args, stdout, stderr)
	args = append([]string{etcdctlName}, args...)
	if stdin == os.Stdin && stdout == os.Stdout && stderr == os.Stderr {
		return cli.Fail(stderr, becomeEtcdctl(ctx, env, args))
	}

	self, err := os.Executable()
	if err != nil {
		return cli.Fail(stderr, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out, checked := stdout.(*cli.Output)
	if checked {
		defer out.OnError(cancel)() // Stop etcdctl on a write error, or a watch would run until its next event.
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
		return 128 + int(status.Signal()) // the shell convention for a process killed by a signal
	}
	return cmd.ProcessState.ExitCode()
}

// etcdctlSettings returns the etcdctl flags for connecting to c, keyed by flag name. An empty value means
// that the flag's environment variable must be ignored.
func etcdctlSettings(c config.Cluster) (map[string]string, error) {
	s := map[string]string{
		"cacert": c.TLS.CAFile, "cert": c.TLS.CertFile, "key": c.TLS.KeyFile,
		"insecure-transport": "", "insecure-skip-tls-verify": "", "user": c.Auth.Username, "password": c.Auth.Password.Reveal(),
		"auth-jwt-token": c.Auth.Token.Reveal(), "discovery-srv": "",
	}

	endpoints := lists.Map(c.Endpoints, etcd.Localhost)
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

// etcdctlEnv returns the environment that passes settings to etcdctl. given lists the flags on the command
// line, which override settings. The ETCDCTL_* variables for both are removed, because etcdctl rejects a flag
// whose variable is also set.
func etcdctlEnv(environ []string, settings map[string]string, given []string) []string {
	if slices.Contains(given, "user") {
		delete(settings, "password") // Do not send the configured user's password for the user named by --user.
	}

	var env, flags []string
	for _, v := range environ {
		name, _, _ := strings.Cut(v, "=")
		if _, replaced := settings[flagForVariable(name)]; !replaced && !slices.Contains(given, flagForVariable(name)) {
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

// flagForVariable returns the name of the flag that corresponds to an ETCDCTL_* variable, or "" for any other variable.
func flagForVariable(variable string) string {
	name, ok := strings.CutPrefix(variable, VariablePrefix)
	if !ok {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(name, "_", "-"))
}

// hasLogin reports whether an etcdctl command with these flags logs in, whatever the configuration says.
func hasLogin(flags []string) bool {
	hasToken := slices.Contains(flags, "auth-jwt-token") || os.Getenv(variableForFlag("auth-jwt-token")) != ""
	return hasToken || slices.Contains(flags, "user")
}
