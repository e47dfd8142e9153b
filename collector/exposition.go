package collector

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// exposition is a response body that one or more scrapes share. The metrics are encoded only once, and the
// body is cached for each Content-Encoding that is requested.
type exposition struct {
	families  []encodedFamily // ordered by name
	eofMarker []byte          // the "# EOF" line that ends an OpenMetrics response

	mu    sync.Mutex        // guards texts, and is held while compressing
	texts map[string][]byte // response bodies by content encoding
}

// encodedFamily is a metric family in its wire format.
type encodedFamily struct {
	name string
	// plain holds the whole encoded family. If the packed field is set, it holds only the HELP and TYPE lines.
	plain []byte
	// packed holds the family's series in compact form, with one element per cluster. See unpack.
	packed [][]byte
}

// buildExposition encodes the clusters' metrics. If includeSelf is true, it adds the exporter's own
// metrics.
func (e *Exporter) buildExposition(views []fleet.View, includeSelf bool, format expfmt.Format, log *slog.Logger) *exposition {
	var self []*dto.MetricFamily
	var wg sync.WaitGroup
	if includeSelf {
		wg.Go(func() { // Run concurrently, because reading process metrics is slow.
			var err error
			if self, err = e.gatherSelf(views); err != nil {
				log.Error("cannot gather some of the exporter's own metrics", "err", err)
			}
		})
	}

	x := &exposition{}
	if text, openMetrics := textFormat(format); text {
		x.families = e.encodeText(views, openMetrics)
	} else {
		x.families = encodeFamilies(e.gatherClusters(views), format, log)
	}
	wg.Wait()
	if format.FormatType() == expfmt.TypeOpenMetrics {
		untypeClashingCounters(self)
		x.eofMarker = []byte("# EOF\n")
	}
	x.families = append(x.families, encodeFamilies(self, format, log)...)
	slices.SortFunc(x.families, func(a, b encodedFamily) int { return cmp.Compare(a.name, b.name) })

	return x
}

// untypeClashingCounters marks a counter X_total as untyped if there is also a family named X, as
// with go_memstats_alloc_bytes. OpenMetrics would otherwise declare X twice, and strict parsers
// would reject the whole response. Series names do not change.
func untypeClashingCounters(families []*dto.MetricFamily) {
	for _, f := range families {
		name, hasTotalSuffix := strings.CutSuffix(f.GetName(), "_total")
		clashes := hasTotalSuffix && slices.ContainsFunc(families, func(other *dto.MetricFamily) bool { return other.GetName() == name })
		if !clashes || f.GetType() != dto.MetricType_COUNTER {
			continue
		}

		f.Type = dto.MetricType_UNTYPED.Enum()
		for _, m := range f.Metric {
			m.Untyped, m.Counter = &dto.Untyped{Value: m.Counter.Value}, nil
		}
	}
}

// encodeFamilies encodes metric families using expfmt. If a family cannot be encoded, it logs the error and
// continues.
func encodeFamilies(families []*dto.MetricFamily, format expfmt.Format, log *slog.Logger) []encodedFamily {
	var buf bytes.Buffer
	enc := expfmt.NewEncoder(&buf, format)
	out := make([]encodedFamily, 0, len(families))
	for _, f := range families {
		buf.Reset()
		if err := enc.Encode(f); err != nil {
			log.Error("cannot encode metric", "metric", f.GetName(), "err", err)
		}
		out = append(out, encodedFamily{name: f.GetName(), plain: bytes.Clone(buf.Bytes())})
	}
	return out
}

