package operator

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// Lease identifies the Kubernetes Lease that elects the instance which writes object statuses.
type Lease struct {
	Namespace, Name string
	Identity        string // unique name of this instance
}

// renewDeadline is how long the leader keeps trying to renew the lease before it gives up leadership.
const renewDeadline = 10 * time.Second

// exporterDownGrace is how long an instance stays out of the leader election while its exporter is not responding.
const exporterDownGrace = 2 * time.Minute

// lead takes part in the leader election until ctx is cancelled, and writes the status of all objects while
// it holds the lease. An instance whose exporter is down stays out of the election, except for one attempt
// after exporterDownGrace. If no other instance has taken over by then, it wins and marks the clusters' health as
// unknown, so that their statuses do not stay healthy forever.
func (o *operator) lead(ctx context.Context) {
	reported, silentSince, toldSilence := "", time.Now(), false
	for ctx.Err() == nil {
		background.Sleep(ctx, retryInterval) // The first pause gives the exporter time to start.

		_, err := o.exporter.configurationHash(ctx)
		if err == nil || !toldSilence && time.Since(silentSince) > exporterDownGrace {
			toldSilence = err != nil
			err = errors.Join(err, o.runLeaderTerm(ctx))
			silentSince = time.Now()
		}

		text := fmt.Sprint(err)
		if err != nil && text != reported && ctx.Err() == nil {
			o.Logger.Warn("this instance cannot update object statuses", "err", err)
		}
		reported = text
	}
}

// runLeaderTerm acquires the lease and writes statuses until the lease is lost or the exporter stops responding.
func (o *operator) runLeaderTerm(ctx context.Context) error {
	lock, err := resourcelock.NewFromKubeconfig(resourcelock.LeasesResourceLock, o.Lease.Namespace, o.Lease.Name,
		resourcelock.ResourceLockConfig{Identity: o.Lease.Identity}, o.API, renewDeadline)
	if err != nil {
		return err
	}

	ctx, end := context.WithCancel(ctx)
	defer end()
	elected := make(chan struct{})
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: 15 * time.Second, RenewDeadline: renewDeadline, RetryPeriod: retryInterval, ReleaseOnCancel: true, Name: o.Lease.Name,
		Callbacks: leaderelection.LeaderCallbacks{OnStartedLeading: func(context.Context) { close(elected) }, OnStoppedLeading: func() {}},
	})
	if err != nil {
		return err
	}

	var reporting sync.WaitGroup
	defer reporting.Wait()
	defer end()
	reporting.Go(func() {
		defer end()
		select {
		case <-ctx.Done():
		case <-elected:
			o.Logger.Info("acquired the leader lease, updating object statuses")
			o.runReporter(ctx)
		}
	})

	elector.Run(ctx)
	return nil
}
