package api

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// reportChunkSize is the number of report rows in one line of the response.
const reportChunkSize = 500

func (s *service) getReport(c *call) (any, error) {
	question := c.readReportQuestion()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	source := s.reportSource(v)
	if c.principal.Scoped() {
		if question.Pool != "" && !v.CoversPool(c.principal, question.Pool) {
			return nil, c.outOfScope()
		}
		source.MaySeePool = poolHistoryFilter(v, c.principal)
		source.MaySeeContract = func(contract string) bool {
			return v.Covers(c.principal, "", contract) || // a contract belongs to no site
				v.MayRead(c.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: contract})
		}
	}
	// A caller who is limited to a site doesn't see the seats outside pools. Customers and vendors don't see prices.
	if c.principal.Scope.Site == "" {
		source.UnallocatedSeats = unpooledSeatCounter(v)
	}
	if c.principal.Scope.Customer == "" && c.principal.Scope.Vendor == "" {
		source.Prices = v.PriceTerms()
	}
	if source.DisplayName, err = s.newReportNamer(c, v, question); err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/x-ndjson", func(stream *trailStream) {
		source.Path = stream.auditDir
		source.LastSeq = stream.lastSeq
		source.OnProgress = func(percent int) error {
			return stream.yield(func() { stream.writeLine(report.Line{Percent: percent}) })
		}
		result, err := source.Answer(question)
		if fault, ok := errors.AsType[*core.Fault](err); ok {
			stream.writeLine(report.Line{Fault: fault})
			return
		}
		streamReportAnswer(stream, result)
	})
}

// streamReportAnswer writes the long lists of a finished report in chunks, and then the report without those lists.
func streamReportAnswer(stream *trailStream, result *report.Answer) {
	for part := range slices.Chunk(result.Points, reportChunkSize) {
		stream.writeLine(report.Line{Percent: 100, Points: part})
	}
	for part := range slices.Chunk(result.Holders, reportChunkSize) {
		stream.writeLine(report.Line{Percent: 100, Holders: part})
	}
	for part := range slices.Chunk(result.Recommendations, reportChunkSize) {
		stream.writeLine(report.Line{Percent: 100, Recommendations: part})
	}
	for part := range slices.Chunk(result.Charges, reportChunkSize) {
		stream.writeLine(report.Line{Percent: 100, Charges: part})
	}
	for part := range slices.Chunk(result.Sessions, reportChunkSize) {
		stream.writeLine(report.Line{Percent: 100, Sessions: part})
		clear(part) // the console, in the same process, builds a copy meanwhile
	}
	result.Sessions = nil
	result.Points = nil
	result.Holders = nil
	result.Recommendations = nil
	result.Charges = nil
	stream.writeLine(report.Line{Percent: 100, Answer: result})
}

func (s *service) reportSource(v *fsm.View) report.Source {
	return report.Source{Now: s.Node.Wall(), ClockSetbacks: v.ClockSetbacks(), Stats: s.Node.HourlyStats(), State: v}
}

func (c *call) readReportQuestion() report.Question {
	query := c.query
	kind := c.PathValue("report")
	if err := request.OneOf(report.Kinds)("report", kind); err != nil {
		query.Reject("report", err.Error())
	}
	seconds := func(name string) time.Duration {
		const maxSeconds = 366 * 24 * 3600
		return time.Duration(query.Number(name, 1, maxSeconds, 0)) * time.Second //nolint:gosec // G115: at most a year
	}
	by, per := report.Choices(kind)
	question := report.Question{
		Kind:          kind,
		GroupBy:       query.Text("by", request.OneOf(by)),
		SplitBy:       query.Text("per", request.OneOf(per)),
		AllowedWait:   seconds("within"),
		IdleAfter:     seconds("idle"),
		Pool:          query.Name("pool"),
		Product:       query.Name("product"),
		From:          query.Time("from", time.Time{}),
		To:            query.Time("to", time.Time{}),
		ShowRealNames: query.Bool("names"),
		User:          names.Key(query.Text("user", request.CheckPerson)),
		Vendor:        query.Name("vendor"),
		Server:        query.Name("server"),
		Own:           query.Bool("own"),
		Contract:      query.Text("contract", signed.CheckContractName),
		Resource:      query.Number("resource", 1, pools.MaxResourceID, 0),
	}
	checkReportSubject(query, question)
	// These two validators also store the values that they parse.
	query.Text("seats", func(field, text string) (err error) {
		if question.SeatChanges, err = report.ParseChanges(text); err != nil {
			return fmt.Errorf("%s: %w", field, err)
		}
		return nil
	})
	query.Text("zone", func(field, text string) (err error) {
		if question.Zone, err = report.Zone(text); err != nil {
			return fmt.Errorf("%s: %w", field, err)
		}
		return nil
	})
	if kind == "verdict" && question.Pool != "" { // "verdict" is the report with recommendations
		query.Reject("pool", "pool: a recommendation covers all pools of a product, so you can't choose one")
	}
	if question.User != "" && !question.AcceptsUser() {
		query.Reject("user",
			"user: only the denials report accepts a user, and only with names=true, not by selection")
	}
	if question.Zone != nil && !question.TakesZone() {
		query.Reject("zone", "zone: only the reports usage, denials and week accept a time zone")
	}
	if !question.To.IsZero() && !question.From.Before(question.To) {
		query.Reject("from", "from: it must be earlier than to")
	}
	return question
}

