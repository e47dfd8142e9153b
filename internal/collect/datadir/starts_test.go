package datadir

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRealEtcdAgreesOnDamagedData tries most kinds of damage on only one release, which the seed selects.
func TestRealEtcdAgreesOnDamagedData(t *testing.T) {
	suite.Integration(t)
	seed := suite.Seed(t)
	forEachSpecimen(t, func(s *specimen, turn int) {
		for i, d := range damages {
			if d.variesByRelease || (seed+uint64(i+turn))%4 == 0 {
				s.judge(d, rand.New(rand.NewPCG(seed, uint64(i))))
			}
		}
	})
}

func TestSoakRealEtcdAgreesOnDamagedData(t *testing.T) {
	suite.Soak(t, "starts etcd about a thousand times")
	forEachSpecimen(t, func(s *specimen, _ int) {
		random := suite.Random(s.t)
		for range 6 {
			for _, d := range damages {
				s.judge(d, random)
			}
		}
	})
}

func forEachSpecimen(t *testing.T, test func(s *specimen, turn int)) {
	t.Parallel()
	for turn, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			s := newSpecimen(t, release)
			for range 2 {
				s.stop()
				s.beginLogFile()
				s.runWith(release)
			}
			s.keep()
			test(s, turn)
		})
	}
}

// A release does not accept every entry that other releases have left in the log.
func TestReplayFitsTheReleasesInTheLog(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, c := range map[string]struct {
		first            string
		history          func(*specimen)
		offered, warning bool
	}{
		"upgraded from 3.5": {first: "3.5", history: func(s *specimen) { s.runWith("3.6"); s.runWith("3.7") }, offered: true, warning: true},
		"upgraded from 3.6": {first: "3.6", history: func(s *specimen) { s.runWith("3.7") }, offered: true},
		"uses the v2 API":   {first: "3.5", history: (*specimen).useV2, offered: true},
		"gave up v2":        {first: "3.5", history: func(s *specimen) { s.useV2(); s.runWith("3.6") }},
		"downgraded":        {first: "3.7", history: func(s *specimen) { s.downgradeTo("3.6") }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSpecimen(t, c.first)
			c.history(s)
			s.keep()

			replay := s.judge(damage{name: "database cut short", apply: cutDatabase}, suite.Random(t))
			warning := replay != nil && strings.Contains(replay.String(), "3.7.4")
			if (replay != nil) != c.offered || warning != c.warning {
				t.Errorf("the repair is: %v", replay)
			}
		})
	}
}

// specimen is the only member of a real cluster, with a copy of its intact data.
type specimen struct {
	*etcdtest.Member

	t       *testing.T
	cluster *etcdtest.Cluster
	keys    int64
	intact  string
	release string
}

func binaryOf(t *testing.T, release string) string {
	if release == "3.7" {
		return ""
	}
	return etcdtest.Binary(t, release)
}

func newSpecimen(t *testing.T, release string) *specimen {
	if runtime.GOOS != "linux" {
		t.Skip("*** NOT TESTED: the printed repairs need Linux ***")
	}
	c := etcdtest.New(t, etcdtest.Options{
		Members: 1, Binary: binaryOf(t, release), HeartbeatInterval: 10 * time.Millisecond, ElectionTimeout: 50 * time.Millisecond,
		ExtraFlags: []string{"--snapshot-count=10", "--max-snapshots=0", "--max-wals=0"},
	})
	s := &specimen{Member: c.Member(0), t: t, cluster: c}
	s.awaitVersion(release)

	client := c.Client(t)
	defer func() { _ = client.Close() }()
	_, err := client.Grant(t.Context(), 36000)
	etcdtest.OK(t, err)
	_, err = client.RoleAdd(t.Context(), "reader")
	etcdtest.OK(t, err)
	_, err = client.UserAdd(t.Context(), "reader", "password")
	etcdtest.OK(t, err)

	s.write()
	return s
}

// write adds enough keys for a raft snapshot and a branch page.
func (s *specimen) write() {
	client := s.cluster.Client(s.t)
	defer func() { _ = client.Close() }()
	for range 15 {
		s.keys++
		do(s.t, client, clientv3.OpPut(fmt.Sprint("kept/", s.keys), strings.Repeat("v", 700)))
	}
}

func (s *specimen) request(method, path string) string {
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.ClientURL()+path, nil)
	etcdtest.OK(s.t, err)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	etcdtest.OK(s.t, err)
	return string(body)
}

func (s *specimen) await(method, path, text string) {
	etcdtest.Eventually(s.t, time.Minute, path+" returns "+text, func() bool { return strings.Contains(s.request(method, path), text) })
}

func (s *specimen) awaitVersion(release string) {
	s.release = release
	s.await(http.MethodGet, "/version", `"etcdcluster":"`+release)
	if !etcdtest.IsOlderRelease(release, "3.6") {
		s.await(http.MethodGet, "/version", `"storage":"`+release)
	}
}

func (s *specimen) stop() { etcdtest.OK(s.t, s.Stop(s.t.Context())) }

func (s *specimen) runWith(release string) {
	s.stop()
	etcdtest.OK(s.t, s.SetBinary(binaryOf(s.t, release)))
	etcdtest.OK(s.t, s.Restart(s.t.Context()))
	s.awaitVersion(release)
	s.write()
}

func (s *specimen) useV2() {
	s.stop()
	etcdtest.OK(s.t, s.Launch("--enable-v2"))
	s.await(http.MethodPut, "/v2/keys/a?value=b", `"action":"set"`)
	s.await(http.MethodDelete, "/v2/keys/a", `"action":"delete"`)
	s.write()
}

func (s *specimen) downgradeTo(release string) {
	_, err := s.cluster.Client(s.t).Downgrade(s.t.Context(), clientv3.DowngradeEnable, release)
	etcdtest.OK(s.t, err)
	s.awaitVersion(release)
	s.runWith(release)
}

// keep stops the member and copies its data, without most of the log's unused space.
func (s *specimen) keep() {
	s.stop()
	etcdtest.OK(s.t, os.Truncate(s.lastLog(), s.readLog().endOffset+1<<16))
	s.intact = s.t.TempDir()
	etcdtest.OK(s.t, os.CopyFS(s.intact, os.DirFS(s.path(""))))
}

func (s *specimen) path(name string) string { return filepath.Join(s.DataDir(), "member", name) }

func (s *specimen) resetTo(dir string) {
	etcdtest.OK(s.t, os.RemoveAll(s.path("")))
	etcdtest.OK(s.t, os.CopyFS(s.path(""), os.DirFS(dir)))
}

// judge damages the data, and compares what both readers claim with what etcd does. It also runs the repair, if one is
// offered, and returns it.
func (s *specimen) judge(d damage, random *rand.Rand) *step.Replay {
	t := s.t
	s.resetTo(s.intact)
	d.apply(s, random)
	damaged := t.TempDir()
	etcdtest.OK(t, os.CopyFS(damaged, os.DirFS(s.path(""))))

	dir, err := ReadWithLog(s.DataDir(), "", t.TempDir())
	etcdtest.OK(t, err)
	stored := s.inspect()
	claim := stored.DatabaseDamage + stored.LogDamage + stored.Gap
	if (claim == "") != (dir.Damage == "") {
		t.Errorf("%s: Inspect finds %q, but Read finds %q", d.name, claim, dir.Damage)
	}

	// A slow machine can only confirm damage, so that wait may be short.
	timeout := time.Minute
	if claim != "" {
		timeout = 4 * time.Second
	}
	if err := s.works(timeout); (err == nil) != (claim == "") && !etcdtest.IsOlderRelease(s.release, d.readFrom) {
		t.Errorf("%s: the damage found is %q, but etcd's result is: %v", d.name, claim, err)
	}

	if stored.Replay != nil {
		s.resetTo(damaged)
		s.repair(d, stored.Replay)
	}
	return stored.Replay
}

func (s *specimen) inspect() host.Stored {
	stored, err := Inspect(s.t.Context(), s.DataDir(), s.path("wal"), Everything)
	etcdtest.OK(s.t, err)
	return stored
}

func (s *specimen) repair(d damage, replay *step.Replay) {
	repair := platform.Site{DataDir: s.DataDir()}.Step(step.Repair) // On an unknown platform, it leaves the start to the test.
	repair.Replay = replay

	cmd := suite.Command(s.t, "sh", "-c", repair.Call())
	cmd.Env = append(cmd.Environ(), "PATH="+filepath.Dir(buildtest.Program(s.t, buildtest.Exporter)))
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v: %s", d.name, err, out)
	}

	if again := s.inspect(); again.Replay != nil {
		s.t.Errorf("%s: a repair is offered again: %+v", d.name, again)
	}
	if err := s.works(time.Minute); err != nil {
		s.t.Errorf("%s: after the repair: %v", d.name, err)
	}
}

// works starts etcd, and returns an error unless it applies a write and serves all keys.
func (s *specimen) works(timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	defer func() { etcdtest.OK(s.t, s.Kill()) }()
	if err := s.Restart(ctx); err != nil {
		return err
	}

	client := s.cluster.Client(s.t)
	defer func() { _ = client.Close() }()
	if _, err := client.Put(ctx, "new", ""); err != nil {
		return err
	}
	kept, err := client.Get(ctx, "kept/", clientv3.WithPrefix())
	if err == nil && kept.Count != s.keys {
		return fmt.Errorf("it has %d of %d keys", kept.Count, s.keys)
	}
	return err
}
