package tokens

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Tables holds API tokens, on top of the tables of package contracts. Its methods answer queries.
type Tables struct {
	contracts.Tables

	TokenTable        store.Table[uint64, *Token]
	RevokedTokenTable store.Table[uint64, *Token]

	// The remaining fields are derived from the tables above. An OwnedID pairs a name, such as a customer's, with the
	// id of a row.

	// tokensOf and revokedOf list each customer's rows in TokenTable and in RevokedTokenTable.
	tokensOf, revokedOf store.Index[store.OwnedID]
	// ListedPools finds, by a pool's name, the tokens whose scope lists that pool. It omits the tokens of customers.
	ListedPools store.Index[store.OwnedID]
	// operators holds the ids of the operator tokens that never expire.
	operators store.Ordered[uint64, struct{}]
	// PersonTokens maps a person's sign-in name, in lower case, to the id of the token that holds their role.
	PersonTokens store.Ordered[string, uint64]
}

// Each visits all tables and indexes, beginning with the embedded ones, so that the caller can create, copy or check
// them.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("tokenTable", &t.TokenTable))
	visit(store.PrimaryTable("revokedTokenTable", &t.RevokedTokenTable))
	visit(store.DerivedIndex("tokensOf", &t.tokensOf, store.OwnedID.Less))
	visit(store.DerivedIndex("revokedOf", &t.revokedOf, store.OwnedID.Less))
	visit(store.DerivedIndex("listedPools", &t.ListedPools, store.OwnedID.Less))
	visit(store.DerivedMap("operators", &t.operators))
	visit(store.DerivedMap("personTokens", &t.PersonTokens))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current // the command that is being applied
}

// TokenState returns the State through which the current command changes t.
func (t *Tables) TokenState(current *base.Current) *State { return &State{t, current} }

// contracts returns the State through which the same command changes the tables of package contracts.
func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }
