package main

import (
	"slices"
	"strings"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
)

// usageTemplate is the output of --help. For a command it shows an example, the
// subcommands and the flags by group, with the command's own flags first. For the program
// it shows all commands and the flags of the default command, which most people are
// looking for.
const usageTemplate = `{{define "arguments" -}}
{{if .FlagSummary}} {{.FlagSummary}}{{end -}}
{{range .Args}} {{if .Required}}<{{.Name}}>{{else}}[<{{.Name}}>]{{end}}{{if .Value|IsCumulative}}...{{end}}{{end -}}
{{end -}}

{{define "groups"}}{{range .}}
{{.Title}}:
{{.Flags|FlagsToTwoColumns|FormatTwoColumns}}{{end}}{{end -}}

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
{{.Help|Wrap 6}}{{with .Flags|FlagsToTwoColumns}}
{{FormatTwoColumnsWithIndent . 6 2}}{{end}}
{{end}}{{end}}{{end -}}
{{template "groups" Groups .Flags $.Context.Flags}}
{{- else -}}
usage: etcd-monitor [<command>] [<flags>]

{{.App.Help|Wrap 0}}
Example:
  {{Example ""}}

Commands ("etcd-monitor <command> --help" shows the details):
{{range .App.FlattenedCommands}}{{if not .Hidden}}  {{.FullCommand}}
{{.Help|Wrap 6}}{{end}}{{end}}
{{- range .App.Commands}}{{if .Default}}
The flags of {{.FullCommand}}, the default command, by group:
{{template "groups" Groups .Flags .Flags}}{{end}}{{end}}
{{- template "groups" Groups .Context.Flags .Context.Flags}}
Shell completion (put the line into ~/.bashrc or ~/.zshrc):
  eval "$(etcd-monitor --completion-script-bash)"
  eval "$(etcd-monitor --completion-script-zsh)"
{{end -}}
`

var usageFuncs = template.FuncMap{
	"Groups":  groupFlags,
	"Example": func(command string) string { return examples[command] },
}

// examples has a command line for the help of each command; "" is the program itself.
var examples = map[string]string{
	"":                   "etcd-monitor --endpoints=https://10.0.0.1:2379 --cacert=ca.pem --cert=client.pem --key=client-key.pem",
	"serve":              "etcd-monitor serve --config.file=monitor.yml --web.listen-address=:8080",
	"token":              "etcd-monitor token ci --group=deployers --file=tokens",
	"check":              "etcd-monitor check config monitor.yml",
	"check config":       "etcd-monitor check config monitor.yml --print",
	"check rules":        "etcd-monitor check rules etcd-monitor.rules.yml",
	"check alertmanager": "etcd-monitor check alertmanager /etc/alertmanager/alertmanager.yml",
	"benchmark":          "etcd-monitor benchmark mixed --endpoints=localhost:2379 --duration=30s",
	"benchmark write":    "etcd-monitor benchmark write --endpoints=localhost:2379 --rate=1000 --duration=30s",
	"benchmark read":     "etcd-monitor benchmark read --endpoints=localhost:2379 --ops=100000 --serializable",
	"benchmark mixed":    "etcd-monitor benchmark mixed --endpoints=localhost:2379 --read-ratio=0.9 --slo-p99-ms=50",
	"benchmark range":    "etcd-monitor benchmark range --endpoints=localhost:2379 --range-size=500",
	"benchmark delete":   "etcd-monitor benchmark delete --endpoints=localhost:2379 --ops=10000",
	"benchmark txn":      "etcd-monitor benchmark txn --endpoints=localhost:2379 --txn-ops=8",
	"benchmark cas":      "etcd-monitor benchmark cas --endpoints=localhost:2379 --key-space=10",
	"benchmark lease":    "etcd-monitor benchmark lease --endpoints=localhost:2379 --duration=10s",
	"benchmark watch":    "etcd-monitor benchmark watch --endpoints=localhost:2379 --watchers=50",
	"benchmark run":      "etcd-monitor benchmark run --config.file=monitor.yml --output=result.json",
	"benchmark compare":  "etcd-monitor benchmark compare before.json after.json --allowed=0.1",

	"render":                "etcd-monitor render rules",
	"render rules":          "etcd-monitor render rules > etcd-monitor.rules.yml",
	"render prometheusrule": "etcd-monitor render prometheusrule --namespace=monitoring --label=release=kube-prometheus | kubectl apply -f -",
	"render dashboards":     "etcd-monitor render dashboards --out=dashboards",
	"render alertmanager":   "etcd-monitor render alertmanager --config.file=monitor.yml --out=/etc/alertmanager",
	"render templates":      "etcd-monitor render templates > etcd.tmpl",
	"render runbook":        "etcd-monitor render runbook EtcdQuorumLost",
	"diagnose":              "etcd-monitor diagnose --endpoints=localhost:2379",
	"top":                   "etcd-monitor top --endpoints=localhost:2379",
	"remedies reset":        "etcd-monitor remedies reset --config.file=monitor.yml --cluster=east",
	"remedies test":         "etcd-monitor remedies test --config.file=monitor.yml --from=7d",
	"export":                "etcd-monitor export --storage.path=history.db > history.jsonl",
	"import":                "etcd-monitor import --config.file=monitor.yml history.jsonl",

	"ctl defrag":           "etcd-monitor ctl defrag --config.file=monitor.yml --cluster=east --dry-run",
	"ctl compaction":       "etcd-monitor ctl compaction --keep=5m",
	"ctl member add":       "etcd-monitor ctl member add m4 --peer-urls=https://10.0.0.4:2380 --promote",
	"ctl snapshot save":    "etcd-monitor ctl snapshot save /backups --keep=7",
	"ctl snapshot check":   "etcd-monitor ctl snapshot check /backups/east.db",
	"ctl snapshot status":  "etcd-monitor ctl snapshot status /backups/east.db -w table",
	"ctl snapshot restore": "etcd-monitor ctl snapshot restore /backups/east.db",
	"ctl census":           "etcd-monitor ctl census /backups/east.db",
	"ctl cas":              "etcd-monitor ctl cas /config/mode blue green",
	"ctl batch":            "etcd-monitor ctl batch commands.txt --continue-on-error",
}

