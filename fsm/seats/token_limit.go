package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// An API token can be limited to a number of leases and tickets, and to a list of pools. Each entry of that list is a
// pool's name, the wildcard "*" for all pools, or a wildcard such as "acme:*" for all pools of one vendor.
//
// The first vendor is the one with whose keys the cluster was created. Its id is empty.

// ClearAPITokens removes the API token ids from all leases and tickets. After restoring another
// cluster's backup, those ids would name the wrong tokens.
func (s *State) ClearAPITokens() {
	for _, l := range s.LeaseTable.Rows.Values() {
		if l.apiToken != 0 {
			next := store.Edit(l)
			next.apiToken = 0
			s.LeaseTable.Set(&s.Checksum, l.ID, next)
			store.UpdateCount(s.TokenLeases, store.Remove, l.apiToken, 1)
		}
	}
	for _, ticket := range s.TicketTable.Rows.Values() {
		if ticket.apiToken != 0 {
			next := store.Edit(ticket)
			next.apiToken = 0
			s.TicketTable.Set(&s.Checksum, ticket.ID, next)
			store.UpdateCount(s.tokenTickets, store.Remove, ticket.apiToken, 1)
		}
	}
}

// HeldBy returns the number of leases and tickets that an API token holds. Tokens without limits are not counted.
func (t *Tables) HeldBy(token uint64) (leases, tickets uint64) {
	leases, _ = t.TokenLeases.Get(token)
	tickets, _ = t.tokenTickets.Get(token)
	return leases, tickets
}

// coversName reports whether a client token's list of pools covers the pool with a name. A wildcard for all pools
// also covers a pool that doesn't exist, so that the caller learns of the typing error.
func (t *Tables) coversName(pools []string, name string) bool {
	if slices.Contains(pools, name) || slices.Contains(pools, roles.AllPools) {
		return true
	}
	p, exists := t.PoolTable.Get(name)
	return exists && t.coversPool(pools, p.Pool)
}

// coversPool reports whether a client token's list of pools has a pool's name, or a wildcard that matches it.
func (t *Tables) coversPool(pools []string, p *fsmpb.Pool) bool {
	return slices.ContainsFunc(pools, func(entry string) bool {
		vendor, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
		if !isVendorWildcard {
			return entry == roles.AllPools || entry == p.GetName()
		}
		if found, known := t.FindVendor(vendor); known {
			vendor = found.ID
		}
		return contracts.VendorOf(p.GetContract()) == vendor
	})
}

// ScopeCoversPool reports whether a client token's scope covers a pool. A scope with a customer covers only that
// customer's pools (rule M4).
func (t *Tables) ScopeCoversPool(scope roles.Scope, name string) bool {
	if scope.Customer != "" {
		if p, ok := t.PoolTable.Get(name); !ok || t.CustomerOf(p.Contract) != scope.Customer {
			return false
		}
	}
	return t.coversName(scope.Pools, name)
}

// PoolsListed returns the names of the first MaxTokenPools pools that a client's list covers.
func (t *Tables) PoolsListed(pools []string) []string {
	if !roles.HasWildcard(pools) {
		return pools
	}
	return lists.UpTo(roles.MaxTokenPools, func(yield func(string) bool) {
		t.ascendPools("", func(p *Pool) bool {
			if !t.coversPool(pools, p.Pool) {
				return true // skip the pool, and continue
			}
			return yield(p.Name)
		})
	})
}

// HasClient reports whether a client's token that has not expired may use a pool, which need not exist yet.
func (t *Tables) HasClient(p *fsmpb.Pool) bool {
	customer := t.CustomerOf(p.GetContract())
	mayUse := func(token *tokens.Token) bool {
		customerFits := token.Scope.Customer == "" || token.Scope.Customer == customer
		return customerFits && !token.Expired(t.Now.WallMs) && t.coversPool(token.Scope.Pools, p)
	}
	return lists.First(store.RowsWhere(t.TokenTable, mayUse)) != nil
}

// ResolveTokenPools returns the list of pools that a token stores, and refuses pools and vendors that don't exist.
// The first vendor can be renamed, and another vendor can then take its name, so the list refers to it as
// contracts.FirstVendor.
func (t *Tables) ResolveTokenPools(pools []string) ([]string, *fsmpb.Refusal) {
	pools = slices.Clone(pools)
	for i, entry := range pools {
		vendor, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
		switch {
		case isVendorWildcard && vendor != contracts.OwnVendor: // OwnVendor is the company itself, and needs no check
			active, refusal := t.ActiveVendor(vendor)
			if refusal != nil {
				return nil, refusal
			}
			if isFirstVendor := active.ID == ""; isFirstVendor {
				pools[i] = contracts.FirstVendor + roles.AllOfVendor
			}
		case !roles.IsWildcard(entry):
			if _, exists := t.PoolTable.Get(entry); !exists {
				return nil, refusals.New(refusals.PoolNotFound, "pool", entry)
			}
		}
	}
	slices.Sort(pools)
	return slices.Compact(pools), nil
}

// ShownPools returns a token's list of pools for display. It replaces "first:*" with a wildcard that has the first
// vendor's present name, unless that would be longer than a name may be.
func (t *Tables) ShownPools(pools []string) []string {
	const firstVendorID = ""
	shown := t.VendorName(firstVendorID) + roles.AllOfVendor
	i := slices.Index(pools, contracts.FirstVendor+roles.AllOfVendor)
	if i < 0 || len(shown) > signed.MaxName {
		return pools
	}
	pools = slices.Clone(pools)
	pools[i] = shown
	slices.Sort(pools)
	return pools
}
