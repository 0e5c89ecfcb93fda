package api

import (
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) listLeases(c *call) (*answer, error) {
	f := seats.LeaseFilter{
		Pool: c.query.name("pool", signed.CheckName), Project: c.query.name("project", plain.CheckLine),
		After: c.query.number("after", 0, maxSerial, 0), Named: readSearch(c.query),
	}
	if user := c.query.name("user", typed(plain.CheckLine)); user != "" {
		f.Users = names.Spellings(user)
	}
	limit := c.query.limit()
	f.Limit = limit + 1
	if err := c.query.done(); err != nil {
		return nil, err
	}
	if c.principal.Scoped() && f.Pool != "" {
		c.reach = &fsm.Reach{Right: roles.MayListSeats, Pool: f.Pool}
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	if c.principal.Scoped() {
		f.InPool = func(pool string) bool { return v.CoversPool(c.principal, pool) }
	}
	var page apiv1.LeaseList
	page.Leases, page.Next = pageOf(v.Leases(f), limit, leaseOf, func(x apiv1.Lease) uint64 { return x.ID })
	return ok(page), nil
}

func (s *service) getLease(c *call) (*answer, error) {
	c.checkHandle()
	id, err := pathID(c, "lease")
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	x, refused := v.Lease(id)
	if refused != nil {
		return nil, withWaiting(refusal(refused), id, v.AwaitedAnchor(id))
	}
	if !c.maySeeOwner(v.HandleHash(id, 0)) {
		p := forbidden(c.principal, "a token that isn't limited to one user needs the lease's handle to read it")
		p.next = "Send the handle in the header Licet-Handle, or use --handle-file."
		return nil, p
	}
	return ok(leaseOf(x)), nil
}

// readHandleHash reads the field "handle" and returns its hash.
func readHandleHash(f *form) []byte { return holder(strings.TrimSpace(f.text("handle", maxHandle))) }

// readRenewal reads the handle and TTL of a renewal. The caller sets the lease id.
func readRenewal(f *form) *fsmpb.Renew {
	return &fsmpb.Renew{
		Holder: readHandleHash(f),
		Ttl:    f.small("ttl", base.MaxTTL),
		Idle:   uint32(f.number("idle", 0, seats.MaxIdle)), //nolint:gosec // G115: at most MaxIdle
	}
}

func (s *service) renewLease(c *call) (*answer, error) {
	id, err := pathID(c, "lease")
	if err != nil {
		return nil, err
	}
	command := readRenewal(c.form)
	command.Lease = id
	if err := c.form.done(); err != nil {
		return nil, err
	}
	if c.mayWait, err = flagHeader(c.Header, "Licet-May-Wait"); err != nil {
		return nil, err
	}
	o, err := s.renewOrExtend(c, command)
	if err != nil {
		return nil, err
	}
	return s.withProof(c, ok(renewedOf(o.GetLease())), o)
}

func (s *service) returnLease(c *call) (*answer, error) {
	id, err := pathID(c, "lease")
	if err != nil {
		return nil, err
	}
	command := &fsmpb.CheckIn{Lease: id, Holder: readHandleHash(c.form)}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: command}})
}

func (s *service) revokeLease(c *call) (*answer, error) {
	command := &fsmpb.Revoke{Reason: c.query.name("reason", plain.CheckLine)}
	force := c.query.flag("force")
	if err := c.query.done(); err != nil {
		return nil, err
	}
	var err error
	if command.Lease, err = pathID(c, "lease"); err != nil {
		return nil, err
	}
	if force {
		// Earlier rules free the seats at once anyway, and their versions can't read the field.
		if command.Force, err = s.adopted(c, rules.OwnSeatsAwaitHolders); err != nil {
			return nil, err
		}
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: command}})
}

func (s *service) returnBorrow(c *call) (*answer, error) {
	command := &fsmpb.ReturnBorrow{Token: c.form.document("token", signed.BorrowKind)}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: command}})
}

