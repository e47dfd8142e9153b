package config

import (
	"slices"
	"strconv"
	"strings"
)

// Overrides holds the settings that come from flags and environment variables rather than from the file.
type Overrides struct {
	// Flags maps the name of each flag given on the command line, without leading dashes, to its value. Flags
	// that are not in Flags() are ignored.
	Flags map[string]string
	// LookupEnv looks up an environment variable; nil for an empty environment.
	LookupEnv func(string) (string, bool)
	// Collectors records whether each collector is enabled, for checking keys that depend on a collector. It
	// is nil if this is unknown.
	Collectors map[string]bool
}

// env looks up an environment variable. An empty variable counts as unset, because it usually comes from a
// manifest whose value was not filled in.
func (o Overrides) env(name string) (string, bool) {
	if o.LookupEnv == nil || name == "" {
		return "", false
	}
	v, ok := o.LookupEnv(name)
	return v, ok && v != ""
}

// resolve computes the final value of every key. Before it runs, d.settings contains only the values from the file.
func (d *document) resolve(o Overrides) {
	if one, ok := d.sections["etcd"]; ok && d.hasClusterList() {
		d.fail(one, "etcd", `use either "etcd" or "clusters", not both (clusters is set %s)`, d.sections["clusters"].location())
	}
	d.dropDisabledTLS()
	d.merge(o)
	d.deriveDefaults()
}

// dropDisabledTLS discards the file's TLS settings for each cluster that has tls.enabled set to false.
func (d *document) dropDisabledTLS() {
	for _, c := range d.clusterPaths() {
		for _, name := range tlsKeys {
			if d.settings[c+".tls.enabled"].value == false {
				delete(d.settings, c+".tls."+name)
			}
		}
	}
}

// merge sets each key from the source with the highest precedence. Each key is merged independently of the others.
func (d *document) merge(o Overrides) {
	for _, k := range keys {
		text, origin := d.valueOutsideFile(k, o)
		switch {
		case origin.Source > InFile && d.hasClusterList() && k.path == "etcd.platform": // The platform applies to all clusters.
			d.set(byPath["clusters[].platform"], text, origin)
		case origin.Source > InFile && d.hasClusterList() && strings.HasPrefix(k.path, "etcd."):
			d.fail(origin, k.path, "applies to a single cluster, but %s has a list of clusters", d.file)
		case origin.Source > Default || text != "":
			d.set(k, text, origin)
		}
	}
}

// deriveDefaults resolves alternative keys and computes the defaults that depend on other keys. It runs after merge.
func (d *document) deriveDefaults() {
	d.orderThresholds(nativeLimitsKey)
	for _, c := range d.clusterPaths() {
		d.orderThresholds(c + ".thresholds")
		d.resolveAlternatives(c+".endpoints", c+".dns_srv", c+".file")
		d.enableImpliedTLS(c + ".tls.")
	}
	for path := range d.settings { // a secret and its *_file key are mutually exclusive
		if base, ok := strings.CutSuffix(path, "_file"); ok {
			d.resolveAlternatives(base, path)
		}
	}
	d.applyBackupMaxAge()
}

// valueOutsideFile returns the value that a key gets from a flag, an environment variable or its default,
// together with the origin of that value.
func (d *document) valueOutsideFile(k *key, o Overrides) (string, Origin) {
	if text, ok := o.Flags[k.flag]; ok {
		return text, Origin{Source: CommandLine, Name: "--" + k.flag}
	}
	if text, ok := o.env(k.env()); ok {
		return text, Origin{Source: Environment, Name: k.env()}
	}
	if text, name := d.etcdctlValue(k, o); name != "" {
		return text, Origin{Source: Etcdctl, Name: name}
	}
	return k.def, Origin{}
}

// etcdctlValue returns the value of a key from etcdctl's environment variables, and the name of the variable.
// These variables apply only if the file defines no cluster. The name is "" if there is no value.
func (d *document) etcdctlValue(k *key, o Overrides) (text, name string) {
	text, ok := o.env(k.etcdctl)
	if _, one := d.sections["etcd"]; one || d.hasClusterList() {
		return "", ""
	}
	login, _ := o.env("ETCDCTL_USER")
	user, password, both := strings.Cut(login, ":")
	switch k.path {
	case "etcd.auth.username":
		text = user
	case "etcd.auth.password":
		_, from := d.valueOutsideFile(byPath["etcd.auth.username"], o)
		if both && from.Source == Etcdctl {
			return password, "ETCDCTL_USER"
		}
		ok = ok && from.Source > Default // ignore ETCDCTL_PASSWORD if no user name is set
	}
	if !ok {
		return "", ""
	}
	return text, k.etcdctl
}

