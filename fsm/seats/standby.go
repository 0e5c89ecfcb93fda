package seats

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An isolated node can't create leases, so it checks out standby seats in advance, and grants one by giving a user its
// handle (rule S8). In such a lease, Client is the node's site. The lease takes its seat like any other, but is not
// usage until it has a user.
//
// Only the node knows whether the seat is unused. So the cluster never takes one back by itself, but recalls it if a
// request would otherwise be denied or use overdraft, and the node releases it (rule S9).

const (
	// maxStandby is the maximum number of standby seats in a cluster.
	maxStandby = 1000
	// StandbyTTLMs is how long a standby lease lasts without a renewal. It is short, because a node that has crashed
	// can't release the leases of its former process.
	StandbyTTLMs = 15_000
	// When a contract ends, its leases move to the pool's other contracts, and need free seats there.
	// standbyReleaseLeadMs is how long before that the pool gives up its standby seats.
	standbyReleaseLeadMs = 60_000
)

// PlanStandby returns the standby leases that a node should keep, and the seats that it should take. It finds them by
// trying the changes out, so s must be a throwaway copy of the state.
func (s *State) PlanStandby(node string) (keep []*Lease, take []*fsmpb.StandbySeat) {
	site, _, _ := SplitHomeNodeName(node)
	unusable := func(l *Lease) bool { return l.Standby().Abandoned || s.LeaseHasEnded(l) }
	own := slices.DeleteFunc(s.StandbyAt(node), unusable)
	// A seat stays only if the node could take it again now. To find out, release all of them, serve the waiting
	// requests, and put back each lease for which a seat is still spare.
	for _, l := range own {
		s.EndLease(l, CauseReturned, ByHolder)
	}
	s.ServeQueues()
	for _, l := range own {
		d := s.decideSpareSeat(site, l.Pool, l.Product)
		if d != nil && l.Standby().RecalledMs == 0 && s.fitsWithoutOverdraft(d.pool, l.Product, l.Held) {
			s.storeLease(d.pool, l)
			keep = append(keep, l)
		}
	}
	// Take further seats until the site has enough, or none is spare.
	for _, p := range s.poolsIn(s.standbyPools, site) {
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
		plain.CheckRange("number of seats to keep", uint64(len(cmd.Keep)), 0, maxStandby),
		plain.ErrorIf(node == "", "anchor: the value is missing"))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	// pending has the handle hashes in cmd.Keep that have not been processed yet.
	pending := map[string]bool{}
	for _, seat := range cmd.Keep {
		pending[string(seat.GetHolder())] = true
	}
	s.renewOrReleaseStandby(node, pending, cmd.Release)
	// Waiting requests get the released seats before any new standby lease does.
	s.ServeQueues()
	for _, seat := range cmd.Keep {
		if pending[string(seat.GetHolder())] && len(seat.GetHolder()) == HandleHashSize {
			s.takeStandby(node, seat)
			delete(pending, string(seat.Holder))
		}
	}
	return &fsmpb.Outcome_StandbyKept{StandbyKept: &fsmpb.AnchorStatus{ClockMs: s.Now.LeaseMs()}}, nil
}

// renewOrReleaseStandby goes through a node's existing standby leases. It ends those whose handle hashes are in
// release, and renews those in pending. Afterwards, pending has only the hashes without a lease.
func (s *State) renewOrReleaseStandby(node string, pending map[string]bool, release [][]byte) {
	released := map[string]bool{}
	for _, handleHash := range release {
		released[string(handleHash)] = true
	}
	for _, l := range s.StandbyAt(node) {
		handleHash := string(l.HandleHash[:])
		switch {
		case l.Withdrawn():
			// The lease ends when the node confirms that it has stopped extending it (rule S4).
		case released[handleHash]:
			s.EndLease(l, CauseReturned, ByHolder)
		case !s.LeaseHasEnded(l):
			s.renewStandby(l, pending[handleHash])
		}
		delete(pending, handleHash)
	}
}

