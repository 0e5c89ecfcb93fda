package seatmix

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Releases are the release dates of three versions of a program, oldest first. A random contract covers the first, the
// first two, or all three.
var Releases = []time.Time{
	time.Date(1990, 1, 1, 0, 0, 0, 0, time.UTC),
	time.Date(1991, 1, 1, 0, 0, 0, 0, time.UTC),
	time.Date(1992, 1, 1, 0, 0, 0, 0, time.UTC),
}

// Seats lists the ways in which a contract can define one seat, such as per person or per machine.
var Seats = []signed.Terms{
	{},
	{Seat: signed.SeatPerson, Sessions: 2},
	{Seat: signed.SeatMachine},
	{Seat: signed.SeatPerson},
	{Seat: signed.SeatMachine, Sessions: 2},
	{Seat: signed.SeatPersonMachine, Sessions: 3, IdleMinutes: 1},
}

// Borrows lists the terms that a contract can have for borrowing.
var Borrows = []*signed.BorrowTerms{nil, {Days: 1}, {}, {Days: 3}, {Days: 1, EarlyReturn: true}}

// Terms maps the name of each contract term to a function that reports whether a product has that term. Tests use it
// to check that their random histories cover all terms.
var Terms = map[string]func(doc *signed.Contract, product string) bool{
	"units":            func(doc *signed.Contract, product string) bool { return doc.Terms[product].Uses != "" },
	"one seat":         func(doc *signed.Contract, product string) bool { return doc.Terms[product].Seat != "" },
	"terms of borrows": func(doc *signed.Contract, product string) bool { return doc.Terms[product].Borrow != nil },
	"moves": func(doc *signed.Contract, product string) bool {
		return doc.Terms[product].Borrow != nil && doc.Terms[product].Borrow.Moves != nil
	},
	"releases": func(doc *signed.Contract, product string) bool { return !doc.Updates[product].IsZero() },
	"overdraft": func(doc *signed.Contract, _ string) bool {
		return doc.Products["cad"].Overdraft+doc.Products["units"].Overdraft > 0
	},
}

// takesUnits reports whether a product's seats are paid for with the contract's product "units".
func takesUnits(product string) bool { return product == "modeller" || product == "solver" }

// Contract returns a random contract that is in force for years. Its products are cad (plain seats), modeller and
// solver (paid for with the product units), and m and t (mono and team tokens for projects). The caller chooses the
// definition of a seat, because the seats of contracts with different definitions don't add up.
func (w World) Contract(id string, seat signed.Terms) *signed.Contract {
	quantity := Pick[uint64](w.Dice, "quantity", 2, 4, 1, 6)
	cost := Pick[uint64](w.Dice, "cost", 2, 1, 2, 3)
	doc := &signed.Contract{
		ID:       id,
		Revision: 1,
		Customer: "ACME",
		Email:    "licenses@acme.example",
		Start:    w.Now.AddDate(0, 0, -1),
		Expiry:   w.Now.AddDate(50, 0, 0),
		Products: map[string]signed.Product{
			"cad":      {Model: signed.Floating, Quantity: quantity, Overdraft: Pick[uint64](w.Dice, "overdraft", 0, 2)},
			"units":    {Model: signed.Floating, Quantity: 3*quantity + 1, Overdraft: Pick[uint64](w.Dice, "overdraft of units", 0, 6)},
			"modeller": {Model: signed.Floating, Quantity: Pick[uint64](w.Dice, "modellers", 0, 0, 2)},
			"solver":   {Model: signed.Floating},
			"m":        {Model: signed.Mono, Quantity: 4},
			"t":        {Model: signed.Team, Quantity: 4},
		},
	}
	seat.Borrow = Pick(w.Dice, "terms of borrows", Borrows...)
	if w.OneIn(4, "with moves") {
		seat.Borrow = &signed.BorrowTerms{Days: 3, Moves: new(Pick[uint32](w.Dice, "moves", 2, 1, 0))}
	}
	modeller, solver := seat, seat
	modeller.Uses = "units"
	modeller.Cost = cost
	solver.Uses = "units"
	solver.Cost = cost + 1
	doc.Terms = map[string]signed.Terms{"modeller": modeller, "solver": solver}
	if !seat.IsZero() {
		doc.Terms["cad"] = seat
	}
	if uncovered := w.Dice("releases that it lacks", len(Releases)); uncovered > 0 {
		until := Releases[len(Releases)-uncovered]
		doc.Updates = map[string]time.Time{"cad": until, "solver": until, "modeller": until, "t": until}
	}
	return doc
}

// Checkout returns a random request for seats of a pool. The caller must set its Holder.
func (w World) Checkout(p *fsmpb.Pool) *fsmpb.Checkout {
	request := &fsmpb.Checkout{
		Pool:       p.Name,
		Product:    Pick(w.Dice, "product", p.Products...).Name,
		User:       Pick(w.Dice, "user", "ann@x.org", "ann", "bob@x.org", "dan"),
		Client:     Pick(w.Dice, "client", "h1", "h2"),
		Count:      Pick[uint64](w.Dice, "count", 1, 1, 1, 2, 3),
		Queue:      !w.OneIn(4, "no queue"),
		Groups:     Pick(w.Dice, "groups", nil, []string{"eng"}),
		ReleasedMs: w.Release(),
	}
	if w.OneIn(4, "urgent") {
		request.HeadStart = min(Pick[uint32](w.Dice, "head start", 600, 15, 5), p.MaxHeadStart)
	}
	if request.Product == "m" || request.Product == "t" {
		request.Project = Pick(w.Dice, "project", "j1", "j2")
		request.Count = 1
	} else if w.OneIn(8, "borrow") {
		request.BorrowDays = Pick[uint32](w.Dice, "days", 1, 3)
	}
	return request
}

// Release returns a random release date for a request, in Unix milliseconds, or 0 for a program that states none.
func (w World) Release() int64 {
	return Pick(w.Dice, "released", 0, Releases[2].UnixMilli(), Releases[0].UnixMilli(), Releases[1].UnixMilli())
}
