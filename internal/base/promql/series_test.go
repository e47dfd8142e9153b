package promql

import (
	"slices"
	"testing"
)

func TestMatchingFindsAcceptedValues(t *testing.T) {
	for matchers, want := range map[string][]string{
		`job="etcd"`:                        {"etcd"},
		`job=~"own|x"`:                      {"own", "x"},
		`job=~"10\\.0\\.0\\.[12]:(9100)?"`:  {"10.0.0.1:", "10.0.0.1:9100", "10.0.0.2:", "10.0.0.2:9100"},
		`job=~"^db-\\d{1}$",job!~".*[2-9]"`: {"db-0", "db-1"},
		`job!="own"`:                        {"a", "b", "c", ""},
		`job=""`:                            {""},
		`job="a",job="b"`:                   nil,
	} {
		values, err := Matching(matchers, map[string][]string{"job": {"own"}})
		if got, restricted := values["job"]; err != nil || !restricted || !slices.Equal(got, want) {
			t.Errorf("%s: %q, %v, want %q", matchers, got, err, want)
		}
	}
}
