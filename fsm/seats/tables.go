package seats

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/usage"
)

// Tables holds the tables of package queue and of those below it. Its methods decide requests, and answer the queries
// that depend on such decisions.
type Tables struct {
	queue.Tables
	tokens   *tokens.Tables
	accounts *accounts.Tables
	usage    *usage.Tables

	endingPools store.Ordered[string, struct{}] // the pools that have ended but still have leases or tickets
}

// Link points t, and the tables that it embeds, to the other tables that they use.
func Link(t *Tables, tokens *tokens.Tables, accounts *accounts.Tables, usage *usage.Tables) {
	t.tokens, t.accounts, t.usage = tokens, accounts, usage
	leases.Link(t.LeaseTables(), accounts, usage)
	pools.Link(t.PoolTables(), tokens, accounts)
}

// NamedUserTables returns the tables of package accounts.
func (t *Tables) NamedUserTables() *accounts.Tables { return t.accounts }

// Declare lists the tables and indexes of this package, and of those whose rows it writes.
func (s *State) Declare(v store.Visitor) {
	s.pools().Declare(v, s.LoadPool)
	s.leases().Declare(v, s.LoadLease, s.loadHolding)
	s.queue().Declare(v, s.LoadTicket)
	v.Map("endingPools", &s.endingPools)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
	marks
	// Fork returns a copy of the whole state on which to try something out. It has no current command.
	Fork        func() *State
	FollowMarks []FollowMark   // empty between commands
	Recorder    ChangeRecorder // what the current command does to seats; not replicated
	OfferWaits  []int64        // the milliseconds waited for each offer of the log entry; not replicated
	postponed   *postponedWork // set only within PostponeQueues
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State {
	return &State{Tables: t, Current: current, marks: marks{tables: t}}
}

// trial returns a copy of the state on which to try out a part of the current command.
func (s *State) trial() *State {
	trial := s.Fork()
	current := *s.Current
	current.Writer = trial.Writer
	*trial.Current = current
	return trial
}

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}

func (s *State) groups() *groups.State { return groups.NewState(s.GroupTables(), s.Current) }

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), s.Current) }

func (s *State) usage() *usage.State { return usage.NewState(s.Tables.usage, s.Current) }

func (s *State) leases() *leases.State { return leases.NewState(s.LeaseTables(), s.Current) }

func (s *State) queue() *queue.State { return queue.NewState(s.QueueTables(), s.Current) }
