package deploytest

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// row matches a key in the tables of docs/configuration.md, with its type.
var row = regexp.MustCompile("(?m)^\\| `([a-z0-9_.\\[\\]]+)` \\| ([a-z ]+) \\|")

// types maps the types of the configuration to JSON schemas.
var types = map[string]object{
	"section":            {"type": "object"},
	"list of sections":   {"type": "array", "items": object{"type": "object"}},
	"string":             {"type": "string"},
	"file":               {"type": "string"},
	"secret":             {"type": "string"},
	"word":               {"type": []string{"string", "boolean"}}, // auto, true, false
	"duration":           {"type": "string"},
	"seconds":            {"type": []string{"string", "number"}},
	"size":               {"type": []string{"string", "integer"}},
	"boolean":            {"type": "boolean"},
	"number":             {"type": "number"},
	"integer":            {"type": "integer"},
	"list of strings":    {"type": "array", "items": object{"type": "string"}},
	"mapping of alerts":  {"type": "object"},
	"mapping of strings": {"type": "object", "additionalProperties": object{"type": "string"}},
	"mapping of secrets": {"type": "object", "additionalProperties": object{"type": "string"}},
}

// Helm rejects misspelt keys of the exporter's configuration too. The document
// is generated from the same table that the exporter uses to read it.
func TestHelmSchemaCoversAllConfigKeys(t *testing.T) {
	config := object{"type": "object"}
	for _, m := range row.FindAllStringSubmatch(string(read(t, "../docs/configuration.md")), -1) {
		kind, ok := types[m[2]]
		if !ok {
			t.Fatalf("%s: no JSON schema for the type %q", m[1], m[2])
		}
		add(config, strings.Split(m[1], "."), kind)
	}
	keys := config["properties"].(object)
	if len(keys) < 8 {
		t.Fatalf("%d sections", len(keys))
	}
	// The document lists the thresholds once, for both places.
	thresholds := in[object](t, config, "properties", "monitoring", "properties", "thresholds")
	in[object](t, config, "properties", "etcd", "properties")["thresholds"] = thresholds
	keys["clusters"] = object{"type": "array", "items": keys["etcd"]}
	site := in[object](t, config, "properties", "prometheus", "properties")
	limitLabels(site)
	site["custom_rules"] = customRulesSchema(t)
	// Helm would take any other word for false.
	in[object](t, site, "helper_alerts")["enum"] = []any{true, false, "true", "false", "watchdog"}

	file := chart + "/values.schema.json"
	var schema object
	etcdtest.OK(t, json.Unmarshal(read(t, file), &schema))
	in[object](t, schema, "properties")["config"] = config
	text, err := json.MarshalIndent(schema, "", "  ")
	etcdtest.OK(t, err)
	golden.Check(t, file, append(text, '\n'))
}

// limitLabels lets Helm check the names of labels, because it writes them into queries before any
// exporter has seen them.
func limitLabels(section object) {
	label := object{"type": "string", "pattern": "^_?[a-zA-Z][a-zA-Z0-9_]*$", "not": object{"enum": config.TakenLabels}}
	section["cluster_label"] = label
	section["keep_labels"] = object{"type": "array", "items": label, "uniqueItems": true}
}

// add adds a key to the schema of a section. The name of a list ends in [].
func add(section object, path []string, kind object) {
	if items, ok := section["items"].(object); ok {
		section = items
	}
	keys, ok := section["properties"].(object)
	if !ok {
		keys = object{}
		section["properties"], section["additionalProperties"] = keys, false
	}
	name := strings.TrimSuffix(path[0], "[]")
	if len(path) > 1 {
		add(keys[name].(object), path[1:], kind)
		return
	}
	own := object{}
	for k, v := range kind {
		if inner, ok := v.(object); ok {
			v = object{"type": inner["type"]}
		}
		own[k] = v
	}
	keys[name] = own
}
