package ui

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/lazy"
)

// ErrNoPage is the error for an unknown URL.
var ErrNoPage = Errorf(http.StatusNotFound, "There is no such page.")

// Errorf returns an error of the console's own, in the same form as the API's errors.
func Errorf(status int, format string, args ...any) *client.Error {
	return &client.Error{Status: status, Detail: fmt.Sprintf(format, args...)}
}

// FieldError returns an error that a form shows beside the named field.
func FieldError(name, format string, args ...any) error {
	apiErr := Errorf(http.StatusBadRequest, format, args...)
	apiErr.Facts = map[string]apiv1.Fact{"field": apiv1.Text(name)}
	return apiErr
}

// NoQuorumMessage explains that the node can't reach a quorum.
const NoQuorumMessage = "This license server can't reach enough of the other sites, so nothing was changed. " +
	"Try again in a moment, or use another site's server."

// ErrorMessages replaces the API's messages that are written for operators and programs.
var ErrorMessages = map[apiv1.Code]string{
	apiv1.CodeNoLeader:     NoQuorumMessage,
	apiv1.CodeSuperseded:   NoQuorumMessage,
	apiv1.CodeTimeout:      NoQuorumMessage,
	client.CodeUnreachable: NoQuorumMessage,
	apiv1.CodeOutcomeUnknown: "The other sites didn't respond in time, so the change may or may not have been made. " +
		"Submit the form again: the change won't be applied twice.",
	apiv1.CodeIdempotencyMismatch: "This form was already submitted with different values. " +
		"Submit it again to apply these values as well.",
	apiv1.CodeShuttingDown:     "This license server is shutting down. The other sites keep working.",
	apiv1.CodePoolChanged:      concurrentChangeMessage,
	apiv1.CodeChangedMeanwhile: concurrentChangeMessage,
	apiv1.CodeUnsupported: "This needs the new version on all nodes, so nothing was changed. " +
		"Try again when the upgrade is finished.",
	apiv1.CodeLeaseEnded: "This seat has already been released.",
	apiv1.CodeBorrowTokenNeeded: "This seat is borrowed and works without the server. " +
		"Return it on the machine that has it, or ask your license administrator to revoke it.",
}

// AsAPIError converts any error to one with an HTTP status and a message.
func AsAPIError(err error) *client.Error {
	var (
		apiErr    *client.Error
		signInErr *oidc.Error
	)
	switch {
	case errors.As(err, &apiErr):
		return apiErr
	case errors.As(err, &signInErr):
		status := http.StatusUnauthorized
		if signInErr.Code() == string(apiv1.CodeForbidden) {
			status = http.StatusForbidden
		}
		return Errorf(status, "%v %s", signInErr, signInErr.Next())
	}
	return Errorf(http.StatusInternalServerError, "%s", Sentence(err.Error()))
}

// ErrorMessage returns the text that the console shows for an error.
func ErrorMessage(err error) string {
	apiErr := AsAPIError(err)
	if apiErr.Code == apiv1.CodeBadRequest || apiErr.Code == apiv1.CodeInvalid {
		return Sentence(strings.TrimPrefix(apiErr.Detail, "The request is malformed: "))
	}
	return cmp.Or(ErrorMessages[apiErr.Code],
		AppendNextStep(formatContractDays(apiErr.Code, apiErr.Detail), apiErr.Next))
}

// AppendNextStep appends an error's next step, unless it names a command or an API route.
func AppendNextStep(detail, next string) string {
	if next == "" || strings.ContainsAny(next, "`/") {
		return detail
	}
	return detail + " " + next
}

// ErrorStatus returns the HTTP status for a page that shows an error.
func ErrorStatus(err error) int {
	apiErr := AsAPIError(err)
	if apiErr.Code == apiv1.CodeBadRequest {
		return http.StatusBadRequest
	}
	return cmp.Or(apiErr.Status, http.StatusServiceUnavailable)
}

// formatContractDays replaces the timestamps in an error about a contract's term with the contract's first or last
// day.
func formatContractDays(code apiv1.Code, detail string) string {
	if code != apiv1.CodeContractEnded && code != apiv1.CodeContractNotStarted {
		return detail
	}
	return TimestampPattern().ReplaceAllStringFunc(detail, func(stamp string) string {
		t, err := time.Parse(time.RFC3339, stamp)
		if err != nil {
			return stamp
		}
		if code == apiv1.CodeContractEnded {
			return humanize.LastDay(t)
		}
		return humanize.FirstDay(t)
	})
}

// TimestampPattern matches the timestamps in the API's messages.
var TimestampPattern = lazy.Regexp(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// NameTakenError turns the error that a new object already exists into an error beside a field. It returns other
// errors unchanged.
func NameTakenError(err error, field, text string) error {
	apiErr, ok := errors.AsType[*client.Error](err)
	if ok && apiErr.Code == apiv1.CodeChangedMeanwhile && apiErr.Facts["how"].String() == "created" {
		return FieldError(field, "%s", text)
	}
	return err
}

// concurrentChangeMessage is shown if an object changed between the console's own read and write.
const concurrentChangeMessage = "Somebody else changed this a moment ago, so nothing was saved. " +
	"Submit the form again to see their changes."
