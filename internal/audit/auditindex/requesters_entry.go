package auditindex

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/fold"
)

// Requester is a user who requested seats from a pool. User is spelt as in the request, and Pool is empty if no pool
// matched the request.
type Requester struct{ User, Host, Pool string }

// VisitRequesters visits the people whose seats or requests appear in an audit entry and its outcome. The outcome
// of a bulk command has one item for each of its commands, and any other outcome is a single item.
func VisitRequesters(entry *trail.Write, outcome *fsmpb.Outcome, visit func(Requester)) {
	var bodies []*fsmpb.Body // decoded only when they are needed
	for i, item := range fold.OutcomeItems(outcome) {
		for _, change := range item.GetSeatChanges() {
			holder := seats.NamesOf(change, item)
			visit(Requester{holder.GetUser(), holder.GetClient(), holder.GetPool()})
		}
		kind := entry.KindName()
		mayRequestSeats := kind == "checkout" || kind == "bulk"
		if len(item.GetSeatChanges()) > 0 || !mayRequestSeats {
			continue
		}
		// The outcome lists no changed seats if the checkout was denied, or if an old version wrote the entry. The
		// names are then only in the command.
		if bodies == nil {
			bodies = decodeCommands(entry)
		}
		var body *fsmpb.Body
		if i < len(bodies) {
			body = bodies[i]
		}
		if request := seats.AskOf(body, item); request != nil {
			visit(Requester{request.User, request.Client, request.Pool})
		}
	}
}

// decodeCommands returns the command of an entry, or the items of a bulk command. If the entry has no readable
// command, the result is one empty or incomplete body.
func decodeCommands(entry *trail.Write) []*fsmpb.Body {
	body := new(fsmpb.Body)
	if body.UnmarshalVT(entry.Body()) != nil || body.GetBulk() == nil {
		return []*fsmpb.Body{body}
	}
	return body.GetBulk().Items
}
