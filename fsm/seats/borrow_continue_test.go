package seats_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// renewals has contracts that follow each other in a pool, whose seats can be borrowed for 7 days.
type renewals struct{ *Purchases }

func newRenewals(t *testing.T) renewals {
	m := renewals{NewPurchases(t)}
	m.SetRules(rules.Newest)
	return m
}

func (m renewals) sell(id string, seats uint64, fromDay, toDay int, edit func(*signed.Contract)) {
	doc := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: seats}})
	doc.Start, doc.Expiry = Epoch.AddDate(0, 0, fromDay), Epoch.AddDate(0, 0, toDay)
	if old := m.Docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	edit(doc)
	m.Docs[id] = doc
	body := BoundContractBody(m.T, doc, VendorKey, ClusterKey)
	body.GetPutContract().Waits = true
	if doc.Email == "unbound@example.com" {
		body.GetPutContract().Binding = ""
	}
	m.Must(body)
}

func (m renewals) open(contracts ...string) {
	m.Open(&fsmpb.Pool{Shared: true, Follow: new(true)}, contracts...)
}

func weekFor(user string) *fsmpb.Checkout {
	return &fsmpb.Checkout{BorrowDays: 7, Fingerprint: signed.Sum([]byte(user)), ReleasedMs: Epoch.UnixMilli()}
}

func (m renewals) borrowsUntil(user string, day int64) *fsmpb.Outcome {
	m.T.Helper()
	o := m.WantLease(user, weekFor(user))
	Equal(m.T, "the last day of "+user, (o.GetLease().EndsMs-Epoch.UnixMilli())/base.DayMs, day)
	return o
}

func cadTerms(terms signed.Terms) func(*signed.Contract) {
	return func(c *signed.Contract) { c.Terms = map[string]signed.Terms{"cad": terms} }
}

// C5: three seats are renewed as two, and those as one.
func TestBorrowsContinueAsFarAsRenewed(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 3, 0, 2, Unchanged)
	m.sell("b", 3, 2, 4, cadTerms(signed.Terms{Borrow: &signed.BorrowTerms{}}))
	m.sell("b", 2, 2, 4, Unchanged)
	m.sell("c", 1, 4, 90, Unchanged)
	m.open("a", "b", "c")
	backup := SnapshotBytes(t, m.State.View())
	ann := m.borrowsUntil("ann", 7)
	Equal(t, "the proof's contract", m.State.ProvingContract(ann), "c")
	m.borrowsUntil("bob", 4)
	m.borrowsUntil("cid", 2)
	ann = m.borrowsUntil("ann", 7)
	m.RestoreBackup(backup)
	m.WantUse("cad", 3, 2, 1)
	Equal(t, "the pool's size", m.State.PoolDefinition("both").Size, 3)
	Equal(t, "usage before the start", m.State.Products(m.State.ContractNamed("b"))[0].Used, 0)
	m.MustFail(refusals.ContractInUse, m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = []string{"b"} }))
	for _, inB := range []uint64{2, 0} {
		m.Now = m.Now.AddDate(0, 0, 2)
		Equal(t, "a seat before the leader acts", m.Checkout("dan", nil).GetLease(), nil)
		m.Expire()
		Equal(t, "a seat afterwards", m.Checkout("dan", nil).GetLease(), nil)
		m.WantUse("cad", 0, inB, 1)
		_, refusal := m.State.FindLease(ann.GetLease().Lease.Id)
		Equal(t, "why ann's seat has ended", refusal, nil)
	}
	m.Advance(3 * 24 * time.Hour)
	m.WantUse("cad", 0, 0, 0)
}

