package fsm

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// State is the state machine. It is not safe for concurrent use; readers use a View.
type State struct {
	tables
	// Current describes the command that is being applied.
	base.Current
	// seatState applies the commands of package seats, and points to the two fields above. The other packages' States
	// are built for each call, but seatState is kept because it collects data during a command.
	seatState seats.State
	// unreadableBackupErr is set by a command that this build can't apply but a newer build may.
	unreadableBackupErr error
}

// New returns the empty state that every log starts from.
func New() *State {
	s := new(State)
	s.Init(s.Each) // creates each table
	s.linkSeats()
	return s
}

// linkSeats points seatState to the tables and the current command of s.
func (s *State) linkSeats() { s.seatState = seats.State{Tables: &s.Tables, Current: &s.Current} }

// These methods return the parts of the state machine that apply the commands of each package.

func (s *State) base() *base.State { return s.BaseState(&s.Current) }

func (s *State) trail() *trail.State { return s.TrailState(&s.Current) }

func (s *State) contracts() *contracts.State { return s.ContractState(&s.Current) }

func (s *State) tokens() *tokens.State { return s.TokenState(&s.Current) }

func (s *State) notices() *notices.State { return s.NoticeState(&s.Current) }

func (s *State) accounts() *accounts.State { return s.AccountState(&s.Current) }

func (s *State) seats() *seats.State { return &s.seatState }

// View returns an immutable view of the current state, in constant time.
func (s *State) View() *View {
	v := &View{tables: s.tables}
	v.Detach(v.Each) // makes each table independent of later changes to s
	return v
}

// OfferWaitsMs returns the waiting times of the tickets that got an offer in the last log entry, in wall clock
// milliseconds. It is meant for metrics. The result is valid until the next entry and is not part of snapshots.
func (s *State) OfferWaitsMs() []int64 {
	if len(s.seatState.OfferWaits) == 0 {
		return nil
	}
	return s.seatState.OfferWaits
}
