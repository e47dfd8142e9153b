package drill

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRepairQuorumAfterRandomDisasters gives repair quorum what a random disaster has left, and runs its steps, mostly
// without care. Every write that a source held must be back, or the plan must have named it.
// Each case also meets an [obstacle].
func TestRepairQuorumAfterRandomDisasters(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	recoveries(t, 4)
}

func TestSoakRepairQuorumAfterRandomDisasters(t *testing.T) {
	suite.Soak(t, "recovers 200 clusters")
	recoveries(t, 200)
}

func recoveries(t *testing.T, cases int) {
	releases := append([]string{"3.4"}, Releases...)
	for n := range cases {
		release := releases[n%len(releases)]
		on := runnable[(n+n/len(releases))%len(runnable)]
		meets := obstacles[(n+n/len(releases)/len(runnable))%len(obstacles)]
		t.Run(fmt.Sprintf("%d on %s with %s and %s", n, release, cmp.Or(on, "no platform"), meets), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(suite.Seed(t), uint64(n)))

			Drill{
				Options: meets.adapt(etcdtest.Options{
					Members: oneOf(random, 1, 3, 3), Learners: random.IntN(2),
					ExtraFlags: oneOf(random, nil, []string{"--snapshot-count=10"}),
				}),
				Run: func(s *Site) {
					d := &disaster{Site: s, random: random, fates: map[int]fate{}, platform: on, obstacle: meets}
					d.meetBefore()
					d.live()
					d.loseQuorum()
					d.salvage()

					if on == platform.Kubeadm {
						s.RunKubelets()
					}

					plan := d.plan()
					if n%5 == 4 {
						carryOut(s, plan)
					} else {
						plan = d.recoverCarelessly(plan)
					}
					d.judge(plan, originOf(s, plan))
					d.pasteAgain(plan)
					d.meetAfter(plan)
				},
			}.Perform(t, release)
		})
	}
}

// plan returns what repair quorum prints. If it leaves the choice to the operator, that takes the first.
func (d *disaster) plan() string {
	d.Machine(1).Run("export ETCD_MONITOR_PLATFORM=" + string(d.platform))

	var endpoints []string
	for _, m := range d.Machines() {
		endpoints = append(endpoints, m.ClientURL())
	}
	d.random.Shuffle(len(d.flags), func(i, j int) { d.flags[i], d.flags[j] = d.flags[j], d.flags[i] })

	// The quotes keep the drill from replacing the path before it is printed for all machines.
	forAll := strings.NewReplacer("=/var/lib/etcd", `=/var"/lib/etcd"`).Replace
	command := fmt.Sprintf("etcd-monitor ctl --endpoints=%s repair quorum --member-data-dir=/var/lib/etcd%s %s",
		strings.Join(endpoints, ","), oneOf(d.random, "", "/"), strings.Join(d.flags, " "))
	if d.unreadable {
		refusal := d.Machine(1).RunExpectingFailure(forAll(command))
		d.RequireOutput(refusal, "truncated", "--use=")
		command = PrintedCommands(refusal)[0]
	}

	// A replay in place needs the old machines, which the story may have lost.
	plan := d.Machine(1).Run(forAll(command))
	if use := regexp.MustCompile(`again with( --use=.*)`).FindStringSubmatch(plan); use != nil {
		plan = d.Machine(1).Run(forAll(command + use[1]))
	}
	if strings.Contains(plan, "Append SERVICE=NAME to each step") {
		plan = regexp.MustCompile(`(?m)^etcd-monitor ctl step .*`).ReplaceAllString(plan, "$0 SERVICE=etcd")
	}
	return plan
}

var promisedRevision = regexp.MustCompile(`accepted after revision (\d+)`)

// judge compares the new cluster, which began on the machine origin, with the writes and the plan.
func (d *disaster) judge(plan string, origin *Machine) {
	back := d.writesOf(origin)
	d.T.Logf("%d of %d writes are back; %d were applied, and %d logged", back, len(d.writes), d.applied, d.logged)
	if back < d.applied {
		d.T.Errorf("%d writes are back, but a source had applied %d", back, d.applied)
	}
	for _, w := range d.writes[back:max(back, d.logged)] {
		if !strings.Contains(plan, w.key) {
			d.T.Errorf("a source held %v, which is lost, and the plan does not name it", w)
		}
	}
	if back < len(d.writes) && strings.Contains(plan, "lost: Nothing") {
		d.T.Errorf("the plan says that nothing is lost, but %v are", d.writes[back:])
	}

	if promised := promisedRevision.FindStringSubmatch(plan); promised != nil {
		status, err := origin.Status(d.T.Context())
		etcdtest.OK(d.T, err)
		if least, err := strconv.ParseInt(promised[1], 10, 64); err != nil || status.Header.Revision < least {
			d.T.Errorf("the cluster is at revision %d, but the plan has promised %s", status.Header.Revision, promised[1])
		}
	}

	voters := 0
	for _, m := range d.Machines() {
		if !d.votes(m) && m.Member != origin.Member {
			continue
		}
		voters++
		if has := d.writesOf(m); has != back {
			d.T.Errorf("%s has %d writes, and %s has %d", m.Name(), has, origin.Name(), back)
		}
	}
	d.AwaitRecovery(voters)
}

// writesOf returns after how many writes the cluster last had the keys that a member has.
func (d *disaster) writesOf(m *Machine, options ...clientv3.OpOption) int {
	got := map[string]string{}
	d.Eventually(m.Name()+" serves", func(ctx context.Context) error {
		client, err := d.Cluster.Dial(ctx, m.ClientURL())
		if err != nil {
			return err
		}
		defer client.Close()

		r, err := client.Get(ctx, storyPrefix, append(options, clientv3.WithPrefix())...)
		if err != nil {
			return err
		}
		for _, kv := range r.Kvs {
			got[string(kv.Key)] = string(kv.Value)
		}
		return nil
	})

	matches, model := 0, map[string]string{}
	for i, w := range d.writes {
		if model[w.key] = w.value; w.value == "" {
			delete(model, w.key)
		}
		if maps.Equal(got, model) {
			matches = i + 1
		}
	}
	if matches == 0 {
		d.T.Fatalf("the cluster never had what %s has: %v", m.Name(), got)
	}
	return matches
}
