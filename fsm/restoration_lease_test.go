package fsm

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// rigReplica has a pool of shared resources with a queue. The pool and its product are called f.
func rigReplica(t *testing.T, rigs uint64) *replica {
	r := newReplica(t)
	r.follow(rules.Newest)
	body := ownPoolBody("f", rigs, true)
	body.GetPutPool().Pool.QueueLimit = 10
	r.must(body)
	r.must(activatePoolBody("f", true))
	return r
}

func (r *replica) takeRig(user byte) uint64 {
	r.t.Helper()
	lease := r.take("f", user, 1).GetLease().GetLease()
	if lease == nil {
		r.t.Fatalf("user %d has to wait; want a lease", user)
	}
	return lease.Id
}

func (r *replica) wantCause(lease uint64, user byte, want string) {
	r.t.Helper()
	refusal := r.refused(refusals.LeaseEnded, renewalBody(lease, holder(user)))
	if got := refusals.Fact(refusal, "cause").GetText(); got != want {
		r.t.Fatalf("lease %d has ended with the cause %q; want %q", lease, got, want)
	}
}

// K14: each holder learns whether its lease was forgotten or ended, also after a second restore.
func TestRestoreTellsForgottenFromEnded(t *testing.T) {
	r := rigReplica(t, 5)
	running, finished, revoked := r.takeRig(1), r.takeRig(2), r.takeRig(3)
	backup := snapshotBytes(t, r.s.View())
	later, laterRevoked := r.takeRig(4), r.takeRig(5)
	r.must(checkInBody(finished, holder(2)))
	r.revokeWith(revoked, "")
	r.revokeWith(laterRevoked, "")
	for range 2 {
		r.restoreOwn(backup)
		r.restart()
		r.must(renewalBody(running, holder(1)))
		r.wantCause(finished, 2, "")
		r.wantCause(revoked, 3, "revoked")
		r.wantCause(later, 4, "forgotten")
		r.wantCause(laterRevoked, 5, "revoked")
		// The revoked job has yet to leave rig 3.
		next := r.take("f", 6, 3).GetLease().GetLease()
		if got, want := next.GetSeatNumbers(), []uint32{2, 4, 5}; !slices.Equal(got, want) {
			t.Fatalf("the free rigs are %v; want %v", got, want)
		}
		r.must(checkInBody(next.Id, holder(6)))
		r.wantCause(next.Id, 6, "")
	}
}

// K14: the backup's queue doesn't get the seat of a program that has started since.
func TestRestoredTicketsTakeNoRunningSeat(t *testing.T) {
	r := rigReplica(t, 1)
	first := r.takeRig(1)
	second := r.take("f", 2, 1).GetTicket().Ticket.Id
	third := r.take("f", 3, 1).GetTicket().Ticket.Id
	backup := snapshotBytes(t, r.s.View())
	r.restoreOwn(backup)
	r.offered(third, false)
	r.must(checkInBody(first, holder(1)))
	r.must(claimBody(second, holder(2)))
	r.restoreOwn(backup)
	gone := r.refused(refusals.TicketGone, keepBody(third, holder(3)))
	if got := refusals.Fact(gone, "cause").GetText(); got != "forgotten" {
		t.Errorf("the ticket is gone with the cause %q; want forgotten", got)
	}
	r.takeRig(2)
}

// K14: a restored lease lasts as long as its holder was last told.
func TestRestoredLeaseKeepsItsLastRenewal(t *testing.T) {
	r := rigReplica(t, 1)
	lease := r.take("f", 1, 1).GetLease().Lease
	almost := time.Duration(lease.Ttl-1) * time.Second
	r.after(almost)
	backup := snapshotBytes(t, r.s.View())
	r.must(renewalBody(lease.Id, holder(1)))
	r.restoreOwn(backup)
	r.after(almost)
	r.must(renewalBody(lease.Id, holder(1)))
}

