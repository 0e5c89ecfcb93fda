package notices

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Tables holds notifications and their receivers, on top of the tables of package tokens. Its methods answer queries.
type Tables struct {
	tokens.Tables

	NoticeTable   store.Table[uint64, *Notice]
	ContactTable  store.Table[string, *Contact]
	WebhookTable  store.Table[string, *Webhook]
	DeliveryTable store.Table[uint64, *Delivery]

	// The remaining fields are derived from the rows.

	// noticesOf lists the notifications of each customer.
	noticesOf store.Index[store.OwnedID]
	// Outbox lists the waiting deliveries by receiver.
	Outbox store.Index[store.OwnedID]
	// DeadDeliveries counts the deliveries that were given up, except tests.
	DeadDeliveries int
}

// Each visits all tables and indexes, beginning with those of the packages below.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.Primary("noticeTable", &t.NoticeTable))
	visit(store.Primary("contactTable", &t.ContactTable))
	visit(store.Primary("webhookTable", &t.WebhookTable))
	visit(store.Primary("deliveryTable", &t.DeliveryTable))
	visit(store.Keys("noticesOf", &t.noticesOf, store.OwnedID.Less))
	visit(store.Keys("outbox", &t.Outbox, store.OwnedID.Less))
	visit(store.Total("deadDeliveries", &t.DeadDeliveries))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// NoticeState returns the State through which the current command changes t.
func (t *Tables) NoticeState(current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }
