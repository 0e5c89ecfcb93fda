package leases

import (
	"cmp"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// RenewalTTL returns the lease time of a renewal that asks for one, or for none with 0.
func RenewalTTL(p *pools.Pool, l *Lease, asked uint32) (uint32, *fsmpb.Refusal) {
	current := min(max(l.TTL, p.TtlMin), p.TtlMax) // the pool's limits may have changed
	return cmp.Or(asked, current), p.TTLRefusal(asked)
}

// NextLeaseEnd returns the first end of a lease on the lease clock. Borrows are in Deadlines instead.
func (t *Tables) NextLeaseEnd() (_ base.LeaseDeadline, found bool) { return t.leaseDue.Keys.Min() }

// UseDelta returns what the lease adds to the seat counts.
func (l *Lease) UseDelta() pools.UseDelta { return l.UseDeltaOf(l.Held) }

// UseDeltaOf is UseDelta for other seats.
func (l *Lease) UseDeltaOf(held pools.SeatCount) pools.UseDelta {
	delta := held.TakenDelta()
	if l.Borrow {
		delta.Borrowed = delta.Used
	}
	delta.IsStandby = l.Standby() != nil
	return delta
}

// Deadline says when a lease that is no borrow expires.
func (l *Lease) Deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: l.KeptUntilMs(), TaggedID: l.ID << 1}
}

// SetLastHeard notes, in a copy of a lease, that its holder has just been heard.
func (s *State) SetLastHeard(l *Lease) {
	if s.HasRule(rules.LeasesKeepTheirOrigin) {
		l.HeardMs = s.Now.WallMs
	}
}

// LastHeardMs returns the wall time of the last checkout, renewal or check-in by a lease's holder.
func (t *Tables) LastHeardMs(l *Lease) int64 {
	if l.HeardMs != 0 || l.Renewals == 0 && !l.Lingering {
		return max(l.HeardMs, l.SinceMs)
	}
	return t.inferHeardMs(l)
}

// Lease holds the seats of a successful checkout (rules K2 to K6). It is immutable.
type Lease struct {
	ID                  uint64 // also a fencing token: a later lease always has a higher ID (rule K6)
	Pool, Product, User string
	PoolID              uint64
	Client              string
	IP                  string          // the caller's address, if the pool's rules may need it (rule W1)
	Held                pools.SeatCount // empty if the lease is a session of a holding
	HandleHash          [HandleHashSize]byte
	SinceMs             int64
	EndsMs              int64 // on the lease clock, or for a borrow on the wall clock
	// TTL is the lease time in seconds, or 0 for a borrow. It is next to the flags to keep a Lease at 256 bytes.
	TTL               uint32
	Borrow, Lingering bool
	Renewals          uint64
	// HeardMs is the wall time of the last renewal or check-in, or 0 if there was neither since rules.Revision4.
	HeardMs int64
	Details *LeaseDetails // nil if the lease needs none of its fields
	Session *Session      // nil unless the lease shares a person's or machine's seat, or is idle
	// HomeNodes lists the nodes that may extend the lease during a network partition (rule S1). It also records an
	// early end that still awaits confirmation. It is nil if there is neither, and is immutable.
	HomeNodes *fsmpb.Anchorage
	APIToken  uint64 // the API token that took the lease, or 0 if that token has no limits
	store.Hashed
}

// PackNames moves the names of a new lease into one allocation. The garbage collector's work grows with the number of
// objects, and those names would be most of them.
func (l *Lease) PackNames() {
	all := l.User + l.Client + l.IP
	client, ip := len(l.User), len(l.User)+len(l.Client)
	l.User, l.Client, l.IP = all[:client], all[client:ip], all[ip:]
}

// LeaseDetails holds the fields that most leases don't need. It is immutable.
type LeaseDetails struct {
	CostCentre, Job string
	Groups          []string
	Project         string
	VouchedGroups   []string // the caller's groups, as the node observed them (rule W1)
	SignIn          string   // the company account behind the lease, if that is not its user (rule R7)
	// Machine is the canonical name of the host, if Client differs from it by more than a domain and ASCII case.
	Machine         string
	resourceNumbers []uint32 // its shared resources (rule V5)
	// These restrict the contracts to which the seats may move (rules U1, T5): the program's release date, whether it
	// asked for a proof of its license, and the vendor keys that it trusts.
	ReleasedMs  int64
	NeedsProof  bool
	TrustedKeys []string
	// These are for a pool that monitors another license server (rules O2, O3). External means that licet didn't grant
	// the lease, and StatusLines says where that server's status shows its seats.
	External    bool
	StatusLines []*fsmpb.LineSeats
	// Fingerprint identifies the machine that asked for a borrow. A locked borrow works only there (rule K12).
	Fingerprint string
	Locked      bool
	OtherLogins []string // the machine's other users who have earlier tokens for this borrow (rule K11)
	// Standby is set while a node keeps the lease in reserve for a partition. Client is then its site (rule S8).
	Standby    *fsmpb.Standby
	resumption uint64 // the latest one that the cluster has heard of (rule S7)
}

var noDetails = new(LeaseDetails)

