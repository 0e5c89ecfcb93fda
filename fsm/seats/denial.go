package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file keeps the list of the people who were recently denied a seat (rule K16). A shortage, or episode, is a
// period in which a product lacks seats; notifications report how many people it has affected. A hosted customer is one
// of several companies that a vendor serves from this cluster.

// The list of recent denials has up to maxDenials entries, and covers denialRetentionMs milliseconds.
const (
	maxDenials        = 10_000
	denialRetentionMs = base.DayMs
)

// Denial sums up one person's recent denials of one product in one pool. It is immutable.
type Denial struct {
	*fsmpb.DenialRecord
	store.Hashed
}

// Message implements store.Row.
func (d *Denial) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindDenial, d.DenialRecord
}

// Person returns the name under which the denial is listed. If the pool's login domain is example.com, then "ann" and
// "ann@example.com" are both the person "ann" (rule W1).
func (d *Denial) Person() string {
	if d.AtLoginDomain {
		return LoginOf(d.User)
	}
	return d.User
}

// LacksSeats reports whether the pool's seats were all taken, or it had none at all.
func (d *Denial) LacksSeats() bool {
	code := refusals.Code(d.Refusal.GetCode())
	if code.Is(refusals.Scarce) {
		return true
	}
	// CountAboveLimit means that the request is larger than the pool. If the pool has no seats at all, the refusal
	// gives the reason in a fact called "why".
	return code == refusals.CountAboveLimit && refusals.Fact(d.Refusal, "why") != nil
}

// denialPrefix returns the start of the table keys of a person's denials of a product, in all pools.
func denialPrefix(product, person string) string { return product + "\x00" + person + "\x00" }

func (d *Denial) key() string {
	return denialPrefix(d.Product, d.Person()) + store.NameKey(d.Pool, d.Customer)
}

// denialAge is the key of the index that orders denials by time. Every denial is indexed under the customer "", which
// gives the order for the whole cluster. A customer's denial is indexed a second time under that customer.
type denialAge struct {
	customer string
	ms       int64
	key      string
}

func (a denialAge) less(b denialAge) bool {
	return cmp.Or(cmp.Compare(a.customer, b.customer), cmp.Compare(a.ms, b.ms), cmp.Compare(a.key, b.key)) < 0
}

func (t *Tables) indexDenial(direction store.Direction, d *Denial) {
	key := d.key()
	store.UpdateIndex(&t.denialAge, direction, denialAge{"", d.LastMs, key})
	if d.Customer != "" {
		store.UpdateIndex(&t.denialAge, direction, denialAge{d.Customer, d.LastMs, key})
	}
}

// SetDenial stores and indexes an entry of the list of denials.
func (s *State) SetDenial(r *fsmpb.DenialRecord) {
	d := &Denial{DenialRecord: r}
	key := d.key()
	if old, ok := s.DenialTable.Get(key); ok {
		s.indexDenial(store.Remove, old)
	}
	s.DenialTable.Set(&s.Checksum, key, d)
	s.indexDenial(store.Add, d)
}

func (s *State) dropDenial(key string) {
	d, _ := s.DenialTable.Get(key)
	s.DenialTable.Delete(&s.Checksum, key)
	s.indexDenial(store.Remove, d)
}

// DropDenials deletes the entries that match.
func (s *State) DropDenials(matches func(*Denial) bool) {
	for _, d := range s.DenialTable.Rows.Values() {
		if matches(d) {
			s.dropDenial(d.key())
		}
	}
}

