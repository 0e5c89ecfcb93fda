package seats

import (
	"github.com/licet/licet/fsm/store"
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
