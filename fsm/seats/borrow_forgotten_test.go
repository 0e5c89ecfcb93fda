package seats_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// openLab returns a cluster with three seats that are counted per machine.
func openLab(t *testing.T) *Replica { return openLabUnder(t, rules.Newest) }

func openLabUnder(t *testing.T, revision uint32) *Replica {
	r := NewReplica(t)
	r.SetRules(revision)
	doc := SeatContract("acme", map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}})
	doc.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatMachine}}
	r.Must(ContractBody(MustSign(t, doc, VendorKey)))
	products := []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 30}}
	r.Must(PoolBody(&fsmpb.Pool{Name: "lab", Contract: "acme", Size: 3, Products: products}, true))
	r.Must(ActivatePoolBody("lab", true))
	return r
}

// activateLab borrows on the lab's computer. It returns the lease, and the command that presents its token.
func activateLab(r *Replica, user string) (*fsmpb.LeaseRecord, *fsmpb.Body) {
	r.T.Helper()
	return activateOn(r, user, "pc", "pc")
}

func activateOn(r *Replica, user, host, machineID string) (*fsmpb.LeaseRecord, *fsmpb.Body) {
	r.T.Helper()
	status := r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "lab", Product: "cad", User: user, Client: host, Holder: Holder(1), BorrowDays: 3,
		Fingerprint: signed.Sum([]byte(machineID)),
	})).GetLease()
	b, lock := leases.BorrowToken(ClusterID, status), r.State.View().BorrowLock(status.Lease)
	b.RequireLock()
	token, err := b.Sign(ClusterKey)
	if err != nil {
		r.T.Fatal(err)
	}
	lock.SHA256 = signed.Sum([]byte(token))
	document, err := lock.Sign(ClusterKey)
	if err != nil {
		r.T.Fatal(err)
	}
	return status.Lease, ConfirmBorrowBody(token, document)
}

// K15: after a recovery, all tokens of a machine count as one seat, with the end and the lock that they had.
func TestForgottenBorrowCountsOnce(t *testing.T) {
	r := openLab(t)
	survivor := SnapshotBytes(t, r.State.View())
	_, ann := activateLab(r, "ann")
	was, bob := activateLab(r, "bob")
	r.Now = r.Now.Add(time.Hour)
	r.State = MustRestore(t, survivor)
	r.State.PrepareRecovery(r.Now.UnixMilli())

	r.Must(ann)
	got := r.Must(bob).GetLease().GetLease()
	if got.GetId() != was.Id || got.EndsMs/1000 != was.EndsMs/1000 || got.Fingerprint != was.Fingerprint {
		t.Fatalf("the lease is %v, want %v", got, was)
	}
	wants := func(token *fsmpb.Body, state string, leases int) {
		t.Helper()
		if got := r.Must(token).GetBorrow().GetState(); got != state || r.State.LeaseTable().Len() != leases {
			t.Errorf("%q with %d leases, want %q with %d", got, r.State.LeaseTable().Len(), state, leases)
		}
		CheckState(t, r.State)
	}
	wants(bob, "counted", 1)
	wants(ann, "extended", 1)
	r.Revoke(was.Id, "")
	wants(bob, "ended", 0)
	wants(ann, "ended", 0)
}

// K15: the newest token returns the machine's seat, although a recovery has lost its lease.
func TestReturnOfForgottenExtension(t *testing.T) {
	type machine struct{ host, id string }
	for name, x := range map[string]struct {
		revision uint32
		backedUp []machine
		left     int
		earlier  string // the state of the token that the returned one has extended
	}{
		"extended":        {rules.Newest, []machine{{"pc", "pc"}, {"other", "other"}}, 1, "ended"},
		"borrowed since":  {rules.Newest, []machine{{"other", "other"}}, 1, "ended"},
		"two of one name": {rules.Newest, []machine{{"pc", "pc"}, {"pc", "twin"}}, 2, "ended"},
		"earlier rules":   {rules.Revision7, []machine{{"pc", "pc"}}, 1, ""}, // it is counted again
	} {
		t.Run(name, func(t *testing.T) {
			r := openLabUnder(t, x.revision)
			for _, m := range x.backedUp {
				activateOn(r, "ann", m.host, m.id)
			}
			survivor := SnapshotBytes(t, r.State.View())
			_, earlier := activateLab(r, "ann")
			_, newest := activateLab(r, "bob")
			r.Now = r.Now.Add(time.Hour)
			r.State = MustRestore(t, survivor)
			r.State.PrepareRecovery(r.Now.UnixMilli())

			giveBack := &fsmpb.ReturnBorrow{Token: newest.GetConfirmBorrow().Token}
			for range 2 { // a repeated return frees nothing more
				r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: giveBack}})
				if got := r.State.LeaseTable().Len(); got != x.left {
					t.Errorf("%d leases are left, want %d", got, x.left)
				}
			}
			if got := r.Must(earlier).GetBorrow().GetState(); got != x.earlier {
				t.Errorf("the earlier token is %q, want %q", got, x.earlier)
			}
			CheckState(t, r.State)
		})
	}
}

