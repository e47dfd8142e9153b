package kubernetes

import (
	"cmp"
	"strings"
)

// Resource is a resource of the Kubernetes API. The name alone does not identify one: any group
// can have its own events or secrets.
type Resource struct {
	Name  string // the plural
	Group string // empty for the core group
}

// The resources of the core group that a census has advice for.
var (
	Events  = Resource{Name: "events"}
	Secrets = Resource{Name: "secrets"}
)

// String returns the resource as kubectl calls it: pods, deployments.apps.
func (r Resource) String() string {
	if r.Group == "" {
		return r.Name
	}
	return r.Name + "." + r.Group
}

// withoutGroup lists, by group, the resources whose keys do not contain their group. DIRECTORY=NAME
// is one that has another name in keys. masterleases, peerserverleases and ranges are internal to
// the API server, which does not serve them.
var withoutGroup = map[string]string{
	"": "configmaps controllers=replicationcontrollers events limitranges masterleases minions=nodes namespaces peerserverleases " +
		"persistentvolumeclaims persistentvolumes pods podtemplates ranges resourcequotas secrets serviceaccounts " +
		"services/endpoints=endpoints services/specs=services",
	"admissionregistration.k8s.io": "mutatingadmissionpolicies mutatingadmissionpolicybindings mutatingwebhookconfigurations " +
		"validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations",
	"apps":                         "controllerrevisions daemonsets deployments replicasets statefulsets",
	"autoscaling":                  "horizontalpodautoscalers",
	"batch":                        "cronjobs jobs",
	"certificates.k8s.io":          "certificatesigningrequests clustertrustbundles podcertificaterequests",
	"coordination.k8s.io":          "leasecandidates leases",
	"discovery.k8s.io":             "endpointslices",
	"flowcontrol.apiserver.k8s.io": "flowschemas prioritylevelconfigurations",
	"internal.apiserver.k8s.io":    "storageversions",
	"networking.k8s.io":            "ingress=ingresses ingressclasses ipaddresses networkpolicies servicecidrs",
	"node.k8s.io":                  "runtimeclasses",
	"policy":                       "poddisruptionbudgets podsecuritypolicy=podsecuritypolicies",
	"rbac.authorization.k8s.io":    "clusterrolebindings clusterroles rolebindings roles",
	"resource.k8s.io":              "deviceclasses devicetaintrules resourceclaims resourceclaimtemplates resourceslices",
	"scheduling.k8s.io":            "priorityclasses",
	"storage.k8s.io":               "csidrivers csinodes csistoragecapacities storageclasses volumeattachments volumeattributesclasses",
	"storagemigration.k8s.io":      "storageversionmigrations",

	// These are the resources of OpenShift that it encrypts, or that have another name in keys.
	"oauth.openshift.io": "oauth/accesstokens=oauthaccesstokens oauth/authorizetokens=oauthauthorizetokens " +
		"oauth/clientauthorizations=oauthclientauthorizations oauth/clients=oauthclients",
	"route.openshift.io": "routes",
	"user.openshift.io":  "useridentities=identities",
}

// builtIn has the same resources by their directory.
var builtIn = func() map[string]Resource {
	found := map[string]Resource{}
	for group, list := range withoutGroup {
		for entry := range strings.FieldsSeq(list) {
			directory, name, _ := strings.Cut(entry, "=")
			found[directory] = Resource{cmp.Or(name, directory), group}
		}
	}
	return found
}()

// BuiltIn returns the built-in resource that is stored in a directory directly below the prefix
// of an API server, such as minions or services/specs. objectGroup is the group of an object in
// it, or empty if none can be read. ok is false if there is no such resource, or if the object
// shows that an aggregated API server uses the directory for a resource of its own.
func BuiltIn(directory, objectGroup string) (r Resource, ok bool) {
	r, ok = builtIn[directory]
	switch objectGroup {
	case r.Group, "", "extensions", "events.k8s.io": // the last two are other views of the same objects
		return r, ok
	}
	return Resource{}, false
}
