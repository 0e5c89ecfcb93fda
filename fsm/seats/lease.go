package seats

import (
	"cmp"
	"math"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

func (s *State) addLease(d *Decision, held pools.SeatCount) *leases.Lease {
	l := s.newLease(d, held)
	switch monitored := d.pool.Monitoring != nil; {
	case monitored && d.replaced != nil:
		l.SetStatusLines(d.replaced[0].StatusLines())
	case !monitored && d.contract.SharedResources != nil:
		l.SetResources(s.resourcesForLease(d))
	}
	s.storeLease(d.pool, l)
	s.recordGrant(d.Claim, l)
	return l
}

func (s *State) newLease(d *Decision, held pools.SeatCount) *leases.Lease {
	l := &leases.Lease{
		Pool: d.pool.Name, PoolID: d.pool.ID, Product: d.product.Name, Held: held, SinceMs: s.Now.WallMs,
		User: d.Ask.User, Client: d.Ask.Client, APIToken: d.token.IDOrZero(),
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
	l.PackNames()
	if d.Ask.Project != "" {
		l.EditDetails(func(x *leases.LeaseDetails) { x.Project = d.Ask.Project })
	}
	if ref := &d.holdingRef; ref.Kind != signed.SeatSession {
		l.Session = &leases.Session{
			HoldingKey: ref.Key, Sharing: ref.Sharing, Machine: ref.Machine, SharedSeats: d.Ask.Count,
			ByLogin: ref.User != "" && ref.User != d.Ask.User,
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
		s.leases().AddHomeNode(d.pool, l)
	}
	return l
}

// copyRequestTo gives a new lease, or a copy, the address and the details of the request.
func (d *Decision) copyRequestTo(l *leases.Lease) {
	ask := d.Ask
	details := leases.LeaseDetails{
		CostCentre: ask.CostCentre, Job: ask.Job, Groups: ask.Groups, VouchedGroups: ask.VouchedGroups,
		SignIn: ask.SignIn, NeedsProof: ask.Proof, TrustedKeys: ask.TrustedKeys, OtherLogins: d.inheritedLogins(),
	}
	if d.pool.Lookup.NeedsOrigin {
		l.IP = strings.Clone(ask.Ip)
	}
	// A lease without a machine falls back on Client in lower case (rule N1).
	if ask.Machine != "" && plain.ShortHostName(ask.Machine) != plain.ShortHostName(plain.Lower(ask.Client)) {
		details.Machine = ask.Machine
	}
	if ask.Project != "" || d.tables.HasRule(rules.SeatsMoveAsRequests) {
		details.ReleasedMs = ask.ReleasedMs
	}
	details.Fingerprint, details.Locked = d.leaseLock()
	l.Details = leases.NewLeaseDetails(details)
}

func (s *State) storeLease(p *pools.Pool, l *leases.Lease) {
	s.usage().MarkDenialsServed(p, l.Product, l.User, l.HostName(), l.SinceMs)
	s.PutLease(nil, l)
}

// Renew extends a lease (rule K2), or ends it if its person is blocked (rule R7).
func (s *State) Renew(cmd *fsmpb.Renew) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.LeaseOfProgram(cmd.Lease, cmd.Holder, cmd.Resumption)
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
	ttl, refusal := leases.RenewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return nil, refusal
	}
	// A renewal shows that a program has got a standby seat, even if the node hasn't reported that yet.
	l = s.beginUnreportedStandbyUse(p, l)
	l = s.PutLease(l, s.leases().WithRenewalsSignIn(l))
	if s.MustEndForBlock(p, l, s.Now.WallMs) {
		s.EndBlockedLease(l)
		return nil, leases.BlockedLeaseRefusal(l.ID)
	}
	next := store.Edit(l)
	next.TTL = ttl
	// A shorter TTL never brings forward the end that was already promised.
	next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)
	next.Renewals++
	s.leases().NoteResumption(next, cmd.Resumption)
	s.leases().SetLastHeard(next)
	// An idle time of 0 matters only if l.session may hold an earlier one to clear.
	idleAfter := s.IdleAfter(p, l.Product)
	if cmd.Idle != 0 || l.Session != nil {
		s.updateIdleness(p, l, next, cmd.Idle, idleAfter)
	}
	gotHomeNode := p.RideOut != 0 && s.leases().AddHomeNode(p, next)
	s.PutLease(l, next)
	if len(p.MoreContracts) > 0 {
		next = s.moveOnRenewal(p, next)
	}
	status := &fsmpb.LeaseStatus{
		// The state remembers the outcome, so it has only the fields that a renewal changes.
		Lease:     &fsmpb.LeaseRecord{Id: next.ID, Ttl: next.TTL, Renewals: next.Renewals},
		EndsMs:    s.LeaseEndsMs(p, next),
		IdleAfter: idleAfter,
		// The program got its contract's values at checkout, and needs new ones only if its seats have moved.
		HasValues: s.ChargeOf(p, next).GetMoved(),
	}
	if next.Idleness().Warned { // tell the holder how much time is left
		status.Lease.Warned = true
		status.Lease.Idle = next.Session.Seconds
		status.Lease.Ttl = uint32(min(max(next.EndsMs-s.Now.LeaseMs(), 0)/1000, math.MaxUint32))
	}
	if gotHomeNode {
		status.Anchor = s.HomeNodeStatus(p, next)
	}
	return &fsmpb.Outcome_Lease{Lease: status}, nil
}

// grantResult describes a new lease. If HasValues is false, the API needn't look up custom values (rule C8).
func (c *Claim) grantResult(l *leases.Lease) fsmpb.Result {
	status := c.tables.LeaseStatus(c.pool, l)
	status.HasValues = len(c.contract.Doc.Terms[c.Ask.Product].Values) > 0 || len(c.pool.MoreContracts) > 0
	if slots := c.pool.Slots(c.Ask); slots != nil {
		status.PartNumbers = pools.Assign(slots, pools.SetOf(l.ResourceNumbers()...))
	}
	if c.foundOwnBorrow || c.movesBorrow {
		status.Replaced = c.replaced[0].ID
		status.Moved = c.movesBorrow
	}
	return &fsmpb.Outcome_Lease{Lease: status}
}
