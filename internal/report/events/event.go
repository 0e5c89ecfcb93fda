// Package events is the first stage of a report. Its Ledger reads the entries of the audit trail, tracks who has
// which seats, and emits an Event for each checkout, denial, check-in and change of a pool.
package events

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// Event is something that happened in a pool, such as a checkout, a denial or a new definition. Its Kind decides
// which fields are set. Events come from the audit trail, or from day records, which store the events of one day.
type Event struct {
	Kind Kind
	At   time.Time
	// Pool, Product and Site say where it happened. A Ledger leaves Site empty, since the pool's definition has it.
	Pool, Product, Site string
	User, Host          string
	// Payers share the seats, for UsageChanged. Seats are freed under the same payers that took them.
	Payers []Payer
	// Group is set for GroupChanged. nil means that a seat snapshot is about to list all groups.
	Group *fsmpb.GroupChanged
	// Renamed is set for PersonRenamed.
	Renamed *fsmpb.PersonRenamed
	// Repeats counts the identical denials that the audit trail has compacted into this one.
	Repeats uint64
	// Seats is the change in the seats in use for UsageChanged, and seat-milliseconds for seat time.
	Seats int64
	// PartitionSeatMs is seat time from a network partition that is known only now, for UsageChanged (rule S10).
	PartitionSeatMs uint64
	// Reason is set for Denied, Queued and TicketMoved. For PoolDefined, it can be CodeFaultReported.
	Reason            refusals.Code
	LeaseID, TicketID uint64
	// queuedAt is when the ticket was queued, for TicketMoved.
	queuedAt time.Time
	// UnitsPerSeat is set for Granted and Denied. It is 0 if the audit entry records none.
	UnitsPerSeat uint64
	// Checkout is the request, as far as the audit entry records it.
	Checkout *fsmpb.Checkout
	// LeaseRecord is the new lease, for Granted.
	LeaseRecord *fsmpb.LeaseRecord
	// Definition is the pool from now on, for PoolDefined. A deleted pool disappears with its last lease.
	Definition  *fsmpb.PoolRecord
	PoolDeleted bool
	// CarriedOver is true if a day record repeats an earlier day's event, because its lease or ticket is still active.
	CarriedOver bool
}

// Kind says what happened.
type Kind int

// The kinds of events. Day records store their numbers.
const (
	UsageChanged    Kind = iota // the number of seats in use changed
	Granted                     // a lease began
	Denied                      // a checkout was denied
	Queued                      // a checkout waits for a seat
	Released                    // a lease ended, or lingers from now on
	PoolDefined                 // a pool was created, changed, switched on or off
	Dequeued                    // a ticket left the queue, with or without a seat
	TicketMoved                 // a ticket that named no pool has come from another pool's queue
	SeatTimeUsed                // a user has used Event.Seats seat-milliseconds; only in day records
	ServerQueued                // a request entered a monitored server's own queue, and has no ticket
	ServerDequeued              // such a request left that queue
	SeatsReserved               // like SeatTimeUsed, for a reservation
	ReservationUsed             // like SeatTimeUsed, for the part of a reservation that was used
	GroupChanged                // a stored group got or lost members; it belongs to no pool
	PersonRenamed               // a person got a new name; it belongs to no pool
)

// OmitsMembers reports whether a group has gained or lost more members than its audit entry lists. change may be nil.
func OmitsMembers(change *fsmpb.GroupChanged) bool {
	return max(change.GetAddedTotal(), change.GetRemovedTotal()) > base.NamedAtOnce
}

// IsSeatTime reports whether Event.Seats is in seat-milliseconds.
func (k Kind) IsSeatTime() bool {
	return k == SeatTimeUsed || k == SeatsReserved || k == ReservationUsed
}

// CodeMoved is the Reason of a Dequeued event whose ticket moves to another pool's queue.
const CodeMoved refusals.Code = "moved"

// CodeFaultReported is the Reason of a PoolDefined event in which a job has taken its resource out of service.
const CodeFaultReported refusals.Code = "fault_reported"

// AsQueued converts a TicketMoved event to a Queued event at the time queuedAt. It returns other events unchanged.
func (e *Event) AsQueued() *Event {
	if e.Kind != TicketMoved {
		return e
	}
	queued := *e
	queued.Kind = Queued
	queued.At = e.queuedAt
	return &queued
}

