package collector

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Names need not be unique, so a name cannot tell the rules whose good news may cancel an exporter's page.
var clusterIdentity = gauge("etcd_monitor_cluster_identity",
	"Which etcd cluster this is, whatever its name. Only an exporter with the same subject can cancel another's page. "+
		"The value is 1 for the cluster's own subject, and 0 for that of the exporter's group or of the cluster before a restore. "+
		"If there is no 1, the name has to do.", "cluster", "subject")

// defaultClusterID is the ID of every cluster that was first started with etcd's default peer URL. It stays when the
// cluster grows.
const defaultClusterID cluster.ID = 0xcdf818194e3a8c32

// vantage is where an exporter runs.
type vantage struct {
	group string // see [Options.Group]
	host  string // tells which loopback interface this process sees
}

// thisHost differs between machines, even cloned ones, and between containers that have networks of their own.
func thisHost() string {
	// Only Linux has the last two, and a part that is missing is equally so for all exporters on the host.
	name, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	network, _ := os.Readlink("/proc/self/ns/net")
	return name + string(boot) + network
}

func collectIdentity(s *sink, view *fleet.View) {
	own := s.vantage.identityOf(view, view.Track.Seen)
	if own != "" {
		s.add(clusterIdentity, 1, own)
	}

	// An exporter that is cut off may know no ID yet, or only the one before a restore.
	others := []string{s.vantage.groupIdentity(view)}
	if replaced := view.Track.Replaced; replaced.Main != 0 {
		others = append(others, s.vantage.identityOf(view, replaced))
	}
	for _, other := range slices.Compact(others) {
		if other != "" && other != own {
			s.add(clusterIdentity, 0, other)
		}
	}
}

// identityOf returns a text that is equal for two exporters only if they watch the same cluster. It is empty if the
// cluster's name has to do.
func (v vantage) identityOf(view *fleet.View, seen cluster.Membership) string {
	id := seen.Main
	var peerURLs, clientURLs []string
	for _, m := range seen.List {
		peerURLs, clientURLs = append(peerURLs, m.PeerURLs...), append(clientURLs, m.ClientURLs...)
	}

	// The chart calls the second cluster of kOps default-events.
	isNameChosen := !strings.HasPrefix(view.Verdict.Cluster+"-", "default-")
	isIDKnown := id != 0 && len(peerURLs) > 0
	isIDShared := !isIDKnown || cluster.AllLocal(peerURLs) // etcd derives it from the peer URLs.

	// Sites that are built from one template have the same peer URLs too, but each has its own CA.
	var authorities []string
	if !isNameChosen {
		authorities = authoritiesOf(view)
	}

	switch {
	case !isIDShared && id == defaultClusterID:
		return digestOf(id, peerURLs, authorities)
	case !isIDShared && len(authorities) > 0:
		return digestOf(id, authorities)
	case !isIDShared:
		return id.String()
	case !isNameChosen && v.group == "":
		return digestOf(v.host, view.Configured)
	case isIDKnown:
		return digestOf(id, clientURLs, v.machinesOf(view.Configured))
	case isNameChosen:
		return ""
	}
	return v.groupIdentity(view)
}

// groupIdentity includes the endpoints and the CA, because many sites have a Helm release of the same name.
func (v vantage) groupIdentity(view *fleet.View) string {
	if v.group == "" {
		return ""
	}
	return digestOf(v.group, view.Configured, authoritiesOf(view))
}

// authoritiesOf identifies the CAs that the exporter trusts. Beside a real CA, it leaves out leaf certificates: on
// RKE2, the file also holds the node's own.
func authoritiesOf(view *fleet.View) []string {
	trusted := lists.Filter(view.Certificates, func(c cluster.Certificate) bool { return c.Kind == "ca" })
	if signers := lists.Filter(trusted, func(c cluster.Certificate) bool { return !c.IsLeaf }); len(signers) > 0 {
		trusted = signers
	}
	return lists.Map(trusted, func(c cluster.Certificate) string { return fmt.Sprint(c.KeyID, c.NotAfter.Unix()) })
}

// machinesOf returns the hosts that the endpoints lead to, without duplicates.
func (v vantage) machinesOf(endpoints []string) []string {
	machines := lists.Map(endpoints, func(endpoint string) string {
		if etcd.Loopback(endpoint) {
			return v.host
		}
		return etcd.HostOf(endpoint)
	})
	slices.Sort(machines)
	return slices.Compact(machines)
}

func digestOf(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return fmt.Sprintf("%x", sum[:10])
}
