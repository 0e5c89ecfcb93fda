package seats

import (
	"bytes"
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A standby seat is a lease that a node takes in advance, to grant it during a network partition (an outage).
//
// An isolated node can't write to the log, so it reports afterwards who got its standby seats. The seats are taken all
// along, so a lost report can't make the cluster grant too many (rule S10). Suppose that the node grants one to Ann at
// 9:00, and the partition ends at 9:30. The cluster knows her lease in one of three states:
//
//	state        Standby()   User          counts as usage
//	standby      not nil     UnnamedUser   no
//	unreported   nil         UnnamedUser   yes; Ann's program renews the lease, but the report is late
//	reported     nil         ann           yes
//
// Normally the lease goes straight from standby to reported. Ordinary metering (counting usage for billing) starts when
// it leaves the first state, at 9:30. The report lets meterOutage add the half hour before that.

// MaxOutageRequests is the maximum number of requests in one ReportOutage.
const MaxOutageRequests = 50

// SiteIsolated is the reason of a denial by an isolated node that had no suitable standby seat.
const SiteIsolated refusals.Code = "site_isolated"

// ReportOutage records the grants, denials and resumptions of a node that was isolated.
func (s *State) ReportOutage(cmd *fsmpb.ReportOutage) (fsmpb.Result, *fsmpb.Refusal) {
	if err := s.checkOutageReport(cmd); err != nil {
		return nil, refusals.BadInput(err)
	}
	for _, request := range cmd.Requests {
		if request.Lease != 0 { // the node granted this standby lease
			s.AssignStandby(request)
		} else {
			s.recordOutageDenial(request)
		}
	}
	s.recordResumptions(cmd.Resumptions)
	return nil, nil
}

func (s *State) checkOutageReport(cmd *fsmpb.ReportOutage) error {
	count := uint64(len(cmd.Requests))
	if s.HasRule(rules.LeasesFollowResumptions) {
		count += uint64(len(cmd.Resumptions))
	}
	err := plain.CheckRange("number of requests", count, 1, MaxOutageRequests)
	for _, request := range cmd.Requests {
		_, invalid := normaliseCheckout(request.GetAsk())
		err = cmp.Or(err, invalid,
			plain.ErrorIf(request.GetAsk().GetPool() == "", "pool: the value is missing"),
			plain.CheckOptional(plain.CheckLine, "sign_in", request.GetAsk().GetSignIn()))
	}
	return err
}

// recordOutageDenial records that an isolated node denied a request, unless the request's pool no longer exists.
func (s *State) recordOutageDenial(request *fsmpb.OutageRequest) {
	ask := request.Ask
	p := s.PoolDefinition(ask.Pool)
	if p == nil {
		return
	}
	event := &fsmpb.LogEvent{
		Feature: ask.Product, User: ask.User, Client: ask.Client, Seats: ask.Count, AtMs: request.AtMs,
	}
	s.RecordLoggedRequest(p, event, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL, SiteIsolated)
}

// AssignStandby gives a standby lease its user. If the lease has ended, it only records who had it.
func (s *State) AssignStandby(request *fsmpb.OutageRequest) {
	old, exists := s.LeaseTable.Get(request.Lease)
	if !exists {
		if !request.Reloaded { // otherwise an earlier report may have counted this use
			s.recordEndedStandby(request)
		}
		return
	}
	// An external lease, which mirrors a seat on another license server, can have UnnamedUser too.
	awaitsReport := old.User == UnnamedUser && !old.IsExternal()
	sameHandle := bytes.Equal(old.HandleHash[:], request.Ask.Holder)
	if awaitsReport && sameHandle {
		next := store.Edit(old)
		s.copyReportedUse(next, request)
		s.storeReportedStandby(request, old, next)
	}
}

// recordEndedStandby records the grant, the use and the end of a standby lease that ended before it was reported.
func (s *State) recordEndedStandby(request *fsmpb.OutageRequest) {
	ask := request.Ask
	l := &Lease{ID: request.Lease, Pool: ask.Pool, Product: ask.Product}
	l.Details = &LeaseDetails{CostCentre: ask.CostCentre}
	s.copyReportedUse(l, request)
	const changeInUse = 0 // the lease is never stored, so the number of seats in use stays the same
	s.recordLease(StandbyGranted, NoCause, l, changeInUse)
	s.meterOutage(request, l, s.Now.WallMs)
	s.recordLease(LeaseEnded, CauseRanOut, l, changeInUse)
}

// copyReportedUse copies the reported user, host and times to a lease.
func (s *State) copyReportedUse(l *Lease, request *fsmpb.OutageRequest) {
	l.User = plain.Lower(request.Ask.User)
	l.Client = request.Ask.Client
	// The times of the grant and of the last renewal come from the node's clock, and must not lie in the future.
	l.SinceMs = min(max(request.AtMs, 0), s.Now.WallMs)
	l.HeardMs = min(max(request.HeardMs, l.HeardMs), s.Now.WallMs)
}

// storeReportedStandby replaces old, a lease without a known user, with next, which has the reported user. It revokes
// the lease if that user is blocked.
func (s *State) storeReportedStandby(request *fsmpb.OutageRequest, old, next *Lease) {
	ask := request.Ask
	p := s.PoolByID(next.PoolID)
	next.Details = leaseDetailsOf(&Request{Tables: s.Tables, Ask: ask, pool: p, contract: s.leadContract(p, ask)})
	s.noteResumption(next, old.Resumption())
	if ask.SignIn == "" && old.SignIn() != "" && old.SignIn() != next.User {
		next.SetSignIn(old.SignIn()) // a renewal has brought it
	}
	next.TTL = cmp.Or(ask.Ttl, next.TTL)
	next.apiToken = s.TokenWithLimits(request.Actor).IDOrZero()
	s.beginStandbyUse(p, old, next)
	unmeteredUntilMs := s.Now.WallMs
	if old.Standby() == nil {
		// The report is late: beginUnreportedStandbyUse has already made this an ordinary lease, and metered it.
		unmeteredUntilMs = old.SinceMs
	}
	s.meterOutage(request, next, unmeteredUntilMs)
	if s.mustEndForBlock(p, next) {
		s.EndBlockedLease(next)
	} else if s.BlocksOnLease(p, next) != nil {
		// Earlier rules record the block only as a note. Revoke can't fail, because the lease has just been stored.
		_, _ = s.Revoke(&fsmpb.Revoke{Lease: next.ID, Reason: blockedNote})
	}
}

// beginStandbyUse replaces a standby lease with the same lease in use.
func (s *State) beginStandbyUse(p *Pool, old, next *Lease) {
	s.EndLease(old, CauseReplaced, ByHolder)
	s.storeLease(p, next)
	s.UpdateEndingPools(p)
	s.recordLease(StandbyGranted, NoCause, next, next.useDelta().used)
}

// beginUnreportedStandbyUse moves a lease from standby to unreported when a program renews it, and returns the lease as
// stored. It waits for the second renewal, because the first may arrive just before the report. It doesn't wait if the
// lease is Abandoned, because its node reports all that it knows before it gives a lease up.
func (s *State) beginUnreportedStandbyUse(p *Pool, l *Lease) *Lease {
	if l.Standby() == nil {
		return l // it is an ordinary lease already
	}
	reportMayFollow := l.Renewals == 0 && !l.Standby().Abandoned
	if reportMayFollow {
		return l
	}
	next := store.Edit(l)
	next.Details = nil // Standby() reads a field of Details, and so becomes nil
	next.SinceMs = s.Now.WallMs
	s.beginStandbyUse(p, l, next)
	return next
}

// A standby seat is a lease that a node takes in advance, to grant it while a network partition isolates the node. Such
// a node can't write to the log, so it checks each checkout against its own copy of the state (rule S10).

// StandbyRequests tells an isolated node which pools could serve a checkout from their standby seats at a site. For
// each such pool, it returns a copy of the checkout that names the pool. It returns a denial only if the checkout has a
// single candidate pool, which denies it and wouldn't queue it. For a malformed checkout, it returns neither.
func (s *State) StandbyRequests(cmd *fsmpb.Checkout, site string) (asks []*fsmpb.Checkout, _ *fsmpb.Refusal) {
	original, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, nil
	}
	s.AddObservedOrigin(original)
	original.Replaces = nil // an isolated node can't end another lease
	pools := []*Pool{s.PoolDefinition(original.Pool)}
	if original.Choice != nil { // the checkout leaves the choice of the pool to licet
		_, pools, _ = s.choosePool(original, s.Actor)
	}
	for _, p := range pools {
		if p == nil || standbyFor(p.Product(original.Product), site) == 0 {
			continue
		}
		r := &Request{Tables: s.Tables, Ask: store.Clone(original), apiToken: s.TokenWithLimits(s.Actor)}
		r.Ask.Pool = p.Name
		r.Ask.Choice = nil
		// A standby seat is counted already, like a seat that is offered to a queued request. So the same checks apply
		// as for claiming such an offer.
		refusal := r.Decide(phaseClaim)
		if refusal == nil {
			asks = append(asks, r.Ask)
		} else if len(pools) == 1 && !r.mayWait(refusal) {
			return nil, refusal
		}
	}
	return asks, nil
}