// K14: a job gets all of its own rigs back, and not the lowest free ones.
func TestForgottenLeaseGetsItsResourcesBack(t *testing.T) {
	r := rigReplica(t, 4)
	backup := snapshotBytes(t, r.s.View())
	r.takeRig(1)
	old := r.take("f", 2, 2).GetLease().Lease
	r.restoreOwn(backup)
	again := r.must(checkoutBody(&fsmpb.Checkout{
		Pool: "f", Product: "f", User: old.User, Client: old.Client, Count: 2, Holder: holder(3),
		Replaces: &fsmpb.Replaced{Lease: old.Id, Holder: holder(2), SeatNumbers: old.SeatNumbers},
	}))
	if got, want := again.GetLease().Lease.SeatNumbers, []uint32{2, 3}; !slices.Equal(got, want) {
		t.Errorf("the job got the rigs %v; want %v", got, want)
	}
}

// K14: the state remembers a bounded number of recoveries, and none under earlier rules.
func TestRecoveriesForgetLeases(t *testing.T) {
	r := rigReplica(t, 1)
	lost := r.takeRig(1) + 1
	for range seats.MaxForgottenRanges {
		r.s.Recovered(r.now.UnixMilli())
	}
	r.wantCause(lost, 2, "forgotten")
	r.s.Recovered(r.now.UnixMilli())
	r.wantCause(lost, 2, "")

	old := newReplica(t)
	old.follow(rules.OfActivation)
	old.s.Recovered(old.now.UnixMilli())
	old.wantCause(1, 1, "")
}

// K14: after a recovery, a job takes its rig from a lease whose end was forgotten, but not from a running job.
func TestForgottenLeaseSupersedesAnEarlierOne(t *testing.T) {
	for _, renewed := range []bool{false, true} {
		r := rigReplica(t, 1)
		earlier := r.takeRig(1)
		r.take("f", 3, 1)
		r.now = r.now.Add(time.Second)
		r.s.Recovered(r.now.UnixMilli())
		again := checkoutBody(&fsmpb.Checkout{
			Pool: "f", Product: "f", User: "bob", Client: "ci", Seat: "1", Holder: holder(4),
			Replaces: &fsmpb.Replaced{Lease: earlier + 1, Holder: holder(2), SeatNumbers: []uint32{1}},
		})
		if renewed {
			r.must(renewalBody(earlier, holder(1)))
		} else {
			r.must(again)
			r.wantCause(earlier, 1, "")
		}
		r.refused(refusals.SeatInUse, again)
		checkState(t, r.s)
	}
}

// S5: after a recovery, an expired lease doesn't wait for its lost home node.
func TestRecoveryRemovesHomeNodes(t *testing.T) {
	r := rigReplica(t, 1)
	pool := ownPoolBody("f", 1, false)
	pool.GetPutPool().Pool.RideOut = 4 * 3600
	r.must(pool)
	ask := &fsmpb.Checkout{Pool: "f", Product: "f", User: "ann", Client: "ci", Holder: holder(1)}
	if o := r.through("lyon", checkoutBody(ask)); o.GetLease().GetAnchor() == nil {
		t.Fatalf("want a lease with a home node, got %v", o)
	}
	r.s.Recovered(r.now.UnixMilli())
	r.after(time.Hour)
	r.takeRig(2)
}

// K15: a restore keeps a later borrow as it was, in place of the one that it has extended.
func TestRestoreKeepsLaterBorrows(t *testing.T) {
	r := openLab(t)
	empty := snapshotBytes(t, r.s.View())
	r.activateLab("ann")
	extended := snapshotBytes(t, r.s.View())
	r.now = r.now.Add(time.Hour)
	was, _ := r.activateLab("bob")
	r.now = r.now.Add(time.Hour)
	for _, backup := range [][]byte{extended, empty} {
		r.restoreOwn(backup)
		status, _ := r.s.View().Lease(was.Id)
		got := status.GetLease()
		if got.GetEndsMs() != was.EndsMs || !got.Locked || r.s.LeaseTable.Len() != 1 {
			t.Fatalf("%d leases with %v; want only %v", r.s.LeaseTable.Len(), got, was)
		}
		if l, _ := r.s.LeaseTable.Get(was.Id); !slices.Equal(l.OtherLogins(), []string{"ann"}) {
			t.Errorf("the other logins are %q; want ann", l.OtherLogins())
		}
	}
}
