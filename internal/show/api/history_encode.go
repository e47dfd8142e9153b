package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
)

// encode compresses the text as it is written, so that a long history never exists as a whole text.
func (h *historyResponse) encode(format string) (typedBody, error) {
	t, writeAll := typedBody{contentType: "application/json"}, h.writeJSON
	if format == "csv" {
		t, writeAll = typedBody{contentType: csvType, partial: h.Partial}, h.writeCSV
	}

	var packed bytes.Buffer
	z := compress.NewWriter(&packed)
	err := writeAll(func(text []byte) {
		_, _ = z.Write(text) // Close returns the error
		t.plainSize += len(text)
	})
	err = cmp.Or(err, z.Close())
	t.body = packed.Bytes()
	return t, err
}

// writeJSON encodes one series at a time. They are the last field.
func (h *historyResponse) writeJSON(write func([]byte)) error {
	head := *h
	head.Series = []series{}
	text, err := json.Marshal(head)
	if err != nil {
		return err
	}
	write(bytes.TrimSuffix(text, []byte("]}")))

	for i, s := range h.Series {
		if i > 0 {
			write([]byte(","))
		}
		if text, err = json.Marshal(s); err != nil {
			return err
		}
		write(text)
	}
	write([]byte("]}\n"))
	return nil
}

// writeCSV encodes the names once for each series. Times and values need no quoting.
func (h *historyResponse) writeCSV(write func([]byte)) error {
	write([]byte("time,cluster,member,metric,value\n"))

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
			write(line)
		}
	}
	return nil
}
