package app

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// The token team may read only the cluster shop. The token boss may also read payroll.
const (
	shopID    uint64 = 0x5a0b5a0b5a0b5a0b
	payrollID uint64 = 0xfeedc0ffee123457
)

var (
	payrollName   = regexp.MustCompile(`payroll`)
	payrollTraces = regexp.MustCompile(fmt.Sprintf(`payroll|%x|%d`, payrollID, payrollID))
)

// neighbours describes what two clusters share, besides the exporter with its history, alerts, audit log,
// benchmarks and policies, and the names and IDs of their members.
type neighbours struct {
	name string
	// fill puts files into the backup directory of shop, and returns that of payroll.
	fill         func(t *testing.T, dir string) string
	sameID       bool
	sameEndpoint bool
	// bossSees is part of what /api/v1/backups returns for shop, if the caller may read everything.
	bossSees string
	teamSees string // the same for the team
}

var allNeighbours = []neighbours{
	{name: "no directory", bossSees: "shop.log", teamSees: "shop.log", fill: func(t *testing.T, dir string) string {
		write(t, filepath.Join(dir, "shop.log"), "done")
		return t.TempDir()
	}},
	{name: "a directory", bossSees: "payroll-1.db", teamSees: "shop-1.db", fill: func(t *testing.T, dir string) string {
		writeBackup(t, dir, "shop-1.db", "shop", shopID)
		writeBackup(t, dir, "payroll-1.db", "payroll", payrollID)
		return dir
	}},
	{name: "a directory and an ID", sameID: true, bossSees: "other_name", fill: func(t *testing.T, dir string) string {
		writeBackup(t, dir, "shop-1.db", "shop", shopID)
		writeBackup(t, dir, "nightly.db", "payroll", shopID)
		return dir
	}},
	{name: "a directory under another name", bossSees: "other_cluster", fill: func(t *testing.T, dir string) string {
		link := filepath.Join(t.TempDir(), "link")
		etcdtest.OK(t, os.Symlink(dir, link))
		writeBackup(t, dir, "nightly.db", "payroll", payrollID)
		return link
	}},
	{name: "a link, and files without a record", bossSees: "payroll-1.db.gpg", fill: func(t *testing.T, dir string) string {
		link := filepath.Join(t.TempDir(), "link")
		etcdtest.OK(t, os.Symlink(dir, link))
		write(t, filepath.Join(dir, "payroll-1.db.gpg"), "-----BEGIN PGP MESSAGE-----\n"+strings.Repeat("x", 1<<16))
		return link
	}},
	{name: "no directory, after a restore", bossSees: "shop-1.db", teamSees: "shop-1.db", fill: func(t *testing.T, dir string) string {
		writeBackup(t, dir, "shop-1.db", "shop", shopID+1)
		return t.TempDir()
	}},
	{name: "a subdirectory with other files", bossSees: "backup.log", fill: func(t *testing.T, dir string) string {
		theirs := filepath.Join(dir, "payroll")
		etcdtest.OK(t, os.Mkdir(theirs, 0o700))
		write(t, filepath.Join(theirs, "backup.log"), "done")
		return theirs
	}},
	{name: "files without a record", bossSees: "payroll-1.db.gpg", fill: func(t *testing.T, dir string) string {
		write(t, filepath.Join(dir, "payroll-1.db.gpg"), "-----BEGIN PGP MESSAGE-----\n"+strings.Repeat("x", 1<<16))
		return dir
	}},
	{name: "records that endanger backups", bossSees: "endanger", fill: func(t *testing.T, dir string) string {
		writeBackup(t, dir, "etcd-snapshot-payroll-1700000000", "payroll", payrollID)
		return dir
	}},
	{name: "a path that cannot be read", bossSees: "payroll", fill: func(t *testing.T, dir string) string {
		loop := filepath.Join(dir, "payroll")
		etcdtest.OK(t, os.Symlink(loop, loop))
		return dir
	}},
	{name: "an endpoint", sameEndpoint: true, bossSees: "shop-1.db", fill: func(t *testing.T, dir string) string {
		writeBackup(t, dir, "shop-1.db", "shop", shopID)
		return t.TempDir()
	}},
}

