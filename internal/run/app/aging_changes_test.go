package app

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"net"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// A worldChange is a fault or routine work. It returns what makes the world healthy again, which need not undo it.
type worldChange struct {
	name  string
	apply func(w *world, member int) (mend func())
}

func nothingToMend() {}

var worldChanges = []worldChange{
	{name: "a name leads to another member", apply: func(w *world, member int) func() {
		return w.misdirect(w.endpointOf(member), w.neighbourOf(member))
	}},
	{name: "a name leads to another cluster", apply: func(w *world, member int) func() {
		return w.misdirect(w.endpointOf(member), w.etcd.startStranger())
	}},
	{name: "a name leads to all members", apply: func(w *world, member int) func() {
		// What a new exporter knows meanwhile depends on the member that it happens to reach, so this fault is brief.
		mend := w.misdirect(w.endpointOf(member), w.etcd.urls...)
		w.pause()
		mend()
		return nothingToMend
	}},
	{name: "a name does not resolve", apply: func(w *world, member int) func() {
		return w.misdirect(w.endpointOf(member))
	}},
	{name: "an advertised name leads to another member", apply: func(w *world, member int) func() {
		return w.misdirect(w.etcd.urls[member], w.neighbourOf(member))
	}},
	{name: "a metrics URL leads to another member", apply: func(w *world, member int) func() {
		if !w.metricsURLs {
			return nothingToMend
		}
		mend := w.misdirect(w.cluster.MetricsURLs[member], w.neighbourOf(member))
		w.routes.Disconnect(w.endpointOf(member))
		return mend
	}},
	{name: "an address goes silent", apply: func(w *world, member int) func() {
		silent := fake.StartTCPServer(w.t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
		return w.misdirect(w.endpointOf(member), silent)
	}},
	{name: "an endpoint gets another name", apply: func(w *world, member int) func() {
		renamed := w.newAlias(w.properTargets(w.endpointOf(member))...)
		w.reconfigure(func() { w.cluster.Endpoints[member%len(w.cluster.Endpoints)] = renamed })
		return nothingToMend
	}},

	{name: "a certificate expires", apply: func(w *world, member int) func() {
		if !w.secure {
			return nothingToMend
		}
		w.etcd.certify(member, time.Now().Add(-time.Hour))
		w.routes.Disconnect(w.endpointOf(member))
		return func() { w.etcd.certify(member, time.Now().AddDate(2, 0, 0)) }
	}},
	{name: "the CA file is outdated", apply: func(w *world, member int) func() {
		if !w.secure {
			return nothingToMend
		}
		expired := w.expiredCA()
		w.write(w.cluster.TLS.CAFile, expired)
		w.routes.Disconnect(w.endpointOf(member))
		return func() { w.write(w.cluster.TLS.CAFile, expired+w.read(w.etcd.ca.File)) }
	}},
	{name: "the files are garbled", apply: func(w *world, _ int) func() {
		w.write(w.cluster.TargetsFile, "[")
		w.write(w.cluster.Auth.PasswordFile, "[")
		return func() {
			w.writeTargets()
			w.writePassword()
		}
	}},
	{name: "the password changes", apply: func(w *world, _ int) func() {
		if w.login {
			w.password += "+"
			w.etcd.setPassword(w.password)
		}
		return w.writePassword
	}},
	{name: "permissions are revoked", apply: func(w *world, _ int) func() { return w.revokePermissions() }},

	{name: "a denied write probe gets another key", apply: func(w *world, _ int) func() {
		grant := w.revokePermissions()
		return func() {
			w.reconfigure(func() { w.schedule.Probe.Key += "/other" })
			grant()
		}
	}},
	{name: "probes are turned off during an outage", apply: func(w *world, member int) func() {
		w.etcd.stop(member)
		return func() {
			w.reconfigure(func() { w.schedule.Probe.Enabled = false })
			w.etcd.start(member)
		}
	}},
	{name: "a threshold is too low", apply: func(w *world, _ int) func() {
		w.reconfigure(func() { w.cluster.Thresholds = config.Thresholds{"max_db_size_bytes": 1} })
		return func() { w.reconfigure(func() { w.cluster.Thresholds = config.Thresholds{} }) }
	}},

	{name: "a member stops", apply: func(w *world, member int) func() {
		w.etcd.stop(member)
		return func() { w.etcd.start(member) }
	}},
	{name: "a voter is replaced", apply: func(w *world, member int) func() {
		w.etcd.replace(member)
		return nothingToMend
	}},
	{name: "a learner joins while the first voter is down", apply: func(w *world, _ int) func() {
		url, remove := w.etcd.addLearner()
		w.etcd.stop(0)
		endpoints, metricsURLs := len(w.cluster.Endpoints), w.cluster.MetricsURLs
		w.reconfigure(func() {
			w.addMemberURLs(url)
			w.cluster.MetricsURLs = metricsURLs // A change here would reset the exporter's state.
		})
		return func() {
			w.etcd.start(0)
			remove()
			w.reconfigure(func() { w.cluster.Endpoints = w.cluster.Endpoints[:endpoints] })
		}
	}},
	{name: "a restore keeps the cluster ID", apply: func(w *world, _ int) func() {
		w.etcd.restore(true)
		return nothingToMend
	}},
	{name: "a restore changes the cluster ID", apply: func(w *world, _ int) func() {
		w.etcd.restore(false)
		return nothingToMend
	}},
}

func (w *world) endpointOf(member int) string {
	return w.cluster.Endpoints[member%len(w.cluster.Endpoints)]
}

func (w *world) neighbourOf(member int) string { return w.etcd.urls[(member+1)%worldVoters] }

func (w *world) properTargets(url string) []string {
	if targets, isAlias := w.aliases[url]; isAlias {
		return targets
	}
	return []string{url}
}

// misdirect makes the URL lead to the targets. As with DNS, the repair leaves open connections alone.
func (w *world) misdirect(url string, targets ...string) (mend func()) {
	w.routes.Point(url, targets...)
	w.routes.Disconnect(url)
	return func() { w.routes.Point(url, w.properTargets(url)...) }
}

func (w *world) revokePermissions() (grant func()) {
	if !w.login {
		return nothingToMend
	}
	w.etcd.permit(false)
	return func() { w.etcd.permit(true) }
}

// expiredCA returns a predecessor of the cluster's CA with the same name, in PEM.
func (w *world) expiredCA() string {
	public, private, err := ed25519.GenerateKey(nil)
	etcdtest.OK(w.t, err)

	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "ca"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().AddDate(-2, 0, 0), NotAfter: time.Now().AddDate(-1, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, public, private)
	etcdtest.OK(w.t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
