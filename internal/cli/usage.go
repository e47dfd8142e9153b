package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// usageTemplate is the template for --help. For a command, it shows an example, the subcommands and the
// grouped flags, with the command's own flags first. At the top level, it shows the overview.
const usageTemplate = `{{define "arguments" -}}
{{if .FlagSummary}} {{.FlagSummary}}{{end -}}
{{range .Args}} {{if .Required}}<{{.Name}}>{{else}}[<{{.Name}}>]{{end}}{{if .Value|IsCumulative}}...{{end}}{{end -}}
{{end -}}

{{define "groups"}}{{range .}}
{{.Title}}:
{{.Flags|WithDefaults|FlagsToTwoColumns|FormatTwoColumns}}{{end}}{{end -}}

{{with .Context.SelectedCommand -}}
usage: etcd-monitor {{.FullCommand}}{{template "arguments" .}}{{if .Commands}} <command>{{end}}

{{.Help|Wrap 0}}
{{- with .FullCommand|Example}}
Example:
  {{.}}
{{end}}
{{- if .Args}}
Arguments:
{{.Args|ArgsToTwoColumns|FormatTwoColumns}}{{end}}
{{- if .Commands}}
Commands:
{{range .FlattenedCommands}}{{if not .Hidden}}  {{.FullCommand}}{{template "arguments" .}}
{{.Help|Wrap 6}}{{with .Flags|WithDefaults|FlagsToTwoColumns}}
{{FormatTwoColumnsWithIndent . 6 2}}{{end}}
{{end}}{{end}}{{end -}}
{{template "groups" Groups .Flags $.Context.Flags}}
{{- else -}}
usage: etcd-monitor [<command>] [<flags>]

{{.App.Help|Wrap 0}}
Example:
  {{Example ""}}
{{Overview}}{{end -}}
`

// flagGroup is a titled section of flags in the help text.
type flagGroup struct {
	Title string
	Flags []*kingpin.FlagModel
}

// Titles of the fallback groups for flags that match no entry in flagGroups: one for the command's own flags,
// and one for flags inherited from its parent.
const (
	ownFlagsTitle       = "Flags"
	inheritedFlagsTitle = "Flags for all subcommands"
)

// flagGroups lists the flag groups in the order in which the help shows them. A flag with a configuration key
// belongs to the group with the longest matching prefix in keys. Any other flag is matched against names,
// either exactly or by a prefix that ends in "-" or ".".
var flagGroups = []struct {
	title       string
	keys, names []string
}{
	{title: ownFlagsTitle},
	{title: inheritedFlagsTitle},
	{title: "Objectives and limits", names: []string{"slo-", "max-error-rate", "fuse-"}},
	{title: "Search for the highest rate", names: []string{"find-"}},
	{title: "Pushgateway", names: []string{"pushgateway.", "push-"}},
	{title: "Configuration", names: []string{"config."}},
	{title: "Cluster", keys: []string{"etcd."}, names: []string{"cluster", "endpoints", "user", "password", "dial-timeout", "command-timeout"}},
	{title: "TLS to etcd", keys: []string{"etcd.tls."}, names: []string{"cacert", "cert", "key", "insecure-skip-tls-verify"}},
	{title: "Web server", keys: []string{"api."}, names: []string{"web."}},
	{title: "Logging", keys: []string{"logging."}},
	{title: "Monitoring", keys: []string{"monitoring."}},
	{title: "Collectors", names: []string{"collector."}},
	{title: "Alerting thresholds", keys: []string{"monitoring.thresholds."}},
	{title: "Your Prometheus", keys: []string{"prometheus."}},
	{title: "Limits for the native rules", keys: []string{"prometheus.native_limits."}},
	{title: "Configured benchmarks", keys: []string{"benchmark."}, names: []string{"run-benchmark"}},
	{title: "Global flags", names: []string{"help", "version"}},
}

// groupFlags sorts all the flags that a command accepts into groups, omitting empty groups. own lists the
// flags that are not inherited from the parent command.
func groupFlags(own, all []*kingpin.FlagModel) []flagGroup {
	byTitle := map[string][]*kingpin.FlagModel{}
	for _, f := range all {
		if f.Hidden {
			continue
		}
		title := groupTitle(f)
		if title == "" {
			title = inheritedFlagsTitle
			if slices.ContainsFunc(own, func(o *kingpin.FlagModel) bool { return o.Name == f.Name }) {
				title = ownFlagsTitle
			}
		}
		byTitle[title] = append(byTitle[title], f)
	}

	var groups []flagGroup
	for _, g := range flagGroups {
		if members := byTitle[g.title]; len(members) > 0 {
			groups = append(groups, flagGroup{g.title, members})
		}
	}
	return groups
}

// groupTitle returns the title of the group that f belongs to, or "" if no group matches.
func groupTitle(f *kingpin.FlagModel) string {
	key, isKey := f.Value.(*KeyFlag)
	title, longest := "", 0
	for _, g := range flagGroups {
		name, prefixes := f.Name, g.names
		if isKey {
			name, prefixes = key.Key, g.keys
		}
		for _, p := range prefixes {
			whole := !strings.HasSuffix(p, ".") && !strings.HasSuffix(p, "-")
			if strings.HasPrefix(name, p) && (!whole || name == p) && len(p) > longest {
				title, longest = g.title, len(p)
			}
		}
	}
	return title
}

// withDefaults returns copies of the flags with each boolean flag's default appended to its help. Kingpin
// does not show these defaults, so a disabled collector would look the same as an enabled one.
func withDefaults(flags []*kingpin.FlagModel) []*kingpin.FlagModel {
	shown := make([]*kingpin.FlagModel, len(flags))
	for i, f := range flags {
		shown[i] = new(*f)
		if f.IsBoolFlag() && f.Name != "help" && f.Name != "version" && !strings.Contains(f.Help, "Default: ") {
			shown[i].Help += " Default: " + boolFlagDefault(f) + "."
		}
	}
	return shown
}

func boolFlagDefault(f *kingpin.FlagModel) string {
	text := cmp.Or(strings.Join(f.Default, ""), "false")
	if key, isKey := f.Value.(*KeyFlag); isKey {
		text = cmp.Or(key.DerivedDefault, text)
	}
	return strings.NewReplacer("true", "on", "false", "off").Replace(text)
}
