package config

import (
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// key is a row in the table of configuration keys. Validation, documentation, flags, environment variables
// and the output of `check config` are all derived from this table.
type key struct {
	path string // dotted path; "[]" after a name stands for each element of a list
	kind *kind
	def  string // default value, written as it would be in a flag
	// derivedDefault documents a default that depends on other settings.
	derivedDefault string
	check          check
	// precondition is the precondition for the key to have an effect, or nil if there is none. For a section, it
	// applies to every key in the section.
	precondition precondition
	// flag is the name of the corresponding flag, without leading dashes, and also determines the name of the
	// ETCD_MONITOR_* environment variable. etcdctl is the name of the corresponding ETCDCTL_* variable.
	flag, etcdctl string
	// needsRestart means that a change takes effect only after a restart, not after a reload.
	needsRestart bool
	doc          string
}

// env returns the name of the key's environment variable, or "" if the key has no flag.
func (k *key) env() string {
	if k.flag == "" {
		return ""
	}
	return "ETCD_MONITOR_" + strings.ToUpper(envNameReplacer.Replace(k.flag))
}

var envNameReplacer = strings.NewReplacer("-", "_", ".", "_")

// node is a node in the tree of keys.
type node struct {
	key        *key // nil for the root
	children   map[string]*node
	childNames []string // names of the children, in table order
}

// isSectionList reports whether the node is a list of sections.
func (n *node) isSectionList() bool { return n.key != nil && n.key.kind == kindSectionList }

// isLeaf reports whether the node holds a value rather than a section.
func (n *node) isLeaf() bool { return n.children == nil && n.key != nil }

var (
	// keys is the table of all configuration keys, in documentation order.
	keys = buildKeys()
	// root is the tree of keys.
	root = buildTree(keys)
	// byPath indexes the keys by path, with "[]" in place of list indexes.
	byPath = buildIndex(keys)
)

func buildKeys() []*key {
	var all []*key
	add := func(prefix string, rows []key) {
		for _, k := range rows {
			k.path = prefix + k.path
			all = append(all, &k)
		}
	}

	add("", []key{{path: "etcd", kind: kindSection, doc: "The cluster to monitor. Cannot be combined with `clusters`."}})
	add("etcd.", clusterKeys)
	add("etcd.thresholds.", clusterThresholdKeys())
	add("", []key{{path: "clusters", kind: kindSectionList, doc: "The clusters to monitor, if there are several. Cannot be combined with `etcd`."}})
	add("clusters[].", withoutFlags(clusterKeys))
	add("clusters[].thresholds.", clusterThresholdKeys())

	add("", apiKeys)
	add("", authKeys)
	add("", serveKeys)
	add("monitoring.thresholds.", lists.Map(thresholdSpecs, thresholdSpec.row))
	add("", prometheusKeys)
	add(nativeLimitsKey+".", nativeLimitKeys())
	add("", alertKeys)
	add("", benchmarkKeys)
	add("", maintenanceKeys)
	add("", backupKeys)
	add("", objectStoreKeys)
	add("", storageKeys)
	add("", remediationKeys)
	add("", featureKeys)

	return all
}

// withoutFlags adapts the cluster keys for use in the elements of the clusters list. It removes their flags,
// because a flag cannot refer to one list element, and it removes the defaults of the name and endpoints
// keys.
func withoutFlags(rows []key) []key {
	return lists.MapNonNil(rows, func(k key) key {
		k.flag, k.etcdctl = "", ""
		if k.path == "name" || k.path == "endpoints" {
			k.def = ""
		}
		return k
	})
}

func buildTree(all []*key) *node {
	root := &node{children: map[string]*node{}}
	for _, k := range all {
		n := root
		for part := range strings.SplitSeq(k.path, ".") {
			part = strings.TrimSuffix(part, "[]")
			if n.children == nil {
				n.children = map[string]*node{}
			}
			next := n.children[part]
			if next == nil {
				next = &node{}
				n.children[part] = next
				n.childNames = append(n.childNames, part)
			}
			n = next
		}
		n.key = k
	}
	return root
}

func buildIndex(all []*key) map[string]*key {
	index := make(map[string]*key, len(all))
	for _, k := range all {
		index[k.path] = k
	}
	return index
}

// Flag is a setting that can be given on the command line.
type Flag struct {
	Name           string // without leading dashes
	Key            string // path of the key in the configuration file
	EnvVar         string // name of the environment variable
	Default        string
	DerivedDefault string // describes the default if it depends on other keys
	Help           string
	IsBool         bool // a boolean without a value: --name, --no-name
}

// Flags lists the flags that correspond to configuration keys, in documentation order.
func Flags() []Flag { return slices.Clone(flags()) }

// flags caches the list of flags, because every subcommand reads it to declare its own subset.
var flags = sync.OnceValue(func() []Flag {
	var all []Flag
	for _, k := range keys {
		if k.flag != "" {
			all = append(all, Flag{
				Name: k.flag, Key: k.path, EnvVar: k.env(), Default: k.def, DerivedDefault: k.derivedDefault,
				Help: k.help(), IsBool: k.kind == kindBool,
			})
		}
	}
	return all
})

// help returns the help text of the key's flag.
func (k *key) help() string {
	text := strings.ReplaceAll(k.doc, "`", "") // strip the Markdown backticks
	if k.etcdctl != "" {
		text += " Falls back to " + k.etcdctl + "."
	}
	return text
}
