package fsm

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// How often and for how long the delivery of a notice is tried, in milliseconds.
const (
	// DeliveryTime is for how long; a notice that is older when its turn comes is tried once. Older ones are no news, and get no deliveries.
	DeliveryTime = 24 * hourMs
	// firstPause follows the first attempt that failed, and each further one is twice as long, up to maxPause.
	firstPause = 1000
	maxPause   = hourMs
)

// postedAtOnce is how many notices one command makes deliveries of at most.
const postedAtOnce = 100

// The states of a delivery.
const (
	DeliveryWaiting   = fsmpb.DeliveryState_DELIVERY_STATE_WAITING
	DeliveryDelivered = fsmpb.DeliveryState_DELIVERY_STATE_DELIVERED
	DeliveryDead      = fsmpb.DeliveryState_DELIVERY_STATE_DEAD
)

// Delivery is the way of one notice to one receiver, immutable. It is there as long as the notice.
type Delivery struct {
	// ID is never given twice. Those of one receiver are made in its order.
	ID, Notice uint64
	// Address or Webhook is the receiver, the other one empty.
	Address, Webhook string
	State            fsmpb.DeliveryState
	// Attempts are those that failed since SinceMs, when it was made or sent again.
	Attempts uint64
	SinceMs  int64
	// NextMs is when the next attempt may be made, DoneMs when it was delivered or given up.
	NextMs, DoneMs int64
	// Reason is why the last attempt failed.
	Reason string
	hashed
}

func (d *Delivery) message(*encoder) (recordKind, message) { return 70, d.proto() }

func (d *Delivery) proto() *fsmpb.DeliveryRecord {
	return &fsmpb.DeliveryRecord{
		Id: d.ID, Notice: d.Notice, Address: d.Address, Webhook: d.Webhook, State: d.State, Attempts: d.Attempts,
		SinceMs: d.SinceMs, NextMs: d.NextMs, DoneMs: d.DoneMs, Reason: d.Reason,
	}
}

// DeliveryFromProto reads the delivery that an outcome or a snapshot carries.
func DeliveryFromProto(r *fsmpb.DeliveryRecord) *Delivery {
	return &Delivery{
		ID: r.GetId(), Notice: r.GetNotice(), Address: r.GetAddress(), Webhook: r.GetWebhook(), State: r.GetState(), Attempts: r.GetAttempts(),
		SinceMs: r.GetSinceMs(), NextMs: r.GetNextMs(), DoneMs: r.GetDoneMs(), Reason: r.GetReason(),
	}
}

// StateName is the state in a word: waiting, delivered or dead.
func (d *Delivery) StateName() string {
	switch d.State {
	case DeliveryWaiting:
		return "waiting"
	case DeliveryDelivered:
		return "delivered"
	}
	return "dead"
}

// Receiver names whom it goes to; addresses and webhooks are never called alike.
func (d *Delivery) Receiver() string {
	if d.Webhook != "" {
		return "webhook " + d.Webhook
	}
	return "mail " + d.Address
}

func (s *State) setDelivery(d *Delivery) {
	if old, ok := s.deliveries.get(d.ID); ok && old.State == DeliveryDead {
		s.dead--
	}
	if d.State == DeliveryDead {
		s.dead++
	}
	s.deliveries.set(&s.digest, d.ID, d)
	if d.State == DeliveryWaiting {
		s.outbox.keys.Set(owned{d.Receiver(), d.ID})
	} else {
		s.outbox.keys.Delete(owned{d.Receiver(), d.ID})
	}
}

// dropDeliveries forgets those of a notice that is forgotten, the oldest of all.
func (s *State) dropDeliveries(notice uint64) {
	for {
		_, d, ok := s.deliveries.rows.Min()
		if !ok || d.Notice > notice {
			return
		}
		s.dropDelivery(d)
	}
}

func (s *State) dropDelivery(d *Delivery) {
	s.deliveries.delete(&s.digest, d.ID)
	s.outbox.keys.Delete(owned{d.Receiver(), d.ID})
	if d.State == DeliveryDead {
		s.dead--
	}
}

func checkReceiver(address, webhook string) error {
	switch {
	case (address == "") == (webhook == ""):
		return errors.New("address, webhook: one of them must be given, and not both")
	case webhook != "":
		return signed.CheckName("webhook", webhook)
	}
	return signed.CheckEmail("address", address)
}

