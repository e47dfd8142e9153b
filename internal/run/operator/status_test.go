package operator

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

func parse(t *testing.T, text string) *clusterReport {
	t.Helper()
	var a clusterReport
	ok(t, json.Unmarshal([]byte(text), &a))
	return &a
}

const twoOfThree = `{"state": "degraded", "summary": "Member m3 does not answer.", "version": "3.6.5",
	"reasons": [{"code": "member_down", "alert": "EtcdMemberDown", "message": "Member m3 does not answer."}],
	"members": [
		{"id": "1f", "name": "m1", "client_urls": ["https://10.0.0.1:2379"], "state": "healthy", "version": "3.6.5", "raft_lag_entries": 0},
		{"id": "2", "name": "m2", "client_urls": [], "state": "healthy", "version": "3.6.5", "is_learner": true, "raft_lag_entries": 3},
		{"id": "3", "name": "m3", "client_urls": [], "state": "unhealthy", "version": null, "raft_lag_entries": null}]}`

func TestClusterStatusReflectsExporterReport(t *testing.T) {
	wrong := named("x", nil, "a:1")
	wrong.invalidErr = errors.New("endpoints: wrong")
	for _, tt := range []struct {
		name                      string
		target                    *target
		answer                    string
		err                       error
		phase, members            string
		monitored, healthy        metav1.ConditionStatus
		monitoredWhy, healthyWhy  string
		healthyText, firstVersion string
	}{
		{"degraded", named("x", nil, "a:1"), twoOfThree, nil, "Degraded", "2/3", "True", "False", "Valid", "EtcdMemberDown", "Member m3 does not answer.", "3.6.5"},
		{"healthy", named("x", nil, "a:1"), `{"state": "healthy", "summary": "Fine."}`, nil, "Running", "", "True", "True", "Valid", "Running", "Fine.", ""},
		{"not known", named("x", nil, "a:1"), `{"state": "unknown", "summary": "Why?", "reasons": [{}]}`, nil, "Unknown", "", "True", "Unknown", "Valid", "Unknown", "Why?", ""},
		{
			"members are only remembered", named("x", nil, "a:1"), `{"state": "unknown", "summary": "Why?", "members": [{"state": "unknown"}]}`, nil,
			"Unknown", "", "True", "Unknown", "Valid", "Unknown", "Why?", "",
		},
		{"wrong", wrong, "", nil, "Unknown", "", "False", "Unknown", "Invalid", "NotMonitored", "endpoints: wrong", ""},
		{"not loaded", named("x", nil, "a:1"), "", errNotLoaded, "Unknown", "", "False", "Unknown", "NotLoaded", "NotMonitored", errNotLoaded.Error(), ""},
		{"silent", named("x", nil, "a:1"), "", errors.New("refused"), "Unknown", "", "Unknown", "Unknown", "NoResponse", "NoResponse", "etcd-monitor is not responding: refused", ""},
	} {
		var a *clusterReport
		if tt.answer != "" {
			a = parse(t, tt.answer)
		}
		s := tt.target.status(a, tt.err)
		monitored, healthy := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionMonitored), meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionHealthy)
		if s.Phase != tt.phase || s.HealthyMembers != tt.members || monitored.Status != tt.monitored || monitored.Reason != tt.monitoredWhy ||
			healthy.Status != tt.healthy || healthy.Reason != tt.healthyWhy || healthy.Message != tt.healthyText {
			t.Errorf("%s: %+v", tt.name, s)
		}
		if len(s.Members) > 0 && s.Members[0].Version != tt.firstVersion {
			t.Errorf("%s: %+v", tt.name, s.Members)
		}
		tt.target.Status = s
		if again := tt.target.status(a, tt.err); !reflect.DeepEqual(again, s) {
			t.Errorf("%s: changed without a reason:\n%+v\n%+v", tt.name, s, again)
		}
	}
}

// TestExternalURLsAcceptDecimalAndHexIDs: the annotation has the IDs of members in decimal, as kstone writes
// them, or as etcdctl does.
func TestExternalURLsAcceptDecimalAndHexIDs(t *testing.T) {
	c := named("x", nil, "a:1")
	c.Annotations = map[string]string{v1alpha1.ExternalURLAnnotation: "31:https://out:1,2:https://out:2"}
	s := c.status(parse(t, twoOfThree), nil)
	if s.Members[0].ExtensionClientURL != "https://out:1" || s.Members[1].ExtensionClientURL != "https://out:2" || s.Members[2].ExtensionClientURL != "" {
		t.Errorf("%+v", s.Members)
	}
}

// TestLatencyChangeKeepsConditionMessage checks that the latency, which differs in every round, does not cause a status update.
func TestLatencyChangeKeepsConditionMessage(t *testing.T) {
	c := named("x", nil, "a:1")
	slow := func(text string) string {
		c.Status = c.status(parse(t, `{"state": "degraded", "summary": "`+text+`"}`), nil)
		return meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionHealthy).Message
	}
	slow("The disk takes 120 ms.")
	if got := slow("The disk takes 3 seconds."); got != "The disk takes 120 ms." {
		t.Error(got)
	}
	if got := slow("81% are used."); got != "81% are used." {
		t.Error(got)
	}
	if got := slow("82% are used."); got != "82% are used." {
		t.Error(got)
	}
}

