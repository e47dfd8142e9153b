package ctl

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// VariablePrefix is the prefix of etcdctl's environment variables. There is one variable for each global flag.
const VariablePrefix = "ETCDCTL_"

// connectionFlags lists the global flags that specify which cluster to connect to, and how. Their ETCDCTL_*
// variables are not applied to the flags when an etcd-monitor configuration is in use.
var connectionFlags = []string{
	"auth-jwt-token", "cacert", "cert", "discovery-srv", "discovery-srv-name", "endpoints", "insecure-discovery",
	"insecure-skip-tls-verify", "insecure-transport", "key", "password", "user",
}

// globalFlag wraps the value of a global flag and records whether it was set. As in etcdctl, the flag can be
// repeated.
type globalFlag struct {
	kingpin.Value

	given bool
}

// Set implements kingpin.Value.
func (f *globalFlag) Set(s string) error {
	f.given = true
	return f.Value.Set(s)
}

// IsCumulative returns true so that kingpin allows the flag to be repeated.
func (*globalFlag) IsCumulative() bool { return true }

// IsBoolFlag reports whether the flag can be given without a value.
func (f *globalFlag) IsBoolFlag() bool {
	b, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

// endpointList is a list of endpoints, which etcdctl parses as CSV.
type endpointList []string

// Set implements kingpin.Value.
func (l *endpointList) Set(s string) error {
	more, err := csv.NewReader(strings.NewReader(s)).Read()
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("--endpoints: %w", err)
	}
	*l = append(*l, more...)
	return nil
}

// String implements kingpin.Value.
func (l *endpointList) String() string { return strings.Join(*l, ",") }

// addFlags declares etcd-monitor's flags and etcdctl's global flags on cmd. It returns etcdctl's flags, keyed
// by name.
func (t *target) addFlags(cmd *kingpin.CmdClause) map[string]*globalFlag {
	t.discoverInsecure, t.insecure, t.output = true, true, "simple"
	cmd.Flag("cluster", "Name of the cluster, if several are configured.").StringVar(&t.name)
	cmd.Flag("config.file", "Configuration file.").PlaceHolder("FILE").StringVar(&t.file)
	cmd.Flag("local", cli.LocalHelp).BoolVar(&t.local)
	cli.SetFlag(cmd, &t.platform, "platform", "", "Platform that runs the members, used to tailor suggested commands.",
		cli.OneOf(platform.Names()...))
	cmd.Flag("tls-server-name", "Name to expect in etcd's certificate, instead of the endpoint's host name.").PlaceHolder("NAME").StringVar(&t.serverName)

	own := len(cmd.Model().Flags)
	cmd.Flag("endpoints", "Comma-separated list of endpoints. "+
		"Default: the configured endpoints, or localhost:2379.").PlaceHolder("LIST").SetValue((*endpointList)(&t.endpoints))
	cmd.Flag("cacert", "File containing the CA certificates used to verify etcd.").PlaceHolder("FILE").StringVar(&t.cacert)
	cmd.Flag("cert", "File containing the client certificate.").PlaceHolder("FILE").StringVar(&t.cert)
	cmd.Flag("key", "File containing the client certificate's private key.").PlaceHolder("FILE").StringVar(&t.key)
	cmd.Flag("user", "User to log in as: name, or name:password.").PlaceHolder("NAME").StringVar(&t.user)
	cmd.Flag("password", "Password for --user. Prefer ETCDCTL_PASSWORD: "+
		"other users of this host can see the flag in the process list.").PlaceHolder("TEXT").StringVar(&t.password)
	cmd.Flag("insecure-skip-tls-verify", "Do not verify etcd's certificate.").BoolVar(&t.skipVerify)
	cmd.Flag("dial-timeout", "Timeout for establishing a connection.").DurationVar(&t.dialTimeout)
	cmd.Flag("command-timeout", "Timeout for cas and snapshot save. "+
		"Other commands ignore it and print a warning.").DurationVar(&t.commandTimeout)
	cmd.Flag("write-out", "Output format: simple or json. Some commands also support other etcdctl formats; "+
		"the rest print a warning and fall back to simple.").
		Short('w').PlaceHolder("simple").EnumVar(&t.output, "simple", "json", "table", "fields", "protobuf")

	cmd.Flag("insecure-transport", "").Hidden().BoolVar(&t.insecure)
	cmd.Flag("auth-jwt-token", "").Hidden().StringVar(&t.token)
	cmd.Flag("discovery-srv", "").Hidden().Short('d').StringVar(&t.srvDomain)
	cmd.Flag("discovery-srv-name", "").Hidden().StringVar(&t.srvService)
	cmd.Flag("insecure-discovery", "").Hidden().BoolVar(&t.discoverInsecure)
	cmd.Flag("hex", "").Hidden().BoolVar(&t.hex)
	cmd.Flag("debug", "").Hidden().Bool() // The built-in commands ignore this flag and the following ones.
	for _, name := range []string{"keepalive-time", "keepalive-timeout", "max-recv-bytes", "max-request-bytes"} {
		cmd.Flag(name, "").Hidden().String()
	}

	global := map[string]*globalFlag{}
	for _, f := range cmd.Model().Flags[own:] {
		global[f.Name] = &globalFlag{Value: f.Value}
		cmd.GetFlag(f.Name).SetValue(global[f.Name])
	}
	return global
}

