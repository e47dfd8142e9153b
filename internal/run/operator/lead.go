package operator

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// Lease is the object that decides which instance writes the status.
type Lease struct {
	Namespace, Name string
	Identity        string // of this instance, unique
}

// renewDeadline is how long the holder of the lease may fail to renew it.
const renewDeadline = 10 * time.Second

// exporterGrace is how long an instance whose exporter does not respond leaves the lease to others.
const exporterGrace = 2 * time.Minute

// lead reports the status of all objects whenever we hold the lease, until ctx ends. Without its
// exporter, an instance takes the lease only once and late: if no other one has it by then, the
// objects must not go on saying that their clusters are healthy.
func (o *operator) lead(ctx context.Context) {
	reported, silentSince, toldSilence := "", time.Now(), false
	for ctx.Err() == nil {
		pause(ctx, retryInterval, nil) // also at first: the exporter is starting

		_, err := o.exporter.configurationHash(ctx)
		if err == nil || !toldSilence && time.Since(silentSince) > exporterGrace {
			toldSilence = err != nil
			err = errors.Join(err, o.term(ctx))
			silentSince = time.Now()
		}

		text := fmt.Sprint(err)
		if err != nil && text != reported && ctx.Err() == nil {
			o.Logger.Warn("this instance cannot update object statuses", "err", err)
		}
		reported = text
	}
}

// term waits for the lease, and reports until it is lost or our exporter no longer responds.
func (o *operator) term(ctx context.Context) error {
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
			o.report(ctx)
		}
	})

	elector.Run(ctx)
	return nil
}
