package faulttest

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// claim is something that a text may say, and the way to tell whether it is so.
type claim struct {
	words *regexp.Regexp // its group, if it has one, is a figure
	holds func(reading) bool

	window    time.Duration // over which it is measured
	lastKnown bool          // it may stand while its subject cannot be seen
}

// reading is a claim of an alert, set against the truth of one moment.
type reading struct {
	moment
	alert  sentAlert
	figure string
}

var says = regexp.MustCompile

var claims = []claim{
	// The quorum.
	{words: says(`has lost its quorum|has no quorum|has no leader`), holds: reading.showsNoQuorum, lastKnown: true},
	{words: says(`Writes to \w+ are failing|fail on scraped members`), holds: reading.showsNoQuorum, window: 4 * time.Minute},
	{words: says(`The quorum is back`), holds: reading.hasQuorum},
	{words: says(`keeps losing its (?:quorum|leader)`), holds: func(r reading) bool { return r.spells(reading.showsNoQuorum) > 1 }},
	{words: says(`enough members are up`), holds: func(r reading) bool { return r.howMany(r.runs) >= r.quorum() }},
	{words: says(`would keep its quorum`), holds: func(r reading) bool { return r.tolerance() > 0 }},
	{words: says(`One more failure would cost`), holds: func(r reading) bool { return r.tolerance() == 0 }},
	{words: says(`One more failure may cost`), holds: reading.hasQuorum},
	{words: says(`Too few voting members`), holds: func(r reading) bool { return r.howMany(r.serves) < r.voters() }, lastKnown: true},
	{words: says(`term began at least (\d+) times`), holds: func(r reading) bool { return r.number() <= r.leadersLost() }, window: 15 * time.Minute},
	{words: says(`several active leaders|several leaders`), holds: subjectHas(twoLeaders), lastKnown: true},
	{words: says(`(\d+) (?:leaders|members that are scraped)`), holds: func(r reading) bool { return r.is(float64(r.howMany(r.leads)), 0) }},
	{words: says(`(\d+) different clusters`), holds: func(r reading) bool { return r.is(1+oneIf(r.anyHas(ownCluster)), 0) }},

	// What can be reached.
	{words: says(`No member of .* is responding|No voting member of .* can be scraped`), holds: reading.silent, lastKnown: true},
	{words: says(`keeps becoming unreachable`), holds: func(r reading) bool { return r.spells(reading.silent) > 1 }},
	{words: says(`is responding for now`), holds: func(r reading) bool { return r.howMany(r.runs) > 0 }},
	{words: says(`Member .* is down|is not being scraped`), holds: reading.silent, window: time.Minute},
	{words: says(`cut off|Member .* sees no leader`), holds: func(r reading) bool { return !r.inSubjectOf(r.alert, r.serves) }},
	{words: says(`New connections to .* are failing`), holds: subjectHas(refusing), window: 3 * time.Minute, lastKnown: true},
	{words: says(`restarted at least (\d+) times`), holds: func(r reading) bool { return r.number() <= float64(r.spells(reading.silent)) }},

	// The data.
	{words: says(`rejects writes until`), holds: func(r reading) bool { return r.anyHas(full) }, lastKnown: true},
	{words: says(`Size: ([\d.]+)GiB`), holds: func(r reading) bool { return r.is(r.size()/(1<<30), 0.01) }},
	{words: says(`quota: ([\d.]+)GiB`), holds: func(r reading) bool { return r.is(nightQuota>>30, 0) }},
	{words: says(`is at ([\d.]+)% of its quota`), holds: func(r reading) bool { return r.is(100*r.size()/nightQuota, 1) }, lastKnown: true},
	{words: says(`in about ([\ddhms ]+)\.`), holds: reading.fillsInTime},
	{words: says(`little or no room`), holds: func(r reading) bool { return r.size() > 0.95*nightQuota }, lastKnown: true},
	{words: says(`has different data`), holds: subjectHas(otherData), lastKnown: true},
	{words: says(`has gone backwards`), holds: subjectHas(restored), window: time.Hour},
	{words: says(`expires in ([\ddhms ]+)\.`), holds: func(r reading) bool { return r.is((24*time.Hour - r.at).Seconds(), 60) }},

	// Latency and errors. A percentile is only as exact as its bucket.
	{words: says(`taking over ([\w.]+) \(p99\)`), holds: reading.syncsTakeLonger, window: reasonLasts, lastKnown: true},
	{words: says(`The 99th percentile .*? is ([\d.]+m?s)`), holds: reading.readsAreInBucket, window: reasonLasts},
	{words: says(`In the last five minutes, ([\d.]+)%`), holds: shareOfLast(5 * time.Minute)},
	{words: says(`In the last hour, ([\d.]+)%`), holds: shareOfLast(time.Hour)},
	{words: says(`In recent hours, ([\d.]+)%`), holds: shareOfLast(time.Hour), window: time.Hour},
}

