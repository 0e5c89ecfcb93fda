package api

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/report"
)

// This file decides whether a report shows real names or pseudonyms.

// newReportNamer returns the function that gives a person or machine its name in a report: the real name or
// a pseudonym (rule R5). what is "person" or "machine", and at is the time of the event.
//
// A caller with the right to see names sees those of the last PseudonymDays, or all names if they explicitly ask
// (question.ShowRealNames). newReportNamer records either kind of access in the audit trail.
func (s *service) newReportNamer(
	c *call, v *fsm.View, question report.Question,
) (func(what, name string, at time.Time) string, error) {
	maySeeNames := hasRight(c.principal, roles.MaySeeNames)
	days := v.Settings().PseudonymDays
	seesRecentNames := maySeeNames && days > 0
	if question.ShowRealNames && !maySeeNames {
		return nil, problems.Forbidden(c.principal, `it lacks the permission "`+string(roles.MaySeeNames)+`"`)
	}
	if err := s.auditNamesInReport(c, question, seesRecentNames, days == base.ForEver); err != nil {
		return nil, err
	}
	// TokenSecret derives a secret from the name of a token's creator. Real names have no spaces, so this made-up name
	// gives a key for pseudonyms that can't equal any token's secret.
	key, err := s.Node.TokenSecret("report pseudonyms", "v1")
	if err != nil {
		return nil, err
	}
	salt := pseudonymSalt(c.principal, question, s.Node.Wall())
	realNamesSince := s.Node.Wall().AddDate(0, 0, -int(min(days, base.ForEver)))
	return func(what, name string, at time.Time) string {
		isRecentEnough := seesRecentNames && at.After(realNamesSince)
		if question.ShowRealNames || isRecentEnough {
			return name
		}
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(salt + what + " " + names.Key(name)))
		return fmt.Sprintf("%s-%.6x", what, mac.Sum(nil))
	}, nil
}

// auditNamesInReport records in the audit trail that a report shows real names, if it does.
func (s *service) auditNamesInReport(c *call, question report.Question, seesRecentNames, namesNeverHidden bool) error {
	switch {
	case !question.NamesPeople():
		// The report has no names, so there is no access to record.
	case question.ShowRealNames && !namesNeverHidden:
		// The caller asks for names that are normally hidden, so the report fails unless the access is recorded.
		if err := s.proposeAccessEntry(c, trail.AccessNames, question.Kind+", at any age"); err != nil {
			p := problems.Newf(apiv1.CodeNotReady,
				"Access to real names must be recorded in the audit trail, but the audit entry could not be written.")
			p.Cause = err
			return p
		}
	case seesRecentNames:
		s.recordAccess(c, trail.AccessNames, question.Kind)
	}
	return nil
}

// pseudonymSalt returns a text that is hashed into a report's pseudonyms. It is normally empty, so that a person has
// the same pseudonym in all reports.
//
// But a caller could compare a report with the list of current seats, which has real names, and so learn who is behind
// a pseudonym. To keep that knowledge from unmasking other reports, the text describes the report in two cases: for the
// report on the current holders, and for a caller who may list the current seats but may not see names in reports.
func pseudonymSalt(p roles.Principal, q report.Question, now time.Time) string {
	seesOnlyCurrentNames := !hasRight(p, roles.MaySeeNames) && hasRight(p, roles.MayReadSeats)
	if q.Kind != "holders" && !seesOnlyCurrentNames {
		return ""
	}
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	return fmt.Sprintln(q.Kind, q.Pool, "/", q.Product, day(q.From), day(cmp.Or(q.To, now)))
}
