package api

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

const monthLayout = "2006-01"

// getContractUsage tells what was in use of a contract in a month, and signs that for whoever sends a bill.
func (s *service) getContractUsage(c *call) (*answer, error) {
	from, until := s.countedMonth(c)
	v, x, err := s.contract(c)
	if err != nil {
		return nil, err
	}
	page := usagePage(v, x.Contract, from, until)
	out := apiv1.ContractUsage{Contract: x.Doc.ID, From: page.From, Until: page.Until, SetBack: page.SetBack, Products: map[string]apiv1.PeakUsage{}}
	for name, used := range page.Products {
		out.Products[name] = apiv1.PeakUsage{Peak: used.Peak, Overdraft: used.Overdraft}
	}
	if out.Document, err = s.Node.Sign(v, page.Sign); err == nil {
		out.Proof, err = s.prove(v, x.Doc.ID, "", []byte(out.Document))
	}
	return ok(out), err
}

// countedMonth is the month that is asked for, as far as the cluster counted and it is over.
func (s *service) countedMonth(c *call) (from, until time.Time) {
	// The page has whole seconds. A cluster that is younger than one has a page, too.
	now := s.Node.Wall().UTC().Add(time.Second - 1).Truncate(time.Second)
	month, begun := fsm.MonthOf(now)-1, true
	c.query.name("month", func(field, text string) error {
		at, err := time.Parse(monthLayout, text)
		month, begun = fsm.MonthOf(at), err == nil && at.Year() >= 1970 && !at.After(now)
		if !begun {
			return fmt.Errorf("%s: %.40q is not a month that has begun, such as 2026-12", field, text)
		}
		return nil
	})
	from, until = fsm.MonthBegins(month), fsm.MonthBegins(month+1)
	if until.After(now) {
		until = now
	}
	known := s.Node.View()
	since, counts := known.MeteredSince()
	if since = since.Truncate(time.Second); since.After(from) {
		from = since
	}
	switch {
	case known.ClusterID() == "", !begun:
	case !counts:
		c.query.fault("month", "month: the cluster does not count yet; it begins a day after all nodes run this version")
	case !from.Before(until):
		c.query.fault("month", "month: nothing was counted in it; the cluster counts since "+since.Format(time.RFC3339))
	}
	return from, until
}

// usagePage is what was in use in a month.
func usagePage(v *fsm.View, x *fsm.Contract, from, until time.Time) *signed.Usage {
	page := &signed.Usage{Cluster: v.ClusterID(), Contract: x.Doc.ID, From: from, Until: until, Products: map[string]signed.ProductUsage{}}
	for name := range x.Doc.Products {
		m := v.Metered(x, name, fsm.MonthOf(from))
		page.Products[name] = signed.ProductUsage{Peak: m.Peak, Overdraft: m.Overdraft}
	}
	if back := v.Setback(); back != nil {
		if at := time.UnixMilli(back.WallMs).UTC().Truncate(time.Second); !at.Before(from) && at.Before(until) {
			page.SetBack = &at
		}
	}
	return page
}

// noteSetback keeps that whoever asks was answered before by a cluster that had come further than this one: it went on from an older copy of its data.
func (s *service) noteSetback(c *call, met uint64) {
	v := s.Node.View()
	if last := v.Setback(); c.seen <= met || last != nil && c.seen <= last.Seen {
		return
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_NoteSetback{NoteSetback: &fsmpb.NoteSetback{Seen: c.seen, Met: met}}}
	command, err := fsm.NewCommand(c.actor, fmt.Sprintf("setback-%d-%d", c.seen, met), body)
	if err == nil {
		_, err = s.Node.ProposeFor(c.ctx, c.principal, command)
	}
	if err != nil {
		s.Log.Warn("the cluster has gone back, and that could not be written down", "seen", c.seen, "met", met, "reason", err)
	}
}