// noteDenial records that a request was denied at a wall time. p is nil if the request found no pool.
func (s *State) noteDenial(p *Pool, ask *fsmpb.Checkout, refusal *fsmpb.Refusal, atMs int64) {
	if p != nil {
		s.countDenial(p, ask.Product, refusal.Code)
	}
	gotOtherFeature := refusals.Code(refusal.Code) == Substituted // a monitored server granted another feature instead
	tooOld := s.Now.WallMs-atMs >= denialRetentionMs              // possible for a line of a monitored server's log
	if !s.HasRule(rules.DenialsAreListed) || gotOtherFeature || tooOld {
		return
	}
	d := &Denial{DenialRecord: &fsmpb.DenialRecord{
		Product: ask.Product, User: ask.User, Client: ask.Client, FirstMs: atMs, LastMs: atMs, Times: 1,
		// Leave out the refusal's hint. Its wording differs between builds, and all nodes must store the same.
		Refusal: &fsmpb.Refusal{Code: refusal.Code, Facts: slices.Clone(refusal.Facts)},
	}}
	if p != nil {
		d.Pool = p.Name
		d.Customer = s.CustomerOf(p.Contract)
		d.AtLoginDomain = s.personIn(p, ask.User) != ask.User // personIn strips the pool's login domain
	} else {
		d.Customer = s.customerOfRequestWithoutPool(ask)
	}
	if old, ok := s.DenialTable.Get(d.key()); ok {
		d.continueFrom(old)
	} else {
		s.makeRoomForDenial(d.Customer)
	}
	if p != nil && d.LacksSeats() {
		s.countInShortage(d.DenialRecord)
	}
	s.SetDenial(d.DenialRecord)
}

// customerOfRequestWithoutPool returns the customer under whom a denial is listed if the request found no pool, or "".
// It takes the first customer that the request points to. ask.Choice describes the pools that licet could choose from.
func (s *State) customerOfRequestWithoutPool(ask *fsmpb.Checkout) string {
	ownerOfChoicePools := s.CustomerOfScope(roles.Scope{Pools: ask.Choice.GetPools()})
	return cmp.Or(s.Command.GetCustomer(), ask.Choice.GetCustomer(), s.CustomerOfPool(ask.Pool), ownerOfChoicePools)
}

// continueFrom adds a person's earlier denials to a new entry, unless they got a seat in between, or the earlier
// denials are too old to be listed.
func (d *Denial) continueFrom(old *Denial) {
	d.EpisodeMs = old.EpisodeMs // identifies the shortage in which the person has already been counted
	if old.ServedMs == 0 && d.LastMs-old.LastMs < denialRetentionMs {
		d.FirstMs = min(d.FirstMs, old.FirstMs)
		d.LastMs = max(d.LastMs, old.LastMs)
		d.Times += old.Times
	}
}

// makeRoomForDenial drops outdated entries. At a limit, it also drops the oldest entry: the customer's own if they
// have used up their quota (rule M6), and otherwise the cluster's.
func (s *State) makeRoomForDenial(customer string) {
	if s.IsHosted(customer) {
		from := denialAge{customer: customer}
		to := denialAge{customer: customer + "\x00"} // sorts directly after all of the customer's keys
		if own, full := contracts.OldestBetween(s.denialAge, from, to, contracts.MaxCustomerDenials); full {
			s.dropDenial(own.key)
		}
	}
	for range base.ForgetAtOnce { // limits the work of one command
		oldest, ok := s.denialAge.Keys.Min()
		if !ok {
			return
		}
		isRecent := s.Now.WallMs-oldest.ms < denialRetentionMs
		if isRecent && s.DenialTable.Len() < maxDenials {
			return
		}
		s.dropDenial(oldest.key)
	}
}

// RecentDenials returns the list of denials at wall time nowMs, newest first. A customer's view has only their own.
func (t *Tables) RecentDenials(nowMs int64) (list []*Denial) {
	from := denialAge{customer: t.OnlyCustomer, ms: nowMs - denialRetentionMs + 1}
	for k := range store.KeysWhile(t.denialAge, from, func(k denialAge) bool { return k.customer == from.customer }) {
		d, _ := t.DenialTable.Get(k.key)
		list = append(list, d)
	}
	slices.Reverse(list)
	return list
}

// KeepDenialsOf replaces a restored backup's denials and shortages with the present ones, so that no shortage is
// reported twice.
func (s *State) KeepDenialsOf(present *Tables) {
	s.DropDenials(func(*Denial) bool { return true })
	for _, d := range present.DenialTable.Rows.Values() {
		s.SetDenial(d.DenialRecord)
	}
	store.DeleteRows(&s.Checksum, s.ShortageTable, func(*ProductShortage) bool { return true })
	for _, shortage := range present.ShortageTable.Rows.Values() {
		s.SetShortage(shortage.ShortageRecord)
	}
}
