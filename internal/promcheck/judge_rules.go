package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// owns reports whether a loaded rule belongs to any version of the set. The alert name alone is not enough,
// because other projects also use names such as EtcdMemberDown.
func (s *ruleSet) owns(l loadedRule) bool {
	return s.customRule(l.Name, l.Labels).Off || slices.ContainsFunc(s.rules, func(r *rule) bool {
		ourAlert := r.Alert != "" && l.Labels["origin"] == r.Labels["origin"]
		return l.Name == r.name() && (r.Record != "" || ourAlert || l.group == r.group) || ourAlert && l.group == r.group
	})
}

// judgeRules compares the loaded rules with the bundled rules, and returns the sets whose series should be checked.
func (j *judgement) judgeRules() (used []*setFacts) {
	if j.rules.err != nil {
		j.reportUnchecked(subjectRules, "%v", j.rules.err)
	}

	var idle []*setFacts
	for _, set := range j.scrapedSets() {
		switch loaded := filter(j.rules.value, set.owns); {
		case len(loaded) > 0:
			j.compareRules(set, j.extractScopes(loaded))
			used = append(used, set)
		case len(set.recorded) > 0:
			j.reportUnchecked(subjectRules, "this server has the recorded series but not their rules: check the server that evaluates the rules")
			used = append(used, set)
		case set.err != nil:
			j.reportUnchecked(subjectSeries, "%v", set.err)
		case len(set.markers) > 0:
			idle = append(idle, set)
		}
	}

	if len(used) == 0 {
		j.judgeNoRules()
		return idle
	}
	for _, set := range idle {
		j.addFinding(Finding{
			Code: codeSetUnused, Severity: Info, Advice: "If you want its alerts: " + renderAdvice(set.name),
			Text: fmt.Sprintf("The %s rule set is not in use, although its series are scraped.", set.name),
		})
	}
	return used
}

func (j *judgement) judgeNoRules() {
	const none = "None of the bundled rules is loaded, so no alert can fire."
	switch {
	case j.rules.err != nil:
	case len(j.rules.value) == 0 && j.settings.err != nil:
		// VictoriaMetrics without -vmalert.proxyURL returns an empty list, whatever vmalert has loaded.
		j.reportUnchecked(subjectRules, "this server lists no rules at all: check the server that evaluates them")
	case j.prometheus.reloadFailed.value:
		j.addFinding(Finding{Code: codeNoRules, Severity: cluster.Critical, Text: none, Advice: "Fix the failed reload first."})
	default:
		j.addFinding(Finding{
			Code: codeNoRules, Severity: cluster.Critical, Text: none,
			Advice: "Add the output of `etcd-monitor render rules` to `rule_files`. " +
				"If you use a PrometheusRule, its labels must match the Prometheus object's `ruleSelector`.",
		})
	}
}

func renderAdvice(set string) string {
	switch set {
	case rulefile.DataVolume:
		return "Load the output of `etcd-monitor render rules`, rendered with your configuration. " +
			"If you do not use the exporter's rules, render only the set " + set + ". With the chart, set `data_volume` under `config`."
	case rules.APIServer:
		set += " --quota=SIZE"
	}
	return fmt.Sprintf("Load the output of `etcd-monitor render rules %s`, rendered with your configuration.", set)
}

// similarity ranks how closely a loaded rule matches a bundled rule.
type similarity int

const (
	unrelated similarity = iota
	sameName
	sameLabels
	sameShape // only labels or numbers in the query differ
	sameQuery // only `for` or `keep_firing_for` differs
	same
)

// recordsQuota reports whether this is the recording rule for the database quota, whose expression is a value
// supplied by the user.
func (r *rule) recordsQuota() bool { return r.Record != "" && len(r.query.Selectors()) == 0 }