// During a network partition (an outage), an isolated node grants standby seats, which it has taken in advance. The
// cluster learns of their use only afterwards. This file adds that past use to the meters, which sum up each contract's
// usage by product and month.

// meterOutage accounts for the time that a standby seat was used before countedFromMs, when normal metering took over.
// It adds the time to the usage meters, and to the grant that the caller has just recorded for the audit trail.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *Lease, countedFromMs int64) {
	if s.findContractsOfCharge(l.Pool, request.Charge) == nil {
		return // the pool or one of the contracts no longer exists
	}
	p := s.PoolDefinition(l.Pool)
	// The seat was in use for one more lease time after its last renewal. An isolated node limits that time.
	ttlSeconds := min(cmp.Or(request.Ask.Ttl, p.TtlDefault), maxExtensionSeconds)
	lastRenewalMs := max(l.SinceMs, l.HeardMs)
	endMs := min(countedFromMs, lastRenewalMs+int64(ttlSeconds)*1000)
	usedMs := uint64(max(endMs-l.SinceMs, 0))
	const oneSeat = 1
	// Each element has a contract's key (Name), and the seats or units that are charged to it (N).
	for _, charged := range p.ChargedTo(request.Charge, oneSeat) {
		contract := charged.Name
		s.addPastUseToMeter(contract, l.Product, oneSeat, usedMs)
		if unitsProduct := request.Charge.GetUnits(); unitsProduct != "" {
			// The seat cost units. They are metered for the product that provides them, and for the one that used them.
			s.addPastUseToMeter(contract, unitsProduct, charged.N, usedMs)
			s.addPastUseToMeter(contract, l.Product+contracts.UnitsSuffix, charged.N, usedMs)
		}
	}
	if changes := s.Recorder.Outcome.GetSeatChanges(); len(changes) > 0 {
		grant := changes[len(changes)-1]
		seatsOrUnits := max(request.Charge.GetCost(), oneSeat)
		grant.EarlierSeatMs = seatsOrUnits * usedMs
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
