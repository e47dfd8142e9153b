package kubernetes

import (
	"fmt"
	"testing"
)

func TestParseJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{"apiVersion":"a/v1","kind":"K","metadata":{"name":"n","namespace":"s"}}`:                 "a/v1 K s n 0",
		`{"kind":"K", "spec" : {"metadata":{"name":"x"}} , "metadata" : { "managedFields" : [] }}`: " K   19",
		`{"apiVersion":"v1","x":-1.5e3,"y":null,"kind":"K","metadata":{"name":"n"`:                 "v1 K   0",
		`{"kind":"K","a":"\\","metadata":{"name":"n"}}`:                                            " K  n 0",
		`{"kind":"K`:  "    0",
		`{"uri":"x"}`: "    0",
	} {
		o := Parse([]byte(text))
		if got := fmt.Sprintf("%s %s %s %s %d", o.APIVersion, o.Kind, o.Namespace, o.Name, o.ManagedFieldsSize); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