// flagGroup is a part of the flags in a help text.
type flagGroup struct {
	Title string
	Flags []*kingpin.FlagModel
}

// The groups for flags that match none of flagGroups: those of the command itself, and
// those of the command above it.
const (
	ownFlags       = "Flags"
	inheritedFlags = "Flags of all subcommands"
)

// flagGroups are the groups of flags in the order of the help text. A flag belongs to the
// group with the longest matching prefix of its configuration key. A flag without a key
// belongs to the group with its name, or with a prefix of it that ends in "-" or ".".
var flagGroups = []struct {
	title       string
	keys, names []string
}{
	{title: ownFlags},
	{title: inheritedFlags},
	{"Objectives and limits", nil, []string{"slo-", "max-error-rate", "fuse-"}},
	{"Search for the highest rate", nil, []string{"find-"}},
	{"Pushgateway", nil, []string{"pushgateway.", "push-"}},
	{"Configuration", nil, []string{"config."}},
	{"Cluster", []string{"etcd."}, []string{"cluster", "endpoints", "user", "password", "dial-timeout", "command-timeout"}},
	{"TLS to etcd", []string{"etcd.tls."}, []string{"cacert", "cert", "key", "insecure-skip-tls-verify"}},
	{"Web server", []string{"api."}, []string{"web."}},
	{"Logging", []string{"logging."}, nil},
	{"Monitoring", []string{"monitoring."}, nil},
	{"Collectors", nil, []string{"collector."}},
	{"Alerting thresholds", []string{"monitoring.thresholds."}, nil},
	{"Configured benchmarks", []string{"benchmark."}, []string{"run-benchmark"}},
	{"Global flags", nil, []string{"help", "version"}},
}

// groupFlags sorts all flags that a command accepts into groups and leaves out empty groups.
// own are the flags that are not inherited from the command above.
func groupFlags(own, all []*kingpin.FlagModel) []flagGroup {
	byTitle := map[string][]*kingpin.FlagModel{}
	for _, f := range all {
		if f.Hidden {
			continue
		}
		title := titleOf(f)
		if title == "" {
			title = inheritedFlags
			if slices.ContainsFunc(own, func(o *kingpin.FlagModel) bool { return o.Name == f.Name }) {
				title = ownFlags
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

// titleOf is the group of a flag, "" if it matches none.
func titleOf(f *kingpin.FlagModel) string {
	key, isKey := f.Value.(*keyFlag)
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
