package seats

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

func (c *Claim) borrowsOf(user, machine string) iter.Seq[*leases.Lease] {
	return c.tables.FindBorrows(c.pool, c.Ask.Product, user, machine)
}

func (c *Claim) borrowOn(machine string) *leases.Lease {
	return lists.First(c.borrowsOf(c.Ask.User, machine))
}

// leaseLock returns the fingerprint that a new borrow stores, and whether it is locked to that. A borrow stays locked
// when it is replaced, even by a program that doesn't support locks.
func (d *Decision) leaseLock() (fingerprint string, locked bool) {
	if old := d.replacedBorrow(); old != nil && !d.movesBorrow && old.LockedFingerprint() != "" {
		return old.LockedFingerprint(), true
	}
	if d.Ask.Fingerprint == "" || !d.Ask.Portable {
		return d.Ask.Fingerprint, d.Ask.Fingerprint != ""
	}
	demandsLock := func(c *contracts.Contract) bool { return c.RequiresMachineLock(d.Ask.Product) }
	return d.Ask.Fingerprint, slices.ContainsFunc(d.tables.CountingContracts(d.pool, d.seats.Charge), demandsLock)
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

func (c *Claim) oldestBorrowToMove() *leases.Lease {
	l := c.oldestBorrowOnSourceHost(c.Ask.User)
	if l == nil && c.Ask.ForAnyLogin && c.tables.LoginsShare(c.pool.Name, c.Ask.Product) {
		return c.oldestBorrowOnSourceHost(leases.AnyLogin) // the seat is the machine's, whoever borrowed it
	}
	return l
}

func (c *Claim) moveBorrow(l *leases.Lease) *fsmpb.Refusal {
	if refusal := c.borrowMoveRefusal(l); refusal != nil {
		return refusal
	}
	c.movesBorrow = true
	return c.replace(l)
}

// moveBesideOwnBorrow is moveBorrow for a machine that may have an unpaid borrow, which the moved one then replaces.
func (c *Claim) moveBesideOwnBorrow(l *leases.Lease) *fsmpb.Refusal {
	t, own := c.tables, c.ownBorrow()
	if own == l || !t.isUnpaid(own) || t.HoldingOn(own) != nil || t.HoldingOn(l) != nil {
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
func (c *Claim) borrowsToMove() []*leases.Lease {
	if c.Ask.MoveFrom == "" {
		return lists.UpTo(maxListedMachines, c.borrowsOf(c.Ask.User, leases.AnyMachine))
	}
	if l := c.oldestBorrowToMove(); l != nil {
		return []*leases.Lease{l}
	}
	return nil
}

func (c *Claim) ownBorrow() *leases.Lease {
	return cmp.Or(
		c.borrowOn(leases.LockedKey(pools.MachineOf(c.Ask), c.Ask.Fingerprint)),
		c.borrowOn(leases.PortableKey(c.Ask.Client, c.Ask.Fingerprint)),
		c.borrowOn(leases.PortableKey(c.Ask.Client, "")), // a withdrawn one without a fingerprint
		c.borrowSharedByLogins())
}

// extendsBorrow reports whether a claim extends its machine's borrow, and so gets at least the time that is left.
func (c *Claim) extendsBorrow() bool {
	return c.replacedBorrow() != nil && (c.foundOwnBorrow || c.Ask.Fingerprint != "" && !c.movesBorrow)
}

// maxOtherLogins is how many logins a borrow remembers beside its user. Further ones can use it, but not move it.
const maxOtherLogins = 16

func (c *Claim) borrowSharedByLogins() *leases.Lease {
	if c.Ask.Fingerprint == "" || !c.tables.LoginsShare(c.pool.Name, c.Ask.Product) {
		return nil
	}
	machine := leases.LockedKey(pools.MachineOf(c.Ask), c.Ask.Fingerprint)
	isOnMachine := func(l *leases.Lease) bool { return l.MachineKey() == machine }
	return lists.First(lists.Where(c.borrowsOf(leases.AnyLogin, machine), isOnMachine))
}

func (c *Claim) inheritedLogins() (others []string) {
	if c.lostBorrow != nil && c.lostBorrow.logins != nil {
		return c.lostBorrow.logins
	}
	t, extended := c.tables, c.replacedBorrow()
	if extended == nil || c.movesBorrow || extended.LockedFingerprint() == "" ||
		!t.LoginsShare(c.pool.Name, c.Ask.Product) {
		return nil
	}
	for _, name := range extended.Logins() {
		if len(others) < maxOtherLogins && t.PersonIn(c.pool, name) != t.PersonIn(c.pool, c.Ask.User) {
			others = append(others, name)
		}
	}
	return others
}

func (c *Claim) borrowMoveRefusal(l *leases.Lease) *fsmpb.Refusal {
	if refusal := c.tables.EarlyEndRefusal(l, c.freeSeatsOfMove(l)); refusal != nil {
		refusal.Code = string(refusals.BorrowNotMovable)
		return refusal
	}
	// With a shared API token, Bob could claim to be Ann and take her borrow away. A contract's number of moves bounds
	// the harm. Without one, the caller needs the right to revoke the old borrow (rule K13).
	if !c.Ask.MayRevoke && c.tables.ReturnPolicyOf(l) == contracts.ReturnsFree {
		return refusals.New(refusals.BorrowNotMovable,
			"lease", l.ID, "until", refusals.Time(l.EndsMs), "user", c.Ask.User)
	}
	return nil
}

// suggestedMove returns the borrow that a denied request would get if it asked for a move, or nil. The right to move is
// not enough: after a reduction, the other borrows may still take all seats (rule C4).
func (c *Claim) suggestedMove() *leases.Lease {
	t, oldest := c.tables, c.borrowOn(leases.AnyMachine)
	choosesAmongAll := t.HasRule(rules.UnpaidSeatsGoFree)
	if oldest == nil || c.replaced != nil && !choosesAmongAll {
		return nil
	}
	if !t.HasRule(rules.OfferedMovesWork) {
		return c.earlierSuggestedMove(oldest)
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
func (c *Claim) oldestBorrowOnSourceHost(user string) *leases.Lease {
	from := plain.Lower(c.Ask.MoveFrom)
	if from == "" {
		return c.borrowOn(leases.AnyMachine)
	}
	var similar *leases.Lease
	for l := range c.borrowsOf(user, leases.HostKey(from)) {
		host := strings.TrimSuffix(l.HostName(), ".") // a fully qualified name may end with a dot
		if host == from {
			return l
		}
		if similar == nil && (plain.ShortHostName(host) == from || host == plain.ShortHostName(from)) {
			similar = l
		}
	}
	return similar
}

const maxListedMachines = 10

// MovableBorrows returns up to maxListedMachines borrows that a checkout could move, from all pools that it may use.
func (t *Tables) MovableBorrows(ask *fsmpb.Checkout, mayRevoke bool) (movable []*leases.Lease) {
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
		for _, l := range lists.UpTo(maxListedMachines, c.borrowsOf(ask.User, leases.AnyMachine)) {
			if len(movable) < maxListedMachines && l != c.ownBorrow() && c.couldMove(l) {
				movable = append(movable, l)
			}
		}
	}
	return movable
}

// couldMove reports whether the contracts allow moving a borrow, and have seats for it. It ignores other obstacles,
// because the request lacks its origin.
func (c *Claim) couldMove(l *leases.Lease) bool {
	d := c.tables.decideCheckout(Request{Ask: c.Ask, mustMove: l, explains: true})
	ended := []refusals.Code{refusals.ContractEnded, refusals.PoolEnded, refusals.ProductNotGranted}
	hasNoSeat := func(x obstacle) bool {
		return isScarce(x.refusal) || slices.Contains(ended, refusals.Code(x.refusal.Code))
	}
	return d.movesBorrow && !slices.ContainsFunc(d.obstacles, hasNoSeat)
}
