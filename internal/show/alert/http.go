package alert

import (
	"errors"
	"io"
	"mime"
	"net/http"
)

const (
	// maxBodyBytes is the maximum size of a notification, enough for several thousand alerts.
	maxBodyBytes = 5 << 20
	// maxConcurrentRequests is the maximum number of request bodies that are read concurrently, to limit memory usage.
	maxConcurrentRequests = 4
)

// These are the request results that are passed to Counts.Notification.
const (
	resultAccepted  = "accepted"
	resultRefused   = "refused"
	resultMalformed = "malformed"
	resultTooLarge  = "too_large"
	resultBusy      = "busy"
)

// ServeHTTP handles a webhook notification. Status 202 means that the notification has been stored:
// permanently if a storage is configured, otherwise in memory. Temporary failures return 503, because
// Alertmanager retries after that but not after other errors, not even 429.
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	result, code, why := r.receive(w, req)
	r.opts.Counts.Notification(result)
	if code == http.StatusAccepted {
		w.WriteHeader(code)
		return
	}
	if r.rejectionLogLimit.AllowN(r.opts.Now(), 1) {
		r.opts.Logger.Warn("notification from Alertmanager rejected", "reason", why, "status", code, "remote", req.RemoteAddr)
	}
	http.Error(w, why, code)
}

// receive processes a notification and returns the result.
func (r *Receiver) receive(w http.ResponseWriter, req *http.Request) (result string, code int, why string) {
	code, why = r.opts.Authorize(req)
	switch {
	case code == http.StatusServiceUnavailable:
		return resultBusy, code, why
	case code == http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
		return resultRefused, code, why
	case code != 0:
		return resultRefused, code, why
	}

	if kind, _, err := mime.ParseMediaType(req.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		return resultMalformed, http.StatusUnsupportedMediaType, "Content-Type must be application/json"
	}
	if req.Header.Get("Content-Encoding") != "" {
		return resultMalformed, http.StatusUnsupportedMediaType, "Content-Encoding is not supported"
	}

	select {
	case r.requestSlots <- struct{}{}:
		defer func() { <-r.requestSlots }()
	default:
		w.Header().Set("Retry-After", "1")
		return resultBusy, http.StatusServiceUnavailable, "too many concurrent notifications"
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxBodyBytes))
	if err != nil {
		if _, large := errors.AsType[*http.MaxBytesError](err); large {
			return resultTooLarge, http.StatusRequestEntityTooLarge, "the request body is larger than 5 MiB"
		}
		return resultMalformed, http.StatusBadRequest, "the request body is incomplete"
	}
	alerts, missing, err := parseNotification(body, r.opts.Naming, r.opts.Now())
	if err != nil {
		return resultMalformed, http.StatusBadRequest, err.Error()
	}

	r.opts.Counts.LeftOut(missing)
	recorded := r.recall(req.Context(), alerts)
	for _, a := range alerts {
		r.opts.Counts.Alert(a.Firing)
		stored, changed := r.update(a, recorded[a.ChangeID()])
		if changed {
			r.publish(stored)
		}
	}

	if err := r.commit(req.Context(), alerts); err != nil {
		r.opts.Logger.Debug("alerts cannot be stored yet", "err", err)
		return resultBusy, http.StatusServiceUnavailable, "the history cannot be written, so the alerts are not stored yet"
	}
	return resultAccepted, http.StatusAccepted, ""
}
