package seats

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A borrow is locked to the machine whose fingerprint came with the request, unless it is portable and no contract
// demands a lock (rule K12). A user may have lost its token, or the whole machine. The next borrow then replaces the
// lost one, so that nobody is locked out by their own borrow (rules K11, K13). Tables.Borrowers lists each borrow once
// for each kind of search:
//
//	user      machine key  finds
//	ann       anyMachine   all of Ann's borrows
//	ann       hostKey      her borrows on a host of that name, whatever its fingerprint
//	ann       lockedKey    her borrows that are locked to one machine
//	ann       portableKey  her borrows without a lock for one client name
//	anyLogin  lockedKey    everybody's borrows that are locked to one machine
//	anyLogin  hostKey      everybody's locked borrows on a host of that name
//
// If a contract counts machines, all logins of a machine share its borrow. Bob's request then extends Ann's borrow, and
// the new lease lists her among its other logins. Her token keeps working.

const anyMachine, anyLogin = "", ""

// lockedKey includes the host name, because the containers of one image may share a fingerprint.
func lockedKey(machine, fingerprint string) string {
	return "locked " + ShortHostName(machine) + " " + fingerprint
}

// portableKey has the client's whole name, because one machine may borrow for many others.
func portableKey(client, fingerprint string) string {
	return "named " + plain.Lower(client) + " " + fingerprint
}

func hostKey(machine string) string { return "host " + ShortHostName(machine) }

func borrowerKey(pool uint64, user, product, machine string, id uint64) PoolKey {
	return PoolKey{pool, loginHash(user) ^ store.Hash64(product+" "+machine), id}
}

// hostName returns the canonical name of a lease's machine (rule N1).
func (l *Lease) hostName() string { return cmp.Or(l.details().machine, plain.Lower(l.Client)) }

func (l *Lease) machineKey() string {
	switch {
	case l.details().fingerprint == "":
		return ""
	case l.Details.locked:
		return lockedKey(l.hostName(), l.Details.fingerprint)
	}
	return portableKey(l.Client, l.Details.fingerprint)
}

func (t *Tables) indexBorrow(d store.Direction, l *Lease) {
	store.UpdateIndex(&t.borrows, d, borrowKey(l.PoolID, l.EndsMs, l.ID))
	indexUnder := func(user, machine string) {
		store.UpdateIndex(&t.Borrowers, d, borrowerKey(l.PoolID, user, l.Product, machine, l.ID))
	}
	for _, user := range l.logins() {
		indexUnder(user, anyMachine)
		indexUnder(user, hostKey(l.hostName()))
	}
	machine := l.machineKey()
	if machine != "" {
		indexUnder(l.User, machine)
	} else if l.Withdrawn() {
		// Without a fingerprint, another request from the same user and client normally asks for a second seat. But a
		// withdrawn borrow has ended for its holder and only keeps its seats, so such a request may replace it.
		indexUnder(l.User, portableKey(l.Client, ""))
	}
	if l.lockedFingerprint() != "" {
		indexUnder(anyLogin, machine)
		indexUnder(anyLogin, hostKey(l.hostName()))
	}
}

func (c *Claim) borrowsOf(user, machine string) iter.Seq[*Lease] {
	t := c.tables
	from := borrowerKey(c.pool.ID, user, c.Ask.Product, machine, 0)
	isUser := func(name string) bool {
		return user == anyLogin || t.personIn(c.pool, name) == t.personIn(c.pool, user)
	}
	// A key's group is a hash, which other borrows may share. So check the product and the user again.
	return lists.Where(t.leasesInGroup(t.Borrowers, from), func(l *Lease) bool {
		return t.isLiveBorrow(l) && l.Product == c.Ask.Product && slices.ContainsFunc(l.logins(), isUser)
	})
}

func (c *Claim) borrowOn(machine string) *Lease {
	return lists.First(c.borrowsOf(c.Ask.User, machine))
}

func (l *Lease) lockedFingerprint() string {
	if !l.details().locked {
		return ""
	}
	return l.Details.fingerprint
}

// leaseLock returns the fingerprint that a new borrow stores, and whether it is locked to that. A borrow stays locked
// when it is replaced, even by a program that doesn't support locks.
func (d *Decision) leaseLock() (fingerprint string, locked bool) {
	if old := d.replacedBorrow(); old != nil && !d.movesBorrow && old.lockedFingerprint() != "" {
		return old.lockedFingerprint(), true
	}
	if d.Ask.Fingerprint == "" || !d.Ask.Portable {
		return d.Ask.Fingerprint, d.Ask.Fingerprint != ""
	}
	demandsLock := func(c *contracts.Contract) bool { return c.RequiresMachineLock(d.Ask.Product) }
	return d.Ask.Fingerprint, slices.ContainsFunc(d.tables.countingContracts(d.pool, d.seats.Charge), demandsLock)
}

// BorrowLock returns the content of a borrow's machine lock, or nil. The caller adds the hash of the borrow's token.
func (t *Tables) BorrowLock(l *fsmpb.LeaseRecord) *signed.Lock {
	if !l.GetLocked() {
		return nil
	}
	// One program may run on each borrowed seat, unless the contract lets the sessions of a person or host share it.
	lock := &signed.Lock{Fingerprint: l.Fingerprint, Sessions: 1}
	if p, refusal := t.FindPool(l.Pool); refusal == nil {
		if seatSharing := t.sharingOf(p, l.Product); seatSharing.kind != signed.SeatSession {
			lock.Sessions = seatSharing.sessionsPerSeat
		}
	}
	if stored, ok := t.LeaseTable.Get(l.Id); ok {
		lock.Final = t.returnPolicyOf(stored) == contracts.ReturnsNever
	}
	return lock
}

// findReplacedBorrow replaces the machine's own borrow in the pool, or else moves the user's from another machine.
func (c *Claim) findReplacedBorrow() *fsmpb.Refusal {
	if c.Ask.BorrowDays == 0 || c.wantsFurtherBorrow {
		return nil
	}
	if l := c.ownBorrow(); l != nil {
		c.foundOwnBorrow = true
		c.askFor(max(c.Ask.Count, l.Count())) // the old token may still be in use
		return c.replace(l)
	}
	if !c.Ask.Move {
		return nil
	}
	l := c.oldestBorrowToMove()
	switch {
	case l == nil && c.Ask.MoveFrom != "":
		return refusals.New(refusals.BorrowNotMovable, "field", "move_from", "product", c.Ask.Product)
	case l == nil:
		return nil // there is nothing to move, so the request is an ordinary borrow
	}
	return c.moveBorrow(l)
}

func (c *Claim) oldestBorrowToMove() *Lease {
	l := c.oldestBorrowOnSourceHost(c.Ask.User)
	if l == nil && c.Ask.ForAnyLogin && c.tables.LoginsShare(c.pool.Name, c.Ask.Product) {
		return c.oldestBorrowOnSourceHost(anyLogin) // the seat is the machine's, whoever borrowed it
	}
	return l
}

func (c *Claim) moveBorrow(l *Lease) *fsmpb.Refusal {
	if refusal := c.borrowMoveRefusal(l); refusal != nil {
		return refusal
	}
	c.movesBorrow = true
	return c.replace(l)
}

// moveBesideOwnBorrow is moveBorrow for a machine that may have an unpaid borrow, which the moved one then replaces.
func (c *Claim) moveBesideOwnBorrow(l *Lease) *fsmpb.Refusal {
	t, own := c.tables, c.ownBorrow()
	if own == l || !t.isUnpaid(own) || t.holdingOn(own) != nil || t.holdingOn(l) != nil {
		return c.moveBorrow(l)
	}

	c.givesUp = own
	refusal := c.moveBorrow(l)
	c.replaced = append(c.replaced, own)
	return refusal
}

