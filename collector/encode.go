package collector

// This file is a faster replacement for expfmt's text encoders. TestEncoderMatchesExpfmt checks that the output
// is identical.
//
// It exists for the peak memory of a large fleet. A process that holds only the views of 1,002 members, in 37 MiB,
// reaches these figures in six scrapes of 17.6 MB each, with OpenMetrics and gzip:
//
//	                                Peak resident   CPU for a scrape
//	this encoder                    74 MiB          0.18 s
//	this encoder, without slabs     86 MiB          0.22 s
//	expfmt                          95 MiB          0.25 s
//	expfmt, without slabs           99 MiB          0.29 s
//
// They are medians of three runs on two shared cores. Both encoders were given one cluster at a time.

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// textFormat classifies an exposition format. openMetrics is true for OpenMetrics versions before 2. text is
// true for those versions and for the classic Prometheus text format.
func textFormat(format expfmt.Format) (text, openMetrics bool) {
	openMetrics = format.FormatType() == expfmt.TypeOpenMetrics && !strings.HasPrefix(format.Version(), "2")
	return openMetrics || format.FormatType() == expfmt.TypeTextPlain, openMetrics
}

var (
	helpEscaper  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	valueEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// header returns the family's HELP and TYPE lines.
func (f *family) header(openMetrics bool) []byte {
	name, kind, help := f.name, strings.ToLower(f.kind.String()), helpEscaper
	if openMetrics {
		help = valueEscaper
		if f.kind == dto.MetricType_COUNTER {
			var hasTotalSuffix bool
			if name, hasTotalSuffix = strings.CutSuffix(name, "_total"); !hasTotalSuffix {
				kind = "unknown"
			}
		}
	}
	return []byte("# HELP " + name + " " + help.Replace(f.help) + "\n# TYPE " + name + " " + kind + "\n")
}

// encoder writes series in a compact intermediate form called packed text. The unpack function expands it
// to exactly what expfmt would write. Packing saves time because the lines of a histogram are nearly
// identical, and a thousand members produce 160,000 lines.
//
// Each series must have at least one label. Quoted names, timestamps and exemplars are not supported.
type encoder struct {
	openMetrics bool // false for the classic text format
	buf         []byte
}

// These bytes are markers in packed text. Neither occurs in valid UTF-8.
const (
	labelsPlaceholder = 0xFE // replaced by the labels of the current series
	labelsLineMarker  = 0xFD // starts a line that holds the labels for the following samples
)

// unpack expands packed series and appends the text to dst. Packed text omits the metric name and
// stores each series' labels only once, which more than halves its size.
func unpack(dst, packed []byte, name string) []byte {
	var labels []byte
	for line := range bytes.Lines(packed) {
		if line[0] == labelsLineMarker {
			labels = line[1 : len(line)-1]
			continue
		}
		suffix, rest, _ := bytes.Cut(line, []byte{labelsPlaceholder})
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
			e.lineWithLabel("", "quantile", q.GetQuantile())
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

// labels writes the line that holds a series' labels. It omits the closing brace, so that an "le" or
// "quantile" label can be appended.
func (e *encoder) labels(pairs []*dto.LabelPair) {
	e.buf = append(e.buf, labelsLineMarker)
	separator := byte('{')
	for _, l := range pairs {
		e.buf = append(append(e.buf, separator), l.GetName()...)
		e.buf = append(e.buf, `="`...)
		if v := l.GetValue(); strings.ContainsAny(v, "\\\n\"") {
			e.buf = append(e.buf, valueEscaper.Replace(v)...)
		} else {
			e.buf = append(e.buf, v...)
		}
		e.buf = append(e.buf, '"')
		separator = ','
	}
	e.buf = append(e.buf, '\n')
}

// line writes the part of a sample line that precedes the value. The suffix, such as "_sum",
// extends the metric name.
func (e *encoder) line(suffix string) {
	e.buf = append(append(e.buf, suffix...), labelsPlaceholder, '}', ' ')
}

// lineWithLabel is like e.line, but adds one numeric label, such as "le" or "quantile".
func (e *encoder) lineWithLabel(suffix, label string, value float64) {
	e.buf = append(append(e.buf, suffix...), labelsPlaceholder, ',')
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
	e.lineWithLabel("_bucket", "le", upper)
	e.integer(n)
}

func (e *encoder) count(n uint64) {
	e.line("_count")
	e.integer(n)
}

// integer writes n and a newline. In the classic text format, n is formatted as a float.
func (e *encoder) integer(n uint64) {
	if e.openMetrics {
		e.buf = strconv.AppendUint(e.buf, n, 10)
	} else {
		e.float(float64(n))
	}
	e.buf = append(e.buf, '\n')
}

// float writes the shortest form of a number. OpenMetrics requires a decimal
// point in whole numbers.
func (e *encoder) float(v float64) {
	const exponentThreshold = 1e6 // Values from here upwards use scientific notation.
	switch {
	case math.IsInf(v, 1):
		e.buf = append(e.buf, "+Inf"...)
		return
	case v >= 0 && v < exponentThreshold && v == math.Trunc(v):
		e.buf = strconv.AppendUint(e.buf, uint64(v), 10)
	default:
		start := len(e.buf)
		e.buf = strconv.AppendFloat(e.buf, v, 'g', -1, 64)
		if bytes.ContainsAny(e.buf[start:], ".eN") || math.IsInf(v, -1) {
			return
		}
	}
	if e.openMetrics {
		e.buf = append(e.buf, ".0"...)
	}
}
