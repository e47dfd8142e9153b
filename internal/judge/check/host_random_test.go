package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/reporttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestReportsShowRandomHostEvidence combines the cases of the host tables with random clusters and logs. Only
// diagnose inspects a host, so the API and the status page never get such evidence.
func TestReportsShowRandomHostEvidence(t *testing.T) {
	var cases []hostCase
	var inLogs []check.ID
	for _, entry := range check.All() {
		cases = append(cases, hostCasesOf(entry.ID)...)
		if slices.Contains(entry.Needs, check.Log) {
			inLogs = append(inLogs, entry.ID)
		}
	}

	random := suite.Random(t)
	for i := range 1000 {
		c := checktest.OneOf(random, cases...)
		s := newScene(t, c.given)
		if random.IntN(4) > 0 {
			s.cluster = checktest.Random(random)
		}
		for range random.IntN(3) {
			s.logged = append(s.logged, randomLogFinding(random, inLogs))
		}

		t.Run(fmt.Sprint(i, " ", c.name), func(t *testing.T) {
			reporttest.ExpectReadable(t, reporttest.Shown(t, reporttest.OnHost(s.cluster, s.here, s.logs())))
		})
	}
}

func randomLogFinding(random *rand.Rand, ids []check.ID) check.Finding {
	return check.Finding{
		ID: checktest.OneOf(random, ids...), Severity: checktest.OneOf(random, critical, warning, info), Source: check.Log,
		Member: checktest.OneOf(random, "", "m1", "2"), Text: "The log shows it.",
		Ended: checktest.OneOf(random, time.Time{}, time.Time{}, checktest.Now.Add(-time.Minute)),
	}
}