// endLease runs a command that ends a lease, and builds the response.
func (s *service) endLease(c *call, body *fsmpb.Body) (*answer, error) {
	o, err := s.decide(c, body)
	if err != nil {
		return nil, err
	}
	x := o.GetLeaseEnded()
	out := apiv1.LeaseEnded{Lease: x.GetLease(), Already: x.GetAlready(), Kept: x.GetKept()}
	if ms := x.GetHeldUntilMs(); ms != 0 {
		out.HeldUntil = new(time.UnixMilli(ms).UTC())
	}
	s.waitsFor(c, o, &out)
	return ok(out), nil
}

// leaseOf converts a lease for the API, without its handle or borrow token.
func leaseOf(x *fsmpb.LeaseStatus) apiv1.Lease {
	l := x.GetLease()
	var numbers *[]uint32
	if len(l.GetSeatNumbers()) > 0 {
		numbers = &l.SeatNumbers
	}
	return apiv1.Lease{
		SeatNumbers: numbers,
		OwnSeats:    namedSeats(x),
		Job:         l.GetJob(),
		Watched:     x.GetWatched(),
		Outside:     l.GetOutside(),
		ID:          l.GetId(),
		Pool:        l.GetPool(),
		Product:     l.GetProduct(),
		User:        l.GetUser(),
		Client:      l.GetClient(),
		Count:       l.GetCount(),
		Project:     l.GetProject(),
		Reservation: l.GetReservation(),
		Reserved:    l.GetReserved(),
		TTL:         l.GetTtl(),
		Since:       time.UnixMilli(l.GetSinceMs()).UTC(),
		Ends:        time.UnixMilli(x.GetEndsMs()).UTC(),
		Borrow:      l.GetBorrow(),
		Lingering:   l.GetLingering(),
		Renewals:    l.GetRenewals(),
		CostCentre:  l.GetCostCentre(),
		Units:       max(l.GetCount(), 1) * l.GetCharge().GetCost(),
		Contracts:   contractsOfCharge(l.GetCharge()),
		Locked:      l.GetLocked(),
		Replaced:    x.GetReplaced(),
		Moved:       x.GetMoved(),
		Seat:        l.GetSeat(),
		Idle:        l.GetIdle(),
		IdleAfter:   x.GetIdleAfter(),
		Warned:      l.GetWarned(),
		Anchor:      siteOf(x.GetAnchor()),
		RideUntil:   untilOf(x.GetAnchor()),
		Riding:      x.GetAnchor().GetRiding(),
		Revoked:     x.GetAnchor() != nil && l.GetAnchorage() != nil || l.GetAnchorage().GetAwaitsHolder(),
	}
}

// namedSeats returns a lease's shared resources with their names, or nil if the pool doesn't list any.
func namedSeats(x *fsmpb.LeaseStatus) *[]apiv1.LentSeat {
	if len(x.GetSeatNames()) == 0 {
		return nil
	}
	list := make([]apiv1.LentSeat, len(x.SeatNames))
	for i, name := range x.SeatNames {
		list[i] = apiv1.LentSeat{Number: x.Lease.SeatNumbers[i], Name: name}
	}
	return &list
}

// renewedOf converts a renewed lease for the API. The TTL is at least 1, as earlier releases promised.
// Only a repeated warning has less than a second left, and its holder knows the end from the first
// warning.
func renewedOf(x *fsmpb.LeaseStatus) apiv1.Renewed {
	out := apiv1.Renewed{
		Lease:     x.GetLease().GetId(),
		TTL:       max(x.GetLease().GetTtl(), 1),
		Renewals:  x.GetLease().GetRenewals(),
		Ends:      time.UnixMilli(x.GetEndsMs()).UTC(),
		IdleAfter: x.GetIdleAfter(),
		Warned:    x.GetLease().GetWarned(),
		Anchor:    siteOf(x.GetAnchor()),
	}
	if a := x.GetAnchor(); a.GetRideFor() != 0 {
		out.CutOff = out.Anchor
		out.RideFor = a.RideFor
		out.RideUntil = untilOf(a)
	}
	return out
}
