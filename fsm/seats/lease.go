package seats

import (
	"bytes"
	"cmp"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file grants, renews and ends leases. It uses these terms:
//
//   - The lease clock is the wall clock without the periods in which the cluster had no leader.
//   - A borrow is a lease for offline use. It has a fixed end, and is not renewed.
//   - A holding has the seats that several leases share, such as the sessions of one person.
//   - A lingering lease has been checked in, but keeps its seats for the pool's linger time.
//   - A home node (Anchor) may extend a lease during a network partition, for the pool's grace period (RideOut).
//   - A withdrawn lease has ended for its holder. Its seats stay taken until its home nodes or its job confirm the end.
//   - A forgotten lease was lost when the cluster was restored or recovered.
//   - A monitored pool mirrors another license server.

// Lease holds the seats of a successful checkout (rules K2 to K6). It is immutable.
type Lease struct {
	// ID also serves as a fencing token: a later lease always has a higher ID (rule K6).
	ID                  uint64
	Pool, Product, User string
	PoolID              uint64
	Client, Project     string
	// Held is the lease's seats. It is empty if the lease shares its seats with others, because a Holding
	// then has them.
	Held SeatCount
	// HandleHash is the hash of the secret handle with which the lease is renewed and checked in.
	HandleHash [HandleHashSize]byte
	SinceMs    int64
	// EndsMs is on the lease clock, or on the wall clock for a borrow.
	EndsMs int64
	// TTL is the lease time in seconds, or 0 for a borrow. It is next to the flags to keep a Lease at 256 bytes.
	TTL               uint32
	Borrow, Lingering bool
	Renewals          uint64
	// HeardMs is the wall time of the last renewal, or of the check-in if the lease lingers. It is 0
	// if there was neither since rules.Revision4.
	HeardMs int64
	// Details is nil if the lease needs none of its fields.
	Details *LeaseDetails
	// session is nil unless the lease shares a person's or machine's seat, or is idle.
	session *session
	// HomeNodes is nil unless the lease has home nodes (rule S1) or was withdrawn. It is immutable.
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
	// These are for leases of a monitored pool (rules O2, O3). external means that licet didn't grant it.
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

// useDelta returns the change that the lease makes to the seat counts.
func (l *Lease) useDelta() useDelta {
	delta := l.Held.takenDelta()
	if l.Borrow {
		delta.borrowed = delta.used
	}
	delta.isStandby = l.Standby() != nil
	return delta
}

// deadline returns the lease's key in LeaseDue. The lowest bit of TaggedID is 0 for a lease, and 1 for a ticket.
func (l *Lease) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: l.keptUntilMs(), TaggedID: l.ID << 1}
}

// newLease builds the lease for a request without storing it.
func (s *State) newLease(r *Request, held SeatCount) *Lease {
	// A forgotten borrow that is counted again keeps its old id (rule K15).
	if r.forgottenBorrowID == 0 {
		s.Counters.LastLease++
	}
	l := &Lease{
		ID:       cmp.Or(r.forgottenBorrowID, s.Counters.LastLease),
		Pool:     r.pool.Name,
		PoolID:   r.pool.ID,
		Product:  r.product.Name,
		User:     r.Ask.User,
		Client:   r.Ask.Client,
		Project:  r.Ask.Project,
		Held:     held,
		SinceMs:  s.Now.WallMs,
		TTL:      r.Ask.Ttl,
		apiToken: r.apiToken.IDOrZero(),
	}
	copy(l.HandleHash[:], r.Ask.Holder)
	if s.Follows(rules.LeasesKeepTheirOrigin) {
		l.Details = leaseDetailsOf(r)
	}
	if sharesSeat := r.holdingRef.kind != signed.SeatSession; sharesSeat {
		l.session = r.newSharingSession()
	}
	if r.Ask.BorrowDays > 0 {
		l.Borrow = true
		l.TTL = 0
		l.EndsMs = r.endsMs
		return l
	}
	if l.TTL == 0 {
		l.TTL = r.pool.TtlDefault
	}
	l.EndsMs = s.Now.LeaseMs() + int64(l.TTL)*1000
	if r.pool.RideOut != 0 {
		s.addHomeNode(r.pool, l)
	}
	return l
}

