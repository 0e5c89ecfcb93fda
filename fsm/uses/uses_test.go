package uses_test

import (
	"bytes"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/uses"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func total(quantity uint64) *signed.Contract { return plan(signed.Allowance{Quantity: quantity}) }

// X2.
func TestAllOrNothing(t *testing.T) {
	doc := total(10)
	doc.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 1}
	s := newShop(t, doc)
	s.use("ann", 7, granted)
	ExpectRefusal(t, "four of three", s.use("ann", 4, refusals.UsesExhausted), refusals.UsesExhausted, "left", 3)
	s.use("ann", 3, granted)
	s.use("ann", 1, refusals.UsesExhausted)
	s.wantBalance("left 0+0, used 10-0, reserved 0")

	p := s.pool()
	p.Products = append(p.Products, &fsmpb.PoolProduct{Name: "cad"})
	s.Must(PoolBody(p, false))
	ask := s.ask("ann", 1)
	s.MustFail(refusals.ProductCounted, CheckoutBody(ask))
	ask.Product = "cad"
	s.want(refusals.ProductNotCounted, s.send(fsm.BodyOf(&fsmpb.Use{Ask: ask})))
	s.Must(CheckoutBody(ask))
}

func TestLargestCounts(t *testing.T) {
	s := newShop(t, plan(signed.Allowance{Quantity: 1e9, Overdraft: 1e9}))
	s.use("ann", 1e9+1, refusals.Invalid)
	s.use("ann", math.MaxUint64, refusals.Invalid)
	s.want(refusals.Invalid, s.send(fsm.BodyOf(new(fsmpb.Use))))
	s.use("ann", 1e9, granted)
	holder := s.reserve(1e9, 0)
	s.settle(holder, math.MaxUint64, refusals.Invalid)
	s.settle(holder, 1e9, granted)
	s.wantBalance("left 0+0, used 2000000000-1000000000, reserved 0")
}

// D7: a node of 0.9.0 can't read the contract or the commands.
func TestUsesWaitForTheUpgrade(t *testing.T) {
	s := &shop{Replica: NewReplica(t)}
	s.SetRules(uint32(rules.UsesAreCounted) - 1)
	doc := total(5)
	doc.Revision = 1
	if o := s.Do(ContractBody(MustSign(t, doc, VendorKey))); o.Refusal == nil {
		t.Error("the contract was loaded")
	}
	s.use("ann", 1, refusals.Invalid)
}

// X1.
func TestMonths(t *testing.T) {
	doc := monthly(10, 5)
	doc.Start, doc.Expiry, doc.GraceDays = date(0, 31), date(time.April, 30), 10
	s := newShop(t, doc)
	for _, begins := range []time.Time{date(time.January, 31), date(time.February, 28), date(time.March, 31)} {
		s.use("ann", 15, granted)
		s.at(begins.Add(-time.Millisecond))
		s.use("ann", 1, refusals.UsesExhausted)
		Expect(t, "more arrive", time.UnixMilli(s.balance().ReturnsMs).UTC(), begins)
		s.at(begins)
		s.wantBalance("left 10+5, used 0-0, reserved 0")
	}

	s.use("ann", 12, granted)
	s.at(date(time.May, 5))
	s.wantBalance("left 0+3, used 12-2, reserved 0")
	s.at(date(time.May, 10))
	s.use("ann", 1, refusals.ContractEnded)

	bill, _ := s.bill("plan", Epoch)
	Expect(t, "January's uses and overage", fmt.Sprint(bill.Used, bill.Overage), "30 10")
}

// X1, K8: a buyer can have two pools, as after a merge.
func TestChoiceOfAPool(t *testing.T) {
	s := newShop(t, total(30))
	s.docs = []*signed.Contract{packs(pack("trial", 20, date(time.January, 6)))}
	s.revise(s.docs[0])
	p := s.pool()
	p.Name = "trial"
	s.Must(PoolBody(p, true))
	s.Must(ActivatePoolBody(p.Name, true))
	use := func(count uint64) *fsmpb.Outcome {
		ask := s.ask("ann", count)
		ask.Pool, ask.Choice = "", &fsmpb.Choice{Pools: []string{product, p.Name}}
		return s.send(fsm.BodyOf(&fsmpb.Use{Ask: ask}))
	}

	Expect(t, "the contract that expires first", use(5).GetUses().GetContract(), "packs")
	ExpectRefusal(t, "one too many", use(46).Refusal, refusals.UsesExhausted, "left", 45)
	Expect(t, "what both pools have left after 31 more", use(31).GetUses().GetBalance().GetLeft(), uint64(14))

	// The pool of the trial is empty, and must not serve what the other limits.
	s.docs = []*signed.Contract{total(30)}
	s.limit(&fsmpb.Limit{Name: "each", Product: product, Each: "person", Uses: 5 + 31 + 3})
	ExpectRefusal(t, "beyond the limit", use(4).Refusal, refusals.UseLimitReached, "left", 3)
	Expect(t, "what is left at the limit", use(3).GetUses().GetBalance().GetLeft(), uint64(11))
}

