package notices

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file stores, deletes and lists deliveries. A Delivery is the sending of one notification to one receiver. Outbox
// indexes the waiting deliveries, and DeadDeliveries counts those that were given up.

// setDelivery stores a delivery, and updates Outbox and DeadDeliveries.
func (s *State) setDelivery(d *Delivery) {
	if old, ok := s.DeliveryTable.Get(d.ID); ok && old.countsAsDead() {
		s.DeadDeliveries--
	}
	if d.countsAsDead() {
		s.DeadDeliveries++
	}
	s.DeliveryTable.Set(&s.Checksum, d.ID, d)
	if d.State == DeliveryWaiting {
		s.Outbox.Keys.Set(store.OwnedID{Owner: d.Receiver(), ID: d.ID})
	} else {
		s.Outbox.Keys.Delete(store.OwnedID{Owner: d.Receiver(), ID: d.ID})
	}
}

// countsAsDead reports whether the delivery counts in DeadDeliveries. Tests don't count, because their sender has
// already seen the failure.
func (d *Delivery) countsAsDead() bool { return d.State == DeliveryDead && !d.IsTest }

// DropDelivery deletes a delivery, and updates Outbox and DeadDeliveries.
func (s *State) DropDelivery(d *Delivery) {
	s.DeliveryTable.Delete(&s.Checksum, d.ID)
	s.Outbox.Keys.Delete(store.OwnedID{Owner: d.Receiver(), ID: d.ID})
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
		d := s.firstDeliveryFrom(start)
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
		if d := t.firstDeliveryFrom(middle); d != nil && d.Notice < notice {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// firstDeliveryFrom returns the first delivery with at least the given id, or nil.
func (t *Tables) firstDeliveryFrom(id uint64) (first *Delivery) {
	t.DeliveryTable.Rows.Ascend(id, func(_ uint64, d *Delivery) bool {
		first = d
		return false
	})
	return first
}

// LoadDelivery validates and stores a delivery from a snapshot. Its notification must have been loaded.
func (s *State) LoadDelivery(r *fsmpb.DeliveryRecord) error {
	d := DeliveryFromProto(r)
	n, known := s.NoticeTable.Get(d.Notice)
	err := checkReceiver(d.Address, d.Webhook)
	if err != nil || !known || d.ID > s.Counters.LastDelivery {
		return store.Damaged(fmt.Errorf("delivery %d (notification %d exists: %t): %w", d.ID, d.Notice, known, err))
	}
	d.IsTest = n.Kind == NoticeTest
	s.setDelivery(d)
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
		noticeMatches := page.Notice == 0 || d.Notice == page.Notice
		stateMatches := page.State == 0 || d.State == page.State
		return noticeMatches && stateMatches
	}
	return lists.UpTo(limit, lists.Where(later, matches))
}