// addLease builds the lease for a request, stores it and records the grant.
func (s *State) addLease(r *Request, held SeatCount) *Lease {
	l := s.newLease(r, held)
	switch monitored := r.pool.Monitoring != nil; {
	case monitored && r.replacedLeases != nil:
		// The new lease takes over the lines of the lease that it replaces.
		l.SetStatusLines(r.replacedLeases[0].StatusLines())
	case !monitored && r.contract.SharedResources != nil:
		// The seats are shared resources, such as test rigs, so choose which ones the lease gets.
		s.assignResources(r, l)
	}
	s.storeLease(r.pool, l)
	s.recordGrant(r, l)
	return l
}

// storeLease adds a new lease to the table, the indexes and the seat counts.
func (s *State) storeLease(p *Pool, l *Lease) {
	s.markDenialsServed(p, l.Product, l.User, l.SinceMs)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.indexLease(store.Add, l)
	s.MarkPoolChanged(p)
	if l.Held.Count > 0 {
		s.changeUse(p, l.Product, l.useDelta())
	}
}

// RemoveLease deletes a lease, frees its seats and records the cause.
func (s *State) RemoveLease(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	s.preferFreeingEndedSeats(p, l)
	s.LeaseTable.Delete(&s.Checksum, l.ID)
	s.indexLease(store.Remove, l)
	s.MarkPoolChanged(p)
	inHolding := l.Held.Count == 0
	if !inHolding {
		s.changeUse(p, l.Product, l.useDelta().negative())
	}
	if l.Borrow && cause != CauseReplaced {
		s.meterReturn(l)
	}
	if inHolding {
		s.endSharingSession(p, l, cause)
	} else {
		s.recordLease(LeaseEnded, cause, l, l.Held.freedDelta().used)
	}
	if p.Monitoring != nil {
		s.keepLinesAsExternal(p, l, cause)
	}
	s.recheckEndingPool(p)
}

// EndLease is like RemoveLease, but before rules.QueuesAreServedLast it also offers the freed seats to the queue.
func (s *State) EndLease(l *Lease, cause fsmpb.SeatCause) {
	p := s.PoolByID(l.PoolID)
	s.RemoveLease(p, l, cause)
	s.WakePool(p)
}

// FindLease finds a lease that is in force. Otherwise it says whether the lease has ended, or never existed.
func (t *Tables) FindLease(id uint64) (*Lease, *fsmpb.Refusal) {
	l, ok := t.LeaseTable.Get(id)
	wasIssued := id != 0 && id <= t.Counters.LastLease
	switch {
	case ok && !l.Lingering && !t.LeaseHasEnded(l):
		return l, nil
	case !ok && t.isForgotten(id):
		return nil, refusals.New(refusals.LeaseEnded, "lease", id, "cause", "forgotten")
	case ok || wasIssued:
		return nil, refusals.New(refusals.LeaseEnded, "lease", id)
	}
	return nil, refusals.New(refusals.LeaseNotFound, "lease", id)
}

// LeaseHasEnded reports whether a lease has ended, even if no Expire command has removed it yet. An
// ended lease never revives (rule K2).
func (t *Tables) LeaseHasEnded(l *Lease) bool {
	now := t.Now.LeaseMs()
	if l.Borrow {
		now = t.Now.WallMs
	}
	p := t.PoolByID(l.PoolID)
	return now >= l.keptUntilMs() || l.Withdrawn() || t.PoolHasEnded(p)
}

// leaseOfHolder finds a lease that is in force and checks the caller's handle (rule K6).
func (t *Tables) leaseOfHolder(id uint64, holder []byte) (*Lease, *fsmpb.Refusal) {
	if err := checkHandleHash(holder); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, refusal := t.FindLease(id)
	switch {
	case refusal == nil && (l.IsExternal() || !bytes.Equal(l.HandleHash[:], holder)):
		return nil, refusals.New(refusals.NotHolder, "lease", id)
	case refusal.GetCode() == string(refusals.LeaseEnded) && !t.isForgotten(id):
		return nil, t.WhyEnded(id, holder)
	}
	return l, refusal
}