// X3.
func TestRetries(t *testing.T) {
	s := newShop(t, total(100))
	id, body := s.idAt(s.Now), s.useBody("ann", 3)
	s.want(granted, s.Send(id, body))
	s.want(refusals.IdempotencyMismatch, s.Send(id, s.useBody("ann", 4)))
	s.want(refusals.Invalid, s.Send("order-17", body))
	s.want(refusals.RequestTooNew, s.Send(s.idAt(s.Now.Add(10001*time.Millisecond)), body))

	// An outage makes no id old.
	s.JumpClock(Epoch.AddDate(0, 0, 3))
	s.at(s.Now.Add(time.Hour - time.Millisecond))
	Expect(t, "repeated", s.Send(id, body).Repeated, true)
	s.at(s.Now.Add(time.Millisecond))
	s.want(refusals.RequestTooOld, s.Send(id, body))
	s.wantBalance("left 97+0, used 3-0, reserved 0")

	s.want(granted, s.Send(s.idAt(Epoch.Add(time.Millisecond)), body))
	s.want(granted, s.Send(s.idAt(s.Now.Add(10*time.Second)), body))
}

// X3: a flood makes an id too old, and never new again.
func TestRetryAfterAFlood(t *testing.T) {
	s := newShop(t, total(5000))
	s.Must(fsm.BodyOf(&fsmpb.PutSettings{Settings: &fsmpb.Settings{RequestLimit: 1000}}))
	id, body := s.idAt(s.Now), s.useBody("ann", 1)
	s.want(granted, s.Send(id, body))

	s.Now = s.Now.Add(time.Second)
	s.batch(999, func(int) *fsmpb.Body { return body })
	Expect(t, "repeated", s.Send(id, body).Repeated, true)
	s.Now = s.Now.Add(time.Second)
	s.use("ann", 1, granted)
	s.want(refusals.RequestTooOld, s.Send(id, body))
	s.wantBalance("left 3999+0, used 1001-0, reserved 0")
}

func TestTimeOfAnID(t *testing.T) {
	// The first two are the examples in the specification of ULID and in RFC 9562.
	for id, want := range map[string]int64{
		"01ARYZ6S41TSV4RRFFQ69G5FAV": 1469918176385, "017F22E2-79B0-7CC3-98C4-DC0C0C07398F": 1645557742000,
		"919108f7-52d1-4320-9bac-f847db4148a8": 0, "81ARYZ6S41TSV4RRFFQ69G5FAV": 0, "01ARYZ6S41TSV4RRFFQ69G5FAU": 0,
	} {
		ms, err := uses.IssuedMs(id)
		if ms != want || (err != nil) != (want == 0) {
			t.Errorf("%s has the time %d and the error %v, want %d", id, ms, err, want)
		}
	}
}

// X4.
func TestReservations(t *testing.T) {
	for unsettled, afterwards := range map[string]string{
		"": "left 8+0, used 2-0, reserved 0", signed.UnsettledSpent: "left 4+0, used 6-0, reserved 0",
	} {
		s := newShop(t, plan(signed.Allowance{Quantity: 10, Unsettled: unsettled}))
		first, second := s.reserve(6, 0), s.reserve(4, 0)
		s.use("bob", 1, refusals.UsesExhausted)
		s.settle(first, 7, refusals.Invalid)
		s.settle(first, 2, granted)
		s.settle(first, 2, refusals.ReservationEnded)

		s.at(Epoch.Add(time.Hour - time.Millisecond))
		s.wantBalance("left 4+0, used 2-0, reserved 4")
		s.Now = Epoch.Add(time.Hour)
		s.settle(second, 1, refusals.ReservationEnded)
		s.at(s.Now)
		s.wantBalance(afterwards)
	}
}

func TestReservationsAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it makes 110,000 reservations")
	}
	for _, bound := range []int{100_000, 10_000} {
		s := newShop(t, total(1e6))
		if bound == 10_000 {
			s.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: s.docs[0].Customer}))
		}
		reservation := func(int) *fsmpb.Body { return fsm.BodyOf(&fsmpb.Use{Ask: s.ask("ann", 1), Reserve: true}) }
		s.Log = make([][]byte, 257) // only a short log is checked after each command
		for range bound / 1000 {
			s.batch(1000, reservation)
		}
		ExpectRefusal(t, "one more", s.send(reservation(0)).Refusal, refusals.UseCapacityReached, "max", bound)
		s.use("ann", 1, granted)
	}
}

// X4, X5: a restore neither shortens nor extends a reservation.
func TestReservationAcrossARestore(t *testing.T) {
	s := newShop(t, total(10))
	saved := s.backup()
	s.at(date(time.March, 1))
	s.reserve(4, 60)
	s.RestoreBackup(saved)

	s.at(s.Now.Add(time.Minute - time.Millisecond))
	s.wantBalance("left 6+0, used 0-0, reserved 4")
	s.at(s.Now.Add(time.Millisecond))
	s.wantBalance("left 10+0, used 0-0, reserved 0")
}

// X5.
func TestNothingGivesUsesBack(t *testing.T) {
	doc := monthly(10, 0)
	s := newShop(t, doc)
	saved := s.backup()
	s.at(date(time.January, 20))
	id, body := s.idAt(s.Now), s.useBody("ann", 8)
	s.want(granted, s.Send(id, body))

	for _, change := range []func(){
		func() { s.RestoreBackup(saved) },
		s.replacePool,
		func() { doc.Start = date(time.January, 19) },
		func() { doc.Uses[product] = signed.Allowance{Quantity: 10} },
		func() { doc.Uses[product] = signed.Allowance{Quantity: 10, Every: signed.EveryMonth} },
		func() { s.SetClockBack(date(time.January, 19)) },
	} {
		change()
		s.revise(doc)
		s.Send(id, body)
		s.wantBalance("left 2+0, used 8-0, reserved 0")
	}
}

// X5: a clock that was a month ahead has sold nothing twice.
func TestClockSetBackOverAMonthEnd(t *testing.T) {
	s := newShop(t, monthly(10, 0))
	s.use("ann", 6, granted)
	s.JumpClock(date(time.February, 2))
	s.use("ann", 7, granted)

	s.SetClockBack(date(time.January, 2))
	s.wantBalance("left 0+0, used 10-0, reserved 0")
	bill, _ := s.bill("plan", Epoch)
	Expect(t, "January's bill", bill.Used, 13)
	s.at(date(time.February, 1))
	s.wantBalance("left 7+0, used 3-0, reserved 0")
}

// X5: a new cluster has only the backup, and says so.
func TestRebuildSaysThatUsesMayBeLost(t *testing.T) {
	s := newShop(t, monthly(10, 0))
	s.use("ann", 3, granted)
	saved := s.backup()
	s.at(date(time.January, 2))
	id, body := s.idAt(s.Now), s.useBody("ann", 2)
	s.want(granted, s.Send(id, body))

	founding := InitialiseBody()
	founding.GetInitialise().ClusterId = "0123456789abcdef0123456789abcde0"
	s.Replica = &Replica{T: t, State: fsm.New(), Now: date(time.January, 3), Requests: 100}
	s.Must(founding)
	s.RestoreBackup(saved)
	s.want(refusals.RequestTooOld, s.Send(id, body))
	s.wantBalance("left 7+0, used 3-0, reserved 0")
	_, mayBeLow := s.bill("plan", Epoch)
	Expect(t, "January may be low", mayBeLow && s.balance().MayBeLow, true)

	s.at(date(time.February, 1))
	_, mayBeLow = s.bill("plan", s.Now)
	Expect(t, "February may be low", mayBeLow || s.balance().MayBeLow, false)
}

