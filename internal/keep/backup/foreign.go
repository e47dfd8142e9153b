package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
)

// Other tools keep their notes in NAME.json too. Such a file is never changed, and never blocks a command.
var (
	errForeign = fmt.Errorf("it is another program's file, and the record %w", fs.ErrNotExist)
	// errNotJSON is worth reporting, because the file may also be a record that has been damaged.
	errNotJSON = errors.New("not a backup record: invalid JSON")
)

// checkAuthor returns an error unless text has the fields that tell our records from other JSON.
func checkAuthor(text []byte) error {
	if len(text) > maxRecordSize {
		return errForeign
	}
	if !json.Valid(text) {
		return errNotJSON
	}

	var fields map[string]json.RawMessage
	if json.Unmarshal(text, &fields) != nil {
		return errForeign
	}
	has := func(names ...string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return fields[name] == nil })
	}
	if has("taken_at", "size_bytes", "sha256", "keys") { // Every version has written these.
		return nil
	}

	// A script may have written a shorter record for the exporter. It has no fields that we would lose.
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	isForUs := has("taken_at", "size_bytes") && (has("cluster_id") || has("proven_at") || has("format"))
	if isForUs && strict.Decode(new(Record)) == nil {
		return nil
	}
	return errForeign
}

// isForeign reports whether an error from reading a record in the backend shows that the file may not be ours.
func isForeign(backend Backend, err error) bool {
	// On disk, our records are readable by all. An object store also denies access to objects that do not exist.
	private := isOnDisk(backend) && errors.Is(err, fs.ErrPermission)
	return private || errors.Is(err, errForeign) || errors.Is(err, errNotJSON)
}

// checkVacant returns an error if writing a record to l could destroy another program's file.
func (l location) checkVacant(ctx context.Context) error {
	if _, err := readAt(ctx, l); isForeign(l.backend, err) {
		return fmt.Errorf("%s was not replaced, because it cannot be read as a backup record: move it away", l)
	}
	return nil
}
