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

// An API token can be limited to a number of leases and tickets (places in a queue). To enforce that, each lease and
// ticket records the token that created it.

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

// HeldByToken returns the number of leases and tickets that an API token holds. licet counts them only for tokens with
// limits.
func (t *Tables) HeldByToken(token uint64) (leases, tickets uint64) {
	leases, _ = t.TokenLeases.Get(token)
	tickets, _ = t.tokenTickets.Get(token)
	return leases, tickets
}

// An API token can be limited to a list of pools. Each entry of that list is a pool's name, the wildcard "*" for all
// pools, or a wildcard such as "acme:*" for all pools of one vendor.
//
// The first vendor is the one with whose keys the cluster was created. Its id is empty.

// ScopeCoversPool reports whether a client token's scope covers a pool. A scope with a customer covers only that
// customer's pools (rule M4).
func (t *Tables) ScopeCoversPool(scope roles.Scope, name string) bool {
	if scope.Customer != "" {
		if p, ok := t.PoolTable.Get(name); !ok || t.CustomerOf(p.Contract) != scope.Customer {
			return false
		}
	}
	return t.coversPoolName(scope.Pools, name)
}

// coversPool reports whether a client token's list of pools has a pool's name, or a wildcard that matches it.
func (t *Tables) coversPool(pools []string, p *fsmpb.Pool) bool {
	return slices.ContainsFunc(pools, func(entry string) bool {
		vendor, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
		if !isVendorWildcard {
			return entry == roles.AllPools || entry == p.GetName()
		}
		vendorID := vendor // a vendor's name is also its id, except for the first vendor
		if found, known := t.FindVendor(vendor); known {
			vendorID = found.ID
		}
		return contracts.VendorOf(p.GetContract()) == vendorID
	})
}

// coversPoolName is like coversPool, but takes the name of a pool that need not exist. The wildcard "*" covers even a
// misspelt name, so that the caller is told that the pool doesn't exist, rather than that access is denied.
func (t *Tables) coversPoolName(pools []string, name string) bool {
	if slices.Contains(pools, name) || slices.Contains(pools, roles.AllPools) {
		return true
	}
	p, exists := t.PoolTable.Get(name)
	return exists && t.coversPool(pools, p.Pool)
}

// ExpandTokenPools expands the wildcards in a token's list of pools. It returns at most MaxTokenPools names.
func (t *Tables) ExpandTokenPools(pools []string) []string {
	if !roles.HasWildcard(pools) {
		return pools
	}
	coveredNames := func(yield func(string) bool) {
		t.ascendPools("", func(p *Pool) bool {
			if !t.coversPool(pools, p.Pool) {
				return true // skip the pool, and continue
			}
			return yield(p.Name)
		})
	}
	return lists.UpTo(roles.MaxTokenPools, coveredNames)
}

// HasClientToken reports whether any unexpired client token may use a pool. The pool need not exist yet.
func (t *Tables) HasClientToken(p *fsmpb.Pool) bool {
	customer := t.CustomerOf(p.GetContract())
	mayUse := func(token *tokens.Token) bool {
		customerFits := token.Scope.Customer == "" || token.Scope.Customer == customer
		return customerFits && !token.Expired(t.Now.WallMs) && t.coversPool(token.Scope.Pools, p)
	}
	return lists.First(store.RowsWhere(t.TokenTable, mayUse)) != nil
}

// ResolveTokenPools returns the list of pools that a token stores, and refuses pools and vendors that don't exist.
func (t *Tables) ResolveTokenPools(pools []string) ([]string, *fsmpb.Refusal) {
	pools = slices.Clone(pools)
	for i, entry := range pools {
		resolved, refusal := t.resolveTokenPoolEntry(entry)
		if refusal != nil {
			return nil, refusal
		}
		pools[i] = resolved
	}
	slices.Sort(pools)
	return slices.Compact(pools), nil
}

// resolveTokenPoolEntry checks one entry of a token's list of pools, and returns the form in which it is stored.
func (t *Tables) resolveTokenPoolEntry(entry string) (string, *fsmpb.Refusal) {
	if !roles.IsWildcard(entry) {
		if _, exists := t.PoolTable.Get(entry); !exists {
			return "", refusals.New(refusals.PoolNotFound, "pool", entry)
		}
		return entry, nil
	}
	name, isVendorWildcard := strings.CutSuffix(entry, roles.AllOfVendor)
	if !isVendorWildcard || name == contracts.OwnVendor {
		return entry, nil // the wildcards for all pools and for the company's shared resources are always valid
	}
	vendor, refusal := t.ActiveVendor(name)
	if refusal != nil {
		return "", refusal
	}
	if isFirstVendor := vendor.ID == ""; isFirstVendor {
		// The first vendor can be renamed, and another vendor can then take its name. So store "first:*" instead.
		return contracts.FirstVendor + roles.AllOfVendor, nil
	}
	return entry, nil
}

// TokenPoolsForDisplay returns a token's list of pools for display. It replaces "first:*" with a wildcard that has the
// first vendor's present name, unless that would be longer than a name may be.
func (t *Tables) TokenPoolsForDisplay(pools []string) []string {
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