// postNotices writes notices of what the leader found, as far as the state finds it, too, and makes deliveries of notices in their order.
func (s *State) postNotices(o *fsmpb.Outcome, cmd *fsmpb.PostNotices) {
	if n := len(cmd.Contracts) + len(cmd.Pools) + len(cmd.Areas) + len(cmd.Requests) + len(cmd.Nodes) + len(cmd.Tickets) + len(cmd.Tokens); n > MaxSubjects {
		o.Refusal = invalid(fmt.Errorf("%d subjects are more than %d", n, MaxSubjects))
		return
	}
	s.tellAll(cmd)
	for range postedAtOnce {
		n := s.nextToPost()
		if n == nil {
			return
		}
		s.counters.lastPosted = n.ID
		if s.clock.WallMs-n.WallMs < DeliveryTime {
			s.post(n)
		}
	}
}

// nextToPost is the first notice that no deliveries were made of; nil if there is none.
func (t *tables) nextToPost() (next *Notice) {
	t.notices.rows.Ascend(t.counters.lastPosted+1, func(_ uint64, n *Notice) bool { next = n; return false })
	return next
}

// post makes a delivery of a notice to each of its receivers.
func (s *State) post(n *Notice) {
	if n.Address != "" {
		s.deliver(n, n.Address, "")
	}
	for _, w := range s.webhooks.rows.Values() {
		if w.wants(n) {
			s.deliver(n, "", w.Name)
		}
	}
}

func (s *State) deliver(n *Notice, address, webhook string) {
	s.counters.lastDelivery++
	s.setDelivery(&Delivery{
		ID: s.counters.lastDelivery, Notice: n.ID, Address: address, Webhook: webhook,
		State: DeliveryWaiting, SinceMs: s.clock.WallMs, NextMs: s.clock.WallMs,
	})
}

// noteDelivery keeps what came of an attempt. One of a delivery that does not wait any more changes nothing.
func (s *State) noteDelivery(o *fsmpb.Outcome, cmd *fsmpb.NoteDelivery) {
	if err := CheckNote("reason", cmd.Reason); err != nil {
		o.Refusal = invalid(err)
		return
	}
	old, ok := s.deliveries.get(cmd.Delivery)
	if !ok || old.State != DeliveryWaiting {
		return
	}
	s.noteWebhook(old.Webhook, cmd)
	d := edit(old)
	d.Reason = cmd.Reason
	switch {
	case cmd.Delivered:
		d.State, d.DoneMs = DeliveryDelivered, s.clock.WallMs
	case cmd.Hopeless, s.clock.WallMs-d.SinceMs >= DeliveryTime:
		d.Attempts++
		d.State, d.DoneMs = DeliveryDead, s.clock.WallMs
	default:
		d.Attempts++
		// A receiver may ask for a longer pause, yet not for one beyond the last attempt.
		d.NextMs = s.clock.WallMs + max(pauseAfter(d.Attempts), min(cmd.PauseMs, d.SinceMs+DeliveryTime-s.clock.WallMs))
	}
	s.setDelivery(d)
}

func pauseAfter(attempts uint64) int64 {
	pause := int64(firstPause)
	for n := uint64(1); n < attempts && pause < maxPause; n++ {
		pause *= 2
	}
	return min(pause, maxPause)
}

// resendDelivery has a delivery made at once, also one that was given up, or made before.
func (s *State) resendDelivery(o *fsmpb.Outcome, cmd *fsmpb.ResendDelivery) {
	old, ok := s.deliveries.get(cmd.Delivery)
	if !ok {
		o.Refusal = refuse(DeliveryNotFound, "delivery", cmd.Delivery)
		return
	}
	d := edit(old)
	d.State, d.Attempts, d.SinceMs, d.NextMs, d.DoneMs, d.Reason = DeliveryWaiting, 0, s.clock.WallMs, s.clock.WallMs, 0, ""
	s.setDelivery(d)
	o.Result = &fsmpb.Outcome_Delivery{Delivery: d.proto()}
}

// giveUpLate gives up what a restored backup has waiting and is no news any more.
func (s *State) giveUpLate() {
	for _, row := range s.outbox.keys.Items() {
		if old, _ := s.deliveries.get(row.id); s.clock.WallMs-old.SinceMs >= DeliveryTime {
			d := edit(old)
			d.State, d.DoneMs, d.Reason = DeliveryDead, s.clock.WallMs, "it waited in a backup that was restored later"
			s.setDelivery(d)
		}
	}
}

func (s *State) loadDelivery(r *fsmpb.DeliveryRecord) error {
	d := DeliveryFromProto(r)
	_, twice := s.deliveries.get(d.ID)
	_, known := s.notices.get(d.Notice)
	if err := checkReceiver(d.Address, d.Webhook); err != nil || twice || !known || d.ID > s.counters.lastDelivery {
		return damaged(fmt.Errorf("delivery %d: it stands there twice: %t, its notice %d is there: %t, %w", d.ID, twice, d.Notice, known, err))
	}
	s.setDelivery(d)
	return nil
}

// Letter is a delivery with all that it takes to make it.
type Letter struct {
	*Delivery
	// Cluster is the cluster's id.
	Cluster string
	Notice  *Notice
	// To is the webhook that it goes to; nil if it is mailed, or there is no such webhook any more.
	To *Webhook
}

// Due returns up to limit letters that may be sent at a wall time: of each receiver the first that waits, if its pause is over.
func (v *View) Due(nowMs int64, limit int) (list []*Letter) {
	next := owned{}
	for len(list) < limit {
		var first *Delivery
		v.outbox.keys.Ascend(next, func(row owned) bool {
			first, _ = v.deliveries.get(row.id)
			return false
		})
		if first == nil {
			break
		}
		if first.NextMs <= nowMs {
			n, _ := v.notices.get(first.Notice)
			to, _ := v.webhooks.get(first.Webhook)
			list = append(list, &Letter{Delivery: first, Cluster: v.meta.ClusterID, Notice: n, To: to})
		}
		// No receiver has a NUL in its name.
		next = owned{owner: first.Receiver() + "\x00"}
	}
	return list
}

// Unposted reports whether there are notices that no deliveries were made of.
func (v *View) Unposted() bool { return v.nextToPost() != nil }

// DeliveryCounts are how many deliveries wait, and how many were given up. It costs the same however many there are.
func (v *View) DeliveryCounts() (waiting, dead int) { return v.outbox.keys.Len(), v.dead }

// DeliveryPage says which deliveries are listed: those after a number, of a notice unless that is 0, and in a state unless that is 0.
type DeliveryPage struct {
	After, Notice uint64
	State         fsmpb.DeliveryState
}

// Deliveries returns up to limit deliveries in their order.
func (v *View) Deliveries(page DeliveryPage, limit int) []*Delivery {
	var list []*Delivery
	if limit <= 0 || page.After >= v.counters.lastDelivery {
		return nil
	}
	v.deliveries.rows.Ascend(page.After+1, func(_ uint64, d *Delivery) bool {
		if (page.Notice == 0 || d.Notice == page.Notice) && (page.State == 0 || d.State == page.State) {
			list = append(list, d)
		}
		return len(list) < limit
	})
	return list
}

// Attempt is what came of an attempt to make a delivery.
type Attempt struct {
	Delivered bool
	// Hopeless: no other attempt would end better.
	Hopeless bool
	// PauseMs is for how long the receiver wants to be left alone, 0 if it does not say.
	PauseMs int64
	// Gone is the address of a webhook that wants no more notices; empty if it does.
	Gone string
	// Reason is for people: what went wrong, and what to do about it. It may come from a receiver.
	Reason string
}

// Note is the command that tells the state of the attempt. What of the reason can't stand in it, or is too long, is left out.
func (a Attempt) Note(delivery uint64) *fsmpb.Body {
	reason := strings.Map(func(r rune) rune {
		if unprintable(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(a.Reason, "?"))
	for len(reason) > MaxNote {
		_, last := utf8.DecodeLastRuneInString(reason)
		reason = reason[:len(reason)-last]
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteDelivery{NoteDelivery: &fsmpb.NoteDelivery{
		Delivery: delivery, Delivered: a.Delivered, Hopeless: a.Hopeless, Reason: reason, PauseMs: a.PauseMs, Gone: a.Gone,
	}}}
}
