package seats_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

const annsEditor, annsJob, annsBorrow = 1, 2, 3

var perPerson = signed.Terms{Seat: signed.SeatPerson}

// borrowBesideJob starts Ann's editor and job, and borrows the editor's seat for a day.
func borrowBesideJob(m *Purchases, count uint64) *fsmpb.LeaseStatus {
	m.T.Helper()
	m.WantLease("ann", nil)
	m.WantLease("ann", nil)
	return m.WantLease("ann", &fsmpb.Checkout{
		BorrowDays: 1, Count: count, Fingerprint: strings.Repeat("a", 64), Replaces: handleOf(annsEditor),
	}).GetLease()
}

func handleOf(lease uint64) *fsmpb.Replaced { return &fsmpb.Replaced{Lease: lease, Holder: Holder(1)} }

// keepJobFor lets time pass while the job renews its lease.
func keepJobFor(m *Purchases, d time.Duration) {
	for range d / time.Hour {
		m.Must(RenewalBody(annsJob, Holder(1)))
		m.Now = m.Now.Add(time.Hour)
		m.Expire()
	}
}

// H4, S4: the seat is free only when both the borrow and the job have ended, in whichever order.
func TestBorrowAndJobKeepOneSeat(t *testing.T) {
	for name, end := range map[string]func(*Purchases){
		"revoked": func(m *Purchases) { m.Revoke(annsBorrow, "") },
		"expired": func(m *Purchases) { keepJobFor(m, 25*time.Hour) },
		"extended and revoked": func(m *Purchases) {
			m.WantLease("ann", &fsmpb.Checkout{BorrowDays: 2, Fingerprint: strings.Repeat("a", 64)})
			m.Revoke(annsBorrow+1, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := NewPurchases(t, Sale{Quantity: 1, Terms: perPerson})
			m.Open(&fsmpb.Pool{
				Size: 1, RideOut: 3600, TtlDefault: 7200, TtlMax: 7200,
				Limits: []*fsmpb.Limit{{Name: "each", Each: pools.EachPerson, Seats: 1}},
			}, "a")
			borrowBesideJob(m, 1)
			m.WantUse("cad", 1)
			CheckRestored(t, m.State)
			end(m)
			m.Must(RenewalBody(annsJob, Holder(1)))
			wantDenial(m, refusals.PoolFull, "bob", nil)
			m.Must(CheckInBody(annsJob, Holder(1)))
			m.WantLease("bob", nil)
		})
	}
	t.Run("job first", func(t *testing.T) {
		m := NewPurchases(t, Sale{Quantity: 1, Terms: perPerson})
		m.Open(&fsmpb.Pool{Size: 1, Linger: 60}, "a")
		borrowBesideJob(m, 1)
		Equal(t, "the seat is kept", m.Must(CheckInBody(annsJob, Holder(1))).GetLeaseEnded().Kept, true)
		wantDenial(m, refusals.PoolFull, "bob", nil)
		m.Revoke(annsBorrow, "")
		m.WantLease("bob", nil)
	})
}

// H4: of a larger borrow, the job keeps only the seats that it needs.
func TestJobKeepsItsPartOfABorrow(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2, Cost: 2, Terms: perPerson}, Sale{Quantity: 4, Cost: 2, Terms: perPerson})
	m.Open(&fsmpb.Pool{Size: 6}, "a", "b")
	borrowBesideJob(m, 3)
	m.WantUse("units", 2, 4)
	m.Revoke(annsBorrow, "")
	m.WantUse("units", 2, 0)
}

// H4, K13: a borrow that moves to another machine leaves its seat to the job, and needs another.
func TestMovedBorrowLeavesItsSeatToTheJob(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2, Terms: signed.Terms{Seat: signed.SeatPersonMachine}})
	m.Open(&fsmpb.Pool{Size: 2}, "a")
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Products[0].LowWater = 1 }))
	borrowBesideJob(m, 1)
	bob := m.WantLease("bob", nil).GetLease().Lease.Id
	move := func() *fsmpb.Checkout {
		return &fsmpb.Checkout{BorrowDays: 1, Fingerprint: strings.Repeat("b", 64), Move: true, MayRevoke: true}
	}
	wantDenial(m, refusals.PoolFull, "ann", move())
	m.Must(CheckInBody(bob, Holder(1)))
	Equal(t, "it has moved", m.WantLease("ann", move()).GetLease().Moved, true)
	m.WantUse("cad", 2)
	m.Must(RenewalBody(annsJob, Holder(1)))
}

