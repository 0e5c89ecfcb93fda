package seats

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

func (s *State) addLease(d *Decision, held SeatCount) *Lease {
	l := s.newLease(d, held)
	switch monitored := d.pool.Monitoring != nil; {
	case monitored && d.replaced != nil:
		l.SetStatusLines(d.replaced[0].StatusLines())
	case !monitored && d.contract.SharedResources != nil:
		s.assignResources(d.Claim, l)
	}
	s.storeLease(d.pool, l)
	s.recordGrant(d.Claim, l)
	return l
}

func (s *State) newLease(d *Decision, held SeatCount) *Lease {
	l := &Lease{
		Pool: d.pool.Name, PoolID: d.pool.ID, Product: d.product.Name, Held: held, SinceMs: s.Now.WallMs,
		User: d.Ask.User, Client: d.Ask.Client, apiToken: d.token.IDOrZero(),
	}
	if d.lostBorrow != nil {
		l.ID = d.lostBorrow.id
	} else {
		s.Counters.LastLease++
		l.ID = s.Counters.LastLease
	}
	copy(l.HandleHash[:], d.Ask.Holder)
	if s.HasRule(rules.LeasesKeepTheirOrigin) {
		d.copyRequestTo(l)
	}
	if d.Ask.Project != "" {
		l.EditDetails(func(x *LeaseDetails) { x.project = d.Ask.Project })
	}
	if ref := &d.holdingRef; ref.kind != signed.SeatSession {
		l.session = &session{
			holdingKey: ref.key, sharing: ref.sharing, machine: ref.machine, sharedSeats: d.Ask.Count,
			byLogin: ref.user != "" && ref.user != d.Ask.User,
		}
	}
	if d.Ask.BorrowDays > 0 {
		l.Borrow = true
		l.EndsMs = d.endsMs
		return l
	}
	l.TTL = cmp.Or(d.Ask.Ttl, d.pool.TtlDefault)
	l.EndsMs = s.Now.LeaseMs() + int64(l.TTL)*1000
	if d.pool.RideOut != 0 {
		s.addHomeNode(d.pool, l)
	}
	return l
}

// copyRequestTo gives a new lease, or a copy, the address and the details of the request.
func (d *Decision) copyRequestTo(l *Lease) {
	ask := d.Ask
	details := LeaseDetails{
		CostCentre: ask.CostCentre, Job: ask.Job, Groups: ask.Groups, vouchedGroups: ask.VouchedGroups,
		signIn: ask.SignIn, needsProof: ask.Proof, trustedKeys: ask.TrustedKeys, otherLogins: d.inheritedLogins(),
	}
	if d.pool.lookup.needsOrigin {
		l.ip = strings.Clone(ask.Ip)
	}
	// A lease without a machine falls back on Client in lower case (rule N1).
	if ask.Machine != "" && ShortHostName(ask.Machine) != ShortHostName(plain.Lower(ask.Client)) {
		details.machine = ask.Machine
	}
	if ask.Project != "" || d.tables.HasRule(rules.SeatsMoveAsRequests) {
		details.releasedMs = ask.ReleasedMs
	}
	details.fingerprint, details.locked = d.leaseLock()
	l.Details = newLeaseDetails(details)
}

func (s *State) storeLease(p *Pool, l *Lease) {
	s.markDenialsServed(p, l.Product, l, l.SinceMs)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.indexLease(store.Add, l)
	s.markLease(p, l)
	if l.Held.Count > 0 {
		s.changeUse(p, l.Product, l.useDelta())
	}
}

