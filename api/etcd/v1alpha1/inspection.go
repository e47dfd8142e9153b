package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// The types of inspections.
const (
	InspectHealthy     = "healthy"
	InspectAlarm       = "alarm"
	InspectRequest     = "request"
	InspectConsistency = "consistency"
)

// EtcdInspection is one question about an EtcdCluster that is answered all the time.
// etcd-monitor creates those that the cluster's annotation kstone.tkestack.io/feature lists,
// as in "healthy=true,alarm=true", and deletes them with the cluster.
//
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterName`
// +kubebuilder:printcolumn:name="Type",type=string,JSONPath=`.spec.inspectionType`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Passed")].message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type EtcdInspection struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   EtcdInspectionSpec   `json:"spec,omitempty"`
	Status EtcdInspectionStatus `json:"status,omitempty"`
}

// EtcdInspectionSpec is the question.
type EtcdInspectionSpec struct {
	// The name of an EtcdCluster in the same namespace.
	ClusterName string `json:"clusterName,omitempty"`
	// healthy: the cluster is, with all its members. alarm: no alarm is active. request: not
	// too many requests fail (max_error_rate in etcd-monitor's configuration). consistency:
	// no member is behind, and all voting members had the same data when they were last compared.
	// That is Unknown unless etcd-monitor runs with --collector.hash.
	// +kubebuilder:validation:Enum=healthy;alarm;request;consistency
	InspectionType string `json:"inspectionType,omitempty"`
	// For your information: who inspects. It is always etcd-monitor.
	InspectionProvider string `json:"inspectionProvider,omitempty"`
}

// ConditionPassed is the condition of an EtcdInspection. Its message is the reason.
const ConditionPassed = "Passed"

// The phases of an EtcdInspection; PhaseUnknown is the third.
const (
	PhasePassed = "Passed"
	PhaseFailed = "Failed"
)

// EtcdInspectionStatus is the answer.
type EtcdInspectionStatus struct {
	// Passed, Failed or Unknown.
	Phase string `json:"phase,omitempty"`
	// Passed: the answer, with the reason.
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}
