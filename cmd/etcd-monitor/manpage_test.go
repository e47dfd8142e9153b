package main

import (
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
)

// manPage patches kingpin's template by matching its text, which a new version of kingpin may change.
func TestManPagePatchesApplyToKingpinTemplate(t *testing.T) {
	got := manPage(kingpin.ManPageTemplate)
	for _, want := range []string{`.TH ETCD-MONITOR 1 "" "etcd-monitor `, `\- monitor and operate`, `\&{{.Help}}`} {
		if !strings.Contains(got, want) {
			t.Errorf("the template lacks %q", want)
		}
	}
}
