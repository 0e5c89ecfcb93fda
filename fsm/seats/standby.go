package seats

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// An isolated node can't create leases, so it checks out standby seats in advance, and grants one by giving a user its
// handle (rule S8). In such a lease, Client is the node's site. The lease takes its seat like any other, but is not
// usage until it has a user.
//
// Only the node knows whether the seat is unused. So the cluster never takes one back by itself, but recalls it if a
// request would otherwise be denied or use overdraft, and the node releases it (rule S9).

const (
	// StandbyTTLMs is how long a standby lease lasts without a renewal. It is short, because a node that has crashed
	// can't release the leases of its former process.
	StandbyTTLMs = 15_000
	// When a contract ends, its leases move to the pool's other contracts, and need free seats there (rule U1).
	// standbyReleaseLeadMs is how long before that the pool gives up its standby seats.
	standbyReleaseLeadMs = 60_000
)

// PlanStandby returns the standby leases that a node should keep, and the seats that it should take. It finds them by
// trying the changes out, so s must be a throwaway copy of the state.
func (s *State) PlanStandby(node string) (keep []*leases.Lease, take []*fsmpb.StandbySeat) {
	site, _, _ := leases.SplitHomeNodeName(node)
	unusable := func(l *leases.Lease) bool { return l.Standby().Abandoned || s.LeaseHasEnded(l) }
	own := slices.DeleteFunc(s.StandbyAt(node), unusable)
	// A seat stays only if the node could take it again now. To find out, release all of them, serve the waiting
	// requests, and put back each lease for which a seat is still spare.
	for _, l := range own {
		s.EndLease(l, leases.CauseReturned, leases.ByHolder)
	}
	s.ServeQueues()
	for _, l := range own {
		d := s.decideSpareSeat(site, l.Pool, l.Product)
		if d != nil && l.Standby().RecalledMs == 0 && s.fitsWithoutOverdraft(d.pool, l.Product, l.Held) {
			s.storeLease(d.pool, l)
			keep = append(keep, l)
		}
	}
	for _, p := range s.PoolsWithStandbyAt(site) {
		for _, product := range p.Products {
			for s.takeStandby(node, &fsmpb.StandbySeat{Pool: p.Name, Product: product.Name}) {
				take = append(take, &fsmpb.StandbySeat{Pool: p.Name, Product: product.Name})
			}
		}
	}
	return keep, take
}

// KeepStandby updates the standby seats of the node that sends it. It ends the leases in cmd.Release, and renews or
// creates those in cmd.Keep. It is safe to repeat. The result has the current time on the clock by which leases expire.
func (s *State) KeepStandby(cmd *fsmpb.KeepStandby) (fsmpb.Result, *fsmpb.Refusal) {
	node := strings.Clone(s.Command.GetAnchor())
	err := cmp.Or(
		plain.CheckRange("number of seats to keep", uint64(len(cmd.Keep)), 0, pools.MaxStandby),
		plain.ErrorIf(node == "", "anchor: the value is missing"))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	pending, released := map[string]bool{}, map[string]bool{} // by handle hash; pending ones have yet to be processed
	for _, seat := range cmd.Keep {
		pending[string(seat.GetHolder())] = true
	}
	for _, handleHash := range cmd.Release {
		released[string(handleHash)] = true
	}
	for _, l := range s.StandbyAt(node) {
		handleHash := string(l.HandleHash[:])
		switch {
		case l.Withdrawn(): // it ends when the node confirms that it has stopped extending it (rule S4)
		case released[handleHash]:
			s.EndLease(l, leases.CauseReturned, leases.ByHolder)
		case !s.LeaseHasEnded(l):
			// A node loses its handles when it restarts. A user may have got one, so the lease is left to expire.
			next := l.EditStandby()
			next.Standby().Abandoned = !pending[handleHash]
			if pending[handleHash] {
				next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+StandbyTTLMs)
				s.leases().AddHomeNode(s.PoolByID(l.PoolID), next)
			}
			s.PutLease(l, next)
		}
		delete(pending, handleHash)
	}
	s.ServeQueues() // waiting requests get the released seats before any new standby lease does
	for _, seat := range cmd.Keep {
		if pending[string(seat.GetHolder())] && len(seat.GetHolder()) == leases.HandleHashSize {
			s.takeStandby(node, seat)
			delete(pending, string(seat.Holder))
		}
	}
	return &fsmpb.Outcome_StandbyKept{StandbyKept: &fsmpb.AnchorStatus{ClockMs: s.Now.LeaseMs()}}, nil
}

