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

// An isolated node can't write to the log. It checks each checkout against its own copy of the state, and reports
// afterwards who got its standby seats. The seats are taken all along, so a lost report can't make the cluster grant
// too many (rule S10). If the node grants one to Ann at 9:00, and the partition ends at 9:30, her lease is:
//
//	state        Standby()   User          counts as usage
//	standby      not nil     UnnamedUser   no
//	unreported   nil         UnnamedUser   yes; Ann's program renews the lease, but the report is late
//	reported     nil         ann           yes
//
// Normally the lease goes straight from standby to reported. Ordinary metering starts when it leaves the first state,
// at 9:30, and the report lets meterOutage add the half hour before that.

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
		ask := request.Ask
		if request.Lease != 0 {
			s.AssignStandby(request)
		} else if p := s.PoolDefinition(ask.Pool); p != nil {
			denial := &fsmpb.LogEvent{
				Feature: ask.Product, User: ask.User, Client: ask.Client, Seats: ask.Count, AtMs: request.AtMs,
			}
			s.RecordLoggedRequest(p, denial, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL, SiteIsolated)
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

// AssignStandby gives a standby lease its user. If the lease has ended, it only records its grant, use and end.
func (s *State) AssignStandby(request *fsmpb.OutageRequest) {
	ask := request.Ask
	old, exists := s.LeaseTable.Get(request.Lease)
	switch {
	case !exists && !request.Reloaded: // after a reload, an earlier report may have counted this use
		l := &Lease{ID: request.Lease, Pool: ask.Pool, Product: ask.Product}
		l.Details = &LeaseDetails{CostCentre: ask.CostCentre}
		s.copyReportedUse(l, request)
		s.recordLease(StandbyGranted, NoCause, l, 0) // the lease is never stored, so it takes no seat
		s.meterOutage(request, l, s.Now.WallMs)
		s.recordLease(LeaseEnded, CauseRanOut, l, 0)
	case !exists, old.IsExternal(): // an external lease can have UnnamedUser too
	case old.User == UnnamedUser && bytes.Equal(old.HandleHash[:], ask.Holder):
		next := store.Edit(old)
		s.copyReportedUse(next, request)
		s.storeReportedStandby(request, old, next)
	}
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
	next.Details = (&Decision{Claim: s.claimInQueue(p, ask, "")}).leaseDetails()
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
	if l.Standby() == nil || l.Renewals == 0 && !l.Standby().Abandoned {
		return l
	}
	next := store.Edit(l)
	next.Details = nil // Standby() reads a field of Details, and so becomes nil
	next.SinceMs = s.Now.WallMs
	s.beginStandbyUse(p, l, next)
	return next
}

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
		ask := store.Clone(original)
		ask.Pool, ask.Choice = p.Name, nil
		d := s.Decide(Request{Ask: ask, purpose: forOffer, token: s.TokenWithLimits(s.Actor)})
		if d.Refusal() == nil {
			asks = append(asks, ask)
		} else if len(pools) == 1 && !d.mayWait() {
			return nil, d.Refusal()
		}
	}
	return asks, nil
}

// meterOutage accounts for the time that a standby seat was used before countedFromMs, when normal metering took over.
// It adds the time to the usage meters, and to the grant that the caller has just recorded for the audit trail.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *Lease, countedFromMs int64) {
	if s.findContractsOfCharge(l.Pool, request.Charge) == nil {
		return // the pool or one of the contracts no longer exists
	}
	p := s.PoolDefinition(l.Pool)
	// The seat was in use for one more lease time after its last renewal. An isolated node limits that time.
	ttlSeconds := min(cmp.Or(request.Ask.Ttl, p.TtlDefault), maxExtensionSeconds)
	endMs := min(countedFromMs, max(l.SinceMs, l.HeardMs)+int64(ttlSeconds)*1000)
	usedMs := uint64(max(endMs-l.SinceMs, 0))
	for _, charged := range p.ChargedTo(request.Charge, 1) {
		// The use counts for the present month, because an earlier month's usage report may be signed already.
		addUse := func(product string, amount uint64) {
			line := &Meter{Contract: charged.Name, Product: product}
			row := store.Edit(s.updateMeter(line, s.meteredUse(line), s.meteredUse(line)))
			row.SeatMs += amount * usedMs
			row.Peak = max(row.Peak, amount)
			s.MeterTable.Set(&s.Checksum, row.Key(), row)
		}
		addUse(l.Product, 1)
		// Units are metered for the product that provides them, and for the one that used them.
		if units := request.Charge.GetUnits(); units != "" {
			addUse(units, charged.N)
			addUse(l.Product+contracts.UnitsSuffix, charged.N)
		}
	}
	if changes := s.Recorder.Outcome.GetSeatChanges(); len(changes) > 0 {
		changes[len(changes)-1].EarlierSeatMs = max(request.Charge.GetCost(), 1) * usedMs
	}
}
