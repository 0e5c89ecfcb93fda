package api

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
	"github.com/licet/licet/report"
)

// reportPart is how many rows of a report are in one line.
const reportPart = 500

func (s *service) getReport(c *call) (*answer, error) {
	q := c.question()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	source := report.Source{Now: s.Node.Wall()}
	if c.principal.Scoped() {
		if q.Pool != "" && !v.CoversPool(c.principal, q.Pool) {
			return nil, forbidden(c.principal, "that is not its own")
		}
		source.Covers = ownPools(v, c.principal)
	}
	if source.Name, err = s.namer(c, v, q); err != nil {
		return nil, err
	}
	return s.reading(c, v, "application/x-ndjson", func(r *reading) {
		source.Path, source.Last = r.dir, r.last
		source.Yield = func(percent int) error { return r.yield(func() { r.line(report.Line{Percent: percent}) }) }
		a, err := source.Answer(q)
		if fault, ok := errors.AsType[*report.Fault](err); ok {
			r.line(report.Line{Fault: fault})
			return
		}
		for part := range slices.Chunk(a.Points, reportPart) {
			r.line(report.Line{Percent: 100, Points: part})
		}
		for part := range slices.Chunk(a.Holders, reportPart) {
			r.line(report.Line{Percent: 100, Holders: part})
		}
		a.Points, a.Holders = nil, nil
		r.line(report.Line{Percent: 100, Answer: a})
	})
}

func (c *call) question() report.Question {
	p, kind := c.query, c.PathValue("report")
	if err := oneOf(report.Kinds)("report", kind); err != nil {
		p.fault("report", err.Error())
	}
	seconds := func(name string) time.Duration {
		return time.Duration(p.number(name, 1, 366*24*3600, 0)) * time.Second //nolint:gosec // G115: it is held to its bounds
	}
	by, per := report.Choices(kind)
	q := report.Question{
		Kind: kind, By: p.name("by", oneOf(by)), Per: p.name("per", oneOf(per)), Within: seconds("within"), Idle: seconds("idle"),
		Span:  report.Span{Pool: p.name("pool", signed.CheckName), Product: p.name("product", signed.CheckName), From: p.moment("from", time.Time{}), To: p.moment("to", time.Time{})},
		Names: p.choice("names", "false", "true") == "true",
	}
	p.name("seats", func(field, text string) (err error) {
		if q.More, err = report.Scenarios(text); err != nil {
			return fmt.Errorf("%s: %w", field, err)
		}
		return nil
	})
	if !q.To.IsZero() && !q.From.Before(q.To) {
		p.fault("from", "from: it is not before to")
	}
	if kind == "what-if" && q.Pool == "" {
		p.fault("pool", "pool: it is missing")
	}
	return q
}

func oneOf(words []string) func(field, text string) error {
	return func(field, text string) error {
		if !slices.Contains(words, text) {
			return fmt.Errorf("%s: %.40q is none of %v", field, text, words)
		}
		return nil
	}
}

// ownPools covers the pools that are a principal's now, for the times in which they were. It covers no earlier pools
// of the same names.
func ownPools(v *fsm.View, p fsm.Principal) func(*fsmpb.Pool, time.Time) bool {
	created := map[string]int64{}
	for _, x := range v.Pools("", "", math.MaxInt) {
		if v.Covers(p, x.Site, x.Contract) {
			created[x.Name] = x.CreatedMs
		}
	}
	return func(was *fsmpb.Pool, at time.Time) bool {
		since, own := created[was.Name]
		return own && at.UnixMilli() >= since && (was.Contract == "" || v.Covers(p, was.Site, was.Contract))
	}
}

// namer says what people and machines are called in a report (rule R5).
func (s *service) namer(c *call, v *fsm.View, q report.Question) (func(what, name string, at time.Time) string, error) {
	lacks, days := c.principal.Lacks(fsm.MaySeeNames), v.Settings().PseudonymDays
	recent := lacks == "" && days > 0
	switch {
	case q.Names && lacks != "":
		return nil, forbidden(c.principal, "it lacks the right "+string(fsm.MaySeeNames))
	case !q.NamesPeople():
	case q.Names && days != fsm.ForEver:
		if err := s.writeAccess(c, fsm.AccessNames, q.Kind+", at any age"); err != nil {
			p := problemf(apiv1.CodeNotReady, "Seeing names must leave a row in the audit trail, and that could not be written.")
			p.cause = err
			return nil, p
		}
	case recent:
		s.noteAccess(c, fsm.AccessNames, q.Kind)
	}
	// No token has this secret: no actor has a blank in its name.
	key, err := s.Node.TokenSecret("report pseudonyms", "v1")
	from := s.Node.Wall().AddDate(0, 0, -int(min(days, fsm.ForEver)))
	return func(what, name string, at time.Time) string {
		if q.Names || recent && at.After(from) {
			return name
		}
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(what + " " + names.Key(name)))
		return fmt.Sprintf("%s-%.6x", what, mac.Sum(nil))
	}, err
}
