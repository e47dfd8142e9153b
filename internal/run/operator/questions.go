package operator

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// inspectors maps each inspection type to the function that evaluates it from the exporter's report. The
// result is Unknown if the report lacks the necessary data.
var inspectors = map[string]func(*clusterReport) (metav1.ConditionStatus, string){
	v1alpha1.InspectHealthy: func(a *clusterReport) (metav1.ConditionStatus, string) {
		return healthStatus(a), a.message()
	},
	v1alpha1.InspectAlarm: func(a *clusterReport) (metav1.ConditionStatus, string) {
		var active []string
		for _, alarm := range a.Alarms {
			text := alarm.Type
			if alarm.Member != "" {
				text += " on " + alarm.Member
			}
			active = append(active, text)
		}
		switch {
		case len(active) > 0:
			return metav1.ConditionFalse, "Active alarms: " + strings.Join(active, ", ") + "."
		case a.Version == nil:
			return metav1.ConditionUnknown, "No member is responding."
		}
		return metav1.ConditionTrue, "No alarm is active."
	},
	v1alpha1.InspectRequest: func(a *clusterReport) (metav1.ConditionStatus, string) {
		for _, t := range a.Thresholds {
			switch {
			case t.Name != config.ThresholdMaxErrorRatio:
			case a.Errors == nil:
				return metav1.ConditionUnknown, "The request error rate is not yet available from the members' metrics."
			case *a.Errors > t.Value:
				return metav1.ConditionFalse, fmt.Sprintf("More than %.4g%% of requests are failing.", 100*t.Value)
			default:
				return metav1.ConditionTrue, fmt.Sprintf("The request error rate is within the limit of %.4g%%.", 100*t.Value)
			}
		}
		return metav1.ConditionUnknown, "No error rate threshold (max_error_rate) is configured."
	},
	v1alpha1.InspectConsistency: inspectConsistency,
}

// inspectConsistency evaluates the consistency inspection. It passes only if the hashes of all voting members were
// compared, because members that have applied the same entries can still have different data.
func inspectConsistency(a *clusterReport) (metav1.ConditionStatus, string) {
	for _, f := range a.Findings {
		if f.ID.Has(check.Consistency) {
			return metav1.ConditionFalse, f.Text
		}
	}

	var behind, silent []string
	voters := 0
	for _, m := range a.Members {
		if !m.IsLearner {
			voters++
		}
		if m.Lag == nil {
			silent = append(silent, m.Name)
		} else if *m.Lag > cluster.MaxCaughtUpLag {
			behind = append(behind, m.Name)
		}
	}

	switch c := a.Comparison; {
	case len(behind) > 0:
		return metav1.ConditionFalse, fmt.Sprintf("These members are more than %d raft entries behind: %s.", cluster.MaxCaughtUpLag, strings.Join(behind, ", "))
	case len(a.Members) == 0:
		return metav1.ConditionUnknown, "No member is responding."
	case len(silent) > 0:
		return metav1.ConditionUnknown, "These members are not responding: " + strings.Join(silent, ", ") + "."
	case voters == 1:
		return metav1.ConditionUnknown, "The data was not compared, because there is only one voting member."
	case c == nil:
		return metav1.ConditionUnknown, "No member is behind, but their data was not compared. " +
			"If the chart's extraArgs include --collector.hash, the comparison runs after five minutes by default."
	case c.Differs == nil || c.Members < voters:
		return metav1.ConditionUnknown, fmt.Sprintf("Data could be compared for only %d of %d voting members. "+
			"If authentication is enabled, the comparison requires the root role.",
			c.Members, voters)
	case *c.Differs:
		return metav1.ConditionFalse, "The members have different data."
	}
	return metav1.ConditionTrue, "No member is behind, and all voting members had the same data at the last comparison."
}

var inspectionPhases = map[metav1.ConditionStatus]string{
	metav1.ConditionTrue: v1alpha1.PhasePassed, metav1.ConditionFalse: v1alpha1.PhaseFailed, metav1.ConditionUnknown: v1alpha1.PhaseUnknown,
}

// inspectionStatus returns the status of an EtcdInspection. cluster is the cluster that it references, or nil if that
// does not exist. a is the exporter's report on the cluster, or nil if there is none.
func inspectionStatus(i *v1alpha1.EtcdInspection, cluster *target, a *clusterReport) v1alpha1.EtcdInspectionStatus {
	s := v1alpha1.EtcdInspectionStatus{Conditions: i.Status.Conditions}
	passed, message := metav1.ConditionUnknown, "The cluster is not monitored. See the EtcdCluster's status for the reason."
	question := inspectors[i.Spec.InspectionType]
	switch {
	case cluster == nil:
		message = fmt.Sprintf("There is no EtcdCluster %s in this namespace.", i.Spec.ClusterName)
	case question == nil:
		message = "inspectionType is missing."
	case a != nil:
		passed, message = question(a)
	}

	s.Phase = inspectionPhases[passed]
	setCondition(&s.Conditions, metav1.Condition{
		Type: v1alpha1.ConditionPassed, Status: passed, Reason: s.Phase,
		Message: message, ObservedGeneration: i.Generation,
	})
	return s
}

// enabledInspections returns the inspection types that a cluster's feature annotation enables.
func enabledInspections(c *v1alpha1.EtcdCluster) map[string]bool {
	on := map[string]bool{}
	for pair := range strings.SplitSeq(c.Annotations[v1alpha1.FeatureAnnotation], ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
		if inspectors[name] != nil && value == "true" {
			on[name] = true
		}
	}
	return on
}
