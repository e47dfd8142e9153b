package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var (
	// queryInSpan matches inline code that is more than the name of a metric.
	queryInSpan = regexp.MustCompile(`^(\w+( by \(.*\) )?\(.*\b(etcd|grpc|process)_\w+|(etcd|grpc|process)_[\w:]+(\{.*"\}| [-/*<>=!]))`)
	// queryInBlock matches a query: a line, and those that continue it.
	queryInBlock = regexp.MustCompile(`(?m)^[^\s#].*(\n[ )].*)*`)
)

// TestManualPromQLQueriesParse lets promtool parse the queries, each as a rule that is named after its place.
func TestManualPromQLQueriesParse(t *testing.T) {
	suite.Rules(t)
	var rules []yamlObject
	add := func(where, query string) {
		rules = append(rules, yamlObject{"alert": where, "expr": query})
	}
	for _, p := range readManual(t) {
		for _, b := range p.blocks {
			if b.language != "promql" {
				continue
			}
			for _, query := range queryInBlock.FindAllString(b.text, -1) {
				add(b.where, query)
			}
		}
		for _, span := range p.spans() {
			if queryInSpan.MatchString(span.text) && !strings.Contains(span.text, "=...") {
				add(span.where, span.text)
			}
		}
	}
	t.Logf("%d queries", len(rules))
	if len(rules) == 0 {
		t.Fatal("the manual has no queries")
	}

	text, err := yaml.Marshal(yamlObject{"groups": []yamlObject{{"name": "manual", "rules": rules}}})
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "rules.yml")
	write(t, file, string(text))
	if err := runChecker(t, "promtool", "check", "rules", "--lint=none", file); err != nil {
		t.Error(err)
	}
}
