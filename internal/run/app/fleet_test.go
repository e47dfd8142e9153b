package app

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A fleet of 34 clusters of three members.
const (
	fleetClusters = 34
	fleetMembers  = 3 * fleetClusters
)

// fakeFleet starts clusters of three fake members in this process, which serve the metrics of
// real ones.
func fakeFleet(t testing.TB, clusters int) []*fake.Cluster {
	t.Helper()
	e := etcdtest.New(t, etcdtest.Options{})
	etcdtest.OK(t, e.Put(t.Context(), 20, 100))
	resp, err := http.Get(e.Member(0).MetricsURL())
	etcdtest.OK(t, err)
	text, err := io.ReadAll(resp.Body)
	etcdtest.OK(t, err)
	etcdtest.OK(t, resp.Body.Close())
	fleet := fake.Fleet(t, clusters, 3)
	for i, s := range fleet[0].Servers() { // Round trips are only kept for members of the cluster.
		text = bytes.ReplaceAll(text, fmt.Appendf(nil, `To="%x"`, e.Member(i).ID()), fmt.Appendf(nil, `To="%x"`, s.ID))
	}
	for _, c := range fleet {
		c.SetMetricsText(string(text))
	}
	return fleet
}

func fleetName(i int) string { return fmt.Sprintf("cluster-%02d", i) }

// secure makes the members of a cluster require client certificates, and returns its settings for
// the configuration file. As with kubeadm, each cluster has its own authority, and each member its
// own certificate: Go keeps equal ones only once, so a fleet that shared one would look too small.
func secure(t testing.TB, c *fake.Cluster, key crypto.Signer) string {
	t.Helper()
	ca, err := etcdtest.NewCA(t.TempDir(), "etcd-ca")
	etcdtest.OK(t, err)
	for i, s := range c.Servers() {
		name := fmt.Sprint("control-plane-", i)
		pair, err := ca.Issue(etcdtest.Cert{Name: name, Hosts: []string{name, "localhost", "127.0.0.1", "::1"}, Key: key})
		etcdtest.OK(t, err)
		config, err := ca.Config(pair)
		etcdtest.OK(t, err)
		config.ClientAuth = tls.RequireAndVerifyClientCert
		s.EnableTLS(config)
	}
	pair, err := ca.Issue(etcdtest.Cert{Name: "etcd-monitor", Key: key})
	etcdtest.OK(t, err)
	return fmt.Sprintf(", tls: {ca_file: %q, cert_file: %q, key_file: %q}", ca.File, pair.CertFile, pair.KeyFile)
}

// securedFile makes a fleet require client certificates, and returns its configuration file.
func securedFile(t testing.TB, fleet []*fake.Cluster) string {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048) // one for all: a thousand would take minutes
	etcdtest.OK(t, err)
	var settings []string
	for _, c := range fleet {
		settings = append(settings, secure(t, c, key))
	}
	return fleetFile(t, fleet, settings...)
}

// fleetFile is a configuration file that names one member of each cluster. Further settings are
// given for each cluster, or for none.
func fleetFile(t testing.TB, fleet []*fake.Cluster, settings ...string) string {
	t.Helper()
	settings = append(settings, make([]string, len(fleet))...)
	var b strings.Builder
	b.WriteString("clusters:\n")
	for i, c := range fleet {
		fmt.Fprintf(&b, "  - {name: %s, endpoints: [%q]%s}\n", fleetName(i), c.Endpoints()[0], settings[i])
	}
	file := filepath.Join(t.TempDir(), "fleet.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(b.String()), 0o600))
	return file
}

// TestFleetMetricsAreCompleteDespiteFailures tests that the metrics of a hundred members are complete and without duplicates,
// even if some of them fail.
func TestFleetMetricsAreCompleteDespiteFailures(t *testing.T) {
	suite.Alone(t) // A hundred members keep the processors busy.
	fleet := fakeFleet(t, fleetClusters)
	s := start(t, nil, func(o *Options) {
		o.Clusters = nil
		for i, c := range fleet {
			o.Clusters = append(o.Clusters, clusterAt(fleetName(i), c.Endpoints()[:1]))
		}
		o.Watch.Probe.Enabled, o.Watch.Digest, o.Watch.MetricsInterval = true, true, 10*time.Second
		// With the race detector, a round takes seconds of CPU time.
		o.LocalTimeout, o.LinearizableTimeout = 10*time.Second, 10*time.Second
	})
	etcdtest.Eventually(t, 3*time.Minute, "a digest of every member", func() bool {
		return s.scrape("60").count("etcd_monitor_member_digest_timestamp_seconds") == fleetMembers
	})
	// A busy machine may miss a digest, but not an observation.
	complete := func(least int) {
		t.Helper()
		etcdtest.Eventually(t, 3*time.Minute, "complete digests", func() bool {
			n := 0
			for series, truncated := range s.scrape("60") {
				if strings.HasPrefix(series, "etcd_monitor_member_digest_truncated{") && truncated == 0 {
					n++
				}
			}
			return n >= least
		})
	}
	complete(fleetMembers)
	wantFleet(t, s.scrape("60"), nil)

	hung, gone := 7, 8
	etcdtest.OK(t, fleet[hung].Server(1).SetConnMode(fake.Hang))
	for _, m := range fleet[gone].Servers() {
		etcdtest.OK(t, m.SetConnMode(fake.Refuse))
	}
	wantFleet(t, s.scrape("60"), map[string]bool{fleetName(hung): true, fleetName(gone): true})
	complete(fleetMembers - 6)

	_, exposition, _ := s.get("/metrics")
	check := suite.Command(t, buildtest.Tool(t, "promtool"), "check", "metrics")
	check.Stdin = strings.NewReader(exposition)
	if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}

// count returns the number of series of a metric.
func (s sample) count(metric string) int {
	n := 0
	for series := range s {
		if series == metric || strings.HasPrefix(series, metric+"{") {
			n++
		}
	}
	return n
}

// wantFleet checks that the metrics of all healthy clusters are complete. scrape checks for
// duplicates.
func wantFleet(t *testing.T, s sample, spoilt map[string]bool) {
	t.Helper()
	for i := range fleetClusters {
		name := fleetName(i)
		if spoilt[name] {
			continue
		}
		about := "{cluster=" + name
		for series, want := range map[string]float64{
			"cluster_up" + about + "}": 1, "cluster_has_quorum" + about + "}": 1, "cluster_voters_confirmed" + about + "}": 3,
			"cluster_split_brain" + about + ",reason=cluster_id}": 0, "member_up" + about + ",member=fake-2}": 1,
			"member_confirmed" + about + ",member=fake-1}": 1,
		} {
			if got, ok := s["etcd_monitor_"+series]; !ok || got != want {
				t.Errorf("%s is %v (present: %v), want %v", series, got, ok, want)
			}
		}
	}
}
