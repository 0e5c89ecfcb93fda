package notices

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A notification (a Notice) is "posted" by creating one Delivery for each of its receivers. Deliveries wait in the
// Outbox until they succeed or are given up. A delivery that was given up is "dead".

// The retry schedule for deliveries, in milliseconds.
const (
	// RetryPeriodMs is how long a delivery is retried. A delivery that is already older when its turn comes
	// gets one attempt. A notification that is older when it is posted gets no deliveries.
	RetryPeriodMs = 24 * base.HourMs
	// firstPauseMs follows the first failed attempt. Each further pause doubles, up to maxPauseMs.
	firstPauseMs = 1000
	maxPauseMs   = base.HourMs
)

// PostedAtOnce is the maximum number of notifications that get their deliveries from one command.
const PostedAtOnce = 100

// The states of a delivery.
const (
	DeliveryWaiting   = fsmpb.DeliveryState_DELIVERY_STATE_WAITING
	DeliveryDelivered = fsmpb.DeliveryState_DELIVERY_STATE_DELIVERED
	DeliveryDead      = fsmpb.DeliveryState_DELIVERY_STATE_DEAD
)

// Delivery tracks the sending of one notification to one receiver. It is deleted with its notification. It is
// immutable.
type Delivery struct {
	// ID is never reused. Each receiver gets its deliveries in ID order.
	ID uint64
	// Notice is the id of the notification.
	Notice uint64
	// Exactly one of Address and Webhook names the receiver.
	Address, Webhook string
	State            fsmpb.DeliveryState
	// Attempts counts the failed attempts since SinceMs, when the delivery was created or last resent.
	Attempts uint64
	SinceMs  int64
	// NextAttemptMs is the earliest time for the next attempt. DoneMs is when the delivery succeeded or was given up.
	NextAttemptMs, DoneMs int64
	// Reason says why the last attempt failed.
	Reason string
	// IsTest is true if the notification is a test. Snapshots don't store it.
	IsTest bool
	store.Hashed
}

// Message implements store.Row.
func (d *Delivery) Message(*store.Encoder) store.Message { return d.Proto() }

// Proto converts the delivery for an outcome or snapshot.
func (d *Delivery) Proto() *fsmpb.DeliveryRecord {
	return &fsmpb.DeliveryRecord{
		Id:       d.ID,
		Notice:   d.Notice,
		Address:  d.Address,
		Webhook:  d.Webhook,
		State:    d.State,
		Attempts: d.Attempts,
		SinceMs:  d.SinceMs,
		NextMs:   d.NextAttemptMs,
		DoneMs:   d.DoneMs,
		Reason:   d.Reason,
	}
}

// DeliveryFromProto converts the delivery record of an outcome or snapshot.
func DeliveryFromProto(r *fsmpb.DeliveryRecord) *Delivery {
	return &Delivery{
		ID:            r.GetId(),
		Notice:        r.GetNotice(),
		Address:       r.GetAddress(),
		Webhook:       r.GetWebhook(),
		State:         r.GetState(),
		Attempts:      r.GetAttempts(),
		SinceMs:       r.GetSinceMs(),
		NextAttemptMs: r.GetNextMs(),
		DoneMs:        r.GetDoneMs(),
		Reason:        r.GetReason(),
	}
}

// StateName returns "waiting", "delivered" or "dead".
func (d *Delivery) StateName() string {
	switch d.State {
	case DeliveryWaiting:
		return "waiting"
	case DeliveryDelivered:
		return "delivered"
	}
	return "dead"
}

// Receiver returns a name for the receiver. A prefix keeps addresses and webhooks apart. Tests count as going to
// another receiver, so that they neither wait for real notifications nor delay them.
func (d *Delivery) Receiver() string {
	name := "mail " + d.Address
	if d.Webhook != "" {
		name = "webhook " + d.Webhook
	}
	if d.IsTest {
		return "test of " + name
	}
	return name
}

func checkReceiver(address, webhook string) error {
	switch {
	case (address == "") == (webhook == ""):
		return errors.New("address, webhook: exactly one of them is required")
	case webhook != "":
		return signed.CheckName("webhook", webhook)
	}
	return signed.CheckEmail("address", address)
}

// NextUnpostedNotice returns the first notification whose deliveries have not been created, or nil.
func (t *Tables) NextUnpostedNotice() *Notice {
	return firstFrom(t.NoticeTable, t.Counters.LastPostedNotice+1)
}

