package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// PlanMaintenance adds a maintenance window to a pool, or cancels one (rule V14).
func (s *State) PlanMaintenance(cmd *fsmpb.PlanMaintenance) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.FindPool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}

	isCancelled := func(x *fsmpb.Maintenance) bool { return x.Id == cmd.Cancel }
	windows := slices.DeleteFunc(slices.Clone(p.Maintenance), isCancelled)
	if cmd.Cancel != 0 && len(windows) == len(p.Maintenance) {
		return nil, refusals.BadInputf("maintenance: pool %s has no window %d that is planned or in progress",
			p.Name, cmd.Cancel)
	}
	if cmd.Cancel == 0 {
		window, refusal := s.newWindow(p, cmd)
		if refusal != nil {
			return nil, refusal
		}
		windows = append(windows, window)
		slices.SortStableFunc(windows, func(a, b *fsmpb.Maintenance) int { return cmp.Compare(a.FromMs, b.FromMs) })
	}

	changed := new(fsmpb.PoolChanged)
	return s.pools().PoolResult(s.SetMaintenance(p, windows, changed), changed), nil
}

func (t *Tables) newWindow(p *pools.Pool, cmd *fsmpb.PlanMaintenance) (*fsmpb.Maintenance, *fsmpb.Refusal) {
	given := cmd.Window
	where, whereErr := selection.Parse("where", selection.Selection(given.GetWhere()).Conditions()...)
	window := &fsmpb.Maintenance{
		Id: t.Counters.LastAuditRow + 1, FromMs: max(given.GetFromMs(), t.Now.WallMs), UntilMs: given.GetUntilMs(),
		Reason: given.GetReason(), Where: string(where),
	}
	if err := cmp.Or(
		whereErr,
		plain.CheckLine("reason", window.Reason),
		plain.CheckOptional(signed.CheckName, "seat", cmd.Seat),
		plain.ErrorIf(cmd.Seat != "" && where != "", "seat: a window covers either one seat or a selection"),
		plain.ErrorIf(window.UntilMs <= t.Now.WallMs, "until: that time has passed"),
		plain.ErrorIf(window.UntilMs <= window.FromMs, "until: the end must be after the beginning"),
		plain.ErrorIf(window.UntilMs > base.MaxDateMs, "until: it is after the year 9900"),
		plain.ErrorIf(len(p.Maintenance) >= pools.MaxMaintenance,
			"maintenance: pool %s already has %d windows, which is the limit", p.Name, pools.MaxMaintenance),
	); err != nil {
		return nil, refusals.BadInput(err)
	}

	if refusal := p.MatchRefusal(&fsmpb.Checkout{Count: 1, Seat: cmd.Seat, Where: window.Where}); refusal != nil {
		return nil, refusal
	}
	if cmd.Seat != "" {
		window.Resource = pools.ResourceID(p.FindResource(cmd.Seat))
	}
	return window, nil
}

// FollowMaintenance begins and ends the windows that are due, and reports whether there were any. p may be nil. A
// request for seats doesn't leave that to the next Expire command, or a job could start just after a window has begun.
func (s *State) FollowMaintenance(p *pools.Pool) bool {
	isDue := p != nil && p.MaintenanceDueMs() <= s.Now.WallMs
	if isDue {
		s.SetMaintenance(p, p.Maintenance, new(fsmpb.PoolChanged))
		s.ServeQueues() // before the request, which would otherwise pass the tickets that have waited
	}
	return isDue
}

// SetMaintenance stores a pool with those of some windows that have not ended, and withdraws the offers that they stop.
func (s *State) SetMaintenance(p *pools.Pool, windows []*fsmpb.Maintenance, changed *fsmpb.PoolChanged) *pools.Pool {
	next := store.Edit(p)
	next.Maintenance = nil
	for _, window := range windows {
		if window.UntilMs > s.Now.WallMs {
			window = store.Clone(window)
			window.Begun = window.FromMs <= s.Now.WallMs
			next.Maintenance = append(next.Maintenance, window)
		}
	}
	s.putPool(p, next)

	switch {
	case next.Closure() != nil:
		s.withdrawOffers(next, changed)
	case p.Closure() != nil && s.HasTickets(next):
		s.queue().StartTimingQueue(next) // the maintenance says nothing about the pace of the queue
	}
	s.WithdrawOffersWithoutSeat(next)
	return next
}

// ReportFault takes a resource out of service for a job whose API token holds it, and allows that (rule V15).
func (s *State) ReportFault(o *fsmpb.Outcome, cmd *fsmpb.ReportFault) {
	p, refusal := s.FindPool(cmd.Pool)
	if refusal == nil {
		refusal = s.faultRefusal(p, cmd)
	}
	if refusal != nil {
		o.Refusal = refusal
		return
	}

	list, number := p.ListResources(), p.FindResource(cmd.Seat).Number
	for _, x := range list {
		if x.Number == number && x.OutOfService == nil { // an operator's reason stays
			x.OutOfService = &cmd.Reason
		}
	}
	s.PutAnyPool(o, &fsmpb.PutPool{Pool: p.WithList(list)})
}

func (s *State) faultRefusal(p *pools.Pool, cmd *fsmpb.ReportFault) *fsmpb.Refusal {
	if err := cmp.Or(signed.CheckName("seat", cmd.Seat), plain.CheckLine("reason", cmd.Reason)); err != nil {
		return refusals.BadInput(err)
	}
	token := s.tokens.TokenWithLimits(s.Actor)
	if token == nil || !token.Scope.ReportsFaults {
		return refusals.New(refusals.FaultNotAllowed, "pool", p.Name, "seat", cmd.Seat)
	}

	id, _ := s.HolderOfResource(p.ID, p.FindResource(cmd.Seat).GetNumber())
	if l, held := s.LeaseTable().Get(id); !held || l.APIToken != token.ID || l.Lingering {
		return refusals.New(refusals.FaultNotAllowed, "pool", p.Name, "seat", cmd.Seat, "token", token.ID)
	}
	return nil
}