// Renew extends a lease (rule K2).
func (s *State) Renew(cmd *fsmpb.Renew) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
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
	// A renewal of a standby lease shows that a program is using it, even if its node hasn't reported that.
	l = s.beginUnreportedStandbyUse(p, l)
	next := store.Edit(l)
	next.TTL = ttl
	// A shorter TTL never brings forward the end that was already promised.
	next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)
	next.Renewals++
	s.setLastHeard(next)
	idleAfter := s.idleAfter(p, l.Product)
	if cmd.Idle != 0 || l.session != nil {
		s.updateIdleness(p, l, next, cmd.Idle, idleAfter)
	}
	gotHomeNode := false
	if p.RideOut != 0 {
		gotHomeNode = s.addHomeNode(p, next)
	}
	s.ReplaceLease(l, next)
	if len(p.MoreContracts) > 0 {
		next = s.moveOnRenewal(p, next)
	}
	status := &fsmpb.LeaseStatus{
		Lease:     s.briefRenewalRecord(next),
		EndsMs:    s.leaseEndsMs(p, next),
		IdleAfter: idleAfter,
		// If the seats have moved to another contract, the holder needs the vendor's values from that contract.
		HasValues: s.chargeOf(p, next).GetMoved(),
	}
	if gotHomeNode {
		status.Anchor = s.homeNodeStatus(p, next)
	}
	return &fsmpb.Outcome_Lease{Lease: status}, nil
}

// briefRenewalRecord returns only the fields that a renewal changes. The outcome must be small, because the state
// remembers it, and the holder knows the other fields.
func (s *State) briefRenewalRecord(l *Lease) *fsmpb.LeaseRecord {
	brief := &fsmpb.LeaseRecord{Id: l.ID, Ttl: l.TTL, Renewals: l.Renewals}
	if l.Idleness().Warned {
		brief.Warned = true
		brief.Idle = l.session.seconds
		brief.Ttl = s.secondsLeft(l)
	}
	return brief
}

// renewalTTL returns the lease time that a renewal gets. asked is 0 if it names none.
func renewalTTL(p *Pool, l *Lease, asked uint32) (uint32, *fsmpb.Refusal) {
	// The pool's limits may have changed since the last renewal.
	current := min(max(l.TTL, p.TtlMin), p.TtlMax)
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

// CheckIn releases a lease (rule K3). It also succeeds if the lease has already ended.
func (s *State) CheckIn(cmd *fsmpb.CheckIn) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
	switch {
	case refusal.GetCode() == string(refusals.LeaseEnded):
		s.checkInWithdrawn(cmd) // a withdrawn lease may be waiting for this confirmation
		return alreadyEndedResult(cmd.Lease), nil
	case refusal != nil:
		// If only a monitored server can end the lease, report that instead of a wrong handle.
		stored, _ := s.LeaseTable.Get(cmd.Lease)
		return nil, cmp.Or(s.externalLeaseRefusal(stored), refusal)
	case l.Borrow:
		return nil, refusals.New(refusals.BorrowTokenNeeded, "lease", l.ID)
	}
	withdrawn := false
	if cmd.ByPerson {
		// The user checked in, not the program. If the program may still be running, the seats may have to stay taken.
		withdrawn = s.tryWithdrawLease(l, CauseReturned)
	}
	result := s.endResult(l.ID, withdrawn)
	if !withdrawn {
		s.releaseLease(l)
	}
	return result, nil
}