// number returns the figure, in seconds if it is a duration.
func (r reading) number() float64 {
	if d, err := model.ParseDuration(strings.ReplaceAll(r.figure, " ", "")); err == nil {
		return time.Duration(d).Seconds()
	}
	if d, err := time.ParseDuration(r.figure); err == nil { // Only this parser accepts fractions.
		return d.Seconds()
	}
	if n, err := strconv.ParseFloat(r.figure, 64); err == nil {
		return n
	}
	return math.NaN()
}

func (r reading) is(truth, margin float64) bool { return math.Abs(r.number()-truth) <= margin }

// subject returns the first member that the alert is about.
func (r reading) subject() int {
	return slices.IndexFunc(firstMembers(r.voters()), func(i int) bool { return r.alert.covers(r.name(i)) })
}

func subjectHas(t trouble) func(reading) bool {
	return func(r reading) bool { return r.inSubjectOf(r.alert, func(i int) bool { return r.has(i, t) }) }
}

func (r reading) silent() bool { return !r.showsSubjectOf(r.alert) }

// showsNoQuorum allows for a majority that is hidden from the native rules.
func (r reading) showsNoQuorum() bool {
	onlyMinority := r.alert.native() && r.howMany(r.scraped) > 0 && r.howMany(r.seenServing) == 0
	return !r.hasQuorum() || onlyMinority
}

// spells returns how often a state has begun in the last hour.
func (r reading) spells(state func(reading) bool) (count int) {
	was := false
	for _, m := range r.moments(r.cluster, r.at-time.Hour, r.at) {
		is := state(reading{moment: m, alert: r.alert})
		if is && !was {
			count++
		}
		was = is
	}
	return count
}

// leadersLost returns how often a member has stopped leading in the last hour.
func (r reading) leadersLost() (count float64) {
	before := r.moment
	before.at -= time.Hour
	for _, m := range r.moments(r.cluster, before.at, r.at) {
		count += float64(m.howMany(func(i int) bool { return before.leads(i) && !m.leads(i) }))
		before = m
	}
	return count
}

func (r reading) size() float64 {
	size, _ := r.database(r.subject())
	return size
}

// fillsInTime allows a forecast to be off by a fifth, and rounded to a minute.
func (r reading) fillsInTime() bool {
	left := secondsToQuota(r.database(r.subject()))
	return left > 0 && r.is(left, 60+r.number()/5)
}

func (r reading) syncsTakeLonger() bool { return r.number() <= r.syncSeconds(r.subject()) }

func (r reading) readsAreInBucket() bool {
	said, _ := slices.BinarySearch(probeBounds, r.number())
	staged, _ := slices.BinarySearch(probeBounds, r.readSeconds(r.subject()))
	return said == staged
}

// shareOfLast bounds a percentage of bad requests by the share of the observed time in which
// any were bad. It allows two minutes for the extrapolation of rates.
func shareOfLast(window time.Duration) func(reading) bool {
	return func(r reading) bool {
		page := sentAlert{Labels: map[string]string{"kind": "grpc_error_budget_burn"}}
		if r.alert.Labels["kind"] == "latency_slo_burn" {
			page = r.alert
		}

		var good time.Duration
		for _, m := range r.moments(r.cluster, r.at-window, r.at) {
			if m.showsSubjectOf(r.alert) && m.howMany(m.runs) == m.voters() && !m.justifies(page) {
				good += scrapeEvery
			}
		}
		return good <= window && r.number()/100 <= 1-(good-2*time.Minute).Seconds()/window.Seconds()
	}
}
