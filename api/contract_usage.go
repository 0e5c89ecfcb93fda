package api

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

const monthLayout = "2006-01"

// getContractUsage returns a contract's use in one month, with a signed copy for billing.
func (s *service) getContractUsage(c *call) (*answer, error) {
	from, until := s.countedMonth(c)
	id := c.PathValue("id")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	x, found := v.ContractOrShelved(id)
	if !found {
		return nil, noContract(id)
	}
	page := convert.UsageReport(v, x, from, until)
	out := apiv1.ContractUsage{
		Contract:     x.Key(),
		From:         page.From,
		Until:        page.Until,
		SetBack:      page.SetBack,
		DetailedFrom: page.DetailedFrom,
	}
	out.Products = map[string]apiv1.PeakUsage{}
	out.Areas = map[string]apiv1.PeakUsage{}
	for name, used := range page.Products {
		out.Products[name] = apiv1.PeakUsage{
			Peak:            used.Peak,
			Overdraft:       used.Overdraft,
			SeatSeconds:     used.SeatSeconds,
			PeakUnits:       used.PeakUnits,
			UnitSeconds:     used.UnitSeconds,
			EarlyReturns:    used.EarlyReturns,
			ReturnedSeconds: used.ReturnedSeconds,
			FreedDark:       used.FreedDark,
		}
	}
	for name, used := range page.Areas {
		out.Areas[name] = apiv1.PeakUsage{Peak: used.Peak, Overdraft: used.Overdraft}
	}
	out.ClockSetbacks = convert.ClockSetbacks(v.ClockSetbacks().InMonth(base.MonthOf(from)))
	if out.Document, err = s.Node.Sign(v, page.Plain().Sign); err == nil {
		out.Proof, err = s.prove(c, v, x.Key(), "", []byte(out.Document))
	}
	if err == nil && page.DetailedFrom != nil {
		out.FullDocument, err = s.Node.Sign(v, page.Sign)
	}
	return ok(out), err
}

// countedMonth returns the requested month, cut to the period between the start of metering and
// now.
func (s *service) countedMonth(c *call) (from, until time.Time) {
	// The signed document has whole seconds. Round up, so that the period is not empty for a
	// cluster that is less than a second old.
	now := s.Node.Wall().UTC().Add(time.Second - 1).Truncate(time.Second)
	month := base.MonthOf(now) - 1
	begun := true
	c.query.Text("month", func(field, text string) error {
		at, err := time.Parse(monthLayout, text)
		month = base.MonthOf(at)
		begun = err == nil && at.Year() >= 1970 && !at.After(now)
		if !begun {
			return fmt.Errorf("%s: %.40q is not the current month or a past month, in the form 2026-12", field, text)
		}
		return nil
	})
	from = seats.MonthBegins(month)
	until = seats.MonthBegins(month + 1)
	if until.After(now) {
		until = now
	}
	known := s.Node.View()
	since, counts := known.MeteredSince()
	since = since.Truncate(time.Second)
	if since.After(from) {
		from = since
	}
	switch {
	case known.ClusterID() == "", !begun:
	case !counts:
		c.query.Reject("month",
			"month: the cluster doesn't record usage yet; "+
				"it starts a day after all nodes have been upgraded to this version")
	case !from.Before(until):
		c.query.Reject("month", "month: no usage was recorded in this month; the cluster has recorded usage since "+
			since.Format(time.RFC3339))
	}
	return from, until
}

// noteSetback records that the caller has already seen a higher index than this cluster has
// reached. That means the cluster was restarted from an older copy of its data.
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
		s.Log.Warn("failed to record that the cluster was restarted from an older copy of its data",
			"seen", c.seen, "met", met, "reason", err)
	}
}