// An erased user leaves no name in the seat of their machine, which the other logins keep.
func TestErasureOfAnotherLogin(t *testing.T) {
	r := openLab(t)
	activateLab(r, "annabel")
	activateLab(r, "bob")
	r.Must(ForgetBody("annabel"))
	r.FinishErasure()
	CheckState(t, r.State)
	if named := bytes.Contains(SnapshotBytes(t, r.State.View()), []byte("annabel")); named ||
		r.State.LeaseTable().Len() != 1 {
		t.Errorf("the name is stored: %t; %d leases, want 1", named, r.State.LeaseTable().Len())
	}
}

// K15: a forgotten borrow of shared resources counts again only if it gets exactly those that its machine has.
func TestForgottenBorrowNeedsItsResources(t *testing.T) {
	r := NewReplica(t)
	pool := LabPoolBody(5, true, &fsmpb.OwnSeat{Name: "a"}, &fsmpb.OwnSeat{Name: "b"}, &fsmpb.OwnSeat{Name: "c"},
		&fsmpb.OwnSeat{Name: "d"}, &fsmpb.OwnSeat{Name: "e", OutOfService: new("broken")})
	pool.GetPutPool().Pool.Products[0].MaxCheckoutDays = 7
	r.Must(pool)
	survivor := backUp(r)
	borrow := OwnCheckout("lab", 2)
	borrow.GetCheckout().BorrowDays = 3
	content := leases.BorrowToken(ClusterID, r.Must(borrow).GetLease())
	token, err := content.Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	r.Now = r.Now.Add(time.Second)
	recoverFrom(r, survivor)
	r.Must(LabCheckout("d", "job"))
	confirm := func(r *Replica, numbers ...uint32) string {
		body := ConfirmBorrowBody(token, "")
		body.GetConfirmBorrow().Ask.Replaces = &fsmpb.Replaced{SeatNumbers: numbers}
		o := r.Must(body)
		return fmt.Sprint(o.GetBorrow().GetState(), o.GetLease().GetLease().GetSeatNumbers())
	}

	for _, numbers := range [][]uint32{{1}, {1, 1}, {1, 2, 3}, {1, 4}, {1, 5}, {1, 6}} {
		Expect(t, fmt.Sprint("with ", numbers), confirm(forkOf(r), numbers...), "uncounted[]")
	}
	late := forkOf(r)
	late.Now = content.Expiry
	Expect(t, "at its expiry", confirm(late, 2, 3), "ended[]")
	Expect(t, "with its own", confirm(r, 3, 2), "[2 3]")
	Expect(t, "again", confirm(r, 2, 3), "counted[]")
}

// K13: a machine lock allows one program, unless the contract lets sessions share a seat.
func TestSessionsOfAMachineLock(t *testing.T) {
	for what, x := range map[string]struct {
		terms signed.Terms
		want  uint32
	}{
		"a seat for each session": {signed.Terms{IdleMinutes: 1}, 1},
		"any number":              {signed.Terms{Seat: signed.SeatMachine}, 0},
		"three":                   {signed.Terms{Seat: signed.SeatPerson, Sessions: 3}, 3},
	} {
		r := DeskReplica(t, cadTerms(x.terms))
		lease := &fsmpb.LeaseRecord{Pool: "desk", Product: "cad", Locked: true}
		Expect(t, what, r.State.BorrowLock(lease).Sessions, x.want)
	}
}