// similarityTo compares a loaded rule with r. It ignores annotations, which contain site-specific links. It also
// ignores extra labels, because the Helm chart adds the namespace and Thanos adds external labels.
func (r *rule) similarityTo(l loadedRule) similarity {
	if l.Name != r.name() {
		return unrelated
	}
	if !maps.Equal(l.Labels.only(slices.Collect(maps.Keys(r.Labels))...), r.Labels) {
		return sameName
	}

	theirs, err := r.normalize(l.Query)
	keep := cmp.Or(l.KeepFiringFor, l.VMKeepFiringFor)
	waits := l.Duration == time.Duration(r.For).Seconds() && (keep == nil || *keep == time.Duration(r.KeepFiringFor).Seconds())
	switch {
	case r.recordsQuota(), theirs == r.normalForms && waits:
		return same
	case theirs == r.normalForms:
		return sameQuery
	case err == nil && theirs.Shape == r.normalForms.Shape && waits:
		return sameShape
	}
	return sameLabels
}

// normalize returns the normal form of a query. It skips parsing if the query is identical to the rule's expression.
func (r *rule) normalize(query string) (promql.NormalForms, error) {
	if query == r.Expr {
		return r.normalForms, nil
	}
	return promql.Normalize(query)
}

// loadedCopy is a loaded rule together with its similarity to the corresponding bundled rule.
type loadedCopy struct {
	loadedRule

	similarity similarity
}

// matchLoadedRules maps each bundled rule to its loaded copies. Loaded rules with no bundled counterpart are stored under
// the nil key. Several rules can share a name, so the closest matches are assigned first, and ties go to the
// rule with the fewest copies.
func (s *ruleSet) matchLoadedRules(loaded []loadedRule) map[*rule][]loadedCopy {
	type choice struct {
		loadedCopy

		closest []*rule
	}
	choices := make([]choice, len(loaded))
	for i, l := range loaded {
		c := choice{loadedRule: l, closest: []*rule{nil}}
		for _, r := range s.rules {
			switch like := r.similarityTo(l); {
			case like > c.similarity:
				c.similarity, c.closest = like, []*rule{r}
			case like == c.similarity && like != unrelated:
				c.closest = append(c.closest, r)
			}
		}
		choices[i] = c
	}
	slices.SortStableFunc(choices, func(a, b choice) int { return cmp.Compare(b.similarity, a.similarity) })

	copies := map[*rule][]loadedCopy{}
	for _, c := range choices {
		r := slices.MinFunc(c.closest, func(a, b *rule) int { return len(copies[a]) - len(copies[b]) })
		copies[r] = append(copies[r], c.loadedCopy)
	}
	return copies
}

// expectedRules returns the rules that must be loaded. It infers from the loaded rules whether helper alerts were
// omitted, because Helm chart users have no configuration file to pass to the check.
func (j *judgement) expectedRules(set *ruleSet) []*rule {
	loaded := func(r *rule) bool { return len(j.loadedCopies[r]) > 0 }
	if slices.ContainsFunc(set.rules, func(r *rule) bool { return r.isHelper() && r.Alert != rules.WatchdogAlert && loaded(r) }) {
		return set.rules
	}
	return filter(set.rules, func(r *rule) bool { return !r.isHelper() || loaded(r) || r.Alert == rules.WatchdogAlert && j.watchdog })
}