// C5
func TestBorrowStopsBeforeUnfitContract(t *testing.T) {
	for name, edit := range map[string]func(*signed.Contract){
		"a gap":           func(c *signed.Contract) { c.Start = c.Start.Add(time.Second) },
		"no borrowing":    cadTerms(signed.Terms{Borrow: &signed.BorrowTerms{}}),
		"another edition": cadTerms(signed.Terms{Values: map[string]string{"edition": "pro"}}),
		"older releases":  func(c *signed.Contract) { c.Updates = map[string]time.Time{"cad": Epoch} },
		"no proof":        func(c *signed.Contract) { c.Email = "unbound@example.com" },
		"only overdraft": func(c *signed.Contract) {
			c.Products["cad"] = signed.Product{Model: signed.Floating, Overdraft: 1}
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newRenewals(t)
			m.sell("a", 1, 0, 2, Unchanged)
			m.sell("b", 1, 2, 90, edit)
			m.open("a", "b")
			m.borrowsUntil("ann", 2)
			m.WantUse("cad", 1, 0)
		})
	}
}

// C5, C8, C10
func TestBorrowOfTrialHasTermsOfPurchase(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 1, 0, 90, func(c *signed.Contract) { c.TrialDays = 2 })
	basic := map[string]string{"edition": "basic"}
	m.sell("b", 1, 2, 60, cadTerms(signed.Terms{Values: basic, Borrow: &signed.BorrowTerms{Days: 7}}))
	m.open("a", "b")
	l := m.borrowsUntil("ann", 7).GetLease().Lease
	Equal(t, "values", m.State.Grant(l).Values, basic)
	Equal(t, "validity", m.State.Validity(l), &signed.Validity{Ends: new(Epoch.AddDate(0, 0, 60))})
	Equal(t, "can't be returned", m.State.BorrowLock(l).Final, true)
}

// C5, K10: the laptop keeps the paid days, and its token counts if the contract is sold again.
func TestBorrowAfterRefundOfSuccessor(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 2, 0, 2, Unchanged)
	m.sell("b", 1, 2, 90, Unchanged)
	m.open("a", "b")
	m.borrowsUntil("ann", 7)
	m.sell("b", 1, -2, -1, Unchanged)
	m.Expire()
	m.borrowsUntil("ann", 2)
	m.WantUse("cad", 1, 1)
	m.Advance(3 * 24 * time.Hour)
	m.sell("b", 1, 2, 90, Unchanged)
	m.Expire()
	Equal(t, "bob's seat", m.Checkout("bob", nil).GetLease(), nil)
	m.borrowsUntil("ann", 10)
}

// C5: a renewal is refunded, and bought again under another id.
func TestBorrowMovesToReplacementOfSuccessor(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 1, 0, 2, Unchanged)
	m.sell("b", 1, 2, 90, Unchanged)
	m.open("a", "b")
	m.borrowsUntil("ann", 7)
	m.sell("b", 1, -2, -1, Unchanged)
	m.sell("c", 1, 2, 90, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.MoreContracts = []string{"b", "c"} }))
	m.Advance(3 * 24 * time.Hour)
	Equal(t, "bob's seat", m.Checkout("bob", nil).GetLease(), nil)
	m.borrowsUntil("ann", 10)
}

// C10, C11: a renewal for one seat is enough until a second program starts.
func TestOnlineSeatsLearnOfRenewal(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 2, 0, 2, Unchanged)
	m.sell("b", 1, 2, 90, Unchanged)
	m.open("a", "b")
	for i, day := range []int{90, 2} {
		l := m.WantLease(fmt.Sprint("user", i), nil).GetLease().Lease
		Equal(t, "the end", *m.State.Validity(l).Ends, Epoch.AddDate(0, 0, day))
	}
}

// C11
func TestRemindersFollowRenewalsAndRefunds(t *testing.T) {
	for _, id := range []string{"a", "b"} {
		t.Run(id, func(t *testing.T) {
			m := newRenewals(t)
			m.sell("a", 3, 0, 20, Unchanged)
			m.open("a")
			m.sell(id, 3, 20, 300, Unchanged)
			l := m.WantLease("ann", nil).GetLease().Lease
			WantNotices(t, "renewed", m.PostNotices())
			m.sell(id, 0, 20, 300, Unchanged)
			WantNotices(t, "refunded", m.PostNotices(), "contract_expires it@example.com a 0 20")
			end := Epoch.AddDate(0, 0, 20)
			Equal(t, "the seat's end", *m.State.Validity(l).Ends, end)
			Equal(t, "the pool's end", m.State.PoolStatus(m.State.PoolDefinition("both")).Ends, end)
		})
	}
}

