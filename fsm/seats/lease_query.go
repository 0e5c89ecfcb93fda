package seats

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Lease looks up a lease by its id. It returns a refusal if the lease has ended or never existed.
func (t *Tables) Lease(id uint64) (*fsmpb.LeaseStatus, *fsmpb.Refusal) {
	l, refusal := t.FindLease(id)
	if refusal != nil {
		return nil, refusal
	}
	return t.StatusOfLease(l), nil
}

// LeaseLastsUntil reports whether a lease exists, and does not end before a time on the lease clock.
func (t *Tables) LeaseLastsUntil(id uint64, leaseClockMs int64) bool {
	l, ok := t.LeaseTable.Get(id)
	return ok && l.EndsMs >= leaseClockMs
}

// LeaseOrTicketOwner returns the pool and user of a stored lease or ticket, even an expired one. The other id is 0.
func (t *Tables) LeaseOrTicketOwner(leaseID, ticketID uint64) (pool, user string, ok bool) {
	if l, ok := t.LeaseTable.Get(leaseID); ok {
		return l.Pool, l.User, true
	}
	if ticket, ok := t.TicketTable.Get(ticketID); ok {
		return ticket.Ask.Pool, ticket.Ask.User, true
	}
	return "", "", false
}

// PoolLeases returns up to limit leases of a pool, the withdrawn ones last.
func (t *Tables) PoolLeases(p *Pool, limit int) []*Lease {
	return lists.UpTo(limit, rowsIn(t.LeaseTable, t.leasesByPool, PoolKey{Pool: p.ID}))
}

// leasesByUser returns all leases of a pool with those of each user together, and the withdrawn ones last.
func (t *Tables) leasesByUser(p *Pool) []*Lease {
	leases := t.PoolLeases(p, math.MaxInt)
	groups := make(map[*Lease]uint64, len(leases))
	for _, l := range leases {
		groups[l] = cmp.Or(l.poolKey().group, store.Hash64(l.User)) // withdrawn leases have the highest groups
	}
	slices.SortFunc(leases, func(a, b *Lease) int { return cmp.Or(cmp.Compare(groups[a], groups[b]), byAge(a, b)) })
	return leases
}

// LeasesByAge returns all leases of a pool, the oldest first.
func (t *Tables) LeasesByAge(p *Pool) []*Lease {
	return slices.SortedFunc(rowsIn(t.LeaseTable, t.leasesByPool, PoolKey{Pool: p.ID}), byAge)
}

func byAge(a, b *Lease) int { return cmp.Compare(a.ID, b.ID) }

func (t *Tables) hasLeases(p *Pool) bool { return len(t.PoolLeases(p, 1)) > 0 }

func (t *Tables) needsDraining(p *Pool) bool {
	first := t.PoolLeases(p, 1) // the leases that need no more work sort last
	return len(first) > 0 && !first[0].isDrained(p) || t.HasTickets(p)
}

// leaseNameKey finds a lease by its login or project. Hashes can collide, so a search must also compare the lease.
type leaseNameKey struct{ hash, id uint64 }

// newLeaseNameKey needs no strong hash. An attacker could slow a search down with colliding names, but could do the
// same by checking out many leases under the name itself.
func newLeaseNameKey(name string, id uint64) leaseNameKey {
	return leaseNameKey{store.QuickHash(person.Login(name)), id}
}

// idsPerRun is the length of a run, which is a block of consecutive lease ids. The index is sorted by run, then by
// hash, then by id. All new leases thus go into the last run, whose part of the index stays in the processor's cache.
// In return, a search needs one look-up for each run that still has a lease.
const idsPerRun = 2048

func (a leaseNameKey) less(b leaseNameKey) bool {
	if a.id/idsPerRun == b.id/idsPerRun && a.hash != b.hash {
		return a.hash < b.hash
	}
	return a.id < b.id
}

// leasesByName yields in id order the leases after an id whose user or project has exactly this name.
func (t *Tables) leasesByName(name string, after uint64) iter.Seq[*Lease] {
	hasName := func(l *Lease) bool { return l.User == name || l.Project() == name }
	return lists.Where(t.leasesByLogin(name, after), hasName)
}

// leasesByLogin also yields the leases under the name's other spellings, and those whose hash is merely the same.
func (t *Tables) leasesByLogin(name string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		want := newLeaseNameKey(name, after+1)
		for {
			k, found := store.FirstFrom(t.leaseTerms, want)
			if !found {
				return
			}
			runStart := k.id - k.id%idsPerRun
			switch {
			case k.hash == want.hash:
				if l, _ := t.LeaseTable.Get(k.id); !yield(l) {
					return
				}
				want.id = k.id + 1
			case k.hash < want.hash:
				want.id = runStart // the look-up has landed in a later run, before the name's place
			default:
				want.id = runStart + idsPerRun // the look-up has passed the name's place in this run
			}
		}
	}
}

