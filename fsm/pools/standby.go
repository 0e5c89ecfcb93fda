package pools

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// MaxStandby limits the standby seats of the whole cluster.
const MaxStandby = 1000

// WantsStandby reports whether any pool is configured to have standby seats.
func (t *Tables) WantsStandby() bool { return t.standbyPools.Keys.Len() > 0 }

func hasStandby(x *fsmpb.PoolProduct) bool { return len(x.GetStandby()) > 0 }

// StandbyFor returns how many standby seats of a product a site should have. x may be nil.
func StandbyFor(x *fsmpb.PoolProduct, site string) uint64 {
	return base.QuantitiesFromProto(x.GetStandby()).Get(site)
}

func normaliseStandby(field string, product *fsmpb.PoolProduct) error {
	product.Standby = slices.DeleteFunc(product.Standby, func(site *fsmpb.Quantity) bool { return site.GetN() == 0 })
	slices.SortFunc(product.Standby, func(a, b *fsmpb.Quantity) int { return strings.Compare(a.Name, b.Name) })
	err := plain.CheckRange(field+": number of sites", uint64(len(product.Standby)), 0, signed.MaxAreas)
	for i, site := range product.Standby {
		err = cmp.Or(err,
			signed.CheckName(field, site.Name),
			plain.CheckRange(field+"."+site.Name, site.N, 0, MaxStandby),
			plain.ErrorIf(i > 0 && product.Standby[i-1].Name == site.Name, "%s: %s appears twice", field, site.Name))
	}
	return err
}

// StandbyRefusal keeps a hosted customer from raising a number of standby seats, because all share MaxStandby.
func (s *State) StandbyRefusal(old, next *Pool) *fsmpb.Refusal {
	if s.Command.GetCustomer() == "" {
		return nil
	}
	for _, product := range next.Products {
		raised := func(q *fsmpb.Quantity) bool {
			return old == nil || q.N > StandbyFor(old.Product(product.Name), q.Name)
		}
		if slices.ContainsFunc(product.Standby, raised) {
			return refusals.BadInputf("standby: only the operator of the license server can set this")
		}
	}
	return nil
}
