package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// BundledAlert describes the bundled alerting rules with one name and severity. Its methods say why a change is
// refused, or return "" if it is allowed. The chart's schema is generated from the same answers.
type BundledAlert struct {
	Name, Severity string
	Set            string // name of the rule set
	// For is the bundled delay, or 0 if there is none.
	For time.Duration
	// TooLong is the shortest delay with which the alert could miss a fault that persists, or 0 if there is none.
	TooLong time.Duration
	// Lingers is true if the alert has keep_firing_for.
	Lingers bool
	// HasSibling is true if the name belongs to both a page and a warning.
	HasSibling bool
	// Outage is true for the pages that are the only report of an outage.
	Outage bool
	// HoldsPages is true if other pages need this alert to stay open.
	HoldsPages bool
	// Covers has the keys of the alerts that this one can mute or hold back. CoversAsPage has those for which it
	// must be critical.
	Covers, CoversAsPage []string
	// CoversWhilePending has those that it holds back even before it fires.
	CoversWhilePending []string
}

// Key returns the shortest key of prometheus.custom_rules that selects the alert.
func (a BundledAlert) Key() string { return a.Keys()[0] }

// Keys returns all keys that select the alert.
func (a BundledAlert) Keys() []string {
	qualified := a.Name + "/" + a.Severity
	if a.HasSibling {
		return []string{qualified}
	}
	return []string{a.Name, qualified}
}

// isTwinOf reports whether one alert is the exporter's and the other the native rules' for the same fault.
func (a BundledAlert) isTwinOf(b BundledAlert) bool {
	fault := func(name string) string { return strings.Replace(name, "EtcdServer", "Etcd", 1) }
	return a.Set != b.Set && a.Severity == b.Severity && fault(a.Name) == fault(b.Name)
}

const (
	outageRefusal = "this page reports an outage, and holds back other alerts: " +
		"list clusters that must not page in alerts.no_paging, or use a silence for planned work"
	holdRefusal = "pages need this alert to stay open while a member cannot be measured: "
)

// WhyNotOff explains why the alert cannot be turned off.
func (a BundledAlert) WhyNotOff() string {
	switch {
	case a.Outage:
		return outageRefusal
	case a.HoldsPages && a.Lingers:
		return holdRefusal + "use a silence for planned work"
	case a.HoldsPages:
		return holdRefusal + "give it a longer `for` instead"
	}
	return ""
}

// WhyNotDelayed explains why the alert cannot be given any `for`.
func (a BundledAlert) WhyNotDelayed() string {
	switch {
	case a.Outage, a.HoldsPages && a.Lingers: // A pending alert holds pages too, but it does not linger.
		return a.WhyNotOff()
	case a.For == 0:
		return "this alert has no `for`, and might never fire with one: change its severity or turn it off instead"
	}
	return ""
}

// WhyNotFor explains why the alert cannot be given this `for`.
func (a BundledAlert) WhyNotFor(delay time.Duration) string {
	switch {
	case a.WhyNotDelayed() != "":
		return a.WhyNotDelayed()
	case delay < a.For:
		return fmt.Sprintf("an alert that fires earlier can mute others that would have been sent: use %s or more", FormatDuration(a.For))
	case a.TooLong > 0 && delay >= a.TooLong:
		return fmt.Sprintf("this alert compares with the recent past, and might end before it fires: "+
			"use less than %s, or turn it off", FormatDuration(a.TooLong))
	}
	return ""
}

// WhyNotSeverity explains why the alert cannot be given this severity, which is critical or warning.
func (a BundledAlert) WhyNotSeverity(severity string) string {
	switch {
	case severity == a.Severity:
	case a.Outage:
		return outageRefusal
	case a.HasSibling && severity == "critical":
		return "the rules would mistake this warning for the page of the same name: " + a.howToPageEarlier()
	}
	return ""
}

// pageThresholds maps the names of alerts to the keys that decide when their warning becomes a page.
var pageThresholds = map[string]string{
	"EtcdCertificateExpiring":     "monitoring.thresholds." + ThresholdCertificateCritical,
	"EtcdDatabaseNearQuota":       "monitoring.thresholds." + ThresholdDBQuotaRatioCritical,
	"EtcdWALFsyncSlow":            "monitoring.thresholds." + ThresholdWALFsyncCritical,
	"EtcdServerDatabaseNearQuota": nativeLimitsKey + "." + ThresholdDBQuotaRatioCritical,
	"EtcdServerWALFsyncSlow":      nativeLimitsKey + "." + ThresholdWALFsyncCritical,
}

// PageThreshold returns the key that decides when the alert's warning becomes a page, or "" if there is none.
func PageThreshold(a BundledAlert) string { return pageThresholds[a.Name] }

func (a BundledAlert) howToPageEarlier() string {
	const route = "route the warning to your pager, in " + customRoutesKey + " or ahead of the bundled route in your own Alertmanager"
	if key := pageThresholds[a.Name]; key != "" {
		return "move the page with " + key + ", or " + route
	}
	return route
}

// findAlert returns the alert that a key of prometheus.custom_rules selects.
func findAlert(key string) (BundledAlert, bool) {
	return lists.Find(BundledAlerts, func(a BundledAlert) bool { return slices.Contains(a.Keys(), key) })
}
