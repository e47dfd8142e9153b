package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"io"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
)

// encode compresses the text as it is written, so that a long history never exists as a whole text.
func (h *historyResponse) encode(format string) (typedBody, error) {
	t, write := typedBody{contentType: "application/json"}, h.writeJSON
	if format == "csv" {
		t, write = typedBody{contentType: csvType, partial: h.Partial}, h.writeCSV
	}

	var packed bytes.Buffer
	text := &countingWriter{WriteCloser: compress.NewWriter(&packed)}
	err := cmp.Or(write(text), text.Close())
	t.body, t.plainSize = packed.Bytes(), text.written
	return t, err
}

type countingWriter struct {
	io.WriteCloser

	written int
}

// Write implements io.Writer.
func (w *countingWriter) Write(text []byte) (int, error) {
	w.written += len(text)
	return w.WriteCloser.Write(text)
}

// writeJSON uses an encoder that writes as it goes, whereas that of encoding/json would collect the text.
func (h *historyResponse) writeJSON(w io.Writer) error {
	return jsonv2.MarshalEncode(jsontext.NewEncoder(w, json.DefaultOptionsV1()), h)
}

// writeCSV encodes the names once for each series. Times and values need no quoting.
func (h *historyResponse) writeCSV(w io.Writer) error {
	_, _ = io.WriteString(w, "time,cluster,member,metric,value\n") // Close returns the error

	var line []byte
	for _, s := range h.Series {
		cells, err := encodeCSV([][]string{{h.Cluster, s.Labels["member"], s.Metric}})
		if err != nil {
			return err
		}
		names := "," + string(bytes.TrimSuffix(cells.body, []byte("\n"))) + ","

		for _, p := range s.Points {
			line = append(time.UnixMilli(int64(p[0]*1000)).UTC().AppendFormat(line[:0], time.RFC3339), names...)
			line = append(strconv.AppendFloat(line, p[1], 'g', -1, 64), '\n')
			_, _ = w.Write(line)
		}
	}
	return nil
}
