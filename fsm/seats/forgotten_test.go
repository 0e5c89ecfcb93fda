package seats_test

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// rigReplica has a pool of shared resources with a queue. The pool and its product are called f.
func rigReplica(t *testing.T, rigs uint64) *Replica {
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	body := ResourcePoolBody("f", rigs, true)
	body.GetPutPool().Pool.QueueLimit = 10
	r.Must(body)
	r.Must(ActivatePoolBody("f", true))
	return r
}

func takeRig(r *Replica, user byte) uint64 {
	r.T.Helper()
	lease := r.Take("f", user, 1).GetLease().GetLease()
	if lease == nil {
		r.T.Fatalf("user %d has to wait; want a lease", user)
	}
	return lease.Id
}

func wantCause(r *Replica, lease uint64, user byte, want string) {
	r.T.Helper()
	refusal := r.MustFail(refusals.LeaseEnded, RenewalBody(lease, Holder(user)))
	if got := refusals.Fact(refusal, "cause").GetText(); got != want {
		r.T.Fatalf("lease %d has ended with the cause %q; want %q", lease, got, want)
	}
}

// K14 in revision 7: each holder learns whether its lease was forgotten or ended, also after a second restore.
func TestRestoreTellsForgottenFromEnded(t *testing.T) {
	r := rigReplica(t, 5)
	r.SetRules(rules.Revision7)
	running, finished, revoked := takeRig(r, 1), takeRig(r, 2), takeRig(r, 3)
	backup := SnapshotBytes(t, r.State.View())
	later, laterRevoked := takeRig(r, 4), takeRig(r, 5)
	r.Must(CheckInBody(finished, Holder(2)))
	r.Revoke(revoked, "")
	r.Revoke(laterRevoked, "")
	for range 2 {
		r.RestoreBackup(backup)
		r.Restart()
		r.Must(RenewalBody(running, Holder(1)))
		wantCause(r, finished, 2, "")
		wantCause(r, revoked, 3, "revoked")
		wantCause(r, later, 4, "forgotten")
		wantCause(r, laterRevoked, 5, "revoked")
		// The revoked job has yet to leave rig 3.
		next := r.Take("f", 6, 3).GetLease().GetLease()
		if got, want := next.GetSeatNumbers(), []uint32{2, 4, 5}; !slices.Equal(got, want) {
			t.Fatalf("the free rigs are %v; want %v", got, want)
		}
		r.Must(CheckInBody(next.Id, Holder(6)))
		wantCause(r, next.Id, 6, "")
	}
}

// K14 in revision 7: the backup's queue doesn't get the seat of a program that has started since.
func TestRestoredTicketsTakeNoRunningSeat(t *testing.T) {
	r := rigReplica(t, 1)
	r.SetRules(rules.Revision7)
	first := takeRig(r, 1)
	second := r.Take("f", 2, 1).GetTicket().Ticket.Id
	third := r.Take("f", 3, 1).GetTicket().Ticket.Id
	backup := SnapshotBytes(t, r.State.View())
	r.RestoreBackup(backup)
	r.WantOffered(third, false)
	r.Must(CheckInBody(first, Holder(1)))
	r.Must(ClaimBody(second, Holder(2)))
	r.RestoreBackup(backup)
	gone := r.MustFail(refusals.TicketGone, keepBody(third, Holder(3)))
	if got := refusals.Fact(gone, "cause").GetText(); got != "forgotten" {
		t.Errorf("the ticket is gone with the cause %q; want forgotten", got)
	}
	takeRig(r, 2)
}

// K14: a restored lease lasts as long as its holder was last told.
func TestRestoredLeaseKeepsItsLastRenewal(t *testing.T) {
	r := rigReplica(t, 1)
	lease := r.Take("f", 1, 1).GetLease().Lease
	almost := time.Duration(lease.Ttl-1) * time.Second
	advance(r, almost)
	backup := SnapshotBytes(t, r.State.View())
	r.Must(RenewalBody(lease.Id, Holder(1)))
	r.RestoreBackup(backup)
	advance(r, almost)
	r.Must(RenewalBody(lease.Id, Holder(1)))
}

