package collector

import (
	"bytes"
	"io"
	"log/slog"
	"math"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// TestEncoderMatchesExpfmt checks that our encoder writes, byte for byte, what expfmt would,
// in each format for which it is used.
func TestEncoderMatchesExpfmt(t *testing.T) {
	s := newSink()
	s.cluster = newClusterLabels(promql.Site{}, "a \"quoted\\\n\" cluster", nil)
	f := gauge("x", "Help of \"many\" \\ signs,\nand lines.", "cluster", "member")
	for i, v := range []float64{
		0, math.Copysign(0, -1), 1, -1, 2, -7, 0.1, 1e-7, 999999, 1e6, 1234567, 1e21, 1e300, 1.5e6, math.Inf(1), math.Inf(-1), math.MaxUint64, math.SmallestNonzeroFloat64,
	} {
		s.add(f, v, string(rune('a'+i)))
	}
	s.add(counter("without", "", "cluster"), 3)
	numbers := s.sortedFamilies()
	for _, format := range []expfmt.Format{expfmt.FmtText, expfmt.FmtOpenMetrics_0_0_1, expfmt.FmtOpenMetrics_1_0_0} {
		if ours, _ := textFormat(format); !ours {
			t.Fatalf("%s is left to expfmt, so there is nothing to compare", format)
		}

		compare := func(name string, families []*dto.MetricFamily) {
			var got, want bytes.Buffer
			expositionOf(t, format, families).copyTo(&got)
			encode(t, expfmt.NewEncoder(&want, format), families)
			if want.Len() == 0 {
				t.Errorf("%s as %s is empty", name, format)
			}
			for !bytes.Equal(got.Bytes(), want.Bytes()) {
				ours, _ := got.ReadString('\n')
				if theirs, _ := want.ReadString('\n'); ours != theirs {
					t.Fatalf("%s as %s: %q, want %q", name, format, ours, theirs)
				}
			}
		}
		compare("numbers", numbers)
		for _, sc := range scenarios() {
			families, err := sc.exporter(t).Gather(sc.views)
			if err != nil {
				t.Fatal(err)
			}
			compare(sc.name, families)
		}
	}
}

// expositionOf encodes families as a scrape does: for the text formats, those of
// clusters with our encoder.
func expositionOf(t testing.TB, format expfmt.Format, families []*dto.MetricFamily) *exposition {
	t.Helper()
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	x := new(Exporter).buildExposition(nil, false, format, log) // has only the end
	text, open := textFormat(format)
	for i, mf := range families {
		if !text || (parsed{Metric: mf.Metric[0]}).label("cluster") == "" {
			x.families = append(x.families, encodeFamilies(families[i:i+1], format, log)...)
			continue
		}
		e := &encoder{openMetrics: open}
		for _, m := range mf.Metric {
			e.series(m)
		}
		f := family{name: mf.GetName(), help: mf.GetHelp(), kind: mf.GetType()}
		x.families = append(x.families, encodedFamily{f.name, f.header(open), [][]byte{e.buf}})
	}
	return x
}

func encode(t testing.TB, e expfmt.Encoder, families []*dto.MetricFamily) {
	t.Helper()
	for _, f := range families {
		if err := e.Encode(f); err != nil {
			t.Fatal(err)
		}
	}
	if err := e.(io.Closer).Close(); err != nil {
		t.Fatal(err)
	}
}