// Renew extends a lease (rule K2), or ends it if its person is blocked (rule R7).
func (s *State) Renew(cmd *fsmpb.Renew) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfProgram(cmd.Lease, cmd.Holder, cmd.Resumption)
	if refusal != nil {
		return nil, refusal
	}
	if l.Borrow {
		return nil, refusals.New(refusals.BorrowNotRenewable, "lease", l.ID)
	}
	p := s.PoolByID(l.PoolID)
	if refusal := s.CustomerRefusal(p.Contract); refusal != nil {
		return nil, refusal
	}
	ttl, refusal := renewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return nil, refusal
	}
	// A renewal shows that a program has got a standby seat, even if the node hasn't reported that yet.
	l = s.beginUnreportedStandbyUse(p, l)
	l = s.adoptSignIn(l)
	if s.mustEndForBlock(p, l, s.Now.WallMs) {
		s.EndBlockedLease(l)
		return nil, BlockedLeaseRefusal(l.ID)
	}
	next := store.Edit(l)
	next.TTL = ttl
	// A shorter TTL never brings forward the end that was already promised.
	next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)
	next.Renewals++
	s.noteResumption(next, cmd.Resumption)
	s.setLastHeard(next)
	// An idle time of 0 matters only if l.session may hold an earlier one to clear.
	idleAfter := s.idleAfter(p, l.Product)
	if cmd.Idle != 0 || l.session != nil {
		s.updateIdleness(p, l, next, cmd.Idle, idleAfter)
	}
	gotHomeNode := p.RideOut != 0 && s.addHomeNode(p, next)
	s.ReplaceLease(l, next)
	if len(p.MoreContracts) > 0 {
		next = s.moveOnRenewal(p, next)
	}
	status := &fsmpb.LeaseStatus{
		// The state remembers the outcome, so it has only the fields that a renewal changes.
		Lease:     &fsmpb.LeaseRecord{Id: next.ID, Ttl: next.TTL, Renewals: next.Renewals},
		EndsMs:    s.leaseEndsMs(p, next),
		IdleAfter: idleAfter,
		// The program got its contract's values at checkout, and needs new ones only if its seats have moved.
		HasValues: s.chargeOf(p, next).GetMoved(),
	}
	if next.Idleness().Warned { // tell the holder how much time is left
		status.Lease.Warned = true
		status.Lease.Idle = next.session.seconds
		status.Lease.Ttl = uint32(min(max(next.EndsMs-s.Now.LeaseMs(), 0)/1000, math.MaxUint32))
	}
	if gotHomeNode {
		status.Anchor = s.homeNodeStatus(p, next)
	}
	return &fsmpb.Outcome_Lease{Lease: status}, nil
}

func renewalTTL(p *Pool, l *Lease, asked uint32) (uint32, *fsmpb.Refusal) {
	current := min(max(l.TTL, p.TtlMin), p.TtlMax) // the pool's limits may have changed
	return cmp.Or(asked, current), p.ttlRefusal(asked)
}

// ReplaceLease stores a changed lease. The change must not affect its seats.
func (s *State) ReplaceLease(old, next *Lease) {
	s.indexLeaseEnd(store.Remove, old)
	s.LeaseTable.Set(&s.Checksum, next.ID, next)
	s.indexLeaseEnd(store.Add, next)
	if old.session != next.session {
		s.indexSession(store.Remove, old)
		s.indexSession(store.Add, next)
	}
}

func (l *Lease) useDelta() useDelta { return occupant{held: l.Held, lease: l}.useDelta() }

func (l *Lease) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: l.keptUntilMs(), TaggedID: l.ID << 1}
}

func (s *State) setLastHeard(l *Lease) {
	if s.HasRule(rules.LeasesKeepTheirOrigin) {
		l.HeardMs = s.Now.WallMs
	}
}

// lastHeardMs returns the wall time of the last checkout, renewal or check-in by a lease's holder.
func (t *Tables) lastHeardMs(l *Lease) int64 {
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
	ip                  string    // the caller's address, if the pool's rules may need it (rule W1)
	Held                SeatCount // empty if the lease is a session of a holding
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
	session *session      // nil unless the lease shares a person's or machine's seat, or is idle
	// HomeNodes lists the nodes that may extend the lease during a network partition (rule S1). It also records an
	// early end that still awaits confirmation. It is nil if there is neither, and is immutable.
	HomeNodes *fsmpb.Anchorage
	apiToken  uint64 // the API token that took the lease, or 0 if that token has no limits
	store.Hashed
}

// LeaseDetails holds the fields that most leases don't need. It is immutable.
type LeaseDetails struct {
	CostCentre, Job string
	Groups          []string
	project         string
	vouchedGroups   []string // the caller's groups, as the node observed them (rule W1)
	signIn          string   // the company account behind the lease, if that is not its user (rule R7)
	// machine is the canonical name of the host, if Client differs from it by more than a domain and ASCII case.
	machine         string
	resourceNumbers []uint32 // its shared resources (rule V5)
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
	otherLogins []string // the machine's other users who have earlier tokens for this borrow (rule K11)
	// standby is set while a node keeps the lease in reserve for a partition. Client is then its site (rule S8).
	standby    *fsmpb.Standby
	resumption uint64 // the latest one that the cluster has heard of (rule S7)
}

var noDetails = new(LeaseDetails)

func (l *Lease) details() *LeaseDetails { return cmp.Or(l.Details, noDetails) }

// EditDetails changes a copy of a lease's details. The lease must be new, or a copy itself.
func (l *Lease) EditDetails(change func(*LeaseDetails)) {
	details := *l.details()
	change(&details)
	l.Details = newLeaseDetails(details)
}

