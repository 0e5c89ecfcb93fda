package client

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/licet/licet/api/apiv1"
)

// The error codes that the client adds to those of apiv1.
const (
	// CodeUnreachable means that no node responded in time and nothing was changed.
	CodeUnreachable apiv1.Code = "unreachable"
	// CodeUntrusted means that the client does not trust the certificate authority (CA) that issued
	// the nodes' certificates. Nothing was sent.
	CodeUntrusted apiv1.Code = "untrusted"
	// CodeBadAnswer means that the response did not conform to licet's HTTP API.
	CodeBadAnswer apiv1.Code = "bad_answer"
	// CodeUnproven means that the response had no valid proof for Options.VendorKeys. The client
	// has tried to release any seats that the response granted.
	CodeUnproven apiv1.Code = "unproven"
)

// Error describes a failed call. Any Code other than outcome_unknown means that the call changed
// nothing.
type Error struct {
	// Code is a stable code from apiv1, from this package, or from a newer node.
	Code apiv1.Code
	// Status is the HTTP status, or 0 if no node responded.
	Status int
	// Detail says what happened, and Next says what to do about it.
	Detail, Next string
	// RequestID is the id with which to retry the write safely; see WithRequestID. It is empty for
	// a read.
	RequestID string
	// Facts holds the numbers and names in Detail, for programs to read.
	Facts map[string]apiv1.Fact
	// Rows lists up to 1,000 invalid rows of a rejected import.
	Rows []apiv1.RejectedRow
	// Meta is the metadata of the last response. Its RequestID equals the one above.
	Meta Meta
	// Raw is the problem document that the node sent, or nil if the client created this error.
	Raw   json.RawMessage
	cause error
	// unprovenBody is the body of an answer that had no valid proof.
	unprovenBody []byte
}

// Error returns Detail.
func (e *Error) Error() string { return e.Detail }

// Unwrap returns the underlying cause, such as a context or network error. It is often nil.
func (e *Error) Unwrap() error { return e.cause }

// JSON returns the error as an RFC 9457 problem document. If a node sent the error, this is the
// node's original document.
func (e *Error) JSON() []byte {
	if e.Raw != nil {
		return e.Raw
	}
	p := apiv1.Problem{
		Type:      "urn:licet:problem:" + string(e.Code),
		Title:     http.StatusText(e.Status),
		Status:    e.Status,
		Detail:    e.Detail,
		Code:      e.Code,
		RequestID: e.Meta.ExchangeID, // in a problem document, this is the attempt's id in the node's log
		Next:      e.Next,
		Facts:     e.Facts,
		Rows:      e.Rows,
	}
	if p.Title == "" {
		p.Title = "No answer"
	}
	text, err := json.Marshal(p)
	if err != nil {
		return []byte(`{"code":"internal"}`)
	}
	return text
}

// CodeOf returns the code of the first *Error in err's chain, or "" if there is none.
func CodeOf(err error) apiv1.Code {
	var e *Error
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

// invalidRequest returns the error for an invalid request that the client does not send.
func invalidRequest(cause error) *Error {
	return &Error{
		Code:   apiv1.CodeBadRequest,
		Detail: cause.Error(),
		Next:   "Correct the request; nothing was sent.",
		cause:  cause,
	}
}