// DetailsOrNone returns Details, or empty ones. The caller must not change them.
func (l *Lease) DetailsOrNone() *LeaseDetails { return cmp.Or(l.Details, noDetails) }

// EditDetails changes a copy of a lease's details. The lease must be new, or a copy itself.
func (l *Lease) EditDetails(change func(*LeaseDetails)) {
	details := *l.DetailsOrNone()
	change(&details)
	l.Details = NewLeaseDetails(details)
}

// Project returns the project that a lease is connected to, or "".
func (l *Lease) Project() string { return l.DetailsOrNone().Project }

// CopyOriginTo gives a request the groups, address and requirements of the lease's checkout.
func (l *Lease) CopyOriginTo(ask *fsmpb.Checkout) {
	x := l.DetailsOrNone()
	ask.Groups, ask.VouchedGroups = x.Groups, x.VouchedGroups
	ask.Ip, ask.SignIn = l.IP, x.SignIn
	ask.ReleasedMs, ask.Proof, ask.TrustedKeys = x.ReleasedMs, x.NeedsProof, x.TrustedKeys
}

// NewLeaseDetails returns a pointer to a copy, or nil if the details are empty.
func NewLeaseDetails(x LeaseDetails) *LeaseDetails {
	noTexts := x.CostCentre == "" && x.Job == "" && x.Project == "" && x.Machine == "" && x.Fingerprint == ""
	noLists := len(x.Groups) == 0 && len(x.VouchedGroups) == 0 && len(x.resourceNumbers) == 0 && len(x.StatusLines) == 0
	noNumbers := x.ReleasedMs == 0 && x.resumption == 0
	if noTexts && noLists && noNumbers && x.SignIn == "" && x.Standby == nil && !x.NeedsProof {
		return nil
	}
	return new(x)
}

// Message implements store.Row.
func (l *Lease) Message(e *store.Encoder) store.Message { return l.Record(&e.LeaseRecord) }

// Record overwrites into with the lease's record for an outcome or snapshot, and returns it.
func (l *Lease) Record(into *fsmpb.LeaseRecord) *fsmpb.LeaseRecord {
	*into = fsmpb.LeaseRecord{
		Id:          l.ID,
		Pool:        l.Pool,
		Product:     l.Product,
		User:        l.User,
		Client:      l.Client,
		Count:       l.Held.Seats(),
		Charge:      l.Held.Charge,
		Reserved:    l.Held.Reserved,
		Reservation: l.Held.Reservation,
		Project:     l.Project(),
		Ip:          l.IP,
		Holder:      l.HandleHash[:],
		SinceMs:     l.SinceMs,
		Ttl:         l.TTL,
		EndsMs:      l.EndsMs,
		Borrow:      l.Borrow,
		Lingering:   l.Lingering,
		Renewals:    l.Renewals,
		ApiToken:    l.APIToken,
		HeardMs:     l.HeardMs,
		Anchorage:   l.HomeNodes,
	}
	if details := l.Details; details != nil {
		into.CostCentre = details.CostCentre
		into.Job = details.Job
		into.Groups = details.Groups
		into.VouchedGroups = details.VouchedGroups
		into.SignIn = details.SignIn
		into.SpelledClient = details.Machine
		into.SeatNumbers = details.resourceNumbers
		into.ReleasedMs = details.ReleasedMs
		into.Proof = details.NeedsProof
		into.TrustedKeys = details.TrustedKeys
		into.Outside = details.External
		into.Lines = details.StatusLines
		into.Standby = details.Standby
		into.Resumption = details.resumption
		into.Fingerprint = details.Fingerprint
		into.Locked = details.Locked
		into.OtherLogins = details.OtherLogins
	}
	if x := l.Session; x != nil {
		if x.HoldingKey != "" {
			into.Seat = string(x.Kind)
			into.Sessions = x.SessionsPerSeat
			into.Machine = x.Machine
			into.Count = x.SharedSeats
			into.ByLogin = x.ByLogin
		}
		into.Idle = x.Seconds
		into.Overdue = x.Overdue
		into.Warned = x.Warned
	}
	return into
}

// LeaseFromRecord reads a lease from a snapshot. Its pool must be loaded already.
func (t *Tables) LeaseFromRecord(r *fsmpb.LeaseRecord) (*Lease, error) {
	switch p, err := t.PoolOfRecord("lease", r.Id, r.Pool); {
	case err != nil:
		return nil, err
	case len(r.Holder) != HandleHashSize:
		return nil, store.Damaged(fmt.Errorf("the holder of lease %d has %d bytes", r.Id, len(r.Holder)))
	case r.Count == 0 && r.Project == "":
		return nil, store.Damaged(fmt.Errorf("lease %d has neither seats nor a project", r.Id))
	default:
		return LeaseFromProto(r, p), nil
	}
}

