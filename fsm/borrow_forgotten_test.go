package fsm

import (
	"bytes"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

func presentBody(token, lock string) *fsmpb.Body {
	// The lock overrides this fingerprint.
	ask := &fsmpb.Checkout{Holder: holder(1), Fingerprint: signed.Sum([]byte("a copy"))}
	cmd := &fsmpb.ConfirmBorrow{Token: token, Lock: lock, Ask: ask}
	return &fsmpb.Body{Kind: &fsmpb.Body_ConfirmBorrow{ConfirmBorrow: cmd}}
}

// goldenConfirmations is part of goldenLog; never change it.
func goldenConfirmations(token string) []goldenEntry {
	return []goldenEntry{{"confirm_borrow", 0, presentBody(token, "")}}
}

// openLab returns a cluster with three seats that are counted per machine.
func openLab(t *testing.T) *replica {
	r := newReplica(t)
	r.follow(rules.Newest)
	doc := seatContractOf("acme", map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}})
	doc.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatMachine}}
	r.must(contractBody(mustSign(t, doc, vendorKey)))
	products := []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 30}}
	r.must(poolBody(&fsmpb.Pool{Name: "lab", Contract: "acme", Size: 3, Products: products}, true))
	r.must(activatePoolBody("lab", true))
	return r
}

// activateLab borrows on the lab's computer. It returns the lease, and the command that presents its token.
func (r *replica) activateLab(user string) (*fsmpb.LeaseRecord, *fsmpb.Body) {
	r.t.Helper()
	status := r.must(checkoutBody(&fsmpb.Checkout{
		Pool: "lab", Product: "cad", User: user, Client: "pc", Holder: holder(1), BorrowDays: 3,
		Fingerprint: signed.Sum([]byte("pc")),
	})).GetLease()
	b, lock := seats.BorrowToken(testCluster, status), r.s.View().BorrowLock(status.Lease)
	b.RequireLock()
	token, err := b.Sign(clusterKey)
	if err != nil {
		r.t.Fatal(err)
	}
	lock.SHA256 = signed.Sum([]byte(token))
	document, err := lock.Sign(clusterKey)
	if err != nil {
		r.t.Fatal(err)
	}
	return status.Lease, presentBody(token, document)
}

// K15: after a recovery, all tokens of a machine count as one seat, with the end and the lock that they had.
func TestForgottenBorrowCountsOnce(t *testing.T) {
	r := openLab(t)
	survivor := snapshotBytes(t, r.s.View())
	_, ann := r.activateLab("ann")
	was, bob := r.activateLab("bob")
	r.now = r.now.Add(time.Hour)
	r.s = mustRestore(t, survivor)
	r.s.Recovered(r.now.UnixMilli())

	r.must(ann)
	got := r.must(bob).GetLease().GetLease()
	if got.GetId() != was.Id || got.EndsMs/1000 != was.EndsMs/1000 || got.Fingerprint != was.Fingerprint {
		t.Fatalf("the lease is %v, want %v", got, was)
	}
	wants := func(token *fsmpb.Body, state string, leases int) {
		t.Helper()
		if got := r.must(token).GetBorrow().GetState(); got != state || r.s.LeaseTable.Len() != leases {
			t.Errorf("%q with %d leases, want %q with %d", got, r.s.LeaseTable.Len(), state, leases)
		}
		checkState(t, r.s)
	}
	wants(bob, "counted", 1)
	wants(ann, "extended", 1)
	r.revokeWith(was.Id, "")
	wants(bob, "ended", 0)
	wants(ann, "ended", 0)
}

// An erased user leaves no name in the seat of their machine, which the other logins keep.
func TestErasureOfAnotherLogin(t *testing.T) {
	r := openLab(t)
	r.activateLab("annabel")
	r.activateLab("bob")
	r.must(forgetBody("annabel"))
	r.finishErasure()
	checkState(t, r.s)
	if named := bytes.Contains(snapshotBytes(t, r.s.View()), []byte("annabel")); named || r.s.LeaseTable.Len() != 1 {
		t.Errorf("the name is stored: %t; %d leases, want 1", named, r.s.LeaseTable.Len())
	}
}