// renewStandby renews a lease if its node still has the handle. A node loses its handles when it restarts. The lease is
// then marked as abandoned and left to expire, because a user may have got the handle before the restart.
func (s *State) renewStandby(l *Lease, hasHandle bool) {
	next := l.editStandby()
	next.Standby().Abandoned = !hasHandle
	if hasHandle {
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+StandbyTTLMs)
		s.addHomeNode(s.PoolByID(l.PoolID), next)
	}
	s.ReplaceLease(l, next)
}

// editStandby returns a copy of a standby lease whose details may be changed.
func (l *Lease) editStandby() *Lease {
	next := store.Edit(l)
	next.Details = &LeaseDetails{standby: store.Clone(l.Standby())}
	return next
}

// takeStandby creates a standby lease if the node's site lacks one and a seat is spare, and reports whether it did.
func (s *State) takeStandby(node string, seat *fsmpb.StandbySeat) bool {
	site, _, _ := SplitHomeNodeName(node)
	d := s.decideSpareSeat(site, seat.Pool, seat.Product)
	if d == nil || s.StandbyCount() >= maxStandby {
		return false
	}
	// The lease never shares its seat with another (rule H1), because each standby seat may go to a different person.
	l := s.newLease(d, d.seats)
	l.User, l.Client = UnnamedUser, site
	copy(l.HandleHash[:], seat.Holder)
	l.Details = &LeaseDetails{standby: &fsmpb.Standby{Node: node}}
	l.EndsMs = s.Now.LeaseMs() + StandbyTTLMs
	l.HomeNodes = nil // newLease set these before EndsMs was changed
	s.addHomeNode(d.pool, l)
	s.storeLease(d.pool, l)
	return true
}

// Standby returns nil unless the lease is a standby seat without a known user.
func (l *Lease) Standby() *fsmpb.Standby {
	if l.Details == nil {
		return nil
	}
	return l.Details.standby
}

// standbyLeases yields all standby leases, by pool and then by age.
func (t *Tables) standbyLeases() iter.Seq[*Lease] {
	return store.RowsBy(t.LeaseTable, t.standby, PoolKey{}, func(k PoolKey) (uint64, bool) { return k.ID, true })
}

// StandbyAt returns the standby leases of a node, by pool and then by age.
func (t *Tables) StandbyAt(node string) []*Lease {
	return slices.Collect(lists.Where(t.standbyLeases(), func(l *Lease) bool { return l.Standby().Node == node }))
}

// StandbyCount returns the number of standby leases.
func (t *Tables) StandbyCount() int { return t.standby.Keys.Len() }

// WantsStandby reports whether any pool is configured to have standby seats.
func (t *Tables) WantsStandby() bool { return t.standbyPools.Keys.Len() > 0 }

// StandbySeats counts a site's standby seats of a product. A seat is ready if its node still renews it and would
// release it on request. The others are unconfirmed: they may have a user whom the node has not reported yet. So are
// those in spent, which the caller knows that it can't grant.
func (t *Tables) StandbySeats(p *Pool, product, site string, spent []uint64) (ready, unconfirmed uint64) {
	for l := range rowsIn(t.LeaseTable, t.standby, PoolKey{Pool: p.ID}) {
		if l.Product != product || l.Client != site {
			continue
		}
		if t.isRecallable(l) && !slices.Contains(spent, l.ID) {
			ready++
		} else {
			unconfirmed++
		}
	}
	return ready, unconfirmed
}

// standbyChargedTo returns how many seats or units the standby leases of a pool charge to a line, which is one product
// of a contract.
func (t *Tables) standbyChargedTo(p *Pool, contract, line string) (n uint64) {
	for l := range rowsIn(t.LeaseTable, t.standby, PoolKey{Pool: p.ID}) {
		chargedLine := cmp.Or(l.Held.Charge.GetUnits(), l.Product)
		if chargedLine == line {
			byContract := base.QuantitiesFromProto(p.ChargedTo(l.Held.Charge, l.Held.Count))
			n += byContract.Get(contract)
		}
	}
	return n
}

// recallTimeoutMs is how long commands wait for a node to release a recalled seat.
const recallTimeoutMs = 2000

// ignoresRecall reports whether a standby lease's node should have released it by now. A node can't release an
// abandoned lease, because it no longer has the lease's handle.
func (t *Tables) ignoresRecall(l *Lease) bool {
	standby := l.Standby()
	wasRecalled := standby.RecalledMs != 0
	return wasRecalled && !standby.Abandoned && t.Now.LeaseMs() >= standby.RecalledMs+recallTimeoutMs
}

// isRecallable reports whether a standby lease's node can be expected to release it.
func (t *Tables) isRecallable(l *Lease) bool {
	return !l.Standby().Abandoned && !l.Withdrawn() && t.Now.LeaseMs() < l.EndsMs && !t.ignoresRecall(l)
}

// RecallableStandby returns the standby leases of the nodes that seem to be connected. A node that ignores one
// recall counts as isolated, and all its leases are left out.
func (t *Tables) RecallableStandby() []*Lease {
	isolatedNodes := map[string]bool{}
	for l := range lists.Where(t.standbyLeases(), t.ignoresRecall) {
		isolatedNodes[l.Standby().Node] = true
	}
	responds := func(l *Lease) bool { return t.isRecallable(l) && !isolatedNodes[l.Standby().Node] }
	return slices.Collect(lists.Where(t.standbyLeases(), responds))
}

// StandbyToRecallFor returns the recallable leases whose release may free a seat for a request, the most promising
// first. These are the leases of the requested product, and those whose pool shares a contract with the requested pool.
// Either name may be empty. Without a pool, all recallable leases are returned.
func (t *Tables) StandbyToRecallFor(pool, product string) []*Lease {
	p := t.PoolDefinition(pool)
	list := t.RecallableStandby()
	if p != nil {
		unrelated := func(l *Lease) bool {
			return l.Product != product && !slices.ContainsFunc(p.Contracts(), t.PoolByID(l.PoolID).DrawsOn)
		}
		list = slices.DeleteFunc(list, unrelated)
	}
	slices.SortStableFunc(list, func(a, b *Lease) int {
		return cmp.Compare(recallPenalty(a, pool, product), recallPenalty(b, pool, product))
	})
	return list
}

// recallPenalty rates how badly a standby lease suits a request for a pool and a product. The best leases get 0.
func recallPenalty(l *Lease, pool, product string) (penalty int) {
	// Each penalty outweighs the smaller ones together.
	const (
		otherProduct    = 4
		otherPool       = 2
		alreadyRecalled = 1 // the lease's seat is meant for another request
	)
	if l.Product != product {
		penalty += otherProduct
	}
	if l.Pool != pool {
		penalty += otherPool
	}
	if l.Standby().RecalledMs != 0 {
		penalty += alreadyRecalled
	}
	return penalty
}

// RecallStandby asks a standby lease's node to release it. A repeated recall keeps the time of the first.
func (s *State) RecallStandby(l *Lease) {
	next := l.editStandby()
	if l.Standby().RecalledMs == 0 {
		next.Standby().RecalledMs = s.Now.LeaseMs()
	}
	s.ReplaceLease(l, next)
}

// LacksPurchasedSeats reports whether a checkout would find no seats, or only overdraft. It changes nothing.
func (s *State) LacksPurchasedSeats(cmd *fsmpb.Checkout) bool {
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		return false
	}
	s.AddObservedOrigin(ask)
	if ask.Choice != nil {
		if ask, _, _ = s.choosePool(ask, s.Actor); ask == nil {
			return false
		}
	}
	d := s.Decide(Request{Ask: s.withBestBorrowDays(Request{Ask: ask, token: s.TokenWithLimits(s.Actor)})})
	return LacksSeats(d.Refusal()) || d.Refusal() == nil && !s.fitsWithoutOverdraft(d.pool, ask.Product, d.seats)
}

