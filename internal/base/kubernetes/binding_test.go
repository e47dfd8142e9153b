package kubernetes

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// The tests of ctl undelete have the same in JSON.
func TestBindingsAreParsedFromProtobuf(t *testing.T) {
	nested := func(number protowire.Number, parts ...[]byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), slices.Concat(parts...))
	}
	text := func(number protowire.Number, s string) []byte { return nested(number, []byte(s)) }

	metadata := nested(1,
		nested(12, text(1, "kubernetes.io/service-account.name"), text(2, "robot")),
		nested(12, text(1, "kubernetes.io/service-account.uid"), text(2, "1")))
	spec := nested(2, nested(4, text(1, "PersistentVolumeClaim"), text(2, "shop"), text(3, "data"), text(4, "2")))
	value := slices.Concat(protobufPrefix, nested(2, metadata, spec))

	if got := AccountOf(value); got != (Binding{Name: "robot", UID: "1"}) {
		t.Errorf("the account is %+v", got)
	}
	if got := ClaimOf(value); got != (Binding{Namespace: "shop", Name: "data", UID: "2"}) {
		t.Errorf("the claim is %+v", got)
	}
	if got := annotation(stored(t, "replicaset"), "deployment.kubernetes.io/revision"); got != "1" {
		t.Errorf("the annotation of a real object is %q", got)
	}
}
