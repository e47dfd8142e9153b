package operator

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

var phases = map[string]string{
	"healthy": v1alpha1.PhaseRunning, "degraded": v1alpha1.PhaseDegraded, "unhealthy": v1alpha1.PhaseUnhealthy,
}

func healthStatus(a *clusterReport) metav1.ConditionStatus {
	switch phases[a.State] {
	case v1alpha1.PhaseRunning:
		return metav1.ConditionTrue
	case "":
		return metav1.ConditionUnknown
	}
	return metav1.ConditionFalse
}

// message returns the text of the Healthy condition: the summary, the IDs of the findings and the first
// recommended step.
func (a *clusterReport) message() string {
	var ids []string
	for _, f := range a.Findings {
		ids = lists.AppendNew(ids, string(f.ID))
	}
	if len(ids) == 0 {
		return a.Summary
	}

	text := a.Summary + " Findings: " + strings.Join(ids, ", ") + "."
	faults, _ := check.SplitFaultsAndRemarks(a.Findings)
	if steps := check.Plan(faults); len(steps) > 0 {
		text += " Next: " + steps[0].String()
	}
	return text
}

// status builds an EtcdCluster's status from the exporter's report a, or from err if there is no report. From
// the previous status it keeps only the conditions' transition times, and any message whose only change is a
// measured value; see setCondition.
func (t *target) status(a *clusterReport, err error) v1alpha1.EtcdClusterStatus {
	s := v1alpha1.EtcdClusterStatus{Phase: v1alpha1.PhaseUnknown, Conditions: slices.Clone(t.Status.Conditions)}
	set := func(kind string, is metav1.ConditionStatus, reason, message string) {
		setCondition(&s.Conditions, metav1.Condition{Type: kind, Status: is, Reason: reason, Message: message, ObservedGeneration: t.Generation})
	}
	t.setSecretCondition(&s.Conditions)
	switch {
	case t.invalidErr != nil:
		set(v1alpha1.ConditionMonitored, metav1.ConditionFalse, "Invalid", t.invalidErr.Error())
		set(v1alpha1.ConditionHealthy, metav1.ConditionUnknown, "NotMonitored", t.invalidErr.Error())
		return s
	case errors.Is(err, errNotLoaded), errors.Is(err, errNotObserved):
		set(v1alpha1.ConditionMonitored, metav1.ConditionFalse, "NotLoaded", err.Error())
		set(v1alpha1.ConditionHealthy, metav1.ConditionUnknown, "NotMonitored", err.Error())
		return s
	}

	s.ServiceName = endpoints(&t.EtcdCluster)[0] // A valid target has at least one endpoint.
	if err != nil {
		set(v1alpha1.ConditionMonitored, metav1.ConditionUnknown, "NoResponse", "etcd-monitor is not responding: "+err.Error())
		set(v1alpha1.ConditionHealthy, metav1.ConditionUnknown, "NoResponse", "etcd-monitor is not responding: "+err.Error())
		return s
	}

	sentences := slices.Concat([]string{"The cluster is monitored under the name " + t.clusterName() + "."}, t.ignoredSettings(), t.warnings)
	set(v1alpha1.ConditionMonitored, metav1.ConditionTrue, "Valid", strings.Join(sentences, " "))
	s.Phase = cmp.Or(phases[a.State], v1alpha1.PhaseUnknown)
	reason := s.Phase
	if len(a.Reasons) > 0 {
		reason = cmp.Or(a.Reasons[0].Alert, reason)
	}
	set(v1alpha1.ConditionHealthy, healthStatus(a), reason, a.message())
	t.addMembers(&s, a)
	return s
}

// setSecretCondition sets the SecretCurrent condition, which shows whether the credentials in use match the
// Secret's current contents. The condition is removed if the object references no Secret.
func (t *target) setSecretCondition(list *[]metav1.Condition) {
	c := metav1.Condition{
		Type: v1alpha1.ConditionSecretCurrent, Status: metav1.ConditionFalse,
		Reason: t.readFailure.reason, Message: t.readFailure.text, ObservedGeneration: t.Generation,
	}
	switch {
	case t.secret == nil && t.readFailure.reason == "":
		meta.RemoveStatusCondition(list, c.Type)
		return
	case t.readFailure.reason == "":
		c.Status, c.Reason, c.Message = metav1.ConditionTrue, "Read", "The Secret "+t.secret.Name+" was read."
	case t.readFailure.reason == "Unreadable":
		c.Status = metav1.ConditionUnknown
	}

	if t.secret != nil && c.Status != metav1.ConditionTrue {
		c.Message += ". A cached copy is still in use, but it will be lost when the etcd-monitor pod is replaced."
	}
	setCondition(list, c)
}

func (t *target) addMembers(s *v1alpha1.EtcdClusterStatus, a *clusterReport) {
	urls, healthyMembers := externalURLs(&t.EtcdCluster), 0
	for _, m := range a.Members {
		member := v1alpha1.EtcdMember{MemberID: m.ID, Name: m.Name, State: m.State, Version: m.Version, IsLearner: m.IsLearner}
		member.ExtensionClientURL = cmp.Or(urls[m.ID], urls[decimalID(m.ID)])
		if len(m.ClientURLs) > 0 {
			member.Endpoint = m.ClientURLs[0]
		}
		if m.State == "healthy" {
			healthyMembers++
		}
		s.Members = append(s.Members, member)
	}

	// The exporter remembers members that it cannot reach, and 0/3 would report them as down.
	isUnmeasured := s.Phase == v1alpha1.PhaseUnknown && healthyMembers == 0
	if len(s.Members) > 0 && !isUnmeasured {
		s.HealthyMembers = fmt.Sprintf("%d/%d", healthyMembers, len(s.Members))
	}
}

// decimalID converts a hexadecimal member ID to the decimal form that kstone uses. It returns "" if the ID is invalid.
func decimalID(id string) string {
	n, err := strconv.ParseUint(id, 16, 64)
	if err != nil {
		return ""
	}
	return strconv.FormatUint(n, 10)
}

// setCondition sets a status condition. It keeps the old message if only the measurements in it have changed,
// because a slow disk would otherwise cause an update in every round.
func setCondition(list *[]metav1.Condition, c metav1.Condition) {
	c.Message = display.Truncate(c.Message, maxMessageBytes, "...")
	if old := meta.FindStatusCondition(*list, c.Type); old != nil && old.Status == c.Status && old.Reason == c.Reason &&
		measurementPattern.ReplaceAllString(old.Message, "") == measurementPattern.ReplaceAllString(c.Message, "") {
		c.Message = old.Message
	}
	meta.SetStatusCondition(list, c)
}

// maxMessageBytes is the length in bytes at which a condition's message is truncated. The API server rejects a
// status that contains a message longer than 32 KiB.
const maxMessageBytes = 4 << 10

var measurementPattern = lazyregexp.New(`[0-9.]+ (ms|s|seconds|KiB|MiB|GiB|writes)\b`)
