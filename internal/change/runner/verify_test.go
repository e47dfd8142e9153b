package runner

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestLastStepSucceedsOnlyIfAllMembersAnswerWithNoOtherData(t *testing.T) {
	const usable, doubtful, other, silent = "is usable", "NOT CONFIRMED AS USABLE", "OTHER DATA", "could not be read back"
	const incomplete = "not all planned members were compared"
	compared := func(members ...string) func(*finding) { return func(f *finding) { f.Compared = members } }
	unknownID := func(e *step.Expected) { e.ClusterID = "" }
	refused := errors.New("connection refused")

	for name, c := range map[string]struct {
		seen       func(*finding)
		plan       func(*step.Expected)
		want, says string
	}{
		"as planned":             {want: usable, says: "Compared 2 of 2"},
		"written since":          {seen: func(f *finding) { f.Revision = 90 }, want: usable},
		"compacted since":        {seen: func(f *finding) { f.keys = cluster.Opt[int64]{} }, want: usable},
		"only the ID is planned": {plan: func(e *step.Expected) { *e = step.Expected{ClusterID: "c1"} }, want: usable},
		"a new name or address":  {seen: compared("a=http://x:1", "y=http://b:1"), want: usable},

		"another cluster":    {seen: func(f *finding) { f.ClusterIDs = []string{"d2"} }, want: other, says: "cluster d2"},
		"one old member":     {seen: func(f *finding) { f.ClusterIDs, f.Data = []string{"c1", "d2"}, "unknown" }, want: other},
		"old and leaderless": {seen: func(f *finding) { f.ClusterIDs, f.silence = []string{"d2"}, refused }, want: other},
		"the members differ": {seen: func(f *finding) { f.Data = "different" }, plan: unknownID, want: other},
		"a former majority":  {seen: func(f *finding) { f.oldMajority = []string{"c"} }, plan: unknownID, want: other, says: "through c"},
		"older data":         {seen: func(f *finding) { f.Revision = 6 }, want: other},
		"other keys":         {seen: func(f *finding) { f.keys = cluster.Known[int64](0) }, want: other},

		"no answer": {seen: func(f *finding) { *f = finding{silence: refused} }, want: silent, says: "a plan of its own"},
		"no quorum": {seen: func(f *finding) { f.silence = refused }, want: silent, says: "connection refused"},

		"no comparison":            {seen: func(f *finding) { f.Data, f.ClusterIDs = "unknown", nil }, want: incomplete},
		"a missing member":         {seen: compared("a=http://a:1"), want: incomplete, says: "missing from the comparison: b="},
		"another in its place":     {seen: compared("a=http://a:1", "y=http://y:1"), want: incomplete, says: "not in the plan"},
		"an extra member":          {seen: compared("a=http://a:1", "b=http://b:1", "y=http://y:1"), want: doubtful, says: "not in the plan"},
		"one member matches twice": {seen: compared("a=http://b:1"), want: incomplete, says: "Compared 1 of 2"},
		"an alarm":                 {seen: func(f *finding) { f.Warnings = []string{"no room."} }, want: doubtful, says: "Warning: no room."},
		"a lock":                   {seen: func(f *finding) { f.doubts = []string{"it is locked."} }, want: doubtful, says: "Warning: it is locked."},
	} {
		planned := []step.Member{{Name: "a", PeerURLs: []string{"http://a:1"}}, {Name: "b", PeerURLs: []string{"http://b:1"}}}
		expected := step.Expected{Members: planned, ClusterID: "c1", Revision: 7, Keys: new(3)}
		if c.plan != nil {
			c.plan(&expected)
		}
		seen := finding{
			Data: "same", Compared: []string{"a=http://a:1", "b=http://b:1"}, ClusterIDs: []string{"c1"}, Revision: 7,
			keys: cluster.Known[int64](3),
		}
		if c.seen != nil {
			c.seen(&seen)
		}

		remarks, verdict := judge(expected, seen)
		_, succeeds := errors.AsType[outcome](verdict)
		said := fmt.Sprint(remarks, verdict)
		if !strings.Contains(said, c.want) || !strings.Contains(said, c.says) ||
			succeeds != (c.want == usable || c.want == doubtful) || errors.Is(verdict, ErrNotConfirmed) != (c.want == silent || c.want == incomplete) {
			t.Errorf("%s: %s", name, said)
		}
	}
}
