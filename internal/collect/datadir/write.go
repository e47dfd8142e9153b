package datadir

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Write is a raft entry that requests a change to keys, leases, users, roles or members. The log does not
// show whether etcd rejected the request, or which branch of a transaction it took.
type Write struct {
	Index uint64
	Keys  []string // the keys written; a range is represented by its start key
	// Member is the ID of the member that the entry adds, promotes or removes, or 0. IsVoter is true if that
	// member becomes a voter, and Removed if it is removed. Both are false if it is added as a learner.
	Member           cluster.ID
	IsVoter, Removed bool
}

// Enum values and field numbers from raftpb/raft.proto in etcd's raft module, and from raft_internal.proto
// and rpc.proto in etcd's api/etcdserverpb.
const (
	entryConfChange = 1

	addVoter     = 0
	removeMember = 1
	updateMember = 2

	requestPut, requestDelete, requestTxn = 4, 5, 6
	requestGrant, requestRevoke           = 8, 9
	requestCheckpoint                     = 11
	requestLogin                          = 1012
	firstAuthRequest, lastAuthRequest     = 1000, 1299

	txnSuccess, txnFailure = 2, 3
	opPut, opDelete, opTxn = 2, 3, 4
)

// appendWrite appends a raft entry to writes, unless the entry is part of etcd's internal housekeeping.
func appendWrite(writes []Write, index, entryType uint64, request []byte) []Write {
	w := Write{Index: index}
	if entryType == entryConfChange {
		if change, _ := decodeFields(request); change[2] != updateMember {
			w.Member, w.IsVoter, w.Removed = cluster.ID(change[3]), change[2] == addVoter, change[2] == removeMember
		}
		return append(writes, w)
	}

	for f := range wire.Fields(request) {
		switch n := f.Number; {
		case n == 1, n == 2: // Only v2 API requests set these fields. Members use them to publish their names.
			return writes
		case n == requestPut, n == requestDelete:
			w.Keys = []string{string(wire.Find(f.Bytes, keyField).Bytes)}
		case n == requestTxn:
			w.Keys = keysOfTxn(f.Bytes)
		case n == requestGrant, n == requestRevoke:
		case isAboutUsers(n):
		default:
			continue
		}
		return append(writes, w)
	}
	return writes
}

func isAboutUsers(field protowire.Number) bool {
	return field >= firstAuthRequest && field <= lastAuthRequest && field != requestLogin
}

// changesDatabase reports whether a request is one that a restored cluster must have applied. Beside the writes, those
// are compactions, alarms and the checkpoints of leases, but nothing about the old cluster's members or version.
func changesDatabase(request []byte) bool {
	for f := range wire.Fields(request) {
		switch n := f.Number; {
		case n == 1, n == 2: // Only v2 API requests set these fields.
			return false
		case n >= requestPut && n <= requestCheckpoint, isAboutUsers(n):
			return true
		}
	}
	return false
}

// KeysOfRequest returns the keys that a request in the log may write.
func KeysOfRequest(request []byte) (keys []string) {
	for _, w := range appendWrite(nil, 0, 0, request) {
		keys = append(keys, w.Keys...)
	}
	return keys
}

// keysOfTxn returns the keys that a transaction or its nested transactions may write.
func keysOfTxn(txn []byte) (keys []string) {
	for pending := [][]byte{txn}; len(pending) > 0; pending = pending[1:] {
		for branch := range wire.Fields(pending[0]) {
			if branch.Number != txnSuccess && branch.Number != txnFailure {
				continue
			}

			for op := range wire.Fields(branch.Bytes) {
				switch op.Number {
				case opPut, opDelete:
					keys = append(keys, string(wire.Find(op.Bytes, keyField).Bytes))
				case opTxn:
					pending = append(pending, op.Bytes)
				}
			}
		}
	}
	return keys
}
