package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part keeps the list of the people who were recently denied a seat (rule K16). A shortage, or episode, is a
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

// markDenialsServed records in the list of denials that a person has got a seat.
func (s *State) markDenialsServed(p *Pool, product, user string, atMs int64) {
	for _, d := range s.unservedDenials(p, product, user) {
		if servedAfterDenial := atMs >= d.LastMs; servedAfterDenial {
			d.ServedMs = atMs
			s.SetDenial(d)
		}
	}
}

// markDenialsQueued records in the list of denials that a person has joined a queue.
func (s *State) markDenialsQueued(p *Pool, product, user string) {
	for _, d := range s.unservedDenials(p, product, user) {
		d.Queued = true
		s.uncountFromShortage(d)
		s.SetDenial(d)
	}
}

// unservedDenials returns copies of a user's entries for a product that are not yet marked as served. The entries may
// be from any pool of the same company as p.
func (t *Tables) unservedDenials(p *Pool, product, user string) (list []*fsmpb.DenialRecord) {
	if t.DenialTable.Len() == 0 {
		return nil
	}
	// Depending on its pool, an entry has the user's name with or without the login domain.
	spellings := slices.Compact([]string{user, t.personIn(p, user)})
	for _, name := range spellings {
		for d := range store.RowsWithPrefix(t.DenialTable, denialPrefix(product, name)) {
			if d.ServedMs == 0 && !t.isOfOtherCompany(d, p) {
				list = append(list, store.Clone(d.DenialRecord))
			}
		}
	}
	return list
}

// isOfOtherCompany reports whether an entry and a pool belong to different companies, whose users may have the
// same name. Each hosted customer is a separate company, and all other customers together count as one.
func (t *Tables) isOfOtherCompany(d *Denial, p *Pool) bool {
	customer := t.CustomerOf(p.Contract)
	switch {
	case d.Customer == customer:
		return false
	case t.IsHosted(d.Customer):
		return true
	case d.Pool == "":
		return false // the request found no pool, so it may have come from any company
	}
	return t.IsHosted(customer)
}

// When users are denied because a pool is full, the contract's contact address gets a notification. A ShortageRecord
// keeps these notifications rare. It goes through this cycle, which is called an episode:
//
//  1. The first denial sets SinceMs, and People begins to count the denied users.
//  2. A notification reports them. People returns to 0, and while Reported is set, further denials are not counted.
//  3. A seat becomes free. That clears Reported, so the next denial begins a new episode.
//
// After an hour without a denial, the shortage is over and its record is deleted.

const (
	// notificationDelayMs is how long a notification waits for further denials, and for people to join the queue
	// instead.
	notificationDelayMs = 30_000
	// shortageQuietMs is the time without a denial after which a shortage is over.
	shortageQuietMs = base.HourMs
)

// shortagePausesMs has the minimum pause before a shortage's first notification, before its second, and so on. The last
// value repeats. Without pauses, a busy pool would send a notification each time that a seat changes hands.
var shortagePausesMs = []int64{0, 60_000, 15 * 60_000, 4 * base.HourMs}

// ProductShortage tracks the episodes in which a pool has no free seat of a product (rule K17). It is immutable.
type ProductShortage struct {
	*fsmpb.ShortageRecord
	store.Hashed
}

// Message implements store.Row.
func (x *ProductShortage) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindShortage, x.ShortageRecord
}

// IsDue reports whether the shortage needs a notification at wall time nowMs.
func (x *ProductShortage) IsDue(nowMs int64) bool {
	if x.People == 0 {
		return false
	}
	alreadySent := int(x.Notices)
	pauseMs := shortagePausesMs[min(alreadySent, len(shortagePausesMs)-1)]
	dueMs := max(x.SinceMs+notificationDelayMs, x.NotifiedMs+pauseMs)
	// A shortage that is over is about to be deleted, so its last notification can't wait.
	return nowMs >= dueMs || x.IsOver(nowMs)
}

// IsOver reports whether the denials have stopped at wall time nowMs.
func (x *ProductShortage) IsOver(nowMs int64) bool { return nowMs-x.LastMs >= shortageQuietMs }

