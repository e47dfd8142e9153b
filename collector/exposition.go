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

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// exposition is the response to one or more scrapes. It is encoded once, and
// compressed once for each compression that a scrape asks for.
type exposition struct {
	families []written // ordered by name
	end      []byte    // end marker of OpenMetrics

	mu    sync.Mutex        // guards texts, and is held while compressing
	texts map[string][]byte // by compression
}

// written is an encoded family.
type written struct {
	name   string
	plain  []byte   // all of it, or the lines before packed
	packed [][]byte // its series, with one part per cluster; see unpack
}

// expose encodes the views, and the metrics about the exporter itself if own is
// set.
func (e *Exporter) expose(views []fleet.View, own bool, format expfmt.Format, log *slog.Logger) *exposition {
	var self []*dto.MetricFamily
	var wg sync.WaitGroup
	if own {
		wg.Go(func() { // reading process metrics takes a while
			var err error
			if self, err = e.gatherSelf(views); err != nil {
				log.Error("some metrics are missing", "err", err)
			}
		})
	}

	x := &exposition{}
	if text, open := textFormat(format); text {
		x.families = e.write(views, open)
	} else {
		x.families = encoded(e.clusters(views), format, log)
	}
	wg.Wait()
	if format.FormatType() == expfmt.TypeOpenMetrics {
		untypeClashes(self)
	}
	x.families = append(x.families, encoded(self, format, log)...)
	slices.SortFunc(x.families, func(a, b written) int { return cmp.Compare(a.name, b.name) })

	var end bytes.Buffer
	if c, ok := expfmt.NewEncoder(&end, format).(expfmt.Closer); ok {
		if err := c.Close(); err != nil {
			log.Error("exposition cannot be encoded", "err", err)
		}
	}
	x.end = end.Bytes()
	return x
}

// untypeClashes removes the type of each counter whose name without _total is that of another family,
// such as go_memstats_alloc_bytes_total. OpenMetrics would declare both under one name, and strict
// parsers then reject the whole response. The series keep their names.
func untypeClashes(families []*dto.MetricFamily) {
	for _, f := range families {
		name, total := strings.CutSuffix(f.GetName(), "_total")
		clashes := total && slices.ContainsFunc(families, func(other *dto.MetricFamily) bool { return other.GetName() == name })
		if !clashes || f.GetType() != dto.MetricType_COUNTER {
			continue
		}

		f.Type = dto.MetricType_UNTYPED.Enum()
		for _, m := range f.Metric {
			m.Untyped, m.Counter = &dto.Untyped{Value: m.Counter.Value}, nil
		}
	}
}

// encoded encodes whole families. If one fails, the others are not affected.
func encoded(families []*dto.MetricFamily, format expfmt.Format, log *slog.Logger) []written {
	var buf bytes.Buffer
	enc := expfmt.NewEncoder(&buf, format)
	out := make([]written, 0, len(families))
	ends := make([]int, 0, len(families)) // the buffer may still move
	for _, f := range families {
		if err := enc.Encode(f); err != nil {
			log.Error("metric cannot be encoded", "metric", f.GetName(), "err", err)
		}
		out, ends = append(out, written{name: f.GetName()}), append(ends, buf.Len())
	}
	start := 0
	for i, end := range ends {
		out[i].plain = buf.Bytes()[start:end]
		start = end
	}
	return out
}

// write returns the same text as encoded(e.clusters(views)), but processes one
// cluster at a time on each core. For a thousand members, all series together would
// need three times the memory of their text; those of one cluster need hardly any.
func (e *Exporter) write(views []fleet.View, open bool) []written {
	ordered := make([]*fleet.View, len(views))
	for i := range views {
		ordered[i] = &views[i]
	}
	slices.SortFunc(ordered, func(a, b *fleet.View) int {
		return cmp.Compare(valid(a.Verdict.Cluster), valid(b.Verdict.Cluster))
	})

	info := infoOf(views, e.site.Keep)
	chunks := slices.Collect(slices.Chunk(ordered, max(minChunk, len(ordered)/runtime.GOMAXPROCS(0)+1)))
	texts := make([]map[*family][][]byte, len(chunks))
	var wg sync.WaitGroup
	for i, chunk := range chunks {
		wg.Go(func() { texts[i] = e.writeChunk(chunk, info, open) })
	}
	wg.Wait()

	whole := map[*family][][]byte{}
	for _, chunk := range texts {
		for f, text := range chunk {
			whole[f] = append(whole[f], text...)
		}
	}

	out := make([]written, 0, len(whole))
	for f, text := range whole {
		out = append(out, written{f.name, f.head(open), text})
	}
	return out
}

// minChunk is the number of clusters for which a goroutine is worth it.
const minChunk = 10

// writeChunk returns the series of some clusters as packed text, without the lines
// before them.
func (e *Exporter) writeChunk(views []*fleet.View, info *family, open bool) map[*family][][]byte {
	s, enc := newSink(), &encoder{open: open}
	s.info = info
	texts := map[*family][][]byte{}
	for _, v := range views {
		e.cluster(s, v)
		last := e.clusterText.Load() // the next one will be about as long
		enc.buf = make([]byte, 0, last+last/16)
		for f, mf := range s.families {
			if len(mf.Metric) == 0 {
				continue
			}
			order(mf)
			start := len(enc.buf)
			for _, m := range mf.Metric {
				enc.series(m)
			}
			texts[f] = append(texts[f], enc.buf[start:])
		}
		e.clusterText.Store(int64(len(enc.buf)))
		s.reset()
	}
	return texts
}

// only returns the exposition limited to the families with these names. Without
// names, it returns x.
func (x *exposition) only(names []string) *exposition {
	if len(names) == 0 {
		return x
	}
	kept := &exposition{end: x.end}
	for _, f := range x.families {
		if slices.Contains(names, f.name) {
			kept.families = append(kept.families, f)
		}
	}
	return kept
}

// text returns the exposition with that compression, "" for none. Callers share
// the result and must not change it.
func (x *exposition) text(coding string, compress func(io.Writer) io.WriteCloser) ([]byte, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if text, ok := x.texts[coding]; ok {
		return text, nil
	}

	var buf bytes.Buffer
	if coding == "" {
		var size length
		x.copyTo(&size)
		buf.Grow(int(size))
		x.copyTo(&buf)
	} else {
		z := compress(&buf)
		x.copyTo(z)
		if err := z.Close(); err != nil {
			return nil, fmt.Errorf("compress the exposition: %w", err)
		}
	}

	if x.texts == nil {
		x.texts = map[string][]byte{}
	}
	x.texts[coding] = buf.Bytes()
	return buf.Bytes(), nil
}

// copyTo writes to memory. Close reports any errors.
func (x *exposition) copyTo(w io.Writer) {
	var buf []byte
	for _, f := range x.families {
		_, _ = w.Write(f.plain)
		for _, part := range f.packed {
			buf = unpack(buf[:0], part, f.name)
			_, _ = w.Write(buf)
		}
	}
	_, _ = w.Write(x.end)
}

// length counts what is written to it.
type length int

func (n *length) Write(b []byte) (int, error) {
	*n += length(len(b))
	return len(b), nil
}
