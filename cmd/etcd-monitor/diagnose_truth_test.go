package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
)

// stage is a simulated cluster of three, with a record of what was done to it.
type stage struct {
	*fake.Cluster
	t         *testing.T
	truth     staging.Truth
	script    fake.Script
	flags     []string
	peerPorts []net.Listener
	fsync     time.Duration
}

var faultsOfMembers = []struct {
	name      string
	condition staging.Condition
}{{name: "well"}, {name: "stopped", condition: staging.Stopped}, {name: "frozen", condition: staging.Frozen}, {name: "isolated", condition: staging.Isolated}}

// circumstances are what each fault is paired with.
var circumstances = map[string]func(*stage){
	"alone":                  func(*stage) {},
	"slow disks":             (*stage).slowDisks,
	"login":                  func(s *stage) { s.login(0) },
	"login of 1.9 s":         func(s *stage) { s.login(1900 * time.Millisecond) },
	"login of 4.9 s":         func(s *stage) { s.login(4900 * time.Millisecond) },
	"login without end":      func(s *stage) { s.login(time.Hour) },
	"one client port shut":   func(s *stage) { s.closePorts(fake.Refuse, 2) },
	"leader's port shut":     func(s *stage) { s.closePorts(fake.Refuse, 0) },
	"leader's port dropped":  func(s *stage) { s.closePorts(fake.Hang, 0) },
	"all ports but one shut": func(s *stage) { s.closePorts(fake.Refuse, 0, 1) },
	"peer ports shut":        (*stage).closePeerPorts,
	"client ports shut":      func(s *stage) { s.closePorts(fake.Refuse, 1, 2) },
	"client ports dropped":   func(s *stage) { s.closePorts(fake.Hang, 1, 2) },
}

// TestDiagnoseIsAccurateForAllFaultCombinations stages every combination of faults of the leader and two followers, in every circumstance.
func TestDiagnoseIsAccurateForAllFaultCombinations(t *testing.T) {
	t.Parallel()
	for circumstance, arrange := range circumstances {
		for _, leader := range faultsOfMembers {
			for i, first := range faultsOfMembers {
				for _, second := range faultsOfMembers[:i+1] {
					t.Run(fmt.Sprintf("%s/%s,%s,%s", circumstance, leader.name, first.name, second.name), func(t *testing.T) {
						simulated.Run(t, func(t *testing.T) {
							s := newStage(t)
							arrange(s)
							s.inject(leader.condition, first.condition, second.condition)
							s.diagnose()
						})
					})
				}
			}
		}
	}
}

// TestDiagnoseReportsUnknownIfRequestTimesOut lets each request of a healthy cluster time out in turn.
func TestDiagnoseReportsUnknownIfRequestTimesOut(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"Maintenance/Status", "Cluster/MemberList"} {
		t.Run(kind, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				s := newStage(t)
				s.script.Before = func(ctx context.Context, method string) error {
					if method == kind {
						return fake.Silent(ctx, method)
					}
					return nil
				}
				s.inject()

				if r := s.diagnose(); r.Health != cluster.HealthUnknown {
					t.Errorf("without that answer, the cluster is %s: %s", r.Health, r.Summary)
				}
			})
		})
	}
}

// If etcd really rejects the password, the rejected login is the first finding.
func TestDiagnoseReportsWrongPasswordFirst(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newStage(t)
		s.login(0)
		s.script.Fault = func(kind string) *fake.Fault {
			return map[string]*fake.Fault{"Auth/Authenticate": &fake.WrongPassword}[kind]
		}
		s.truth.AllowedFindings = []check.ID{check.LoginRejected}
		s.inject()

		if r := s.diagnose(); r.Findings[0].ID != check.LoginRejected {
			t.Errorf("it begins with %+v", r.Findings[0])
		}
	})
}

func newStage(t *testing.T) *stage {
	t.Helper()
	s := &stage{Cluster: fake.New(t, 3), t: t, truth: staging.Truth{Members: map[string]staging.Condition{}}, fsync: time.Millisecond}
	s.flags = []string{"diagnose", "--format=json", "--duration=2s", "--discover-members", "--endpoints=" + strings.Join(s.Endpoints(), ",")}

	for _, member := range s.Servers() {
		port, err := simulated.Listen(t, "127.0.0.1:0")
		etcdtest.OK(t, err)
		t.Cleanup(func() { _ = port.Close() })
		go func() {
			for c, err := port.Accept(); err == nil; c, err = port.Accept() {
				_ = c.Close()
			}
		}()
		s.peerPorts, s.truth.Members[member.Name] = append(s.peerPorts, port), 0
	}

	s.script.List = func(r *pb.MemberListResponse) {
		for i, m := range r.GetMembers() {
			m.PeerURLs = []string{"http://" + s.peerPorts[i].Addr().String()}
		}
	}
	return s
}

func (s *stage) slowDisks() {
	s.fsync = 600 * time.Millisecond
	for name := range s.truth.Members {
		s.truth.Members[name] |= staging.SlowDisk
	}
}

// login makes the members ask for the right password, and take that long to check it.
func (s *stage) login(takes time.Duration) {
	file := filepath.Join(s.t.TempDir(), "password")
	etcdtest.OK(s.t, os.WriteFile(file, []byte("secret"), 0o600))
	s.flags = append(s.flags, "--username=root", "--password-file="+file)
	s.truth.SlowLogin = takes > 0

	s.script.Token = "token"
	s.script.Before = func(ctx context.Context, method string) error {
		if method == "Auth/Authenticate" && takes > 0 {
			background.Sleep(ctx, takes)
		}
		return ctx.Err()
	}
}

func (s *stage) closePorts(how fake.ConnMode, members ...int) {
	for _, i := range members {
		etcdtest.OK(s.t, s.Server(i).SetConnMode(how))
		s.truth.Members[s.Server(i).Name] |= staging.ClientPortClosed
	}
}

// closePeerPorts keeps us, but not the members, from all peer ports, as many firewalls do.
func (s *stage) closePeerPorts() {
	for _, port := range s.peerPorts {
		etcdtest.OK(s.t, port.Close())
	}
}

// inject brings the members into these conditions, and waits until they have noticed.
func (s *stage) inject(conditions ...staging.Condition) {
	for _, member := range s.Servers() {
		member.SetScript(s.script)
	}
	go exposeDisk(s.t.Context(), s.Cluster, s.fsync, time.Millisecond)

	for i, condition := range conditions {
		member := s.Server(i)
		s.truth.Members[member.Name] |= condition
		switch condition {
		case staging.Stopped:
			member.Kill()
			_ = s.peerPorts[i].Close() // A firewall may have closed it before.
		case staging.Frozen:
			member.Freeze()
		case staging.Isolated:
			member.Isolate()
		}
	}
	background.Sleep(s.t.Context(), 2*fake.ElectionTimeout)
}

// diagnose returns the report, after it was held against the truth.
func (s *stage) diagnose() diagnose.Report {
	s.t.Helper()
	var out, errs bytes.Buffer
	runContext(onNetwork(s.t), s.flags, &out, &errs)
	var reports struct{ Clusters []diagnose.Report }
	if err := json.Unmarshal(out.Bytes(), &reports); err != nil {
		s.t.Fatalf("%v: %s", err, &errs)
	}

	r := reports.Clusters[0]
	for _, wrong := range s.truth.Report(r) {
		s.t.Error(wrong)
	}

	for name, condition := range s.truth.Members {
		if condition != 0 && r.Health == cluster.Healthy {
			s.t.Errorf("the cluster is called healthy, but %s is not", name)
		}
	}
	return r
}
