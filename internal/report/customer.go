package report

import (
	"errors"
	"fmt"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A vendor can host several customers on one cluster. This file keeps their reports from revealing anything about
// each other (rule M1).

// stateOfAllCustomers returns the state of all customers. Shared caches need it, because they must not depend on who
// asked first.
func (s Source) stateOfAllCustomers() *fsm.View {
	if s.State == nil {
		return nil
	}
	return s.State.ForCustomer("")
}

// askedByCustomer reports whether a hosted customer has asked for the report.
func (r *reportRun) askedByCustomer() bool { return r.source.customerPools != nil }

// hideFromCustomer returns text, or "" for a hosted customer. Use it for details that may reveal the node's files or
// other pools.
func (r *reportRun) hideFromCustomer(text string) string {
	if r.askedByCustomer() {
		return ""
	}
	return text
}

// remarkWording translates the stored texts of remarks into today's terms. The files of statistics contain these texts,
// and a remark is recognised by its text, so the stored wording must stay as the releases wrote it.
var remarkWording = strings.NewReplacer(
	"the trail begins with row ", "the audit trail begins with entry ",
	"seats that were taken before are", "seats that were checked out earlier are",
	"the report knows nothing before", "the report has no data before",
	"this node has no rows", "this node has no audit entries",
	"this node has no figures", "this node has no statistics",
	" rows are missing", " audit entries are missing",
	"row ", "audit entry ",
	"so seats are unknown", "so usage is unknown",
	"leaves that time out", "leaves that period out",
	"seats that were out then", "seats that were in use then",
	"what happened at a later time before that counts for that moment",
	"earlier events with a later timestamp count as having happened at that moment",
)

// remarkText returns the text to show for a remark. The stored text counts the audit entries of all customers, so a
// hosted customer gets only its times.
func (r *reportRun) remarkText(note core.Remark) string {
	switch {
	case !r.askedByCustomer():
		return remarkWording.Replace(note.Text)
	case note.IsGap:
		return fmt.Sprintf("history is missing from %s to %s; the report leaves that period out",
			calc.FormatTime(note.From), calc.FormatTime(note.To))
	case note.From.IsZero():
		return "the report has no data before " + calc.FormatTime(r.From) +
			", and may miss seats that were checked out earlier"
	}
	return "history has a break at " + calc.FormatTime(note.From) +
		", such as a restored backup, so later statistics may be inexact"
}

// hideOtherCustomers removes everything about other customers from a customer's report. err is the report's
// error or nil, and the result is the error to show in its place.
func (r *reportRun) hideOtherCustomers(err error) error {
	if !r.askedByCustomer() {
		return err
	}
	r.Rows = 0 // it counts the audit entries of all customers
	if failure, ok := errors.AsType[*core.Fault](err); ok && failure.Code == core.Unreadable {
		return core.Faultf(core.Unreadable,
			"licet could not read the audit trail; an operator can run this report to see why")
	}
	return err
}
