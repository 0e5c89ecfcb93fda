package sale_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/fsm/signed"
)

func month(reference string, seats uint32, name string) sale.Order {
	return sale.Order{Reference: reference, Contract: "sub", Seats: seats, AddDays: 30, Values: edition(name)}
}

// M14: what was sold on top of a plan outlasts renewals, but neither another plan nor a lapse.
func TestChangesOutlastRenewals(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 1, "basic"))
	c.sell(day(5), sale.Order{Values: edition("pro")})
	c.sell(day(6), sale.Order{Reference: "2", AddSeats: 2})
	c.sell(day(29), month("3", 1, "basic"))
	c.expect(map[int]string{29: "3pro", 59: "3pro", 60: "0"})

	c.sell(day(50), month("4", 2, "gold"))
	c.sell(day(50), month("5", 4, "gold"))
	c.expect(map[int]string{59: "3pro", 60: "3gold", 90: "4gold", 120: "0"})
	c.sell(day(51), refund("2"))
	c.expect(map[int]string{51: "1pro", 60: "2gold", 90: "4gold"})

	c.sell(day(100), sale.Order{Seats: 9, Values: edition("max")})
	c.sell(day(127), month("6", 4, "gold"))
	c.expect(map[int]string{127: "9max"})
	c.sell(day(128), sale.Order{Reference: "7", Contract: "sub", Seats: 4, From: day(157), Expires: day(190)})
	c.sell(day(128), sale.Order{Reference: "8", Contract: "sub", Seats: 4, From: day(190), Expires: day(220)})
	c.sell(day(128), refund("7"))
	c.expect(map[int]string{157: "0", 190: "9max"})
	c.sell(day(228), month("9", 4, "gold"))
	c.expect(map[int]string{228: "4gold", 257: "4gold", 258: "0"})
}

// M14: added seats were paid for until the end of their period, whereas a total is for the license as a whole.
func TestRefundOfTheFirstOrder(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), sale.Order{Reference: "1", AddSeats: 3, AddDays: 30, Values: edition("pro")})
	c.sell(day(1), sale.Order{Reference: "2", AddSeats: 2})
	c.sell(day(2), sale.Order{Seats: 9})
	c.sell(day(3), refund("1"))
	c.expect(map[int]string{3: "2pro", 29: "2pro", 30: "0"})
	c.sell(day(10), sale.Order{Reference: "3", AddDays: 30})
	c.expect(map[int]string{10: "9pro", 39: "9pro", 40: "0"})
}

// M14: days by hand come on top of a payment, which can still be refunded.
func TestDaysByHand(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 1, ""))
	c.sell(day(1), sale.Order{Expires: day(37)})
	c.expect(map[int]string{36: "1", 37: "0"})
	c.sell(day(2), refund("1"))
	c.expect(map[int]string{7: "1", 8: "0"})
}

// M14: added seats end only with a plan that includes all of them, or by a reduction that no repeat undoes.
func TestAddedSeatsBesidePlans(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 1, ""))
	added := sale.Order{Reference: "added", AddSeats: 2}
	c.sell(day(1), added)
	for i, seats := range []uint32{2, 1, 3, 1} {
		c.sell(day(1), month(fmt.Sprint("plan-", i), seats, ""))
	}
	c.expect(map[int]string{29: "3", 30: "3", 60: "3", 90: "3", 120: "1"})
	c.sell(day(2), sale.Order{Seats: 1, Action: sale.Reduce})
	c.sell(day(3), added)
	c.expect(map[int]string{3: "1"})
}

// C2: an edition that was given and taken by hand doesn't keep a key with limits from signing.
func TestRemovedValueLeavesNoTrace(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 1, ""))
	limits := signed.Limits{Products: map[string]uint64{"cad": 1}, Until: sale.Never}
	for _, name := range []string{"pro", ""} {
		c.sell(day(1), sale.Order{Values: edition(name)})
		doc := c.contracts[0].periods[0]
		doc.Terms["cad"] = signed.Terms{Values: doc.Terms["cad"].Values} // so that sessions don't count
		if excess := limits.Exceeded(doc); (excess != nil) != (name != "") {
			t.Errorf("with the edition %q, the excess is %v", name, excess)
		}
	}
}

