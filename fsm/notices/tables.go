package notices

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Tables holds notifications ("notices" in names), their receivers, and the deliveries of each notification to each
// receiver. It embeds the tables of package tokens. Its methods answer queries.
type Tables struct {
	tokens.Tables

	NoticeTable   store.Table[uint64, *Notice]
	ContactTable  store.Table[string, *Contact]
	WebhookTable  store.Table[string, *Webhook]
	DeliveryTable store.Table[uint64, *Delivery]

	// The remaining fields are derived from the tables above. An OwnedID pairs a name, such as a customer's, with the
	// id of a row.

	// noticesOf lists the notifications of each customer.
	noticesOf store.Index[store.OwnedID]
	// Outbox lists the waiting deliveries by receiver.
	Outbox store.Index[store.OwnedID]
	// DeadDeliveries counts the deliveries that have failed and are no longer retried. Test notifications don't count.
	DeadDeliveries int
}

// Each visits all tables and indexes, beginning with the embedded ones, so that the caller can create, copy or check
// them.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("noticeTable", &t.NoticeTable))
	visit(store.PrimaryTable("contactTable", &t.ContactTable))
	visit(store.PrimaryTable("webhookTable", &t.WebhookTable))
	visit(store.PrimaryTable("deliveryTable", &t.DeliveryTable))
	visit(store.DerivedIndex("noticesOf", &t.noticesOf, store.OwnedID.Less))
	visit(store.DerivedIndex("outbox", &t.Outbox, store.OwnedID.Less))
	visit(store.DerivedValue("deadDeliveries", &t.DeadDeliveries))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current // the command that is being applied
}

// NoticeState returns the State through which the current command changes t.
func (t *Tables) NoticeState(current *base.Current) *State { return &State{t, current} }

// contracts returns the State through which the same command changes the tables of package contracts.
func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }
