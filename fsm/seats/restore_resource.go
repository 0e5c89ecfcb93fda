package seats

import (
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// keepResources keeps what a backup can't know about the present: which shared resources are in use, and what is out of
// service now or later (rules V12, V14). It runs before the present leases are copied.
func (r *restore) keepResources() {
	if !r.HasRule(rules.ResourcesHaveIdentities) {
		return
	}
	moved := r.followMovedResources()
	for _, old := range r.present.PoolTable().Values() {
		p := r.restoredPool(old.ID)
		if p == nil {
			r.keepAsDeleted(old)
			continue
		}

		next := store.Edit(p)
		next.Maintenance = old.Maintenance
		if len(p.Seats)+len(old.Seats) > 0 && p.Size <= pools.MaxListedSeats {
			next.Pool = r.withPresentResources(p, old)
		}
		if len(p.Maintenance)+len(old.Maintenance) > 0 || !proto.Equal(p.Pool, next.Pool) {
			r.SetPool(next)
		}
	}

	for _, x := range moved {
		p := r.PoolDefinition(x.pool)
		if resource := p.FindResource(x.name); resource != nil {
			next := store.Edit(p)
			next.Maintenance = p.WithWindowsOf(resource, x.other)
			r.SetPool(next)
		}
	}
}

// movedResource names a resource of a backup that is now in another pool.
type movedResource struct {
	pool, name string
	other      *pools.Pool
}

// followMovedResources handles the backup's resources that have since gone to another pool, as when their pool was
// renamed. They come back with their faults, and out of service if they are in use there.
func (r *restore) followMovedResources() (moved []movedResource) {
	for _, p := range r.ListingPools() {
		list, old := p.ListResources(), r.present.PoolDefinition(p.Name)
		for _, x := range AddedResources(&fsmpb.Pool{Seats: list}, old) {
			other := r.newPoolOfTwin(x)
			if other == nil {
				continue
			}
			x.OutOfService = other.Twin(x).OutOfService
			if lease, _ := r.present.HolderOfResource(other.ID, other.Twin(x).Number); lease != 0 {
				x.OutOfService = new("it was in use in pool " + other.Name +
					" at a restore; enable it only when that pool no longer has it")
			}

			next := store.Edit(r.PoolDefinition(p.Name))
			next.Pool = p.WithList(lists.Map(list, pools.CopyResource))
			if old == nil {
				next.Maintenance = other.Maintenance
			}
			r.SetPool(next)
			moved = append(moved, movedResource{p.Name, x.Name, other})
		}
	}
	return moved
}

// newPoolOfTwin returns a present pool that has the twin of x, and lacks it in the backup, or nil.
func (r *restore) newPoolOfTwin(x *fsmpb.OwnSeat) *pools.Pool {
	for _, p := range r.present.ListingPools() {
		if before := r.backup.PoolDefinition(p.Name); p.Twin(x) != nil && (before == nil || before.Twin(x) == nil) {
			return p
		}
	}
	return nil
}

func (r *restore) withPresentResources(p, old *pools.Pool) *fsmpb.Pool {
	taken, offered := r.present.TakenResources(old)
	list, displaced := r.RestoredResources(p, old, taken.Without(offered))
	for n := range displaced.Numbers {
		if id, isTaken := r.HolderOfResource(p.ID, n); isTaken { // by a lease that only the backup has
			r.lose(r.LeaseTable().Row(id))
		}
	}

	definition := p.WithList(list)
	r.pools().SwapContract(r.ContractNamed(p.Contract), pools.BuiltInContractOf(definition))
	return definition
}

// keepAsDeleted deletes a resource pool that the backup lacks as DeletePool would, so that it lasts until its jobs have
// ended. If it just vanished, somebody could create it again, and start a second job on each resource.
func (r *restore) keepAsDeleted(old *pools.Pool) {
	_, idIsTaken := r.FindUse(old.ID)
	if !old.HasResources() || !r.present.HasLeases(old) || r.PoolDefinition(old.Name) != nil || idIsTaken {
		return
	}

	deleted := store.Edit(old)
	deleted.Deleting = true
	r.present.ReplacePool(old, deleted)
	r.present.DrainPool(deleted, new(fsmpb.Expired), math.MaxInt)
	if _, awaitsJobs := r.present.FindUse(old.ID); awaitsJobs {
		r.pools().SwapContract(nil, pools.BuiltInContractOf(deleted.Pool))
		r.pools().FreePoolName(deleted.Name)
		r.SetPool(store.Edit(deleted))
	}
}
