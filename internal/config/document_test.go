package config

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// TestDocumentMatchesKeyTable compares docs/configuration.md with the table.
func TestDocumentMatchesKeyTable(t *testing.T) {
	got := configurationDocument()
	golden.Check(t, "../../docs/configuration.md", got)

	for _, k := range keys {
		if k.hasOwnRow() && !strings.Contains(got, "`"+k.path+"`") {
			t.Errorf("%s is not documented", k.path)
		}
	}
}

const configurationPreface = `# Configuration

You can configure a single cluster with flags alone. To monitor several clusters, or to set a key that has no flag, write a configuration file. A minimal file specifies one etcd endpoint:

` + "```yaml" + `
etcd:
  endpoints: [http://127.0.0.1:2379]
` + "```" + `

On a server, save it as ` + "`/etc/etcd-monitor/etcd-monitor.yml`" + `. etcd-monitor does not look for the file automatically, so pass its path with ` + "`--config.file`" + `:

` + "```text" + `
etcd-monitor serve --config.file=/etc/etcd-monitor/etcd-monitor.yml
` + "```" + `

[config.example.yaml](../config.example.yaml) is a complete example with every key. Check a file before you use it:

` + "```sh" + `
etcd-monitor check config config.example.yaml            # lists all problems and exits with 1 if there are any
etcd-monitor check config config.example.yaml --print    # shows every value and its source
` + "```" + `

The tables on this page list every key, with its flag if it has one. They are generated from ` + "`internal/config/keys_*.go`" + `. ` + "`etcd-monitor serve --help`" + ` lists all flags, including those that have no key, such as ` + "`--web.listen-address`" + `, ` + "`--web.config.file`" + ` and the flags that enable or disable [collectors](metrics.md#collectors).

## Precedence

Flags override environment variables, which override the file, which overrides the defaults.

* Every flag in the tables below has a matching environment variable: ` + "`--log.level`" + ` becomes ` + "`ETCD_MONITOR_LOG_LEVEL`" + `. Empty variables are ignored. A value enclosed in literal quotes is an error. Note that ` + "`docker --env-file`" + ` does not strip quotes.
* To turn off a boolean flag, prefix its name with ` + "`--no-`" + `, as in ` + "`--no-collector.probes`" + `.
* If the file has neither an ` + "`etcd`" + ` nor a ` + "`clusters`" + ` section, etcd-monitor also reads etcdctl's variables ` + "`ETCDCTL_ENDPOINTS`" + `, ` + "`_CACERT`" + `, ` + "`_CERT`" + `, ` + "`_KEY`" + `, ` + "`_USER`" + ` and ` + "`_PASSWORD`" + `. They apply only to settings that are not given in any other way.
* Flags for a single cluster cannot be combined with ` + "`clusters`" + `. Threshold flags are the exception: they apply to all clusters.

## Value syntax

* **Durations** are written as ` + "`500ms`" + `, ` + "`30s`" + `, ` + "`5m`" + `, ` + "`26h`" + `, ` + "`90d`" + ` or ` + "`1h30m`" + `, sizes as ` + "`8589934592`" + ` or ` + "`8GiB`" + `, and fractions as ` + "`0.05`" + `.
* **Strings** that look like numbers or booleans must be quoted.
* **File names** are relative to the directory of the configuration file. The files are read again when they are used, so certificates, CAs and passwords can be renewed without a reload. They must be regular files, and a read that blocks for 5 seconds is treated as a failure. Only the configuration file itself may be a pipe, in which case it cannot be reloaded.
* **Secrets** are [masked](security.md#secrets). Prefer the keys that read the secret from a file, such as ` + "`password_file`" + `.

## Errors and warnings

Validation is strict: unknown keys, duplicate keys and values of the wrong type are errors. All errors are reported at once, as ` + "`file:line:column: key: message`" + `, and an invalid file is not used at all. Anchors, aliases and multiple documents are not supported, and the maximum size is 1 MiB.

` + "`check config`" + ` accepts the same flags and variables as ` + "`serve`" + `. It does not create files, open ports or make connections. If it accepts a configuration, the exporter will start with that configuration unless the listen address is unavailable. The check is stricter than the exporter: it rejects values that can never work but do not affect monitoring, such as a CORS origin that no browser would send. The exporter only logs a warning.

Warnings point out valid but suspicious settings, such as world-readable secrets or keys that have no effect. They appear in the log and in the output of ` + "`check config`" + `. The following settings have no effect and produce a warning that explains why:

* a flag that the command does not use
* a key whose feature is off, or that another key replaces
* an ` + "`ETCD_MONITOR_`" + ` variable that no command recognises

Such a warning changes neither the command's output nor its exit code. Commands other than ` + "`serve`" + ` print it to standard error, and only for the sections of the file that they use. There is no warning about:

* keys and variables that are meant for another command
* keys that are set to their default
* the keys for TLS, a notification channel, PostgreSQL or remedies, if the file turns that feature off with ` + "`enabled: false`" + `

## Reloading

To reload the configuration file, send the exporter SIGHUP or [` + "`POST /-/reload`" + `](security.md#roles-and-permissions). With ` + "`--config.poll-interval=10s`" + `, the exporter reloads the file automatically when it changes. Clusters keep their connections, history and counters. Keys marked *Requires a restart* are not reloaded; the log lists the ones that have changed.

If the new file is invalid, the old configuration stays in use, the request returns status 500 with the reason, and ` + "`etcd_monitor_config_last_reload_successful`" + ` becomes 0.

`

