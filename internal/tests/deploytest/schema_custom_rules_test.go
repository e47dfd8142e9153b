package deploytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// customRulesSchema returns a schema that refuses the same changes to alerts as the configuration does.
func customRulesSchema(t *testing.T) object {
	t.Helper()
	var all []string
	sharing := map[string][]string{} // keys, by a restriction as JSON
	for _, a := range config.BundledAlerts {
		all = append(all, a.Keys()...)
		for name, restriction := range restrictionsOf(a) {
			text, err := json.Marshal(object{"properties": object{name: restriction}})
			etcdtest.OK(t, err)
			sharing[string(text)] = append(sharing[string(text)], a.Keys()...)
		}
	}

	anyOf := func(keys []string) string { return "^(" + strings.Join(keys, "|") + ")$" }
	var restrictions []object
	for _, text := range slices.Sorted(maps.Keys(sharing)) {
		restrictions = append(restrictions, object{"patternProperties": object{anyOf(sharing[text]): json.RawMessage(text)}})
	}

	entry := object{"type": []string{"object", "null"}, "additionalProperties": false, "properties": object{
		"enabled":     object{"type": "boolean"},
		"for":         object{"type": "string", "pattern": config.DelayPattern},
		"severity":    object{"enum": []string{"critical", "warning"}},
		"annotations": object{"type": "object", "propertyNames": labelName(), "additionalProperties": object{"type": "string"}},
		"labels":      alertLabelsSchema(config.AlertLabels),
	}}
	return object{"type": "object", "additionalProperties": false, "patternProperties": object{anyOf(all): entry}, "allOf": restrictions}
}

func labelName() object { return object{"pattern": "^([a-zA-Z]|_[a-zA-Z0-9]|_$)[a-zA-Z0-9_]*$"} }

// alertLabelsSchema returns the schema of the labels that a site may add to an alert.
func alertLabelsSchema(used []string) object {
	value := refusal(object{"pattern": config.SampleValuePattern}, "the alert would start again whenever the value changes: use an annotation")
	value["type"], value["minLength"] = "string", 1

	taken := "^(" + strings.Join(used, "|") + ")$"
	return object{
		"type": "object", "propertyNames": labelName(), "additionalProperties": value,
		"patternProperties": object{taken: refusal(object{}, "the rules or routes use this label: choose another name")},
	}
}

// refusal returns a schema that rejects the values that match when. A schema cannot have messages, but Helm
// prints a missing constant after the words "value must be".
func refusal(when object, reason string) object {
	return object{"if": when, "then": object{"const": "changed, because " + reason}}
}

// restrictionsOf returns the additional schemas for the keys in an alert's entry.
func restrictionsOf(a config.BundledAlert) object {
	all := object{}
	if why := a.WhyNotOff(); why != "" {
		all["enabled"] = refusal(object{"const": false}, why)
	}
	for _, severity := range []string{"critical", "warning"} {
		if why := a.WhyNotSeverity(severity); why != "" {
			all["severity"] = refusal(object{"const": severity}, why)
		}
	}

	if why := a.WhyNotDelayed(); why != "" {
		all["for"] = refusal(object{}, why)
		return all
	}
	delay := refusal(shorterThan(a.For), a.WhyNotFor(0))
	if a.TooLong > 0 {
		delay["else"] = refusal(object{"not": shorterThan(a.TooLong)}, a.WhyNotFor(a.TooLong))
	}
	all["for"] = delay
	return all
}

// shorterThan returns a schema for the delays whose first part is below limit.
func shorterThan(limit time.Duration) object {
	var choices []string
	for name, unit := range map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour} {
		if limit > unit {
			choices = append(choices, numbersBelow(int(limit/unit))+name)
		}
	}
	slices.Sort(choices)
	return object{"pattern": "^(" + strings.Join(choices, "|") + ")"}
}

// numbersBelow returns a pattern for the numbers that have fewer digits than n, or a lower digit after the same prefix.
func numbersBelow(n int) string {
	digits := strconv.Itoa(n)
	choices := []string{fmt.Sprintf("[0-9]{0,%d}", len(digits)-1)}
	for i, digit := range digits {
		if digit > '0' {
			choices = append(choices, fmt.Sprintf("%s[0-%c][0-9]{%d}", digits[:i], digit-1, len(digits)-i-1))
		}
	}
	return "(" + strings.Join(choices, "|") + ")"
}