// H4: a new session joins the borrow only if the contract allows any number of sessions.
func TestNewSessionBesideABorrow(t *testing.T) {
	t.Run("any number", func(t *testing.T) {
		m := NewPurchases(t, Sale{Quantity: 1, Terms: perPerson})
		m.Open(&fsmpb.Pool{Size: 1}, "a")
		Equal(t, "the sessions that the desktop counts", len(borrowBesideJob(m, 1).SharedWith), 0)
		m.WantLease("ann", nil)
		m.WantUse("cad", 1)
	})
	t.Run("two", func(t *testing.T) {
		m := NewPurchases(t, Sale{Quantity: 2, Terms: signed.Terms{Seat: signed.SeatPerson, Sessions: 2}})
		m.Open(&fsmpb.Pool{Size: 2}, "a")
		Equal(t, "the sessions that the desktop counts", borrowBesideJob(m, 1).SharedWith, []uint64{annsJob})
		m.WantLease("ann", nil)
		m.WantUse("cad", 2)
		borrow, _ := m.State.View().Lease(annsBorrow)
		Equal(t, "the sessions once the job shares the new seat", len(borrow.SharedWith), 0)
		wantDenial(m, refusals.PoolFull, "ann", nil)
	})
}

// H4, U1: when the borrow's contract ends, the job moves to another one.
func TestJobOutlastsTheContractOfABorrow(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 1, Terms: perPerson, EndsSoon: true}, Sale{Quantity: 1, Terms: perPerson})
	m.Open(&fsmpb.Pool{Size: 1}, "a")
	borrowBesideJob(m, 1)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts, p.Size = []string{"b"}, 2 }))
	m.Now = m.Now.Add(time.Minute)
	m.Expire()
	m.WantUse("cad", 0, 1)
	m.Must(RenewalBody(annsJob, Holder(1)))
}

// H4, C7: a borrow doesn't take a job's seat to a contract that doesn't cover the job's release.
func TestBorrowKeepsTheJobCovered(t *testing.T) {
	noBorrowing := perPerson
	noBorrowing.Borrow = &signed.BorrowTerms{}
	m := NewPurchases(t, Sale{Quantity: 1, Terms: noBorrowing},
		Sale{Quantity: 1, Terms: perPerson, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 2}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	wantDenial(m, refusals.LeaseNotReplaced, "ann", &fsmpb.Checkout{BorrowDays: 1, Replaces: handleOf(annsEditor)})
	m.WantLease("ann", &fsmpb.Checkout{BorrowDays: 1})
	m.WantUse("cad", 1, 1)
}

// H4, U1: a shared borrow doesn't move to a contract that lacks the release of the job beside it.
func TestSharedBorrowMovesOnlyWithItsJob(t *testing.T) {
	m := NewPurchases(t,
		Sale{Quantity: 1, Terms: perPerson}, Sale{Quantity: 1, Terms: perPerson, OldVersionsOnly: true})
	m.Open(&fsmpb.Pool{Size: 1}, "a")
	m.WantLease("ann", nil)
	m.WantLease("ann", &fsmpb.Checkout{ReleasedMs: newRelease})
	m.WantLease("ann", &fsmpb.Checkout{BorrowDays: 1, Replaces: handleOf(annsEditor)})
	change := m.Redefine(func(p *fsmpb.Pool) { p.Contract = "b" })
	Equal(t, "the refusal", refusals.Code(m.Do(change).Refusal.GetCode()), refusals.ContractInUse)
	m.Must(CheckInBody(annsJob, Holder(1)))
	m.Must(change)
}
