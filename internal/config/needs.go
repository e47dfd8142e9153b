package config

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// precondition checks a condition that must hold for a configuration key to have an effect. It returns "" if
// the condition holds, and otherwise the reason, such as "tls.enabled is false". The path argument is the key
// that the user set, so a section's precondition is evaluated once for each of its keys.
type precondition func(d *document, path string) (lack string)

// warnNoEffect records a warning about a setting that has no effect.
func (d *document) warnNoEffect(o Origin, path, format string, args ...any) {
	d.warn(o, path, format, args...)
	d.ignored = append(d.ignored, d.warnings[len(d.warnings)-1])
}

// Ignored returns the warnings from [Load] about settings that have no effect.
func (f *File) Ignored() []Warning { return slices.Clone(f.c.doc.ignored) }

// warnUnusable records a warning about a value that can never work. It is not an error, because the
// exporter can monitor its clusters without it. check config fails for it.
func (d *document) warnUnusable(o Origin, path, format string, args ...any) {
	d.warnNoEffect(o, path, format, args...)
	d.unusable = append(d.unusable, Problem(d.ignored[len(d.ignored)-1]))
}

// Unusable returns the warnings from [Load] about values that cannot work regardless of other settings.
func (f *File) Unusable() Problems { return slices.Clone(f.c.doc.unusable) }

// warnUnmetPreconditions warns about each customised key under n that has an unmet precondition, including the
// preconditions of its enclosing sections.
func (d *document) warnUnmetPreconditions(n *node, path string, needs []precondition) {
	if n.key != nil && n.key.precondition != nil {
		needs = append(slices.Clip(needs), n.key.precondition)
	}
	if n.isLeaf() {
		if !d.customized(n.key, path) {
			return
		}
		if lack := requireAll(needs...)(d, path); lack != "" {
			d.warnNoEffect(d.settings[path].origin, path, "has no effect: %s", lack)
		}
		return
	}

	sections := []string{path}
	if n.isSectionList() {
		sections = d.elementPaths(path)
	}
	for _, section := range sections {
		for _, name := range n.childNames {
			d.warnUnmetPreconditions(n.children[name], joinPath(section, name), needs)
		}
	}
}

// customized reports whether the user has set a key and expects it to have an effect. Empty values do not
// count. A value equal to the default counts only if it comes from a flag, because the example configuration
// file sets every key to its default.
func (d *document) customized(k *key, path string) bool {
	s := d.settings[path]
	switch {
	case !d.isExplicit(path), s.value == "", s.value == Secret(""):
		return false
	case s.origin.Source == CommandLine, k.def == "":
		return true
	}

	def, err := k.kind.parse(k.def)
	return err != nil || formatValue(def) != formatValue(s.value)
}

// requireAll combines preconditions and reports the first one that is not met.
func requireAll(needs ...precondition) precondition {
	return func(d *document, path string) string {
		for _, n := range needs {
			if lack := n(d, path); lack != "" {
				return lack
			}
		}
		return ""
	}
}

// siblingPath resolves a key name used in a precondition. A name without a dot is relative to the section
// that contains path.
func siblingPath(path, name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return strings.TrimSuffix(path, lastSegment(path)) + name
}

// requireTrue requires the named boolean key to be true.
func requireTrue(name string) precondition {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); key != path && !get[bool](d, key) {
			return key + " is false"
		}
		return ""
	}
}

// requireFalse requires the named boolean key to be false.
func requireFalse(name string) precondition {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); get[bool](d, key) {
			return key + " is true"
		}
		return ""
	}
}

// unlessSetInFile waives the precondition n if the file sets the named boolean key explicitly, to either value. This
// lets users fill in a section before they enable it.
func unlessSetInFile(name string, n precondition) precondition {
	return func(d *document, path string) string {
		if d.settings[siblingPath(path, name)].origin.Source == InFile {
			return ""
		}
		return n(d, path)
	}
}

// requireAnyOf requires at least one of the named keys to be set.
func requireAnyOf(names ...string) precondition {
	return func(d *document, path string) string {
		keys := lists.MapNonNil(names, func(name string) string { return siblingPath(path, name) })
		if slices.Contains(keys, path) || slices.ContainsFunc(keys, d.hasValue) {
			return ""
		}
		return "it needs " + strings.Join(keys, " or ")
	}
}

// requireUnset requires the named key to be unset, because it would override the key being checked.
func requireUnset(name string) precondition {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if length, _ := d.settings[key].value.(time.Duration); length > 0 || d.hasValue(key) {
			return key + " overrides it"
		}
		return ""
	}
}

