package objectstore

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// explanations maps S3 error codes to messages for the user.
var explanations = map[string]string{
	"NoSuchBucket":          "the bucket does not exist",
	"InvalidAccessKeyId":    "the object store does not recognise the access key ID",
	"SignatureDoesNotMatch": "the secret access key is wrong",
	"ExpiredToken":          "the session has expired: renew the access keys",
	"ExpiredTokenException": "the session has expired: renew the access keys",
	"InvalidToken":          "the session token is not valid: renew the access keys, or unset AWS_SESSION_TOKEN if they do not need a token",
	"InvalidTokenId":        "the session token is not valid: renew the access keys, or unset AWS_SESSION_TOKEN if they do not need a token",
	"RequestTimeTooSkewed": "the clock skew between this machine and the object store exceeds the limit, " +
		"usually 15 minutes: correct this machine's clock",
	"AuthorizationHeaderMalformed": "the region is wrong: correct backup.s3.region or AWS_REGION",
	"InvalidRegion":                "the region is wrong: correct backup.s3.region or AWS_REGION",
	"PermanentRedirect":            "the bucket is at another endpoint: correct the region or the endpoint",
	"TemporaryRedirect":            "the bucket is at another endpoint: correct the region or the endpoint",
}

// objectLockedPattern matches the error code or message with which a store reports that an object is locked, for example
// by a retention period. Stores do not share a common code for this.
var objectLockedPattern = lazyregexp.New(`(?i)object ?lock|\bWORM\b|retention|legal hold`)

var errorCodePattern = lazyregexp.New(`^[A-Za-z]`)

// explain wraps err with the action, the location, advice and the store's own reason. The result wraps fs.ErrNotExist if
// the object does not exist, fs.ErrPermission if the access keys do not allow the action, and
// [backup.ErrArchived] if the object is in an archive storage class.
func (b *Backend) explain(action, name string, err error) error {
	if err == nil {
		return nil
	}

	at := fmt.Sprintf("%s %s at %s", action, b.Path(name), b.client.EndpointURL())
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return fmt.Errorf("%s: %w (%s)", at, classify(action, response), quoteResponse(response, b.keys.Secrets()))
	}

	if request, ok := errors.AsType[*url.Error](err); ok { // unwrap it, as it repeats the URL with its query
		err = request.Err
	}
	if _, syntax := errors.AsType[*xml.SyntaxError](err); syntax || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = brokenResponseError{reason: "the object store's response is incomplete or is not XML"}
	}
	return fmt.Errorf("%s: %w", at, err)
}

// classify returns what an error response means for the user. The result contains none of the store's text.
func classify(action string, r minio.ErrorResponse) error {
	switch {
	case r.Code == "NoSuchKey":
		return fs.ErrNotExist
	case r.Code == "InvalidObjectState":
		return fmt.Errorf("%w: restore the object (for example with aws s3api restore-object) and try again when the restore has finished",
			backup.ErrArchived)
	case action != "read" && action != "list" && objectLockedPattern.MatchString(r.Code+" "+r.Message):
		return fmt.Errorf("the object is locked, so it was kept and no space was freed: %w", fs.ErrPermission)
	case r.StatusCode > 0 && r.StatusCode < http.StatusMultipleChoices && !errorCodePattern.MatchString(r.Code): // the client has put the HTTP status in Code
		return brokenResponseError{reason: "the object store's response is incomplete or is not valid for S3"}
	case r.Code == "AccessDenied":
		return fmt.Errorf("the access keys do not allow this operation: %w", fs.ErrPermission)
	case explanations[r.Code] != "":
		return errors.New(explanations[r.Code])
	case r.StatusCode >= http.StatusInternalServerError || r.StatusCode == http.StatusTooManyRequests: // a failure of the store, not of this object
		return brokenResponseError{reason: "the object store is busy or has failed"}
	case r.StatusCode >= http.StatusMultipleChoices && r.StatusCode < http.StatusBadRequest:
		return errors.New(explanations["PermanentRedirect"])
	}
	return errors.New("the request was rejected")
}
