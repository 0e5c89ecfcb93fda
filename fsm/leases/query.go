package leases

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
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
	l, ok := t.leaseTable.Get(id)
	return ok && l.EndsMs >= leaseClockMs
}

// PoolLeases returns up to limit leases of a pool, the withdrawn ones last.
func (t *Tables) PoolLeases(p *pools.Pool, limit int) []*Lease {
	return lists.UpTo(limit, RowsIn(t.leaseTable, t.leasesByPool, PoolKey{Pool: p.ID}))
}

// LeasesByUser returns all leases of a pool with those of each user together, and the withdrawn ones last.
func (t *Tables) LeasesByUser(p *pools.Pool) []*Lease {
	leases := t.PoolLeases(p, math.MaxInt)
	groups := make(map[*Lease]uint64, len(leases))
	for _, l := range leases {
		groups[l] = cmp.Or(l.poolKey().Group, store.Hash64(l.User)) // withdrawn leases have the highest groups
	}
	slices.SortFunc(leases, func(a, b *Lease) int { return cmp.Or(cmp.Compare(groups[a], groups[b]), byAge(a, b)) })
	return leases
}

// LeasesByAge returns all leases of a pool, the oldest first.
func (t *Tables) LeasesByAge(p *pools.Pool) []*Lease {
	return slices.SortedFunc(RowsIn(t.leaseTable, t.leasesByPool, PoolKey{Pool: p.ID}), byAge)
}

func byAge(a, b *Lease) int { return cmp.Compare(a.ID, b.ID) }

// HasLeases reports whether a pool has any lease, even a withdrawn one.
func (t *Tables) HasLeases(p *pools.Pool) bool { return len(t.PoolLeases(p, 1)) > 0 }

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

// LeasesByName yields in id order the leases after an id whose user or project has exactly this name.
func (t *Tables) LeasesByName(name string, after uint64) iter.Seq[*Lease] {
	hasName := func(l *Lease) bool { return l.User == name || l.Project() == name }
	return lists.Where(t.LeasesByLogin(name, after), hasName)
}

