package reporttest

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose/top"
)

// Shown returns everything that diagnose and top show for a report, by the name of the output.
func Shown(t testing.TB, r Report) map[string]string {
	t.Helper()
	outputs := map[string]string{"top": screensOf(r)}
	for _, format := range diagnose.Formats {
		outputs["diagnose as "+format] = Written(t, r, format)
	}
	return outputs
}

// screensOf returns the list of clusters in top, followed by the screens of the cluster and of each member.
func screensOf(r Report) string {
	list := top.Model{}.With([]Report{r, {Cluster: r.Cluster + "-other"}}, r.Time)
	opened := top.Model{}.With([]Report{r}, r.Time)
	screens := []top.Model{list, opened}
	for range r.Members {
		member, _ := opened.Press(top.Open)
		screens = append(screens, member)
		opened, _ = opened.Press(top.Down)
	}

	var out strings.Builder
	for _, m := range screens {
		for _, l := range append(m.Screen(1000, 50), m.Screen(20, 5)...) {
			out.WriteString(l.Text + "\n")
		}
	}
	return out.String()
}

// garbled lists what Go prints for a wrong format, a missing value or a failed calculation.
var garbled = []string{"%!", "<nil>", "<no value>", "NaN", "ZgotmplZ"}

// aboutPeers matches the words that mean nothing to the operator of a cluster of one.
var aboutPeers = lazyregexp.New(`(?i)\bpeers\b|\b(re-)?elect(ion|ions|ed)\b|leadership|move-leader|cut off|` +
	`other members|each other|the others|between the members|another member's`)

// ExpectReadable fails the test if one of the outputs is garbled.
func ExpectReadable(t testing.TB, outputs map[string]string) {
	t.Helper()
	for name, text := range outputs {
		for _, sign := range garbled {
			if at := strings.Index(text, sign); at >= 0 {
				t.Errorf("%s is garbled: %q", name, around(text, at))
			}
		}
	}
}

// ExpectNoPeers fails the test if one of the outputs speaks of peers or elections. It skips the help texts of
// metrics and the counters at zero that every cluster has.
func ExpectNoPeers(t testing.TB, outputs map[string]string) {
	t.Helper()
	for name, text := range outputs {
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, "# HELP ") || strings.HasSuffix(line, `status="election"} 0`+"\n") {
				continue
			}
			if at := aboutPeers.FindStringIndex(line); at != nil {
				t.Errorf("%s speaks of peers to a cluster of one: %q", name, around(line, at[0]))
			}
		}
	}
}

func around(text string, at int) string { return text[max(at-100, 0):min(at+80, len(text))] }
