package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"golang.org/x/term"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// target is the cluster of a ctl command, and the flags that override how to
// connect to it.
type target struct {
	cli.Input

	file, name, login string // --config.file, --cluster and --login
	platform          string
	local             bool // the cluster is that of a member on this host

	endpoints             []string
	domain, service       string // of the SRV records that replace the endpoints
	discoverInsecure      bool   // if false, the SRV records are not trusted
	cacert, cert, key     string
	user, password, token string
	skipVerify            bool
	insecure              bool // if false, endpoints without a scheme use TLS
	dialTimeout           time.Duration
	// commandTimeout limits the duration of a command; 0 if it was not set.
	commandTimeout time.Duration
	// output is the output format. A command that lacks it prints simple.
	output string
	hex    bool // JSON has the IDs of members in hexadecimal

	trust string // --trust of the commands that compare the members' data
	quota int64  // --db-quota-bytes; 0 if it was not set

	hasOwnEndpoints bool // a command of etcdctl was given --endpoints
	hinted          bool // at --local
	cannotConnect   bool // open has found that the connections or logins fail

	stderr       io.Writer       // for warnings; nil for none
	stdin        io.Reader       // nil if the command must not read it
	batchCluster *config.Cluster // the cluster of a batch, which replaces the settings above
	loaded       *config.File    // nil until it is needed

	localMembers map[string]*host.Member // by cluster, if --local has found them
}

// targetFlags are the flags of etcd-monitor, which come before the command.
var targetFlags = []string{"config.file", "cluster", "login", "platform", "local"}

// Values of --login.
const (
	loginOperations = "operations" // if the cluster has one
	loginMonitor    = "monitor"
)

// declare declares all flags that can come before the command.
func (t *target) declare() *kingpin.CmdClause {
	cmd := kingpin.New("etcd-monitor", "").Command("ctl", "")
	t.addFlags(cmd)
	cli.SetFlag(cmd, &t.login, "login", "", "Credentials to use: operations or monitor.", cli.OneOf(loginOperations, loginMonitor))
	return cmd
}

// newTarget parses the flags of etcd-monitor before the command, and returns the
// other arguments.
func newTarget(args []string) (*target, []string, error) {
	t := &target{file: os.Getenv("ETCD_MONITOR_CONFIG_FILE"), login: loginOperations, stdin: os.Stdin}
	flags := t.declare()
	var others []string
	for {
		name, value, length := flagAt(args)
		switch {
		case length == 0:
			return t, append(others, args...), nil
		case !slices.Contains(targetFlags, name):
			others = append(others, args[:length]...)
		case name == "local" && !strings.Contains(args[0], "="):
			t.local = true
			t.Note(name, "true")
		case length == 1 && !strings.Contains(args[0], "="):
			return nil, nil, fmt.Errorf("--%s needs a value", name)
		default:
			if err := flags.GetFlag(name).Model().Value.Set(value); err != nil {
				return nil, nil, err
			}
			t.Note(name, value)
		}
		args = args[length:]
	}
}

// config returns the configuration. It is read only once, because the file may be a pipe.
func (t *target) config(ctx context.Context) (_ *config.File, err error) {
	if t.loaded != nil {
		return t.loaded, nil
	}

	t.loaded, _, err = cli.LoadConfig(ctx, config.Load, t.file, config.Overrides{LookupEnv: t.lookupEnv})
	switch {
	case err != nil || !t.local:
	case len(t.endpoints) > 0 || t.domain != "" || t.hasOwnEndpoints:
		return nil, cli.UsageError(errors.New("--local cannot be combined with --endpoints or --discovery-srv"))
	default:
		var found string
		if t.loaded, t.localMembers, found, err = cli.LocalMembers(ctx, t.loaded); err == nil && t.stderr != nil {
			fmt.Fprint(t.stderr, comment("etcd-monitor: "+found))
		}
	}
	return t.loaded, cli.WrongHost(err, t.file, t.name)
}

// configured returns the cluster as configured, with the login for the command.
func (t *target) configured(ctx context.Context) (config.Cluster, error) {
	if t.batchCluster != nil {
		if t.name != "" && t.name != t.batchCluster.Name {
			return config.Cluster{}, cli.UsageError(fmt.Errorf("--cluster=%s: all commands in a batch use the cluster %s; "+
				"put --cluster before batch instead", t.name, t.batchCluster.Name))
		}
		return *t.batchCluster, nil
	}

	file, err := t.config(ctx)
	if err != nil {
		return config.Cluster{}, err
	}
	c, err := t.selected(file)
	if err != nil {
		return c, err
	}

	t.warnOfCluster(file, c)
	if operator, ok := c.ForOperations(); ok && t.login == loginOperations {
		c = operator
	}
	return c, nil
}

// selected returns the cluster that the flags choose from the configuration.
func (t *target) selected(file *config.File) (config.Cluster, error) {
	c, err := cli.SelectCluster(file.Clusters(), t.name)
	if err != nil {
		return c, cli.UsageError(err)
	}
	return c, nil
}

