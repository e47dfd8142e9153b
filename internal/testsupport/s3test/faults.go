package s3test

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
)

// A fault is a way in which a store fails a request.
type fault struct {
	name string
	// reason is a regular expression that the error must match if the fault makes the operation under test fail.
	reason string
	// transient is true if the operation under test must still succeed when the fault occurs only once.
	transient bool
	answer    func(w http.ResponseWriter, r *http.Request, store http.Handler)
}

const (
	brokenConnPattern = `connection broke|connection reset|broken pipe|closed (idle|network) connection`
	stalledPattern    = `not sent or accepted any data`
)

var faults = []fault{
	{"refused", brokenConnPattern, true, func(http.ResponseWriter, *http.Request, http.Handler) {
		panic(http.ErrAbortHandler)
	}},
	{"busy", `SlowDown`, true, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.Copy(io.Discard, r.Body)
		Fail(w, http.StatusServiceUnavailable, "SlowDown", "send fewer requests")
	}},
	{"denied", `access keys do not allow`, false, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.Copy(io.Discard, r.Body)
		Fail(w, http.StatusForbidden, "AccessDenied", "denied")
	}},
	{"stalled in the request", stalledPattern, true, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.CopyN(io.Discard, r.Body, 100)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	}},
	{"stalled in the answer", stalledPattern, true, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		answerHalf(w, r, store)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	}},
	{"cut off", brokenConnPattern, true, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		answerHalf(w, r, store)
		panic(http.ErrAbortHandler)
	}},
	{"length too small", brokenConnPattern + `|incomplete`, false, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		answer := recordResponse(r, store)
		half := answer.Body.Bytes()[:answer.Body.Len()/2]
		send(w, answer, len(half), half)
	}},
	{"length too large", brokenConnPattern, true, func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		answer := recordResponse(r, store)
		send(w, answer, answer.Body.Len()+100, answer.Body.Bytes())
	}},
}

func recordResponse(r *http.Request, store http.Handler) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	store.ServeHTTP(answer, r)
	return answer
}

// answerHalf executes a request but sends only half of the response body. If the body is empty, it sends no response.
func answerHalf(w http.ResponseWriter, r *http.Request, store http.Handler) {
	if answer := recordResponse(r, store); answer.Body.Len() > 0 {
		send(w, answer, answer.Body.Len(), answer.Body.Bytes()[:answer.Body.Len()/2])
	}
}

func send(w http.ResponseWriter, answer *httptest.ResponseRecorder, length int, body []byte) {
	maps.Copy(w.Header(), answer.Header())
	w.Header().Set("Content-Length", strconv.Itoa(length))
	w.WriteHeader(answer.Code)
	_, _ = w.Write(body) // the client may have given up
	_ = http.NewResponseController(w).Flush()
}