// Project returns the project that a lease is connected to, or "".
func (l *Lease) Project() string { return l.details().project }

func (l *Lease) copyOriginTo(ask *fsmpb.Checkout) {
	x := l.details()
	ask.Groups, ask.VouchedGroups = x.Groups, x.vouchedGroups
	ask.Ip, ask.SignIn = l.ip, x.signIn
	ask.ReleasedMs, ask.Proof, ask.TrustedKeys = x.releasedMs, x.needsProof, x.trustedKeys
}

func newLeaseDetails(x LeaseDetails) *LeaseDetails {
	noTexts := x.CostCentre == "" && x.Job == "" && x.project == "" && x.machine == "" && x.fingerprint == ""
	noLists := len(x.Groups) == 0 && len(x.vouchedGroups) == 0 && len(x.resourceNumbers) == 0 && len(x.statusLines) == 0
	noNumbers := x.releasedMs == 0 && x.resumption == 0
	if noTexts && noLists && noNumbers && x.signIn == "" && x.standby == nil && !x.needsProof {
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
		Project:     l.Project(),
		Ip:          l.ip,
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
		into.VouchedGroups = details.vouchedGroups
		into.SignIn = details.signIn
		into.SpelledClient = details.machine
		into.SeatNumbers = details.resourceNumbers
		into.ReleasedMs = details.releasedMs
		into.Proof = details.needsProof
		into.TrustedKeys = details.trustedKeys
		into.Outside = details.external
		into.Lines = details.statusLines
		into.Standby = details.standby
		into.Resumption = details.resumption
		into.Fingerprint = details.fingerprint
		into.Locked = details.locked
		into.OtherLogins = details.otherLogins
	}
	if x := l.session; x != nil {
		if x.holdingKey != "" {
			into.Seat = string(x.kind)
			into.Sessions = x.sessionsPerSeat
			into.Machine = x.machine
			into.Count = x.sharedSeats
			into.ByLogin = x.byLogin
		}
		into.Idle = x.seconds
		into.Overdue = x.overdue
		into.Warned = x.Warned
	}
	return into
}

// leaseFromProto reuses the pool's strings to save memory, because a million leases may share a few names.
func leaseFromProto(r *fsmpb.LeaseRecord, p *Pool) *Lease {
	l := &Lease{
		ID:        r.Id,
		Pool:      p.Name,
		PoolID:    p.ID,
		Product:   r.Product,
		User:      r.User,
		Client:    r.Client,
		ip:        r.Ip,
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
		Details: newLeaseDetails(LeaseDetails{
			CostCentre: r.CostCentre, Job: r.Job, Groups: r.Groups,
			project: r.Project, vouchedGroups: r.VouchedGroups, signIn: r.SignIn, machine: r.SpelledClient,
			resourceNumbers: r.SeatNumbers,
			releasedMs:      r.ReleasedMs, needsProof: r.Proof, trustedKeys: r.TrustedKeys,
			external: r.Outside, statusLines: r.Lines, standby: r.Standby, resumption: r.Resumption,
			fingerprint: r.Fingerprint, locked: r.Locked, otherLogins: r.OtherLogins,
		}),
	}
	copy(l.HandleHash[:], r.Holder)
	idleness := Idleness{seconds: r.Idle, overdue: r.Overdue, Warned: r.Warned}
	if r.Seat != "" {
		l.Held = SeatCount{} // its holding counts the shared seat
		l.session = &session{
			holdingKey: HoldingKey(r), sharing: sharing{signed.SeatKind(r.Seat), r.Sessions},
			machine: r.Machine, sharedSeats: r.Count, byLogin: r.ByLogin, Idleness: idleness,
		}
	} else if r.Idle != 0 {
		l.session = &session{Idleness: idleness}
	}
	if product := p.Product(r.Product); product != nil {
		l.Product = product.Name
		if own := reservationNamed(product, r.Reservation); own != nil {
			l.Held.reservation = own.Name
		}
	}
	return l
}

// grantResult describes a new lease. If HasValues is false, the API needn't look up custom values (rule C8).
func (c *Claim) grantResult(l *Lease) fsmpb.Result {
	status := c.tables.leaseStatus(c.pool, l)
	status.HasValues = len(c.contract.Doc.Terms[c.Ask.Product].Values) > 0 || len(c.pool.MoreContracts) > 0
	if c.foundOwnBorrow || c.movesBorrow {
		status.Replaced = c.replaced[0].ID
		status.Moved = c.movesBorrow
	}
	return &fsmpb.Outcome_Lease{Lease: status}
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
