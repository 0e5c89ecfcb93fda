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

// A standby seat is a lease that a node takes in advance, to grant it during a network partition (an outage).
//
// An isolated node chooses standby seats on a copy of its state, and reports to the cluster afterwards who got them.
// The count of seats never depends on that report (rule S10).

// MaxOutageRequests is the maximum number of requests in one ReportOutage.
const MaxOutageRequests = 50

// SiteIsolated is the reason of a denial by an isolated node that had no suitable standby seat.
const SiteIsolated refusals.Code = "site_isolated"

// StandbyRequests returns the current command's checkout once for each pool that has standby seats at a site, and
// whose rules allow it. It returns a denial only if no other pool could have served the user. For a malformed
// checkout, it returns neither.
func (s *State) StandbyRequests(cmd *fsmpb.Checkout, site string) (asks []*fsmpb.Checkout, _ *fsmpb.Refusal) {
	original, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, nil
	}
	s.AddObservedOrigin(original)
	original.Replaces = nil
	pools := []*Pool{s.PoolDefinition(original.Pool)}
	if original.Choice != nil { // the checkout leaves the choice of the pool to licet
		_, pools, _ = s.choosePool(original, s.Actor)
	}
	for _, p := range pools {
		if p == nil || standbyFor(p.Product(original.Product), site) == 0 {
			continue
		}
		r := &Request{Tables: s.Tables, Ask: store.Clone(original), token: s.TokenWithLimits(s.Actor)}
		r.Ask.Pool = p.Name
		r.Ask.Choice = nil
		// A standby seat is counted already, like a seat that is offered to a ticket. So the same checks apply as
		// for claiming an offer.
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
			// A request without a lease was denied.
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
	// The times of the grant and of the last renewal come from the node's clock, and must not lie in the future.
	l.SinceMs = min(max(request.AtMs, 0), s.Now.WallMs)
	l.HeardMs = min(max(request.HeardMs, l.HeardMs), s.Now.WallMs)
	switch {
	case !exists:
		s.recordLease(StandbyGranted, NoCause, l, 0)
		s.meterOutage(request, l, s.Now.WallMs)
		s.recordLease(LeaseEnded, CauseRanOut, l, 0)
	case old.User == UnnamedUser && !old.IsExternal() && bytes.Equal(old.Holder[:], ask.Holder):
		// The lease is the one that the node has granted, and no earlier report has named its user.
		s.storeReportedStandby(request, old, l)
	}
}

// storeReportedStandby replaces old, a lease without a known user, with next, which has the reported user. It revokes
// the lease if that user is blocked.
func (s *State) storeReportedStandby(request *fsmpb.OutageRequest, old, next *Lease) {
	ask := request.Ask
	p := s.PoolByID(next.PoolID)
	next.Details = leaseDetailsOf(&Request{Tables: s.Tables, Ask: ask, pool: p, contract: s.leadContract(p, ask)})
	next.TTL = cmp.Or(ask.Ttl, next.TTL)
	next.apiToken = s.TokenWithLimits(request.Actor).IDOrZero()
	s.beginUse(p, old, next)
	countedFromMs := s.Now.WallMs
	if old.Standby() == nil {
		// useUnreported has already begun to count the lease as in use.
		countedFromMs = old.SinceMs
	}
	s.meterOutage(request, next, countedFromMs)
	if s.BlockedIn(p.Pool, next.User) {
		_, _ = s.Revoke(&fsmpb.Revoke{Lease: next.ID, Reason: "an administrator has blocked this user"}) // it exists
	}
}

// meterOutage accounts for the time that a standby seat was used before countedFromMs, when normal metering took over.
// It adds the time to the usage meters, and to the seat change that the caller has just recorded for the audit trail.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *Lease, countedFromMs int64) {
	if s.chargedContracts(l.Pool, request.Charge) == nil {
		return // the pool or one of the contracts no longer exists
	}
	p := s.PoolDefinition(l.Pool)
	// The seat was in use until the extension that it got at its last renewal ran out.
	extensionMs := int64(min(cmp.Or(request.Ask.Ttl, p.TtlDefault), maxExtension)) * 1000
	endMs := min(countedFromMs, max(l.SinceMs, l.HeardMs)+extensionMs)
	usedMs := uint64(max(endMs-l.SinceMs, 0))
	for _, contract := range p.ChargedTo(request.Charge, 1) {
		s.addPastUseToMeter(contract.Name, l.Product, 1, usedMs)
		if units := request.Charge.GetUnits(); units != "" {
			// The seat took contract.N units. They count both for the product that grants them and for the seat's own.
			s.addPastUseToMeter(contract.Name, units, contract.N, usedMs)
			s.addPastUseToMeter(contract.Name, l.Product+contracts.UnitsSuffix, contract.N, usedMs)
		}
	}
	if changes := s.Recorder.Out.GetSeatChanges(); len(changes) > 0 {
		changes[len(changes)-1].EarlierSeatMs = max(request.Charge.GetCost(), 1) * usedMs
	}
}

// addPastUseToMeter records that an amount of seats or units was used for usedMs. The use counts for the present month,
// because an earlier month's usage report may be signed already.
func (s *State) addPastUseToMeter(contract, product string, amount, usedMs uint64) {
	meter := &Meter{Contract: contract, Product: product}
	// The current use is the same before and after, so this only brings the month's row up to date.
	row := store.Edit(s.updateMeter(meter, s.meteredUse(meter), s.meteredUse(meter)))
	row.SeatMs += amount * usedMs
	row.Peak = max(row.Peak, amount)
	s.MeterTable.Set(&s.Checksum, row.Key(), row)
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
	next.Details = nil // the details mark the lease as a standby seat
	next.SinceMs = s.Now.WallMs
	s.beginUse(p, l, next)
	return next
}
