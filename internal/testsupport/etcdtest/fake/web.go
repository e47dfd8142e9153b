package fake

import (
	"io"
	"net/http"
	"strconv"
	"strings"
)

// A WebFault is a way in which an HTTP request fails.
type WebFault struct {
	Name string
	// Says is a regular expression that the client's error message must match if it describes the fault correctly.
	Says string
	// Body is true if the status is 200, so that only a client that reads the body can detect the fault.
	Body bool
	// ValidJSON is true if the body is valid JSON but not the expected response.
	ValidJSON bool
	Serve     http.HandlerFunc
}

// WebFaults are the ways in which a request to any HTTP server fails.
var WebFaults = []WebFault{
	{Name: "silent", Says: "(?i)timeout|deadline", Serve: blockUntilCancelled},
	{Name: "stalled body", Says: "(?i)timeout|deadline", Body: true, Serve: func(w http.ResponseWriter, r *http.Request) {
		sendPartialBody(w)
		blockUntilCancelled(w, r)
	}},
	{Name: "cut body", Says: "EOF", Body: true, Serve: func(w http.ResponseWriter, _ *http.Request) { sendPartialBody(w) }},
	{Name: "closed", Says: "EOF|reset|closed", Serve: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }},
	{Name: "not HTTP", Says: "malformed", Serve: func(w http.ResponseWriter, _ *http.Request) {
		if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(c, "SSH-2.0-OpenSSH_9.2\r\n\r\n")
			_ = c.Close()
		}
	}},
	withStatus(http.StatusUnauthorized), withStatus(http.StatusForbidden), withStatus(http.StatusNotFound),
	withStatus(http.StatusTooManyRequests), withStatus(http.StatusInternalServerError), withStatus(http.StatusServiceUnavailable),
	withBody("empty", ""),
	withBody("page", "<html>Please log in</html>"),
	withBody("null", "null"),
	withBody("other JSON", `{"status":"success","data":{"resultType":"scalar","result":[0,"1"]}}`),
}

// blockUntilCancelled blocks until the client gives up. It drains the request body first, because the server cannot detect a
// disconnect until then.
func blockUntilCancelled(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}

// sendPartialBody sends the start of a long body.
func sendPartialBody(w http.ResponseWriter) {
	w.Header().Set("Content-Length", "1000")
	_, _ = io.WriteString(w, "[")
	_ = http.NewResponseController(w).Flush()
}

func withStatus(code int) WebFault {
	text := strconv.Itoa(code)
	return WebFault{Name: text, Says: `\b` + text + `\b`, Serve: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }}
}

func withBody(name, body string) WebFault {
	isJSON := body == "null" || strings.HasPrefix(body, "{")
	return WebFault{Name: name, Body: true, ValidJSON: isJSON, Serve: func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }}
}