// StatusOfLease describes a stored lease, even if it has ended.
func (t *Tables) StatusOfLease(l *Lease) *fsmpb.LeaseStatus {
	return t.leaseStatus(t.PoolByID(l.PoolID), l)
}

// leaseStatus describes a lease of pool p to a caller, without the fields that only the state machine needs.
func (t *Tables) leaseStatus(p *Pool, l *Lease) *fsmpb.LeaseStatus {
	// The status and its record have the same lifetime, so allocate them together.
	var both struct {
		status fsmpb.LeaseStatus
		record fsmpb.LeaseRecord
	}
	status := &both.status
	status.Lease = l.Record(&both.record)
	both.record.Reserved, both.record.Reservation = t.shownReservation(p, l.Product, l.Held, l.reserverKey)
	status.EndsMs = t.leaseEndsMs(p, l)
	status.Watched = p.Monitoring != nil
	status.SharedWith = t.sharedWith(p, l)
	if !l.Borrow {
		status.IdleAfter = t.idleAfter(p, l.Product)
	}
	if l.HomeNodes != nil {
		status.Anchor = t.homeNodeStatus(p, l)
		status.Lease.Anchorage = nil
	}
	if l.Withdrawn() {
		status.Lease.Anchorage = &fsmpb.Anchorage{
			Withdrawn: l.HomeNodes.Withdrawn, AwaitsHolder: l.HomeNodes.AwaitsHolder,
		}
		status.EndsMs = cmp.Or(t.awaitedUntilMs(l), status.EndsMs)
	}
	if len(p.Seats) > 0 {
		for _, n := range l.ResourceNumbers() {
			status.SeatNames = append(status.SeatNames, p.resourceNumbered(n).GetName())
		}
	}
	status.Lease.Charge = t.chargeOf(p, l)
	status.Lease.Holder = nil
	status.Lease.Lines = nil
	status.Lease.OtherLogins = nil
	status.Lease.SignIn = ""
	return status
}

func (t *Tables) leaseEndsMs(p *Pool, l *Lease) int64 {
	return min(t.wallEndMs(l), t.usableUntilMs(p, l))
}

func (t *Tables) wallEndMs(l *Lease) int64 {
	if l.Borrow {
		return l.EndsMs
	}
	return l.EndsMs + t.Now.PauseMs
}

// FindLease finds a lease that is in force. Otherwise it says whether the lease has ended, or never existed.
func (t *Tables) FindLease(id uint64) (*Lease, *fsmpb.Refusal) {
	l, ok := t.LeaseTable.Get(id)
	switch {
	case ok && !l.Lingering && !t.LeaseHasEnded(l):
		return l, nil
	case !ok && t.isForgotten(id):
		return nil, refusals.New(refusals.LeaseEnded, "lease", id, "cause", "forgotten")
	case ok || id != 0 && id <= t.Counters.LastLease:
		return nil, refusals.New(refusals.LeaseEnded, "lease", id)
	}
	return nil, refusals.New(refusals.LeaseNotFound, "lease", id)
}

// LeaseHasEnded reports whether a lease has ended for good, even if no Expire command has removed it yet (rule K2).
func (t *Tables) LeaseHasEnded(l *Lease) bool {
	now := t.Now.LeaseMs()
	if l.Borrow {
		now = t.Now.WallMs
	}
	return now >= l.keptUntilMs() || l.Withdrawn() || t.PoolHasEnded(t.PoolByID(l.PoolID))
}

// leaseOfHolder finds a lease that is in force, and checks that holder is the hash of its handle (rule K6). No handle
// fits an external lease, which another license server granted.
func (t *Tables) leaseOfHolder(id uint64, holder []byte) (*Lease, *fsmpb.Refusal) {
	if err := checkHandleHash(holder); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, refusal := t.FindLease(id)
	otherHandle := refusal == nil && (l.IsExternal() || !bytes.Equal(l.HandleHash[:], holder))
	switch {
	case otherHandle && !l.Borrow && t.HasRule(rules.RestoresKeepLeases) && t.isForgotten(id):
		// Another cluster's backup has replaced the caller's lease with one of the same id.
		return nil, refusals.New(refusals.LeaseEnded, "lease", id, "cause", "forgotten")
	case otherHandle:
		return nil, refusals.New(refusals.NotHolder, "lease", id)
	case refusal.GetCode() == string(refusals.LeaseEnded) && !t.isForgotten(id):
		return nil, t.WhyEnded(id, holder)
	}
	return l, refusal
}

// LeaseFilter selects leases. An empty field matches every lease.
type LeaseFilter struct {
	MatchesUserOrHost func(string) bool // must be true for the name of the lease's user or host
	Selects           func(*Lease) bool
	InPool            func(string) bool // it is called for every lease that is read
	Pool, Project     string
	Users             []string // the spellings of one user's name (rule N1), as a login or as an address
	After             uint64   // the id after which the list starts
	Limit             int

	tables *Tables
}

// matches reports whether the filter selects a lease. It never selects a standby lease, which has no user.
func (f *LeaseFilter) matches(l *Lease) bool {
	return (f.InPool == nil || f.InPool(l.Pool)) &&
		l.ID > f.After && l.Standby() == nil &&
		(f.Pool == "" || l.Pool == f.Pool) &&
		(len(f.Users) == 0 || f.tables.IsPersonIn(l.Pool, l.User, f.Users...)) &&
		(f.Project == "" || l.Project() == f.Project) &&
		(f.Selects == nil || f.Selects(l)) &&
		(f.MatchesUserOrHost == nil || f.MatchesUserOrHost(l.Client) ||
			f.MatchesUserOrHost(f.tables.DomainIn(l.Pool).Address(l.User)))
}

// DomainIn returns a pool's login domain, or that of the view's company if there is no such pool (rule W1).
func (t *Tables) DomainIn(pool string) person.Domain {
	if p, ok := t.PoolTable.Get(pool); ok {
		return p.Domain()
	}
	return t.LoginDomainOf(t.OnlyCustomer)
}

// PoolDomains returns the distinct login domains of the view's pools, including "" if a pool has none.
func (t *Tables) PoolDomains() []person.Domain {
	return lists.SortedSet(lists.Map(t.PoolDefinitions(), (*Pool).Domain))
}

// IsPersonIn reports whether a search for any of the names finds a user of a pool (rule R6). The pool may be unknown.
func (t *Tables) IsPersonIn(pool, user string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		if person.Login(name) != person.Login(user) {
			return false
		}
		p, ok := t.PoolTable.Get(pool)
		domain := t.DomainIn(pool)
		return domain.Parse(name).Is(domain.Parse(user)) || ok && p.CompanyDomain.Address(name) == user
	})
}

// Leases returns the view's leases that match the filter in id order, including those that linger.
func (t *Tables) Leases(f LeaseFilter) []*fsmpb.LeaseStatus {
	f.tables = t
	f.Users = NormaliseList(f.Users)
	indexedNames := f.Users
	if len(indexedNames) == 0 && f.Project != "" {
		indexedNames = []string{f.Project}
	}
	// Many customers may use the same names, so reading one customer's leases is faster than using the index by name.
	if t.OnlyCustomer != "" || len(indexedNames) == 0 {
		return lists.Map(lists.UpTo(f.Limit, t.matchingLeases(&f)), t.StatusOfLease)
	}
	var list []*Lease
	for _, name := range indexedNames {
		list = append(list, lists.UpTo(f.Limit, lists.Where(t.leasesByLogin(name, f.After), f.matches))...)
	}
	slices.SortFunc(list, byAge)
	return lists.Map(lists.UpTo(f.Limit, slices.Values(slices.Compact(list))), t.StatusOfLease)
}

// Seats yields all pools, then all leases, then all tickets. Each has the form of an outcome, so that a report that
// replays the audit trail can start from the present state.
func (t *Tables) Seats(yield func(*fsmpb.Outcome) bool) {
	more := true // once yield has returned false, it must not be called again
	t.ascendPools("", func(p *Pool) bool {
		more = yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{Pool: p.Proto()}}})
		return more
	})
	for l := range t.matchingLeases(new(LeaseFilter)) {
		if !more || !yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: t.StatusOfLease(l)}}) {
			return
		}
	}
	for _, ticket := range t.viewTickets() {
		if !more || !yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Ticket{Ticket: t.statusWithoutPosition(ticket)}}) {
			return
		}
	}
}