// releaseLease frees a lease's seats at once, or after the pool's linger time.
func (s *State) releaseLease(l *Lease) {
	p := s.PoolByID(l.PoolID)
	if l.Idleness().Warned {
		s.reclaimIdle(l) // the holder was warned that the lease is idle, so idleness is recorded as the cause
		return
	}
	mayLinger := p.Linger != 0 && l.Project == "" && l.Standby() == nil && !s.sharesWithOthers(l)
	if !mayLinger || s.lingerWouldStarve(p) {
		s.EndLease(l, CauseReturned)
		return
	}
	next := store.Edit(l)
	next.Lingering = true
	next.HandleHash = [HandleHashSize]byte{}
	next.HomeNodes = nil
	next.setIdleness(Idleness{})
	next.SetStatusLines(nil)
	next.EndsMs = s.Now.LeaseMs() + int64(p.Linger)*1000
	s.setLastHeard(next)
	s.ReplaceLease(l, next)
	s.MarkPoolChanged(p)
	s.recordLease(LeaseLingers, CauseReturned, next, 0)
	if inHolding := l.Held.Count == 0; inHolding {
		const freedSeats = 0
		s.markInvitationsOfLease(p, l, freedSeats)
		s.WakePool(p)
	}
}

// Revoke ends a lease without its handle (rule K6).
func (s *State) Revoke(cmd *fsmpb.Revoke) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckOptional(plain.CheckLine, "reason", cmd.Reason); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, ok := s.LeaseTable.Get(cmd.Lease)
	if !ok {
		_, refusal := s.FindLease(cmd.Lease)
		return nil, refusal
	}
	// Only a monitored server can end the leases that it granted, and a vendor may forbid ending a borrow early.
	if refusal := cmp.Or(s.externalLeaseRefusal(l), s.returnRefusal(l)); refusal != nil {
		return nil, refusal
	}
	if cmd.Force {
		l = s.overrideHomeNodes(l)
	}
	awaitHolder := !cmd.Force && s.mayStillRun(l)
	withdrawn := s.withdrawIfAwaited(l, CauseRevoked, awaitHolder)
	result := s.endResult(l.ID, withdrawn)
	if !withdrawn {
		s.EndLease(l, CauseRevoked)
	}
	s.rememberEnding(l, CauseRevoked, cmd.Reason)
	return result, nil
}

// endResult is the result for a lease that is about to end, or was just withdrawn. It says whether other sessions
// keep the lease's seat in use.
func (s *State) endResult(id uint64, withdrawn bool) fsmpb.Result {
	l, _ := s.LeaseTable.Get(id)
	seatStays := l.session != nil && l.session.holdingKey != "" && s.Holding(l.session.holdingKey).Connections > 1
	ended := &fsmpb.LeaseEnded{Lease: id, Kept: seatStays}
	if withdrawn {
		ended.Anchor = s.homeNodeStatus(s.PoolByID(l.PoolID), l)
		ended.HeldUntilMs = s.awaitedUntilMs(l)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}
}

func alreadyEndedResult(lease uint64) fsmpb.Result {
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: lease, Already: true}}
}

// grantResult is the result for the new lease of a request. HasValues says whether a contract may have custom
// values for the program (rule C8). If it is false, the API saves looking them up.
func (r *Request) grantResult(l *Lease) fsmpb.Result {
	status := r.Tables.leaseStatus(r.pool, l)
	status.HasValues = len(r.contract.Doc.Terms[r.Ask.Product].Values) > 0 || len(r.pool.MoreContracts) > 0
	if r.foundOwnBorrow || r.movesBorrow {
		status.Replaced = r.replacedLeases[0].ID
		status.Moved = r.movesBorrow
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

// setLastHeard notes that a lease's holder has just renewed it or checked it in.
func (s *State) setLastHeard(l *Lease) {
	if s.Follows(rules.LeasesKeepTheirOrigin) {
		l.HeardMs = s.Now.WallMs
	}
}

// lastHeardMs returns the wall time of the last checkout, renewal or check-in by a lease's holder.
func (t *Tables) lastHeardMs(l *Lease) int64 {
	onlyCheckedOut := l.Renewals == 0 && !l.Lingering
	if l.HeardMs != 0 || onlyCheckedOut {
		return max(l.HeardMs, l.SinceMs)
	}
	// Earlier rules didn't set HeardMs, so subtract the lease time or linger time from the lease's end.
	seconds := l.TTL
	if l.Lingering {
		seconds = t.PoolByID(l.PoolID).Linger
	}
	endsWallMs := l.EndsMs + t.Now.PauseMs
	heardMs := endsWallMs - int64(seconds)*1000
	return min(max(heardMs, l.SinceMs), t.Now.WallMs)
}