// chapters are the parts of the document, by the path that its keys begin with.
var chapters = []struct{ title, prefix, text string }{
	{"One cluster", "etcd", "Without a configuration file, this cluster is configured by flags and environment variables."},
	{"Several clusters", "clusters", "To monitor several clusters, list them under `clusters` and omit `etcd`. Each entry has the same keys as `etcd`, but `name` and the endpoints have no default:\n\n" +
		"```yaml\nclusters:\n  - name: east\n    endpoints: [https://etcd-1.east.example.com:2379]\n    labels: {env: prod}\n    tls: {ca_file: east/ca.pem, cert_file: east/client.pem, key_file: east/client-key.pem}\n" +
		"    thresholds: {max_latency_ms: 50}\n  - name: west\n    dns_srv: west.example.com\n  - name: lab\n    file: lab-targets.yml\n```\n\n" +
		"A target file (`file`) is checked for changes every 2 seconds, and the SRV records (`dns_srv`) every 30 seconds. In a target file, a `null` value is treated as absent. Connections to unchanged endpoints are kept. If a lookup fails, the last good list stays in use, and `etcd_monitor_cluster_discovery_success` becomes 0. " +
		"SRV records without TLS are used only if there are no others and TLS is not configured. The members' certificates must be valid for the host names in the records. This differs from etcdctl, which expects them to be valid for the domain. If your certificates were issued with etcdctl in mind, set `tls.server_name` to the domain.\n\n" +
		"A cluster's `labels` are added to all of its metrics only if they are listed in `prometheus.keep_labels`. To use any other label in a query, join it from `etcd_monitor_cluster_info`: `etcd_monitor_cluster_has_quorum * on (cluster) group_left (env) etcd_monitor_cluster_info`."},
	{"HTTP", "api", ""},
	{"Monitoring", "monitoring", ""},
	{"Logging", "logging", ""},
	{"Prometheus", "prometheus", ""},
	{"Alerts", "alert", ""},
	{"Benchmarks", "benchmark", ""},
	{"Maintenance", "maintenance", "See [operations](operations.md)."},
	{"Storage", "storage", ""},
	{"Remediation", "remediation", "See [remedies](remedies.md)."},
	{"Backups", "backup", "See [Backups](backups.md) for how to create them and what is monitored."},
	{"Features", "features", ""},
	{"Other keys", "default_cluster", ""},
}

func configurationDocument() string {
	var b strings.Builder
	b.WriteString(configurationPreface)
	for _, c := range chapters {
		fmt.Fprintf(&b, "## %s\n\n", c.title)
		if c.text != "" {
			b.WriteString(c.text + "\n\n")
		}
		if c.prefix == "clusters" {
			continue
		}
		b.WriteString("| Key | Type | Default | Flag | Description |\n|---|---|---|---|---|\n")
		for _, k := range keys {
			if strings.HasPrefix(k.path, c.prefix) && k.hasOwnRow() {
				fmt.Fprintf(&b, "| %s |\n", strings.Join(k.document(), " | "))
			}
		}
		b.WriteString("\n")
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// hasOwnRow reports whether the key has a row of its own. Keys that exist in
// several places are documented once.
func (k *key) hasOwnRow() bool {
	return !strings.HasPrefix(k.path, "clusters[].") && !strings.HasPrefix(k.path, "etcd.thresholds.")
}

// documentedTypes gives some kinds their usual YAML names.
var documentedTypes = map[string]string{
	"text": "string", "whole number": "integer", "list of texts": "list of strings", "mapping of texts": "mapping of strings",
}

// document is a row of the document.
func (k *key) document() []string {
	def := k.derivedDefault
	if k.def != "" {
		def = k.def
		if v, err := k.kind.parse(k.def); err == nil {
			def = formatValue(v)
		}
		def = "`" + def + "`"
	}
	flag := ""
	if k.flag != "" {
		flag = "`--" + k.flag + "`"
	}
	doc := k.doc
	switch {
	case k.kind == kindSection || k.kind == kindSectionList:
		def = ""
	case k.needsRestart:
		doc += " *Requires a restart.*"
	}
	row := []string{"`" + k.path + "`", cmp.Or(documentedTypes[k.kind.name], k.kind.name), def, flag, doc}
	for i := range row {
		row[i] = strings.ReplaceAll(row[i], "|", `\|`)
	}
	return row
}

// Each key belongs to one chapter.
func TestEveryKeyIsInOneDocChapter(t *testing.T) {
	for _, k := range keys {
		n := 0
		for _, c := range chapters {
			if strings.HasPrefix(k.path, c.prefix) {
				n++
			}
		}
		if n != 1 {
			t.Errorf("%s is in %d chapters", k.path, n)
		}
	}
}