// SeatsOf returns up to limit leases and up to limit tickets of one person, in the pools that pass the filter. users
// holds the spellings of the name (rule N1). It does not scan other people's leases.
func (t *Tables) SeatsOf(users []string, inPool func(pool string) bool, limit int) (
	leases []*fsmpb.LeaseStatus, tickets []*fsmpb.TicketStatus,
) {
	f := LeaseFilter{Users: NormaliseList(users), InPool: inPool, Limit: limit}
	endedOrLingering := func(status *fsmpb.LeaseStatus) bool {
		_, refusal := t.FindLease(status.Lease.Id)
		return refusal != nil
	}
	leases = slices.DeleteFunc(t.Leases(f), endedOrLingering)

	pools := lists.SortedSet(slices.Concat(lists.Map(f.Users, t.poolsWithTicketsOf)...))
	for _, p := range lists.Map(pools, t.PoolDefinition) {
		if !inPool(p.Name) || t.OnlyCustomer != "" && t.CustomerOf(p.Contract) != t.OnlyCustomer {
			continue
		}
		users := slices.Concat(f.Users, lists.Map(f.Users, p.CompanyDomain.Address))
		keyOf := func(name string) string { return t.personIn(p, name) }
		for _, user := range lists.SortedSet(lists.Map(users, keyOf)) {
			tickets = append(tickets, t.UserTicketStatuses(p, user, limit-len(tickets))...)
		}
	}
	return leases, tickets
}

// UserTicketStatuses returns up to limit unexpired tickets that a person has in a pool.
func (t *Tables) UserTicketStatuses(p *Pool, user string, limit int) []*fsmpb.TicketStatus {
	own := func(x *Ticket) bool { return t.ticketAlive(x) && x.PoolID == p.ID }
	return lists.Map(lists.UpTo(limit, lists.Where(t.ticketsOfUser(p, user), own)), t.TicketStatus)
}

// HandleHash returns the hash of a lease's or ticket's handle, or nil, for callers who may act without the handle.
func (t *Tables) HandleHash(leaseID, ticketID uint64) []byte {
	if l, ok := t.LeaseTable.Get(leaseID); ok {
		return l.HandleHash[:]
	}
	if ticket, ok := t.TicketTable.Get(ticketID); ok {
		return ticket.Ask.Holder
	}
	return nil
}

func (t *Tables) matchingLeases(f *LeaseFilter) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		ids, indexed := t.indexedLeaseIDs(f.Pool)
		if !indexed {
			t.LeaseTable.Rows.Ascend(f.After+1, func(_ uint64, l *Lease) bool { return !f.matches(l) || yield(l) })
			return
		}
		slices.Sort(ids)
		for _, id := range ids {
			if l, ok := t.LeaseTable.Get(id); ok && f.matches(l) && !yield(l) {
				return
			}
		}
	}
}

// MaxSortedLeases limits the leases of a pool that a listing sorts. For a bigger pool, a scan fills a page quickly.
const MaxSortedLeases = 10_000

// indexedLeaseIDs returns the unsorted ids of the leases that a listing must read, or false if it should scan them all.
func (t *Tables) indexedLeaseIDs(pool string) (ids []uint64, ok bool) {
	addUpTo := func(limit int, p *Pool) {
		more := func(k PoolKey) bool { return k.Pool == p.ID && len(ids) < limit }
		for k := range store.KeysWhile(t.leasesByPool, PoolKey{Pool: p.ID}, more) {
			ids = append(ids, k.ID)
		}
	}
	if p, found := t.PoolTable.Get(pool); found {
		addUpTo(MaxSortedLeases+1, p) // one more shows that there are too many
		return ids, len(ids) <= MaxSortedLeases
	}
	if t.OnlyCustomer == "" {
		return nil, pool != "" // an unknown pool has no leases
	}
	// A scan would include other customers' leases, so use the index however many leases there are.
	for _, p := range t.PoolDefinitions() {
		addUpTo(math.MaxInt, p)
	}
	return ids, true
}

// TicketsAfter returns up to limit tickets after an id, in id order. A customer's view has only their own.
func (t *Tables) TicketsAfter(after uint64, limit int) []*Ticket {
	if t.OnlyCustomer == "" {
		return store.RowsAfter(t.TicketTable, after, limit)
	}
	return lists.UpTo(limit, lists.Where(slices.Values(t.viewTickets()), func(x *Ticket) bool { return x.ID > after }))
}

func (t *Tables) viewTickets() (list []*Ticket) {
	if t.OnlyCustomer == "" {
		return t.TicketTable.Rows.Values()
	}
	for _, p := range t.PoolDefinitions() {
		ofOtherPool := func(ticket *Ticket) bool { return ticket.PoolID != p.ID } // a ticket can wait in several
		list = append(list, slices.DeleteFunc(t.PoolTickets(p, math.MaxInt), ofOtherPool)...)
	}
	slices.SortFunc(list, func(a, b *Ticket) int { return cmp.Compare(a.ID, b.ID) })
	return list
}
