package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotations of an EtcdCluster. They have the names that kstone gave them.
const (
	// FeatureAnnotation selects the inspections, as in "healthy=true,alarm=true". Each has
	// an EtcdInspection with its result.
	FeatureAnnotation = "kstone.tkestack.io/feature"
	// ExternalURLAnnotation has URLs at which members can be reached from outside, as in
	// "MEMBER_ID:URL,MEMBER_ID:URL".
	ExternalURLAnnotation = "extClientURL"
	// AddressAnnotation has the address of an imported cluster.
	AddressAnnotation = "importedAddr"
	// SecretAnnotation names the Secret, as NAME or NAMESPACE/NAME.
	SecretAnnotation = "certName"
)

// EtcdCluster is an etcd cluster for etcd-monitor to monitor. In metrics, alerts and on the
// status page, it has the name NAMESPACE/NAME. Deleting the object ends the monitoring and
// does not touch etcd.
//
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Healthy",type=string,JSONPath=`.status.healthyMembers`,description="Healthy members, and all"
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.members[0].version`
// +kubebuilder:printcolumn:name="Monitored",type=string,JSONPath=`.status.conditions[?(@.type=="Monitored")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Healthy")].message`
type EtcdCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   EtcdClusterSpec   `json:"spec,omitempty"`
	Status EtcdClusterStatus `json:"status,omitempty"`
}

// EtcdClusterSpec says where the cluster is, and how to log in.
type EtcdClusterSpec struct {
	// Where the cluster comes from: "imported" is one that exists already.
	// +kubebuilder:validation:Enum=imported
	ClusterType string `json:"clusterType,omitempty"`
	// Client addresses of members, such as https://10.0.0.1:2379. One is enough, as the other
	// members are discovered, unless the Secret has a password. Without this field, the addresses come from the annotations
	// importedAddr and extClientURL.
	Endpoints []string `json:"endpoints,omitempty"`
	// The credentials for etcd. Not needed if it accepts anonymous clients.
	SecureConfig *SecureConfig `json:"secureConfig,omitempty"`
	// For your information: the API version that clients use. etcd-monitor always uses v3.
	// +kubebuilder:validation:Enum=v2;v3
	StorageBackend string `json:"storageBackend,omitempty"`
	// For your information. The versions that members run are in status.members.
	Version string `json:"version,omitempty"`
	// For your information: the number of members.
	// +kubebuilder:validation:Minimum=0
	Size int32 `json:"size,omitempty"`
}

// SecureConfig has the credentials for a cluster.
type SecureConfig struct {
	// A Secret in the namespace of this object, with any of these keys: ca.crt to verify
	// etcd; tls.crt and tls.key for a client certificate; username and password. After a
	// change, etcd-monitor connects anew: within 30 seconds with up to 300 objects, and within
	// two minutes with 1,000.
	TLSSecret corev1.LocalObjectReference `json:"tlsSecret,omitempty"`
}

// The conditions of an EtcdCluster.
const (
	// ConditionSecretCurrent is False if the Secret is gone or forbidden, Unknown if it cannot be read.
	ConditionSecretCurrent = "SecretCurrent"
	// ConditionMonitored is False if the object or its Secret is wrong.
	ConditionMonitored = "Monitored"
	// ConditionHealthy is False if the cluster needs attention, Unknown if that is not known.
	ConditionHealthy = "Healthy"
)

// The phases of an EtcdCluster.
const (
	PhaseRunning   = "Running"
	PhaseDegraded  = "Degraded"
	PhaseUnhealthy = "Unhealthy"
	PhaseUnknown   = "Unknown"
)

// EtcdClusterStatus is what etcd-monitor last reported about the cluster. It is not updated while
// no operator is running.
type EtcdClusterStatus struct {
	// Running: the cluster is healthy; Degraded: the cluster works, but needs attention; Unhealthy: it does not serve
	// requests, or is about to stop; Unknown: see the conditions.
	Phase string `json:"phase,omitempty"`
	// The first of the addresses that the object gives.
	ServiceName string `json:"serviceName,omitempty"`
	// The number of healthy members and of all, such as 2/3.
	HealthyMembers string `json:"healthyMembers,omitempty"`
	// The members, including learners, by name.
	Members []EtcdMember `json:"members,omitempty"`
	// Monitored: whether etcd-monitor has loaded this generation of the object; its message also
	// names what is ignored. Healthy: whether the cluster is, as seen with these endpoints and
	// credentials. SecretCurrent, if the object names a Secret: whether that could be read; if
	// not, an earlier copy may be in use.
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// EtcdMember is a member of the cluster.
type EtcdMember struct {
	// The ID in hexadecimal, as printed by etcdctl.
	MemberID string `json:"memberId,omitempty"`
	// Empty if the member has never started.
	Name string `json:"name,omitempty"`
	// healthy, degraded, unhealthy or unknown.
	State string `json:"state,omitempty"`
	// The client URL that the member advertises.
	Endpoint string `json:"endpoint,omitempty"`
	// Its URL in the annotation extClientURL.
	ExtensionClientURL string `json:"extensionClientUrl,omitempty"`
	// The version of etcd. Empty if the member does not respond.
	Version string `json:"version,omitempty"`
	// A learner receives all data, but does not vote.
	IsLearner bool `json:"isLearner,omitempty"`
}
