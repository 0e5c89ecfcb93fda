package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A client's list of pools can have wildcards, which also cover pools that are created later: * for all pools,
// and VENDOR:* for those of one vendor (rule R1).

// AllPools is the wildcard for every pool.
const AllPools = "*"

const allOfVendor = ":" + AllPools

func isWildcard(entry string) bool { return strings.HasSuffix(entry, AllPools) }

// HasWildcard reports whether a client's list of pools has more than names.
func HasWildcard(pools []string) bool { return slices.ContainsFunc(pools, isWildcard) }

// CheckPoolEntry accepts the name of a pool, or a wildcard. A wildcard is no longer than a name, since programs
// of earlier releases read the list.
func CheckPoolEntry(field, entry string) error {
	if entry == AllPools {
		return nil
	}
	if isWildcard(entry) && len(entry) > signed.MaxName {
		return fmt.Errorf("%s: a wildcard of %d bytes is longer than %d; name the pools, or use %s", field, len(entry), signed.MaxName, AllPools)
	}
	return signed.CheckName(field, strings.TrimSuffix(entry, allOfVendor))
}

// lists reports whether a client's list of pools covers the pool with a name. A wildcard for all pools also
// covers one that doesn't exist, so that the caller learns of the typing error.
func (t *tables) lists(pools []string, name string) bool {
	if slices.Contains(pools, name) || slices.Contains(pools, AllPools) {
		return true
	}
	p, exists := t.pools.get(name)
	return exists && t.covers(pools, p.Pool)
}

func (t *tables) covers(pools []string, p *fsmpb.Pool) bool {
	return slices.ContainsFunc(pools, func(entry string) bool {
		vendor, some := strings.CutSuffix(entry, allOfVendor)
		if !some {
			return entry == AllPools || entry == p.GetName()
		}
		if x, known := t.vendorNamed(vendor); known {
			vendor = x.id
		}
		return VendorOf(p.GetContract()) == vendor
	})
}

// Opens reports whether a client's scope covers a pool. With a customer, it covers only that customer's (rule M4).
func (t *tables) Opens(x Scope, name string) bool {
	if x.Customer != "" {
		if p, ok := t.pools.get(name); !ok || t.CustomerOf(p.Contract) != x.Customer {
			return false
		}
	}
	return t.lists(x.Pools, name)
}

// PoolsListed returns the names of the first MaxTokenPools pools that a client's list covers.
func (v *View) PoolsListed(pools []string) []string {
	if !HasWildcard(pools) {
		return pools
	}
	return upTo(MaxTokenPools, func(yield func(string) bool) {
		v.ascendPools("", func(p *Pool) bool { return !v.covers(pools, p.Pool) || yield(p.Name) })
	})
}

// HasClient reports whether a client's token that has not expired may use a pool, which need not exist yet.
func (v *View) HasClient(p *fsmpb.Pool) bool {
	customer := v.CustomerOf(p.GetContract())
	return firstOf(rowsWhere(v.tokens, func(x *Token) bool {
		return cmp.Or(x.Scope.Customer, customer) == customer && !x.Expired(v.clock.WallMs) && v.covers(x.Scope.Pools, p)
	})) != nil
}

// knownPools returns the list that a token stores, and refuses pools and vendors that don't exist. The first
// vendor can be renamed, and another can then take its name, so the list has the name that it always keeps.
func (t *tables) knownPools(pools []string) ([]string, *fsmpb.Refusal) {
	pools = slices.Clone(pools)
	for i, entry := range pools {
		if vendor, some := strings.CutSuffix(entry, allOfVendor); some && vendor != OwnVendor {
			x, refusal := t.presentVendor(vendor)
			if refusal != nil {
				return nil, refusal
			}
			if x.id == "" {
				pools[i] = FirstVendor + allOfVendor
			}
		} else if _, ok := t.pools.get(entry); !ok && !isWildcard(entry) {
			return nil, refuse(PoolNotFound, "pool", entry)
		}
	}
	slices.Sort(pools)
	return slices.Compact(pools), nil
}

// ShownPools returns a token's list of pools with the first vendor's present name, if that fits into a wildcard.
func (v *View) ShownPools(pools []string) []string {
	shown := v.VendorName("") + allOfVendor
	if i := slices.Index(pools, FirstVendor+allOfVendor); i >= 0 && len(shown) <= signed.MaxName {
		return slices.Sorted(slices.Values(slices.Concat(pools[:i], []string{shown}, pools[i+1:])))
	}
	return pools
}
