package cascade

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Selector holds the flags that select objects. An empty field matches everything.
type Selector struct {
	Namespace, Resource, Name string
}

// Check returns an error if the flags do not form a valid selection.
func (s Selector) Check() error {
	switch {
	case s.Name != "" && s.Resource == "":
		return errors.New("--name needs --resource")
	case s.Namespace == "" && s.Resource == "":
		return errors.New("select objects with --namespace or --resource")
	case strings.ContainsAny(s.Namespace+s.Resource+s.Name, "/*"), strings.Contains(s.Namespace+s.Resource, ","):
		return errors.New("--namespace, --resource and --name each take one name, as in --namespace=shop --resource=deployments --name=web")
	}
	return nil
}

// flagsFor returns the flags that select an object.
func flagsFor(n kubernetes.Name) string {
	resource, namespace, name := quoted(n)
	switch {
	case n.Resource == namespaces:
		return "--namespace=" + name
	case n.Namespace == "":
		return fmt.Sprintf("--resource=%s --name=%s", resource, name)
	}
	return fmt.Sprintf("--namespace=%s --resource=%s --name=%s", namespace, resource, name)
}

// quoted returns the parts of a name, quoted for a shell. The names of RBAC objects can contain any character
// except a slash.
func quoted(n kubernetes.Name) (resource, namespace, name string) {
	return display.ShellQuote(n.Resource.String()), display.ShellQuote(n.Namespace), display.ShellQuote(n.Name)
}

// shortNames maps the kubectl short names that users are likely to have typed in a delete command to their resources.
var shortNames = map[string]string{
	"cm": "configmaps", "crd": "customresourcedefinitions", "crds": "customresourcedefinitions", "deploy": "deployments",
	"ds": "daemonsets", "ns": "namespaces", "pv": "persistentvolumes", "pvc": "persistentvolumeclaims",
	"rs": "replicasets", "sa": "serviceaccounts", "sts": "statefulsets", "svc": "services",
}

// selection is a Selector whose resource has been resolved against the history.
type selection struct {
	Selector
	resource kubernetes.Resource // zero if no resource was given or the history does not contain it
}

// resolve looks up the selector's resource among the keys in the history. As in kubectl, the core group takes
// precedence.
func (s Selector) resolve(h *History, plane kubernetes.ControlPlane) (selection, error) {
	if s.Resource == "" {
		return selection{Selector: s}, nil
	}

	word, group, _ := strings.Cut(strings.ToLower(s.Resource), ".")
	word = cmp.Or(shortNames[word], word)
	found := map[string]kubernetes.Resource{}
	for key := range h.Keys {
		n, ok := plane.Name(key)
		if r := n.Resource; ok && (r.Name == word || r.Name == plural(word)) && (group == "" || r.Group == group) {
			found[r.String()] = r
		}
	}

	names := slices.Sorted(maps.Keys(found))
	switch {
	case len(names) == 0:
		return selection{Selector: s}, nil
	case len(names) > 1 && found[names[0]].Group != "":
		return selection{}, fmt.Errorf("--resource=%s is ambiguous: choose one of %s", s.Resource, strings.Join(names, ", "))
	}
	return selection{Selector: s, resource: found[names[0]]}, nil
}

func (s selection) selects(n kubernetes.Name) bool {
	if s.Resource == "" {
		return n.Namespace == s.Namespace || s.isNamespace(n)
	}
	return n.Resource == s.resource && (s.Name == "" || n.Name == s.Name) && (s.Namespace == "" || n.Namespace == s.Namespace)
}

func (s selection) leftToController(o Object) bool { return o.replaceable() && s.resource != pods }

func (s selection) isNamespace(n kubernetes.Name) bool {
	return n == kubernetes.Name{Resource: namespaces, Name: s.Namespace}
}