func writeBackup(t *testing.T, dir, file, name string, id uint64) {
	t.Helper()
	content := strings.Repeat(name, 1<<13)
	record, err := json.Marshal(backup.Record{
		Cluster: name, ClusterID: strconv.FormatUint(id, 16), TakenAt: time.Now().Add(-time.Hour),
		Size: int64(len(content)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))),
	})
	etcdtest.OK(t, err)

	write(t, filepath.Join(dir, file), content)
	write(t, filepath.Join(dir, file+".json"), string(record))
}

// TestNoRouteShowsAHiddenCluster asks every reading route of the whole exporter as a caller who is bound to one
// of two clusters.
func TestNoRouteShowsAHiddenCluster(t *testing.T) {
	t.Parallel()
	for _, n := range allNeighbours {
		t.Run(n.name, func(t *testing.T) {
			t.Parallel()
			simulated.Run(t, func(t *testing.T) {
				s := n.start(t)
				ids := s.keepBothBusy()

				// The team asks first, so that hiding something from it must not change what the boss sees.
				for _, c := range []struct{ token, want string }{{"team", n.teamSees}, {"boss", n.bossSees}} {
					if _, text := s.askAs(c.token, http.MethodGet, "/api/v1/backups?cluster=shop", ""); !strings.Contains(text, c.want) {
						t.Errorf("%s does not see %q: %s", c.token, c.want, text)
					}
				}
				for _, list := range []string{"clusters", "alerts", "alerts/history", "events", "audit", "operations", "performance/benchmark"} {
					if _, text := s.askAs("boss", http.MethodGet, "/api/v1/"+list, ""); !payrollName.MatchString(text) {
						t.Errorf("%s has nothing to hide: %s", list, text)
					}
				}

				traces := payrollTraces
				if n.sameEndpoint { // The IDs that respond at the endpoints of shop are the evidence for its own fault.
					traces = payrollName
				}
				for _, route := range s.readingRoutes() {
					s.wantNoTrace(traces, route, ids)
				}
			})
		})
	}
}

func (n neighbours) start(t *testing.T) *scraped {
	both := fake.Fleet(t, 2, 3)
	shop, payroll := both[0], both[1]
	shop.Restore(shopID)
	payroll.Restore(payrollID)
	if n.sameID {
		payroll.Restore(shopID)
	}
	for _, m := range slices.Concat(shop.Servers(), payroll.Servers()) {
		m.SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.DbSize, r.DbSizeInUse, r.DbSizeQuota = 25<<20, 1<<20, 64<<20 }})
	}

	endpoints := shop.Endpoints()
	if n.sameEndpoint {
		endpoints = append(endpoints, payroll.Server(0).URL)
	}

	dir, backups := t.TempDir(), t.TempDir()
	path := filepath.Join(dir, "monitor.yml")
	write(t, filepath.Join(dir, "tokens"), fmt.Sprintf("team %x\nboss %x\n", sha256.Sum256([]byte("team")), sha256.Sum256([]byte("boss"))))
	write(t, path, fmt.Sprintf(`
clusters:
  - {name: payroll, endpoints: [%s], backups: %q, operations: {}}
  - {name: shop, endpoints: [%s], backups: %q, operations: {}}
maintenance: {defragment: {min_gain: 1MiB}}
remediation:
  enabled: true
  policies: [{name: often, trigger: fragmentation, when: reclaimable > 0.2 for 1m}]
api:
  enable_admin: true
  auth:
    reading: bound
    tokens_file: tokens
    bindings:
      - {role: admin, users: ["token:team"], clusters: [shop]}
      - {role: admin, users: ["token:boss"]}
`, strings.Join(payroll.Endpoints(), ", "), n.fill(t, backups), strings.Join(endpoints, ", "), backups))
	file, _, err := config.Load(path, config.Overrides{LookupEnv: func(string) (string, bool) { return "", false }})
	etcdtest.OK(t, err)

	const day = 24 * time.Hour
	return start(t, nil, func(o *Options) {
		o.Settings, o.File, o.Path, o.Dashboards = SettingsOf(file, map[string]bool{"digest": true}), file, path, true
		for i := range o.Clusters {
			o.Clusters[i].Operations.Enabled = true
		}
		o.API = config.API{Admin: true, MaxBenchmarkOps: 10}
		o.Identity.TokensFile = filepath.Join(dir, "tokens")
		o.Storage = config.Storage{
			Path: filepath.Join(dir, "history.db"), Metrics: day, Alerts: day, Events: day, Audit: day, Benchmarks: day, Backups: day,
			Rollups: []time.Duration{time.Minute}, Batch: 100, Flush: 10 * time.Second,
		}
	})
}

