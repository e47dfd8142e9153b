package kubernetes

import (
	"encoding/json"

	"github.com/etcd-monitor/etcd-monitor/internal/base/wire"
)

// Binding identifies an object whose deletion causes a dependent object to be deleted, even though there is
// no owner reference between them. It is zero if there is no such object or the value is encrypted.
type Binding struct {
	Namespace, Name string
	UID             string // may be empty
}

// ClaimOf returns spec.claimRef of a PersistentVolume.
func ClaimOf(volume []byte) Binding {
	if message, isProtobuf := protobufMessage(volume); isProtobuf {
		claim := wire.Find(wire.Find(message, 2).Bytes, 4).Bytes
		return Binding{
			Namespace: string(wire.Find(claim, 2).Bytes),
			Name:      string(wire.Find(claim, 3).Bytes),
			UID:       string(wire.Find(claim, 4).Bytes),
		}
	}

	var claim Binding
	_ = json.Unmarshal(jsonField(jsonField(volume, "spec"), "claimRef"), &claim) // It fails if there is none.
	return claim
}

// AccountOf returns the ServiceAccount that a token Secret belongs to. Namespace is left empty, because it is
// always the Secret's namespace.
func AccountOf(secret []byte) Binding {
	return Binding{
		Name: annotation(secret, "kubernetes.io/service-account.name"),
		UID:  annotation(secret, "kubernetes.io/service-account.uid"),
	}
}

func annotation(value []byte, name string) string {
	message, isProtobuf := protobufMessage(value)
	if !isProtobuf {
		return string(unquoted(jsonField(jsonField(jsonField(value, "metadata"), "annotations"), name)))
	}

	for f := range wire.Fields(wire.Find(message, 1).Bytes) {
		if f.Number == 12 && string(wire.Find(f.Bytes, 1).Bytes) == name {
			return string(wire.Find(f.Bytes, 2).Bytes)
		}
	}
	return ""
}
