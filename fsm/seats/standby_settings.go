package seats

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// Standby seats are leases that a node checks out in advance, to grant them while a network partition isolates its site
// (rule S8). This file reads and validates how many of them a pool's definition asks for at each site.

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