func TestInspectionStatusForEachType(t *testing.T) {
	const two = `"members": [{"name": "m1", "raft_lag_entries": 0}, {"name": "m2", "raft_lag_entries": 5000}]`
	const limit = `"thresholds": [{"name": "watchers", "value": 1}, {"name": "max_error_ratio", "value": 0.05}]`
	for _, tt := range []struct{ kind, answer, phase, message string }{
		{"healthy", `{"state": "healthy", "summary": "Fine."}`, "Passed", "Fine."},
		{"healthy", twoOfThree, "Failed", "Member m3 does not answer."},
		{"healthy", `{"state": "unknown", "summary": "Why?"}`, "Unknown", "Why?"},
		{"alarm", twoOfThree, "Passed", "No alarm is active."},
		{"alarm", `{"version": "3.6.5", "alarms": [{"type": "NOSPACE", "member_name": "m1"}]}`, "Failed", "Active alarms: NOSPACE on m1."},
		{"alarm", `{}`, "Unknown", "No member is responding."},
		{"request", `{"error_rate": 0.01, ` + limit + `}`, "Passed", "The request error rate is within the limit of 5%."},
		{"request", `{"error_rate": 0.06, ` + limit + `}`, "Failed", "More than 5% of requests are failing."},
		{"request", `{"error_rate": 0.1, "thresholds": [{"name": "max_error_ratio", "value": 0.07}]}`, "Failed", "More than 7% of requests are failing."},
		{"request", `{"error_rate": null, ` + limit + `}`, "Unknown", "The request error rate is not yet available from the members' metrics."},
		{"request", `{"error_rate": 0.06}`, "Unknown", "No error rate threshold (max_error_rate) is configured."},
		{"consistency", `{` + two + `, "data_comparison": {"members": 2, "differs": false}}`, "Passed", "No member is behind, and all voting members had the same data at the last comparison."},
		{"consistency", `{` + two + `, "data_comparison": {"members": 2, "differs": true}}`, "Failed", "The members have different data."},
		{"consistency", `{` + two + `, "data_comparison": {"members": 0}}`, "Unknown", "Data could be compared for only 0 of 2 voting members. If authentication is enabled, the comparison requires the root role."},
		{"consistency", `{` + two + `}`, "Unknown", "No member is behind, but their data was not compared. If the chart's extraArgs include --collector.hash, the comparison runs after five minutes by default."},
		{"consistency", `{"members": [{"name": "m1", "raft_lag_entries": 0}]}`, "Unknown", "The data was not compared, because there is only one voting member."},
		{"consistency", `{"members": [{"name": "m1", "raft_lag_entries": 5001}, {"name": "m2"}]}`, "Failed", "These members are more than 5000 raft entries behind: m1."},
		{"consistency", twoOfThree, "Unknown", "These members are not responding: m3."},
		{"consistency", `{}`, "Unknown", "No member is responding."},
		{"consistency", `{"findings": [{"id": "data_inconsistent", "text": "Different."}]}`, "Failed", "Different."},
		{"", twoOfThree, "Unknown", "inspectionType is missing."},
	} {
		i := &v1alpha1.EtcdInspection{Spec: v1alpha1.EtcdInspectionSpec{ClusterName: "x", InspectionType: tt.kind}}
		s := inspectionStatus(i, named("x", nil), parse(t, tt.answer))
		if s.Phase != tt.phase || s.Conditions[0].Message != tt.message {
			t.Errorf("%s of %s: %+v", tt.kind, tt.answer, s)
		}
	}
	i := &v1alpha1.EtcdInspection{Spec: v1alpha1.EtcdInspectionSpec{ClusterName: "x", InspectionType: "alarm"}}
	if s := inspectionStatus(i, nil, nil); s.Phase != "Unknown" || s.Conditions[0].Message != "There is no EtcdCluster x in this namespace." {
		t.Errorf("%+v", s)
	}
	if s := inspectionStatus(i, named("x", nil), nil); s.Phase != "Unknown" || s.Conditions[0].Message != "The cluster is not monitored. See the EtcdCluster's status for the reason." {
		t.Errorf("%+v", s)
	}
}

func TestFeatureAnnotationEnablesInspections(t *testing.T) {
	c := &v1alpha1.EtcdCluster{}
	c.Annotations = map[string]string{v1alpha1.FeatureAnnotation: "healthy=true, alarm=false,request,backup=true,consistency=true"}
	if got := enabledInspections(c); !reflect.DeepEqual(got, map[string]bool{"healthy": true, "consistency": true}) {
		t.Error(got)
	}
}

// The status mentions every ignored setting, and its message never exceeds the API server's limit.
func TestStatusListsIgnoredSettings(t *testing.T) {
	c := named("x", map[string][]byte{"password": []byte("p")}, "a:1")
	c.Annotations = map[string]string{
		v1alpha1.FeatureAnnotation: "healthy=true,backup=false,alarms=true", v1alpha1.SecretAnnotation: "other", v1alpha1.AddressAnnotation: "b:1",
	}
	message := func() string {
		return meta.FindStatusCondition(c.status(parse(t, twoOfThree), nil).Conditions, v1alpha1.ConditionMonitored).Message
	}
	if got := message(); strings.Count(got, "is ignored") != 4 || !strings.Contains(got, `"alarms=true"`) {
		t.Error(got)
	}

	c.Annotations[v1alpha1.FeatureAnnotation] = strings.Repeat("x,", 10_000)
	if n := len(message()); n > 32<<10 {
		t.Errorf("%d bytes", n)
	}
}
