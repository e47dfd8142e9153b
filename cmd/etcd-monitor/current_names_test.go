package main

import (
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/diskbench"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/promcheck"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// currentNames returns the names that users' programs can rely on, sorted. Each is a line of words: its kind, where
// it applies, and last the name itself.
func currentNames(t *testing.T) []string {
	names := slices.Concat(namesOfCommands(), namesInOutput(), namesInGeneratedFiles(t), namesOfAPI(t))

	var values map[string]any
	etcdtest.OK(t, yaml.Unmarshal([]byte(fileText(t, repo+"/deploy/helm/etcd-monitor/values.yaml")), &values))
	names = append(names, namesOfValues("value ", values)...)

	slices.Sort(names)
	return slices.Compact(names)
}

func namesOfCommands() []string {
	var names []string
	addFlags := func(command string, flags []*kingpin.FlagModel) {
		firstWord, _, _ := strings.Cut(command, " ")
		for _, f := range flags {
			if !f.Hidden && !slices.Contains(names, "flag "+firstWord+" --"+f.Name) { // Every command of ctl repeats its flags.
				names = append(names, "flag "+command+" --"+f.Name)
			}
		}
	}

	app, _ := newApp(io.Discard, io.Discard)
	ofCtl, _ := ctl.GlobalFlags()
	addFlags("ctl", ofCtl)
	for commands := slices.Concat(app.Model().Commands, ctl.Commands()); len(commands) > 0; commands = commands[1:] {
		c := commands[0]
		names = append(names, "command "+c.FullCommand)
		addFlags(c.FullCommand, c.Flags)
		commands = append(commands, c.Commands...)
	}
	return names
}

// namesInOutput returns the fields of the JSON that commands print.
func namesInOutput() []string {
	var names []string
	for command, output := range map[string]any{
		"benchmark": benchmark.Report{}, "benchmark compare": benchmark.ComparisonJSON{}, "benchmark disk": diskbench.Report{},
		"check prometheus": promcheck.Report{}, "diagnose": diagnose.Report{}, "explain": logs.Report{},
	} {
		names = append(names, namesOfFields("output "+command, reflect.TypeOf(output), nil)...)
	}

	listed := map[reflect.Type]bool{nil: true} // Of the commands that print one type, the first stands for all.
	for _, c := range jsonCommands {
		if output := reflect.TypeOf(c.ours); !listed[output] {
			listed[output] = true
			names = append(names, namesOfFields("output ctl "+c.name, output, nil)...)
		}
	}
	return names
}

// namesOfFields returns the paths of the tagged fields of t. outer has the types around it, to end recursion.
func namesOfFields(path string, t reflect.Type, outer []reflect.Type) []string {
	for slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, t.Kind()) {
		t = t.Elem()
	}
	if t == reflect.TypeFor[step.Entry]() { // It is written as its listing.
		t = reflect.TypeOf(step.Entry{}.Listing())
	}
	if t.Kind() != reflect.Struct || slices.Contains(outer, t) {
		return nil
	}

	var names []string
	for _, f := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			names = append(names, path+" "+name)
			names = append(names, namesOfFields(path+" "+name, f.Type, append(outer, t))...)
		}
	}
	return names
}

// namesInGeneratedFiles returns the names in files that other tests keep equal to the program.
func namesInGeneratedFiles(t *testing.T) []string {
	const firstCell = "(?m)^\\| `([a-z][^` ]*)` \\|"
	ruleFiles := []string{"rules/etcd-monitor.rules.yml", "rules/etcd-native.rules.yml", "rules/etcd-apiserver.rules.yml"}

	var names []string
	for _, source := range []struct {
		kind, pattern string
		files         []string
	}{
		{kind: "key", pattern: firstCell, files: []string{"docs/configuration.md"}},
		{kind: "metric", pattern: firstCell + " (?:gauge|counter|histogram|summary) ", files: []string{"docs/metrics.md"}},
		{kind: "pushed", pattern: `(?m)^(\w+)`, files: []string{"benchmark/testdata/push.txt"}},
		{kind: "alert", pattern: `- alert: (\w+)`, files: ruleFiles},
		{kind: "record", pattern: `- record: (\S+)`, files: ruleFiles},
	} {
		for _, file := range source.files {
			for _, match := range regexp.MustCompile(source.pattern).FindAllStringSubmatch(fileText(t, repo+"/"+file), -1) {
				names = append(names, source.kind+" "+match[1])
			}
		}
	}
	return names
}

// apiSchema is the part of an OpenAPI schema that has names.
type apiSchema struct {
	Properties map[string]apiSchema
	Items      *apiSchema
	AllOf      []apiSchema `yaml:"allOf"`
}

func namesOfAPI(t *testing.T) []string {
	var api struct {
		Paths      map[string]map[string]any
		Components struct{ Schemas map[string]apiSchema }
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(fileText(t, repo+"/internal/show/api/openapi.yaml")), &api))

	var names []string
	for path, methods := range api.Paths {
		for method := range methods {
			names = append(names, "route "+method+" "+path)
		}
	}
	for name, schema := range api.Components.Schemas {
		names = append(names, schema.names("field "+name)...)
	}
	return names
}

func (s apiSchema) names(path string) []string {
	var names []string
	for name, property := range s.Properties {
		names = append(append(names, path+" "+name), property.names(path+" "+name)...)
	}
	for _, part := range s.AllOf {
		names = append(names, part.names(path)...)
	}
	if s.Items != nil {
		names = append(names, s.Items.names(path)...)
	}
	return names
}

func namesOfValues(prefix string, values map[string]any) []string {
	var names []string
	for name, value := range values {
		section, _ := value.(map[string]any)
		names = append(append(names, prefix+name), namesOfValues(prefix+name+".", section)...)
	}
	return names
}
