package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// withAllResources returns a copy of a command with a complete list of seats. It takes what the command leaves out from
// the stored pool. A pool file or an older client therefore neither renumbers seats nor puts a broken one back into
// service (rules V6, V7).
func (t *Tables) withAllResources(cmd *fsmpb.PutPool) (*fsmpb.PutPool, *fsmpb.Refusal) {
	old, exists := t.PoolTable().Get(cmd.Pool.Name)
	if !exists || cmd.Create || cmd.Expected != 0 && cmd.Expected != old.Revision {
		old = &pools.Pool{Pool: new(fsmpb.Pool)} // either the pool is new, or putPool is going to refuse the command
	}
	given := cmd.Pool
	cmd = store.ShallowCopy(cmd)
	cmd.Pool = store.ShallowCopy(cmd.Pool)
	next := &pools.Pool{Pool: cmd.Pool}
	if len(next.Seats) == 0 {
		next.Seats = old.Seats
	}
	if len(next.Seats) == 0 {
		return cmd, nil // the stored pool has no list either
	}
	if err := t.NormaliseResources(next.Pool, old); err != nil {
		return nil, refusals.BadInput(err)
	}
	// A named seat that is in use must keep its name and number. Its job knows the seat by name, but the lease holds
	// the number, so a second job could get the same resource under a new number.
	for _, oldSeat := range old.Seats {
		if oldSeat.Name == "" || next.ResourceNumbered(oldSeat.Number).GetName() == oldSeat.Name {
			continue
		}
		if leaseID, _ := t.HolderOfResource(old.ID, oldSeat.Number); leaseID != 0 {
			return nil, refusals.New(refusals.SeatNameInUse, "pool", old.Name, "seat", oldSeat.Name, "lease", leaseID)
		}
	}
	return cmd, t.twinRefusal(given, t.isStillInUse)
}

// twinTest says whether a new resource and its twin in another pool are the same. Equal names and values alone may be
// those of two labs (rule V12).
type twinTest func(x, twin *fsmpb.OwnSeat, other *pools.Pool) bool

// isStillInUse finds a resource that a job is still using in a deleted pool.
func (t *Tables) isStillInUse(_, twin *fsmpb.OwnSeat, other *pools.Pool) bool {
	lease, _ := t.HolderOfResource(other.ID, twin.Number)
	return other.Deleting && lease != 0
}

// returnRefusal refuses a resource that has gone to another pool, and comes back by its id, as in an undo. It may if
// the same definitions take it out of that pool.
func (t *Tables) returnRefusal(puts ...*fsmpb.PutPool) *fsmpb.Refusal {
	comesBack := func(x, twin *fsmpb.OwnSeat, other *pools.Pool) bool {
		hasName := func(y *fsmpb.OwnSeat) bool { return y.GetName() == x.Name }
		removes := func(put *fsmpb.PutPool) bool {
			list := put.Pool.Seats
			return put.Pool.Name == other.Name && len(list) > 0 && !slices.ContainsFunc(list, hasName)
		}
		isSame := x.Id != 0 && (len(x.Values) > 0 || pools.HaveOneID(x, twin))
		return isSame && !other.Deleting && !slices.ContainsFunc(puts, removes)
	}
	for _, put := range puts {
		if refusal := t.twinRefusal(put.Pool, comesBack); refusal != nil {
			return refusal
		}
	}
	return nil
}

// twinRefusal refuses a definition that adds a resource which another pool has.
func (t *Tables) twinRefusal(given *fsmpb.Pool, isSame twinTest) *fsmpb.Refusal {
	added := AddedResources(given, t.PoolDefinition(given.Name))
	if len(added) == 0 || !t.HasRule(rules.ResourcesHaveIdentities) {
		return nil
	}
	for _, other := range t.ListingPools() {
		for _, x := range added {
			twin := other.Twin(x)
			if twin == nil || other.Name == given.Name || !isSame(x, twin, other) {
				continue
			}
			refusal := refusals.New(refusals.SeatNameInUse, "pool", given.Name, "seat", x.Name, "other", other.Name)
			if lease, _ := t.HolderOfResource(other.ID, twin.Number); other.Deleting {
				refusals.AddFacts(refusal, "lease", lease, "deleted", uint64(1))
			}
			return refusal
		}
	}
	return nil
}

// AddedResources returns the resources of a definition whose names the stored pool lacks. That may be nil.
func AddedResources(next *fsmpb.Pool, old *pools.Pool) []*fsmpb.OwnSeat {
	isNew := func(x *fsmpb.OwnSeat) bool {
		return x.GetName() != "" && (old == nil || old.FindResource(x.Name) == nil)
	}
	return slices.Collect(lists.Where(slices.Values(next.Seats), isNew))
}

// IdentifyResources gives ids to the resources that earlier rules have stored (rule V12).
func (s *State) IdentifyResources() {
	for _, p := range s.ListingPools() {
		list := p.ListResources()
		for _, x := range list {
			if pools.IsDescribed(x) {
				x.Id = pools.ResourceID(x) // as in a backup or an audit entry from that time
			}
		}
		next := store.Edit(p)
		next.Pool = p.WithList(list)
		s.quietly(func() { s.putPool(p, next) })
	}
}

// PutAnyPool creates or changes a pool of a vendor's seats, or a resource pool.
func (s *State) PutAnyPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	switch {
	case cmd.Pool.GetFollow() && contracts.IsResourceContract(cmd.Pool.Contract):
		o.Refusal = refusals.BadInputf("follow: this pool has no vendor's contract; give it a size")
	case contracts.IsResourceContract(cmd.Pool.GetContract()) && s.HasRule(rules.VendorsAreMany):
		s.putResourcePool(o, cmd)
	case len(cmd.Pool.GetSeats()) > 0:
		o.Refusal = refusals.BadInputf("seats: only a resource pool can list its seats, and this pool has a vendor's contract")
	default:
		s.definePoolAndServe(o, cmd)
	}
}

// putResourcePool creates or changes a resource pool together with its built-in contract. A new pool is active at once,
// unless the command says otherwise.
func (s *State) putResourcePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	var monitored *pools.Pool // the stored pool, if the command changes a monitored one
	if stored, exists := s.PoolTable().Get(cmd.Pool.Name); exists && stored.Monitoring != nil && !cmd.Create {
		monitored = stored
	}
	spec, err := s.ValidPool(cmd.Pool)
	if err == nil {
		err = pools.CheckResourcePool(spec, monitored)
	}
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	cmd, o.Refusal = s.withAllResources(cmd)
	if o.Refusal != nil {
		return
	}
	// putPool checks the pool against its contract. So store the contract first, and undo that if putPool refuses.
	old, next := s.ContractNamed(spec.Contract), pools.BuiltInContractOf(spec)
	s.pools().SwapContract(old, next)
	s.definePoolAndServe(o, cmd)
	switch {
	case o.Refusal != nil:
		s.pools().SwapContract(next, old)
	case cmd.Create && !cmd.Inactive:
		o.Result, o.Refusal = s.ActivatePool(&fsmpb.ActivatePool{Pool: spec.Name, Active: true})
	case monitored != nil && s.PoolHasEnded(monitored):
		// The pool had ended before this change, and so had the leases that mirror the other server's checkouts. Mark
		// its data as out of date, or it would look as if no seats were in use there.
		s.MarkPoolStale(s.PoolByID(monitored.ID))
		o.GetPool().Pool = s.PoolByID(monitored.ID).Proto()
	}
}
