package config

import (
	"slices"
	"strings"
	"time"
)

// need is what a key needs to have an effect. It returns what is lacking, in words that follow
// "has no effect: ", or "" if nothing is. path is that of the key that was given, so the need of a
// section is asked for each of its keys.
type need func(d *document, path string) (lack string)

// ignore warns about input that has no effect.
func (d *document) ignore(o Origin, path, format string, args ...any) {
	d.warn(o, path, format, args...)
	d.ignored = append(d.ignored, d.warnings[len(d.warnings)-1])
}

// Ignored returns those warnings of [Load] that are about input without an effect.
func (f *File) Ignored() []Warning { return slices.Clone(f.c.doc.ignored) }

// neverWorked warns about a value that cannot work. It is no error, because released versions start with it.
func (d *document) neverWorked(o Origin, path, format string, args ...any) {
	d.ignore(o, path, format, args...)
	d.unusable = append(d.unusable, Problem(d.ignored[len(d.ignored)-1]))
}

// Unusable returns those warnings of [Load] that are about values which cannot work, whatever else is set.
func (f *File) Unusable() Problems { return slices.Clone(f.c.doc.unusable) }

// warnOfUnmetNeeds warns about each key below n whose need is not met, or that of a section around it.
func (d *document) warnOfUnmetNeeds(n *node, path string, needs []need) {
	if n.key != nil && n.key.needs != nil {
		needs = append(slices.Clip(needs), n.key.needs)
	}
	if n.leaf() {
		if !d.customized(n.key, path) {
			return
		}
		if lack := every(needs...)(d, path); lack != "" {
			d.ignore(d.settings[path].origin, path, "has no effect: %s", lack)
		}
		return
	}

	sections := []string{path}
	if n.repeated() {
		sections = d.elements(path)
	}
	for _, section := range sections {
		for _, name := range n.order {
			d.warnOfUnmetNeeds(n.children[name], join(section, name), needs)
		}
	}
}

// customized reports whether the user expects something of a key. A file that spells out a default,
// as the example does for all keys, asks for nothing.
func (d *document) customized(k *key, path string) bool {
	s := d.settings[path]
	switch {
	case !d.given(path), s.value == "", s.value == Secret(""):
		return false
	case s.origin.Source == CommandLine, k.def == "":
		return true
	}

	def, err := k.kind.parse(k.def)
	return err != nil || show(def) != show(s.value)
}

// every needs all of them, and names the first that is lacking.
func every(needs ...need) need {
	return func(d *document, path string) string {
		for _, n := range needs {
			if lack := n(d, path); lack != "" {
				return lack
			}
		}
		return ""
	}
}

// siblingPath returns the path of a key that a need names. A name without a dot is in the same section as path.
func siblingPath(path, name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return strings.TrimSuffix(path, lastSegment(path)) + name
}

// on needs a switch to be on.
func on(name string) need {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); key != path && !get[bool](d, key) {
			return key + " is false"
		}
		return ""
	}
}

// off needs a switch to be off.
func off(name string) need {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); get[bool](d, key) {
			return key + " is true"
		}
		return ""
	}
}

// decided is met also if the file spells out the switch, whatever its value. It is for sections
// that people fill in before they turn them on.
func decided(name string, n need) need {
	return func(d *document, path string) string {
		if d.settings[siblingPath(path, name)].origin.Source == InFile {
			return ""
		}
		return n(d, path)
	}
}

// with needs one of the keys to be set.
func with(names ...string) need {
	return func(d *document, path string) string {
		keys := mapped(names, func(name string) string { return siblingPath(path, name) })
		if slices.Contains(keys, path) || slices.ContainsFunc(keys, d.hasValue) {
			return ""
		}
		return "it needs " + strings.Join(keys, " or ")
	}
}

// without needs a key that would replace this one not to be set.
func without(name string) need {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if length, _ := d.settings[key].value.(time.Duration); length > 0 || d.hasValue(key) {
			return key + " overrides it"
		}
		return ""
	}
}

// among needs a key to have one of the values.
func among(name string, values ...string) need {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if value := get[string](d, key); !slices.Contains(values, value) {
			return key + " is " + value + ", not " + strings.Join(values, " or ")
		}
		return ""
	}
}

