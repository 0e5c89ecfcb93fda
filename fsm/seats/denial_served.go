package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// licet lists the people who were recently denied a seat (rule K16). This file updates a person's entries when they get
// a seat after all, or join a queue. A hosted customer is one of several companies that a vendor serves from this
// cluster.

// markDenialsServed records in the list of denials that a person has got a seat.
func (s *State) markDenialsServed(p *Pool, product, user string, atMs int64) {
	for _, d := range s.unservedDenials(p, product, user) {
		if servedAfterDenial := atMs >= d.LastMs; servedAfterDenial {
			d.ServedMs = atMs
			s.SetDenial(d)
		}
	}
}

// markDenialsQueued records in the list of denials that a person has joined a queue.
func (s *State) markDenialsQueued(p *Pool, product, user string) {
	for _, d := range s.unservedDenials(p, product, user) {
		d.Queued = true
		s.uncountFromShortage(d)
		s.SetDenial(d)
	}
}

// unservedDenials returns copies of a user's entries for a product that are not yet marked as served. The entries may
// be from any pool of the same company as p.
func (t *Tables) unservedDenials(p *Pool, product, user string) (list []*fsmpb.DenialRecord) {
	if t.DenialTable.Len() == 0 {
		return nil
	}
	// Depending on its pool, an entry has the user's name with or without the login domain.
	spellings := slices.Compact([]string{user, t.personIn(p, user)})
	for _, name := range spellings {
		for d := range store.RowsWithPrefix(t.DenialTable, denialPrefix(product, name)) {
			if d.ServedMs == 0 && !t.isOfOtherCompany(d, p) {
				list = append(list, store.Clone(d.DenialRecord))
			}
		}
	}
	return list
}

// isOfOtherCompany reports whether an entry and a pool belong to different companies, whose users may have the
// same name. Each hosted customer is a separate company, and all other customers together count as one.
func (t *Tables) isOfOtherCompany(d *Denial, p *Pool) bool {
	customer := t.CustomerOf(p.Contract)
	switch {
	case d.Customer == customer:
		return false
	case t.IsHosted(d.Customer):
		return true
	case d.Pool == "":
		return false // the request found no pool, so it may have come from any company
	}
	return t.IsHosted(customer)
}
