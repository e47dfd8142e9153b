package main

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestReportPrintsFailuresAndSummary(t *testing.T) {
	events := `{"Action":"start","Package":"a"}
{"Action":"run","Package":"a","Test":"TestGood"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"=== RUN   TestGood\n"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"    hidden\n"}
{"Action":"pass","Package":"a","Test":"TestGood","Elapsed":1.5}
{"Action":"output","Package":"a","Test":"TestSoak","Output":"    takes long\n"}
{"Action":"skip","Package":"a","Test":"TestSoak"}
{"Action":"output","Package":"a","Test":"TestMissing","Output":"    *** NO DATABASE ***\n"}
{"Action":"skip","Package":"a","Test":"TestMissing"}
{"Action":"output","Package":"a","Test":"TestGood/3.5","Output":"    ` + suite.OtherTier + `rules\n"}
{"Action":"skip","Package":"a","Test":"TestGood/3.5"}
{"Action":"output","Package":"a","Test":"TestBad/part","Output":"    why\n"}
{"Action":"fail","Package":"a","Test":"TestBad/part","Elapsed":2}
{"Action":"output","Package":"a","Test":"TestBad","Output":"--- FAIL: TestBad (2.00s)\n"}
{"Action":"fail","Package":"a","Test":"TestBad","Elapsed":2}
{"Action":"output","Package":"a","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"output","Package":"a","Output":"FAIL\ta\t3s\n"}
{"Action":"fail","Package":"a","Elapsed":3}
go: a message of its own
{"Time":"2026-01-01T00:00:00Z","Action":"run","Package":"b","Test":"TestParent"}
{"Time":"2026-01-01T00:00:07Z","Action":"cont","Package":"b","Test":"TestParent"}
{"Time":"2026-01-01T00:00:11Z","Action":"pass","Package":"b","Test":"TestParent","Elapsed":0.5}
{"Action":"output","Package":"b","Output":"PASS\n"}
{"Action":"output","Package":"b","Output":"ok  \tb\t1s\n"}
{"Action":"pass","Package":"b","Elapsed":1}
`
	want := `    *** NO DATABASE ***
    why
--- FAIL: TestBad (2.00s)
FAIL	a	3s
go: a message of its own
ok  	b	1s
panic: test timed out

The slowest tests:
     4.0s  b TestParent
     2.0s  a TestBad
     1.5s  a TestGood
     0.0s  a TestHangs
     0.0s  a TestMissing
     0.0s  a TestSoak

Tests: 2 passed, 1 failed, 2 skipped, 0 in other tiers
Subtests: 0 passed, 1 failed, 0 skipped, 1 in other tiers
`
	var out strings.Builder
	r := newReport(&out, false)
	for line := range strings.Lines(events) {
		r.add(line)
	}
	r.printUnfinished()
	r.summarize()

	if out.String() != want {
		t.Errorf("%s\nwant\n%s", out.String(), want)
	}
}
