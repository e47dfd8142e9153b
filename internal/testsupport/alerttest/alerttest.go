// Package alerttest runs a real Alertmanager for tests, together with fake servers that receive its email,
// Slack, PagerDuty and webhook notifications.
package alerttest

import (
	"context"
	"fmt"
	"time"
)

// await polls until cond holds or the time limit is reached.
func await(ctx context.Context, limit time.Duration, cond func() bool) error {
	end := time.After(limit)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !cond() {
		select {
		case <-end:
			return fmt.Errorf("not within %v", limit)
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return nil
}