// grantableMove returns a decision that grants a denied request by moving a borrow, or nil. After a reduction, only
// some of the user's borrows may have a seat that can be extended, and the machine's own may not be among them.
func (d *Decision) grantableMove() *Decision {
	t, refusal := d.tables, d.Refusal()
	otherMayDo := isScarce(refusal) || refusal.Code == string(refusals.BorrowNotMovable)
	if !otherMayDo || d.Ask.BorrowDays == 0 || !t.HasRule(rules.UnpaidSeatsGoFree) {
		return nil
	}
	// A machine that has a paid seat moves nothing.
	own := d.ownBorrow()
	if own != nil && !t.isUnpaid(own) || own == nil && d.replacedBorrow() != nil && !d.movesBorrow {
		return nil
	}

	for _, l := range d.borrowsToMove() {
		if l == own {
			continue
		}
		r := d.Request
		r.mustMove = l
		if move := t.resolve(r).fit(); move.Refusal() == nil && move.givesUp == own {
			return move
		}
	}
	return nil
}

// borrowsToMove returns the borrows among which a move may choose: the named host's, or else the user's oldest ones.
func (c *Claim) borrowsToMove() []*Lease {
	if c.Ask.MoveFrom == "" {
		return lists.UpTo(maxListedMachines, c.borrowsOf(c.Ask.User, anyMachine))
	}
	if l := c.oldestBorrowToMove(); l != nil {
		return []*Lease{l}
	}
	return nil
}

func (c *Claim) ownBorrow() *Lease {
	return cmp.Or(
		c.borrowOn(lockedKey(machineOf(c.Ask), c.Ask.Fingerprint)),
		c.borrowOn(portableKey(c.Ask.Client, c.Ask.Fingerprint)),
		c.borrowOn(portableKey(c.Ask.Client, "")), // a withdrawn one without a fingerprint
		c.borrowSharedByLogins())
}

// extendsBorrow reports whether a claim extends its machine's borrow, and so gets at least the time that is left.
func (c *Claim) extendsBorrow() bool {
	return c.replacedBorrow() != nil && (c.foundOwnBorrow || c.Ask.Fingerprint != "" && !c.movesBorrow)
}

// maxOtherLogins is how many logins a borrow remembers beside its user. Further ones can use it, but not move it.
const maxOtherLogins = 16

// LoginsShare reports whether the locked borrows of a product serve all logins of their machines.
func (t *Tables) LoginsShare(pool, product string) bool {
	p := t.PoolDefinition(pool)
	return p != nil && t.HasRule(rules.LoginsShareBorrows) && t.sharingOf(p, product).kind == signed.SeatMachine
}

func (c *Claim) borrowSharedByLogins() *Lease {
	if c.Ask.Fingerprint == "" || !c.tables.LoginsShare(c.pool.Name, c.Ask.Product) {
		return nil
	}
	machine := lockedKey(machineOf(c.Ask), c.Ask.Fingerprint)
	isOnMachine := func(l *Lease) bool { return l.machineKey() == machine }
	return lists.First(lists.Where(c.borrowsOf(anyLogin, machine), isOnMachine))
}

// OtherLogins returns the other users who have a token for a borrow. The caller must not change the list.
func (l *Lease) OtherLogins() []string { return l.details().otherLogins }

// logins returns a new list of all users of a borrow, the earliest first.
func (l *Lease) logins() []string { return append(slices.Clone(l.OtherLogins()), l.User) }

func (c *Claim) inheritedLogins() (others []string) {
	if c.lostBorrow != nil && c.lostBorrow.logins != nil {
		return c.lostBorrow.logins
	}
	t, extended := c.tables, c.replacedBorrow()
	if extended == nil || c.movesBorrow || extended.lockedFingerprint() == "" ||
		!t.LoginsShare(c.pool.Name, c.Ask.Product) {
		return nil
	}
	for _, name := range extended.logins() {
		if len(others) < maxOtherLogins && t.personIn(c.pool, name) != t.personIn(c.pool, c.Ask.User) {
			others = append(others, name)
		}
	}
	return others
}

// DropLogin takes a name off the other logins of a stored borrow.
func (s *State) DropLogin(lease uint64, name string) {
	l, _ := s.LeaseTable.Get(lease)
	next := store.Edit(l)
	isName := func(x string) bool { return x == name }
	next.EditDetails(func(x *LeaseDetails) { x.otherLogins = slices.DeleteFunc(slices.Clone(x.otherLogins), isName) })
	s.ReplaceLease(l, next)
}

func (c *Claim) borrowMoveRefusal(l *Lease) *fsmpb.Refusal {
	if refusal := c.tables.earlyEndRefusal(l, c.freeSeatsOfMove(l)); refusal != nil {
		refusal.Code = string(refusals.BorrowNotMovable)
		return refusal
	}
	// With a shared API token, Bob could claim to be Ann and take her borrow away. A contract's number of moves bounds
	// the harm. Without one, the caller needs the right to revoke the old borrow (rule K13).
	if !c.Ask.MayRevoke && c.tables.returnPolicyOf(l) == contracts.ReturnsFree {
		return refusals.New(refusals.BorrowNotMovable, "lease", l.ID, "until", timeText(l.EndsMs), "user", c.Ask.User)
	}
	return nil
}

// suggestedMove returns the borrow that a denied request would get if it asked for a move, or nil. The right to move is
// not enough: after a reduction, the other borrows may still take all seats (rule C4).
func (c *Claim) suggestedMove() *Lease {
	t, oldest := c.tables, c.borrowOn(anyMachine)
	choosesAmongAll := t.HasRule(rules.UnpaidSeatsGoFree)
	if oldest == nil || c.replaced != nil && !choosesAmongAll {
		return nil
	}
	if !t.HasRule(rules.OfferedMovesWork) {
		if c.borrowMoveRefusal(oldest) != nil {
			return nil
		}
		return oldest
	}

	ask := store.Clone(c.Ask)
	ask.Move = true
	if choosesAmongAll {
		ask.MoveFrom = ""
	}
	switch move := t.decideCheckout(Request{Ask: ask, token: c.token, chosen: c.chosen}); {
	case move.Refusal() != nil:
		return nil
	case choosesAmongAll:
		return move.replacedBorrow()
	}
	return oldest
}

// oldestBorrowOnSourceHost returns a user's oldest borrow on the host MoveFrom, or on any host if MoveFrom is empty.
// It prefers an exact match. Otherwise, pc1 and pc1.acme.example match each other, but two different domains don't.
func (c *Claim) oldestBorrowOnSourceHost(user string) *Lease {
	from := plain.Lower(c.Ask.MoveFrom)
	if from == "" {
		return c.borrowOn(anyMachine)
	}
	var similar *Lease
	for l := range c.borrowsOf(user, hostKey(from)) {
		host := strings.TrimSuffix(l.hostName(), ".") // a fully qualified name may end with a dot
		if host == from {
			return l
		}
		if similar == nil && (ShortHostName(host) == from || host == ShortHostName(from)) {
			similar = l
		}
	}
	return similar
}

const maxListedMachines = 10

// MovableBorrows returns up to maxListedMachines borrows that a checkout could move, from all pools that it may use.
func (t *Tables) MovableBorrows(ask *fsmpb.Checkout, mayRevoke bool) (movable []*Lease) {
	pools := []string{ask.Pool}
	if ask.Choice != nil {
		pools = t.CandidatePoolNames(ask)
	}
	ask = store.Clone(ask)
	ask.MayRevoke, ask.User, ask.Count = mayRevoke, plain.Lower(ask.User), max(ask.Count, 1)
	for _, pool := range pools {
		ask.Pool = pool
		c := t.resolvePool(Request{Ask: ask})
		if c.pool == nil {
			continue
		}
		for _, l := range lists.UpTo(maxListedMachines, c.borrowsOf(ask.User, anyMachine)) {
			if len(movable) < maxListedMachines && l != c.ownBorrow() && c.couldMove(l) {
				movable = append(movable, l)
			}
		}
	}
	return movable
}

// couldMove reports whether the contracts allow moving a borrow, and have seats for it. It ignores other obstacles,
// because the request lacks its origin.
func (c *Claim) couldMove(l *Lease) bool {
	d := c.tables.decideCheckout(Request{Ask: c.Ask, mustMove: l, explains: true})
	ended := []refusals.Code{refusals.ContractEnded, refusals.PoolEnded, refusals.ProductNotGranted}
	hasNoSeat := func(x obstacle) bool {
		return isScarce(x.refusal) || slices.Contains(ended, refusals.Code(x.refusal.Code))
	}
	return d.movesBorrow && !slices.ContainsFunc(d.obstacles, hasNoSeat)
}