// firstFrom returns the first row with at least the given id, or nil.
func firstFrom[R store.Row](table store.Table[uint64, R], id uint64) (first R) {
	table.Rows.Ascend(id, func(_ uint64, r R) bool {
		first = r
		return false
	})
	return first
}

// HasUnpostedNotices reports whether any notification still needs its deliveries created.
func (t *Tables) HasUnpostedNotices() bool { return t.NextUnpostedNotice() != nil }

// PostNotice creates a delivery for each receiver of a notification.
func (s *State) PostNotice(n *Notice) {
	if n.Address != "" {
		s.addDelivery(n, n.Address, "")
	}
	// A vendor that runs the cluster for its customers gets a copy when one of them runs out of seats.
	operator := s.Meta.Settings.OperatorAddress
	if n.Kind == SeatsDenied && n.Customer != "" && operator != "" && operator != n.Address {
		s.addDelivery(n, operator, "")
	}
	for _, w := range s.WebhookTable.Values() {
		if w.receives(n) {
			s.addDelivery(n, "", w.Name)
		}
	}
}

// addDelivery creates a delivery that is due at once. Either address or webhook is empty.
func (s *State) addDelivery(n *Notice, address, webhook string) {
	s.Counters.LastDelivery++
	s.SetDelivery(&Delivery{
		ID:            s.Counters.LastDelivery,
		Notice:        n.ID,
		Address:       address,
		Webhook:       webhook,
		State:         DeliveryWaiting,
		SinceMs:       s.Now.WallMs,
		NextAttemptMs: s.Now.WallMs,
		IsTest:        n.Kind == NoticeTest,
	})
}

// NoteDelivery records the result of an attempt. It ignores the result if the delivery is no longer waiting.
func (s *State) NoteDelivery(o *fsmpb.Outcome, cmd *fsmpb.NoteDelivery) {
	if err := plain.CheckNote("reason", cmd.Reason); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	old, ok := s.DeliveryTable.Get(cmd.Delivery)
	if !ok || old.State != DeliveryWaiting {
		return
	}
	s.updateWebhookAfterAttempt(old.Webhook, cmd)
	d := store.Edit(old)
	d.Reason = cmd.Reason
	remainingMs := d.SinceMs + RetryPeriodMs - s.Now.WallMs
	switch {
	case cmd.Delivered:
		d.State = DeliveryDelivered
		d.DoneMs = s.Now.WallMs
	case cmd.Hopeless || remainingMs <= 0: // Hopeless means that a retry can't succeed
		d.Attempts++
		d.State = DeliveryDead
		d.DoneMs = s.Now.WallMs
	default:
		d.Attempts++
		// A receiver may ask for a longer pause, but not beyond the end of RetryPeriodMs.
		d.NextAttemptMs = s.Now.WallMs + max(pauseAfter(d.Attempts), min(cmd.PauseMs, remainingMs))
	}
	s.SetDelivery(d)
}

// pauseAfter returns the pause after the given number of failed attempts, in milliseconds.
func pauseAfter(attempts uint64) int64 {
	pause := int64(firstPauseMs)
	for n := uint64(1); n < attempts && pause < maxPauseMs; n++ {
		pause *= 2
	}
	return min(pause, maxPauseMs)
}

// ResendDelivery makes a delivery due at once, even if it has succeeded or was given up.
func (s *State) ResendDelivery(o *fsmpb.Outcome, cmd *fsmpb.ResendDelivery) {
	old, ok := s.DeliveryTable.Get(cmd.Delivery)
	if !ok {
		o.Refusal = refusals.New(refusals.DeliveryNotFound, "delivery", cmd.Delivery)
		return
	}
	d := store.Edit(old)
	d.State = DeliveryWaiting
	d.Attempts = 0
	d.SinceMs = s.Now.WallMs
	d.NextAttemptMs = s.Now.WallMs
	d.DoneMs = 0
	d.Reason = ""
	s.SetDelivery(d)
	o.Result = &fsmpb.Outcome_Delivery{Delivery: d.Proto()}
}

// GiveUpOldDeliveries gives up the waiting deliveries of a restored backup that are older than RetryPeriodMs.
func (s *State) GiveUpOldDeliveries() {
	for _, row := range s.Outbox.Keys.Items() {
		old := s.DeliveryTable.Row(row.ID)
		if s.Now.WallMs-old.SinceMs < RetryPeriodMs {
			continue
		}
		d := store.Edit(old)
		d.State = DeliveryDead
		d.DoneMs = s.Now.WallMs
		d.Reason = "it waited in a backup that was restored later"
		s.SetDelivery(d)
	}
}