// overriddenFlags maps a command-line flag to the other flags whose environment variables it overrides, in addition
// to its own variable. etcdctl itself rejects some of these combinations and prefers the variable in others.
var overriddenFlags = map[string][]string{
	"endpoints": {"discovery-srv", "discovery-srv-name"}, "discovery-srv": {"endpoints"},
	"user": {"auth-jwt-token"}, "auth-jwt-token": {"user", "password"},
}

// variableForFlag returns the name of the ETCDCTL_* environment variable for a global flag.
func variableForFlag(flag string) string {
	return VariablePrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// applyVariables fills in the global flags that are not on the command line from their ETCDCTL_* variables.
// Like etcdctl, it ignores an invalid number or duration.
func (t *target) applyVariables(global map[string]*globalFlag, stderr io.Writer) error {
	replaced := []string{"password"} // target.auth reads ETCDCTL_PASSWORD itself, for any user given without a password
	if !t.hasNoConfig(os.Environ()) {
		replaced = append(replaced, connectionFlags...)
	}
	for name, f := range global {
		if f.given {
			replaced = append(append(replaced, name), overriddenFlags[name]...)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(global)) {
		text := os.Getenv(variableForFlag(name))
		if text == "" || slices.Contains(replaced, name) {
			continue
		}

		err := global[name].Set(text)
		if err != nil && name == "write-out" {
			return fmt.Errorf("%s: %w", variableForFlag(name), err)
		}
		if err != nil {
			_, _ = fmt.Fprintf(stderr, "etcd-monitor: %s is ignored: %s\n", variableForFlag(name), err)
		}
	}
	return nil
}

// globalFlags returns all flags that may precede a command.
var globalFlags = sync.OnceValue(func() []*kingpin.FlagModel { return new(target).declareFlags().Model().Flags })

// parseLeadingFlag parses the flag at the start of args. It returns the flag's name and value and the number of
// arguments it occupies, which is 0 if args does not start with a flag. An undeclared flag has a value only
// in the form --name=value.
func parseLeadingFlag(args []string) (name, value string, length int) {
	if len(args) == 0 || !strings.HasPrefix(args[0], "-") || args[0] == "-" || args[0] == "--" {
		return "", "", 0
	}
	name, value, given := strings.Cut(strings.TrimPrefix(args[0], "--"), "=")
	for _, f := range globalFlags() {
		if text, isShort := strings.CutPrefix(name, "-"+string(f.Short)); isShort {
			name, value, given = f.Name, cmp.Or(value, text), given || text != ""
		}
		if name == f.Name && !given && !f.IsBoolFlag() && len(args) > 1 {
			return name, args[1], 2
		}
	}
	return name, value, 1
}

// splitFlags splits args into the leading flags and the remaining arguments.
func splitFlags(args []string) (flags, words []string) {
	i := 0
	for _, _, length := parseLeadingFlag(args); length > 0; _, _, length = parseLeadingFlag(args[i:]) {
		i += length
	}
	return args[:i:i], args[i:]
}

// flagValues returns the values of the flags in an etcdctl command line, by name.
func flagValues(args []string) map[string][]string {
	values := map[string][]string{}
	for len(args) > 0 && args[0] != "--" {
		name, value, length := parseLeadingFlag(args)
		if length > 0 {
			values[name] = append(values[name], value)
		}
		args = args[max(length, 1):]
	}
	return values
}

// flagsOverridingEnv returns the names of the flags whose environment variables must be ignored for an etcdctl command
// line: the flags in args, and the flags that they override.
func flagsOverridingEnv(args []string) (names []string) {
	for name, values := range flagValues(args) {
		names = append(append(names, name), overriddenFlags[name]...)
		if name == "user" && strings.Contains(strings.Join(values, ""), ":") {
			names = append(names, "password")
		}
	}
	return names
}