func (j *judgement) compareRules(set *setFacts, loaded []loadedRule) {
	loaded = j.judgeRulesTurnedOff(set.ruleSet, loaded)
	copies := set.matchLoadedRules(loaded)
	maps.Copy(j.loadedCopies, copies)
	expected := j.expectedRules(set.ruleSet)
	count := RuleCount{Set: set.name, Expected: len(expected)}
	var missing []string
	pages, broken := false, map[*rule]bool{}
	scoped := slices.ContainsFunc(loaded, func(l loadedRule) bool { return l.scope != nil })

	for _, r := range expected {
		broken[r] = !slices.ContainsFunc(copies[r], func(c loadedCopy) bool { return !c.isFailing() })
		switch {
		case len(copies[r]) == 0:
			missing, pages = append(missing, r.title()), pages || r.isCritical()
		case copies[r][0].similarity == same:
			count.Current++
		}
		j.judgeLoadedCopies(set.name, r, copies[r])
		if r.Alert != "" || !scoped { // Recording rules have no release label, so one copy per release would look like a duplicate.
			j.judgeDuplicateRules(set, copies[r])
		}
	}
	j.report.Rules = append(j.report.Rules, count)

	if len(missing) > 0 {
		j.addFinding(Finding{
			Code: codeRulesMissing, Severity: criticalIf(pages), Advice: renderAdvice(set.name),
			Text: fmt.Sprintf("Some %s rules are missing.", set.name),
		}, missing...)
	}
	// A missing rule counts as broken only if the loaded rules are from this version. Alerts from another version
	// may not need the same recorded series.
	if otherVersion := j.judgeRuleDifferences(set.name, copies); otherVersion {
		maps.DeleteFunc(broken, func(r *rule, _ bool) bool { return len(copies[r]) == 0 })
	}
	maps.Copy(j.brokenRules, broken)
}

func (l loadedRule) isFailing() bool { return l.Health == "err" || l.LastError != "" }

// judgeLoadedCopies reports loaded copies of a rule that are failing or were rendered without a quota.
func (j *judgement) judgeLoadedCopies(set string, r *rule, copies []loadedCopy) {
	for _, c := range copies {
		switch {
		case c.isFailing():
			j.addFinding(Finding{
				Code: codeRulesFailing, Severity: criticalIf(r.isCritical()), Text: fmt.Sprintf("Some %s rules are failing.", set),
				Advice: "If the error is about duplicate series, scrape each target only once, or keep the label that distinguishes the series.",
			}, r.title()+": "+sanitize(c.LastError))
		case c.Health != "ok":
			j.reportUnchecked(subjectRules, "some have not been evaluated yet: try again in a minute")
		}
		if r.recordsQuota() && strings.TrimSpace(c.Query) == strings.TrimSpace(r.Expr) {
			j.addFinding(Finding{
				Code: codeNoQuota, Severity: cluster.Warning, Advice: renderAdvice(set),
				Text: "The rules were rendered without a quota, so the database size alerts cannot fire.",
			})
		}
	}
}

// judgeRuleDifferences reports loaded rules that differ from the bundled rules. It returns true if different
// settings cannot explain the differences.
func (j *judgement) judgeRuleDifferences(set string, copies map[*rule][]loadedCopy) (otherVersion bool) {
	differences := map[similarity]string{
		unrelated: "not part of this version", sameName: "different labels", sameLabels: "different expression",
		sameShape: "different labels or numbers in the expression", sameQuery: "different `for` or `keep_firing_for`",
	}
	var items []string
	for _, list := range copies {
		for _, c := range filter(list, func(c loadedCopy) bool { return c.similarity != same }) {
			items = append(items, sanitize(fmt.Sprintf("%s: %s (%s)", c.Name, differences[c.similarity], c.file)))
			otherVersion = otherVersion || c.similarity != sameShape
		}
	}

	switch {
	case otherVersion:
		j.addFinding(Finding{
			Code: codeRulesOutdated, Severity: cluster.Warning, Advice: renderAdvice(set),
			Text: fmt.Sprintf("Some %s rules are outdated or have been edited.", set),
		}, items...)
	case len(items) > 0:
		j.addFinding(Finding{
			Code: codeRulesOtherSettings, Severity: cluster.Warning,
			Text:   fmt.Sprintf("Some %s rules seem to have been edited, or rendered with different `prometheus` settings.", set),
			Advice: "Run this command with the --config.file that was used to render them. Otherwise: " + renderAdvice(set),
		}, items...)
	}
	return otherVersion
}