// takeStandby creates a standby lease if the node's site lacks one and a seat is spare, and reports whether it did.
func (s *State) takeStandby(node string, seat *fsmpb.StandbySeat) bool {
	site, _, _ := leases.SplitHomeNodeName(node)
	d := s.decideSpareSeat(site, seat.Pool, seat.Product)
	if d == nil || s.StandbyCount() >= pools.MaxStandby {
		return false
	}
	// The lease never shares its seat with another (rule H1), because each standby seat may go to a different person.
	l := s.newLease(d, d.seats)
	l.User, l.Client = pools.UnnamedUser, site
	copy(l.HandleHash[:], seat.Holder)
	l.Details = &leases.LeaseDetails{Standby: &fsmpb.Standby{Node: node}}
	l.EndsMs = s.Now.LeaseMs() + StandbyTTLMs
	l.HomeNodes = nil // newLease set these before EndsMs was changed
	s.leases().AddHomeNode(d.pool, l)
	s.storeLease(d.pool, l)
	return true
}

// LacksPurchasedSeats reports whether a checkout would find no seats, or only overdraft. It changes nothing.
func (s *State) LacksPurchasedSeats(cmd *fsmpb.Checkout) bool {
	ask, err := s.receive(cmd)
	if err != nil {
		return false
	}
	if ask.Choice != nil {
		ask, _, _ = s.choosePool(ask, s.Actor)
		if ask == nil {
			return false
		}
	}
	d := s.Decide(Request{Ask: s.withBestBorrowDays(Request{Ask: ask, token: s.tokens.TokenWithLimits(s.Actor)})})
	return LacksSeats(d.Refusal()) || d.Refusal() == nil && !s.fitsWithoutOverdraft(d.pool, ask.Product, d.seats)
}

// decideSpareSeat looks for a purchased seat that nobody has reserved or is waiting for. It returns nil if there is
// none, or if the site needs no further standby seat.
func (t *Tables) decideSpareSeat(site, pool, product string) *Decision {
	p := t.PoolDefinition(pool)
	if p == nil || p.RideOut == 0 {
		return nil // an isolated node needs a partition grace period to keep the lease alive
	}
	endsSoon := func(c *contracts.Contract) bool {
		return !c.Ended && c.EndsMs() < t.Now.WallMs+standbyReleaseLeadMs
	}
	if len(p.MoreContracts) > 0 && slices.ContainsFunc(t.ContractsOfPool(p), endsSoon) {
		return nil // the leases that will move to another contract need the seats
	}
	if !t.LacksStandby(p, product, site) {
		return nil
	}
	// The seat's future user is unknown, so prefer a contract that serves the most demanding program.
	demanding := &fsmpb.Checkout{Pool: pool, Product: product, Count: 1, ReleasedMs: t.Now.WallMs, Proof: true}
	for _, ask := range []*fsmpb.Checkout{demanding, {Pool: pool, Product: product, Count: 1}} {
		d := t.Decide(Request{Ask: ask, purpose: forStandby})
		if d.Refusal() == nil && d.model == signed.Floating && t.fitsWithoutOverdraft(p, product, d.seats) {
			return d
		}
	}
	return nil
}

// fitsWithoutOverdraft reports whether seats that aren't counted yet fit into what their contracts have left.
func (t *Tables) fitsWithoutOverdraft(p *pools.Pool, product string, held pools.SeatCount) bool {
	return !slices.ContainsFunc(p.ChargedTo(held.Charge, held.Count), func(part *fsmpb.Quantity) bool {
		return t.newSource(p, t.ContractNamed(part.Name), product, held.Charge.GetCost()).free[boughtTier] < part.N
	})
}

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
	if err != nil {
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
	for _, resumption := range cmd.Resumptions {
		if l := s.StoredLease(resumption.GetLease(), resumption.GetHolder()); l != nil {
			if next := store.Edit(l); s.leases().NoteResumption(next, resumption.Number) {
				s.PutLease(l, next)
			}
		}
	}
	return nil, nil
}

