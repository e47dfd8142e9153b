package config

import (
	"strings"
	"time"
)

// toleratedError marks an invalid condition that release 0.1.0 accepts. The policy keeps its 0.1.0 meaning
// and causes a warning, so that an upgrade does not prevent etcd-monitor from starting.
type toleratedError struct{ error }

// parseLegacyWhen parses a condition with the rules of release 0.1.0, which reads every limit as a number of
// seconds and does not check for contradictions.
func parseLegacyWhen(s string) (w When, ok bool) {
	compared, duration, lasts := strings.Cut(" "+s, " for ")
	if lasts {
		var err error
		w.For, err = ParseDuration(strings.TrimSpace(duration))
		if err != nil || durationWithin(time.Minute, 7*day)(w.For) != nil {
			return When{}, false
		}
	}

	for part := range strings.SplitSeq(compared, " and ") {
		words := strings.Fields(part)
		if len(words) != 3 || words[1] != ">" && words[1] != "<" || oneOf(Figures...)(words[0]) != nil {
			return When{}, false
		}
		limit, err := parseSeconds(words[2])
		if err != nil || checkPositive(limit) != nil || words[0] != metricFsync && toFloat(limit) >= 1 {
			return When{}, false
		}
		w.All = append(w.All, Comparison{Figure: words[0], Below: words[1] == "<", Limit: toFloat(limit)})
	}
	return w, true
}
