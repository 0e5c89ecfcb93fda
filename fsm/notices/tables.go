package notices

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Tables holds notifications, their receivers and their deliveries.
type Tables struct {
	*contracts.Tables
	tokens *tokens.Tables

	NoticeTable   store.Table[uint64, *Notice]
	ContactTable  store.Table[string, *Contact]
	WebhookTable  store.Table[string, *Webhook]
	DeliveryTable store.Table[uint64, *Delivery]

	// The remaining fields are derived from the rows.

	// noticesOf lists the notifications of each customer.
	noticesOf store.Index[store.OwnedID]
	// Outbox lists the waiting deliveries by receiver.
	Outbox store.Index[store.OwnedID]
	// nextAttempts has each receiver's oldest waiting delivery, by the time of its next attempt.
	nextAttempts store.Index[base.Deadline]
	// DeadDeliveries counts the deliveries that have failed and are no longer retried. Test notifications don't count.
	DeadDeliveries int
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, tokens *tokens.Tables) { t.Tables, t.tokens = tokens.Tables, tokens }

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("noticeTable", 25, &s.NoticeTable, s.loadNotice)
	v.Table("contactTable", 23, &s.ContactTable, s.loadContact)
	v.Table("webhookTable", 71, &s.WebhookTable, s.loadWebhook)
	v.Table("deliveryTable", 70, &s.DeliveryTable, s.loadDelivery)
	v.Index("noticesOf", &s.noticesOf, store.OwnedID.Less)
	v.Index("nextAttempts", &s.nextAttempts, base.Deadline.Less)
	v.Index("outbox", &s.Outbox, store.OwnedID.Less)
	v.Value("deadDeliveries", &s.DeadDeliveries)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current // the command that is being applied
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

// NoticeTables returns the part of larger tables that this package has.
func (t *Tables) NoticeTables() *Tables { return t }
