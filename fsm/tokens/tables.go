package tokens

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Tables holds API tokens. Its methods answer queries.
type Tables struct {
	*contracts.Tables

	TokenTable        store.Table[uint64, *Token]
	RevokedTokenTable store.Table[uint64, *Token]
	// SignOutTable holds the sessions of the console that were signed out, by SignOutKey.
	SignOutTable store.Table[string, *SignOut]

	// The remaining fields are derived from the tables above.

	// signOutsDue holds the keys of SignOutTable in the order in which the sessions expire.
	signOutsDue store.Index[base.Deadline]
	// tokensOf and revokedOf list each customer's rows in TokenTable and in RevokedTokenTable.
	tokensOf, revokedOf store.Index[store.OwnedID]
	// clusterTokens lists the rows in TokenTable that have no customer, under the owner "".
	clusterTokens store.Index[store.OwnedID]
	// notableTokens holds the ids of the tokens that NotableTokens returns.
	notableTokens store.Ordered[uint64, struct{}]
	// ListedPools finds, by a pool's name, the tokens whose scope lists that pool. It omits the tokens of customers.
	ListedPools store.Index[store.OwnedID]
	// operators holds the ids of the operator tokens that never expire.
	operators store.Ordered[uint64, struct{}]
	// PersonTokens maps a person's sign-in name, in lower case, to the id of the token that holds their role.
	PersonTokens store.Ordered[string, uint64]
	// keysByHash maps a Hash to the id for the tokens whose text lacks it: those with an Origin, and renumbered ones.
	keysByHash store.Ordered[string, uint64]
	// revokedByHash lists the customers' rows in RevokedTokenTable by their Hash.
	revokedByHash store.Index[store.OwnedID]
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("tokenTable", 60, &s.TokenTable, s.loadToken)
	v.Table("revokedTokenTable", 101, &s.RevokedTokenTable, s.loadRevokedToken)
	v.Table("signOutTable", 67, &s.SignOutTable, store.Unchecked(s.SetSignOut))
	v.Index("signOutsDue", &s.signOutsDue, base.Deadline.Less)
	v.Index("tokensOf", &s.tokensOf, store.OwnedID.Less)
	v.Index("revokedOf", &s.revokedOf, store.OwnedID.Less)
	v.Index("clusterTokens", &s.clusterTokens, store.OwnedID.Less)
	v.Index("listedPools", &s.ListedPools, store.OwnedID.Less)
	v.Map("notableTokens", &s.notableTokens)
	v.Map("operators", &s.operators)
	v.Map("personTokens", &s.PersonTokens)
	v.Map("keysByHash", &s.keysByHash)
	v.Index("revokedByHash", &s.revokedByHash, store.OwnedID.Less)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current // the command that is being applied
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}

// TokenTables returns the part of larger tables that this package has.
func (t *Tables) TokenTables() *Tables { return t }
