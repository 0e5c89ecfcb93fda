package contracts_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// saleOf returns a contract for acme whose periods are given as start day, end day and seats.
func saleOf(revision uint64, periods ...[3]int) *signed.Contract {
	doc := SeatContract("acme", map[string]signed.Product{"cad": {Model: signed.Floating}})
	doc.Revision, doc.Sale = revision, &signed.Sale{Product: "cad"}
	for _, p := range periods {
		doc.Sale.Later = append(doc.Sale.Later,
			signed.Period{Start: Epoch.AddDate(0, 0, p[0]), Expiry: Epoch.AddDate(0, 0, p[1]), Seats: uint64(p[2])})
	}
	first := doc.Sale.Later[0]
	doc.Sale.Later = doc.Sale.Later[1:]
	return doc.During(first)
}

func saleBody(t *testing.T, doc *signed.Contract) *fsmpb.Body {
	body := ContractBody(MustSign(t, doc, VendorKey))
	body.GetPutContract().Waits, body.GetPutContract().Rules = true, rules.Revision11
	return body
}

// seatsAhead returns the seats of the period in force and of those that wait, as a restarted node has them.
func seatsAhead(r *Replica) (seats []uint64) {
	r.Restart()
	for c := r.State.ContractNamed("acme"); c != nil; c = c.Next {
		seats = append(seats, c.Doc.Products["cad"].Quantity)
	}
	return seats
}

// M14: the periods of a sale take over on their days, also after a gap, a restart or a wrong clock.
func TestPeriodsOfASale(t *testing.T) {
	r := NewReplica(t)
	periods := [][3]int{{0, 10, 1}, {10, 20, 2}}
	for n := 3; n <= 12; n++ {
		periods = append(periods, [3]int{10 * n, 10*n + 10, n})
	}
	first := saleBody(t, saleOf(1, periods...))
	r.Must(first)
	goToDay(r, 15)
	r.Must(first)
	want := []uint64{2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}
	Equal(t, "the seats from day 15", seatsAhead(r), want)

	right := r.Now
	r.JumpClock(right.AddDate(0, 0, 100))
	Equal(t, "the seats at the wrong time", seatsAhead(r), []uint64{11, 12})
	r.SetClockBack(right)
	Equal(t, "the seats after the setback", seatsAhead(r), want)

	goToDay(r, 25)
	Equal(t, "whether it has ended in the gap", r.State.ContractNamed("acme").Ended, true)
	goToDay(r, 30)
	Equal(t, "whether it has ended after the gap", r.State.ContractNamed("acme").Ended, false)

	// The next sale replaces all periods, and cancels no renewal.
	result := r.Must(saleBody(t, saleOf(2, [3]int{0, 20, 9}, [3]int{20, 40, 3}, [3]int{40, 50, 7})))
	Equal(t, "the cancelled revisions", len(result.GetContract().Dropped), 0)
	Equal(t, "the seats of the second sale", seatsAhead(r), []uint64{3, 7})
	r.MustFail(refusals.RevisionStale, first)

	// A contract file for next year waits behind them.
	file := saleOf(3, [3]int{50, 400, 20})
	file.Sale = nil
	r.Must(saleBody(t, file))
	Equal(t, "the seats with the file", seatsAhead(r), []uint64{3, 7, 20})
}

// C2, M14: a key's limits apply to each period, and to orders that grant nothing at present.
func TestLimitsOfASale(t *testing.T) {
	day := func(n int) signed.Order {
		return signed.Order{Placed: Epoch, Start: Epoch, End: Epoch.AddDate(0, 0, n)}
	}
	const tenDays = 10 * 24 * 60 * 60
	limits := signed.Limits{Products: map[string]uint64{"cad": 5}, Until: Epoch.AddDate(0, 0, 20)}
	withheld := signed.Order{Seconds: tenDays, State: signed.Withheld}
	pro := signed.OrderTerms{Values: map[string]string{"edition": "pro"}}
	for name, x := range map[string]struct {
		later  [3]int
		orders []signed.Order
		want   string
	}{
		"at the limits": {[3]int{10, 20, 5}, []signed.Order{day(10), withheld, {Seats: 5}, {AddedSeats: 5}}, ""},
		"later seats":   {[3]int{10, 20, 6}, nil, "products.cad"},
		"later end":     {[3]int{10, 21, 5}, nil, "end"},
		"hidden total":  {[3]int{10, 20, 1}, []signed.Order{{Seats: 6, State: signed.Refunded}}, "products.cad"},
		"hidden seats":  {[3]int{10, 20, 1}, []signed.Order{{AddedSeats: 3}, {AddedSeats: 3}}, "products.cad"},
		"hidden days":   {[3]int{10, 20, 1}, []signed.Order{day(11), withheld}, "end"},
		"hidden value":  {[3]int{10, 20, 1}, []signed.Order{{OrderTerms: pro}}, "products.cad.values"},
	} {
		doc := saleOf(1, [3]int{0, 10, 1}, x.later)
		doc.Sale.Orders = x.orders
		got := ""
		if excess := limits.Exceeded(doc); excess != nil {
			got = excess.What
		}
		Equal(t, name, got, x.want)
	}
}
