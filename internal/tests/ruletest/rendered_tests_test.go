package ruletest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/testfile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// changesToAll returns entries of custom_rules that change all that can be changed in every alert of a set.
func changesToAll(set string) string {
	var entries []string
	for _, a := range lists.Filter(config.BundledAlerts, func(a config.BundledAlert) bool { return a.Set == set }) {
		entry := `labels: {owner: "d'b \"a\" \\", where: "{{ $labels.member }}"}, annotations: {note: "{{ $value }}"}`
		if delay := a.For + 90*time.Second; a.WhyNotFor(delay) == "" {
			entry += ", for: " + config.FormatDuration(delay)
		}
		if other := map[bool]string{true: "warning", false: "critical"}[a.Severity == "critical"]; a.WhyNotSeverity(other) == "" {
			entry += ", severity: " + other
		}
		entries = append(entries, fmt.Sprintf("%s: {%s}", a.Key(), entry))
	}
	return strings.Join(entries, ", ")
}

// The test that `render tests` prints for a changed alert passes, and notices if the alert is missing or a minute late.
func TestRenderedTestsCoverEveryChangedAlert(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	examples, err := testfile.Examples()
	etcdtest.OK(t, err)

	for _, set := range rules.Names {
		s := newSite(t, set, higherLimits, changesToAll(set))
		for _, change := range s.options.Changes {
			t.Run(change.Alert.Key(), func(t *testing.T) {
				t.Parallel()
				e, found := lists.Find(examples, func(e testfile.Example) bool {
					return e.Alert == change.Alert.Name && e.Severity == change.Alert.Severity
				})
				if !found {
					t.Fatal("there is no example: run make golden")
				}
				test := s.render(t, e, s.rules)
				if out, err := s.run(t, s.rules, test); err != nil || !strings.Contains(test, "owner=") {
					t.Fatalf("%v:\n%s%s", err, test, out)
				}

				i := slices.IndexFunc(s.rules, func(r rule) bool { return isRuleOf(e, r) })
				late := slices.Clone(s.rules)
				late[i].For = config.FormatDuration(duration(cmp.Or(late[i].For, "0s")) + time.Minute)
				s.expectFailure(t, "late", late, test)
				s.expectFailure(t, "missing", slices.Delete(slices.Clone(s.rules), i, i+1), test)
			})
		}
	}
}

// The cases for the quota pass only with the limits for which they were rendered.
func TestRenderedTestsNoticeOtherLimits(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	examples, err := testfile.Written()
	etcdtest.OK(t, err)

	for _, e := range examples {
		if !strings.HasSuffix(e.Alert, "NearQuota") {
			continue
		}
		set := lists.First(config.BundledAlerts, func(a config.BundledAlert) bool { return a.Name == e.Alert }).Set
		s := siteWith(t, set, lowerLimits)
		test := s.render(t, e, s.rules)
		if out, err := s.run(t, s.rules, test); err != nil {
			t.Errorf("%v:\n%s%s", err, test, out)
		}

		if set != rules.Exporter {
			s.expectFailure(t, "rendered with a higher limit", siteWith(t, set, usualLimits).rules, test)
			usual := siteWith(t, set, usualLimits)
			s.expectFailure(t, "rendered with a lower limit", s.rules, usual.render(t, e, usual.rules))
			continue
		}
		// The exporter's limits are inputs.
		own := map[string]string{"warning": "'0.3x", "critical": "'0.45x"}[e.Severity]
		for _, other := range []string{"'0.29x", "'0.46x"} {
			s.expectFailure(t, "given another limit", s.rules, strings.ReplaceAll(test, own, other))
		}
	}
}

func (s *testedSite) expectFailure(t *testing.T, how string, all []rule, test string) {
	t.Helper()
	if out, err := s.run(t, all, test); err == nil || !strings.Contains(out, "got:") {
		t.Errorf("the test does not notice that the alert is %s:\n%s%s", how, test, out)
	}
}