// M14: a second payment for the same days counts after a refund of the first, unless it has become a further copy.
func TestSameDaysPaidTwice(t *testing.T) {
	for copies, want := range []string{"1", "1", "0"} {
		c := &cluster{t: t}
		c.sell(day(0), sale.Order{Reference: "1", Expires: day(30)})
		c.sell(day(1), sale.Order{Reference: "2", Expires: day(30)})
		if copies > 0 {
			c.sell(day(1), sale.Order{Reference: "2", Expires: day(30), AddSeats: 1})
		}
		if copies > 1 {
			c.sell(day(2), refund("2"))
		}
		c.sell(day(2), refund("1"))
		c.expect(map[int]string{2: want, 29: want, 30: "0"})
	}
}

func TestReduceSparesAWithheldOrder(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 1, ""))
	c.sell(day(0), month("2", 1, ""))
	c.sell(day(1), sale.Order{Reference: "2", Action: sale.Withhold})
	c.sell(day(2), sale.Order{Expires: day(20), Action: sale.Reduce})
	c.sell(day(3), sale.Order{Reference: "2", Action: sale.Resume})
	c.expect(map[int]string{49: "1", 50: "0"})
}

func TestDaysByHandSpareATrial(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), sale.Order{TrialDays: 14})
	c.sell(day(0), sale.Order{Reference: "1", Seats: 2, From: day(50), AddDays: 30})
	c.sell(day(0), sale.Order{Expires: day(85)})
	c.sell(day(0), refund("1"))
	c.expect(map[int]string{13: "1", 50: "2", 54: "2", 55: "0"})
}

func TestReduce(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("1", 3, ""))
	c.sell(day(0), month("2", 3, ""))
	c.sell(day(1), sale.Order{Reference: "3", AddSeats: 2})
	if err := c.try(day(2), sale.Order{Seats: 4}); !errors.Is(err, sale.ErrRefused) {
		t.Fatalf("fewer seats without Reduce: %v", err)
	}
	c.sell(day(2), sale.Order{Seats: 4, Action: sale.Reduce})
	c.expect(map[int]string{2: "4", 59: "4"})
	c.sell(day(3), sale.Order{Seats: 2, Expires: day(20), Action: sale.Reduce})
	c.expect(map[int]string{3: "2", 19: "2", 20: "0"})
	c.sell(day(4), sale.Order{Reference: "4", AddDays: 10})
	c.expect(map[int]string{29: "2", 30: "0"})
}

// M14: a grace period follows the last paid day, unless the payment for those days was refunded since.
func TestGrace(t *testing.T) {
	for refundDay, want := range map[int]string{29: "1", 31: "0"} {
		c := &cluster{t: t}
		c.sell(day(0), sale.Order{Reference: "1", Seats: 1, AddDays: 30, GraceDays: new(uint32(7))})
		c.sell(day(20), month("2", 1, ""))
		c.sell(day(20), sale.Order{Reference: "3", AddDays: 30, Contract: "1"})
		c.sell(day(21), refund("2"))
		c.sell(day(refundDay), refund("3"))
		c.expect(map[int]string{31: want, 36: want, 37: "0"})
	}
}

func TestTrialRunsUntilThePurchaseStarts(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), sale.Order{Reference: "0", Contract: "sub", TrialDays: 14, Seats: 5, Values: edition("pro")})
	c.sell(day(3), sale.Order{Reference: "1", Contract: "sub", Seats: 1, From: day(14), Expires: day(44)})
	c.expect(map[int]string{13: "5pro", 14: "1", 44: "0"})
	if !c.at(noon(13)).isTrial || c.at(noon(14)).isTrial {
		t.Error("the trial doesn't end on day 14")
	}
	if err := c.try(day(4), sale.Order{TrialDays: 30}); !errors.Is(err, sale.ErrBought) {
		t.Errorf("a trial after a purchase: %v", err)
	}
}

