package kubernetes

import (
	"cmp"
	"strings"
	"sync"
)

// Resource identifies a Kubernetes API resource. The name alone is ambiguous, because any API group can
// define its own events or secrets.
type Resource struct {
	Name  string // the plural name, such as pods
	Group string // empty for the core group
}

// Core resources for which the database analysis (package census) gives specific advice.
var (
	Events  = Resource{Name: "events"}
	Secrets = Resource{Name: "secrets"}
)

// String returns the resource name as kubectl writes it, such as pods or deployments.apps.
func (r Resource) String() string {
	if r.Group == "" {
		return r.Name
	}
	return r.Name + "." + r.Group
}

// builtInByGroup lists, by API group, the resources whose keys do not contain the group. An entry
// DIRECTORY=NAME marks a resource whose key directory differs from its name. masterleases, peerserverleases
// and ranges are internal to the API server and are not served.
var builtInByGroup = map[string]string{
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

	// OpenShift resources are listed only if they are encrypted or use a different name in keys.
	"oauth.openshift.io": "oauth/accesstokens=oauthaccesstokens oauth/authorizetokens=oauthauthorizetokens " +
		"oauth/clientauthorizations=oauthclientauthorizations oauth/clients=oauthclients",
	"route.openshift.io": "routes",
	"user.openshift.io":  "useridentities=identities",
}

// builtInByDirectory maps each key directory to the built-in resource stored in it.
var builtInByDirectory = sync.OnceValue(func() map[string]Resource {
	found := map[string]Resource{}
	for group, list := range builtInByGroup {
		for entry := range strings.FieldsSeq(list) {
			directory, name, _ := strings.Cut(entry, "=")
			found[directory] = Resource{cmp.Or(name, directory), group}
		}
	}
	return found
})

// BuiltIn returns the built-in resource stored in a directory directly under an API server's prefix, such as
// minions or services/specs. objectGroup is the API group of an object in that directory, or "" if no object
// is readable. ok is false if there is no such resource, or if objectGroup shows that an aggregated API
// server uses the directory for its own resource.
func BuiltIn(directory, objectGroup string) (r Resource, ok bool) {
	r, ok = builtInByDirectory()[directory]
	switch objectGroup {
	case r.Group, "", "extensions", "events.k8s.io": // The two named groups are aliases for built-in resources.
		return r, ok
	}
	return Resource{}, false
}