// K14: a job gets all of its own rigs back, and not the lowest free ones.
func TestForgottenLeaseGetsItsResourcesBack(t *testing.T) {
	r := rigReplica(t, 4)
	survivor := SnapshotBytes(t, r.State.View())
	takeRig(r, 1)
	old := r.Take("f", 2, 2).GetLease().Lease
	recoverFrom(r, survivor)
	again := r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "f", Product: "f", User: old.User, Client: old.Client, Count: 2, Holder: Holder(3),
		Replaces: &fsmpb.Replaced{Lease: old.Id, Holder: Holder(2), SeatNumbers: old.SeatNumbers},
	}))
	if got, want := again.GetLease().Lease.SeatNumbers, []uint32{2, 3}; !slices.Equal(got, want) {
		t.Errorf("the job got the rigs %v; want %v", got, want)
	}
}

// K14: the state remembers a bounded number of recoveries, and none under earlier rules.
func TestRecoveriesForgetLeases(t *testing.T) {
	r := rigReplica(t, 1)
	lost := takeRig(r, 1) + 1
	const remembered = 64
	for range remembered {
		r.State.PrepareRecovery(r.Now.UnixMilli())
	}
	wantCause(r, lost, 2, "forgotten")
	r.State.PrepareRecovery(r.Now.UnixMilli())
	wantCause(r, lost, 2, "")

	old := NewReplica(t)
	old.SetRules(rules.Revision6)
	old.State.PrepareRecovery(old.Now.UnixMilli())
	wantCause(old, 1, 1, "")
}

// K14: after a recovery, a job takes its rig from a lease whose end was forgotten, but not from a running job.
func TestForgottenLeaseSupersedesAnEarlierOne(t *testing.T) {
	for _, renewed := range []bool{false, true} {
		r := rigReplica(t, 1)
		earlier := takeRig(r, 1)
		r.Take("f", 3, 1)
		r.Now = r.Now.Add(time.Second)
		r.State.PrepareRecovery(r.Now.UnixMilli())
		again := CheckoutBody(&fsmpb.Checkout{
			Pool: "f", Product: "f", User: "bob", Client: "ci", Seat: "1", Holder: Holder(4),
			Replaces: &fsmpb.Replaced{Lease: earlier + 1, Holder: Holder(2), SeatNumbers: []uint32{1}},
		})
		if renewed {
			r.Must(RenewalBody(earlier, Holder(1)))
		} else {
			r.Must(again)
			wantCause(r, earlier, 1, "")
		}
		r.MustFail(refusals.SeatInUse, again)
		CheckState(t, r.State)
	}
}

// S5: after a recovery, an expired lease doesn't wait for its lost home node.
func TestRecoveryRemovesHomeNodes(t *testing.T) {
	r := rigReplica(t, 1)
	pool := ResourcePoolBody("f", 1, false)
	pool.GetPutPool().Pool.RideOut = 4 * 3600
	r.Must(pool)
	ask := &fsmpb.Checkout{Pool: "f", Product: "f", User: "ann", Client: "ci", Holder: Holder(1)}
	if o := r.MustVia("lyon", CheckoutBody(ask)); o.GetLease().GetAnchor() == nil {
		t.Fatalf("want a lease with a home node, got %v", o)
	}
	r.State.PrepareRecovery(r.Now.UnixMilli())
	advance(r, time.Hour)
	takeRig(r, 2)
}

// K15: a restore keeps a later borrow as it was, in place of the one that it has extended.
func TestRestoreKeepsLaterBorrows(t *testing.T) {
	r := openLab(t)
	empty := SnapshotBytes(t, r.State.View())
	activateLab(r, "ann")
	extended := SnapshotBytes(t, r.State.View())
	r.Now = r.Now.Add(time.Hour)
	was, _ := activateLab(r, "bob")
	r.Now = r.Now.Add(time.Hour)
	for _, backup := range [][]byte{extended, empty} {
		r.RestoreBackup(backup)
		status, _ := r.State.View().Lease(was.Id)
		got := status.GetLease()
		if got.GetEndsMs() != was.EndsMs || !got.Locked || r.State.LeaseTable().Len() != 1 {
			t.Fatalf("%d leases with %v; want only %v", r.State.LeaseTable().Len(), got, was)
		}
		if l := r.State.LeaseTable().Row(was.Id); !slices.Equal(l.OtherLogins(), []string{"ann"}) {
			t.Errorf("the other logins are %q; want ann", l.OtherLogins())
		}
	}
}
