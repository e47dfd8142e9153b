package platform

import (
	"encoding/json"
	"maps"
	"os/exec"
	"strings"
	"testing"
)

// fakeClient answers the last step from variables. The drills run that step with the real client.
const fakeClient = `case $* in
  'repair corrupt'*) printf '%s\n' "$COMPARISON"; echo 'Run member replace.' >&2 ;;
  unlock*) printf '%s\n' "$LOCK" ;;
  *--rev=7*) [ -n "$COUNT" ] && printf '"Count" : %s\n' "$COUNT" ;;
  'get  --prefix'*) [ -z "$DENIED" ] ;;
esac`

func TestLastStepFailsOnlyOnEvidenceOfOtherData(t *testing.T) {
	type fields = map[string]any
	const usable, doubtful, other = "is usable", "NOT CONFIRMED", "OTHER DATA"
	compared := func(members ...string) fields { return fields{"compared": members} }
	noID := func(e *Expected) { e.ClusterID = "" }

	for _, c := range []struct {
		name       string
		comparison fields
		variable   string
		plan       func(*Expected)
		want, says string
	}{
		{name: "as planned", want: usable, says: "Compared 2 of 2"},
		{name: "written since", comparison: fields{"confirmed_revision": 90}, want: usable},
		{name: "compacted since", variable: "COUNT=", want: usable},
		{name: "only the ID is planned", plan: func(e *Expected) { *e = Expected{ClusterID: "c1"} }, want: usable},
		{name: "a new name or address", comparison: compared("a=http://x:1", "y=http://b:1"), want: usable},

		{name: "another cluster", comparison: fields{"cluster_ids": []string{"d2"}}, want: other, says: "cluster d2"},
		{name: "one old member", comparison: fields{"cluster_ids": []string{"c1", "d2"}, "data": "unknown"}, want: other},
		{name: "another cluster without a login", comparison: fields{"cluster_ids": []string{"d2"}}, variable: "DENIED=1", want: other},
		{name: "the members differ", comparison: fields{"data": "different"}, plan: noID, want: other},
		{name: "older data", comparison: fields{"confirmed_revision": 6}, want: other},
		{name: "other keys", variable: "COUNT=0", want: other},

		{name: "the platform chooses the ID", plan: noID, want: doubtful, says: "cannot know the ID"},
		{name: "a given token", plan: func(e *Expected) { e.Ambiguous = &Change{DataDir: "d", Mark: "m"} }, want: doubtful, says: "same token"},
		{name: "no access", variable: "DENIED=1", want: doubtful, says: "a plan of its own"},
		{name: "no comparison", comparison: fields{"data": "unknown", "cluster_ids": []string{}}, want: doubtful},
		{name: "a missing member", comparison: compared("a=http://a:1"), want: doubtful, says: "missing from the comparison: b="},
		{name: "an extra member", comparison: compared("a=http://a:1", "b=http://b:1", "y=http://y:1"), want: doubtful, says: "not in the plan"},
		{name: "one member matches twice", comparison: compared("a=http://b:1"), want: doubtful, says: "Compared 1 of 2"},
		{name: "an alarm", comparison: fields{"warnings": []string{"no room."}}, want: doubtful, says: "Warning: no room."},
		{name: "a lock", variable: `LOCK="holders": [`, want: doubtful, says: "are blocked"},
		{name: "an unknown lock", variable: "LOCK=", want: doubtful},
	} {
		expected := Expected{Members: []PlannedMember{{"a", "http://a:1"}, {"b", "http://b:1"}}, ClusterID: "c1", Revision: 7, Keys: new(3)}
		if c.plan != nil {
			c.plan(&expected)
		}

		comparison := fields{
			"data": "same", "compared": []string{"a=http://a:1", "b=http://b:1"},
			"cluster_ids": []string{"c1"}, "confirmed_revision": 7, "warnings": []string{},
		}
		maps.Copy(comparison, c.comparison)
		text, err := json.MarshalIndent(comparison, "", "  ")
		if err != nil {
			t.Fatal(err)
		}

		cmd := exec.CommandContext(t.Context(), "sh", "-c", VerifyDataStep(`sh -c "$CLIENT" client`, expected).At(Site{}).Commands[0])
		cmd.Env = append(cmd.Environ(), "CLIENT="+fakeClient, "COMPARISON="+string(text), "COUNT=3", `LOCK="holders": []`, "DENIED=", c.variable)
		out, err := cmd.CombinedOutput()

		says := func(text string) bool { return strings.Contains(string(out), text) }
		if !says(c.want) || !says(c.says) || (err != nil) != (c.want == other) || says("succeeded") != (c.want == usable) {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
		if says("member replace") { // After a restore, that advice would spread the wrong backup.
			t.Errorf("%s: the advice of repair corrupt is shown:\n%s", c.name, out)
		}
	}
}
