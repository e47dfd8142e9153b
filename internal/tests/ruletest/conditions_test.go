package ruletest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// alertLines matches the line that begins an alert, and the comment below it if there is one.
var alertLines = regexp.MustCompile(`(?m)^ *- alert: .*\n(?: *# (.*))?`)

// conditionsOf returns the first comment line of each alert in a file, which says when the alert fires.
func conditionsOf(t *testing.T, file string) (sentences []string) {
	t.Helper()
	for _, m := range alertLines.FindAllStringSubmatch(read(t, file), -1) {
		sentences = append(sentences, m[1])
	}
	return sentences
}

// limitSections has the section of the configuration that sets the limits of a rule set.
var limitSections = map[string]string{rules.Exporter: "monitoring.thresholds.", rules.Native: "prometheus.native_limits."}

var (
	inBackticks = regexp.MustCompile("`[^`]+`")
	// keyLike matches words that a reader would take for the key of a limit. Metrics have one of these prefixes.
	keyLike    = regexp.MustCompile(`^[a-z0-9]+(_[a-z0-9]+)+$`)
	metricLike = regexp.MustCompile(`^(etcd|grpc|apiserver|node|process|go|push)_`)
)

// withDefaults adds the default to each limit in an alert's condition. used has the limits that the alert reads.
func withDefaults(sentence, set string, used []string) (text string, problems []string) {
	if !strings.HasPrefix(sentence, "Fires ") || !strings.HasSuffix(sentence, ".") {
		return "", []string{`the line below "- alert:" must be one whole sentence, like "# Fires when the cluster has no leader."`}
	}

	defaults := map[string]string{}
	for _, flag := range config.Flags() {
		if key, isLimit := strings.CutPrefix(flag.Key, limitSections[set]); isLimit && limitSections[set] != "" {
			defaults[key] = cmp.Or(flag.Default, "no default")
		}
	}

	text = inBackticks.ReplaceAllStringFunc(sentence, func(quoted string) string {
		word := strings.Trim(quoted, "`")
		if value, isLimit := defaults[word]; isLimit {
			return fmt.Sprintf("%s (%s)", quoted, value)
		}
		looksLikeLimit := keyLike.MatchString(word) && !metricLike.MatchString(word) && !slices.Contains(otherWords, word)
		if looksLikeLimit || slices.Contains(config.ThresholdNames(), word) {
			problems = append(problems, quoted+" is not the key of a limit in these rules: write any other key with its section")
		}
		return quoted
	})

	for _, name := range used {
		if key := "`" + config.ThresholdKey(name) + "`"; !strings.Contains(sentence, key) {
			problems = append(problems, "the rule uses "+key+", but its sentence does not name it")
		}
	}
	return text, problems
}

// otherWords look like the keys of limits, but are labels or settings that have no section.
var otherWords = append([]string{"honor_labels", "data_volume"}, config.TakenLabels...)

func TestConditionsNameTheirLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ set, sentence, uses, want string }{
		{rules.Exporter, "Fires when probes exceed `max_latency_ms`.", config.ThresholdMaxLatency, "`max_latency_ms` (100)."},
		{rules.Exporter, "Fires above `memory_bytes`.", config.ThresholdMemory, "`memory_bytes` (no default)."},
		{rules.Native, "Fires when `etcd_server_id` exceeds `request_p99_seconds`.", config.LimitRequestDuration, "`request_p99_seconds` (1s)."},
		{rules.Exporter, "", "", "one whole sentence"},
		{rules.Exporter, "Fires when the sentence goes on in the", "", "one whole sentence"},
		{rules.Exporter, "Fires above `max_latency_seconds`.", "", "is not the key"},
		{rules.Native, "Fires above `max_latency_ms`.", "", "is not the key"},
		{rules.APIServer, "Fires above `watchers`.", "", "is not the key"},
		{rules.Exporter, "Fires when probes are slow.", config.ThresholdMaxLatency, "uses `max_latency_ms`"},
	} {
		text, problems := withDefaults(c.sentence, c.set, strings.Fields(c.uses))
		if got := cmp.Or(strings.Join(problems, "; "), text); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q gives %q, want %q", c.set, c.sentence, got, c.want)
		}
	}
}
