// Package step describes, as data, what a recovery does on one machine.
//
// A plan is made on one machine and carried out on others, minutes or hours later. So a [Step] holds only what the plan
// knows, and leaves everything about the machine to internal/change/runner, which examines it when the step runs.
// A step holds no secret. This package performs no I/O.
package step

import (
	"strconv"
)

// Action is the kind of a step.
type Action string

// The actions of a restore, in their order.
const (
	CopyBackup    Action = "copy-backup"    // writes Backup.File from Backup.Source
	Prepare       Action = "prepare"        // restores the backup next to the old data
	Swap          Action = "swap"           // stops etcd, and puts the restored data in place
	Retire        Action = "retire"         // stops a member that the restored cluster leaves behind
	StartRestored Action = "start-restored" // starts etcd on the restored data
)

// The actions of a recovery from a survivor.
const (
	Empty Action = "empty" // stops etcd, and moves its data aside
	Found Action = "found" // restores the survivor's data as a cluster of one
	Join  Action = "join"  // runs Commands, unless Member has joined the new cluster
)

// The actions of the platforms' own procedures.
const (
	StopServer    Action = "stop-server"    // stops k3s or RKE2 for a reset
	Reset         Action = "reset"          // resets their cluster with Commands, and starts the server
	Rejoin        Action = "rejoin"         // moves a server's data aside, and starts it
	ReplaceServer Action = "replace-server" // does the same for a server that is still running
	Run           Action = "run"            // runs Commands, if the guards pass
)

// The actions for a single member, and those that any plan can have.
const (
	Repair     Action = "repair"     // makes damaged data fit for a replay of its log, and starts etcd
	Discard    Action = "discard"    // like Empty, but in a working cluster, to which Commands then add the member
	Defragment Action = "defragment" // defragments a learner offline
	Renew      Action = "renew"      // has etcd issue the self-signed certificate File again
	Stop       Action = "stop"
	Start      Action = "start"
	Verify     Action = "verify" // compares the cluster with Expected
	Note       Action = "note"   // only says what the operator must do by hand
)

// Step is what one call of the binary does. Each action uses only some of the fields.
type Step struct {
	Do Action `json:"do"`
	// Plan identifies the plan, which changes each machine only once. It is "" for a step of diagnose.
	Plan string `json:"plan,omitzero"`
	Site Site   `json:"site,omitzero"`

	// Commands are command lines, quoted as for a shell, although none reads them. A failure of one in Attempts, which
	// follow, is only reported.
	Commands []string `json:"commands,omitempty"`
	Attempts []string `json:"attempts,omitempty"`
	// Needs lists further guards of a platform's procedure.
	Needs []Need `json:"needs,omitempty"`
	// Pods are the static pods that stop and start with etcd, by the names of their manifests without .yaml.
	Pods []string `json:"pods,omitempty"`
	// Ctl is the beginning of a ctl command that reaches the cluster.
	Ctl string `json:"ctl,omitzero"`
	// File is what Renew replaces, within the data directory. For Run, the commands are skipped if it is missing.
	File string `json:"file,omitzero"`
	// Bytes is the room that Defragment, or a Need, asks for.
	Bytes int64 `json:"bytes,omitzero"`

	// WasStopped is true if the report that advises Discard has found the member stopped.
	WasStopped bool `json:"was_stopped,omitzero"`

	Backup   Backup   `json:"backup,omitzero"`
	Restore  Restore  `json:"restore,omitzero"`
	Survivor Survivor `json:"survivor,omitzero"`
	Replay   *Replay  `json:"replay,omitzero"`
	Member   Member   `json:"member,omitzero"` // For a step that moves data or retires, its IDs are those of the old data.
	Expected Expected `json:"expected,omitzero"`

	Machines Machines `json:"machines,omitzero"`
	// Quorum is nil if the step may stop a working cluster.
	Quorum *Quorum `json:"quorum,omitzero"`
	// Script is nil for a step that is pasted.
	Script *Script `json:"script,omitzero"`
}

// Site says how the plan expects etcd to be installed. See platform.Site, from which it is made.
type Site struct {
	Platform   string `json:"platform,omitzero"`
	Unit       string `json:"unit,omitzero"`
	Manifest   string `json:"manifest,omitzero"`
	Parked     string `json:"parked,omitzero"` // the directory that holds the manifests of stopped pods
	ConfigFile string `json:"config_file,omitzero"`
	WALDir     string `json:"wal_dir,omitzero"`

	// DataDir serves where the machine does not show its own directory, and everywhere if DataDirIsGiven.
	DataDir        string `json:"data_dir,omitzero"`
	DataDirIsGiven bool   `json:"data_dir_is_given,omitzero"`
}

// UnknownDataDir stands for a data directory that the operator must fill in.
const UnknownDataDir = "DATA_DIR"

// Need is a guard of a platform's own procedure, or a preparation for its commands.
type Need string

// The needs of procedures.
const (
	SameBackup    Need = "same backup"     // Backup.File must be the backup that the plan has read
	NoOtherBackup Need = "no other backup" // the same, if this machine has that file
	RoomBeside    Need = "room beside"     // for a restore next to the old data
	RoomInstead   Need = "room instead"    // for a restore after the old data has left
	RoomHere      Need = "room here"       // for a database in the current directory, whose earlier copy moves aside
	IntactCopy    Need = "intact copy"     // that database
)

// NewDirectory ends a command that needs a directory of its own. The step creates one with another suffix.
const NewDirectory = "db.old.XXXX"

// ID is the ID of a member. Its text is hexadecimal, as etcdctl prints it.
type ID uint64