// set parses text and stores it as the value of key k, in every list element if k is inside a list. It keeps
// values from the file that take precedence over origin.
func (d *document) set(k *key, text string, origin Origin) {
	v, err := k.kind.read(text, k.check)
	if err != nil {
		d.fail(origin, k.path, "%s", err)
		delete(d.settings, k.path) // do not fall back to the file's value
		return
	}
	for _, path := range d.expandPath(k.path) {
		if s, ok := d.settings[path]; !ok || s.origin.Source < origin.Source {
			d.settings[path] = setting{value: v, origin: origin}
		}
	}
}

// tlsKeys are the keys under tls that depend on tls.enabled. If that is false, their values in the file are
// ignored, but flags still apply.
var tlsKeys = []string{"ca_file", "cert_file", "key_file", "server_name", "insecure_skip_verify"}

// enableImpliedTLS enables TLS if any other key in the tls section is set.
func (d *document) enableImpliedTLS(section string) {
	given := slices.ContainsFunc(tlsKeys, func(name string) bool {
		v := d.settings[section+name].value
		return v != nil && v != false && v != ""
	})
	enabled := d.boolOrDefault(section+"enabled", given)
	if given && !enabled {
		d.settings[section+"enabled"] = setting{value: true}
	}
}

// boolOrDefault returns the value of a boolean key whose default depends on other settings. If the key is not
// set, it stores and returns def.
func (d *document) boolOrDefault(path string, def bool) bool {
	if _, ok := d.settings[path]; !ok {
		d.settings[path] = setting{value: def}
	}
	return get[bool](d, path)
}

// resolveAlternatives takes mutually exclusive keys and keeps only the key whose source has the highest
// precedence. It records an error if that source sets more than one of them.
func (d *document) resolveAlternatives(paths ...string) {
	var strongest Source
	for _, p := range paths {
		strongest = max(strongest, d.settings[p].origin.Source)
	}
	first := ""
	for _, p := range paths {
		s, ok := d.settings[p]
		switch {
		case !ok:
		case s.origin.Source < strongest:
			delete(d.settings, p)
		case first == "":
			first = p
		default:
			d.failConflict(first, p)
		}
	}
}

// failConflict records an error that two keys cannot be combined, at the position of whichever comes later in
// the file.
func (d *document) failConflict(a, b string) {
	x, y := d.settings[a].origin, d.settings[b].origin
	if y.Line < x.Line || y.Line == x.Line && y.Column < x.Column {
		a, b, x, y = b, a, y, x
	}
	d.fail(y, b, "use either %q or %q, not both (%s is set %s)", lastSegment(a), lastSegment(b), lastSegment(a), x.location())
}

// hasClusterList reports whether the file has a list of clusters.
func (d *document) hasClusterList() bool {
	_, many := d.sections["clusters"]
	return many
}

// clusterPaths lists the paths of all clusters.
func (d *document) clusterPaths() []string {
	if d.hasClusterList() {
		return d.elementPaths("clusters")
	}
	return []string{"etcd"}
}

func (d *document) elementPaths(list string) []string {
	paths := make([]string, d.listLengths[list])
	for i := range paths {
		paths[i] = list + "[" + strconv.Itoa(i) + "]"
	}
	return paths
}

// expandPath returns the concrete paths for a path in the key table, replacing "[]" with each list index.
func (d *document) expandPath(path string) []string {
	if d.hasClusterList() && strings.HasPrefix(path, "etcd.") {
		return nil
	}
	list, rest, ok := strings.Cut(path, "[]")
	if !ok {
		return []string{path}
	}
	paths := d.elementPaths(list)
	for i := range paths {
		paths[i] += rest
	}
	return paths
}

// lastSegment returns the part of path after the last dot.
func lastSegment(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }
