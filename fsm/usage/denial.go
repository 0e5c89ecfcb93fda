package usage

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// The state lists the people who were recently denied a seat (rule K16), and notifies a contract's contact address when
// a pool is short of seats (rule K17).

const (
	maxDenials        = 10_000
	denialRetentionMs = base.DayMs
)

// Denial sums up one person's recent denials of one product in one pool. A person is a user on a host, because many
// people may share a login. It is immutable.
type Denial struct {
	*fsmpb.DenialRecord
	store.Hashed
}

// Message implements store.Row.
func (d *Denial) Message(*store.Encoder) store.Message { return d.DenialRecord }

// Person returns the name under which the denial is listed: without the pool's login domain (rule W1).
func (d *Denial) Person() string {
	if d.AtLoginDomain {
		return person.Login(d.User)
	}
	return d.User
}

// LacksSeats reports whether the pool's seats were all taken, or it had none at all.
func (d *Denial) LacksSeats() bool {
	code := refusals.Code(d.Refusal.GetCode())
	// A request that is larger than its pool has the fact "why" only if the pool has no seats at all.
	return code.Is(refusals.Scarce) || code == refusals.CountAboveLimit && refusals.Fact(d.Refusal, "why") != nil
}

func denialPrefix(product, user, host string) string {
	return product + "\x00" + user + "\x00" + host + "\x00"
}

func (d *Denial) key() string {
	return denialPrefix(d.Product, d.Person(), d.Machine) + store.NameKey(d.Pool, d.Customer)
}

// denialAge orders denials by time: under the customer "" for the whole cluster, and again under their own customer.
type denialAge struct {
	customer string
	ms       int64
	key      string
}

func (a denialAge) less(b denialAge) bool {
	return cmp.Or(cmp.Compare(a.customer, b.customer), cmp.Compare(a.ms, b.ms), cmp.Compare(a.key, b.key)) < 0
}

func (s *State) indexDenial(direction store.Direction, d *Denial) {
	key := d.key()
	s.UpdateIndex(&s.denialAge, direction, denialAge{"", d.LastMs, key})
	if d.Customer != "" {
		s.UpdateIndex(&s.denialAge, direction, denialAge{d.Customer, d.LastMs, key})
	}
}

// SetDenial stores and indexes an entry of the list of denials.
func (s *State) SetDenial(r *fsmpb.DenialRecord) {
	d := &Denial{DenialRecord: r}
	key := d.key()
	if old, ok := s.DenialTable.Get(key); ok {
		s.indexDenial(store.Remove, old)
	}
	s.SetRow(&s.DenialTable, key, d)
	s.indexDenial(store.Add, d)
}

func (s *State) dropDenial(key string) {
	d := s.DenialTable.Row(key)
	s.DeleteRow(&s.DenialTable, key)
	s.indexDenial(store.Remove, d)
}

// DropDenials deletes the entries that match.
func (s *State) DropDenials(matches func(*Denial) bool) {
	for _, d := range s.DenialTable.Values() {
		if matches(d) {
			s.dropDenial(d.key())
		}
	}
}

// NoteDenial records that a request was denied at a wall time. p is nil if the request found no pool.
func (s *State) NoteDenial(p *pools.Pool, ask *fsmpb.Checkout, refusal *fsmpb.Refusal, atMs int64) {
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
	if s.HasRule(rules.DenialsTellHostsApart) {
		d.Machine = plain.ShortHostName(pools.MachineOf(ask))
	}
	if p != nil {
		d.Pool = p.Name
		d.Customer = s.CustomerOf(p.Contract)
		d.AtLoginDomain = s.PersonIn(p, ask.User) != ask.User // PersonIn strips the pool's login domain
	} else {
		d.Customer = cmp.Or(s.Command.GetCustomer(), ask.Choice.GetCustomer(), s.CustomerOfPool(ask.Pool),
			s.CustomerOfScope(roles.Scope{Pools: ask.Choice.GetPools()}))
	}
	if old, ok := s.DenialTable.Get(d.key()); ok {
		d.EpisodeMs = old.EpisodeMs // the shortage in which the person has already been counted
		if old.ServedMs == 0 && d.LastMs-old.LastMs < denialRetentionMs {
			d.FirstMs = min(d.FirstMs, old.FirstMs)
			d.LastMs = max(d.LastMs, old.LastMs)
			d.Times += old.Times
		}
	} else {
		s.makeRoomForDenial(d.Customer)
	}
	if p != nil && d.LacksSeats() {
		s.countInShortage(d.DenialRecord)
	}
	s.SetDenial(d.DenialRecord)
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
		if !ok || s.Now.WallMs-oldest.ms < denialRetentionMs && s.DenialTable.Len() < maxDenials {
			return
		}
		s.dropDenial(oldest.key)
	}
}

// RecentDenials returns the list of denials at wall time nowMs, newest first. A customer's view has only their own.
func (t *Tables) RecentDenials(nowMs int64) (list []*Denial) {
	from := denialAge{customer: t.OnlyCustomer, ms: nowMs - denialRetentionMs + 1}
	for k := range store.KeysWhile(t.denialAge, from, func(k denialAge) bool { return k.customer == from.customer }) {
		d := t.DenialTable.Row(k.key)
		list = append(list, d)
	}
	slices.Reverse(list)
	return list
}

// KeepDenialsOf gives a restored backup the present denials and shortages, so that none is reported twice.
func (s *State) KeepDenialsOf(present *Tables) {
	s.DropDenials(func(*Denial) bool { return true })
	for _, d := range present.DenialTable.Values() {
		s.SetDenial(d.DenialRecord)
	}
	s.DeleteRows(&s.ShortageTable, func(*ProductShortage) bool { return true })
	for _, shortage := range present.ShortageTable.Values() {
		s.SetShortage(shortage.ShortageRecord)
	}
}

// MarkDenialsServed records that a person has got a seat at a wall time.
func (s *State) MarkDenialsServed(p *pools.Pool, product, user, host string, atMs int64) {
	if s.DenialTable.Len() == 0 {
		return // the usual case, which needs no lookup
	}
	for _, d := range s.unservedDenials(p, product, user, host) {
		if atMs >= d.LastMs {
			d.ServedMs = atMs
			s.SetDenial(d)
		}
	}
}

// MarkDenialsQueued records that a person has joined a queue, and so no longer counts for a pending notification.
func (s *State) MarkDenialsQueued(p *pools.Pool, ask *fsmpb.Checkout) {
	for _, d := range s.unservedDenials(p, ask.Product, ask.User, pools.MachineOf(ask)) {
		d.Queued = true
		old, ok := s.ShortageTable.Get(store.NameKey(d.Pool, d.Product))
		if ok && old.People > 0 && old.SinceMs == d.EpisodeMs {
			shortage := store.Clone(old.ShortageRecord)
			shortage.People--
			d.EpisodeMs = 0
			s.SetShortage(shortage)
		}
		s.SetDenial(d)
	}
}

// unservedDenials returns copies of a person's unserved entries for a product, in any pool of the same company as p.
func (t *Tables) unservedDenials(p *pools.Pool, product, user, machine string) (list []*fsmpb.DenialRecord) {
	// Depending on its pool, an entry has the user's name with or without the login domain.
	for _, name := range slices.Compact([]string{user, t.PersonIn(p, user)}) {
		for _, host := range slices.Compact([]string{"", plain.ShortHostName(machine)}) { // "" covers all hosts
			for d := range store.RowsWithPrefix(t.DenialTable, denialPrefix(product, name, host)) {
				if d.ServedMs == 0 && !t.IsOfOtherCompany(d, p) {
					list = append(list, store.Clone(d.DenialRecord))
				}
			}
		}
	}
	return list
}

// IsOfOtherCompany reports whether a denied person can't be a user of a pool. Each hosted customer is a company, and
// all others together are one. A request without a pool may come from any.
func (t *Tables) IsOfOtherCompany(d *Denial, p *pools.Pool) bool {
	customer := t.CustomerOf(p.Contract)
	return d.Customer != customer && (t.IsHosted(d.Customer) || d.Pool != "" && t.IsHosted(customer))
}

const (
	notificationDelayMs = 30_000      // a notification waits for further denials, and for people to join the queue
	shortageQuietMs     = base.HourMs // without a denial for this long, a shortage is over
)

// shortagePausesMs has the minimum pause before a shortage's first notification, before its second, and so on. The last
// value repeats. Without pauses, a busy pool would send a notification each time that a seat changes hands.
var shortagePausesMs = []int64{0, 60_000, 15 * 60_000, 4 * base.HourMs}

// ProductShortage keeps the notifications about a full pool rare. It is immutable. An episode has these steps:
//
//  1. The first denial sets SinceMs, and People begins to count the denied users.
//  2. A notification reports them. People returns to 0, and while Reported is set, further denials are not counted.
//  3. A seat becomes free. That clears Reported, so the next denial begins a new episode.
type ProductShortage struct {
	*fsmpb.ShortageRecord
	store.Hashed
}

// Message implements store.Row.
func (x *ProductShortage) Message(*store.Encoder) store.Message { return x.ShortageRecord }

// DueMs returns the wall time at which the shortage needs a notification, or is over.
func (x *ProductShortage) DueMs() int64 {
	overMs := x.LastMs + shortageQuietMs
	if x.People == 0 {
		return overMs
	}
	pauseMs := shortagePausesMs[min(int(x.Notices), len(shortagePausesMs)-1)]
	// A shortage that is over is about to be deleted, so its last notification can't wait.
	return min(overMs, max(x.SinceMs+notificationDelayMs, x.NotifiedMs+pauseMs))
}

// IsDue reports whether the shortage needs a notification at wall time nowMs.
func (x *ProductShortage) IsDue(nowMs int64) bool { return x.People > 0 && nowMs >= x.DueMs() }

// IsOver reports whether the denials have stopped at wall time nowMs.
func (x *ProductShortage) IsOver(nowMs int64) bool { return nowMs-x.LastMs >= shortageQuietMs }

// SetShortage stores a shortage.
func (s *State) SetShortage(r *fsmpb.ShortageRecord) {
	s.SetRow(&s.ShortageTable, store.NameKey(r.Pool, r.Product), &ProductShortage{ShortageRecord: r})
}

// countInShortage counts a denied person for the next notification, and sets denial.EpisodeMs to count them only once.
func (s *State) countInShortage(denial *fsmpb.DenialRecord) {
	if s.Now.WallMs-denial.LastMs >= shortageQuietMs {
		return // an old line of a monitored server's log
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
	if !shortage.Reported && denial.EpisodeMs != shortage.SinceMs {
		denial.EpisodeMs = shortage.SinceMs
		shortage.People++
	}
	s.SetShortage(shortage)
}

// endShortageEpisode follows each checkout and check-in, since both show that a seat has become free.
func (s *State) endShortageEpisode(p *pools.Pool, product string) {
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
	p, exists := s.PoolTable().Get(pool)
	for _, shortage := range slices.Collect(store.RowsWithPrefix(s.ShortageTable, store.NameKey(pool, ""))) {
		if exists && shortage.IsDue(s.Now.WallMs) {
			n := &notices.Notice{
				Kind: notices.SeatsDenied, Contract: p.Contract, Address: s.notices.ContractContact(p.Contract),
				Pool: p.Name, Product: shortage.Product, Code: shortage.Code,
				People: shortage.People, SinceMs: shortage.SinceMs,
			}
			if customer := s.CustomerOf(p.Contract); s.IsHosted(customer) {
				n.Customer = customer
			}
			if !s.notices.IsNoticeIrrelevant(n) {
				notices.NewState(s.notices, s.Current).AddNotice(n)
			}
			next := store.Clone(shortage.ShortageRecord)
			next.People = 0
			next.Reported = true
			next.NotifiedMs = s.Now.WallMs
			next.Notices++
			s.SetShortage(next)
		}
		if !exists || shortage.IsOver(s.Now.WallMs) {
			s.DeleteRow(&s.ShortageTable, store.NameKey(pool, shortage.Product))
		}
	}
}

// Substituted is the reason for a monitored server's denial after which the program got another feature.
const Substituted refusals.Code = "got_another_feature"
