package logs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestRequestsAreMeasuredWhole(t *testing.T) {
	puts := strings.Repeat(`request_put:<key:"/a/b" value_size:12000 > `, 100)

	for name, c := range map[string]struct{ took, request, response, want string }{
		"many puts": {
			took: "200ms", request: "header:<ID:1> txn:<compare:<> success:<" + puts + "> failure:<" + puts + ">>", want: "write_flood: write 1200000 0",
		},
		"many ranges": {
			took: "200ms", request: `compare:<> success:<request_range:{key:"/a"} request_range:{key:"/b"}> failure:<>`,
			response: "responses:<range_response_count:1 range_response_count:5000> size:90000", want: "large_reads: read 90000 5001",
		},
		"a key that resembles a put": {took: "200ms", request: `header:{ID:1} delete_range:{key:"output:1"}`, want: "slow_disk: delete 0 0"},
		"an uncounted deletion":      {took: "200ms", request: `header:<ID:1> delete_range:<key:"a" range_end:"b" >`, want: "cause_unknown: delete 0 0"},
		"a lowered warning duration": {took: "2ms", request: `header:<ID:1> put:<key:"a" value_size:1 >`, want: "cause_unknown: write 1 0"},
	} {
		fields := fmt.Sprintf(`,"took":%q,"request":%q,"response":%q`, c.took, c.request, c.response)
		r := explain(t, every(1, 0, 5, "warn", "apply request took too long", fields))

		g := slices.Concat(r.Expensive, r.Victims)[0]
		if got := fmt.Sprintf("%s: %s %d %d", ids(r), g.Operation, g.LargestBytes, g.MostKeys); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Before etcd 3.7, each trace has a message of its own.
func TestOnlyIdenticalMessagesAreSampled(t *testing.T) {
	for message, want := range map[string]bool{"trace": true, "trace[1] put": false} {
		r := explain(t, strings.Repeat(line(0, "info", message, `,"operation":"put","duration":"200ms"`), 120))
		if strings.Contains(strings.Join(r.Notes, " "), "has sampled") != want {
			t.Errorf("%s: got %q", message, r.Notes)
		}
	}
}
