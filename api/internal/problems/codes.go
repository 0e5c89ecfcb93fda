package problems

import (
	"cmp"
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/refusals"
)

// StatusByCode maps the API's and the node's problem codes to HTTP statuses. refusals.Status covers the
// codes of the rules.
var StatusByCode = map[apiv1.Code]int{
	apiv1.CodeBadRequest:           http.StatusBadRequest,
	apiv1.CodeUnauthorized:         http.StatusUnauthorized,
	apiv1.CodeRouteNotFound:        http.StatusNotFound,
	apiv1.CodeMethodNotAllowed:     http.StatusMethodNotAllowed,
	apiv1.CodeBodyTooLarge:         http.StatusRequestEntityTooLarge,
	apiv1.CodeUnsupportedMediaType: http.StatusUnsupportedMediaType,
	apiv1.CodeInternal:             http.StatusInternalServerError,
	apiv1.CodeRateLimited:          http.StatusTooManyRequests,

	apiv1.CodeNoLeader:           http.StatusServiceUnavailable,
	apiv1.CodeOverloaded:         http.StatusServiceUnavailable,
	apiv1.CodeClockSkew:          http.StatusServiceUnavailable,
	apiv1.CodeNotReady:           http.StatusServiceUnavailable,
	apiv1.CodeShuttingDown:       http.StatusServiceUnavailable,
	apiv1.CodeOutcomeUnknown:     http.StatusGatewayTimeout,
	apiv1.CodeIndexTimeout:       http.StatusGatewayTimeout,
	apiv1.CodeTimeout:            http.StatusGatewayTimeout,
	apiv1.CodeMemberNotFound:     http.StatusNotFound,
	apiv1.CodeMemberRefused:      http.StatusConflict,
	apiv1.CodeGossipPlain:        http.StatusConflict,
	apiv1.CodeRotationIncomplete: http.StatusConflict,
	apiv1.CodeUnsupported:        http.StatusNotImplemented,
	apiv1.CodeLeaderOnly:         http.StatusConflict,
	apiv1.CodeWrongCluster:       http.StatusConflict,
	apiv1.CodeBackupInvalid:      http.StatusUnprocessableEntity,
	apiv1.CodeStorageFailed:      http.StatusServiceUnavailable,

	apiv1.CodeAuditRowNotFound: http.StatusNotFound,
	apiv1.CodeCustomerExists:   http.StatusConflict,
	apiv1.CodeSiteAnswers:      http.StatusConflict,
	apiv1.CodeProfilingOff:     http.StatusNotFound,
}

// DefaultAdvice holds the default advice for this package's own problem codes.
var DefaultAdvice = map[apiv1.Code]string{
	apiv1.CodeBadRequest: "Correct the request; /v1/openapi.yaml describes it.",
	apiv1.CodeUnauthorized: "Send a token as `Authorization: Bearer TOKEN`; an operator can create one with " +
		"`licet token create`.",
	apiv1.CodeRouteNotFound:    "See /v1/openapi.yaml for the list of paths.",
	apiv1.CodeMethodNotAllowed: "Use one of the methods in the Allow header.",
	apiv1.CodeBodyTooLarge:     "Send a smaller body. To upload a long list of named users, stage it in parts.",
	apiv1.CodeUnsupportedMediaType: "Send JSON with `Content-Type: application/json`, or `text/csv` where the API " +
		"reference says so.",
	apiv1.CodeInternal: "Look for the request id in the node's log. If this was a write, send it again with the " +
		"same Idempotency-Key to learn its outcome.",
	apiv1.CodeNotInitialised: "Wait until the nodes have found each other; `licet status` shows which nodes " +
		"are missing.",
	apiv1.CodeAuditRowNotFound: "Try the other nodes. Each node keeps older audit entries in its own files, up " +
		"to the size set in audit.total_bytes.",
	apiv1.CodeProfilingOff: "Set `http.profiling: true` in the node's configuration and restart it.",
	apiv1.CodeSiteAnswers: "A node that can reach the leader automatically frees the seats of programs that " +
		"have exited. To end a single lease, run `licet lease revoke`.",
	apiv1.CodeCustomerExists: "If they are the same company, add --existing, or set `existing` in the HTTP " +
		"request. If not, sign the contract with a different customer name, such as one that includes a customer " +
		"number.",
	apiv1.CodeNotReady:       "Use another node, or try again soon.",
	apiv1.CodeTimeout:        "Try again with a longer timeout, or use another node.",
	apiv1.CodeOutcomeUnknown: "Send the request again with the same Idempotency-Key to learn its outcome.",
}

// StatusOf returns a code's HTTP status, or 0 if this version doesn't know the code.
func StatusOf(code apiv1.Code) int {
	return cmp.Or(StatusByCode[code], refusals.Status(refusals.Code(code)))
}
