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

// A hosted customer may read and erase only its own people's names in the audit trail. This file works out to which
// customer each part of an audit row (a Write) belongs. fsmpb.Belongings lists what one customer owns.

// Location says where a name occurs, and so to which customer the person belongs (rule R4). Two customers can have
// people with the same name. All nodes and all builds must find the same location for the same row (rule D1).
type Location struct {
	// Row is the audit row, or 0 for a name in the state's tables.
	Row uint64
	// The first of Customer, Contract, Serial and Pools that is set identifies the customer. Serial is the serial
	// number of an instance.
	Customer, Contract string
	Serial             uint64
	Pools              []string
	// Lease and delivery identify the customer if none of the fields above is set.
	Lease, delivery uint64
	// actor, if set, narrows the location: it belongs to a customer only if their Belongings list this actor.
	actor string
	// anywhere makes the location belong to every customer.
	anywhere bool
	// items holds a location for each part of a batch: the commands and outcomes of a Bulk, or the pools of a
	// PutPools.
	items map[proto.Message]Location
}

// Known reports whether the location has a customer, a contract, an instance or a pool.
func (loc *Location) Known() bool {
	return loc.Customer != "" || loc.Contract != "" || loc.Serial != 0 || len(loc.Pools) > 0
}

// fillFrom fills in an unknown location from the fields of a message. If those don't suffice, it tries the nested
// messages, except for repeated ones.
func (loc *Location) fillFrom(m protoreflect.Message) {
	if loc.Known() || !m.IsValid() {
		return
	}
	var nested []protoreflect.Message
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch {
		case !m.Has(f):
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
		list, ok := value.(protoreflect.List)
		for i := 0; ok && i < list.Len(); i++ {
			loc.Pools = append(loc.Pools, list.Get(i).String())
		}
	case "lease":
		loc.Lease = number
	case "delivery":
		loc.delivery = number
	}
}

// fillFromOneof is like fillFrom, for the message that is set in the oneof of a Body or Outcome.
func (loc *Location) fillFromOneof(m protoreflect.Message) {
	if f := m.WhichOneof(m.Descriptor().Oneofs().Get(0)); f != nil {
		loc.fillFrom(m.Get(f).Message())
	}
}

// locationOf returns the location of a command and its outcome. A row may lack the body.
func locationOf(row uint64, body *fsmpb.Body, o *fsmpb.Outcome) Location {
	loc := Location{Row: row, Customer: o.ActorCustomer}
	// The outcome comes first, because it has the pool that licet chose.
	loc.fillFrom(o.Ask.ProtoReflect())
	loc.fillFromOneof(o.ProtoReflect())
	loc.fillFromOneof(body.ProtoReflect())
	switch {
	case loc.Known():
		// No fallback is needed.
	case len(o.SeatChanges) > 0 && (o.GetLeaseEnded() != nil || o.GetTicket() != nil):
		// The command has only the id of its lease or ticket, but the change of seats names the pool.
		loc.fillFrom(o.SeatChanges[0].ProtoReflect())
	case body.GetKind() == nil:
		// Without a body, only the facts of a refusal are left.
		for _, f := range o.Refusal.GetFacts() {
			if n := f.GetNumber(); n > 0 {
				loc.setField(f.Name, uint64(n))
			} else {
				loc.setField(f.Name, f.GetText())
			}
		}
	}
	loc.fillItems(body, o)
	return loc
}

// fillItems sets loc.items if the command is a batch.
func (loc *Location) fillItems(body *fsmpb.Body, o *fsmpb.Outcome) {
	row := loc.Row
	if bulk := o.GetBulk(); bulk != nil {
		loc.items = itemLocations(row, body.GetBulk().GetItems(), bulk.Outcomes)
	} else if items := body.GetBulk().GetItems(); items != nil {
		loc.items = itemLocations(row, items, nil)
	}
	for _, put := range body.GetPutPools().GetPools() {
		if loc.items == nil {
			loc.items = map[proto.Message]Location{}
		}
		loc.items[put] = Location{Row: row, Customer: o.ActorCustomer, Contract: put.GetPool().GetContract()}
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

// partLocation returns the location of a nested message. One row can concern the seats and accounts of many
// customers.
func (loc *Location) partLocation(part proto.Message) *Location {
	switch x := part.(type) {
	case *fsmpb.SeatChange:
		if x.Pool != "" {
			return &Location{Row: loc.Row, Pools: []string{x.Pool}}
		}
	case *fsmpb.PoolRecord:
		// The state machine creates pools in commands that name none (rule M11).
		if !loc.Known() {
			return &Location{Row: loc.Row, Contract: x.GetPool().GetContract()}
		}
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
		sender = *loc.partLocation(items[0])
	}
	endsLease := o.GetLeaseEnded() != nil && len(o.SeatChanges) > 0
	endsOwnLease := endsLease && o.SeatChanges[0].User == plain.Lower(o.ActorName)
	switch {
	case o.ActorCustomer != "":
		// The outcome names the sender's customer, and the location has it already.
	case endsOwnLease || slices.Contains(seatKinds, w.KindName()):
		// A user belongs to the customer whose seat they use.
		if !sender.Known() {
			// The seat's customer is unknown, so accept any customer whose Belongings list the actor.
			sender.actor = w.Actor()
			sender.anywhere = true
		}
	case rules.CustomersAreApart.In(o.Rules):
		// Under these rules the outcome would have named the customer, so the sender belongs to none.
		return &Location{Row: loc.Row}
	default:
		// The sender may be one of the vendor's staff, so the customer's Belongings must list the actor too.
		sender.actor = w.Actor()
	}
	return &sender
}

// belongsTo reports whether the location belongs to the customer that b describes.
func (loc *Location) belongsTo(b *fsmpb.Belongings) bool {
	switch {
	case loc.actor != "" && !hasActor(b, loc.actor):
		return false
	case loc.anywhere:
		return true
	case loc.Customer != "":
		return loc.Customer == b.Customer
	case loc.Contract != "":
		return slices.Contains(b.Contracts, loc.Contract)
	case loc.Serial != 0:
		return slices.Contains(b.Instances, loc.Serial)
	case len(loc.Pools) > 0:
		isForeign := func(pool string) bool { return !hadPool(b, pool, loc.Row) }
		return !slices.ContainsFunc(loc.Pools, isForeign)
	}
	return slices.Contains(b.Leases, loc.Lease) || slices.Contains(b.Deliveries, loc.delivery)
}

// hasActor reports whether a customer's Belongings list an actor. They have only hashes (marks) of the actors' names.
func hasActor(b *fsmpb.Belongings, actor string) bool {
	m := markOf(actor)
	return slices.ContainsFunc(b.Actors, func(x []byte) bool { return slices.Equal(x, m[:]) })
}

// hadPool reports whether a pool belonged to the customer at an audit row.
func hadPool(b *fsmpb.Belongings, pool string, row uint64) bool {
	return slices.ContainsFunc(b.Pools, func(x *fsmpb.Tenure) bool {
		notYetEnded := x.Before == 0 || row < x.Before
		return x.Pool == pool && x.From <= row && notYetEnded
	})
}

// Within returns a copy of the row with only the parts that belong to one customer, or nil if none do. The copy is
// only for reading, because it doesn't match the hash chain. If b is nil, Within returns the row itself.
func (w *Write) Within(b *fsmpb.Belongings) *Write {
	if b == nil {
		return w
	}
	record := w.Proto()
	body := new(fsmpb.Body)
	o := new(fsmpb.Outcome)
	if body.UnmarshalVT(record.Body) != nil || o.UnmarshalVT(record.Outcome) != nil {
		return nil
	}
	location := locationOf(w.Seq, body, o)
	if !location.actorLocation(w, o).belongsTo(b) {
		record.Actor, o.ActorName = "", ""
	}
	location.dropForeignParts(b, body, o)
	hasOwnItems := len(o.GetBulk().GetOutcomes()) > 0 || len(body.GetPutPools().GetPools()) > 0
	if !location.belongsTo(b) && !hasOwnItems {
		// The command is not the customer's, so keep only its effects on the customer's seats and accounts.
		body = nil
		o = location.effectsOnCustomer(b, o)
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
func (loc *Location) dropForeignParts(b *fsmpb.Belongings, body *fsmpb.Body, o *fsmpb.Outcome) {
	if bulk := body.GetBulk(); bulk != nil {
		bulk.Items = filterParts(b, loc, bulk.Items)
	}
	if bulk := o.GetBulk(); bulk != nil {
		bulk.Outcomes = filterParts(b, loc, bulk.Outcomes)
	}
	if puts := body.GetPutPools(); puts != nil {
		puts.Pools = filterParts(b, loc, puts.Pools)
		if o.Refusal != nil {
			// The facts may be about another customer's pool.
			o.Refusal.Facts = nil
		}
	}
	o.SeatChanges = filterParts(b, loc, o.SeatChanges)
}

// effectsOnCustomer reduces an outcome to its changes of the customer's seats and accounts. It returns nil if there are
// none. The caller has already filtered o.SeatChanges.
func (loc *Location) effectsOnCustomer(b *fsmpb.Belongings, o *fsmpb.Outcome) *fsmpb.Outcome {
	accounts := &fsmpb.Expired{
		Dormant:   filterParts(b, loc, o.GetExpired().GetDormant()),
		Waiting:   filterParts(b, loc, o.GetExpired().GetWaiting()),
		Activated: filterParts(b, loc, o.GetExpired().GetActivated()),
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
func filterParts[M proto.Message](b *fsmpb.Belongings, at *Location, parts []M) []M {
	return slices.DeleteFunc(parts, func(m M) bool { return !at.partLocation(m).belongsTo(b) })
}
