package trail

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host several customers on one cluster. Each may read and erase only their own people's names in the
// audit trail, so this file works out to which customer each part of an audit row belongs. For example, the Location of
// a checkout is its pool, and the checkout belongs to the customer whose fsmpb.Belongings list that pool.

// Location has the clues to the customer who owns a message, and so the names in it (rule R4). The message can be a
// whole command or a part of one. All nodes and all builds must find the same location for the same row (rule D1).
type Location struct {
	// Row is the audit row, or 0 for a name in the state's tables.
	Row uint64
	// The first of Customer, Contract, Serial and Pools that is set identifies the customer. Serial is the serial
	// number of an instance.
	Customer, Contract string
	Serial             uint64
	Pools              []string
	// The id of a lease or of a delivery (an outgoing notification) is the last resort, if no field above is set.
	Lease, delivery uint64
	// requiredActor is set by callers who ask about the name of a command's sender. The vendor's employee Ann may
	// change Acme's pool, and must stay in that row when Acme erases its own Ann. So the location then belongs to Acme
	// only if Acme's Belongings also list this actor.
	requiredActor string
	// erasedUser is the placeholder that stands beside a hostField.
	erasedUser string
	// matchesAnyCustomer is set by callers who can't tell the owner, for example because a pool has changed hands, and
	// must not miss a name. Only requiredActor is then checked.
	matchesAnyCustomer bool
	// items holds a location for each part of a batch: the commands and outcomes of a Bulk, or the pools of a PutPools.
	items map[proto.Message]Location
}

// IdentifiesOwner reports whether the location has a clue that ends the search: a customer, a contract, an instance or
// a pool. With only the id of a lease or delivery, the search goes on for a better one.
func (loc *Location) IdentifiesOwner() bool {
	return loc.Customer != "" || loc.Contract != "" || loc.Serial != 0 || len(loc.Pools) > 0
}

// belongsTo reports whether the location belongs to the customer that owned describes.
func (loc *Location) belongsTo(owned *fsmpb.Belongings) bool {
	if loc.requiredActor != "" {
		mark := markOf(loc.requiredActor)
		if !slices.ContainsFunc(owned.Actors, func(x []byte) bool { return slices.Equal(x, mark[:]) }) {
			return false
		}
	}
	switch {
	case loc.matchesAnyCustomer:
		return true
	case loc.Customer != "":
		return loc.Customer == owned.Customer || hasPlaceholderOf(owned, loc.Customer)
	case loc.Contract != "":
		return slices.Contains(owned.Contracts, loc.Contract)
	case loc.Serial != 0:
		return slices.Contains(owned.Instances, loc.Serial)
	case len(loc.Pools) > 0:
		isForeign := func(pool string) bool { return !hadPool(owned, pool, loc.Row) }
		return !slices.ContainsFunc(loc.Pools, isForeign)
	}
	return slices.Contains(owned.Leases, loc.Lease) || slices.Contains(owned.Deliveries, loc.delivery)
}

// hasPlaceholderOf reports whether id is one of the customer's former ids, or has already replaced one.
func hasPlaceholderOf(owned *fsmpb.Belongings, id string) bool {
	return len(owned.Placeholders) > 0 &&
		(slices.Contains(owned.Placeholders, id) || slices.Contains(owned.Placeholders, CustomerPlaceholder(id)))
}

// hadPool reports whether a pool belonged to the customer at an audit row.
func hadPool(owned *fsmpb.Belongings, pool string, row uint64) bool {
	return slices.ContainsFunc(owned.Pools, func(x *fsmpb.Tenure) bool {
		return x.Pool == pool && x.From <= row && (x.Before == 0 || row < x.Before)
	})
}

// locationOf returns the location of a command and its outcome. A row may lack the body.
func locationOf(row uint64, body *fsmpb.Body, o *fsmpb.Outcome) Location {
	// ActorCustomer is set if one of a customer's own staff sent the command.
	loc := Location{Row: row, Customer: o.ActorCustomer}
	// The first message that identifies a customer wins. The outcome and its copy of the checkout request (Ask) come
	// before the body, because they have the pool that licet chose.
	loc.fillFrom(o.Ask.ProtoReflect())
	loc.fillFromOneof(o.ProtoReflect())
	loc.fillFromOneof(body.ProtoReflect())
	switch {
	case loc.IdentifiesOwner():
		// No fallback is needed.
	case len(o.SeatChanges) > 0 && (o.GetLeaseEnded() != nil || o.GetTicket() != nil):
		// The command has only the id of its lease or ticket, but the change of seats names the pool.
		loc.fillFrom(o.SeatChanges[0].ProtoReflect())
	case body.GetKind() == nil:
		// Without a body, only the facts of a refusal are left.
		loc.fillFromRefusal(o.Refusal)
	}
	loc.fillItems(body, o)
	return loc
}

