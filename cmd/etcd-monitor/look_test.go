package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// lookingCommands are the columns of the table in docs/operations.md. Each gets the endpoints appended.
var lookingCommands = map[string]string{
	"save":      "ctl snapshot save DIRECTORY -w json --min-free=0",
	"census":    "ctl census --min-free=0",
	"defrag":    "ctl defrag --min-gain=0 --dry-run",
	"compact":   "ctl compact --keep-revisions=0 --dry-run",
	"recover":   "ctl repair quorum",
	"benchmark": "benchmark write --ops=10 --connections=1 --clients=1 --quiet",
	"diagnose":  "diagnose",
}

// outcome is an exit code, and a part of the output.
type outcome struct {
	code int
	says string
}

// troubledCluster is a row of that table.
type troubledCluster struct {
	// cause brings the trouble about, and returns the member to use as the only endpoint.
	cause func(t *testing.T, c *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member
	want  map[string]outcome
}

// ordersInTrouble is the number of keys in a troubled cluster. A backup that counts has all of them.
const ordersInTrouble = 40

var troubledClusters = map[string]troubledCluster{
	"split": {
		cause: func(t *testing.T, c *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member {
			etcdtest.OK(t, c.Isolate(follower.Index(), etcdtest.Cut))
			etcdtest.OK(t, follower.RestartForceNewCluster(t.Context()))
			return c.Member((follower.Index() + 1) % 3)
		},
		want: map[string]outcome{
			"save": {3, "split into parts"}, "census": {1, "split into parts"},
			"defrag": {1, "split_brain"}, "compact": {1, "split_brain"}, "recover": {1, "has a quorum"},
			"benchmark": {1, "split into parts"}, "diagnose": {exitUnhealthy, "split_brain"},
		},
	},
	"no quorum": {
		cause: func(t *testing.T, c *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member {
			etcdtest.OK(t, c.Partition([][]int{{0}, {1}, {2}}, etcdtest.Cut))
			return follower
		},
		want: map[string]outcome{
			"save": {3, "no contact with a quorum"}, "census": {3, "no contact with a quorum"},
			"defrag": {1, "quorum_lost"}, "compact": {1, "quorum_lost"}, "recover": {0, "What would be lost"},
			"benchmark": {1, "no quorum"}, "diagnose": {exitUnhealthy, "quorum_lost"},
		},
	},
	"diverged": {
		cause: func(t *testing.T, _ *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member {
			etcdtest.OK(t, follower.DropRevisions(t.Context(), 5))
			return follower
		},
		want: map[string]outcome{
			"save": {}, "census": {0, fmt.Sprint("at revision ", ordersInTrouble+1)},
			"defrag": {0, "have diverged"}, "compact": {0, "have diverged"}, "recover": {1, "has a quorum"},
			"benchmark": {1, "different data"}, "diagnose": {exitUnhealthy, "member_data_differs"},
		},
	},
	"cut off": {
		cause: func(t *testing.T, c *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member {
			etcdtest.OK(t, c.Isolate(follower.Index(), etcdtest.Blackhole))
			_, err := c.Client(t, c.Member((follower.Index()+1)%3).Endpoint()).Put(t.Context(), "/orders/0", "changed")
			etcdtest.OK(t, err)
			return follower
		},
		want: map[string]outcome{
			"save": {0, fmt.Sprintf(`"revision":%d`, ordersInTrouble+2)}, "census": {0, fmt.Sprint("at revision ", ordersInTrouble+2)},
			"defrag": {1, "would lose its quorum"}, "compact": {0, "remove the revisions"}, "recover": {1, "has a quorum"},
			"benchmark": {1, "no contact with the quorum"}, "diagnose": {exitDegraded, "partition_suspected"},
		},
	},
	"defragmenting": {
		cause: func(t *testing.T, c *etcdtest.Cluster, follower *etcdtest.Member) *etcdtest.Member {
			holdInDefragmentation(t, c, follower)
			return follower
		},
		want: map[string]outcome{
			"save": {}, "census": {0, fmt.Sprint("at revision ", ordersInTrouble+1)},
			"defrag": {1, "is being defragmented"}, "compact": {1, "is being defragmented"}, "recover": {1, "has a quorum"},
			"benchmark": {1, "is being defragmented"}, "diagnose": {exitDegraded, "defrag_running"},
		},
	},
}

// TestEveryCommandSeesTheSameTrouble runs each cell of the table with one endpoint, and with all.
func TestEveryCommandSeesTheSameTrouble(t *testing.T) {
	suite.Integration(t)
	for name, trouble := range troubledClusters {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, follower := clusterWithOrders(t, etcdtest.Options{Proxied: true, ElectionTimeout: 2 * time.Second})
			one := trouble.cause(t, c, follower)

			var commands sync.WaitGroup
			for command, want := range trouble.want {
				for _, endpoints := range []string{one.Endpoint(), strings.Join(c.Endpoints(), ",")} {
					commands.Go(func() { checkOutcome(t, command, endpoints, want) })
				}
			}
			commands.Wait()
		})
	}
}

// TestCommandsRecognizeDefragmentationOfTheOnlyMember runs on each release, because they block different requests.
func TestCommandsRecognizeDefragmentationOfTheOnlyMember(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{Members: 1}
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			c, member := clusterWithOrders(t, o)
			end := holdInDefragmentation(t, c, member)
			awaitBackup := startWaitingBackup(t, member)

			var commands sync.WaitGroup
			for _, command := range []string{"defrag", "compact", "recover", "benchmark"} {
				commands.Go(func() { checkOutcome(t, command, member.Endpoint(), outcome{1, "is being defragmented"}) })
			}
			report := runAs(t, nil, "", "etcd-monitor", "diagnose", "--endpoints="+member.Endpoint())
			contains(t, report.out, []string{"[defrag_running]"}, []string{"[member_down]"})
			commands.Wait()

			end()
			awaitBackup()
		})
	}
}

// TestBackupWithPasswordOutlastsDefragmentation covers a login that has hung for longer than an election may take.
func TestBackupWithPasswordOutlastsDefragmentation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c, member := clusterWithOrders(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "secret"}})
	end := holdInDefragmentation(t, c, member)

	awaitBackup := startWaitingBackup(t, member, "--user=root:secret")
	time.AfterFunc(13*time.Second, end)
	awaitBackup()
}

// startWaitingBackup returns when the backup of a member waits for its defragmentation.
func startWaitingBackup(t *testing.T, m *etcdtest.Member, flags ...string) (awaitSuccess func()) {
	said := &buffer{}
	save := suite.Command(t, os.Args[0], append([]string{"ctl", "snapshot", "save", t.TempDir(), "--min-free=0", "--endpoints=" + m.Endpoint()}, flags...)...)
	save.Env, save.Stderr = []string{"RUN_AS_PROGRAM=1"}, said
	etcdtest.OK(t, save.Start())

	await(t, "the backup waits", func() bool { return strings.Contains(said.String(), "waiting, because") })
	return func() {
		if err := save.Wait(); err != nil {
			t.Errorf("%v: %s", err, said)
		}
	}
}

// clusterWithOrders returns a cluster whose database is larger than the buffers between etcd and a client, and a
// follower if there is one.
func clusterWithOrders(t *testing.T, o etcdtest.Options) (*etcdtest.Cluster, *etcdtest.Member) {
	c := etcdtest.New(t, o)
	client := c.Client(t)
	for i := range ordersInTrouble {
		_, err := client.Put(t.Context(), fmt.Sprint("/orders/", i), strings.Repeat("x", 512<<10))
		etcdtest.OK(t, err)
	}

	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	follower := c.Member((leader + 1) % len(c.Members()))
	etcdtest.OK(t, follower.Read(t.Context()))
	return c, follower
}

// holdInDefragmentation starts a defragmentation that lasts until end is called, because it waits for a snapshot.
func holdInDefragmentation(t *testing.T, c *etcdtest.Cluster, m *etcdtest.Member) (end func()) {
	client := c.Client(t, m.Endpoint())
	sending, end := context.WithCancel(t.Context())
	snapshot, err := client.Snapshot(sending)
	etcdtest.OK(t, err)
	_, err = snapshot.Read(make([]byte, 1))
	etcdtest.OK(t, err)

	go func() { _, _ = client.Defragment(t.Context(), m.Endpoint()) }() // The test may end first.
	etcdtest.Eventually(t, time.Minute, "the member is blocked", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := m.Status(ctx)
		return err != nil
	})
	return end
}

func checkOutcome(t *testing.T, command, endpoints string, want outcome) {
	args := strings.Fields("etcd-monitor " + lookingCommands[command] + " --endpoints=" + endpoints)
	for i := range args {
		args[i] = strings.Replace(args[i], "DIRECTORY", t.TempDir(), 1)
	}

	got := runAs(t, []string{"TMPDIR=" + t.TempDir()}, "", args...)
	if got.code != want.code || !strings.Contains(got.out+got.errs, want.says) {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", args, got.code, want.code, want.says, got.out, got.errs)
	}
	if command != "save" {
		return
	}

	var saved struct {
		File string
		backup.Record
	}
	err := json.Unmarshal([]byte(got.out), &saved)
	_, missing := os.Stat(filepath.Clean(saved.File))
	if counts := saved.Doubt == ""; err != nil || missing != nil || counts != (got.code == 0) || counts && saved.Keys != ordersInTrouble {
		t.Errorf("%s saved %+v: %v, %v", args, saved, err, missing)
	}
}