// K15: the return of a forgotten borrow ends no borrow that lasts longer, which it can't have extended.
func TestForgottenReturnSparesALongerBorrow(t *testing.T) {
	r := openLab(t)
	borrow := func(days uint32) *fsmpb.LeaseStatus {
		return r.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "lab", Product: "cad", User: "ann", Client: "pc", Holder: Holder(1), BorrowDays: days,
			Fingerprint: signed.Sum([]byte("pc")), Portable: true,
		})).GetLease()
	}
	giveBack := func(status *fsmpb.LeaseStatus) {
		token, err := leases.BorrowToken(ClusterID, status).Sign(ClusterKey)
		if err != nil {
			t.Fatal(err)
		}
		r.Must(fsm.BodyOf(&fsmpb.ReturnBorrow{Token: token}))
	}
	long := borrow(10)
	survivor := backUp(r)
	giveBack(long)
	short := borrow(2)

	recoverFrom(r, survivor)
	giveBack(short)
	Equal(t, "the leases", r.State.LeaseTable().Rows.Keys(), []uint64{long.Lease.Id})
}

// K15: a rebuilt cluster may have given another lease the id in its predecessor's token.
func TestTokenOfAnotherClusterMatchesByPoolAndTime(t *testing.T) {
	r := openLab(t)
	status := r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "lab", Product: "cad", User: "ann", Client: "pc", Holder: Holder(1), BorrowDays: 3,
	})).GetLease()
	state := func(edit func(*signed.Borrow)) string {
		b := leases.BorrowToken("predecessor", status)
		edit(b)
		token, err := b.Sign(ClusterKey)
		if err != nil {
			t.Fatal(err)
		}
		return forkOf(r).Do(ConfirmBorrowBody(token, "")).GetBorrow().GetState()
	}
	earlier := func(b *signed.Borrow) { b.Issued = b.Issued.Add(-time.Hour) }

	Expect(t, "the same", state(func(*signed.Borrow) {}), "counted")
	Expect(t, "the same end", state(earlier), "counted")
	Expect(t, "another pool", state(func(b *signed.Borrow) { b.Pool = "old" }), "uncounted")
	Expect(t, "other times", state(func(b *signed.Borrow) {
		earlier(b)
		b.Expiry = b.Expiry.Add(time.Hour)
	}), "uncounted")
}

// K15, C8: a forgotten borrow is returned as its contract allows, and ends only the same user's earlier one.
func TestReturnOfAForgottenBorrow(t *testing.T) {
	for what, x := range map[string]struct {
		terms  signed.Terms
		user   string
		after  time.Duration
		code   refusals.Code
		leases int
	}{
		"the same user": {signed.Terms{IdleMinutes: 1}, "ann", 0, "", 0},
		"another user":  {signed.Terms{IdleMinutes: 1}, "bob", 0, "", 1},
		"a final one": {
			signed.Terms{Borrow: &signed.BorrowTerms{Days: 7}}, "ann", 0, refusals.BorrowNotReturnable, 1,
		},
		"at its end": {signed.Terms{Borrow: &signed.BorrowTerms{Days: 7}}, "ann", 5 * 24 * time.Hour, "", 1},
	} {
		r := DeskReplica(t, cadTerms(x.terms))
		changePool(r, byOperator, "desk", func(p *fsmpb.Pool) { p.Size, p.Products[0].MaxCheckoutDays = 5, 7 })
		borrow := func(user string, days uint32) *fsmpb.LeaseStatus {
			request := DeskCheckout()
			request.User, request.BorrowDays = user, days
			request.Fingerprint, request.Portable = signed.Sum([]byte("pc")), true
			return r.Must(CheckoutBody(request)).GetLease()
		}
		borrow("ann", 2)
		survivor := backUp(r)
		token, err := leases.BorrowToken(ClusterID, borrow(x.user, 5)).Sign(ClusterKey)
		if err != nil {
			t.Fatal(err)
		}

		recoverFrom(r, survivor)
		r.Now = r.Now.Add(x.after)
		ExpectRefusal(t, what, r.Do(fsm.BodyOf(&fsmpb.ReturnBorrow{Token: token})).Refusal, x.code)
		Expect(t, "the leases after "+what, r.State.LeaseTable().Len(), x.leases)
	}
}