// fillFrom fills in an unknown location from the fields of a message. If those don't suffice, it tries the nested
// messages, except for repeated ones.
func (loc *Location) fillFrom(m protoreflect.Message) {
	if loc.IdentifiesOwner() || !m.IsValid() {
		return
	}
	var nested []protoreflect.Message
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch {
		case !m.Has(f):
			continue
		case f.Message() == nil:
			loc.setField(string(f.Name()), m.Get(f).Interface())
		case !f.IsList():
			nested = append(nested, m.Get(f).Message())
		}
	}
	for _, x := range nested {
		loc.fillFrom(x)
	}
}

// setField copies a field of a message, or a fact of a refusal, if it helps to identify the customer.
func (loc *Location) setField(name string, value any) {
	text, _ := value.(string)
	number, _ := value.(uint64)
	switch name {
	case "customer":
		loc.Customer = text
	case "contract":
		loc.Contract = text
	case "serial", "instance":
		// "instance" can also be a name. number is then 0, and must not overwrite a serial number.
		loc.Serial = max(loc.Serial, number)
	case "pool":
		loc.Pools = []string{text}
	case "pools":
		if list, ok := value.(protoreflect.List); ok {
			for i := range list.Len() {
				loc.Pools = append(loc.Pools, list.Get(i).String())
			}
		}
	case "lease":
		loc.Lease = number
	case "delivery":
		loc.delivery = number
	}
}

// fillFromOneof is like fillFrom, for the message that is set in the oneof of a Body or Outcome.
func (loc *Location) fillFromOneof(m protoreflect.Message) {
	oneof := m.Descriptor().Oneofs().Get(0)
	if f := m.WhichOneof(oneof); f != nil {
		loc.fillFrom(m.Get(f).Message())
	}
}

// fillFromRefusal fills in the location from a refusal's facts, which are named numbers or texts. refusal may be nil.
func (loc *Location) fillFromRefusal(refusal *fsmpb.Refusal) {
	for _, fact := range refusal.GetFacts() {
		if n := fact.GetNumber(); n > 0 {
			loc.setField(fact.Name, uint64(n))
		} else {
			loc.setField(fact.Name, fact.GetText())
		}
	}
}

// fillItems sets loc.items if the command is a batch.
func (loc *Location) fillItems(body *fsmpb.Body, o *fsmpb.Outcome) {
	if bodies := body.GetBulk().GetItems(); bodies != nil || o.GetBulk() != nil {
		loc.items = itemLocations(loc.Row, bodies, o.GetBulk().GetOutcomes())
	}
	for _, put := range body.GetPutPools().GetPools() {
		if loc.items == nil {
			loc.items = map[proto.Message]Location{}
		}
		loc.items[put] = Location{Row: loc.Row, Customer: o.ActorCustomer, Contract: put.GetPool().GetContract()}
	}
}

// itemLocations pairs the bodies and outcomes of a bulk, and returns the location of each. A long bulk has no
// bodies in its row, and one that was refused as a whole has no outcomes.
func itemLocations(row uint64, bodies []*fsmpb.Body, outcomes []*fsmpb.Outcome) map[proto.Message]Location {
	items := map[proto.Message]Location{}
	for i := range max(len(bodies), len(outcomes)) {
		body := new(fsmpb.Body)
		o := new(fsmpb.Outcome)
		if i < len(bodies) {
			body = bodies[i]
		}
		if i < len(outcomes) {
			o = outcomes[i]
		}
		items[body] = locationOf(row, body, o)
		items[o] = items[body]
	}
	return items
}

// partLocation returns the location of a nested message. One row can concern the seats and accounts of many customers.
func (loc *Location) partLocation(part proto.Message) *Location {
	switch x := part.(type) {
	case *fsmpb.SeatChange, *fsmpb.RiskRecord:
		if pool := x.(interface{ GetPool() string }).GetPool(); pool != "" {
			return &Location{Row: loc.Row, Pools: []string{pool}}
		}
	case *fsmpb.PoolRecord:
		// The state machine creates pools in commands that name none (rule M11).
		if !loc.IdentifiesOwner() {
			return &Location{Row: loc.Row, Contract: x.GetPool().GetContract()}
		}
	case *fsmpb.BlockChanged:
		if x.Customer != "" { // the cluster has started a scheduled block (rule R8)
			return &Location{Row: loc.Row, Customer: x.Customer}
		}
	case *fsmpb.ObjectChange:
		return &Location{Row: loc.Row, Customer: x.Customer}
	case *fsmpb.DormantAccounts:
		return &Location{Row: loc.Row, Serial: x.Serial}
	case *fsmpb.Body, *fsmpb.Outcome, *fsmpb.PutPool:
		if item, ok := loc.items[part]; ok {
			return &item
		}
	}
	return loc
}

// seatKinds lists the commands that users send for their seats. These commands don't name the sender's customer.
var seatKinds = []string{
	"checkout", "renew", "check_in", "bulk", "keep_ticket", "claim_offer", "leave_queue",
	"convert_project", "return_borrow", "confirm_borrow",
}

// actorLocation returns the location of a row's actor. It can differ from the row's location, because the vendor's
// staff also change a customer's pools, and don't belong to that customer.
func (loc *Location) actorLocation(w *Write, o *fsmpb.Outcome) *Location {
	sender := *loc
	if items := o.GetBulk().GetOutcomes(); len(items) > 0 {
		sender = *loc.partLocation(items[0]) // a bulk has one sender, so its first item stands for all
	}
	endsLease := o.GetLeaseEnded() != nil && len(o.SeatChanges) > 0
	endsOwnLease := endsLease && o.SeatChanges[0].User == plain.Lower(o.ActorName)
	switch {
	case o.ActorCustomer != "":
		// The outcome names the sender's customer, and the location has it already.
	case endsOwnLease || slices.Contains(seatKinds, w.KindName()):
		// A user belongs to the customer whose seat they use.
		if !sender.IdentifiesOwner() {
			// The seat's customer is unknown, so accept any customer whose Belongings list the actor.
			sender.requiredActor = w.Actor()
			sender.matchesAnyCustomer = true
		}
	case rules.CustomersAreApart.In(o.Rules):
		// The row was written under rules that set ActorCustomer for a customer's staff. It is empty, so the sender
		// belongs to no customer.
		return &Location{Row: loc.Row}
	default:
		// An older row doesn't say whether the customer's or the vendor's staff sent it, so the customer's Belongings
		// must list the actor too.
		sender.requiredActor = w.Actor()
	}
	return &sender
}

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

// effectsOnCustomer reduces an outcome to its changes of the customer's seats and objects. It returns nil if there are
// none. The caller has already filtered o.SeatChanges.
func (loc *Location) effectsOnCustomer(owned *fsmpb.Belongings, o *fsmpb.Outcome) *fsmpb.Outcome {
	accounts := &fsmpb.Expired{
		Dormant:   filterParts(owned, loc, o.GetExpired().GetDormant()),
		Waiting:   filterParts(owned, loc, o.GetExpired().GetWaiting()),
		Activated: filterParts(owned, loc, o.GetExpired().GetActivated()),
		Blocked:   filterParts(owned, loc, o.GetExpired().GetBlocked()),
	}
	restored := &fsmpb.RestoreChanges{Objects: filterParts(owned, loc, o.GetRestored().GetObjects())}
	switch {
	case len(restored.Objects) > 0:
		return &fsmpb.Outcome{SeatChanges: o.SeatChanges, Result: &fsmpb.Outcome_Restored{Restored: restored}}
	case accounts.SizeVT() > 0: // an empty message has an encoded size of 0
		return &fsmpb.Outcome{SeatChanges: o.SeatChanges, Result: &fsmpb.Outcome_Expired{Expired: accounts}}
	case len(o.SeatChanges) > 0:
		return &fsmpb.Outcome{SeatChanges: o.SeatChanges}
	}
	return nil
}

// filterParts deletes the parts that don't belong to the customer, in place.
func filterParts[M proto.Message](owned *fsmpb.Belongings, at *Location, parts []M) []M {
	return slices.DeleteFunc(parts, func(m M) bool { return !at.partLocation(m).belongsTo(owned) })
}