// LeaseFromProto reuses the pool's strings to save memory, because a million leases may share a few names.
func LeaseFromProto(r *fsmpb.LeaseRecord, p *pools.Pool) *Lease {
	l := &Lease{
		ID:        r.Id,
		Pool:      p.Name,
		PoolID:    p.ID,
		Product:   r.Product,
		User:      r.User,
		Client:    r.Client,
		IP:        r.Ip,
		Held:      pools.NewSeatCount(r.Count, r.Reserved, r.Reservation, r.Charge),
		SinceMs:   r.SinceMs,
		TTL:       r.Ttl,
		EndsMs:    r.EndsMs,
		Borrow:    r.Borrow,
		Lingering: r.Lingering,
		Renewals:  r.Renewals,
		APIToken:  r.ApiToken,
		HomeNodes: r.Anchorage,
		HeardMs:   r.HeardMs,
		Details: NewLeaseDetails(LeaseDetails{
			CostCentre: r.CostCentre, Job: r.Job, Groups: r.Groups,
			Project: r.Project, VouchedGroups: r.VouchedGroups, SignIn: r.SignIn, Machine: r.SpelledClient,
			resourceNumbers: r.SeatNumbers,
			ReleasedMs:      r.ReleasedMs, NeedsProof: r.Proof, TrustedKeys: r.TrustedKeys,
			External: r.Outside, StatusLines: r.Lines, Standby: r.Standby, resumption: r.Resumption,
			Fingerprint: r.Fingerprint, Locked: r.Locked, OtherLogins: r.OtherLogins,
		}),
	}
	l.PackNames()
	copy(l.HandleHash[:], r.Holder)
	idleness := Idleness{Seconds: r.Idle, Overdue: r.Overdue, Warned: r.Warned}
	if r.Seat != "" {
		l.Held = pools.SeatCount{} // its holding counts the shared seat
		l.Session = &Session{
			HoldingKey: HoldingKey(r),
			Sharing:    pools.Sharing{Kind: signed.SeatKind(r.Seat), SessionsPerSeat: r.Sessions},
			Machine:    r.Machine, SharedSeats: r.Count, ByLogin: r.ByLogin, Idleness: idleness,
		}
	} else if r.Idle != 0 {
		l.Session = &Session{Idleness: idleness}
	}
	if product := p.Product(r.Product); product != nil {
		l.Product = product.Name
		if own := pools.ReservationNamed(product, r.Reservation); own != nil {
			l.Held.Reservation = own.Name
		}
	}
	return l
}

// BorrowToken returns the unsigned content of a borrow's token (rule K4).
func BorrowToken(cluster string, status *fsmpb.LeaseStatus) *signed.Borrow {
	l := status.Lease
	return &signed.Borrow{
		Cluster: cluster, Lease: l.Id, Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count,
		Issued: time.UnixMilli(l.SinceMs).UTC().Truncate(time.Second),
		Expiry: time.UnixMilli(status.EndsMs).UTC().Truncate(time.Second),
	}
}

// HandleHashSize is the length of a checkout's Holder field, in bytes. A program proves that a lease is its own with a
// secret, the handle. Holder is the truncated SHA-256 of that handle (rule K6).
const HandleHashSize = 16

// CheckHandleHash validates the Holder field of a command.
func CheckHandleHash(holder []byte) error {
	if len(holder) != HandleHashSize {
		return fmt.Errorf("holder: it has %d bytes instead of %d", len(holder), HandleHashSize)
	}
	return nil
}

// ChargeOf returns the charge of the seats that a lease has or shares, or nil.
func (t *Tables) ChargeOf(p *pools.Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.SeatsOfLease(l).Charge
}

// SeatsOfLease returns the seats that a lease has or shares.
func (t *Tables) SeatsOfLease(l *Lease) pools.SeatCount {
	if key := l.HoldingKey(); key != "" {
		return t.seatsOfHolding(t.Holding(key))
	}
	return l.Held
}

// seatsOfHolding returns the seats of a holding, or of the borrow that it shares.
func (t *Tables) seatsOfHolding(x *Holding) pools.SeatCount {
	if borrow := t.BorrowUnder(x); borrow != nil {
		return borrow.Held
	}
	return x.Held
}

// IsExternal reports whether the lease stands for a checkout at a monitored server.
func (l *Lease) IsExternal() bool { return l.DetailsOrNone().External }

// StatusLines returns the monitored server's status lines that were matched with the lease (rule O3).
func (l *Lease) StatusLines() []*fsmpb.LineSeats { return l.DetailsOrNone().StatusLines }

// SetStatusLines replaces a lease's status lines. The lease must be new, or a copy.
func (l *Lease) SetStatusLines(lines []*fsmpb.LineSeats) {
	l.EditDetails(func(x *LeaseDetails) { x.StatusLines = lines })
}

// HolderOf returns who holds a lease, as far as the lease has recorded it.
func (t *Tables) HolderOf(p *pools.Pool, l *Lease) *pools.Requester { return new(t.holderOf(p, l)) }

func (t *Tables) holderOf(p *pools.Pool, l *Lease) pools.Requester {
	details := l.DetailsOrNone()
	return pools.Requester{
		Tables: t.PoolTables(), Pool: p, User: l.User, Machine: l.HostName(), ClaimedGroups: details.Groups,
		IP: l.IP, VouchedGroups: details.VouchedGroups, LoginsMatchEmails: t.HasRule(rules.PoolsKnowWhoAsks),
	}
}
