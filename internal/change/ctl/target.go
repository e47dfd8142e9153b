package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// target identifies the cluster that a ctl command acts on, and holds the flags that override its connection
// settings.
type target struct {
	cli.Input

	file, name, login string // --config.file, --cluster and --login
	platform          string
	serverName        string // --tls-server-name
	local             bool   // --local: use the cluster of a member on this host

	endpoints             []string
	srvDomain, srvService string // --discovery-srv and --discovery-srv-name, which replace the endpoints
	discoverInsecure      bool   // --insecure-discovery; if false, discovered endpoints must use TLS
	cacert, cert, key     string
	user, password, token string
	skipVerify            bool
	insecure              bool // if false, endpoints without a scheme use TLS
	dialTimeout           time.Duration
	// commandTimeout limits how long a command may run. It is 0 if --command-timeout was not set.
	commandTimeout time.Duration
	// output is the --write-out format. A command that does not support the format falls back to simple.
	output string
	hex    bool // --hex: print member IDs in hexadecimal in JSON

	trustedMember string // --trust, for commands that compare the members' data
	quotaBytes    int64  // --db-quota-bytes; 0 if it was not set

	hasEtcdctlEndpoints bool // whether an etcdctl command was given --endpoints
	hasEtcdctlLogin     bool // whether an etcdctl command was given a user or a token
	localHintChecked    bool // whether suggestLocalFlag has already run
	cannotConnect       bool // set by open if connecting or logging in failed

	stderr       io.Writer       // receives warnings; nil suppresses them
	stdin        io.Reader       // nil if the command must not read it
	batchCluster *config.Cluster // in a batch, the batch's cluster, which replaces the configured one
	worker       *worker         // in a batch, the etcdctl process that its lines share
	loadedConfig *config.File    // the configuration; nil until first use

	localHosts map[string]*host.Host // what --local has found, keyed by cluster name

	// ownMember is the member on this host that a recovery plan is for, or nil. It and the host's addresses are set by site.
	ownMember    *host.Member
	ownAddresses []netip.Addr
	directories  hostDirectories // set by site too
}

// targetFlags lists etcd-monitor's own global flags, which precede the command.
var targetFlags = []string{"config.file", "cluster", "login", "platform", "local", "tls-server-name"}

// Values of --login.
const (
	loginOperations = "operations" // use the operations credentials, if the cluster has any
	loginMonitor    = "monitor"
)

// declareFlags returns a kingpin command with all the flags that may precede a ctl command, bound to t.
func (t *target) declareFlags() *kingpin.CmdClause {
	cmd := kingpin.New("etcd-monitor", "").Command("ctl", "")
	t.addFlags(cmd)
	cli.SetFlag(cmd, &t.login, "login", "", "Credentials to use: operations or monitor.", cli.OneOf(loginOperations, loginMonitor))
	return cmd
}