// encodeText encodes the views in a text format. Its output is equivalent to that of gatherClusters
// followed by encodeFamilies, but each core processes one cluster at a time. This avoids holding
// all series in memory, where they would take three times as much space as their text.
func (e *Exporter) encodeText(views []fleet.View, openMetrics bool) []encodedFamily {
	sortedViews := make([]*fleet.View, len(views))
	for i := range views {
		sortedViews[i] = &views[i]
	}
	slices.SortFunc(sortedViews, func(a, b *fleet.View) int {
		return cmp.Compare(toValidUTF8(a.Verdict.Cluster), toValidUTF8(b.Verdict.Cluster))
	})

	info := clusterInfoFamily(views, e.site.Keep)
	chunks := slices.Collect(slices.Chunk(sortedViews, max(minChunkSize, len(sortedViews)/runtime.GOMAXPROCS(0)+1)))
	texts := make([]map[*family][][]byte, len(chunks))
	var wg sync.WaitGroup
	for i, chunk := range chunks {
		wg.Go(func() { texts[i] = e.encodeChunk(chunk, info, openMetrics) })
	}
	wg.Wait()

	merged := map[*family][][]byte{}
	for _, chunk := range texts {
		for f, text := range chunk {
			merged[f] = append(merged[f], text...)
		}
	}

	out := make([]encodedFamily, 0, len(merged))
	for f, text := range merged {
		out = append(out, encodedFamily{f.name, f.header(openMetrics), text})
	}
	return out
}

// minChunkSize is the minimum number of clusters that justifies a separate goroutine.
const minChunkSize = 10

// encodeChunk returns the series of the given clusters as packed text, without HELP and TYPE lines.
func (e *Exporter) encodeChunk(views []*fleet.View, info *family, openMetrics bool) map[*family][][]byte {
	s, enc := newSink(), &encoder{openMetrics: openMetrics}
	s.info = info
	texts := map[*family][][]byte{}
	for _, v := range views {
		e.collectCluster(s, v)
		lastSize := e.lastClusterSize.Load() // assume that this cluster is about as large as the previous one
		enc.buf = make([]byte, 0, lastSize+lastSize/16)
		for f, mf := range s.families {
			if len(mf.Metric) == 0 {
				continue
			}
			sortAndDeduplicate(mf)
			start := len(enc.buf)
			for _, m := range mf.Metric {
				enc.series(m)
			}
			texts[f] = append(texts[f], enc.buf[start:])
		}
		e.lastClusterSize.Store(int64(len(enc.buf)))
		s.reset()
	}
	return texts
}

// filter returns an exposition that contains only the named metric families. It returns x unchanged if no
// names are given.
func (x *exposition) filter(names []string) *exposition {
	if len(names) == 0 {
		return x
	}
	named := lists.Filter(x.families, func(f encodedFamily) bool { return slices.Contains(names, f.name) })
	return &exposition{eofMarker: x.eofMarker, families: named}
}

// text returns the response body in the given content encoding; "" means uncompressed. The result
// is shared and must not be modified.
func (x *exposition) text(encoding string, compress func(io.Writer) io.WriteCloser) ([]byte, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if text, ok := x.texts[encoding]; ok {
		return text, nil
	}

	var buf bytes.Buffer
	if encoding == "" {
		var size byteCounter
		x.copyTo(&size)
		buf.Grow(int(size))
		x.copyTo(&buf)
	} else {
		z := compress(&buf)
		x.copyTo(z)
		if err := z.Close(); err != nil {
			return nil, fmt.Errorf("cannot compress the metrics: %w", err)
		}
	}

	if x.texts == nil {
		x.texts = map[string][]byte{}
	}
	x.texts[encoding] = buf.Bytes()
	return buf.Bytes(), nil
}

// copyTo writes the exposition to w. It ignores write errors, because w is either in memory or a
// compressor that reports them on Close.
func (x *exposition) copyTo(w io.Writer) {
	var buf []byte
	for _, f := range x.families {
		_, _ = w.Write(f.plain)
		for _, part := range f.packed {
			buf = unpack(buf[:0], part, f.name)
			_, _ = w.Write(buf)
		}
	}
	_, _ = w.Write(x.eofMarker)
}

// byteCounter is a writer that only counts bytes.
type byteCounter int

func (n *byteCounter) Write(b []byte) (int, error) {
	*n += byteCounter(len(b))
	return len(b), nil
}