// LeasesByLogin also yields the leases under the name's other spellings, and those whose hash is merely the same.
func (t *Tables) LeasesByLogin(name string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		want := newLeaseNameKey(name, after+1)
		for {
			k, found := store.FirstFrom(t.leaseNames, want)
			if !found {
				return
			}
			runStart := k.id - k.id%idsPerRun
			switch {
			case k.hash == want.hash:
				if l := t.leaseTable.Row(k.id); !yield(l) {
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
	return t.LeaseStatus(t.PoolByID(l.PoolID), l)
}

// LeaseStatus describes a lease of pool p to a caller, without the fields that only the state machine needs.
func (t *Tables) LeaseStatus(p *pools.Pool, l *Lease) *fsmpb.LeaseStatus {
	// The status and its record have the same lifetime, so allocate them together.
	var both struct {
		status fsmpb.LeaseStatus
		record fsmpb.LeaseRecord
	}
	status := &both.status
	status.Lease = l.Record(&both.record)
	both.record.Reserved, both.record.Reservation = t.ShownReservation(p, l.Product, l.Held, l.ReserverKey)
	status.EndsMs = t.LeaseEndsMs(p, l)
	status.Watched = p.Monitoring != nil
	status.SharedWith = t.sharedWith(p, l)
	if !l.Borrow {
		status.IdleAfter = t.IdleAfter(p, l.Product)
	}
	if l.HomeNodes != nil {
		status.Anchor = t.HomeNodeStatus(p, l)
		status.Lease.Anchorage = nil
	}
	if l.Withdrawn() {
		status.Lease.Anchorage = &fsmpb.Anchorage{
			Withdrawn: l.HomeNodes.Withdrawn, AwaitsHolder: l.HomeNodes.AwaitsHolder,
		}
		status.EndsMs = cmp.Or(t.AwaitedUntilMs(l), status.EndsMs)
	}
	if len(p.Seats) > 0 {
		for _, n := range l.ResourceNumbers() {
			status.SeatNames = append(status.SeatNames, p.ResourceNumbered(n).GetName())
		}
	}
	status.Lease.Charge = t.ChargeOf(p, l)
	status.Lease.Holder = nil
	status.Lease.Lines = nil
	status.Lease.OtherLogins = nil
	status.Lease.SignIn = ""
	return status
}

// LeaseEndsMs is WallEndMs, unless the lease's pool, contracts or person's access end sooner.
func (t *Tables) LeaseEndsMs(p *pools.Pool, l *Lease) int64 {
	return min(t.WallEndMs(l), t.usableUntilMs(p, l))
}

// WallEndMs returns a lease's end on the wall clock.
func (t *Tables) WallEndMs(l *Lease) int64 {
	if l.Borrow {
		return l.EndsMs
	}
	return l.EndsMs + t.Now.PauseMs
}

// FindLease finds a lease that is in force. Otherwise it says whether the lease has ended, or never existed.
func (t *Tables) FindLease(id uint64) (*Lease, *fsmpb.Refusal) {
	l, ok := t.leaseTable.Get(id)
	switch {
	case ok && !l.Lingering && !t.LeaseHasEnded(l):
		return l, nil
	case !ok && t.IsForgotten(id):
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
	return now >= l.KeptUntilMs() || l.Withdrawn() || t.PoolHasEnded(t.PoolByID(l.PoolID))
}

// LeaseOfHolder finds a lease that is in force, and checks that holder is the hash of its handle (rule K6). No handle
// fits an external lease, which another license server granted.
func (t *Tables) LeaseOfHolder(id uint64, holder []byte) (*Lease, *fsmpb.Refusal) {
	if err := CheckHandleHash(holder); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, refusal := t.FindLease(id)
	otherHandle := refusal == nil && (l.IsExternal() || !bytes.Equal(l.HandleHash[:], holder))
	switch {
	case otherHandle && !l.Borrow && t.HasRule(rules.RestoresKeepLeases) && t.IsForgotten(id):
		// Another cluster's backup has replaced the caller's lease with one of the same id.
		return nil, refusals.New(refusals.LeaseEnded, "lease", id, "cause", "forgotten")
	case otherHandle:
		return nil, refusals.New(refusals.NotHolder, "lease", id)
	case refusal.GetCode() == string(refusals.LeaseEnded) && !t.IsForgotten(id):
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

// Leases returns the view's leases that match the filter in id order, including those that linger.
func (t *Tables) Leases(f LeaseFilter) []*fsmpb.LeaseStatus {
	f.tables = t
	f.Users = groups.NormaliseList(f.Users)
	indexedNames := f.Users
	if len(indexedNames) == 0 && f.Project != "" {
		indexedNames = []string{f.Project}
	}
	// Many customers may use the same names, so reading one customer's leases is faster than using the index by name.
	if t.OnlyCustomer != "" || len(indexedNames) == 0 {
		return lists.Map(lists.UpTo(f.Limit, t.MatchingLeases(&f)), t.StatusOfLease)
	}
	var list []*Lease
	for _, name := range indexedNames {
		list = append(list, lists.UpTo(f.Limit, lists.Where(t.LeasesByLogin(name, f.After), f.matches))...)
	}
	slices.SortFunc(list, byAge)
	return lists.Map(lists.UpTo(f.Limit, slices.Values(slices.Compact(list))), t.StatusOfLease)
}

// MatchingLeases yields the view's leases that match a filter, in id order.
func (t *Tables) MatchingLeases(f *LeaseFilter) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		ids, indexed := t.indexedLeaseIDs(f.Pool)
		if !indexed {
			t.leaseTable.Rows.Ascend(f.After+1, func(_ uint64, l *Lease) bool { return !f.matches(l) || yield(l) })
			return
		}
		slices.Sort(ids)
		for _, id := range ids {
			if l, ok := t.leaseTable.Get(id); ok && f.matches(l) && !yield(l) {
				return
			}
		}
	}
}

// MaxSortedLeases limits the leases of a pool that a listing sorts. For a bigger pool, a scan fills a page quickly.
const MaxSortedLeases = 10_000

// indexedLeaseIDs returns the unsorted ids of the leases that a listing must read, or false if it should scan them all.
func (t *Tables) indexedLeaseIDs(pool string) (ids []uint64, ok bool) {
	addUpTo := func(limit int, p *pools.Pool) {
		more := func(k PoolKey) bool { return k.Pool == p.ID && len(ids) < limit }
		for k := range store.KeysWhile(t.leasesByPool, PoolKey{Pool: p.ID}, more) {
			ids = append(ids, k.ID)
		}
	}
	if p, found := t.PoolTable().Get(pool); found {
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

// LeaseCount returns the number of leases, without lingering and standby ones. An expired lease counts until an
// Expire command removes it. It takes constant time.
func (t *Tables) LeaseCount() int {
	return t.leaseTable.Len() - t.lingeringLeases.Keys.Len() - t.StandbyCount()
}

// HolderFinder returns a function that reports whether a denied person has a seat of the product on that host, and so
// was denied only a further one. It reads each login's leases once.
func (t *Tables) HolderFinder() func(*usage.Denial) bool {
	type place struct{ login, product, host string }
	leases, isRead := map[place][]*Lease{}, map[string]bool{}
	return func(d *usage.Denial) bool {
		login := person.Login(d.User)
		if !isRead[login] {
			isRead[login] = true
			for l := range t.LeasesByLogin(login, 0) {
				key := place{login, l.Product, plain.ShortHostName(l.HostName())}
				leases[key] = append(leases[key], l)
			}
		}
		return slices.ContainsFunc(leases[place{login, d.Product, d.Machine}], func(l *Lease) bool {
			p := t.PoolByID(l.PoolID)
			return !l.Lingering && !t.LeaseHasEnded(l) && t.PersonIn(p, l.User) == t.PersonIn(p, d.User) &&
				!t.usage.IsOfOtherCompany(d, p)
		})
	}
}

// NeedsNewSeat reports whether one more session of the holding adds a seat to a counter, given how many other sessions
// of the holding are in that counter. With three sessions per seat, the first, fourth and seventh do.
func (ref HoldingRef) NeedsNewSeat(otherSessions uint64) bool {
	return otherSessions == 0 || ref.SessionsPerSeat != 0 && otherSessions%uint64(ref.SessionsPerSeat) == 0
}

// Bounds of HostsInLimit: the hosts that it names, and the leases that it reads.
const (
	maxHostsInLimit = 3
	maxLeasesRead   = 1000
)

// HostsInLimit returns the first few hosts on which a user's seats count towards a limit, only for a denial's text.
func (t *Tables) HostsInLimit(pool, limit, user string) (hosts []string) {
	p := t.PoolDefinition(pool)
	if p == nil {
		return nil
	}
	person := t.PersonIn(p, plain.Lower(user))
	isLimit := func(c pools.LimitCounter) bool { return c.Name == limit }
	for _, l := range lists.UpTo(maxLeasesRead, t.LeasesByLogin(person, 0)) {
		counts := l.PoolID == p.ID && t.PersonIn(p, l.User) == person && l.Standby() == nil &&
			slices.ContainsFunc(t.HolderOf(p, l).LimitCounters(l.Product), isLimit)
		if counts && len(hosts) < maxHostsInLimit {
			lists.AddOnce(&hosts, l.Client)
		}
	}
	return hosts
}

// LeasesOfToken returns the number of leases that an API token with limits holds, including lingering ones.
func (t *Tables) LeasesOfToken(token uint64) uint64 {
	n, _ := t.tokenLeases.Get(token)
	return n
}
