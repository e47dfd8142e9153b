package config

import (
	"fmt"
	"slices"
)

// sloBucketBounds are the bucket bounds of the probe latency histogram, in seconds. The rules choose one of
// these bounds for the latency SLO and record it as etcd_monitor:latency_bound.
var sloBucketBounds = []float64{0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5}

// bucketedLimit describes a latency limit in the native rules (the alerts on etcd's own metrics) that is
// effectively rounded, because its alert compares it with the lower bound of a histogram bucket.
type bucketedLimit struct {
	alert string
	// lastBucketStart is the lower bound of the last finite bucket, in seconds. Each bound is twice the one before it.
	lastBucketStart float64
	// alsoChecksMean is true if the alert also fires when the mean reaches the limit.
	alsoChecksMean bool
}

var bucketedLimits = map[string]bucketedLimit{
	ThresholdWALFsyncWarning:  {alert: "EtcdServerWALFsyncSlow", lastBucketStart: 4.096, alsoChecksMean: true},
	ThresholdWALFsyncCritical: {alert: "EtcdServerWALFsyncSlow", lastBucketStart: 4.096, alsoChecksMean: true},
	ThresholdBackendCommit:    {alert: "EtcdServerBackendCommitSlow", lastBucketStart: 4.096, alsoChecksMean: true},
	LimitPeerRoundTrip:        {alert: "EtcdServerPeerRoundTripSlow", lastBucketStart: 1.6384},
	LimitRequestDuration:      {alert: "EtcdServerGRPCRequestsSlow", lastBucketStart: 4.096},
}

// RoundedLimits returns a note for each limit that an alert cannot apply exactly, because it is not the bound
// of a histogram bucket. Limits that have their default value are left out.
func RoundedLimits(f *File) []Warning {
	d := f.c.doc
	var notes []Warning
	add := func(path, message string) {
		note := Warning{Origin: d.settings[path].origin, Key: path, Message: message}
		if message != "" && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}

	for _, cluster := range d.clusterPaths() {
		path := d.effectivePath(cluster + ".thresholds.max_latency_ms")
		add(path, sloRoundingNote(d.thresholds(cluster).Value(ThresholdMaxLatency)))
	}

	for _, spec := range nativeLimitSpecs {
		path := nativeLimitsKey + "." + spec.Name
		limit := toFloat(d.settings[path].value)
		if bucketed, ok := bucketedLimits[spec.Name]; ok && limit != spec.Value {
			add(path, bucketed.note(limit))
		}
	}
	return notes
}

// sloRoundingNote explains how the latency SLO rounds limit, which is in seconds. It returns "" if the limit
// applies exactly.
func sloRoundingNote(limit float64) string {
	next, exact := slices.BinarySearch(sloBucketBounds, limit)
	if exact {
		return ""
	}
	return roundingNote(limit, sloBucketBounds[min(next, len(sloBucketBounds)-1)], "EtcdLatencySLOBurn")
}

// note explains how the alert rounds limit, which is in seconds. It returns "" if the limit applies exactly.
func (b bucketedLimit) note(limit float64) string {
	if limit > b.lastBucketStart {
		return fmt.Sprintf("is above %s, the highest value that %s can derive from etcd's histogram buckets, so the alert may never fire",
			formatSeconds(b.lastBucketStart), b.alert)
	}

	bound := b.lastBucketStart
	for bound > limit && bound/2 >= limit {
		bound /= 2
	}

	switch {
	case bound-limit < 1e-9: // The conversion of a duration to seconds is not exact.
		return ""
	case b.alsoChecksMean:
		return roundingNote(limit, bound, b.alert) + ", unless the mean reaches the limit too"
	}
	return roundingNote(limit, bound, b.alert)
}

func roundingNote(limit, bound float64, alert string) string {
	return fmt.Sprintf("%s acts like %s (a histogram bucket boundary) in %s", formatSeconds(limit), formatSeconds(bound), alert)
}

func formatSeconds(seconds float64) string {
	if seconds >= 1 {
		return fmt.Sprintf("%.10gs", seconds)
	}
	return fmt.Sprintf("%.10gms", seconds*1000)
}