// AssignStandby gives a standby lease its user, and revokes it if they are blocked. If the lease has ended, it only
// records its grant, use and end.
func (s *State) AssignStandby(request *fsmpb.OutageRequest) {
	ask := request.Ask
	old, exists := s.LeaseTable().Get(request.Lease)
	if !exists && !request.Reloaded { // after a reload, an earlier report may have counted this use
		l := &leases.Lease{ID: request.Lease, Pool: ask.Pool, Product: ask.Product}
		l.Details = &leases.LeaseDetails{CostCentre: ask.CostCentre}
		s.leases().CopyReportedUse(l, request)
		s.recordLease(leases.StandbyGranted, leases.NoCause, l, 0) // the lease is never stored, so it takes no seat
		s.meterOutage(request, l, s.Now.WallMs)
		s.recordLease(leases.LeaseEnded, leases.CauseRanOut, l, 0)
	}
	// An external lease can have UnnamedUser too.
	if !exists || old.IsExternal() || old.User != pools.UnnamedUser || !bytes.Equal(old.HandleHash[:], ask.Holder) {
		return
	}
	p, next := s.PoolByID(old.PoolID), store.Edit(old)
	s.leases().CopyReportedUse(next, request)
	(&Decision{Claim: s.claimInQueue(p, ask, "")}).copyRequestTo(next)
	s.leases().NoteResumption(next, old.Resumption())
	if ask.SignIn == "" && old.SignIn() != "" && old.SignIn() != next.User {
		next.SetSignIn(old.SignIn()) // a renewal has brought it
	}
	next.TTL = cmp.Or(ask.Ttl, next.TTL)
	next.APIToken = s.tokens.TokenWithLimits(request.Actor).IDOrZero()
	s.beginStandbyUse(p, old, next)
	unmeteredUntilMs := s.Now.WallMs
	if old.Standby() == nil {
		unmeteredUntilMs = old.SinceMs // the report is late, and the lease has been metered as unreported
	}
	s.meterOutage(request, next, unmeteredUntilMs)
	if s.BlocksOnLease(p, next).InForce(s.Now.WallMs) && !s.revokeWithBlockNote(next) {
		s.EndBlockedLease(next)
	}
}

func (s *State) beginStandbyUse(p *pools.Pool, old, next *leases.Lease) {
	s.EndLease(old, leases.CauseReplaced, leases.ByHolder)
	s.storeLease(p, next)
	s.recordLease(leases.StandbyGranted, leases.NoCause, next, next.UseDelta().Used)
}

// beginUnreportedStandbyUse moves a lease from standby to unreported when a program renews it, and returns the lease as
// stored. It waits for the second renewal, because the first may arrive just before the report. It doesn't wait if the
// lease is Abandoned, because its node reports all that it knows before it gives a lease up.
func (s *State) beginUnreportedStandbyUse(p *pools.Pool, l *leases.Lease) *leases.Lease {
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
	original, err := s.receive(cmd)
	if err != nil {
		return nil, nil
	}
	original.Replaces = nil // an isolated node can't end another lease
	list := []*pools.Pool{s.PoolDefinition(original.Pool)}
	if original.Choice != nil {
		_, list, _ = s.choosePool(original, s.Actor)
	}
	for _, p := range list {
		if p == nil || pools.StandbyFor(p.Product(original.Product), site) == 0 {
			continue
		}
		ask := store.Clone(original)
		ask.Pool, ask.Choice = p.Name, nil
		d := s.Decide(Request{Ask: ask, purpose: forOffer, token: s.tokens.TokenWithLimits(s.Actor)})
		if d.Refusal() == nil {
			asks = append(asks, ask)
		} else if len(list) == 1 && !d.mayWait() {
			return nil, d.Refusal()
		}
	}
	return asks, nil
}

// meterOutage accounts for the time that a standby seat was used before countedFromMs, when normal metering took over.
// It adds the time to the usage meters, and to the grant that the caller has just recorded for the audit trail.
func (s *State) meterOutage(request *fsmpb.OutageRequest, l *leases.Lease, countedFromMs int64) {
	if s.findContractsOfCharge(l.Pool, request.Charge) == nil {
		return // the pool or one of the contracts no longer exists
	}
	p := s.PoolDefinition(l.Pool)
	// The seat was in use for one more lease time after its last renewal. An isolated node limits that time.
	ttlSeconds := min(cmp.Or(request.Ask.Ttl, p.TtlDefault), leases.MaxExtensionSeconds)
	endMs := min(countedFromMs, max(l.SinceMs, l.HeardMs)+int64(ttlSeconds)*1000)
	usedMs := uint64(max(endMs-l.SinceMs, 0))
	for _, charged := range p.ChargedTo(request.Charge, 1) {
		// The use counts for the present month, because an earlier month's usage report may be signed already.
		addUse := func(product string, amount uint64) {
			s.usage().EditMeter(charged.Name, product, func(row *usage.Meter) {
				row.SeatMs += amount * usedMs
				row.Peak = max(row.Peak, amount)
			})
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
