package fleet

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// keyEventInterval is the minimum time between two events about the same prefix.
	// Changes in between are summed up in the next event.
	keyEventInterval = 10 * time.Second
	// maxNamedKeys is the maximum number of keys named in an event.
	maxNamedKeys = 5
)

// keyChanges summarises the changes to keys under one prefix.
type keyChanges struct {
	puts, deletes int
	keys          []string // the first few distinct keys that changed, sanitised
}

func (k *keyChanges) add(changes []observe.KeyChange) {
	for _, c := range changes {
		if c.Deleted {
			k.deletes++
		} else {
			k.puts++
		}
		if len(k.keys) < maxNamedKeys {
			if name := strings.Clone(cluster.SafeLabel(c.Key)); !slices.Contains(k.keys, name) {
				k.keys = append(k.keys, name)
			}
		}
	}
}

func (k *keyChanges) event(prefix string) event {
	prefix = cluster.SafeLabel(prefix)
	message := fmt.Sprintf("%s to keys under %s: %s", display.Count(k.puts+k.deletes, "change"), prefix, strings.Join(k.keys, ", "))
	return newEvent(store.KeysChanged, "", message,
		slog.String("prefix", prefix), slog.Int("puts", k.puts), slog.Int("deletes", k.deletes), slog.Any("keys", k.keys))
}

// watchKeys publishes events when keys with one of the prefixes change, until ctx
// ends. The first event comes at once, further ones at most every keyEventInterval.
func (m *monitor) watchKeys(ctx context.Context, prefixes []string) {
	var wg sync.WaitGroup
	for _, prefix := range prefixes {
		changes := make(chan []observe.KeyChange)
		wg.Go(func() {
			m.observer.WatchKeys(ctx, prefix, func(c []observe.KeyChange) {
				select {
				case changes <- c:
				case <-ctx.Done():
				}
			})
		})
		wg.Go(func() {
			batchKeyChanges(ctx, changes, func(k keyChanges) { m.publish(k.event(prefix).at(time.Now(), m.name)) })
		})
	}
	wg.Wait()
}

// batchKeyChanges aggregates changes and passes them to handle at most once per keyEventInterval,
// until ctx ends.
func batchKeyChanges(ctx context.Context, changes <-chan []observe.KeyChange, handle func(keyChanges)) {
	var sum keyChanges
	var pause <-chan time.Time // nil if there was no event recently
	for {
		select {
		case <-ctx.Done():
			return
		case c := <-changes:
			sum.add(c)
			if pause != nil {
				continue
			}
		case <-pause:
			pause = nil
		}
		if sum.puts+sum.deletes > 0 {
			handle(sum)
			sum, pause = keyChanges{}, time.After(keyEventInterval)
		}
	}
}
