package operator

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/api/etcd/v1alpha1"
)

// ignoredSettings returns a message for each setting in the object or its Secret that has no effect.
func (t *target) ignoredSettings() []string {
	var list []string
	say := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }

	annotated := t.Annotations[v1alpha1.SecretAnnotation]
	namespace, _, qualified := strings.Cut(annotated, "/")
	switch named := t.Spec.SecureConfig != nil && t.Spec.SecureConfig.TLSSecret.Name != ""; {
	case annotated != "" && named:
		say("The %s annotation is ignored, because spec.secureConfig specifies a Secret.", v1alpha1.SecretAnnotation)
	case qualified && namespace != t.Namespace:
		say("The namespace in the %s annotation is ignored: only Secrets in %s are read.", v1alpha1.SecretAnnotation, t.Namespace)
	}

	if t.secret != nil && t.secret.Username == "" && t.secret.files["password"] != nil {
		say("The password in the Secret is ignored, because there is no username.")
	}
	if len(t.Spec.Endpoints) > 0 && t.Annotations[v1alpha1.AddressAnnotation] != "" {
		say("The %s annotation is ignored, because spec.endpoints is set.", v1alpha1.AddressAnnotation)
	}

	for pair := range strings.SplitSeq(t.Annotations[v1alpha1.FeatureAnnotation], ",") {
		pair = strings.TrimSpace(pair)
		name, value, _ := strings.Cut(pair, "=")
		if pair != "" && value != "false" && (inspectors[name] == nil || value != "true") {
			say("%q in the %s annotation is ignored: use healthy=true, alarm=true, request=true or consistency=true.",
				pair, v1alpha1.FeatureAnnotation)
		}
	}
	return list
}
