package config

import (
	"fmt"
	"slices"
	"strings"
)

// errorBudgetPageRatio is the fraction of failed requests at which EtcdGRPCErrorBudgetBurn pages.
const errorBudgetPageRatio = 0.0144

// limitNotes collects notes without repeating those for a key that several clusters share.
type limitNotes struct {
	doc  *document
	list []Warning
}

func (n *limitNotes) add(path, message string) {
	note := Warning{Origin: n.doc.settings[path].origin, Key: path, Message: message}
	if message != "" && !slices.Contains(n.list, note) {
		n.list = append(n.list, note)
	}
}

// LimitNotes returns a note for each limit that the alerts do not apply as it is written, which says what
// applies instead. Limits that have their default value are left out.
func LimitNotes(f *File) []Warning {
	d := f.c.doc
	notes := limitNotes{doc: d}
	d.eachChangedThreshold(func(path string, spec thresholdSpec, all Thresholds) {
		notes.add(path, roundingNote(spec.name, all.Value(spec.name), "Etcd"))
		notes.add(path, overlapNote(spec.name, all))
	})
	if requireCollector("thresholds")(d, "") != "" {
		notes.add("collector.thresholds", "is off, so no alert that has a limit can fire, such as EtcdDatabaseNearQuota")
	}

	notes.addNativeRounding(f.Prometheus().Limits)
	return notes.list
}

// NativeLimitNotes is like [LimitNotes] for someone who renders the native rules. It also names the thresholds
// that were changed only for the exporter's rules, and the defaults that have yielded to their partners.
func NativeLimitNotes(f *File) []Warning {
	d := f.c.doc
	notes := limitNotes{doc: d}
	for _, w := range d.warnings {
		if strings.HasPrefix(w.Key, nativeLimitsKey+".") {
			notes.list = append(notes.list, w)
		}
	}

	d.eachChangedThreshold(func(path string, spec thresholdSpec, _ Thresholds) {
		native := nativeLimitsKey + "." + spec.name
		if _, exists := d.settings[native]; exists && !d.isExplicit(native) {
			notes.add(path, fmt.Sprintf("does not apply to the native rules, which use %s: set %s too", spec.def, native))
		}
	})

	notes.addNativeRounding(f.Prometheus().Limits)
	return notes.list
}

func (n *limitNotes) addNativeRounding(changed map[string]float64) {
	for _, spec := range nativeLimitSpecs {
		if limit, ok := changed[spec.name]; ok {
			n.add(nativeLimitsKey+"."+spec.name, roundingNote(spec.name, limit, "EtcdServer"))
		}
	}

	if limit, ok := changed[LimitRequestDuration]; ok {
		n.add(nativeLimitsKey+"."+LimitRequestDuration, grpcRoundingNote(limit))
	}
}

// eachChangedThreshold visits the thresholds of each cluster that differ from their defaults. It passes the
// path of the key that sets one, and all thresholds of that cluster.
func (d *document) eachChangedThreshold(visit func(path string, spec thresholdSpec, all Thresholds)) {
	for _, cluster := range d.clusterPaths() {
		all := d.thresholds(cluster)
		for _, spec := range thresholdSpecs {
			if all.Value(spec.name) != spec.defaultValue() {
				visit(d.effectivePath(cluster+".thresholds."+spec.keyName()), spec, all)
			}
		}
	}
}

// overlapNote names a stricter limit of the same alert, or returns "" if there is none.
func overlapNote(name string, all Thresholds) string {
	const roundingError = 1e-9
	used, free := all.Value(ThresholdDBQuotaRatioWarning), all.Value(ThresholdMinFreeQuotaRatio)

	switch {
	case name == ThresholdDBQuotaRatioWarning && used+free > 1+roundingError:
		return fmt.Sprintf("%g acts like %.10g in EtcdDatabaseNearQuota, because min_disk_space_percent is %.10g", used, 1-free, 100*free)
	case name == ThresholdMinFreeQuotaRatio && free > 0 && used+free < 1-roundingError:
		return fmt.Sprintf("%.10g acts like %.10g in EtcdDatabaseNearQuota, because db_quota_ratio_warning is %g", 100*free, 100*(1-used), used)
	case name == ThresholdMaxErrorRatio && all.Value(name) > errorBudgetPageRatio:
		return fmt.Sprintf("applies only to the warning: EtcdGRPCErrorBudgetBurn still pages at %g over an hour", errorBudgetPageRatio)
	case name == ThresholdMinAvailableNodes && all.Value(name) == 1:
		return "with three or more voters, EtcdNoFaultTolerance still fires as soon as one more failure would cost the quorum"
	}
	return ""
}
