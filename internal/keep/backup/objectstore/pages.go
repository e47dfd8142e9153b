package objectstore

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// maxPages stops a listing that keeps returning new pages. A page contains up to 1000 objects.
const maxPages = 10_000

// newPageValidator returns an observer that validates the pages of one listing. Without it, the client would follow
// continuation tokens forever, and would treat any document, such as a proxy's login page, as an empty list.
func newPageValidator() responseObserver {
	seen := map[string]bool{} // by continuation token
	return func(request *http.Request, answer *http.Response, body []byte) error {
		query := request.URL.Query()
		if !query.Has("list-type") || answer.StatusCode != http.StatusOK {
			return nil
		}

		token := query.Get("continuation-token")
		switch {
		case !strings.HasPrefix(rootElement(body), "List"):
			return errors.New("the response is not a list of objects: check that the endpoint is an S3-compatible store")
		case seen[token]:
			return errors.New("cannot finish listing objects, because the object store returned the same continuation token twice")
		case len(seen) == maxPages:
			return fmt.Errorf("the object listing is longer than %d pages: specify the backup directory itself", maxPages)
		}
		seen[token] = true
		return nil
	}
}

// rootElement returns the name of the first element of an XML document, or "" if it has none.
func rootElement(document []byte) string {
	decoder := xml.NewDecoder(bytes.NewReader(document))
	for {
		token, err := decoder.Token()
		if err != nil {
			return ""
		}
		if element, ok := token.(xml.StartElement); ok {
			return element.Name.Local
		}
	}
}
