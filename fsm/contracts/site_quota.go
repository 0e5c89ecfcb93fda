package contracts

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// maxShares is the maximum number of sites with a quota of one contract.
const maxShares = 1000

// SiteQuota is a site's quota of a contract, stored as a "share". It limits the named users that the site's instances
// may have in each area, and the seats that its pools may have of each product (rule P8). The limit is 0 for areas and
// products that it does not list. It is immutable.
type SiteQuota struct {
	Contract, Site  string
	Areas, Products base.Quantities
	store.Hashed
}

// Message implements store.Row.
func (x *SiteQuota) Message(*store.Encoder) store.Message { return x.Proto() }

// Proto converts the quota to its record.
func (x *SiteQuota) Proto() *fsmpb.ShareRecord {
	return &fsmpb.ShareRecord{
		Contract: x.Contract,
		Site:     x.Site,
		Areas:    x.Areas.Proto(),
		Products: x.Products.Proto(),
	}
}

// SiteQuotaFromProto converts the quota record of an outcome or snapshot.
func SiteQuotaFromProto(r *fsmpb.ShareRecord) *SiteQuota {
	return &SiteQuota{
		Contract: r.GetContract(),
		Site:     r.GetSite(),
		Areas:    base.QuantitiesFromProto(r.GetAreas()),
		Products: base.QuantitiesFromProto(r.GetProducts()),
	}
}

// Revision returns a hash of the quota, by which a caller can detect a concurrent change. A nil quota has
// store.AbsentRevision.
func (x *SiteQuota) Revision() uint64 {
	if x == nil {
		return store.AbsentRevision
	}
	return store.RevisionOf(x.Proto())
}

// SiteQuotas returns the quotas of all contracts, sorted by contract and site.
func (t *Tables) SiteQuotas() []*SiteQuota { return t.SiteQuotaTable.Values() }

// SiteQuotasOfContract returns the sites' quotas of a contract, sorted by site.
func (t *Tables) SiteQuotasOfContract(contract string) []*SiteQuota {
	return slices.Collect(store.RowsWithPrefix(t.SiteQuotaTable, store.NameKey(contract, "")))
}

// HasSiteQuota reports whether a site has a quota of a contract.
func (t *Tables) HasSiteQuota(contract, site string) bool {
	if t.SiteQuotaTable.Len() == 0 {
		return false // this saves building the key
	}
	_, exists := t.SiteQuotaTable.Get(store.NameKey(contract, site))
	return exists
}

// CheckSiteQuota checks that a site's quota names only areas and products of contract c, and that c would not have more
// than maxShares quotas.
func (t *Tables) CheckSiteQuota(c *Contract, quota *SiteQuota) error {
	for _, area := range quota.Areas {
		if !c.Users.Has(area.Name) {
			return fmt.Errorf("areas: contract %s has no area %s", quota.Contract, area.Name)
		}
	}
	for _, product := range quota.Products {
		if _, granted := c.ProductLine(product.Name); !granted {
			return fmt.Errorf("products: contract %s has no product %s", quota.Contract, product.Name)
		}
	}
	if !t.HasSiteQuota(quota.Contract, quota.Site) && len(t.SiteQuotasOfContract(quota.Contract)) >= maxShares {
		return fmt.Errorf("site: this contract has reached its limit of %d sites with a quota", maxShares)
	}
	return nil
}

// ExceededRefusal refuses an increase that would take the site above its quota. Pass x.Areas as limits to check named
// users, or x.Products to check seats. used is what the site has before the increase.
func (x *SiteQuota) ExceededRefusal(limits, used, increase base.Quantities) *fsmpb.Refusal {
	for _, added := range increase {
		requested := used.Get(added.Name) + added.N
		if limit := limits.Get(added.Name); requested > limit {
			return refusals.New(refusals.ShareExceeded, "contract", x.Contract, "site", x.Site, "line", added.Name,
				"asked", requested, "max", limit)
		}
	}
	return nil
}

func (s *State) loadSiteQuota(r *fsmpb.ShareRecord) error {
	s.SetRow(&s.SiteQuotaTable, store.NameKey(r.Contract, r.Site), SiteQuotaFromProto(r))
	return nil
}