// C11
func TestDropBelowChangingUseIsAnnouncedOnce(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 3, 0, 20, Unchanged)
	m.open("a")
	m.sell("a", 1, 20, 300, Unchanged)
	m.WantLease("ann", nil)
	for _, want := range [][]string{{"pool_shrinks it@example.com aboth 0 20"}, nil} {
		WantNotices(t, "with one program", m.PostNotices())
		l := m.WantLease("bob", nil).GetLease().Lease
		WantNotices(t, "with two", m.PostNotices(), want...)
		m.Must(CheckInBody(l.Id, Holder(1)))
	}
}

// C4
func TestDeniedExtensionSaysWhatIsLeft(t *testing.T) {
	m := newRenewals(t)
	m.sell("a", 2, 0, 90, Unchanged)
	m.open("a")
	m.borrowsUntil("ann", 7)
	m.borrowsUntil("bob", 7)
	m.sell("a", 1, 0, 90, Unchanged)
	m.Advance(24 * time.Hour)
	m.borrowsUntil("ann", 8)
	Equal(t, "message", refusals.Detail(m.Checkout("bob", weekFor("bob")).Refusal),
		"Your borrowed seat of cad can't be extended, because pool both now has fewer seats "+
			"(1 taken by others, with room for 1). It works until "+Epoch.AddDate(0, 0, 7).Format(time.RFC3339)+".")
}

// C5: in random chains of contracts, no day has more tokens than seats, and no laptop loses its seat early.
func TestTokensStayWithinRenewals(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		m := renewals{&Purchases{Replica: NewReplica(t), Docs: map[string]*signed.Contract{}}}
		m.SetRules(rules.Newest)
		var sold [20]uint64
		ids := []string{"a", "b", "c", "d"}
		for i, id := range ids {
			n, from := Pick[uint64](t, "seats", 1, 2, 3), rapid.IntRange(0, 2*i).Draw(t, "start")
			to := from + rapid.IntRange(1, 5).Draw(t, "days")
			m.sell(id, n, from, to, Unchanged)
			for day := from; day < to; day++ {
				sold[day] += n
			}
		}
		m.Open(&fsmpb.Pool{Name: "own", Size: 1}, ids...)
		m.open(ids...)
		tokens := map[uint64]*fsmpb.LeaseStatus{}
		for today := range 8 {
			m.Now = Epoch.AddDate(0, 0, today)
			for range 4 {
				if OneIn(t, 2, "the leader acts") {
					m.Expire()
				}
				user := Pick(t, "user", "ann", "bob", "cid", "dan", "eve")
				ask := weekFor(user)
				ask.Pool, ask.Count = Pick(t, "pool", "both", "both", "own"), Pick[uint64](t, "count", 1, 1, 2)
				if l := m.Checkout(user, ask).GetLease(); l != nil {
					delete(tokens, l.Replaced)
					tokens[l.Lease.Id] = l
				}
				m.wantTokensWithin(tokens, sold[today:])
			}
		}
		CheckRestored(t, m.State)
	})
}

func (m renewals) wantTokensWithin(tokens map[uint64]*fsmpb.LeaseStatus, soldFromToday []uint64) {
	for day, sold := range soldFromToday {
		var offline uint64
		for id, l := range tokens {
			if l.EndsMs > m.Now.AddDate(0, 0, day).UnixMilli() {
				offline += l.Lease.Count
				_, refusal := m.State.FindLease(id)
				Equal(m.T, "why a borrow has ended", refusal, nil)
			}
		}
		if offline > sold {
			m.T.Fatalf("in %d days, %d seats work offline, and %d are sold", day, offline, sold)
		}
	}
}
