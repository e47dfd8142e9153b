package ctl

import (
	"fmt"
	"io"

	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Outcome is our own part of the output of a change in JSON.
type Outcome struct {
	Plan   ops.Plan    `json:"plan"`
	Result *ops.Result `json:"result"` // null if nothing was done
	// Keys is only set by undelete, unless its plan was refused or not confirmed.
	Keys *ops.KeyResult `json:"keys,omitempty"`
}

// withResponse returns the outcome with the fields that etcdctl prints for the same command. r
// may be nil. With hex, IDs are hexadecimal texts, which etcdctl does only for changes of members.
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

// printResponse prints what etcdctl prints, in a format other than JSON. r may be nil.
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
