package store

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// MemoryKind is the kind of record that holds a cluster.Memory. Like a mark, it is overwritten on every update, and
// is not exported.
const MemoryKind Kind = "cluster_memory"

// memoryFormat is the version of a stored memory.
const memoryFormat = 1

// MemoryOwner says whose memory a record holds.
type MemoryOwner struct {
	Cluster string // the configured name
	Setting string // the setting for the endpoints; a memory is valid for no other
	Host    string // "" unless several hosts share the store
}

// RecordID returns the ID of the owner's record. In a shared store, even one host may run several exporters.
func (o MemoryOwner) RecordID() string {
	if o.Host == "" {
		return o.Cluster
	}
	return fmt.Sprintf("%s %s %x", o.Cluster, o.Host, sha256.Sum256([]byte(o.Setting)))
}

type storedMemory struct {
	cluster.Memory

	Format  int    `json:"format"`
	Setting string `json:"setting"`
}

// MemoryRecord returns a memory in the form in which it is stored.
func MemoryRecord(o MemoryOwner, at time.Time, m cluster.Memory) (Record, error) {
	return NewRecord(MemoryKind, o.RecordID(), at, o.Cluster, "", storedMemory{Memory: m, Format: memoryFormat, Setting: o.Setting})
}

// DecodeMemory is the reverse of MemoryRecord. It returns an empty memory if the setting has changed.
func DecodeMemory(o MemoryOwner, r Record) (cluster.Memory, error) {
	var stored storedMemory
	if err := json.Unmarshal(r.Body, &stored); err != nil {
		return cluster.Memory{}, err
	}

	switch {
	case stored.Format != memoryFormat:
		return cluster.Memory{}, fmt.Errorf("unknown format %d", stored.Format)
	case stored.Setting != o.Setting:
		return cluster.Memory{}, nil
	}
	return stored.Memory, nil
}