// unlessScheme needs the URL in a key not to have that scheme.
func unlessScheme(name, scheme string) need {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); strings.HasPrefix(strings.ToLower(get[string](d, key)), scheme+"://") {
			return key + " is " + scheme
		}
		return ""
	}
}

// notAbove needs an interval not to be longer than another one, as only the shorter one counts.
func notAbove(name string) need {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if other := get[time.Duration](d, key); other > 0 && other < get[time.Duration](d, path) {
			return key + " is shorter and takes precedence"
		}
		return ""
	}
}

// collecting needs a collector of serve. Other commands do not know which ones serve has.
func collecting(name string) need {
	return func(d *document, _ string) string {
		if is, listed := d.collectors[name]; listed && !is {
			return "it needs --collector." + name
		}
		return ""
	}
}

// encrypted needs a connection of the cluster that uses TLS. The key is in a section of the cluster.
func encrypted(d *document, path string) string {
	section := strings.TrimSuffix(path, "."+lastSegment(path))
	cluster := strings.TrimSuffix(section, lastSegment(section))
	endpoints, metrics := get[[]string](d, cluster+"endpoints"), get[[]string](d, cluster+"metrics_urls")
	if d.settings[path].value == false || len(endpoints) == 0 || slices.ContainsFunc(slices.Concat(endpoints, metrics), secure) {
		return ""
	}
	return "all endpoints are http"
}

// origins needs an origin to allow, if the switch of CORS is on.
func origins(d *document, path string) string {
	if !get[bool](d, path) {
		return ""
	}
	return with("allowed_origins")(d, path)
}

// database needs a file or PostgreSQL for the history.
func database(d *document, _ string) string {
	if d.hasValue("storage.path") || get[bool](d, "storage.enabled") {
		return ""
	}
	return "it needs storage.path or storage.enabled"
}

// lackingBackups needs a cluster that has no location for backups of its own.
func lackingBackups(d *document, _ string) string {
	paths := d.clusterPaths()
	if len(paths) == 0 || slices.ContainsFunc(paths, func(c string) bool { return !d.hasValue(c + ".backups") }) {
		return ""
	}
	return "every cluster overrides it with its backups key"
}

// someBackups needs a cluster with a location for backups.
func someBackups(d *document, _ string) string {
	if len(d.clusters) == 0 || slices.ContainsFunc(d.clusters, func(c Cluster) bool { return c.Backups.Place != "" }) {
		return ""
	}
	return "no cluster has a backup location"
}

// storedAsObjects needs backups in an object store. Without any location, the section can only be
// meant for the addresses that ctl is given.
func storedAsObjects(d *document, _ string) string {
	onDisk := false
	for _, c := range d.clusters {
		if IsObjectAddress(c.Backups.Place) {
			return ""
		}
		onDisk = onDisk || c.Backups.Place != ""
	}

	if !onDisk {
		return ""
	}
	return "the backups are in a directory, so this setting applies only when ctl is given an address like s3://bucket/prefix"
}

// acting applies a need to the mode of a policy that may change a cluster.
func acting(n need) need {
	return func(d *document, path string) string {
		if p := (Policy{Mode: get[string](d, path)}); !p.Acts() {
			return ""
		}
		return n(d, path)
	}
}

// notDry needs remediation not to be a dry run, unless it is off altogether.
func notDry(d *document, path string) string {
	if !get[bool](d, "remediation.enabled") {
		return ""
	}
	return off("remediation.dry_run")(d, path)
}

// onlyInRules are the thresholds, by their keys, that nothing but the alerting rules compares with.
var onlyInRules = []string{"max_leader_changes_per_hour", "max_error_rate", "max_pending_proposals", "watchers", "leases", "memory_bytes"}

// withExportNeeds adds what those thresholds need: the rules get them from /metrics.
func withExportNeeds(thresholds []key) []key {
	return mapped(thresholds, func(k key) key {
		if slices.Contains(onlyInRules, k.path) {
			k.needs = every(on("features.prometheus_export"), collecting("thresholds"))
		}
		return k
	})
}

// RuleFlags lists the flags of the thresholds that only the alerting rules use.
func RuleFlags() []string {
	return mapped(onlyInRules, func(name string) string { return byPath["monitoring.thresholds."+name].flag })
}
