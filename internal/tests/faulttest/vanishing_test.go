package faulttest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pagedFaults cause each page that a night can cause. Where one member is enough, it is the first.
var pagedFaults = []fault{
	{trouble: killed, hit: []int{1, 2}},
	{trouble: killed, hit: []int{0, 1, 2}},
	{trouble: partitioned, hit: []int{0, 1, 2}},
	{trouble: full, hit: []int{0}},
	{trouble: nearlyFull, hit: []int{0}},
	{trouble: filling, hit: []int{0}},
	{trouble: ownCluster, hit: []int{2}},
	{trouble: slowSyncs, hit: []int{0}},
	{trouble: slowReads, hit: []int{0, 1, 2}},
	{trouble: failingRequests, hit: []int{0}},
	{trouble: otherData, hit: []int{0}},
	{trouble: restored, hit: []int{0, 1, 2}},
	{trouble: twoLeaders, hit: []int{0, 1}},
	{trouble: expiringSoon, hit: []int{0}},
	{trouble: refusing, hit: []int{0, 1, 2}},
	{trouble: lockedOut, hit: []int{0}},
	{trouble: exporterDead, hit: []int{0}},
}

// losses take data away: the first member, its metrics, or the exporter.
var losses = map[string][]trouble{"member": {killed}, "metrics": {unscraped, unreadable}, "exporter": {exporterDead}}

// mayEnd lists the pages whose end is no flattery, by page and loss, each with its reason.
var mayEnd = map[string]string{
	"EtcdNetworkPartition member":          "EtcdQuorumLost, which it explains, stays",
	"EtcdNetworkPartition exporter":        "EtcdQuorumLost, which it explains, stays",
	"EtcdGRPCErrorBudgetBurn member":       "the failing member is dead, and all others are measured",
	"EtcdServerGRPCErrorBudgetBurn member": "the failing member is dead, and all others are measured",
}

// notStaged lists the pages that no night causes, each with the test that takes its data away.
var notStaged = map[string]string{
	"EtcdDataInconsistent":           "rules/tests/exporter_all_unseen.yml",
	"EtcdAPIServerDatabaseNearQuota": "rules/tests/apiserver_unseen.yml",
	"EtcdAPIServerWritesFailing":     "rules/tests/apiserver_unseen.yml",
}

const faultLasts = 75 * time.Minute

// nightOf returns a night with one fault, and with a loss of data that begins later and lasts as long.
func nightOf(f fault, lostAt time.Duration, loss []trouble) night {
	f.owner, f.from, f.to = "north", time.Minute, faultLasts
	n := night{exporters: 1, exporterRules: true, nativeRules: true, busy: true, faults: []fault{f}}
	for _, what := range loss {
		n.faults = append(n.faults, fault{trouble: what, owner: "north", hit: []int{0}, from: lostAt, to: faultLasts})
	}
	return n
}

// pagesFiringAt returns the keys of the pages that fire at a time.
func (f firings) pagesFiringAt(at time.Duration) (keys []string) {
	for _, key := range slices.Sorted(maps.Keys(f)) {
		if strings.Contains(key, "/critical ") && slices.ContainsFunc(f[key], func(s span) bool { return s.From <= at && at < s.To }) {
			keys = append(keys, key)
		}
	}
	return keys
}

func TestNoPageEndsBecauseItsDataVanishes(t *testing.T) {
	suite.Rules(t)

	var covered sync.Map
	t.Run("faults", func(t *testing.T) {
		for _, f := range pagedFaults {
			for loss := range losses {
				t.Run(fmt.Sprintf("%s %v/%s", f.trouble, f.hit, loss), func(t *testing.T) {
					t.Parallel()
					for _, page := range checkPagesOutlast(t, f, loss) {
						covered.Store(page, true)
					}
				})
			}
		}
	})

	for _, r := range rulesForPeople(t) {
		_, isCovered := covered.Load(r.Alert)
		if r.Labels["severity"] == "critical" && !isCovered && notStaged[r.Alert] == "" {
			t.Errorf("no fault causes %s", r.Alert)
		}
	}
}

// checkPagesOutlast requires the pages for a fault to go on after a loss of data, and returns their names.
func checkPagesOutlast(t *testing.T, f fault, loss string) (pages []string) {
	lostAt, end := 20*time.Minute, 40*time.Minute
	if f.trouble == filling { // It pages only near its end.
		lostAt, end = faultLasts-13*time.Minute, faultLasts-time.Minute
	}
	fired := nightOf(f, lostAt, losses[loss]).input(end).firing(t, ruleFiles())

	for _, key := range fired.pagesFiringAt(lostAt - time.Second) {
		page, _, _ := strings.Cut(key, "/")
		pages = append(pages, page)
		lasts := func(s span) bool { return s.From < lostAt && s.To >= end }
		if !slices.ContainsFunc(fired[key], lasts) && mayEnd[page+" "+loss] == "" {
			t.Errorf("the %s is lost at %v, and %s fires only %v", loss, lostAt, key, fired[key])
		}
	}

	if len(pages) == 0 {
		t.Error("nothing pages")
	}
	return pages
}

// A page that is still pending reads only the last minutes to see whether its fault goes on.
func TestUnreadableMetricsAreNotTakenForRecovery(t *testing.T) {
	suite.Rules(t)
	files := []string{promptRules(t, readRuleGroups(t, ruleFiles()...))}

	for _, lostAt := range []time.Duration{330 * time.Second, 6 * time.Minute} {
		t.Run(fmt.Sprint(lostAt), func(t *testing.T) {
			t.Parallel()
			in := nightOf(fault{trouble: failingRequests, hit: []int{0}}, lostAt, losses["metrics"]).input(15 * time.Minute)
			in.Evaluation = recommendedEvaluation
			fired := in.firing(t, files)
			for _, page := range []string{"EtcdGRPCErrorBudgetBurn", "EtcdServerGRPCErrorBudgetBurn"} {
				if len(fired.of(page+"/critical")) == 0 {
					t.Errorf("%s does not fire", page)
				}
			}
		})
	}
}