// SetShortage stores a shortage.
func (s *State) SetShortage(r *fsmpb.ShortageRecord) {
	s.ShortageTable.Set(&s.Checksum, store.NameKey(r.Pool, r.Product), &ProductShortage{ShortageRecord: r})
}

// countInShortage counts a denied person for the next notification. denial is the record of that person's repeated
// denials. To count them only once, it sets denial.EpisodeMs to the start of the episode.
func (s *State) countInShortage(denial *fsmpb.DenialRecord) {
	if s.Now.WallMs-denial.LastMs >= shortageQuietMs {
		return // the denial happened long ago, and was only now read from another license server's log
	}
	shortage := &fsmpb.ShortageRecord{Pool: denial.Pool, Product: denial.Product}
	if old, ok := s.ShortageTable.Get(store.NameKey(denial.Pool, denial.Product)); ok {
		shortage = store.Clone(old.ShortageRecord)
	}
	shortage.Code = denial.Refusal.Code
	shortage.LastMs = s.Now.WallMs
	if shortage.People == 0 {
		shortage.SinceMs = s.Now.WallMs
	}
	alreadyCounted := denial.EpisodeMs == shortage.SinceMs
	if !shortage.Reported && !alreadyCounted {
		denial.EpisodeMs = shortage.SinceMs
		shortage.People++
	}
	s.SetShortage(shortage)
}

// uncountFromShortage takes a person out of the count again, for example because they have joined the queue. It does
// nothing if the notification has gone out.
func (s *State) uncountFromShortage(denial *fsmpb.DenialRecord) {
	old, ok := s.ShortageTable.Get(store.NameKey(denial.Pool, denial.Product))
	if ok && old.People > 0 && old.SinceMs == denial.EpisodeMs {
		shortage := store.Clone(old.ShortageRecord)
		shortage.People--
		denial.EpisodeMs = 0
		s.SetShortage(shortage)
	}
}

// endShortageEpisode lets the next denial begin a new episode. It is called when seats of the product are checked in or
// out, since both show that a seat has become free.
func (s *State) endShortageEpisode(p *Pool, product string) {
	if s.ShortageTable.Len() == 0 {
		return // the usual case, which needs no lookup
	}
	if old, ok := s.ShortageTable.Get(store.NameKey(p.Name, product)); ok && old.Reported {
		shortage := store.Clone(old.ShortageRecord)
		shortage.Reported = false
		s.SetShortage(shortage)
	}
}

// ReportShortages creates the notifications that are due for a pool's shortages, and deletes those that are over.
func (s *State) ReportShortages(pool string) {
	p, exists := s.PoolTable.Get(pool)
	for _, shortage := range slices.Collect(store.RowsWithPrefix(s.ShortageTable, store.NameKey(pool, ""))) {
		if exists && shortage.IsDue(s.Now.WallMs) {
			s.reportShortage(p, store.Clone(shortage.ShortageRecord))
		}
		if !exists || shortage.IsOver(s.Now.WallMs) {
			s.ShortageTable.Delete(&s.Checksum, store.NameKey(pool, shortage.Product))
		}
	}
}

// reportShortage creates the notification for the current episode, and stores the shortage as reported.
func (s *State) reportShortage(p *Pool, shortage *fsmpb.ShortageRecord) {
	n := &notices.Notice{
		Kind: notices.SeatsDenied, Contract: p.Contract, Address: s.ContractContact(p.Contract),
		Pool: p.Name, Product: shortage.Product, Code: shortage.Code,
		People: shortage.People, SinceMs: shortage.SinceMs,
	}
	if customer := s.CustomerOf(p.Contract); s.IsHosted(customer) {
		n.Customer = customer
	}
	if !s.IsNoticeIrrelevant(n) {
		s.NoticeState(s.Current).AddNotice(n)
	}
	shortage.People = 0
	shortage.Reported = true
	shortage.NotifiedMs = s.Now.WallMs
	shortage.Notices++
	s.SetShortage(shortage)
}
