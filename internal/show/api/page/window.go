package page

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// window is the time range of charts and events. It is part of the page's address,
// so that a link shows the same range.
type window struct {
	From, To time.Time
	Fixed    bool     // if false, the window always ends at the current time
	Query    string   // query string that selects this window; "" if the user has chosen none
	Last     string   // the requested length, such as "1h"; "" if Fixed
	Choices  []string // lengths that the page offers
}

const defaultWindow = "1h"

var windowChoices = []string{"15m", defaultWindow, "3h", "12h", "48h"}

// longWindowChoices are also offered if there is an archive.
var longWindowChoices = []string{"7d", "30d", "365d"}

// windowOf parses ?last=1h, or ?from= and ?to= in RFC 3339. The default is the last
// hour. Set long if the history covers more than a few hours.
func windowOf(query url.Values, now time.Time, long bool) (window, error) {
	bad := func(message string) error { return &httpserver.Error{Status: http.StatusBadRequest, Message: message} }
	from, to := query.Get("from"), query.Get("to")
	w := window{To: now, Choices: windowChoices}

	switch {
	case from != "" || to != "":
		var err1, err2 error
		w.Fixed = true
		w.From, err1 = time.Parse(time.RFC3339, from)
		w.To, err2 = time.Parse(time.RFC3339, to)
		if err1 != nil || err2 != nil || !w.From.Before(w.To) {
			return w, bad("from and to must be RFC 3339 times such as 2026-01-31T03:00:00Z, and from must be before to")
		}
		w.From, w.To = w.From.UTC(), w.To.UTC()
		w.Query = url.Values{"from": {from}, "to": {to}}.Encode()
	default:
		w.Last = cmp.Or(query.Get("last"), defaultWindow)
		length, err := config.ParseDuration(w.Last)
		if err != nil || length <= 0 {
			return w, bad("last must be a duration such as 15m or 3h")
		}
		w.From = now.Add(-length)
		if query.Get("last") != "" {
			w.Query = url.Values{"last": {w.Last}}.Encode()
		}
	}

	if long {
		w.Choices = slices.Concat(windowChoices, longWindowChoices)
	}
	return w, nil
}

// movedTo returns the window as it is at a later time.
func (w window) movedTo(now time.Time) window {
	if !w.Fixed {
		w.From, w.To = now.Add(w.From.Sub(w.To)), now
	}
	return w
}

// listsEvent reports whether the page lists an event of that time. Until the user chooses a window, it lists the
// newest events, however old they are.
func (w window) listsEvent(at time.Time) bool {
	return w.Query == "" || (!at.Before(w.From) && (!w.Fixed || !at.After(w.To)))
}

// Text describes a fixed window.
func (w window) Text() string {
	const short = "2 Jan 15:04"
	return w.From.Format(short) + " to " + w.To.Format(short)
}
