package deploytest

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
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
	"list of sections":   {"type": "array"},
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

// configKeys returns the type of each key of the configuration, by its path. The document is generated from the
// table that the exporter uses to read it.
func configKeys(t *testing.T) map[string]string {
	t.Helper()
	kinds := map[string]string{"clusters": "list of sections"}
	for _, m := range row.FindAllStringSubmatch(string(read(t, "../docs/configuration.md")), -1) {
		if types[m[2]] == nil {
			t.Fatalf("%s: no JSON schema for the type %q", m[1], m[2])
		}
		kinds[strings.ReplaceAll(m[1], "[]", "[0]")] = m[2]
	}

	// The document lists the thresholds and the keys of a cluster only once.
	for _, alias := range [][2]string{{"monitoring.thresholds.", "etcd.thresholds."}, {"etcd.", "clusters[0]."}} {
		for path, kind := range maps.Clone(kinds) {
			if name, ok := strings.CutPrefix(path, alias[0]); ok {
				kinds[alias[1]+name] = kind
			}
		}
	}
	return kinds
}

// Helm rejects misspelt keys of the exporter's configuration too, and values with which it would not start.
func TestHelmSchemaCoversAllConfigKeys(t *testing.T) {
	kinds, exporter := configKeys(t), newLoader(t)
	schemas := map[string]object{"": {"type": "object"}} // by path
	sections := map[string]map[string]string{}           // the types of each section's keys
	for _, path := range slices.Sorted(maps.Keys(kinds)) {
		section, name := splitPath(path)
		schemas[path] = maps.Clone(types[kinds[path]])
		restrict(schemas[path], exporter.limitsOf(path, kinds[path])...)
		if kinds[path] == "list of sections" {
			schemas[path+"[0]"] = object{"type": "object"}
			schemas[path]["items"] = schemas[path+"[0]"]
		}

		if sections[section] == nil {
			sections[section] = map[string]string{}
			schemas[section]["properties"], schemas[section]["additionalProperties"] = object{}, false
		}
		sections[section][name] = kinds[path]
		in[object](t, schemas[section], "properties")[name] = schemas[path]
	}
	if len(sections[""]) < 8 {
		t.Fatalf("%d sections", len(sections[""]))
	}

	withoutFlags := object{}
	for _, section := range slices.Sorted(maps.Keys(sections))[1:] {
		always, others := exporter.relationsIn(section, sections[section])
		restrict(schemas[section], always...)
		if section == "etcd.tls" {
			continue // The chart may supply the other file of a pair.
		}
		for _, relation := range others {
			restrict(withoutFlags, at("config."+section, relation))
		}
	}
	addRelationsByHand(schemas)

	site := in[object](t, schemas["prometheus"], "properties")
	limitLabels(site)
	site["custom_rules"] = customRulesSchema(t)

	file := chart + "/values.schema.json"
	var schema object
	etcdtest.OK(t, json.Unmarshal(read(t, file), &schema))
	values := in[object](t, schema, "properties")
	values["config"], values["clusterName"], values["endpoints"] = schemas[""], schemas["etcd.name"], schemas["etcd.endpoints"]
	in[object](t, values, "backup", "properties", "address")["allOf"] = schemas["backup.directory"]["allOf"]
	in[object](t, values, "prometheusOperator", "properties")["additionalRuleLabels"] = alertLabelsSchema(append(slices.Clone(config.AlertLabels), config.VolumeLabel))
	schema["if"] = object{"properties": object{"extraArgs": object{"maxItems": 0}, "extraEnv": object{"maxItems": 0}}}
	schema["then"] = withoutFlags

	definitions := object{}
	share(values, definitions)
	schema["definitions"] = definitions

	text, err := json.MarshalIndent(schema, "", "  ")
	etcdtest.OK(t, err)
	golden.Check(t, file, append(text, '\n'))
}

// share replaces each refusal in a list of schemas by a reference to a definition that is named after its reason.
// Helm compiles the whole schema for every command, and many keys have the same limits.
func share(schema, definitions object) {
	for _, part := range schema {
		if inner, ok := part.(object); ok {
			share(inner, definitions)
		}
	}

	further, _ := schema["allOf"].([]object)
	for i, one := range further {
		share(one, definitions)
		if when, _ := one["if"].(object); when["pattern"] != nil || when["type"] != nil {
			reason := strings.TrimPrefix(one["then"].(object)["const"].(string), "changed, because ")
			name := strings.Trim(regexp.MustCompile(`\W+`).ReplaceAllString(reason, "-"), "-")
			definitions[name], further[i] = one, object{"$ref": "#/definitions/" + name}
		}
	}
}

func splitPath(path string) (section, name string) {
	i := strings.LastIndexByte(path, '.')
	return path[:max(i, 0)], path[i+1:]
}

// restrict adds further schemas that a value must satisfy.
func restrict(schema object, further ...object) {
	if len(further) > 0 {
		earlier, _ := schema["allOf"].([]object)
		schema["allOf"] = append(earlier, further...)
	}
}

// at returns a schema that applies another one to a section below it.
func at(path string, schema object) object {
	for _, name := range slices.Backward(strings.Split(path, ".")) {
		schema = object{"properties": object{name: schema}}
	}
	return schema
}

// addRelationsByHand adds those that the exporter's answers about one or two keys do not show.
func addRelationsByHand(schemas map[string]object) {
	restrict(schemas["clusters[0]"], needsOneOf("", "name"), needsOneOf("", "endpoints", "dns_srv", "file"))
	restrict(schemas["api.auth.bindings[0]"], needsOneOf("", "users", "groups"))
	restrict(schemas["remediation.policies[0]"], needsOneOf("", "name"))
	restrict(schemas["storage"], refusal(object{"allOf": []object{isSet("enabled"), isSet("path")}}, "it has both enabled and path"))

	anyOrigin := object{"required": []string{"allowed_origins"}, "properties": object{"allowed_origins": object{"contains": object{"const": "*"}}}}
	restrict(schemas["api.cors"], refusal(object{"allOf": []object{isSet("allow_credentials"), anyOrigin}}, "allow_credentials excludes the origin *"))

	noLogin := at("auth.oidc", object{"not": isSet("login")})
	restrict(schemas["api"], refusal(object{"not": object{"anyOf": []object{noLogin, isSet("external_url")}}}, "auth.oidc.login needs external_url"))

	isPlain := object{"pattern": "^http://", "not": object{"pattern": "^http://" + loopbackPattern}}
	unsafe := object{"required": []string{"endpoint"}, "properties": object{"endpoint": isPlain}, "not": isSet("allow_http")}
	restrict(schemas["backup.s3"], refusal(unsafe, "an http endpoint needs allow_http"))

	for _, channel := range []string{"email", "pagerduty", "slack", "webhook"} {
		isUnused := object{"additionalProperties": object{"not": object{"contains": object{"const": channel}}}}
		isEnabled := object{"required": []string{channel}, "properties": object{channel: isSet("enabled")}}
		when := object{"not": object{"anyOf": []object{at("routes", isUnused), isEnabled}}}
		restrict(schemas["alerts"], refusal(when, "its routes name "+channel+", which is not enabled"))
	}
}

// limitLabels lets Helm check the names of labels, because it writes them into queries before any
// exporter has seen them.
func limitLabels(section object) {
	label := object{"type": "string", "pattern": "^_?[a-zA-Z][a-zA-Z0-9_]*$", "not": object{"enum": config.TakenLabels}}
	section["cluster_label"] = label
	section["keep_labels"] = object{"type": "array", "items": label, "uniqueItems": true}
}
