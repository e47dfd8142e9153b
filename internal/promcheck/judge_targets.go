package promcheck

import (
	"maps"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// targetKey returns a key that identifies a target uniquely across all sites.
func (f *facts) targetKey(l labels) string {
	return l.only(append(f.site.Identity(), "job", "instance")...).String()
}

func targetAddressSet(samples []sample) map[string]bool {
	all := map[string]bool{}
	for _, s := range samples {
		all[s.Labels.address()] = true
	}
	return all
}

// ourTargets returns the `up` series of the etcd-monitor and etcd targets. A target that has never responded
// is included if its job name or port suggests etcd, or if it is in a job where only etcd-monitor or etcd
// responds.
func (f *facts) ourTargets() []sample {
	up, seen := f.up.value, targetAddressSet(f.up.value.recentlySeen)
	other := func(s sample) bool { return s.Value != 0 && !seen[s.Labels.address()] }
	shared := labelValues("job", filter(up.inSameJobs, other))

	guessed := filter(up.likelyEtcd, func(s sample) bool { return !other(s) })
	ofJobs := filter(up.inSameJobs, func(s sample) bool {
		return seen[s.Labels.address()] || f.site.Selector == "" && !slices.Contains(shared, s.Labels["job"])
	})

	all := map[string]sample{}
	for _, s := range slices.Concat(up.selected, guessed, ofJobs) {
		all[s.Labels.String()] = s
	}
	return sortedValues(all)
}

func sortedValues[T any](m map[string]T) []T {
	return lists.Map(slices.Sorted(maps.Keys(m)), func(key string) T { return m[key] })
}

func (j *judgement) judgeTargets() {
	if j.up.err != nil {
		j.reportUnchecked(subjectTargets, "%v", j.up.err)
		return
	}
	ours := j.ourTargets()
	if len(ours) == 0 {
		j.reportUnchecked(subjectTargets, "the server has no `up` series for etcd-monitor or etcd")
	}

	failing := map[string]target{}
	for _, t := range filter(j.targets.value, func(t target) bool { return t.LastError != "" }) {
		failing[j.targetKey(t.Labels)] = t
	}
	job := func(s sample) string { return j.targetKey(s.Labels.without("instance")) }
	answers := map[string]bool{}
	for _, s := range ours {
		answers[job(s)] = answers[job(s)] || s.Value != 0
	}

	for _, s := range ours {
		t := Target{Labels: s.Labels.without(nameLabel), Up: s.Value != 0}
		if !t.Up {
			j.reportDownTarget(&t, failing[j.targetKey(s.Labels)], criticalIf(!answers[job(s)]))
		}
		j.report.Targets = append(j.report.Targets, t)
	}
	j.judgeEmptyTargets()
}

// reportDownTarget adds a finding that explains why a target is down. listed is the target's entry in the server's
// target list, or the zero value if it has none.
func (j *judgement) reportDownTarget(t *Target, listed target, severity cluster.Severity) {
	item := j.targetKey(t.Labels)
	c := scrapeFailure{
		reason: "unknown", text: "the reason is unknown, because this server does not list them as failing",
		advice: "Check the server that scrapes them. A removed target can remain visible for five minutes.",
	}
	switch {
	case listed.LastError != "":
		c, t.Error = classifyScrapeError(listed), sanitize(listed.LastError)
		item += ": " + t.Error
	case j.targets.err != nil:
		j.reportUnchecked(subjectTargets, "cannot determine why they are down: %v", j.targets.err)
	}

	t.Reason = c.reason
	j.addFinding(Finding{Code: codeTargetDown, Severity: severity, Text: "Targets are down: " + c.text + ".", Advice: c.advice}, item)
}

// judgeEmptyTargets reports targets that are up but expose none of the series that identify a cluster.
func (j *judgement) judgeEmptyTargets() {
	useful := map[string]bool{}
	for _, set := range j.sets {
		if set.err != nil {
			return // judgeSeries reports this error.
		}
		exporters, _ := set.probeLayout()
		maps.Copy(useful, exporters)
		maps.Copy(useful, targetAddressSet(set.markers))
	}

	up := j.up.value
	ours, guessed := targetAddressSet(slices.Concat(up.recentlySeen, up.selected)), targetAddressSet(up.likelyEtcd)
	for _, s := range slices.Concat(up.selected, up.likelyEtcd, up.inSameJobs) {
		address := s.Labels.address()
		if s.Value == 0 || useful[address] || !ours[address] && !guessed[address] {
			continue
		}
		f := Finding{
			Code: codeTargetEmpty, Severity: cluster.Warning, Text: "Targets are up, but their series show no etcd cluster.",
			Advice: "If they are etcd or etcd-monitor, check their port and any metric filters.",
		}
		if !ours[address] {
			f.Severity = Info
		}
		j.addFinding(f, j.targetKey(s.Labels))
	}
}