// PauseSince returns the pause before this checkout, given the time of the user's previous audit entry. Compacted
// repeats are assumed to be evenly spread.
func (e *Event) PauseSince(last time.Time) time.Duration {
	return time.Duration(float64(e.At.Sub(last)) / (1 + float64(e.Repeats)))
}

// Person is whom reports count as one: a user on a host. Many people may share a login, such as "student" in a
// classroom, and many logins may share a terminal server.
type Person struct{ User, Host string }

// PersonOf returns who made a request. It ignores the host's domain, which a monitored server's status may have while
// its log doesn't.
func PersonOf(checkout *fsmpb.Checkout) Person {
	return Person{plain.Lower(checkout.User), plain.ShortHostName(hostOf(checkout))}
}

func hostOf(checkout *fsmpb.Checkout) string {
	return cmp.Or(checkout.Machine, plain.Lower(checkout.Client))
}

// Payer is a person who has seats, with all else that decides who is charged for them.
type Payer struct {
	Person
	IP, CostCentre string
	// ClaimedGroups come from the request, and VerifiedGroups from the caller's token or sign-in (rule W2).
	ClaimedGroups, VerifiedGroups string
	// HostGroups are the stored groups that list the host or its network. They are set only if HostIsErased.
	HostGroups string
}

func payerOf(checkout *fsmpb.Checkout) Payer {
	return Payer{
		Person{plain.Lower(checkout.User), hostOf(checkout)}, // a group may list a host with its domain
		checkout.Ip, checkout.CostCentre,
		JoinGroups(checkout.Groups), JoinGroups(checkout.VouchedGroups), "",
	}
}

// JoinGroups returns a set of groups as one string that can be compared, with a line for each.
func JoinGroups(groups []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(groups))), "\n")
}

// EssentialFields copies the fields of a checkout that a replay needs. Most of a user's checkouts are then identical,
// and compress well.
func EssentialFields(full *fsmpb.Checkout) *fsmpb.Checkout {
	checkout := &fsmpb.Checkout{
		Product:       full.Product,
		User:          plain.Lower(full.User),
		Client:        full.Client,
		Machine:       full.Machine,
		Count:         full.Count,
		Project:       full.Project,
		Groups:        full.Groups,
		BorrowDays:    full.BorrowDays,
		Queue:         full.Queue,
		Seat:          full.Seat,
		Where:         full.Where,
		Job:           full.Job,
		HeadStart:     full.HeadStart,
		Ip:            full.Ip,
		VouchedGroups: full.VouchedGroups,
	}
	if full.Queue && full.Job != "" {
		checkout.Job = "job" // a replay needs to know that a batch job waits, but not which one
	}
	if full.Replaces != nil {
		checkout.Replaces = &fsmpb.Replaced{Lease: full.Replaces.Lease}
	}
	return checkout
}

// notDenials are the errors of a checkout or a claim that don't count as a denial, such as an invalid request.
var notDenials = []refusals.Code{
	refusals.Invalid, refusals.NotInitialised, refusals.IdempotencyMismatch, refusals.PoolNotFound,
	refusals.NoPool, refusals.ProductAmbiguous,
	refusals.TicketGone, refusals.TicketNotFound, refusals.NotTicketHolder, refusals.NotOffered,
}

func (l *Ledger) emitDenial(checkout *fsmpb.Checkout, body *fsmpb.Body, refusal *fsmpb.Refusal) {
	if code := refusals.Code(refusal.Code); !slices.Contains(notDenials, code) {
		l.emitRequest(Denied, checkout, &Event{
			Reason:       code,
			TicketID:     body.GetClaimOffer().GetTicket(),
			Repeats:      l.repeatedDenials,
			UnitsPerSeat: uint64(max(refusals.Fact(refusal, "cost").GetNumber(), 0)),
		})
	}
}

// SettingByDenial maps each denial that a pool's rule causes to the setting that has the rule.
var SettingByDenial = map[refusals.Code]string{
	refusals.LimitReached:    "limits",
	refusals.LimitTooSmall:   "limits",
	refusals.UserQueueFull:   "queue_limit_each",
	refusals.SeatsReserved:   "reservations",
	refusals.UserBarred:      "restriction",
	refusals.BorrowBarred:    "borrow_restriction",
	refusals.BorrowLowWater:  "low_water",
	refusals.CountAboveLimit: "size",
}

