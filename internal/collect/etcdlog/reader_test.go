package etcdlog

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

const (
	zapLine  = `{"level":"warn","ts":"2026-03-04T12:12:13.000+0100","caller":"wal/wal.go:1","msg":"slow fdatasync","took":"1.5s"}`
	bareLine = "sync duration of 1.5s, expected less than 1s"
	textLine = "2026-03-04 11:12:13.000000 W | wal: " + bareLine
	isoTime  = "2026-03-04T11:12:13.000000000Z"
	stall    = "2026-03-04 11:12:13 slow fdatasync 1.5s"
)

// read returns a line for each entry.
func read(r io.Reader) (string, Counts, error) {
	var all []string
	counts, err := Read(r, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), func(e *Entry) {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", e.Source, e.Time.Format(time.DateTime), e.Message, e.Duration("took"))))
	}, func(_, _ []byte) bool { return false })
	return strings.Join(all, "\n"), counts, err
}

func TestReadStripsCollectorWrappers(t *testing.T) {
	console := "2026-03-04T11:12:13.000Z\twarn\twal/wal.go:1\tslow fdatasync\t{\"took\": \"1.5s\"}"
	for _, line := range []string{zapLine, textLine, console, strings.ReplaceAll(console, "\t", "    ")} {
		var numbers []int
		for _, c := range []byte(line) {
			numbers = append(numbers, int(c))
		}
		array, _ := json.Marshal(numbers)

		for log, source := range map[string]string{
			line: "", line + "\r\n": "", "\ufeff" + line: "", "> " + line: "", "\x00\x00\x00\x00\x00" + line: "",
			"Mar 04 11:12:13 h etcd[812]: " + line:                                         "h",
			"Mar  4 11:12:13.123456 h k3s[812]: " + line:                                   "h",
			"3月 04 11:12:13 h etcd[812]: " + line:                                          "h",
			"Mar 04 11:12:13 etcd[812]: " + line:                                           "",
			"Wed 2026-03-04 11:12:13 UTC h etcd[812]: " + line:                             "h",
			"2026-03-04T12:12:13+0100 h etcd[812]: " + line:                                "h",
			"<30>1 " + isoTime + " h etcd 812 - - " + line:                                 "h",
			isoTime + " " + line:                                                           "",
			"[pod/etcd-a/etcd] " + isoTime + " " + line:                                    "etcd-a",
			isoTime + " stderr F " + line:                                                  "",
			isoTime + " stderr P " + line[:30] + "\n" + isoTime + " stderr F " + line[30:]: "",
			"\x1b[36metcd-1  |\x1b[0m " + line:                                             "etcd-1",
			"etcd-a " + line:                                                               "etcd-a",
			"10.5.0.2: " + line:                                                            "10.5.0.2",
			`{"log":` + strconv.Quote(line+"\n") + `,"time":"` + isoTime + `"}`:            "",
			`{"_HOSTNAME":"h","MESSAGE":` + strconv.Quote(line) + `}`:                      "h",
			`{"_HOSTNAME":"h","MESSAGE":` + string(array) + `}`:                            "h",
			`{"_HOSTNAME":null,"MESSAGE":` + strconv.Quote(line) + `}`:                     "",
			`{"msg":null,"log":null,"message":` + strconv.Quote(line) + `}`:                "",
			"\xff\xfe" + strings.Join(strings.Split(line, ""), "\x00") + "\x00":            "",
		} {
			got, counts, err := read(strings.NewReader(log))
			if want := strings.TrimSpace(source + " " + stall); got != want || err != nil || counts.Total() != 1 || counts.CutOff > 0 {
				t.Errorf("%q: got %q, %+v, %v", log, got, counts, err)
			}
		}
	}
}