// keepBothBusy gives each cluster an alert, an operation, a benchmark, a proposed remedy and some history. It
// returns the IDs of the operations and benchmarks.
func (s *scraped) keepBothBusy() (ids []string) {
	time.Sleep(10 * time.Second)
	for _, name := range []string{"shop", "payroll"} {
		s.askAs("boss", http.MethodPost, "/api/v1/alerts/webhook", fmt.Sprintf(
			`{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"EtcdMemberDown","cluster":%q},"startsAt":%q}]}`,
			name, time.Now().Format(time.RFC3339)))

		for path, settings := range map[string]string{"operations": `"operation":"defragment"`, "performance/benchmark": `"operations":1`} {
			_, text := s.askAs("boss", http.MethodPost, "/api/v1/"+path, fmt.Sprintf(`{"cluster":%q,%s}`, name, settings))
			id := regexp.MustCompile(`"id":"([^"]+)"`).FindStringSubmatch(text)
			if id == nil {
				s.t.Fatalf("%s of %s: %s", path, name, text)
			}
			ids = append(ids, id[1])
		}
	}

	time.Sleep(2 * time.Minute)
	return ids
}

// readingRoutes returns the paths of the OpenAPI description and of the pages.
func (s *scraped) readingRoutes() []string {
	_, text := s.askAs("team", http.MethodGet, "/api/v1/openapi.yaml", "")
	var description struct{ Paths map[string]map[string]any }
	etcdtest.OK(s.t, yaml.Unmarshal([]byte(text), &description))
	if description.Paths["/api/v1/backups"]["get"] == nil {
		s.t.Fatalf("the description lacks a route: %.200s", text)
	}

	routes := []string{"/dashboards/fleet.json", "/api/v1/none", "/none"}
	for path := range description.Paths {
		routes = append(routes, path)
	}
	page.Routes(page.Options{Dashboards: true}, func(path string, _ func(http.ResponseWriter, *http.Request) error) {
		routes = append(routes, path)
	})
	return routes
}

// wantNoTrace asks a route about each cluster and each ID. A route rejects the parameters that it does not
// know, which tests its errors.
func (s *scraped) wantNoTrace(traces *regexp.Regexp, route string, ids []string) {
	queries := []string{
		"", "?cluster=NAME", "?target=NAME", "?cluster=NAME&member=a000", "?format=csv", "?after=1",
		"?metric=cluster_up&source=memory", "?metric=cluster_up&source=storage&format=csv",
	}

	var paths []string
	for _, name := range []string{"shop", "payroll", "none"} {
		for _, id := range append([]string{"a000"}, ids...) {
			values := strings.NewReplacer("{$}", "", "{cluster}", name, "NAME", name, "{id}", id,
				"{member}", "fake-0", "{name}", "EtcdMemberDown", "{file}", "none", "{policy}", "often")
			for _, query := range queries {
				paths = append(paths, values.Replace(route+query))
			}
		}
	}
	slices.Sort(paths)

	for _, path := range slices.Compact(paths) {
		code, text := s.askAs("team", http.MethodGet, path, "")
		if code == http.StatusUnauthorized || code == http.StatusTooManyRequests || strings.Contains(path, "{") {
			s.t.Fatalf("%s was not tested: %d %s", path, code, text)
		}
		if at := traces.FindStringIndex(text); at != nil {
			s.t.Errorf("%s shows the hidden cluster: %s", path, text[max(at[0]-100, 0):min(at[1]+60, len(text))])
			return
		}
	}
}

// askAs returns the status of a response, and its headers and body. It reads a stream for a few seconds.
func (s *scraped) askAs(token, method, path, body string) (int, string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 3*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, s.url+path, strings.NewReader(body))
	etcdtest.OK(s.t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")

	resp, err := send(s.t, req)
	etcdtest.OK(s.t, err)
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if ctx.Err() == nil {
		etcdtest.OK(s.t, err)
	}
	return resp.StatusCode, fmt.Sprintf("# %v\n%s", resp.Header, text)
}
