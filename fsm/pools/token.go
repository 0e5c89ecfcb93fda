package pools

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// An API token can be limited to a number of leases and tickets, each of which records the token that created it, and
// to a list of pools. Each entry of that list is a pool's name, the wildcard "*" for all pools, or a wildcard such as
// "acme:*" for all pools of one vendor. The cluster's first vendor has an empty id.

// ScopeCoversPool reports whether a client token's scope covers a pool. A scope with a customer covers only that
// customer's pools (rule M4). Otherwise "*" covers even a misspelt name, so that the caller is told that the pool
// doesn't exist, rather than that access is denied.
func (t *Tables) ScopeCoversPool(scope roles.Scope, name string) bool {
	if scope.Customer != "" {
		if p, ok := t.poolTable.Get(name); !ok || t.CustomerOf(p.Contract) != scope.Customer {
			return false
		}
	}
	if slices.Contains(scope.Pools, name) || slices.Contains(scope.Pools, roles.AllPools) {
		return true
	}
	p, exists := t.poolTable.Get(name)
	return exists && t.coversPool(scope.Pools, p.Pool)
}

func (t *Tables) coversPool(pools []string, p *fsmpb.Pool) bool {
	return slices.ContainsFunc(pools, func(entry string) bool {
		vendor, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
		if !isVendorWildcard {
			return entry == roles.AllPools || entry == p.GetName()
		}
		if found, known := t.FindVendor(vendor); known {
			vendor = found.ID // a vendor's name is also its id, except for the first vendor
		}
		return contracts.VendorOf(p.GetContract()) == vendor
	})
}

// ExpandTokenPools expands the wildcards in a token's list of pools. It returns at most MaxTokenPools names.
func (t *Tables) ExpandTokenPools(pools []string) []string {
	if !roles.HasWildcard(pools) {
		return pools
	}
	coveredNames := func(yield func(string) bool) {
		t.AscendPools("", func(p *Pool) bool { return !t.coversPool(pools, p.Pool) || yield(p.Name) })
	}
	return lists.UpTo(plain.MaxTokenPools, coveredNames)
}

// HasClientToken reports whether any unexpired client token may use a pool. The pool need not exist yet.
func (t *Tables) HasClientToken(p *fsmpb.Pool) bool {
	return slices.ContainsFunc(t.tokens.TokensOpenTo(t.CustomerOf(p.GetContract())), func(token *tokens.Token) bool {
		return !token.Expired(t.Now.WallMs) && t.coversPool(token.Scope.Pools, p)
	})
}

// ResolveTokenPools returns the list of pools that a token stores, and refuses pools and vendors that don't exist.
func (t *Tables) ResolveTokenPools(pools []string) ([]string, *fsmpb.Refusal) {
	pools = slices.Clone(pools)
	for i, entry := range pools {
		if !roles.IsWildcard(entry) && t.PoolDefinition(entry) == nil {
			return nil, refusals.New(refusals.PoolNotFound, "pool", entry)
		}
		name, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
		if !isVendorWildcard || name == contracts.OwnVendor {
			continue
		}
		vendor, refusal := t.ActiveVendor(name)
		if refusal != nil {
			return nil, refusal
		}
		if vendor.ID == "" {
			// The first vendor can be renamed, and another vendor can then take its name. So store "first:*" instead.
			pools[i] = contracts.FirstVendor + roles.AllOfVendor
		}
	}
	return lists.SortedSet(pools), nil
}

// TokenPoolsForDisplay returns a token's list of pools for display. It replaces "first:*" with a wildcard that has the
// first vendor's present name, unless that would be longer than a name may be.
func (t *Tables) TokenPoolsForDisplay(pools []string) []string {
	shown := t.VendorName("") + roles.AllOfVendor
	i := slices.Index(pools, contracts.FirstVendor+roles.AllOfVendor)
	if i < 0 || len(shown) > signed.MaxName {
		return pools
	}
	pools = slices.Clone(pools)
	pools[i] = shown
	slices.Sort(pools)
	return pools
}