func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// MarshalText implements [encoding.TextMarshaler].
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (id *ID) UnmarshalText(text []byte) error {
	number, err := strconv.ParseUint(string(text), 16, 64)
	*id = ID(number)
	return err
}

// Member describes how to recognise a member and its machine. Any of the evidence may be missing.
type Member struct {
	Name string `json:"name,omitzero"`
	// IDs are those that its data may have before the plan.
	IDs []ID `json:"ids,omitempty"`
	// PeerURLs are its addresses after the plan.
	PeerURLs []string `json:"peer_urls,omitempty"`
	// Moves is true if only its name ties it to IDs. A running etcd with those may be the original, and must stay.
	Moves bool `json:"moves,omitzero"`
	// Step names the machines of its own step, as that step's outline does. It is "" if there is none.
	Step string `json:"step,omitzero"`
}

// Machines says whom a step is for. The zero value allows every machine.
type Machines struct {
	// Where completes the sentence "Run this step only on".
	Where string `json:"where,omitzero"`
	// Own are the members that the step is for. It refuses the machines of Others.
	Own    []Member `json:"own,omitempty"`
	Others []Member `json:"others,omitempty"`
	// KeepsData is true if the plan continues with a member's data. That data then outweighs an address, because it
	// may have been carried to another machine.
	KeepsData bool `json:"keeps_data,omitzero"`
	// Final is true if the step needs its member's data, which no confirmation can replace.
	Final bool `json:"final,omitzero"`
}

// IDs returns the IDs of all the members.
func IDs(members ...Member) (ids []ID) {
	for _, m := range members {
		ids = append(ids, m.IDs...)
	}
	return ids
}

// Backup describes the file that a plan is based on.
type Backup struct {
	File   string `json:"file,omitzero"`
	Source string `json:"source,omitzero"` // the packed backup, or the database, from which CopyBackup writes File
	Size   int64  `json:"size,omitzero"`   // of File, in bytes
	SHA256 string `json:"sha256,omitzero"` // of File; "" if it is unknown
	Copied bool   `json:"copied,omitzero"` // It is a copy of a database, so it does not end with a hash.
	Live   bool   `json:"live,omitzero"`   // It is in a data directory, so etcd may modify it.
}

// Restore holds the arguments of a restore that are the same for all members.
type Restore struct {
	InitialCluster string `json:"initial_cluster,omitzero"`
	Token          string `json:"token,omitzero"`

	// Bump is added to the revision. If the plan could not read that, RaiseTo is the revision to reach instead.
	Bump    int64 `json:"bump,omitzero"`
	RaiseTo int64 `json:"raise_to,omitzero"`
}

// Survivor describes the data that a recovery continues with. Its member is the only one in Machines.Own.
type Survivor struct {
	// Source is the directory with wal and snap that the plan has examined, or "" for a running member.
	Source string `json:"source,omitzero"`
	// Index is the last raft entry that the plan knows to be committed. Data with a lower one is an earlier copy.
	Index uint64 `json:"index,omitzero"`
}

// Quorum says whom to ask whether the cluster works after all. Nobody is asked with a login, which needs a quorum.
type Quorum struct {
	Members []Witness `json:"members,omitempty"`
	// Endpoints are those of the plan that no member advertises. Peers are client URLs that come from etcd's settings.
	// Either may lead to another cluster by now.
	Endpoints []string `json:"endpoints,omitempty"`
	Peers     []string `json:"peers,omitempty"`
	// Idle is set for a step that replaces all members at once: so many of those that count must be stopped or have no
	// leader. Without any that count, it is more than can be found.
	Idle int `json:"idle,omitzero"`
	// Survivor is the member whose machine looks for a quorum even if it is stopped, because it would start a second
	// cluster. The other machines must not, because they rejoin when the survivor has one.
	Survivor ID `json:"survivor,omitzero"`

	CA         string `json:"cacert,omitzero"`
	Cert       string `json:"cert,omitzero"`
	Key        string `json:"key,omitzero"`
	ServerName string `json:"server_name,omitzero"`
	SkipVerify bool   `json:"skip_verify,omitzero"`
}

// Witness is a member of the old cluster.
type Witness struct {
	ID        ID       `json:"id"`
	Name      string   `json:"name,omitzero"`
	URLs      []string `json:"urls,omitempty"` // for clients
	IsLearner bool     `json:"learner,omitzero"`
	Counts    bool     `json:"counts,omitzero"` // towards Quorum.Idle
	Node      string   `json:"node,omitzero"`   // its address for talosctl
}

// Expected describes the cluster at the end of a plan. A zero field is unknown, and is not checked.
type Expected struct {
	Members   []Member `json:"members,omitempty"`
	ClusterID string   `json:"cluster_id,omitzero"` // hexadecimal; without it, the cluster is never called usable
	Revision  int64    `json:"revision,omitzero"`   // before any client has written
	Keys      *int     `json:"keys,omitzero"`       // at Revision
	// IsAmbiguous is true if the old cluster may have the same ID. Only a member's host can then tell the two apart.
	IsAmbiguous bool `json:"ambiguous,omitzero"`

	// WasCompared is true if the plan could read the member list of the cluster that it replaces.
	WasCompared bool `json:"compared,omitzero"`
	// Former are the members of the old cluster that the plan does not restore. None of them may have a leader.
	Former []Witness `json:"former,omitempty"`
	// Bystander is a member of a cluster that the plan leaves alone. An answer from that cluster proves nothing.
	Bystander ID `json:"bystander,omitzero"`
}