// checkReportSubject checks that a question has the pool, resource or contract that its report needs, and no other.
func checkReportSubject(query *request.Query, question report.Question) {
	isResource := question.Kind == "resource"
	if (isResource || question.Kind == "what-if") && question.Pool == "" {
		query.Reject("pool", "pool: the value is missing")
	}
	if isResource != (question.Resource != 0) {
		query.Reject("resource", "resource: the resource report requires it, and no other report accepts it")
	}

	switch isNamedUsers := question.Kind == "named-users"; {
	case !isNamedUsers && question.Contract != "":
		query.Reject("contract", "contract: only the named-users report accepts a contract")
	case isNamedUsers && question.Span != core.Span{}:
		query.Reject("report", "report: named-users is about today's contracts, so omit pool, product, from and to")
	}
}

// poolHistoryFilter returns a function that reports whether a principal may see a pool's history at a given time. The
// pool must be in the principal's scope now, and must have been then. Earlier pools with the same name don't count.
func poolHistoryFilter(v *fsm.View, p roles.Principal) func(*fsmpb.Pool, time.Time) bool {
	return func(past *fsmpb.Pool, at time.Time) bool {
		pool := v.PoolDefinition(past.Name)
		if pool == nil || !v.Covers(p, pool.Site, pool.Contract) || at.UnixMilli() < pool.CreatedMs {
			return false
		}
		onlyNameKnown := past.Contract == "" // every real definition has a contract
		return onlyNameKnown || v.Covers(p, past.Site, past.Contract)
	}
}

// unpooledSeatCounter counts the seats of a contract's product that no pool is allocated (rule P1).
func unpooledSeatCounter(v *fsm.View) func(contract, product string) uint64 {
	return func(contract, product string) uint64 {
		c, found := v.Contract(contract)
		if !found || c.Ended {
			return 0
		}
		p := v.ProductOf(c.Contract, product)
		return p.Quantity - min(p.Quantity, p.Promised)
	}
}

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
	switch {
	case !question.NamesPeople(): // there is no access to record
	case question.ShowRealNames && days != base.ForEver:
		// The caller asks for names that are normally hidden, so the report fails unless the access is recorded.
		if err := s.proposeAccessEntry(c, trail.AccessNames, question.Kind+", at any age"); err != nil {
			return nil, problems.Newf(apiv1.CodeNotReady,
				"Access to real names must be recorded in the audit trail, but the audit entry could not be written.").
				WithCause(err)
		}
	case seesRecentNames:
		s.recordAccess(c, trail.AccessNames, question.Kind)
	}
	// TokenSecret derives a secret from the name of a token's creator. Real names have no spaces, so this made-up name
	// gives a key for pseudonyms that can't equal any token's secret.
	key, err := s.Node.TokenSecret("report pseudonyms", "v1")
	if err != nil {
		return nil, err
	}
	salt := pseudonymSalt(c.principal, question, s.Node.Wall())
	realNamesSince := s.Node.Wall().AddDate(0, 0, -int(min(days, base.ForEver)))
	// A session's times show whose it is, so such a caller could otherwise follow a person through the whole period.
	changesDaily := question.ListsSessions() && seesOnlyCurrentNames(c.principal)
	return func(what, name string, at time.Time) string {
		if question.ShowRealNames || seesRecentNames && at.After(realNamesSince) {
			return name
		}
		mac := hmac.New(sha256.New, key)
		if changesDaily {
			mac.Write([]byte(at.UTC().Format(time.DateOnly)))
		}
		mac.Write([]byte(salt + what + " " + names.Key(name)))
		return fmt.Sprintf("%s-%.6x", what, mac.Sum(nil))
	}, nil
}

// pseudonymSalt returns a text that is hashed into a report's pseudonyms. It is normally empty, so that a person has
// the same pseudonym in all reports.
//
// But a caller could compare a report with the list of current seats, which has real names, and so learn who is behind
// a pseudonym. To keep that knowledge from unmasking other reports, the text describes the report in two cases: for the
// reports that have current leases, and for a caller who may list the current seats but may not see names in reports.
func pseudonymSalt(p roles.Principal, q report.Question, now time.Time) string {
	if !q.ListsLeases() && !seesOnlyCurrentNames(p) {
		return ""
	}
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	return fmt.Sprintln(q.Kind, q.Pool, "/", q.Product, day(q.From), day(cmp.Or(q.To, now)))
}

func seesOnlyCurrentNames(p roles.Principal) bool {
	return !hasRight(p, roles.MaySeeNames) && hasRight(p, roles.MayReadSeats)
}
