package app

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

const (
	worldVoters              = 3
	strangerVoters           = 5
	worldUser, firstPassword = "monitor", "first"
)

// addressing is how the configured endpoints lead to the members.
type addressing int

const (
	byAdvertisedURL addressing = iota
	byAlias                    // each member has a URL that it does not advertise
	byBalancer
)

type worldLayout struct {
	addressing                                         addressing
	login, secure, discovers, targetsFile, metricsURLs bool
}

// A world is a cluster, the network and the files around it, and an exporter that has run since the beginning.
type world struct {
	worldLayout
	t      *testing.T
	random *rand.Rand
	real   bool
	etcd   worldCluster
	old    *scraped

	routes   *simulated.Routes
	aliases  map[string][]string // where each alias leads when all is well
	password string

	mu       sync.Mutex // guards changes to the fields below, which a reload reads
	cluster  config.Cluster
	schedule fleet.Schedule
}

func newWorld(t *testing.T, layout worldLayout, random *rand.Rand) *world {
	t.Logf("%+v", layout)
	w := &world{
		worldLayout: layout, t: t, random: random, real: simulated.Network(t) == nil,
		routes: simulated.NewRoutes(t), aliases: map[string][]string{}, password: firstPassword, cluster: clusterAt("test", nil),
		schedule: fleet.Schedule{
			HealthInterval: 30 * time.Second, MetricsInterval: 15 * time.Second, HashInterval: time.Minute, Digest: true,
			Probe: fleet.Probe{Enabled: true, Samples: 1, Write: true, Key: "/probe"},
		},
	}
	if w.real {
		w.etcd = realWorldCluster(t, layout)
		w.schedule.MetricsInterval, w.schedule.HashInterval = time.Second, 2*time.Second
	} else {
		w.etcd = fakeWorldCluster(t, layout)
	}

	w.cluster.Network, w.cluster.DiscoverMembers = w.routes, w.discovers
	for _, url := range w.etcd.urls {
		w.addMemberURLs(url)
	}
	if w.addressing == byBalancer {
		w.cluster.Endpoints = []string{w.newAlias(w.etcd.urls...)}
	}
	w.createFiles()

	old, stop := w.startExporter()
	t.Cleanup(stop)
	w.old = old
	return w
}

// addMemberURLs configures the member that advertises the URL.
func (w *world) addMemberURLs(url string) {
	if w.metricsURLs {
		w.cluster.MetricsURLs = append(w.cluster.MetricsURLs, w.newAlias(url))
	}

	switch w.addressing {
	case byAdvertisedURL:
		w.cluster.Endpoints = append(w.cluster.Endpoints, url)
	case byAlias:
		w.cluster.Endpoints = append(w.cluster.Endpoints, w.newAlias(url))
	}
}

// newAlias returns a new URL that leads to the targets. Its own address is never dialled.
func (w *world) newAlias(targets ...string) string {
	scheme, _, _ := strings.Cut(targets[0], ":")
	url := fmt.Sprintf("%s://localhost:%d", scheme, len(w.aliases)+1)
	w.aliases[url] = targets
	w.routes.Point(url, targets...)
	return url
}

func (w *world) createFiles() {
	dir := w.t.TempDir()
	if w.login {
		w.cluster.Auth = config.Auth{Username: worldUser, PasswordFile: filepath.Join(dir, "password")}
	}
	if w.secure {
		w.cluster.TLS.CAFile = filepath.Join(dir, "ca.crt")
		w.write(w.cluster.TLS.CAFile, w.read(w.etcd.ca.File))
	}
	if w.targetsFile {
		w.cluster.TargetsFile = filepath.Join(dir, "targets.yml")
	}
	w.writePassword()
	w.writeTargets()
}

func (w *world) writePassword() { w.write(w.cluster.Auth.PasswordFile, w.password) }

func (w *world) writeTargets() {
	w.write(w.cluster.TargetsFile, "- targets: ['"+strings.Join(w.cluster.Endpoints, "', '")+"']\n")
}

// write replaces a file, if this world has it.
func (w *world) write(file, text string) {
	if file != "" {
		targets(w.t, file, text)
	}
}

func (w *world) read(file string) string {
	text, err := os.ReadFile(file)
	etcdtest.OK(w.t, err)
	return string(text)
}

func (w *world) configuration() Configuration {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.cluster
	c.Endpoints = slices.Clone(c.Endpoints)
	if w.targetsFile {
		c.Endpoints = nil
	}
	return Configuration{Access: everybody, Clusters: []config.Cluster{c}, Watch: w.schedule}
}

// reconfigure changes the settings and reloads the old exporter.
func (w *world) reconfigure(change func()) {
	w.mu.Lock()
	change()
	w.mu.Unlock()

	w.writeTargets()
	if code, text := w.old.reload(); code != http.StatusOK {
		w.t.Fatalf("reload: %d %s", code, text)
	}
}

func (w *world) startExporter() (exporter *scraped, stop func()) {
	a, err := New(Options{
		Configuration: w.configuration(),
		Load:          func() (Configuration, error) { return w.configuration(), nil },
		Web:           httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}, Listen: simulated.Listener(w.t)},
		Logger:        slog.New(slog.DiscardHandler),
	})
	etcdtest.OK(w.t, err)

	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	return &scraped{t: w.t, url: "http://" + a.Addrs()[0].String()}, func() {
		cancel()
		etcdtest.OK(w.t, <-done)
	}
}

// skip lets simulated time pass. It does nothing in real time.
func (w *world) skip(d time.Duration) {
	if !w.real {
		time.Sleep(d)
	}
}

// pause lets the old exporter see the world as it is.
func (w *world) pause() {
	w.skip(time.Second << w.random.IntN(8))
	w.old.scrape("10")
}