// warnOfCluster warns about what has no effect in the configuration of the cluster c.
func (t *target) warnOfCluster(file *config.File, c config.Cluster) {
	if t.stderr == nil {
		return
	}
	t.Warn(t.stderr, cli.NoEffect{
		When:  t.login == loginOperations && !c.Operations.Enabled,
		Flags: "login",
		Why:   "no operations credentials are configured for the cluster",
	})
	if len(t.endpoints) == 0 && t.domain == "" && !t.hasOwnEndpoints { // other endpoints may need other keys
		i := slices.IndexFunc(file.Clusters(), func(other config.Cluster) bool { return other.Name == c.Name })
		t.WarnOfKeys(t.stderr, file, "etcd", fmt.Sprintf("clusters[%d]", i))
	}
}

// lookupEnv returns an environment variable for the configuration. Without one, the flags
// have taken those of etcdctl; see applyVariables. --user and --password replace them in any case,
// because a user without a password is an error in the configuration.
func (t *target) lookupEnv(name string) (string, bool) {
	switch {
	case strings.HasPrefix(name, VariablePrefix) && t.unconfigured(os.Environ()), name == "ETCDCTL_USER" && t.user != "":
		return "", false
	case name == "ETCDCTL_PASSWORD" && t.password != "":
		return t.password, true
	}
	return os.LookupEnv(name)
}

// cluster returns the cluster with its endpoints, after applying the flags.
func (t *target) cluster(ctx context.Context) (config.Cluster, error) {
	c, err := t.settings(ctx)
	if err != nil {
		return c, err
	}
	if len(t.endpoints) == 0 && t.domain == "" {
		t.hintAtLocal(ctx, c.TLS.Enabled)
	}
	c, err = cli.WithEndpoints(ctx, c)
	if err == nil && t.stderr != nil {
		t.Warn(t.stderr, t.noEffectOn(c)...)
	}
	return c, err
}

// defaultEndpointHint does not say that the endpoint is down, because the command's own error does.
const defaultEndpointHint = "Trying the default endpoint, " + config.DefaultEndpoint + ". " +
	"To use the etcd on this host, add --local. For any other etcd, use --endpoints."

// hintAtLocal names --local before a command waits for a default endpoint that does not answer.
func (t *target) hintAtLocal(ctx context.Context, encrypted bool) {
	if t.stderr == nil || t.batchCluster != nil || t.hinted {
		return
	}

	t.hinted = true
	if file, err := t.config(ctx); err == nil { // The command reports that itself, if it needs the configuration.
		if cli.LocalHint(ctx, file, encrypted) != "" {
			fmt.Fprint(t.stderr, comment("etcd-monitor: "+defaultEndpointHint))
		}
	}
}

// settings returns the cluster after applying the flags. They mean the same as in etcdctl.
func (t *target) settings(ctx context.Context) (config.Cluster, error) {
	c, err := t.configured(ctx)
	if err != nil {
		return c, err
	}
	return t.withFlags(c)
}

// withFlags applies the flags to the settings of a cluster.
func (t *target) withFlags(c config.Cluster) (_ config.Cluster, err error) {
	c.TLS.CAFile = cmp.Or(t.cacert, c.TLS.CAFile)
	c.TLS.CertFile = cmp.Or(t.cert, c.TLS.CertFile)
	c.TLS.KeyFile = cmp.Or(t.key, c.TLS.KeyFile)
	c.TLS.Enabled = c.TLS.Enabled || cmp.Or(t.cacert, t.cert, t.key) != "" || t.skipVerify || !t.insecure
	c.TLS.InsecureSkipVerify = c.TLS.InsecureSkipVerify || t.skipVerify

	c.QuotaBytes, c.Site.Name = cmp.Or(t.quota, c.QuotaBytes), cmp.Or(platform.Name(t.platform), c.Site.Name)
	if t.dialTimeout > 0 {
		c.DialTimeout = t.dialTimeout
	}
	if t.user != "" || t.token != "" {
		if c.Auth, err = t.auth(); err != nil {
			return c, cli.UsageError(err)
		}
	}

	switch {
	case t.domain != "":
		c.DNSSRV, c.DNSSRVName, c.Endpoints, c.TargetsFile = t.domain, t.service, nil, ""
		if !t.discoverInsecure {
			c.TLS.Enabled = true
			// As in etcdctl, certificates are for the hosts. But if any public CA is trusted,
			// forged records could lead to a host with a valid certificate.
			if c.TLS.CAFile == "" {
				c.TLS.ServerName = t.domain
			}
		}
	case len(t.endpoints) > 0:
		if c.Endpoints, err = config.ParseEndpoints(t.endpoints, schemelessUseTLS(t.endpoints[0], c.TLS.Enabled)); err != nil {
			return c, cli.UsageError(fmt.Errorf("--endpoints: %w", err))
		}
		if c.TLS.Enabled {
			for i, e := range c.Endpoints {
				c.Endpoints[i] = strings.Replace(e, "unix://", "unixs://", 1)
			}
		}
		c.DNSSRV, c.TargetsFile = "", ""
	}
	return c, nil
}

