package seats

import (
	"bytes"
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// An isolated node chooses standby seats on a copy of its state, and tells the cluster afterwards who got them. The
// count of seats never depends on that report (rule S10).
//
// A standby seat is a lease that a node takes in advance, to grant it during a network partition (an outage).

// MaxOutageRequests is the maximum number of requests in one ReportOutage.
const MaxOutageRequests = 50

// SiteIsolated is the reason of a denial by an isolated node that had no suitable standby seat.
const SiteIsolated refusals.Code = "site_isolated"

// StandbyRequests returns the current command's checkout once for each pool that has standby seats at a site, and
// whose rules allow it. It returns a denial only if no other pool could have served the user.
func (s *State) StandbyRequests(cmd *fsmpb.Checkout, site string) (asks []*fsmpb.Checkout, _ *fsmpb.Refusal) {
	original, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, nil
	}
	s.AddObservedOrigin(original)
	original.Replaces = nil
	pools := []*Pool{s.PoolDefinition(original.Pool)}
	if original.Choice != nil {
		_, pools, _ = s.choosePool(original, s.Actor)
	}
	for _, p := range pools {
		if p == nil || standbyFor(p.Product(original.Product), site) == 0 {
			continue
		}
		r := &Request{Tables: s.Tables, Ask: store.Clone(original), token: s.TokenWithLimits(s.Actor)}
		r.Ask.Pool = p.Name
		r.Ask.Choice = nil
		// Like an offer, a standby seat is counted already.
		refusal := r.Decide(phaseClaim)
		if refusal == nil {
			asks = append(asks, r.Ask)
		} else if len(pools) == 1 && !r.mayWait(refusal) {
			return nil, refusal
		}
	}
	return asks, nil
}

// ReportOutage records the grants and denials of a node that was isolated.
func (s *State) ReportOutage(cmd *fsmpb.ReportOutage) (fsmpb.Result, *fsmpb.Refusal) {
	err := plain.CheckRange("number of requests", uint64(len(cmd.Requests)), 1, MaxOutageRequests)
	for _, request := range cmd.Requests {
		_, invalid := normaliseCheckout(request.GetAsk())
		err = cmp.Or(err, invalid, plain.ErrorIf(request.GetAsk().GetPool() == "", "pool: the value is missing"))
	}
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	for _, request := range cmd.Requests {
		if request.Lease != 0 {
			s.AssignStandby(request)
		} else if p := s.PoolDefinition(request.Ask.Pool); p != nil {
			e := &fsmpb.LogEvent{
				Feature: request.Ask.Product, User: request.Ask.User, Client: request.Ask.Client,
				Seats: request.Ask.Count, AtMs: request.AtMs,
			}
			s.RecordLoggedRequest(p, e, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL, SiteIsolated)
		}
	}
	return nil, nil
}

// AssignStandby gives a standby lease its user. If the lease has ended, it only records who had it.
func (s *State) AssignStandby(request *fsmpb.OutageRequest) {
	ask := request.Ask
	old, exists := s.LeaseTable.Get(request.Lease)
	l := &Lease{ID: request.Lease, Pool: ask.Pool, Product: ask.Product}
	l.Details = &LeaseDetails{CostCentre: ask.CostCentre}
	if exists {
		l = store.Edit(old)
	}
	l.User, l.Client = plain.Lower(ask.User), ask.Client
	l.SinceMs = min(max(request.AtMs, 0), s.Now.WallMs)
	l.HeardMs = min(max(request.HeardMs, l.HeardMs), s.Now.WallMs)
	switch {
	case !exists:
		s.recordLease(StandbyGranted, NoCause, l, 0)
		s.meterOutage(request, l, s.Now.WallMs)
		s.recordLease(LeaseEnded, CauseRanOut, l, 0)
	case old.User == UnnamedUser && !old.IsExternal() && bytes.Equal(old.Holder[:], ask.Holder):
		p := s.PoolByID(l.PoolID)
		l.Details = leaseDetailsOf(&Request{Tables: s.Tables, Ask: ask, pool: p, contract: s.leadContract(p, ask)})
		l.TTL = cmp.Or(ask.Ttl, l.TTL)
		l.apiToken = s.TokenWithLimits(request.Actor).IDOrZero()
		s.beginUse(p, old, l)
		countedFromMs := s.Now.WallMs
		if old.Standby() == nil {
			countedFromMs = old.SinceMs
		}
		s.meterOutage(request, l, countedFromMs)
		if s.BlockedIn(p.Pool, l.User) {
			_, _ = s.Revoke(&fsmpb.Revoke{Lease: l.ID, Reason: "an administrator has blocked this user"}) // it exists
		}
	}
}

// meterOutage adds the time for which a standby seat was used before it was counted, to the present month and to the
// change that was recorded last. An earlier month's usage report may be signed already.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *Lease, countedFromMs int64) {
	if s.chargedContracts(l.Pool, request.Charge) == nil {
		return
	}
	p := s.PoolDefinition(l.Pool)
	extensionMs := int64(min(cmp.Or(request.Ask.Ttl, p.TtlDefault), maxExtension)) * 1000
	endMs := min(countedFromMs, max(l.SinceMs, l.HeardMs)+extensionMs)
	ms := uint64(max(endMs-l.SinceMs, 0))
	add := func(contract, line string, n uint64) {
		meter := &Meter{Contract: contract, Product: line}
		row := store.Edit(s.updateMeter(meter, s.meteredUse(meter), s.meteredUse(meter)))
		row.SeatMs += n * ms
		row.Peak = max(row.Peak, n)
		s.MeterTable.Set(&s.Checksum, row.Key(), row)
	}
	for _, part := range p.ChargedTo(request.Charge, 1) {
		add(part.Name, l.Product, 1)
		if units := request.Charge.GetUnits(); units != "" {
			add(part.Name, units, part.N)
			add(part.Name, l.Product+contracts.UnitsSuffix, part.N)
		}
	}
	if changes := s.Recorder.Out.GetSeatChanges(); len(changes) > 0 {
		changes[len(changes)-1].EarlierSeatMs = max(request.Charge.GetCost(), 1) * ms
	}
}

// beginUse replaces a standby lease with the same lease in use.
func (s *State) beginUse(p *Pool, old, next *Lease) {
	s.RemoveLease(p, old, CauseReplaced)
	s.storeLease(p, next)
	s.UpdateEndingPools(p)
	s.recordLease(StandbyGranted, NoCause, next, next.useDelta().used)
}

// useUnreported counts a standby lease as in use if a program renews it, and its node has failed to report the user.
// The first renewal may just have overtaken the report. It returns the updated lease.
func (s *State) useUnreported(p *Pool, l *Lease) *Lease {
	if l.Standby() == nil {
		return l
	}
	reportMayFollow := l.Renewals == 0 && !l.Standby().Abandoned
	if reportMayFollow {
		return l
	}
	next := store.Edit(l)
	next.Details = nil
	next.SinceMs = s.Now.WallMs
	s.beginUse(p, l, next)
	return next
}