// IsShortage reports whether a checkout was denied or queued for lack of seats, rather than because of a rule.
func IsShortage(code refusals.Code) bool {
	return code == refusals.PoolFull || code.Is(refusals.Scarce) && SettingByDenial[code] == ""
}

// The hourly statistics contain no names, so their Ledger need not know who has a seat. To save memory, it can keep
// one total for each product of a pool instead of every lease. That needs rules.ChangesAddUp, under which
// each change says exactly how many seats it takes or frees.

// TrySwitchToTotals forgets all leases, and continues with the totals of a view, which may be nil. It does so only once
// the ledger has reached the view's last audit entry, and can rely on the following entries to list their changes.
func (l *Ledger) TrySwitchToTotals(view *fsm.View) {
	if view == nil || l.totalsOnly || !view.HasRule(rules.ChangesAddUp) {
		return
	}
	if last, _, _ := view.Chain(); l.LastSeq != last || !l.entriesListChanges {
		return
	}
	l.totalsOnly = true
	for _, held := range l.leaseHoldings() {
		l.findOrAddTotal(held.pool, held.product).seats += held.seats
	}
	l.Leases = map[uint64]*Lease{}
	l.sharedHoldings = map[SharedKey]*sharedHolding{}
	l.lingeringByUser = map[UserKey][]*Lease{}
	// Seat snapshots and the audit entries of earlier rules can be slightly wrong, and a running total would keep that
	// error for ever.
	actual := map[*holding]int64{}
	//nolint:gosec // G115: a quantity is far below 2^63
	view.EachGrantedCount(func(pool, product string, seats uint64) {
		actual[l.findOrAddTotal(pool, product)] = int64(seats)
	})
	for _, held := range l.sortedTotals() {
		l.setSeats(held, actual[held])
	}
}

func (l *Ledger) findOrAddTotal(pool, product string) *holding {
	state := l.findOrAddPool(pool)
	if state.totalsByProduct[product] == nil {
		state.totalsByProduct[product] = &holding{pool: pool, product: product}
	}
	return state.totalsByProduct[product]
}

func (l *Ledger) sortedTotals() (list []*holding) {
	for _, pool := range l.Pools {
		list = slices.AppendSeq(list, maps.Values(pool.totalsByProduct))
	}
	slices.SortFunc(list, func(a, b *holding) int {
		return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product))
	})
	return list
}

// dropTotals frees the seats of all totals, so that the ledger can go on with single leases.
func (l *Ledger) dropTotals() {
	l.FlushPendingChange()
	for _, held := range l.sortedTotals() {
		l.setSeats(held, 0)
	}
	l.totalsOnly = false
}

// pendingChange is the net change of one total at one moment. It keeps the number of events low during a burst.
type pendingChange struct {
	total *holding
	seats int64
}

// addToTotal adds a change of a lease or project to the pending change, and reports whether it did. The caller must
// apply the changes of tickets itself, and all changes while the ledger tracks single leases.
func (l *Ledger) addToTotal(change *fsmpb.SeatChange, outcome *fsmpb.Outcome) bool {
	if !l.totalsOnly {
		return false
	}
	isOfLease := change.Lease != 0 || change.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN
	if !isOfLease && change.Event != fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED {
		return false
	}
	names := seats.NamesOf(change, outcome)
	pending := &l.pending
	sameTotal := pending.total != nil && pending.total.pool == names.GetPool() &&
		pending.total.product == names.GetProduct()
	// Combining a rise with a fall would hide the peak between them.
	sameDirection := (pending.seats < 0) == (change.Seats < 0)
	if !sameTotal || !sameDirection {
		l.FlushPendingChange()
		pending.total = l.findOrAddTotal(names.GetPool(), names.GetProduct())
	}
	pending.seats += change.Seats
	return true
}

// FlushPendingChange emits the pending change. Call it before the time advances, and before any other change of seats.
func (l *Ledger) FlushPendingChange() {
	if pending := l.pending; pending.total != nil {
		l.pending = pendingChange{}
		l.setSeats(pending.total, max(pending.total.seats+pending.seats, 0))
	}
}
