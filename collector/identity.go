package collector

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Neither names nor cluster IDs are unique, so the rules must be told whose good news may cancel an exporter's page.
var clusterIdentity = gauge("etcd_monitor_cluster_identity",
	"Which exporters are declared to watch the same cluster. An exporter can cancel the pages of those whose own subject it has too. "+
		"The value is 1 for its own subject, and 0 for that of exporters that do not know the cluster ID yet. "+
		"Absent under the default name without a group.", "cluster", "subject")

func collectIdentity(s *sink, view *fleet.View) {
	declared := declarationOf(view, s.group)
	if declared == "" {
		return
	}

	id := view.Track.LastCluster
	s.add(clusterIdentity, boolToFloat(id == 0), declared)
	if id != 0 {
		s.add(clusterIdentity, 1, declared+"/"+id.String())
	}
}

// declarationOf returns a text that is equal for the exporters that the user has declared to watch one cluster under
// this name. It is empty if the exporter stands alone.
func declarationOf(view *fleet.View, group string) string {
	// The chart calls the second cluster of kOps default-events.
	isNameChosen := !strings.HasPrefix(view.Verdict.Cluster+"-", "default-")
	if isNameChosen {
		return "name"
	}
	if group == "" {
		return ""
	}

	// Many sites have a Helm release of the same name, so the group alone is not enough.
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", group, endpointSettingOf(view), authoritiesOf(view)))
	return fmt.Sprintf("%x", sum[:10])
}

// endpointSettingOf returns how the endpoints are configured. A discovered list would differ between exporters
// whenever one of them cannot look it up.
func endpointSettingOf(view *fleet.View) []string {
	if c := &view.Config; c.DNSSRV != "" || c.TargetsFile != "" {
		return []string{c.DNSSRV, c.DNSSRVName, c.TargetsFile}
	}
	return slices.Sorted(slices.Values(view.Config.Endpoints))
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
