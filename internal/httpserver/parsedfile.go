package httpserver

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// parsedFile is a file that is read for every request, so that credentials can be rotated. It is parsed only when
// it has changed.
type parsedFile[T any] struct {
	name  string // what errors call the file
	path  string
	parse func(text []byte) (T, error)

	mu     sync.Mutex // guards the fields below
	parsed bool
	text   []byte // what value was parsed from
	value  T
}

// read returns the current content of the file. The result is shared: do not change it.
func (f *parsedFile[T]) read() (value T, err error) {
	text, err := textfile.ReadRegular(f.path, config.MaxFile)
	if err != nil {
		return value, fmt.Errorf("%s: %w", f.name, err)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.parsed && bytes.Equal(text, f.text) {
		return f.value, nil
	}
	if value, err = f.parse(text); err != nil {
		return value, fmt.Errorf("%s %s: %w", f.name, f.path, err)
	}
	f.parsed, f.text, f.value = true, text, value
	return value, nil
}
