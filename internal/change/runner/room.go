package runner

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
)

// room adds up what a step's changes take and release on each disk, in their order.
type room struct{ disks []*demand }

type demand struct {
	device    any
	path      string // an existing one on the disk
	now, peak int64  // bytes
}

func (r *room) take(path string, bytes int64) {
	path = local.NearestExistingPath(path)
	info, err := os.Stat(path)
	if err != nil { // The change itself reports that.
		return
	}

	d := lists.First(r.disks, func(known *demand) bool { return known.device == deviceOf(info) })
	if d == nil {
		d = &demand{device: deviceOf(info), path: path}
		r.disks = append(r.disks, d)
	}

	d.now += bytes
	d.peak = max(d.peak, d.now)
}

func (r *room) release(path string, bytes int64) { r.take(path, -bytes) }

// move accounts for data that moves from a directory to a place beside it. That takes room only if it leaves its mount.
func (r *room) move(dir string, bytes int64) {
	above := filepath.Dir(dir)
	if exists(dir) && local.MountPoint(dir) != local.MountPoint(above) {
		r.take(above, bytes)
		r.release(dir, bytes)
	}
}

// check fails unless every disk has the room. Blocks that are reserved for root do not count as free.
func (r *room) check() error {
	for _, d := range r.disks {
		if space, isKnown := disk.Of(d.path); isKnown && space.Free < d.peak {
			return fmt.Errorf("no room in %s: %d bytes are needed, %d are free", d.path, d.peak, space.Free)
		}
	}
	return nil
}

// usedBytes returns what the paths take on disk, following symbolic links. Spare files of a log count only if they are
// named, because no step copies them.
func usedBytes(paths ...string) (bytes int64) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil { // What is missing takes no room, and a copy reports any other error.
			continue
		}
		bytes += allocated(info)

		entries, _ := os.ReadDir(path) // A file has none.
		for _, entry := range entries {
			if below := filepath.Join(path, entry.Name()); !isSpare(below) {
				bytes += usedBytes(below)
			}
		}
	}
	return bytes
}

// sizeOf returns the length of a file, or 0 if it is missing.
func sizeOf(file string) int64 {
	info, err := os.Stat(file)
	if err != nil {
		return 0
	}
	return info.Size()
}