// SetDelivery stores a delivery, and updates the indexes and DeadDeliveries.
func (s *State) SetDelivery(d *Delivery) {
	s.indexNextAttempt(store.Remove, d.Receiver())
	if old := s.SetRow(&s.DeliveryTable, d.ID, d); old != nil && old.countsAsDead() {
		s.DeadDeliveries--
	}
	if d.countsAsDead() {
		s.DeadDeliveries++
	}
	s.UpdateIndex(&s.Outbox, store.AddIf(d.State == DeliveryWaiting), store.OwnedID{Owner: d.Receiver(), ID: d.ID})
	s.indexNextAttempt(store.Add, d.Receiver())
}

func (s *State) indexNextAttempt(direction store.Direction, receiver string) {
	if row, ok := store.FirstFrom(s.Outbox, store.OwnedID{Owner: receiver}); ok && row.Owner == receiver {
		d := s.DeliveryTable.Row(row.ID)
		s.UpdateIndex(&s.nextAttempts, direction, base.Deadline{Ms: d.NextAttemptMs, Name: receiver, ID: d.ID})
	}
}

// countsAsDead reports whether the delivery counts in DeadDeliveries. Tests don't count, because their sender has
// already seen the failure.
func (d *Delivery) countsAsDead() bool { return d.State == DeliveryDead && !d.IsTest }

// DropDelivery deletes a delivery, and updates the indexes and DeadDeliveries.
func (s *State) DropDelivery(d *Delivery) {
	s.indexNextAttempt(store.Remove, d.Receiver())
	s.DeleteRow(&s.DeliveryTable, d.ID)
	s.RemoveKey(&s.Outbox, store.OwnedID{Owner: d.Receiver(), ID: d.ID})
	s.indexNextAttempt(store.Add, d.Receiver())
	if d.countsAsDead() {
		s.DeadDeliveries--
	}
}

// dropDeliveries deletes the deliveries of a dropped notification.
func (s *State) dropDeliveries(notice uint64) {
	// A cluster that hasn't adopted rules.CustomersAreApart must behave as older releases do. They start at id 0, and
	// so also delete the deliveries of all older notifications.
	var start uint64
	if s.HasRule(rules.CustomersAreApart) {
		start = s.searchDeliveries(notice)
	}
	for {
		d := firstFrom(s.DeliveryTable, start)
		if d == nil || d.Notice > notice {
			return
		}
		s.DropDelivery(d)
	}
}

// searchDeliveries returns the id at which to start looking for a notification's deliveries: the first id after all
// deliveries of earlier notifications. Deliveries are in the order of their notifications, so it uses a binary search.
func (t *Tables) searchDeliveries(notice uint64) uint64 {
	low, high := uint64(0), t.Counters.LastDelivery+1
	for low < high {
		middle := low + (high-low)/2
		if d := firstFrom(t.DeliveryTable, middle); d != nil && d.Notice < notice {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// loadDelivery validates and stores a delivery from a snapshot. Its notification must have been loaded.
func (s *State) loadDelivery(r *fsmpb.DeliveryRecord) error {
	d := DeliveryFromProto(r)
	n, known := s.NoticeTable.Get(d.Notice)
	err := checkReceiver(d.Address, d.Webhook)
	if err != nil || !known || d.ID > s.Counters.LastDelivery {
		return store.Damaged(fmt.Errorf("delivery %d (notification %d exists: %t): %w", d.ID, d.Notice, known, err))
	}
	d.IsTest = n.Kind == NoticeTest
	s.SetDelivery(d)
	return nil
}

// DeliveryCounts returns the numbers of waiting and dead deliveries, in constant time.
func (t *Tables) DeliveryCounts() (waiting, dead int) { return t.Outbox.Keys.Len(), t.DeadDeliveries }

// DeliveryPage selects the deliveries after the id After. Notice and State filter them further unless they are 0.
type DeliveryPage struct {
	After, Notice uint64
	State         fsmpb.DeliveryState
}

// Deliveries returns up to limit deliveries in id order.
func (t *Tables) Deliveries(page DeliveryPage, limit int) []*Delivery {
	start := min(page.After, t.Counters.LastDelivery) + 1 // min prevents an overflow
	later := store.RowsWhile(t.DeliveryTable, start, func(*Delivery) bool { return true })
	matches := func(d *Delivery) bool {
		return (page.Notice == 0 || d.Notice == page.Notice) && (page.State == 0 || d.State == page.State)
	}
	return lists.UpTo(limit, lists.Where(later, matches))
}
