package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file defines a lease, and converts it to and from its stored record. Some of the record's fields have older
// names, such as Anchorage for HomeNodes.

// Lease holds the seats of a successful checkout (rules K2 to K6). It is immutable.
type Lease struct {
	// ID also serves as a fencing token: a later lease always has a higher ID (rule K6).
	ID                  uint64
	Pool, Product, User string
	PoolID              uint64
	Client, Project     string
	// Held is the lease's seats. It is empty if several leases share the seats, such as the sessions of one person. A
	// separate record, the Holding, then counts them.
	Held SeatCount
	// HandleHash is the hash of the secret handle with which the lease is renewed and checked in.
	HandleHash [HandleHashSize]byte
	SinceMs    int64
	// EndsMs is on the lease clock, which stands still while the cluster has no leader. For a borrow, it is on the wall
	// clock.
	EndsMs int64
	// TTL is the lease time in seconds, or 0 for a borrow. It is next to the flags to keep a Lease at 256 bytes.
	TTL uint32
	// A borrow is a lease for offline use. A lingering lease has been checked in, but keeps its seats for a while.
	Borrow, Lingering bool
	Renewals          uint64
	// HeardMs is the wall time of the last renewal, or of the check-in if the lease lingers. It is 0
	// if there was neither since rules.Revision4.
	HeardMs int64
	// Details is nil if the lease needs none of its fields.
	Details *LeaseDetails
	// session is nil unless the lease shares a person's or machine's seat, or is idle.
	session *session
	// HomeNodes lists the nodes that may extend the lease during a network partition (rule S1). It also records an
	// early end that still awaits confirmation. It is nil if there is neither, and is immutable.
	HomeNodes *fsmpb.Anchorage
	// apiToken is the id of the API token that took the lease, or 0 if that token has no limits.
	apiToken uint64
	store.Hashed
}

// LeaseDetails holds the fields that most leases don't need, such as who pays for the seats and for whose limits
// they count. It is immutable.
type LeaseDetails struct {
	CostCentre, Job string
	Groups          []string
	// ip and vouchedGroups are the caller's address and groups, as the node observed them (rule W1).
	ip            string
	vouchedGroups []string
	// machine is the canonical name of the host, if Client differs from it by more than a domain and ASCII case.
	machine string
	// resourceNumbers says which shared resources the lease has (rule V5).
	resourceNumbers []uint32
	// These restrict the contracts to which the seats may move (rules U1, T5): the program's release date, whether it
	// asked for a proof of its license, and the vendor keys that it trusts.
	releasedMs  int64
	needsProof  bool
	trustedKeys []string
	// These are for a pool that monitors another license server (rules O2, O3). external means that licet didn't grant
	// the lease, and statusLines says where that server's status shows its seats.
	external    bool
	statusLines []*fsmpb.LineSeats
	// fingerprint identifies the machine that asked for a borrow. A locked borrow works only there (rule K12).
	fingerprint string
	locked      bool
	// otherLogins are the machine's other users who have earlier tokens for this borrow (rule K11).
	otherLogins []string
	// standby is set while a node keeps the lease in reserve for a partition. Client is then its site (rule S8).
	standby *fsmpb.Standby
}

// NewLeaseDetails returns a pointer to a copy of x, or nil if x has nothing worth storing.
func NewLeaseDetails(x LeaseDetails) *LeaseDetails {
	noTexts := x.CostCentre == "" && x.Job == "" && x.ip == "" && x.machine == "" && x.fingerprint == ""
	noLists := len(x.Groups) == 0 && len(x.vouchedGroups) == 0 && len(x.resourceNumbers) == 0 && len(x.statusLines) == 0
	if noTexts && noLists && x.standby == nil && x.releasedMs == 0 && !x.needsProof {
		return nil
	}
	return new(x)
}

// Message implements store.Row.
func (l *Lease) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindLease, l.Record(&e.LeaseRecord)
}

// Record overwrites into with the lease's record for an outcome or snapshot, and returns it.
func (l *Lease) Record(into *fsmpb.LeaseRecord) *fsmpb.LeaseRecord {
	*into = fsmpb.LeaseRecord{
		Id:          l.ID,
		Pool:        l.Pool,
		Product:     l.Product,
		User:        l.User,
		Client:      l.Client,
		Count:       l.Held.seats(),
		Charge:      l.Held.Charge,
		Reserved:    l.Held.reserved,
		Reservation: l.Held.reservation,
		Project:     l.Project,
		Holder:      l.HandleHash[:],
		SinceMs:     l.SinceMs,
		Ttl:         l.TTL,
		EndsMs:      l.EndsMs,
		Borrow:      l.Borrow,
		Lingering:   l.Lingering,
		Renewals:    l.Renewals,
		ApiToken:    l.apiToken,
		HeardMs:     l.HeardMs,
		Anchorage:   l.HomeNodes,
	}
	if details := l.Details; details != nil {
		into.CostCentre = details.CostCentre
		into.Job = details.Job
		into.Groups = details.Groups
		into.Ip = details.ip
		into.VouchedGroups = details.vouchedGroups
		into.SpelledClient = details.machine
		into.SeatNumbers = details.resourceNumbers
		into.ReleasedMs = details.releasedMs
		into.Proof = details.needsProof
		into.TrustedKeys = details.trustedKeys
		into.Outside = details.external
		into.Lines = details.statusLines
		into.Standby = details.standby
		into.Fingerprint = details.fingerprint
		into.Locked = details.locked
		into.OtherLogins = details.otherLogins
	}
	if l.session != nil {
		l.session.fillRecord(into)
	}
	return into
}

// leaseFromProto converts a lease record. It reuses the pool's strings to save memory, because a
// million leases may share a few names.
func leaseFromProto(r *fsmpb.LeaseRecord, p *Pool) *Lease {
	l := &Lease{
		ID:        r.Id,
		Pool:      p.Name,
		PoolID:    p.ID,
		Product:   r.Product,
		User:      r.User,
		Client:    r.Client,
		Project:   r.Project,
		Held:      newSeatCount(r.Count, r.Reserved, r.Reservation, r.Charge),
		SinceMs:   r.SinceMs,
		TTL:       r.Ttl,
		EndsMs:    r.EndsMs,
		Borrow:    r.Borrow,
		Lingering: r.Lingering,
		Renewals:  r.Renewals,
		apiToken:  r.ApiToken,
		HomeNodes: r.Anchorage,
		HeardMs:   r.HeardMs,
		Details: NewLeaseDetails(LeaseDetails{
			CostCentre: r.CostCentre, Job: r.Job, Groups: r.Groups,
			ip: r.Ip, vouchedGroups: r.VouchedGroups, machine: r.SpelledClient,
			resourceNumbers: r.SeatNumbers,
			releasedMs:      r.ReleasedMs, needsProof: r.Proof, trustedKeys: r.TrustedKeys,
			external: r.Outside, statusLines: r.Lines, standby: r.Standby,
			fingerprint: r.Fingerprint, locked: r.Locked, otherLogins: r.OtherLogins,
		}),
	}
	copy(l.HandleHash[:], r.Holder)
	l.session = sessionFromProto(r)
	if r.Seat != "" {
		// The lease shares a person's or machine's seat, which its holding counts.
		l.Held = SeatCount{}
	}
	if product := p.Product(r.Product); product != nil {
		l.Product = product.Name
		if own := reservationNamed(product, r.Reservation); own != nil {
			l.Held.reservation = own.Name
		}
	}
	return l
}