// X6.
func TestMonthlyLimits(t *testing.T) {
	s := newShop(t, total(100))
	s.limit(
		&fsmpb.Limit{Name: "each", Product: product, Uses: 5, Each: "person"},
		&fsmpb.Limit{Name: "interns", Product: product, Uses: 6, Users: []string{"bob", "cy"}},
	)
	s.use("ann", 3, granted)
	holder := s.reserve(2, 0)
	ExpectRefusal(t, "ann", s.use("Ann", 1, refusals.UseLimitReached), refusals.UseLimitReached, "name", "each")
	s.settle(holder, 1, granted)
	s.use("ann", 1, granted)

	s.Must(RenamePersonBody(&fsmpb.RenamePerson{User: "ann", NewName: "anna"}))
	s.use("anna", 1, refusals.UseLimitReached)

	s.use("bob", 4, granted)
	ExpectRefusal(t, "cy", s.use("cy", 3, refusals.UseLimitReached), refusals.UseLimitReached, "left", 2)
	s.use("cy", 2, granted)

	s.replacePool()
	s.at(date(time.February, 1).Add(-time.Millisecond))
	s.use("cy", 1, refusals.UseLimitReached)
	s.at(date(time.February, 1))
	s.use("cy", 5, granted)

	s.limits = []*fsmpb.Limit{{Name: "seats", Product: product, Seats: 1}}
	s.MustFail(refusals.Invalid, PoolBody(s.pool(), false))
}

// X6.
func TestNotificationsOfUses(t *testing.T) {
	s := newShop(t, monthly(100, 10))
	kinds := func() (list []string) {
		for _, n := range s.State.View().Notices(0, 100) {
			list = append(list, fmt.Sprint(n.Kind, " ", n.Used, " ", n.Allocation))
		}
		return list
	}
	s.use("ann", 79, granted)
	WantNotices(t, "at 79 %", kinds())
	s.use("ann", 1, granted)
	WantNotices(t, "at 80 %", kinds(), "uses_low 80 10")

	for _, count := range []uint64{19, 1, 9, 1} {
		s.use("ann", count, granted)
	}
	s.use("ann", 1, refusals.UsesExhausted)
	s.at(date(time.February, 1))
	s.use("ann", 85, granted)
	WantNotices(t, "in the next month", kinds(),
		"uses_low 80 10", "uses_spent 100 10", "uses_spent 100 0", "uses_low 85 10")
}

// R6: the totals stay when a person is erased.
func TestErasureKeepsTheTotals(t *testing.T) {
	s := newShop(t, total(100))
	s.limit(&fsmpb.Limit{Name: "each", Product: product, Uses: 5, Each: "person"})
	s.use("zacharias", 4, granted)
	s.use("zacharias", 2, refusals.UseLimitReached)
	s.want(granted, s.send(fsm.BodyOf(&fsmpb.Use{Ask: s.ask("zacharias", 1), Reserve: true})))
	s.Must(ForgetBody("zacharias"))
	s.FinishErasure()

	Expect(t, "the snapshot has the name", bytes.Contains(s.backup(), []byte("zacharias")), false)
	s.wantBalance("left 95+0, used 4-0, reserved 1")
	var days []string
	for day := range s.State.View().Uses.Days("", Epoch, date(time.February, 1)) {
		days = append(days, fmt.Sprint(day.Used, day.Denied))
	}
	Expect(t, "used and denied", days, []string{"4 1"})
}

func TestMillionUsesLeaveNothingBehind(t *testing.T) {
	batches := 1000
	if testing.Short() {
		batches = 10
	}
	s := newShop(t, monthly(1e9, 0))
	s.Log = make([][]byte, 257) // only a short log is checked after each command
	spend := func(batches int) (size int) {
		_, before, _ := s.State.View().Chain()
		for range batches {
			s.Now = s.Now.Add(10 * time.Millisecond)
			s.batch(1000, func(i int) *fsmpb.Body { return s.useBody(fmt.Sprint("user", i%100), 1) })
		}
		_, after, _ := s.State.View().Chain()
		Expect(t, "the head of the audit trail", after, before)

		s.at(s.Now.Add(2 * time.Hour))
		rows, requests := s.State.View().Uses.Len()
		Expect(t, "rows and request ids", fmt.Sprint(rows, requests), "103 0")
		s.at(s.Now.Add(2 * time.Hour))
		for range 30 { // each command forgets only a few of the earlier ones that dropped the ids
			s.at(s.Now)
		}
		s.at(s.Now.Add(2 * time.Hour))
		return len(s.backup())
	}

	before, after := spend(1), spend(batches)
	t.Logf("the snapshot had %d bytes, and has %d after %d more uses", before, after, 1000*batches)
	if after > before+500 { // larger numbers take more bytes
		t.Errorf("the snapshot has grown from %d to %d bytes", before, after)
	}
	Expect(t, "used", s.balance().Used, uint64(1000*batches+1000))
}
