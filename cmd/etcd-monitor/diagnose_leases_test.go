package main

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestDiagnoseWaitsForSlowCountOfLeases(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		members := fake.New(t, 1)
		members.Leases.Store(200)
		members.SetMetricsText(new(fake.Activity).Metrics() + "etcd_debugging_lease_granted_total 0\netcd_debugging_lease_revoked_total 0\n")
		members.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
			if method == "Lease/LeaseLeases" {
				time.Sleep(15 * time.Second)
			}
			return nil
		}})

		diagnosis(t, exitDegraded, "--threshold.leases=100 --endpoints="+members.Server(0).URL, "at least 200 leases")
	})
}
