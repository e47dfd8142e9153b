package benchmark

import (
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// keyChooser decides which key each operation uses. The choice is calculated from the seed and the
// operation's index. This makes it repeatable, and lets connections choose keys without locking.
type keyChooser struct {
	kind     string
	keyCount int64
	seed     uint64
	zipf     zipf
}

func newKeyChooser(kind string, keyCount int64, seed uint64) keyChooser {
	c := keyChooser{kind: kind, keyCount: keyCount, seed: seed}
	if kind == Zipf {
		c.zipf = newZipf(keyCount)
	}
	return c
}

// key returns the key number for operation i, in the range [0, keyCount).
func (c *keyChooser) key(i int64) int64 {
	switch c.kind {
	case Sequential:
		return i % c.keyCount
	case Zipf:
		rank := c.zipf.rank(toUnitInterval(splitMix64(c.seed + uint64(i))))
		// Hash the rank to scatter the most popular keys across the key space.
		return int64(splitMix64(uint64(rank)) % uint64(c.keyCount))
	}
	return int64(splitMix64(c.seed+uint64(i)) % uint64(c.keyCount))
}

// splitMix64 is the finaliser of the SplitMix64 generator. It maps neighbouring numbers to unrelated ones.
func splitMix64(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// toUnitInterval maps x to a number in [0, 1).
func toUnitInterval(x uint64) float64 { return float64(x>>11) / (1 << 53) }

// zipfExponent is the skew of the Zipf distribution, as used by the YCSB benchmark. With 10,000
// keys, the 100 most popular keys receive half of the load.
const zipfExponent = 0.99

// zipf samples a Zipf distribution in constant time, using the method from Gray et al., "Quickly
// generating billion-record synthetic databases".
type zipf struct {
	n, alpha, eta, zeta, secondTerm float64
}

func newZipf(n int64) zipf {
	z := zipf{n: float64(n), alpha: 1 / (1 - zipfExponent), secondTerm: math.Pow(0.5, zipfExponent)}
	const exactTerms = 1_000_000 // the remaining terms are approximated by an integral
	for i := range min(n, exactTerms) {
		z.zeta += math.Pow(float64(i+1), -zipfExponent)
	}
	if n > exactTerms {
		z.zeta += (math.Pow(z.n, 1-zipfExponent) - math.Pow(exactTerms, 1-zipfExponent)) / (1 - zipfExponent)
	}
	zeta2 := 1 + z.secondTerm
	z.eta = (1 - math.Pow(2/z.n, 1-zipfExponent)) / (1 - zeta2/z.zeta)
	return z
}

// rank converts u, a uniform random number in [0, 1), to a popularity rank. Rank 0 is the most
// popular key.
func (z *zipf) rank(u float64) int64 {
	switch scaled := u * z.zeta; {
	case scaled < 1:
		return 0
	case scaled < 1+z.secondTerm:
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

// keyspace generates the keys of a run. Each key is the prefix followed by a zero-padded number, so
// all keys have the same length.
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

// end returns the exclusive range end that covers every key under k.prefix.
func (k keyspace) end() []byte { return []byte(clientv3.GetPrefixRangeEnd(k.prefix)) }

// rangeAll returns a request that reads every key under k.prefix.
func (k keyspace) rangeAll() *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(k.prefix), RangeEnd: k.end()}
}

// rangeEndAt returns the exclusive range end that covers all keys numbered below n. If n has too
// many digits for a key, the range covers all keys.
func (k keyspace) rangeEndAt(n int64) []byte {
	if digits(n) > k.digits {
		return k.end()
	}
	return k.key(n)
}