// IsOverdrawn reports whether a lease is charged to a contract whose overdraft is in use. l may be nil.
func (t *Tables) IsOverdrawn(l *fsmpb.LeaseRecord) bool {
	charge := l.GetCharge()
	line := cmp.Or(charge.GetUnits(), l.GetProduct())
	for _, contract := range charge.GetContracts() {
		inUse := t.UseOfLine(contract.Name, line).inUse()
		if t.ContractNamed(contract.Name).Overdrawn(line, inUse) > 0 {
			return true
		}
	}
	return false
}

func hasStandby(x *fsmpb.PoolProduct) bool { return len(x.GetStandby()) > 0 }

// standbyFor returns how many standby seats of a product a site should have. x may be nil.
func standbyFor(x *fsmpb.PoolProduct, site string) uint64 {
	return base.QuantitiesFromProto(x.GetStandby()).Get(site)
}

// normaliseStandby sorts and validates a product's setting in place.
func normaliseStandby(field string, product *fsmpb.PoolProduct) error {
	product.Standby = slices.DeleteFunc(product.Standby, func(site *fsmpb.Quantity) bool { return site.GetN() == 0 })
	slices.SortFunc(product.Standby, func(a, b *fsmpb.Quantity) int { return strings.Compare(a.Name, b.Name) })
	err := plain.CheckRange(field+": number of sites", uint64(len(product.Standby)), 0, signed.MaxAreas)
	for i, site := range product.Standby {
		err = cmp.Or(err,
			signed.CheckName(field, site.Name),
			plain.CheckRange(field+"."+site.Name, site.N, 0, maxStandby),
			plain.ErrorIf(i > 0 && product.Standby[i-1].Name == site.Name, "%s: %s appears twice", field, site.Name))
	}
	return err
}

// standbyRefusal refuses a change to a pool in which a hosted customer raises a number of standby seats. All customers
// of the cluster share maxStandby, so one of them could use it up. old is nil for a new pool.
func (s *State) standbyRefusal(old, next *Pool) *fsmpb.Refusal {
	if s.Command.GetCustomer() == "" {
		return nil
	}
	for _, product := range next.Products {
		raised := func(q *fsmpb.Quantity) bool {
			return old == nil || q.N > standbyFor(old.Product(product.Name), q.Name)
		}
		if slices.ContainsFunc(product.Standby, raised) {
			return refusals.BadInput(errors.New("standby: only the operator of the license server can set this"))
		}
	}
	return nil
}

// decideSpareSeat looks for a purchased seat that nobody has reserved or is waiting for. It returns nil if there is
// none, or if the site needs no further standby seat.
func (t *Tables) decideSpareSeat(site, pool, product string) *Decision {
	p := t.PoolDefinition(pool)
	// Without a partition grace period, an isolated node could not keep the lease alive.
	if p == nil || p.RideOut == 0 || t.expectsMoves(p) {
		return nil
	}
	existing, _ := t.standbyCounts.Get(standbyKey(pool, product, site))
	if existing >= standbyFor(p.Product(product), site) {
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

func standbyKey(pool, product, site string) string { return pool + "\x00" + product + "\x00" + site }

// expectsMoves reports whether one of a pool's contracts is about to end, so that its leases will need free seats in
// the pool's other contracts (rule U1).
func (t *Tables) expectsMoves(p *Pool) bool {
	return len(p.MoreContracts) > 0 && slices.ContainsFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool {
		return !c.Ended && c.EndsMs() < t.Now.WallMs+standbyReleaseLeadMs
	})
}

// fitsWithoutOverdraft reports whether the seats in held fit into what their contracts have left, without an overdraft.
// The seats must not be counted as in use yet.
func (t *Tables) fitsWithoutOverdraft(p *Pool, product string, held SeatCount) bool {
	for _, part := range p.ChargedTo(held.Charge, held.Count) {
		supply := t.newSource(p, t.ContractNamed(part.Name), product, held.Charge.GetCost())
		if supply.free[boughtTier] < part.N {
			return false
		}
	}
	return true
}