// newTarget parses the etcd-monitor flags that precede the command. It returns the target and the remaining
// arguments.
func newTarget(args []string) (*target, []string, error) {
	t := &target{file: os.Getenv("ETCD_MONITOR_CONFIG_FILE"), login: loginOperations, stdin: os.Stdin}
	flags := t.declareFlags()
	var others []string
	for {
		name, value, length := parseLeadingFlag(args)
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
	if t.loadedConfig != nil {
		return t.loadedConfig, nil
	}

	t.loadedConfig, _, err = cli.LoadConfig(ctx, config.Load, t.file, config.Overrides{LookupEnv: t.lookupEnv})
	switch {
	case err != nil || !t.local:
	case len(t.endpoints) > 0 || t.srvDomain != "" || t.hasEtcdctlEndpoints:
		return nil, cli.UsageError(errors.New("--local cannot be combined with --endpoints or --discovery-srv"))
	default:
		var found string
		addsLogin := t.user != "" || t.token != "" || t.hasEtcdctlLogin
		t.loadedConfig, t.localHosts, found, err = cli.LocalMembers(ctx, t.loadedConfig, addsLogin)
		if err == nil && t.stderr != nil {
			fmt.Fprint(t.stderr, shellComment("etcd-monitor: "+found))
		}
	}
	return t.loadedConfig, cli.ExplainMissingConfig(err, t.file, t.name)
}

// configuredCluster returns the selected cluster's configuration with the credentials chosen by --login. The
// connection flags are not applied.
// Even reads use the credentials for operations, so that those of the exporter can have minimal permissions.
func (t *target) configuredCluster(ctx context.Context) (config.Cluster, error) {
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
	c, err := cli.SelectCluster(file.Clusters(), t.name)
	if err != nil {
		return c, cli.UsageError(err)
	}

	t.warnUnusedSettings(file, c)
	if operator, ok := c.ForOperations(); ok && t.login == loginOperations {
		c = operator
	}
	return c, nil
}

// warnUnusedSettings warns if --login or any configuration key has no effect for cluster c.
func (t *target) warnUnusedSettings(file *config.File, c config.Cluster) {
	if t.stderr == nil {
		return
	}
	t.Warn(t.stderr, cli.NoEffectRule{
		When:  t.login == loginOperations && !c.Operations.Enabled,
		Flags: "login",
		Why:   "no operations credentials are configured for the cluster",
	})
	if len(t.endpoints) == 0 && t.srvDomain == "" && !t.hasEtcdctlEndpoints { // Endpoint flags could make unused settings relevant.
		i := slices.IndexFunc(file.Clusters(), func(other config.Cluster) bool { return other.Name == c.Name })
		t.WarnUnusedKeys(t.stderr, file, "etcd", fmt.Sprintf("clusters[%d]", i))
	}
}

// lookupEnv looks up an environment variable for the configuration loader. If no configuration is in use, it
// hides the ETCDCTL_* variables, because applyVariables has already copied them into the flags. --user and
// --password always override their variables, because the loader rejects a user without a password.
func (t *target) lookupEnv(name string) (string, bool) {
	switch {
	case strings.HasPrefix(name, VariablePrefix) && t.hasNoConfig(os.Environ()), name == "ETCDCTL_USER" && t.user != "":
		return "", false
	case name == cli.OverriddenByLocal && t.local:
		return "", false
	case name == "ETCDCTL_PASSWORD" && t.password != "":
		return t.password, true
	}
	return os.LookupEnv(name)
}

// cluster returns the cluster's settings with the flags applied and the endpoints resolved.
func (t *target) cluster(ctx context.Context) (config.Cluster, error) {
	c, err := t.settings(ctx)
	if err != nil {
		return c, err
	}
	if len(t.endpoints) == 0 && t.srvDomain == "" {
		t.suggestLocalFlag(ctx, c.TLS.Enabled)
	}
	c, err = cli.WithEndpoints(ctx, c)
	if err == nil && t.stderr != nil {
		t.Warn(t.stderr, t.connectionNoEffectRules(c)...)
	}
	return c, err
}

// defaultEndpointHint suggests --local and --endpoints. It does not mention that the default endpoint is
// down, because the command's own error reports that.
const defaultEndpointHint = "Trying the default endpoint, " + config.DefaultEndpoint + ". " +
	"To use the etcd on this host, add --local. For any other etcd, use --endpoints."

// suggestLocalFlag suggests --local if the command is about to wait for a default endpoint that is not responding.
func (t *target) suggestLocalFlag(ctx context.Context, encrypted bool) {
	if t.stderr == nil || t.batchCluster != nil || t.localHintChecked {
		return
	}

	t.localHintChecked = true
	file, err := t.config(ctx) // A command that needs the configuration reports the error itself.
	if err == nil && cli.LocalHint(ctx, file, encrypted) != "" {
		fmt.Fprint(t.stderr, shellComment("etcd-monitor: "+defaultEndpointHint))
	}
}

// settings returns the cluster's configuration with the flags applied. The flags have the same meaning as in etcdctl.
func (t *target) settings(ctx context.Context) (config.Cluster, error) {
	c, err := t.configuredCluster(ctx)
	if err != nil {
		return c, err
	}
	return t.withFlags(ctx, c)
}

// withFlags applies the flags to the settings of a cluster.
func (t *target) withFlags(ctx context.Context, c config.Cluster) (_ config.Cluster, err error) {
	c.TLS.CAFile = cmp.Or(t.cacert, c.TLS.CAFile)
	c.TLS.CertFile = cmp.Or(t.cert, c.TLS.CertFile)
	c.TLS.KeyFile = cmp.Or(t.key, c.TLS.KeyFile)
	c.TLS.ServerName = cmp.Or(t.serverName, c.TLS.ServerName)
	c.TLS.Enabled = c.TLS.Enabled || cmp.Or(t.cacert, t.cert, t.key, t.serverName) != "" || t.skipVerify || !t.insecure
	c.TLS.InsecureSkipVerify = c.TLS.InsecureSkipVerify || t.skipVerify

	c.QuotaBytes, c.Site.Name = cmp.Or(t.quotaBytes, c.QuotaBytes), cmp.Or(platform.Name(t.platform), c.Site.Name)
	if t.dialTimeout > 0 {
		c.DialTimeout = t.dialTimeout
	}
	if t.user != "" || t.token != "" {
		auth, err := t.auth(ctx)
		if err != nil {
			return c, err
		}
		c = c.WithAuth(auth)
	}

	switch {
	case t.srvDomain != "":
		c.DNSSRV, c.DNSSRVName, c.Endpoints, c.TargetsFile = t.srvDomain, t.srvService, nil, ""
		if !t.discoverInsecure {
			c.TLS.Enabled = true
			// As in etcdctl, a certificate is normally verified against the host name. Without a CA file,
			// however, every public CA is trusted, so forged SRV records could point to a host with a valid
			// certificate. In that case, verify it against the domain.
			if c.TLS.CAFile == "" {
				c.TLS.ServerName = cmp.Or(t.serverName, t.srvDomain)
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

// schemelessUseTLS reports whether endpoints without a scheme use TLS. As in etcdctl, the scheme of the first
// endpoint decides, if it has one.
func schemelessUseTLS(first string, secure bool) bool {
	switch scheme, _, _ := strings.Cut(strings.TrimSpace(first), "://"); strings.ToLower(scheme) {
	case "https", "unixs":
		return true
	case "http":
		return false
	}
	return secure
}

// connection returns how printed commands reach the cluster c of this command.
func (t *target) connection(c config.Cluster) config.Connection {
	c = config.WithoutAliases(c, false)

	connection := config.ConnectByFile(t.file, c, t.overridingFlags()...)
	if t.file == "" || t.local { // Avoid --local, because the printed steps may remove the local member.
		connection = config.ConnectByFlags(c)
	}
	return connection.AsMonitor(t.login == loginMonitor)
}

// localConnection returns the connection for a printed command that repeats this command's --local.
func (t *target) localConnection(c config.Cluster) config.Connection {
	connection := config.ConnectByFile(t.file, c, t.overridingFlags()...)
	return connection.NamedLocally(t.name).Local().AsMonitor(t.login == loginMonitor)
}

// overridingFlags returns the names of the flags that override the configured connection.
func (t *target) overridingFlags() (names []string) {
	for name, isGiven := range map[string]bool{
		"platform":                 t.platform != "",
		"endpoints":                len(t.endpoints) > 0 || t.srvDomain != "",
		"cacert":                   t.cacert != "",
		"cert":                     t.cert != "",
		"key":                      t.key != "",
		"tls-server-name":          t.serverName != "",
		"user":                     t.user != "",
		"insecure-skip-tls-verify": t.skipVerify,
		"dial-timeout":             t.dialTimeout > 0,
	} {
		if isGiven {
			names = append(names, name)
		}
	}
	return names
}

// auth returns the credentials from --auth-jwt-token or --user. The value of --user may include the password.
func (t *target) auth(ctx context.Context) (config.Auth, error) {
	if t.token != "" {
		return config.Auth{Token: config.Secret(t.token)}, nil
	}

	name, password, _ := strings.Cut(t.user, ":")
	password = cmp.Or(t.password, password, passwordFromVariables(name))

	if password == "" && t.canPrompt() {
		var err error
		if password, err = askPassword(ctx, name); err != nil {
			return config.Auth{}, err
		}
		t.password = password // avoid prompting again if the command connects more than once
	}

	if password == "" {
		return config.Auth{}, cli.UsageError(errors.New("--user needs a password, in --password or ETCDCTL_PASSWORD"))
	}
	return config.Auth{Username: name, Password: config.Secret(password)}, nil
}

// passwordFromVariables returns the password for a user that --user names. The commands that we print never contain
// one, so it may also be in ETCDCTL_USER, which the flag overrides.
func passwordFromVariables(name string) string {
	user, password, _ := strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if user != name {
		password = ""
	}
	return cmp.Or(os.Getenv("ETCDCTL_PASSWORD"), password)
}

// localMember returns the first member of the cluster that --local has found, or nil.
func (t *target) localMember(cluster string) *host.Member {
	if h := t.localHosts[cluster]; h != nil {
		return h.Members[0]
	}
	return nil
}

// connect returns the target cluster, which the caller must close.
func (t *target) connect(ctx context.Context) (*ops.Cluster, error) {
	settings, err := t.cluster(ctx)
	if err != nil {
		return nil, err
	}

	by := "unknown"
	if u, err := user.Current(); err == nil {
		by = u.Username
	}
	return ops.Open(ops.Options{
		Cluster: settings, By: by, Printed: t.connection(settings), TrustedMember: t.trustedMember,
		Local: t.localMember(settings.Name), FreeSpace: local.FreeSpace,
	})
}

// open connects to the target cluster and queries its members. It succeeds even if no member responds. The
// caller must close the returned cluster.
func (t *target) open(ctx context.Context) (*ops.Cluster, ops.Facts, error) {
	c, err := t.connect(ctx)
	if err != nil {
		return nil, ops.Facts{}, err
	}

	f, err := c.Observe(ctx)
	if err != nil {
		c.Close()
	}
	t.cannotConnect = f.CannotConnect()
	t.warnIfQuotaUnused(&f)
	return c, f, cli.Interrupted(ctx, err)
}
