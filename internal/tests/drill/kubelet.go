package drill

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	manifestDir     = "/etc/kubernetes/manifests"
	initialManifest = "  - command:\n    - etcd\n"
)

// kubelet fakes the kubelet on every machine. It stops or restarts a member when the member's manifest changes.
type kubelet struct {
	mu            sync.Mutex
	lastManifests map[int]string // last manifest seen, by machine index; "" if there was none
}

// RunKubelets runs the members as static pods. A member that exits is not restarted until its manifest changes.
func (s *Site) RunKubelets() {
	k := &s.systemd.kubelet
	k.mu.Lock()
	defer k.mu.Unlock()

	k.lastManifests = map[int]string{}
	for _, m := range s.Machines() {
		etcdtest.OK(s.T, errors.Join(os.MkdirAll(m.realPath(manifestDir), 0o700), os.MkdirAll(m.realPath(platform.Parked), 0o700)))
		etcdtest.OK(s.T, os.WriteFile(m.manifestPath(), []byte(initialManifest), 0o600))
		k.lastManifests[m.Index()] = initialManifest
	}

	var watching sync.WaitGroup
	watching.Go(func() {
		for ctx := s.T.Context(); ctx.Err() == nil; pause(ctx) {
			for _, m := range s.Machines() {
				if err := k.sync(ctx, m); err != nil && ctx.Err() == nil {
					s.T.Error(err)
				}
			}
		}
	})
	s.T.Cleanup(watching.Wait)
}

func (m *Machine) manifestPath() string { return filepath.Join(m.realPath(manifestDir), "etcd.yaml") }

// sync restarts a member if its manifest has changed, and stops it if the manifest was removed.
func (k *kubelet) sync(ctx context.Context, m *Machine) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	content, err := os.ReadFile(m.manifestPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if string(content) == k.lastManifests[m.Index()] {
		return nil
	}

	k.lastManifests[m.Index()] = string(content)
	if err := m.Stop(ctx); err != nil || len(content) == 0 {
		return err
	}
	return m.site.systemd.launch(m)
}
