package ctl

import (
	"fmt"
	"io"

	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Outcome holds the fields that etcd-monitor adds to the JSON output of a command that changes the cluster.
type Outcome struct {
	Plan   ops.Plan    `json:"plan"`
	Result *ops.Result `json:"result"` // null if nothing was done
	// Keys is set only by undelete, and not if the plan was refused, unconfirmed or a dry run.
	Keys *ops.KeyResult `json:"keys,omitempty"`
}

// withResponse returns a JSON value that combines the outcome with the fields that etcdctl prints for the
// same command. r may be nil. If hex is true, IDs are hexadecimal strings, but only for membership changes,
// as in etcdctl.
func (o Outcome) withResponse(r *ops.Response, hex bool) any {
	if r == nil || !hex || len(r.Members) == 0 {
		return struct {
			*ops.Response
			Outcome
		}{r, o}
	}

	members := make([]*ctlcommand.HexMember, len(r.Members))
	for i, m := range r.Members {
		members[i] = (*ctlcommand.HexMember)(m)
	}
	return struct {
		Header  *ctlcommand.HexResponseHeader `json:"header"`
		Member  *ctlcommand.HexMember         `json:"member,omitempty"`
		Members []*ctlcommand.HexMember       `json:"members"`
		Outcome
	}{(*ctlcommand.HexResponseHeader)(r.Header), (*ctlcommand.HexMember)(r.Member), members, o}
}

// printResponse prints r as etcdctl would in a format other than JSON. It prints nothing if r is nil.
func printResponse(w io.Writer, form string, r *ops.Response) error {
	if r == nil {
		return nil
	}
	if form != "protobuf" {
		_, err := fmt.Fprintln(w, r.Text)
		return err
	}

	message, err := r.Protobuf()
	if err == nil {
		_, err = w.Write(message)
	}
	return err
}
