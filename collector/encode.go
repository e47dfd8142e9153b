package collector

// This file does the work of expfmt for the text formats. With expfmt, also cluster by cluster, a
// whole scrape of 1,002 simulated members takes 15 % more CPU time (0.86 s instead of 0.74 s; 23 %
// on a busier machine), and the exporter 15 % more memory. For three real members it takes 4 % more
// (9.3 ms instead of 8.9 ms). TestEncoder checks that both write the same.
//
// The figures are means of the process's CPU time, on two cores of a Xeon at 2 GHz that had other
// work. Both programs monitored the same members, and were scraped in turn for OpenMetrics with
// gzip: 24 times for the fleet, with --metrics-interval=60s so that little else counts, and 800
// times for the three.

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// textFormat reports whether a format is one of the two text formats that
// Prometheus reads, and whether it is OpenMetrics.
func textFormat(format expfmt.Format) (text, open bool) {
	open = format.FormatType() == expfmt.TypeOpenMetrics && !strings.HasPrefix(format.Version(), "2")
	return open || format.FormatType() == expfmt.TypeTextPlain, open
}

var (
	helpEscaper  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	valueEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// head returns the lines before the series of a family.
func (f *family) head(open bool) []byte {
	name, kind, help := f.name, strings.ToLower(f.kind.String()), helpEscaper
	if open {
		help = valueEscaper
		if f.kind == dto.MetricType_COUNTER {
			var total bool
			if name, total = strings.CutSuffix(name, "_total"); !total {
				kind = "unknown"
			}
		}
	}
	return []byte("# HELP " + name + " " + help.Replace(f.help) + "\n# TYPE " + name + " " + kind + "\n")
}

// encoder writes the series of a sink as packed text. Unpacked, those are the
// same bytes as expfmt writes. It is faster because a thousand members have 160 000
// lines, and most lines of a histogram differ in only two numbers. The series
// have at least one label, names that need no quotes, and neither timestamps nor
// exemplars.
type encoder struct {
	open bool // OpenMetrics
	buf  []byte
}

// Marks in packed text. Neither of these bytes occurs in UTF-8.
const (
	labelsHere   = 0xFE // the labels of the current series
	labelsFollow = 0xFD // this line holds the labels of the next series
)

// unpack appends the text of packed series to dst. Every line of a series repeats
// its name and labels; packed text has the name nowhere and the labels once, which
// is less than half the size.
func unpack(dst, packed []byte, name string) []byte {
	var labels []byte
	for line := range bytes.Lines(packed) {
		if line[0] == labelsFollow {
			labels = line[1 : len(line)-1]
			continue
		}
		suffix, rest, _ := bytes.Cut(line, []byte{labelsHere})
		dst = append(append(append(append(dst, name...), suffix...), labels...), rest...)
	}
	return dst
}

func (e *encoder) series(m *dto.Metric) {
	e.labels(m.Label)
	switch {
	case m.Gauge != nil:
		e.sample("", m.Gauge.GetValue())
	case m.Counter != nil:
		e.sample("", m.Counter.GetValue())
	case m.Summary != nil:
		for _, q := range m.Summary.Quantile {
			e.lineWith("", "quantile", q.GetQuantile())
			e.float(q.GetValue())
			e.buf = append(e.buf, '\n')
		}
		e.sample("_sum", m.Summary.GetSampleSum())
		e.count(m.Summary.GetSampleCount())
	case m.Histogram != nil:
		for _, b := range m.Histogram.Bucket {
			e.bucket(b.GetUpperBound(), b.GetCumulativeCount())
		}
		e.bucket(math.Inf(1), m.Histogram.GetSampleCount())
		e.sample("_sum", m.Histogram.GetSampleSum())
		e.count(m.Histogram.GetSampleCount())
	}
}

// labels writes the line with the labels of a series, with the opening brace only.
func (e *encoder) labels(pairs []*dto.LabelPair) {
	e.buf = append(e.buf, labelsFollow)
	before := byte('{')
	for _, l := range pairs {
		e.buf = append(append(e.buf, before), l.GetName()...)
		e.buf = append(e.buf, `="`...)
		if v := l.GetValue(); strings.ContainsAny(v, "\\\n\"") {
			e.buf = append(e.buf, valueEscaper.Replace(v)...)
		} else {
			e.buf = append(e.buf, v...)
		}
		e.buf = append(e.buf, '"')
		before = ','
	}
	e.buf = append(e.buf, '\n')
}

// line writes a line up to its value. suffix follows the name of the family.
func (e *encoder) line(suffix string) {
	e.buf = append(append(e.buf, suffix...), labelsHere, '}', ' ')
}

// lineWith is line with an additional label.
func (e *encoder) lineWith(suffix, label string, value float64) {
	e.buf = append(append(e.buf, suffix...), labelsHere, ',')
	e.buf = append(append(e.buf, label...), `="`...)
	e.float(value)
	e.buf = append(e.buf, `"} `...)
}

func (e *encoder) sample(suffix string, v float64) {
	e.line(suffix)
	e.float(v)
	e.buf = append(e.buf, '\n')
}

func (e *encoder) bucket(upper float64, n uint64) {
	e.lineWith("_bucket", "le", upper)
	e.whole(n)
}

func (e *encoder) count(n uint64) {
	e.line("_count")
	e.whole(n)
}

// whole ends a line with an integer. The older text format writes it like any
// other number.
func (e *encoder) whole(n uint64) {
	if e.open {
		e.buf = strconv.AppendUint(e.buf, n, 10)
	} else {
		e.float(float64(n))
	}
	e.buf = append(e.buf, '\n')
}

// float writes the shortest form of a number. OpenMetrics requires a decimal
// point in whole numbers.
func (e *encoder) float(v float64) {
	const plain = 1e6 // larger numbers have an exponent
	switch {
	case math.IsInf(v, 1):
		e.buf = append(e.buf, "+Inf"...)
		return
	case v >= 0 && v < plain && v == math.Trunc(v):
		e.buf = strconv.AppendUint(e.buf, uint64(v), 10)
	default:
		start := len(e.buf)
		e.buf = strconv.AppendFloat(e.buf, v, 'g', -1, 64)
		if bytes.ContainsAny(e.buf[start:], ".eN") || math.IsInf(v, -1) {
			return
		}
	}
	if e.open {
		e.buf = append(e.buf, ".0"...)
	}
}
