package fsm

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/store"
)

// This file puts a revision of a contract into force, and updates the pools and requests that depend on the contract.

// replaceContract puts next into force in place of old, which is nil for a new contract. next is a new revision, or the
// same revision with a new signature.
//
// Say that revision 2 raises 10 seats to 15. The vendor's document says nothing of what has happened in this cluster,
// so next first inherits that from old. Then next is stored. Only after that can the pools see the 5 new seats, and
// offer them to tickets (queued requests).
func (s *State) replaceContract(old, next *contracts.Contract) {
	next.InheritTrial(old, s.Now.WallMs) // a revision doesn't restart a running trial
	if len(next.Doc.Extra) > 0 {
		next.ApplyExtraSeats(s.Now.WallMs) // counts the temporary seats that are valid now
	}
	s.contracts().AssignCustomer(old, next)
	contracts.InheritGroup(old, next) // its named users still add up with those of the same contracts
	if old != nil {
		s.carryOverContractHistory(old, next)
		s.IndexContract(store.Remove, old) // drops old's index entries and deadlines
	}
	next.Ended = s.Now.WallMs >= next.EndsMs()
	revivesContract := old != nil && old.HasEnded(s.Now) && !next.Ended
	if revivesContract {
		// End the leases and tickets that are left in ended pools before storing next, or they would become valid again
		// (rule K2).
		for _, p := range s.ContractPools(next.Key()) {
			if s.PoolHasEnded(p) {
				s.seats().DrainFully(p, new(fsmpb.PoolChanged))
			}
		}
	}
	s.contracts().SetContract(next)
	s.seats().RematchForNewCustomer(old, next) // group names in the pools' rules refer to the customer's groups
	s.applyContractToPools(next)
	pooling.MarkRevision(s.seats(), old, next) // notes the products that the revision adds, which may need pools
	s.accounts().AnswerLicenseRequests(next)   // closes the requests for more licenses that it answers
}

// carryOverContractHistory records what must be remembered of the revision old when next replaces it.
func (s *State) carryOverContractHistory(old, next *contracts.Contract) {
	s.contracts().RememberHighestRevision(old, next) // so that an outdated document can't be loaded again
	s.rememberFormerRevision(old, next)              // so that setting the clock back can undo a renewal
	s.contracts().NoteReductions(old, next)          // to tell which seats were borrowed before a reduction
	s.seats().FreezePastOverdrafts(old, next)        // a past use of 12 seats stays 2 too many, although next has 15
	next.Backlog = old.Backlog                       // tracks lower revisions that have yet to arrive
	next.DateChanges = old.DateChanges
	// New dates make the contract's license keys outdated. That doesn't apply to a contract that shares its named
	// users with a group of contracts (UserGrant), because its keys have the group's dates.
	datesChanged := !next.Doc.Expiry.Equal(old.Doc.Expiry) || next.Doc.GraceDays != old.Doc.GraceDays
	if datesChanged && next.UserGrant == nil {
		next.DateChanges++
	}
}

// applyContractToPools applies a contract change to its pools. It marks ended pools, drops tickets that can
// never be served, and offers any new seats.
func (s *State) applyContractToPools(c *contracts.Contract) {
	for _, p := range s.ContractPools(c.Key()) {
		p = s.seats().Restock(p) // divides the pool's seats among its contracts again
		s.UpdateEndingPools(p)
		if s.HasTickets(p) {
			s.seats().DropImpossibleTickets(p, new(fsmpb.PoolChanged))
		}
	}
	// Today, the mark has the queues served at the end of the command. WakeContracts serves them at once, but only when
	// old log entries are replayed.
	s.seats().MarkContractsChanged(c.Key())
	s.seats().WakeContracts(c.Key())
}
