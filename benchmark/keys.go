package benchmark

import (
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// chooser maps the number of an operation to the number of its key. It is a
// pure function of the seed and the number, so runs with the same seed use the
// same keys and connections share no state.
type chooser struct {
	kind  string
	space int64
	seed  uint64
	zipf  zipf
}

func newChooser(kind string, space int64, seed uint64) chooser {
	c := chooser{kind: kind, space: space, seed: seed}
	if kind == Zipf {
		c.zipf = newZipf(space)
	}
	return c
}

// key returns the key of operation i, from 0 to space.
func (c *chooser) key(i int64) int64 {
	switch c.kind {
	case Sequential:
		return i % c.space
	case Zipf:
		rank := c.zipf.rank(unit(mix(c.seed + uint64(i))))
		// The hot keys are spread over the key space, not next to each other.
		return int64(mix(uint64(rank)) % uint64(c.space))
	}
	return int64(mix(c.seed+uint64(i)) % uint64(c.space))
}

// mix is the finalizer of splitmix64. It turns neighbouring numbers into
// unrelated ones.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// unit maps x to a number in [0, 1).
func unit(x uint64) float64 { return float64(x>>11) / (1 << 53) }

// zipfExponent is the usual one, from YCSB: of 10 000 keys, the most popular
// hundred get half of the load.
const zipfExponent = 0.99

// zipf draws ranks in constant time, with the method from Gray et al., "Quickly
// generating billion-record synthetic databases".
type zipf struct {
	n, alpha, eta, zeta, half float64
}

func newZipf(n int64) zipf {
	z := zipf{n: float64(n), alpha: 1 / (1 - zipfExponent), half: math.Pow(0.5, zipfExponent)}
	const exact = 1_000_000 // terms; the rest is approximated by an integral
	for i := range min(n, exact) {
		z.zeta += math.Pow(float64(i+1), -zipfExponent)
	}
	if n > exact {
		z.zeta += (math.Pow(z.n, 1-zipfExponent) - math.Pow(exact, 1-zipfExponent)) / (1 - zipfExponent)
	}
	two := 1 + z.half
	z.eta = (1 - math.Pow(2/z.n, 1-zipfExponent)) / (1 - two/z.zeta)
	return z
}

// rank maps a uniform number to a rank, 0 for the most popular key.
func (z *zipf) rank(u float64) int64 {
	switch scaled := u * z.zeta; {
	case scaled < 1:
		return 0
	case scaled < 1+z.half:
		return min(1, int64(z.n)-1)
	}
	return min(int64(z.n*math.Pow(z.eta*u-z.eta+1, z.alpha)), int64(z.n)-1)
}

// putDigits writes n in decimal into b, with leading zeros.
func putDigits(b []byte, n int64) {
	for i := len(b) - 1; i >= 0; i-- {
		b[i] = byte('0' + n%10)
		n /= 10
	}
}

// keyspace generates the keys of a run: a prefix and a number, all of the same
// length.
type keyspace struct {
	prefix string
	digits int
}

func newKeyspace(c Config, runID string) keyspace {
	p := c.prefix(runID)
	return keyspace{p, c.KeySize - len(p)}
}

func (k keyspace) key(n int64) []byte {
	b := append([]byte(k.prefix), make([]byte, k.digits)...)
	putDigits(b[len(k.prefix):], n)
	return b
}

// end returns the end of the range of all keys.
func (k keyspace) end() []byte { return []byte(clientv3.GetPrefixRangeEnd(k.prefix)) }

// all returns a request that reads all keys.
func (k keyspace) all() *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()}
}

// before returns the end of the range of keys below number n. If n has more
// digits than the keys, that is the end of all keys.
func (k keyspace) before(n int64) []byte {
	if digits(n) > k.digits {
		return k.end()
	}
	return k.key(n)
}
