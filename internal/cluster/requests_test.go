package cluster

import "testing"

func TestSlowReadsAreCountedDespiteCoarseBuckets(t *testing.T) {
	const probes, lists = 600, 4
	for listSeconds, want := range map[float64]int{0.9: 0, 1.2: lists} {
		l := RequestLatency{Op: RequestRead, Source: FromRangeHistogram, Durations: DigestIncrease{
			Count: probes + lists, Sum: probes*0.00005 + lists*listSeconds,
			Buckets: []DigestBucket{{Upper: 0.0001, Count: probes}, {Upper: 0.8192, Count: probes}, {Upper: 1.6384, Count: probes + lists}},
		}}
		if got := l.Slow(); got != want {
			t.Errorf("%d lists of %v s count as slow, want %d", got, listSeconds, want)
		}
	}
}

func TestSlowReadIsCountedOnABusyMember(t *testing.T) {
	const fast = 30000
	for listSeconds, want := range map[float64]int{0.9: 0, 1.5: 1} {
		l := RequestLatency{Op: RequestRead, Source: FromRangeHistogram, Durations: DigestIncrease{
			Count: fast + 1, Sum: fast*0.00005 + listSeconds,
			Buckets: []DigestBucket{{Upper: 0.0001, Count: fast}, {Upper: 0.8192, Count: fast}, {Upper: 1.6384, Count: fast + 1}},
		}}
		if got := l.Slow(); got != want {
			t.Errorf("%d lists of %v s count as slow, want %d", got, listSeconds, want)
		}
	}
}
