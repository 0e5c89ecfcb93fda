package api

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// This file serves the reports that package report calculates from the audit trail, as a stream of JSON lines.

// reportChunkSize is the number of report rows in one line of the response.
const reportChunkSize = 500

// getReport handles GET /v1/reports/{report}. It generates a report from this node's audit trail.
func (s *service) getReport(c *call) (*response, error) {
	question := c.readReportQuestion()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	source := s.reportSource(v)
	if c.principal.Scoped() {
		if question.Pool != "" && !v.CoversPool(c.principal, question.Pool) {
			return nil, problems.Forbidden(c.principal, "the object is outside the caller's scope")
		}
		source.MaySeePool = poolHistoryFilter(v, c.principal)
	}
	// A caller who is limited to a site doesn't see the seats outside pools. Customers and vendors don't see prices.
	if c.principal.Scope.Site == "" {
		source.UnallocatedSeats = unpooledSeatCounter(v)
	}
	if c.principal.Scope.Customer == "" && c.principal.Scope.Vendor == "" {
		source.Prices = v.Prices()
	}
	if source.DisplayName, err = s.newReportNamer(c, v, question); err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/x-ndjson", func(stream *trailStream) {
		source.Path = stream.auditDir
		source.LastSeq = stream.lastSeq
		// The calculation calls OnProgress regularly, so that the stream can report progress.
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
	result.Points = nil
	result.Holders = nil
	result.Recommendations = nil
	result.Charges = nil
	stream.writeLine(report.Line{Percent: 100, Answer: result})
}

func (s *service) reportSource(v *fsm.View) report.Source {
	return report.Source{Now: s.Node.Wall(), ClockSetbacks: v.ClockSetbacks(), Stats: s.Node.HourlyStats(), State: v}
}

// readReportQuestion reads the kind of report from the path and its options from the query.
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
		Kind:        kind,
		GroupBy:     query.Text("by", request.OneOf(by)),
		SplitBy:     query.Text("per", request.OneOf(per)),
		AllowedWait: seconds("within"),
		IdleAfter:   seconds("idle"),
		Span: core.Span{
			Pool:    query.Text("pool", signed.CheckName),
			Product: query.Text("product", signed.CheckName),
			From:    query.Time("from", time.Time{}),
			To:      query.Time("to", time.Time{}),
		},
		ShowRealNames: query.Bool("names"),
		Vendor:        query.Text("vendor", signed.CheckName),
		Server:        query.Text("server", signed.CheckName),
	}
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
	c.rejectConflictingReportOptions(question)
	return question
}

// rejectConflictingReportOptions rejects the options that don't suit each other or the kind of report.
func (c *call) rejectConflictingReportOptions(question report.Question) {
	if question.Kind == "verdict" && question.Pool != "" { // "verdict" is the report with recommendations
		c.query.Reject("pool", "pool: a recommendation covers all pools of a product, so you can't choose one")
	}
	if question.Zone != nil && question.Kind != "week" {
		c.query.Reject("zone", "zone: only the week report accepts a time zone")
	}
	if !question.To.IsZero() && !question.From.Before(question.To) {
		c.query.Reject("from", "from: it must be earlier than to")
	}
	if question.Kind == "what-if" && question.Pool == "" {
		c.query.Reject("pool", "pool: the value is missing")
	}
}

// poolHistoryFilter returns a function that reports whether a principal may see a pool's history at a given
// time. The pool must be in the principal's scope now, and must have been then. Earlier pools with
// the same name don't count.
func poolHistoryFilter(v *fsm.View, p roles.Principal) func(*fsmpb.Pool, time.Time) bool {
	created := map[string]int64{}
	for _, pool := range v.Pools("", "", math.MaxInt) {
		if v.Covers(p, pool.Site, pool.Contract) {
			created[pool.Name] = pool.CreatedMs
		}
	}
	return func(past *fsmpb.Pool, at time.Time) bool {
		createdMs, inScope := created[past.Name]
		if !inScope || at.UnixMilli() < createdMs {
			return false
		}
		onlyNameKnown := past.Contract == "" // every real definition has a contract
		return onlyNameKnown || v.Covers(p, past.Site, past.Contract)
	}
}

// unpooledSeatCounter returns a function that counts the seats of a contract's product that are not
// allocated to any pool (rule P1).
func unpooledSeatCounter(v *fsm.View) func(contract, product string) uint64 {
	return func(contract, product string) uint64 {
		c, found := v.Contract(contract)
		if !found || c.Ended {
			return 0
		}
		for _, p := range v.Products(c.Contract) {
			if p.Name == product {
				return p.Quantity - min(p.Quantity, p.Promised)
			}
		}
		return 0
	}
}
