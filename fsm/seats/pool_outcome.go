package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file fills in PoolChanged, the result of a command that changes a pool.

func (s *State) poolResult(p *Pool, changed *fsmpb.PoolChanged) fsmpb.Result {
	changed.Pool = p.Proto()
	changed.Use = s.poolUseProto(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
}

func (t *Tables) poolUseProto(p *Pool) *fsmpb.PoolUse {
	total := t.UseOf(p)
	out := &fsmpb.PoolUse{Used: total.InUse(), Offered: total.Offered, Waiting: total.Waiting}
	for _, product := range p.Products {
		counts := total.ofProduct(product.Name)
		out.Products = append(out.Products, &fsmpb.ProductUse{
			Name: product.Name, Used: counts.InUse(),
			Offered: counts.Offered, Borrowed: counts.borrowed, Waiting: counts.Waiting,
		})
	}
	return out
}

// FindExcludedHolders lists the users who hold seats but could not check them out again. They keep those
// seats until they check them in. It scans all leases of the pool, so only dry runs use it.
func (s *State) FindExcludedHolders(p *Pool, changed *fsmpb.PoolChanged) {
	previousUser := ""
	for _, l := range s.leasesByUser(p) {
		product := p.Product(l.Product)
		holder := s.HolderOf(p, l)
		// Skip checkouts at a monitored license server, and seats that are kept for a network partition.
		if l.IsExternal() || l.Standby() != nil {
			continue
		}
		stillAllowed := product != nil &&
			holder.ExcludedBy(p.Restriction) == "" && holder.ExcludedBy(product.Restriction) == ""
		if stillAllowed {
			continue
		}
		countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		if l.User == previousUser {
			continue
		}
		previousUser = l.User
		changed.UsersTotal++
		if changed.UsersTotal <= base.NamedAtOnce {
			changed.Users = append(changed.Users, l.User)
		}
	}
}

// countAndListID counts an id, and also lists it until the list has base.NamedAtOnce entries.
func countAndListID(list *[]uint64, total *uint64, id uint64) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}