func earlierSale(c *cluster, purchases ...apiv1.Purchase) {
	x := c.load(&signed.Contract{
		ID: "sub", Revision: 3, Customer: "ann@example.com", Email: "ann@example.com", Start: day(-1), Expiry: day(60),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}},
		Terms:    map[string]signed.Terms{"cad": {Seat: signed.SeatMachine, Values: edition("basic")}},
	}, "")
	x.purchases = purchases
	for _, p := range purchases {
		x.references = append(x.references, p.Reference)
	}
}

// M14: the orders of 0.9.0 keep their license, and each can be refunded.
func TestOrdersWithoutSignature(t *testing.T) {
	const thirtyDays = 30 * 24 * 60 * 60
	for reference, want := range map[string]map[int]string{
		"unknown": {40: "3basic", 59: "3basic", 60: "0"},
		"january": {40: "3basic", 59: "3basic", 60: "0"},
		"seats":   {40: "1basic", 59: "1basic", 60: "0"},
		"renewal": {40: "0"},
	} {
		c := &cluster{t: t}
		earlierSale(c, apiv1.Purchase{Reference: "january", Opens: true, Seats: 1, Seconds: thirtyDays},
			apiv1.Purchase{Reference: "seats", Seats: 2}, apiv1.Purchase{Reference: "renewal", Seconds: thirtyDays})
		c.sell(day(40), refund(reference))
		c.expect(want)
	}
}

func TestRefundOfUnsignedUpdates(t *testing.T) {
	c := &cluster{t: t}
	earlierSale(c, apiv1.Purchase{Reference: "1", FormerTerms: []string{fmt.Sprint("updates-until=", day(5).Unix())}})
	c.sell(day(9), sale.Order{Reference: "2", AddDays: 1})
	if got := c.at(day(10)).updates; !got.IsZero() {
		t.Errorf("the updates end on %v before the refund", got)
	}
	c.sell(day(10), refund("1"))
	if got := c.at(day(10)).updates; !got.Equal(day(5)) {
		t.Errorf("the updates end on %v after the refund", got)
	}
}

// M14: a shop's token alone gets nothing signed.
func TestMadeUpPurchasesGrantNothing(t *testing.T) {
	c := &cluster{t: t}
	earlierSale(c,
		apiv1.Purchase{Reference: "1", Opens: true, Seats: 1000, TotalSeats: 1000, Seconds: 1 << 35},
		apiv1.Purchase{Reference: "2", FormerTerms: []string{"value.edition=pro", "grace-days=3650"}})
	c.sell(day(10), refund("2"))
	c.sell(day(10), sale.Order{Reference: "3", AddDays: 30})
	c.expect(map[int]string{10: "3basic", 89: "3basic", 90: "0"})
}

// M14: forgetting the oldest orders changes nothing in the license.
func TestManyOrders(t *testing.T) {
	c := &cluster{t: t}
	c.sell(day(0), month("first", 2, "basic"))
	c.sell(day(1), sale.Order{Seats: 3, Values: edition("pro")})
	for n := 1; n < 270; n++ {
		c.sell(day(30*n-1), sale.Order{Reference: fmt.Sprint(n), AddDays: 30})
		c.expect(map[int]string{30*n + 29: "3pro", 30*n + 30: "0"})
	}
	c.sell(day(8099), month("last", 2, "basic"))
	c.sell(day(8099), refund("200"))
	c.expect(map[int]string{8128: "3pro", 8129: "0"}) // the later orders now start when they were placed

	c = &cluster{t: t}
	for n := range 250 {
		c.sell(day(0), month(fmt.Sprint(n), 1, ""))
	}
	order := month("one more", 1, "")
	order.Customer, order.Product = "ann@example.com", "cad"
	d, err := sale.Next(order, c.held(day(0)), sale.Vendor{}, day(0))
	if err == nil {
		_, err = d.Contract.Sign(vendorKey)
	}
	if err == nil {
		t.Error("a contract has 251 orders that are all ahead")
	}
}
