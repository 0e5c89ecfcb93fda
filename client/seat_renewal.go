package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// renewal is the result of one renewal request.
type renewal struct {
	answer *Answer[apiv1.Renewed]
	err    error
	// lease is the new lease if the old one had to be replaced, and sent is when its checkout was sent.
	lease *apiv1.Lease
	sent  time.Duration
	// denied is true if err is the denial of such a checkout.
	denied bool
}

// keep holds the seat, and then returns it unless it was lost.
func (s *Seat) keep() {
	defer close(s.over)
	defer close(s.idle.events)
	// The holder of a lost seat may still renew its lease with Resume, so no other program gets it.
	defer s.resuming.forget()
	s.keepLease()
	if s.ctx.Err() == nil {
		s.keepBorrow(s.leaveLease())
	}
	if s.cut.settled != nil {
		<-s.cut.settled
	}
	switch lease := s.Lease(); {
	case errors.Is(s.Err(), ErrLost) || lease.Borrow || s.leaseGone:
	case s.idle.released.Load():
		s.returnAtClose()
	default:
		s.returned = s.checkIn(lease)
	}
}

// keepLease renews the lease until the seat ends or a borrow takes its place.
func (s *Seat) keepLease() {
	heard := make(chan renewal, 1)
	asking := false
	timer := time.NewTimer(watchEvery)
	defer timer.Stop()
	for s.leased.Err() == nil {
		now, slept := s.justWoke()
		s.outlastIfMonitored(now)
		if now >= s.ends && s.outlivesItsEnd(slept) {
			again := s.takeAgain
			if s.idle.warned {
				s.release()
				again = s.regain
			} else {
				s.lapse()
			}
			if asking {
				s.whileAwake(func() { s.discard(<-heard) })
				asking = false
			}
			s.whileAwake(again)
			continue
		}
		if now >= s.ends {
			s.lose(s.tooLate())
			break
		}
		s.warnIfDue(now)
		s.warnOfLicense(time.Now())
		if !asking && s.renewalDue(now) {
			asking = true
			s.begin(now)
			ctx := WithRequestID(s.leased, s.id)
			patient := s.canWait(now)
			go func() { heard <- s.renew(ctx, patient) }()
		}
		timer.Reset(s.nextLook(now, asking))
		select {
		case <-timer.C:
		case <-s.idle.poked:
		case <-s.leased.Done():
		case r := <-heard:
			asking = false
			s.hear(r)
		}
	}
	if asking {
		s.discard(<-heard)
	}
}

func (s *Seat) renewalDue(now time.Duration) bool {
	return !s.leaseGone && (s.cut.moves.Swap(false) || now >= s.due || s.cameBack())
}

// nextLook returns how long keep may sleep.
func (s *Seat) nextLook(now time.Duration, asking bool) time.Duration {
	if asking || s.leaseGone {
		return min(watchEvery, s.ends-now)
	}
	return min(watchEvery, s.ends-now, s.due-now)
}

// ended reports whether a renewal failed because the lease no longer exists.
func ended(err error) bool {
	switch CodeOf(err) {
	case apiv1.CodeLeaseEnded, apiv1.CodeLeaseNotFound, apiv1.CodeNotHolder:
		return true
	}
	return false
}

// begin picks a request id for a renewal. It keeps the previous id if that renewal's outcome is
// unknown (rule E2).
func (s *Seat) begin(now time.Duration) {
	if s.id == "" {
		s.id, s.sent, s.idle.reported = newRequestID(), now, min(s.idleTime(), maxIdle)
	}
}

// canWait reports whether all is well and there is time to spare: the wait is a small part of an
// attempt, and three attempts fit before the seat ends.
func (s *Seat) canWait(now time.Duration) bool {
	return s.failed == 0 && s.cut.since == nil && !s.idle.warned &&
		s.c.attempt >= 3*gathering && s.ends-now >= 3*s.c.attempt
}

func (s *Seat) renew(ctx context.Context, patient bool) renewal {
	lease := s.Lease()
	idle := uint32(s.idle.reported / time.Second) //nolint:gosec // G115: at most maxIdle
	if home := s.cut.home.Load(); home != nil {
		s.c.preferred.Store(home)
	}
	ask := apiv1.Renewal{Handle: lease.Handle, Idle: idle}
	a, err := s.c.renew(ctx, lease.ID, ask, patient)
	r := renewal{answer: a, err: err}
	if err == nil && a.Value.CutOff != "" {
		r = s.preferCluster(ctx, r, ask)
	}
	if s.mayReplace(r.err) {
		return s.replace(ctx, r.err)
	}
	return r
}

// hear updates the seat with the result of a renewal.
func (s *Seat) hear(r renewal) {
	defer s.followSuspension(r.err)
	if r.lease != nil {
		s.adopt(r.sent, r.lease)
		return
	}
	if r.denied {
		s.giveWay(r.err)
		return
	}
	if r.err == nil {
		s.renewed(s.sent, r.answer.Value)
		s.checkSoleHolder(r.answer.Value)
		return
	}
	if causeOf(r.err) == "idle" {
		s.idle.warned, s.ends = true, 0
		return
	}
	if ended(r.err) && s.outlasts(r.err) {
		s.leaseGone = true
		return
	}
	if now, slept := s.justWoke(); ended(r.err) && (now < s.ends || !slept) {
		s.awaitBorrow(s.ends - now)
		s.lose(r.err)
		return
	}
	if CodeOf(r.err) != apiv1.CodeOutcomeUnknown {
		// The renewal certainly failed, so the next one gets a new request id.
		s.id = ""
	}
	s.last = r.err
	s.due = s.c.clock() + backOff(s.failed)
	s.failed++
}

// extend sets the seat's next renewal and its end. It counts from sent, because the cluster can't
// have started the TTL earlier.
func (s *Seat) extend(sent, ttl time.Duration) {
	if len(s.c.vendors) > 0 {
		ttl = min(ttl, provenFor)
	}
	s.confirmed, s.ends = sent, sent+ttl-ttl/margins
	s.until.Store(int64(s.ends))
	// Add jitter, so that programs that start together don't renew together.
	s.due = sent + ttl/renewals - jitter(ttl/renewals/4)
}

// tooLate returns the error for a seat that was not renewed in time. It includes the last renewal
// error, if there is one.
func (s *Seat) tooLate() error {
	if end := time.Duration(s.cut.end.Load()); end != 0 && s.ends >= end-election {
		return &Error{
			Code: apiv1.CodeNoLeader, Status: http.StatusServiceUnavailable, cause: s.last,
			Detail: "The network outage at site " + s.cut.site + " has lasted too long, " +
				"and your seat can't be extended any further.",
			Next: waitForNetwork,
		}
	}
	why := s.last
	if why == nil {
		why = &Error{
			Code: CodeUnreachable, Detail: "No license server responded to the renewal in time.",
			Next: "Check your network connection, and whether the computer was asleep.",
		}
	}
	return fmt.Errorf("lease %d was not renewed in time: %w", s.Lease().ID, why)
}

// lose ends the seat, unless a borrow has taken the place of its lease.
func (s *Seat) lose(why error) {
	if s.leased.Err() == nil {
		s.returnAtClose()
		s.end(fmt.Errorf("%w: %w", ErrLost, why))
	}
}
