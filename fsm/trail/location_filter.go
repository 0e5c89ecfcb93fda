package trail

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host several customers on one cluster, and each may read only their own part of the audit trail. This
// file removes the other parts from an audit row (a Write), which has a command (its body), the command's outcome, and
// the actor who sent it.
//
// The parameter owned lists what the customer owns. A Location says which pool, contract or instance a part concerns.

// FilterForCustomer returns a copy of the row with only the parts that belong to one customer, or nil if none do. The
// copy is only for reading, because it doesn't match the hash chain. If owned is nil, the result is the row itself.
func (w *Write) FilterForCustomer(owned *fsmpb.Belongings) *Write {
	if owned == nil {
		return w
	}
	record := w.Proto()
	body := new(fsmpb.Body)
	o := new(fsmpb.Outcome)
	if body.UnmarshalVT(record.Body) != nil || o.UnmarshalVT(record.Outcome) != nil {
		return nil
	}
	location := locationOf(w.Seq, body, o)
	if !location.actorLocation(w, o).belongsTo(owned) {
		record.Actor, o.ActorName = "", ""
	}
	location.dropForeignParts(owned, body, o)
	hasOwnItems := len(o.GetBulk().GetOutcomes()) > 0 || len(body.GetPutPools().GetPools()) > 0
	if !location.belongsTo(owned) && !hasOwnItems {
		// The command is not the customer's, so keep only its effects on the customer's seats and accounts.
		body = nil
		o = location.effectsOnCustomer(owned, o)
		if o == nil {
			return nil
		}
	}
	record.Body = store.AppendSized(nil, body, body.SizeVT())
	record.Outcome = store.AppendSized(nil, o, o.SizeVT())
	next, _ := WriteFromProto(record) // cannot fail: the hashes have the right lengths
	return next
}

// dropForeignParts removes the batch items and seat changes of other customers from a command and its outcome.
func (loc *Location) dropForeignParts(owned *fsmpb.Belongings, body *fsmpb.Body, o *fsmpb.Outcome) {
	if bulk := body.GetBulk(); bulk != nil {
		bulk.Items = filterParts(owned, loc, bulk.Items)
	}
	if bulk := o.GetBulk(); bulk != nil {
		bulk.Outcomes = filterParts(owned, loc, bulk.Outcomes)
	}
	if puts := body.GetPutPools(); puts != nil {
		puts.Pools = filterParts(owned, loc, puts.Pools)
		if o.Refusal != nil {
			// The facts may be about another customer's pool.
			o.Refusal.Facts = nil
		}
	}
	o.SeatChanges = filterParts(owned, loc, o.SeatChanges)
}

// effectsOnCustomer reduces an outcome to its changes of the customer's seats and accounts. It returns nil if there are
// none. The caller has already filtered o.SeatChanges.
func (loc *Location) effectsOnCustomer(owned *fsmpb.Belongings, o *fsmpb.Outcome) *fsmpb.Outcome {
	accounts := &fsmpb.Expired{
		Dormant:   filterParts(owned, loc, o.GetExpired().GetDormant()),
		Waiting:   filterParts(owned, loc, o.GetExpired().GetWaiting()),
		Activated: filterParts(owned, loc, o.GetExpired().GetActivated()),
	}
	changesAccounts := accounts.SizeVT() > 0 // an empty message has an encoded size of 0
	if !changesAccounts && len(o.SeatChanges) == 0 {
		return nil
	}
	effects := &fsmpb.Outcome{SeatChanges: o.SeatChanges}
	if changesAccounts {
		effects.Result = &fsmpb.Outcome_Expired{Expired: accounts}
	}
	return effects
}

// filterParts deletes the parts that don't belong to the customer, in place.
func filterParts[M proto.Message](owned *fsmpb.Belongings, at *Location, parts []M) []M {
	return slices.DeleteFunc(parts, func(m M) bool { return !at.partLocation(m).belongsTo(owned) })
}
