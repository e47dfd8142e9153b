package ruletest

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

var (
	labelOf  = regexp.MustCompile(`[{,]([a-z_]+)="`)
	template = regexp.MustCompile(`define "([^"]+)"`)
)

// TestPromise: alerts of released versions keep their labels, which routes and
// silences name, and recording rules their meaning.
func TestPromise(t *testing.T) {
	offer := promise.Offer{}
	_, firing := seen(t)
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules)) {
		if r.Record != "" {
			name := r.Record
			for _, label := range slices.Sorted(maps.Keys(r.Labels)) {
				name += fmt.Sprintf(" %s=%q", label, r.Labels[label])
			}
			offer.Add("record "+name, r.Expr)
			continue
		}
		alert := "alert " + r.Alert + " " + r.Labels["severity"]
		for label, value := range r.Labels {
			offer.Add(alert+" "+label+"="+value, "")
		}
		for _, labels := range firing[r.Alert] { // those that the expression returns
			if !carries(labels, r) {
				continue
			}
			for _, m := range labelOf.FindAllStringSubmatch(labels, -1) {
				if r.Labels[m[1]] == "" && m[1] != "alertname" && m[1] != "alertstate" {
					offer.Add(alert+" "+m[1], "")
				}
			}
		}
	}
	files, err := filepath.Glob("templates/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		for _, m := range template.FindAllStringSubmatch(read(t, file), -1) {
			offer.Add("template "+m[1], "")
		}
	}
	promise.Check(t, "rules", offer)
}
