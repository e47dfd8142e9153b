package promise

import (
	"strings"
	"testing"
	"time"
)

func TestAddJSONDocumentRecordsFieldTypes(t *testing.T) {
	o := Offer{}
	o.AddJSON("a", struct {
		At time.Time `json:"at"`
	}{})
	o.AddJSON("b", map[string]bool{})

	for name, text := range map[string]string{
		"a": `{"at": "2026-01-01T00:00:00Z", "list": [{"n": 1}, {"s": "x"}], "none": null}`,
		"b": `{"m1": true}`,
	} {
		if err := o.AddJSONDocument(name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}

	want := "a\tobject\na.at\ttime\na.list\tlist\na.list[]\tobject\na.list[].n\tnumber\na.list[].s\tstring\nb\tobject\nb.*\tboolean\n"
	if got := strings.Join(o.promises(), "\n") + "\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if o.AddJSONDocument("c", []byte("OK")) == nil {
		t.Error("a text that is not JSON was accepted")
	}
}