// requireValueIn requires the named key to have one of the given values.
func requireValueIn(name string, values ...string) precondition {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if value := get[string](d, key); !slices.Contains(values, value) {
			return key + " is " + value + ", not " + strings.Join(values, " or ")
		}
		return ""
	}
}

// requireSchemeNot requires that the URL in the named key does not use the given scheme.
func requireSchemeNot(name, scheme string) precondition {
	return func(d *document, path string) string {
		if key := siblingPath(path, name); strings.HasPrefix(strings.ToLower(get[string](d, key)), scheme+"://") {
			return key + " is " + scheme
		}
		return ""
	}
}

// requireAtMost requires the duration being checked not to exceed the duration in the named key, because the
// shorter of the two takes effect.
func requireAtMost(name string) precondition {
	return func(d *document, path string) string {
		key := siblingPath(path, name)
		if other := get[time.Duration](d, key); other > 0 && other < get[time.Duration](d, path) {
			return key + " is shorter and takes precedence"
		}
		return ""
	}
}

// requireCollector requires the named collector to be enabled. The precondition is always met for commands other
// than serve, which do not have the list of enabled collectors.
func requireCollector(name string) precondition {
	return func(d *document, _ string) string {
		if is, listed := d.collectors[name]; listed && !is {
			return "it needs --collector." + name
		}
		return ""
	}
}

// requireTLSEndpoint requires at least one of the cluster's endpoints or metrics URLs to use TLS. The key at path must
// be in a subsection of the cluster.
func requireTLSEndpoint(d *document, path string) string {
	section := strings.TrimSuffix(path, "."+lastSegment(path))
	cluster := strings.TrimSuffix(section, lastSegment(section))
	endpoints, metrics := get[[]string](d, cluster+"endpoints"), get[[]string](d, cluster+"metrics_urls")
	if d.settings[path].value == false || len(endpoints) == 0 || slices.ContainsFunc(slices.Concat(endpoints, metrics), usesTLS) {
		return ""
	}
	return "all endpoints are http"
}

// requireCORSOrigins requires allowed_origins to be set if the CORS option at path is enabled.
func requireCORSOrigins(d *document, path string) string {
	if !get[bool](d, path) {
		return ""
	}
	return requireAnyOf("allowed_origins")(d, path)
}

// requireDatabase requires history to be stored in an SQLite file or in PostgreSQL.
func requireDatabase(d *document, _ string) string {
	if d.hasValue("storage.path") || get[bool](d, "storage.enabled") {
		return ""
	}
	return "it needs storage.path or storage.enabled"
}

// requireInheritedBackups requires at least one cluster that does not set its own backup location.
func requireInheritedBackups(d *document, _ string) string {
	paths := d.clusterPaths()
	if len(paths) == 0 || slices.ContainsFunc(paths, func(c string) bool { return !d.hasValue(c + ".backups") }) {
		return ""
	}
	return "every cluster overrides it with its backups key"
}

// requireBackupLocation requires at least one cluster to have a backup location.
func requireBackupLocation(d *document, _ string) string {
	if len(d.clusters) == 0 || slices.ContainsFunc(d.clusters, func(c Cluster) bool { return c.Backups.Place != "" }) {
		return ""
	}
	return "no cluster has a backup location"
}

// requireObjectStore requires at least one cluster to keep its backups in an object store. It is also met if
// no cluster has a backup location, because the object store settings are then meant for s3:// arguments of
// the ctl command.
func requireObjectStore(d *document, _ string) string {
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

// ifPolicyActs applies the precondition n only if the policy mode at path allows changes to a cluster.
func ifPolicyActs(n precondition) precondition {
	return func(d *document, path string) string {
		if p := (Policy{Mode: get[string](d, path)}); !p.Acts() {
			return ""
		}
		return n(d, path)
	}
}

// requireNoDryRun requires remediation.dry_run to be false, unless remediation is disabled.
func requireNoDryRun(d *document, path string) string {
	if !get[bool](d, "remediation.enabled") {
		return ""
	}
	return requireFalse("remediation.dry_run")(d, path)
}

// ruleOnlyThresholds lists the keys of the thresholds that only the alerting rules use.
var ruleOnlyThresholds = []string{"max_leader_changes_per_hour", "max_error_rate", "max_pending_proposals"}

// RuleOnlyThresholdFlags lists the flags of the thresholds that only the alerting rules use.
func RuleOnlyThresholdFlags() []string {
	return lists.MapNonNil(ruleOnlyThresholds, func(name string) string { return byPath["monitoring.thresholds."+name].flag })
}