func TestReadParsesEtcd34JournalLines(t *testing.T) {
	for _, log := range []string{
		"Mar 04 11:12:13 h etcd[812]: " + bareLine,
		"Wed 2026-03-04 11:12:13 CET h etcd[812]: " + bareLine,
		`{"__REALTIME_TIMESTAMP":"1772622733000000","_HOSTNAME":"h","MESSAGE":"` + bareLine + `"}`,
	} {
		if got, _, err := read(strings.NewReader(log)); got != "h "+stall || err != nil {
			t.Errorf("%q: got %q, %v", log, got, err)
		}
	}
}

// Log shippers use Docker's field name, but strip the line break that marks a complete line.
func TestLongShippedLineIsNoFragment(t *testing.T) {
	long := strings.Replace(zapLine, `"took"`, `"x":"`+strings.Repeat("x", 20_000)+`","took"`, 1)
	log := fmt.Sprintf("{\"log\":%q}\n{\"log\":%q}\n", long, zapLine)
	if got, _, err := read(strings.NewReader(log)); got != stall+"\n"+stall || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestSyslogZoneAndYearComeFromEarlierLine(t *testing.T) {
	log := "Mar 04 19:12:13 h etcd[1]: " + strings.Replace(zapLine, "2026", "2021", 1) + "\nMar 04 19:12:20 h etcd[1]: panic: x"
	if got, _, err := read(strings.NewReader(log)); !strings.Contains(got, "h 2021-03-04 11:12:20 panic") || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestReadCountsLinesByKind(t *testing.T) {
	others := `time="2026-03-04T11:12:13Z" level=info msg="Starting k3s"
I0304 11:12:13.000000 1 server.go:1] started
Mar 04 11:12:13 h systemd[1]: Started etcd.
{"level":"warn","logger":"etcd-client","caller":"v3/retry.go:1","msg":"retrying"}
`
	long := io.LimitReader(repeated('x'), 100e6)
	rest := "\n" + zapLine[40:] + "\n\n" + zapLine + "\n" + zapLine[:len(zapLine)-4]
	_, got, err := read(io.MultiReader(strings.NewReader(others), long, strings.NewReader(rest)))
	if want := (Counts{Etcd: 2, OtherPrograms: 4, NotUnderstood: 1, TooLong: 1, CutOff: 1, Missed: 1, FirstNotUnderstood: 6}); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

type repeated byte

func (r repeated) Read(p []byte) (int, error) {
	return copy(p, bytes.Repeat([]byte{byte(r)}, len(p))), nil
}

func TestReadHandlesCompressedInput(t *testing.T) {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	fmt.Fprintln(z, zapLine)
	encoder, err := zstd.NewWriter(nil)
	bzipped, readErr := os.ReadFile("testdata/stall.log.bz2")
	if err := errors.Join(err, readErr, z.Close()); err != nil {
		t.Fatal(err)
	}

	for _, log := range [][]byte{zipped.Bytes(), encoder.EncodeAll([]byte(zapLine), nil), bzipped} {
		if got, _, err := read(bytes.NewReader(log)); got != stall || err != nil {
			t.Errorf("%q: got %q, %v", log, got, err)
		}
	}

	got, _, err := read(bytes.NewReader(zipped.Bytes()[:zipped.Len()-4]))
	if _, damaged := errors.AsType[DamagedError](err); got != stall || !damaged {
		t.Errorf("cut off: got %q, %v", got, err)
	}
	for log, want := range map[string]string{"\xfd7zXZ\x00..": "xz -dc", "\x28\xb5\x2f\xfd\x00\x88\x01\x00\x00": "zstd -dc"} {
		if _, _, err := read(strings.NewReader(log)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// A read error that occurs only once must not be lost during format detection.
func TestIOErrorDuringFormatDetectionIsReported(t *testing.T) {
	_, _, err := read(io.MultiReader(strings.NewReader(zapLine+"\n"), &failsOnce{}))
	if !errors.Is(err, io.ErrNoProgress) {
		t.Errorf("got %v", err)
	}
}

type failsOnce struct{ failed bool }

func (f *failsOnce) Read([]byte) (int, error) {
	if f.failed {
		return 0, io.EOF
	}
	f.failed = true
	return 0, io.ErrNoProgress
}
