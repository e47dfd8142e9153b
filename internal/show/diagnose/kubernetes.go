package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// busy is how many requests per second the clients of one version must make to be taken for API
// servers, rather than for an occasional backup or etcdctl.
const busy = 0.5

// APIServers are API servers of Kubernetes with the same version of etcd's library.
type APIServers struct {
	Client     string   `json:"client_version"` // of the library, such as 3.5
	Kubernetes string   `json:"kubernetes"`     // the versions that have it, such as 1.22 to 1.33
	Members    []string `json:"members"`        // of etcd, that they use

	etcd cluster.Release
}

// APIServersOf returns the API servers that use the cluster, the oldest first, as far as the
// version of their library reveals them. There are none if Kubernetes does not use the cluster.
func APIServersOf(v *fleet.View) []APIServers {
	all := []APIServers{}
	if !cluster.IsTrue(v.Kubernetes) {
		return all
	}
	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		for _, r := range v.Usage[m.ID].Versions {
			k, known := cluster.KubernetesOf(r.Name).Get()
			if !known || r.PerSecond < busy {
				continue
			}
			at := slices.IndexFunc(all, func(s APIServers) bool { return s.Client == r.Name })
			if at < 0 {
				at = len(all)
				all = append(all, APIServers{Client: r.Name, Kubernetes: k.Versions, etcd: k.Etcd})
			}
			all[at].Members = append(all[at].Members, m.Label)
		}
	}
	slices.SortFunc(all, func(a, b APIServers) int { return a.etcd.Compare(b.etcd) })
	return all
}

// Explain says which clients the API servers are; "" for none.
func Explain(servers []APIServers) string {
	var parts []string
	for _, s := range servers {
		parts = append(parts, fmt.Sprintf("%s is Kubernetes %s", s.Client, s.Kubernetes))
	}
	if len(parts) == 0 {
		return ""
	}
	return "API servers have these versions: " + strings.Join(parts, ", ") + "."
}

// matchingKubernetes says with which Kubernetes a release of etcd comes, if that is newer than the oldest of
// the servers.
func matchingKubernetes(s []APIServers, to cluster.Release) string {
	k, known := cluster.KubernetesWith(to).Get()
	if len(s) == 0 || !known || k.Etcd.Compare(s[0].etcd) <= 0 {
		return ""
	}
	return fmt.Sprintf("This version comes with Kubernetes %s; the API servers here are of %s.", k.Versions, s[0].Kubernetes)
}

// skew returns what is wrong between the servers, and between them and etcd.
func skew(s []APIServers, all []group) []Finding {
	var found []Finding
	if len(s) > 1 {
		f := Finding{Severity: info, Link: "https://kubernetes.io/releases/version-skew-policy/"}
		var versions []string
		for _, k := range s {
			versions = append(versions, k.Kubernetes)
			for _, m := range k.Members {
				if !slices.Contains(f.Members, m) {
					f.Members = append(f.Members, m)
				}
			}
		}
		f.Text = fmt.Sprintf("API servers of different versions use this cluster, to judge by their etcd library: Kubernetes %s. Finish the upgrade.", strings.Join(versions, " and "))
		found = append(found, f)
	}

	if len(s) == 0 || s[len(s)-1].etcd.Compare(cluster.Release{3, 6}) < 0 {
		return found
	}
	old := Finding{
		Severity: cluster.Warning, Link: "https://github.com/kubernetes/kubernetes/blob/master/cmd/kubeadm/app/constants/constants.go",
		Text: fmt.Sprintf("Kubernetes 1.34 and later requires etcd %s or later.", cluster.LeastForKubernetes),
	}
	for _, g := range all {
		if g.release.Compare(cluster.LeastForKubernetes) < 0 {
			old.Members = append(old.Members, g.members...)
		}
	}
	if len(old.Members) > 0 {
		found = append(found, old)
	}
	return found
}
