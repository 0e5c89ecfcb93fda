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

// This file serves signed usage reports, which a vendor can verify and use for billing.

const monthLayout = "2006-01"

// getContractUsage returns a contract's use in one month, with a signed copy for billing.
func (s *service) getContractUsage(c *call) (*response, error) {
	from, until := s.readMeteredMonth(c)
	id := c.PathValue("id")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	contract, found := v.ContractOrShelved(id)
	if !found {
		return nil, contractNotFound(id)
	}
	report := convert.UsageReport(v, contract, from, until)
	out := apiv1.ContractUsage{
		Contract:     contract.Key(),
		From:         report.From,
		Until:        report.Until,
		SetBack:      report.SetBack,
		DetailedFrom: report.DetailedFrom,
	}
	out.Products = map[string]apiv1.PeakUsage{}
	out.Areas = map[string]apiv1.PeakUsage{}
	for name, used := range report.Products {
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
	for name, used := range report.Areas {
		out.Areas[name] = apiv1.PeakUsage{Peak: used.Peak, Overdraft: used.Overdraft}
	}
	out.ClockSetbacks = convert.ClockSetbacks(v.ClockSetbacks().InMonth(base.MonthOf(from)))
	// Document has only each product's peak and overdraft. FullDocument adds the details, if any were recorded.
	out.Document, err = s.Node.Sign(v, report.Plain().Sign)
	if err == nil {
		out.Proof, err = s.signProof(c, v, contract.Key(), "", []byte(out.Document))
	}
	if err == nil && report.DetailedFrom != nil {
		out.FullDocument, err = s.Node.Sign(v, report.Sign)
	}
	return okResponse(out), err
}

// readMeteredMonth returns the requested month, cut to the period between the start of metering and
// now.
func (s *service) readMeteredMonth(c *call) (from, until time.Time) {
	// The signed document has whole seconds. Round up, so that the period is not empty for a
	// cluster that is less than a second old.
	now := s.Node.Wall().UTC().Add(time.Second - 1).Truncate(time.Second)
	month, isValid := readUsageMonthParameter(c, now)
	from = seats.MonthBegins(month)
	until = seats.MonthBegins(month + 1)
	if until.After(now) {
		until = now
	}
	v := s.Node.View()
	since, isMetered := v.MeteredSince()
	since = since.Truncate(time.Second)
	if since.After(from) {
		from = since
	}
	switch {
	case v.ClusterID() == "":
		// This node has no cluster yet. The caller reports that when it reads the state.
	case !isValid:
		// The parameter has already been rejected.
	case !isMetered:
		c.query.Reject("month",
			"month: the cluster doesn't record usage yet; "+
				"it starts a day after all nodes have been upgraded to this version")
	case !from.Before(until):
		c.query.Reject("month", "month: no usage was recorded in this month; the cluster has recorded usage since "+
			since.Format(time.RFC3339))
	}
	return from, until
}

// readUsageMonthParameter reads the query parameter "month", whose default is last month. It rejects a month that is
// malformed or in the future.
func readUsageMonthParameter(c *call, now time.Time) (month int64, isValid bool) {
	if !c.query.Values.Has("month") {
		return base.MonthOf(now) - 1, true
	}
	c.query.Text("month", func(field, text string) error {
		at, err := time.Parse(monthLayout, text)
		month = base.MonthOf(at)
		isValid = err == nil && at.Year() >= 1970 && !at.After(now)
		if !isValid {
			return fmt.Errorf("%s: %.40q is not the current month or a past month, in the form 2026-12", field, text)
		}
		return nil
	})
	return month, isValid
}

// recordDataSetback records that the caller has already seen a higher index than this cluster has
// reached. That means the cluster was restarted from an older copy of its data, which usage reports disclose
// in SetBack.
func (s *service) recordDataSetback(c *call, reached uint64) {
	v := s.Node.View()
	previous := v.DataRollback()
	alreadyRecorded := previous != nil && c.seenIndex <= previous.Seen
	if c.seenIndex <= reached || alreadyRecorded {
		return
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_NoteSetback{NoteSetback: &fsmpb.NoteSetback{Seen: c.seenIndex, Met: reached}}}
	command, err := fsm.NewCommand(c.actor, fmt.Sprintf("setback-%d-%d", c.seenIndex, reached), body)
	if err == nil {
		_, err = s.Node.ProposeFor(c.ctx, c.principal, command)
	}
	if err != nil {
		s.Log.Warn("failed to record that the cluster was restarted from an older copy of its data",
			"seen", c.seenIndex, "met", reached, "reason", err)
	}
}
