package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/oidc"
)

var errNoPage = refuse(http.StatusNotFound, "There is no such page.")

// refuse returns an error of the console's own, in the same form as the API's errors.
func refuse(status int, format string, args ...any) *client.Error {
	return &client.Error{Status: status, Detail: fmt.Sprintf(format, args...)}
}

// wrong is an error that belongs next to a field.
func wrong(name, format string, args ...any) error {
	e := refuse(http.StatusBadRequest, format, args...)
	e.Facts = map[string]apiv1.Fact{"field": apiv1.Text(name)}
	return e
}

const unreached = "This license server can't reach enough of the other sites, so nothing was changed. " +
	"Try again in a moment, or use another site's server."

// plain replaces what the API says in the words of operators and programs.
var plain = map[apiv1.Code]string{
	apiv1.CodeNoLeader:     unreached,
	apiv1.CodeSuperseded:   unreached,
	apiv1.CodeTimeout:      unreached,
	client.CodeUnreachable: unreached,
	apiv1.CodeOutcomeUnknown: "The other sites didn't respond in time, so the change may or may not have been made. " +
		"Submit the form again: the change won't be applied twice.",
	apiv1.CodeIdempotencyMismatch: "This form was already submitted with different values. " +
		"Submit it again to apply these values as well.",
	apiv1.CodeShuttingDown:     "This license server is shutting down. The other sites keep working.",
	apiv1.CodePoolChanged:      overtaken,
	apiv1.CodeChangedMeanwhile: overtaken,
	apiv1.CodeUnsupported: "This needs the new version on all nodes, so nothing was changed. " +
		"Try again when the upgrade is finished.",
	apiv1.CodeLeaseEnded: "This seat has already been released.",
	apiv1.CodeBorrowTokenNeeded: "This seat is borrowed and works without the server. " +
		"Return it on the machine that has it, or ask your license administrator to revoke it.",
}

// problemOf gives every error a status and words.
func problemOf(err error) *client.Error {
	var (
		e       *client.Error
		refused *oidc.Error
	)
	switch {
	case errors.As(err, &e):
		return e
	case errors.As(err, &refused):
		status := http.StatusUnauthorized
		if refused.Code() == string(apiv1.CodeForbidden) {
			status = http.StatusForbidden
		}
		return refuse(status, "%v %s", refused, refused.Next())
	}
	return refuse(http.StatusInternalServerError, "%s", sentence(err.Error()))
}

// say is an error for people.
func say(err error) string {
	e := problemOf(err)
	if e.Code == apiv1.CodeBadRequest || e.Code == apiv1.CodeInvalid {
		return sentence(strings.TrimPrefix(e.Detail, "The request is malformed: "))
	}
	return cmp.Or(plain[e.Code], advised(withContractDays(e.Code, e.Detail), e.Next))
}

// advised adds advice, unless it takes a terminal or a program.
func advised(detail, next string) string {
	if next == "" || strings.ContainsAny(next, "`/") {
		return detail
	}
	return detail + " " + next
}

func statusOf(err error) int {
	e := problemOf(err)
	if e.Code == apiv1.CodeBadRequest {
		return http.StatusBadRequest
	}
	return cmp.Or(e.Status, http.StatusServiceUnavailable)
}

// failure is the page for an error.
func (v *visit) failure(err error) *page {
	p := &page{
		Title:   "That didn't work",
		Lead:    say(err),
		status:  statusOf(err),
		Actions: []link{{Text: "Go to the home page", To: "/"}},
	}
	if client.CodeOf(err) != apiv1.CodeShuttingDown {
		return p
	}
	p.Title = "This server is shutting down"
	if a, err := v.api.Status(v.ctx); err == nil {
		p.Lead += " Its data was last updated on " + v.moment(a.Value.State.Clock) + "."
		if a.Value.LeaderHTTP != "" && a.Value.Leader != a.Value.ID && !v.hosted() {
			p.Actions = []link{{Text: "Continue on " + a.Value.Leader, To: a.Value.LeaderHTTP + v.r.URL.RequestURI()}}
		}
	}
	return p
}
