package s3test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// pageSize is the number of objects per page of a listing. It is small, so that a few objects are enough to
// test pagination.
const pageSize = 4

// Memory is an in-memory object store with a single bucket, which accepts any bucket name. Unlike a [Server],
// it does not check signatures. It treats keys literally, as Amazon S3 does, and tests can wrap it in their
// own handler.
type Memory struct {
	Versioned bool // respond to deletions with a delete marker, like a versioned bucket

	mu          sync.Mutex
	objects     map[string]object
	uploads     map[string]map[int][]byte // parts of multipart uploads, by upload ID
	uploadCount int                       // number of multipart uploads started
}

type object struct {
	content []byte
	etag    string
}

// NewMemory returns a store with these objects, by key.
func NewMemory(objects map[string][]byte) *Memory {
	m := &Memory{objects: map[string]object{}, uploads: map[string]map[int][]byte{}}
	for key, content := range objects {
		m.Set(key, content)
	}
	return m
}

// Set stores an object.
func (m *Memory) Set(key string, content []byte) {
	tag := fmt.Sprintf(`"%.16x"`, sha256.Sum256(content))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.objects[key] = object{content, tag}
}

// Objects returns the objects by key.
func (m *Memory) Objects() map[string][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[string][]byte{}
	for key, o := range m.objects {
		all[key] = o.content
	}
	return all
}

// UnfinishedUploads returns the number of multipart uploads that have parts but were neither completed nor aborted.
func (m *Memory) UnfinishedUploads() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(slices.DeleteFunc(slices.Collect(maps.Values(m.uploads)), func(parts map[int][]byte) bool { return len(parts) == 0 }))
}

// Key returns the object key of a request, or "" for a bucket-level request.
func Key(r *http.Request) string {
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	return key
}

// Fail writes an S3 error response.
func Fail(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

// ServeHTTP implements [http.Handler].
func (m *Memory) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := payload(r)
	key, query := Key(r), r.URL.Query()
	switch {
	case err != nil:
		Fail(w, http.StatusBadRequest, "IncompleteBody", "the body is incomplete")
	case query.Has("location"):
		fmt.Fprint(w, "<LocationConstraint></LocationConstraint>")
	case key == "":
		m.list(w, query)
	case query.Has("uploads") || query.Has("uploadId"):
		if whole := m.upload(w, r, body); whole != nil {
			m.Set(key, whole)
			fmt.Fprint(w, "<CompleteMultipartUploadResult><Bucket>bucket</Bucket></CompleteMultipartUploadResult>")
		}
	case r.Method == http.MethodPut:
		m.Set(key, body)
	case r.Method == http.MethodDelete:
		m.remove(w, key)
	default:
		m.get(w, r)
	}
}

// payload returns the request body, decoding the signed chunks that clients send when they do not use TLS.
func payload(r *http.Request) ([]byte, error) {
	rest, err := io.ReadAll(r.Body)
	if err != nil || r.Header.Get("X-Amz-Decoded-Content-Length") == "" {
		return rest, err
	}

	content := make([]byte, 0, len(rest))
	for {
		head, after, _ := bytes.Cut(rest, []byte("\r\n"))
		digits, _, _ := strings.Cut(string(head), ";")
		size, err := strconv.ParseUint(digits, 16, 31)
		if err != nil || size == 0 {
			return content, err
		}
		content, rest = append(content, after[:size]...), after[size+2:]
	}
}

func (m *Memory) get(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	o, ok := m.objects[Key(r)]
	m.mu.Unlock()
	switch {
	case !ok:
		Fail(w, http.StatusNotFound, "NoSuchKey", "there is no such key")
	case len(o.content) == 0 && r.Header.Get("Range") != "":
		Fail(w, http.StatusRequestedRangeNotSatisfiable, "InvalidRange", "the object is empty")
	default:
		w.Header().Set("ETag", o.etag)
		http.ServeContent(w, r, "", ObjectModTime, bytes.NewReader(o.content))
	}
}

// ObjectModTime is the modification time of every object in a [Memory].
var ObjectModTime = time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)

func (m *Memory) remove(w http.ResponseWriter, key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.objects, key)
	if m.Versioned {
		w.Header().Set("X-Amz-Delete-Marker", "true")
	}
	w.WriteHeader(http.StatusNoContent)
}

func (m *Memory) list(w http.ResponseWriter, query url.Values) {
	m.mu.Lock()
	defer m.mu.Unlock()
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(m.objects)), func(key string) bool {
		return !strings.HasPrefix(key, query.Get("prefix")) || fmt.Sprintf("%x", key) <= query.Get("continuation-token")
	})

	fmt.Fprint(w, "<ListBucketResult><EncodingType>url</EncodingType>")
	if len(keys) > pageSize {
		keys = keys[:pageSize]
		fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextContinuationToken>%x</NextContinuationToken>", keys[pageSize-1])
	}
	for _, key := range keys {
		fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size><ETag>%s</ETag><LastModified>%s</LastModified></Contents>",
			url.QueryEscape(key), len(m.objects[key].content), m.objects[key].etag, ObjectModTime.Format(time.RFC3339))
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

// upload handles a multipart upload request. If the request completes the upload, upload returns the
// assembled object and leaves the response to the caller.
func (m *Memory) upload(w http.ResponseWriter, r *http.Request, body []byte) (whole []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := r.URL.Query().Get("uploadId")
	parts, known := m.uploads[id]
	switch {
	case id == "":
		m.uploadCount++
		m.uploads[strconv.Itoa(m.uploadCount)] = map[int][]byte{}
		fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%d</UploadId></InitiateMultipartUploadResult>", m.uploadCount)
	case !known:
		Fail(w, http.StatusNotFound, "NoSuchUpload", "there is no such upload")
	case r.Method == http.MethodPut:
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber"))
		parts[number] = body
		w.Header().Set("ETag", fmt.Sprintf(`"%d"`, number))
	case r.Method == http.MethodDelete:
		delete(m.uploads, id)
		w.WriteHeader(http.StatusNoContent)
	default:
		for _, number := range slices.Sorted(maps.Keys(parts)) {
			whole = append(whole, parts[number]...)
		}
		delete(m.uploads, id)
	}
	return whole
}
