package desktop

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// This file classifies the errors of getting a seat, and explains them to the user. A borrow is a seat that is stored
// on this machine for offline use.

// AddBorrowProblem adds to the cluster's error why a stored borrow was unusable. If the cluster was unreachable, it
// reports only the borrow's problem, because a user who has borrowed expects to be offline.
func AddBorrowProblem(err, borrowErr error) error {
	var e *client.Error
	if borrowErr == nil || !errors.As(err, &e) {
		return err
	}
	reason := strings.ReplaceAll(borrowErr.Error(), "\n", "; ") + "."
	if !IsUnanswered(err) || errors.Is(borrowErr, client.ErrOtherUser) {
		e.Detail += " Also, the " + reason
		return err
	}
	next := "Borrow again when you are on the company network or its VPN."
	switch {
	case errors.Is(borrowErr, client.ErrClockTurnedBack):
		next = "Check this computer's date and time. If they are correct, connect to the license server once."
	case errors.Is(borrowErr, client.ErrLicenseEnded):
		next = LicenseAdvice(borrowErr)
	case errors.As(borrowErr, new(borrowFullError)):
		next = "Close another program that uses it, and try again."
	case errors.Is(borrowErr, errBorrowBusy):
		next = "Try again when that job has finished."
	}
	return &client.Error{
		Code:   CodeBorrowUnusable,
		Status: http.StatusServiceUnavailable,
		Detail: "Your " + reason,
		Next:   next,
	}
}

// BorrowEndedError explains to a user why their program can't go on with its borrow.
func BorrowEndedError(cause error) error {
	return &client.Error{
		Code: apiv1.CodeLeaseEnded, Detail: "The borrowed seat can't be used any more: " + cause.Error() + ".",
		Next: cmp.Or(LicenseAdvice(cause), "Borrow or activate again while you are connected to the license server."),
	}
}

// CodeNoConnection means that the connection file is missing or invalid.
const CodeNoConnection apiv1.Code = "no_connection"

// NoConnectionError explains to a user why an application has no client.
func NoConnectionError(cause error) error {
	return &client.Error{
		Code: CodeNoConnection,
		Detail: "The connection to the license server is not set up: " +
			strings.ReplaceAll(cause.Error(), "\n", "; ") + ".",
		Next: "Ask your license administrator for a connection file.",
	}
}

// LicenseAdvice says what to do if a seat has ended because the license has ended, the customer is suspended or the
// user is blocked. It returns "" for other errors.
func LicenseAdvice(err error) string {
	if errors.Is(err, client.ErrLicenseEnded) {
		return "Ask your license administrator to renew the license, and then borrow again."
	}
	var e *client.Error
	if !errors.As(err, &e) {
		return ""
	}
	if e.Facts["cause"] == apiv1.Text("license_ended") {
		return "Ask your license administrator to renew the license."
	}
	userBlocked := e.Code == apiv1.CodePersonBlocked || e.Facts["user_blocked"] != apiv1.Fact{}
	if userBlocked || e.Code == apiv1.CodeCustomerSuspended {
		return e.Advice()
	}
	return ""
}

// IsUnanswered reports whether a request got no valid response from the cluster. That includes a response from
// something else, such as a hotel's login page.
func IsUnanswered(err error) bool {
	var e *client.Error
	definite := []apiv1.Code{apiv1.CodeUnsupported, apiv1.CodeBadRequest, client.CodeUnproven}
	if !errors.As(err, &e) || slices.Contains(definite, e.Code) {
		return false
	}
	unavailable := e.Status == 0 || e.Status >= 500 || e.Status == http.StatusTooManyRequests
	return unavailable || e.Code == client.CodeBadAnswer || e.Code == apiv1.CodeOutcomeUnknown
}

// isInconclusive reports whether an error says nothing about the seat: there was no valid response, or the token was
// rejected. A node of an earlier release rejects all tokens just after it starts.
func isInconclusive(err error) bool {
	return IsUnanswered(err) || client.CodeOf(err) == apiv1.CodeUnauthorized
}

// isLeaseGone reports whether a lease has ended, or its number now belongs to another lease.
func isLeaseGone(err error) bool {
	gone := []apiv1.Code{apiv1.CodeLeaseEnded, apiv1.CodeLeaseNotFound, apiv1.CodeNotHolder, apiv1.CodeForbidden}
	return slices.Contains(gone, client.CodeOf(err))
}