// schemelessUseTLS reports whether endpoints without a scheme use TLS. If the first endpoint has a
// scheme, etcdctl uses it for all.
func schemelessUseTLS(first string, secure bool) bool {
	switch scheme, _, _ := strings.Cut(strings.TrimSpace(first), "://"); strings.ToLower(scheme) {
	case "https", "unixs":
		return true
	case "http":
		return false
	}
	return secure
}

// command returns the start of a command line for the same cluster c, quoted for a
// shell: with the configuration file and the flags that override it, or with all
// settings if there is no file. It never contains the password.
func (t *target) command(c config.Cluster) string {
	bare := t.file == "" || t.local // The steps may take the member away that --local has found.
	words := []string{"etcd-monitor", "ctl"}
	for _, f := range []struct {
		name, value string
		needed      bool
	}{
		{name: "config.file", value: t.file, needed: !bare},
		{name: "cluster", value: c.Name, needed: !bare},
		{name: "login", value: t.login, needed: t.login == loginMonitor},
		{name: "platform", value: cmp.Or(t.platform, string(c.Site.Name)), needed: bare || t.platform != ""},
		{name: "endpoints", value: strings.Join(c.Endpoints, ","), needed: bare || len(t.endpoints) > 0 || t.domain != ""},
		{name: "cacert", value: c.TLS.CAFile, needed: bare || t.cacert != ""},
		{name: "cert", value: c.TLS.CertFile, needed: bare || t.cert != ""},
		{name: "key", value: c.TLS.KeyFile, needed: bare || t.key != ""},
		{name: "insecure-skip-tls-verify", value: "true", needed: bare && c.TLS.InsecureSkipVerify || t.skipVerify},
		{name: "user", value: c.Auth.Username, needed: bare || t.user != ""},
	} {
		if f.needed && f.value != "" {
			words = append(words, "--"+f.name+"="+display.ShellQuote(f.value))
		}
	}
	return strings.Join(words, " ")
}

// CommandLine returns the start of a command line of ctl for the cluster c in a configuration
// file, quoted for a shell.
func CommandLine(file string, c config.Cluster) string { return (&target{file: file}).command(c) }

// commandAt returns a function like command, with other endpoints if it is given any.
func (t *target) commandAt(c config.Cluster) func(endpoints []string) string {
	return func(endpoints []string) string {
		if len(endpoints) == 0 {
			return t.command(c)
		}
		direct, there := *t, c
		direct.endpoints, there.Endpoints = endpoints, endpoints
		return direct.command(there)
	}
}

// auth returns the login given by --auth-jwt-token or --user, which may include the password.
func (t *target) auth() (config.Auth, error) {
	if t.token != "" {
		return config.Auth{Token: config.Secret(t.token)}, nil
	}

	name, password, _ := strings.Cut(t.user, ":")
	password = cmp.Or(t.password, password, os.Getenv("ETCDCTL_PASSWORD"))
	// The commands that we print name the user, whose password may be in the variable.
	if user, its, _ := strings.Cut(os.Getenv("ETCDCTL_USER"), ":"); user == name {
		password = cmp.Or(password, its)
	}

	if password == "" && t.canAsk() {
		_, _ = fmt.Fprintf(os.Stderr, "Password for %s: ", name)
		typed, err := term.ReadPassword(int(os.Stdin.Fd()))
		_, _ = fmt.Fprintln(os.Stderr)
		if err != nil {
			return config.Auth{}, fmt.Errorf("read the password: %w", err)
		}
		password = string(typed)
		t.password = password // a command may need the cluster several times
	}

	if password == "" {
		return config.Auth{}, errors.New("--user needs a password, in --password or ETCDCTL_PASSWORD")
	}
	return config.Auth{Username: name, Password: config.Secret(password)}, nil
}

// open connects to the cluster of the command, and queries its members. It succeeds even if none
// of them answers. The caller closes the cluster.
func (t *target) open(ctx context.Context) (*ops.Cluster, ops.Facts, error) {
	settings, err := t.cluster(ctx)
	if err != nil {
		return nil, ops.Facts{}, err
	}

	by := "unknown"
	if u, err := user.Current(); err == nil {
		by = u.Username
	}
	c, err := ops.Open(ops.Options{Cluster: settings, By: by, Ctl: t.commandAt(settings), Trust: t.trust, Local: t.localMembers[settings.Name]})
	if err != nil {
		return nil, ops.Facts{}, err
	}

	f, err := c.Observe(ctx)
	if err != nil {
		c.Close()
	}
	t.cannotConnect = f.CannotConnect()
	t.warnOfUnusedQuota(&f)
	return c, f, cli.Interrupted(ctx, err)
}
