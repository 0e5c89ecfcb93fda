package seatmix

import (
	"maps"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Borrow returns a random request to borrow seats of a pool for offline use. The caller must set its Holder.
func (w World) Borrow(p *fsmpb.Pool) *fsmpb.Checkout {
	request := &fsmpb.Checkout{
		Pool: p.Name, Product: p.Products[0].Name, User: Pick(w.Dice, "user", "ann", "bob"),
		Client: Pick(w.Dice, "client", "h1", "h2"), Count: Pick[uint64](w.Dice, "count", 1, 1, 1, 2),
		BorrowDays: Pick[uint32](w.Dice, "days", signed.MaxBorrowDays, 1, 3),
	}
	if !w.OneIn(4, "an older program") {
		request.Fingerprint = signed.Sum([]byte(Pick(w.Dice, "machine", "one", "two")))
		request.Move = w.OneIn(3, "move")
		request.MayRevoke = w.OneIn(2, "own token")
		request.Portable = w.OneIn(5, "portable")
	}
	return request
}

// Amend returns a random next revision of a contract. By default ("restore"), the revision is valid for 50 years. It
// may instead end the contract, change its seats now or tomorrow, or add seats for a few hours, as for a trade fair.
func (w World) Amend(old *signed.Contract) *signed.Contract {
	doc := *old
	now := w.Now.Truncate(time.Second)
	doc.Revision++
	doc.Start = now.AddDate(0, 0, -1)
	doc.Expiry = now.AddDate(50, 0, 0)
	doc.Products = maps.Clone(old.Products)
	setQuantity := func(n uint64) {
		doc.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: n}
		doc.Products["units"] = signed.Product{Model: signed.Floating, Quantity: 3*n + 1}
	}
	switch Pick(w.Dice, "amendment", "restore", "end", "seats", "fair", "seats tomorrow", "end soon") {
	case "end":
		doc.Expiry = now.Add(-time.Hour)
	case "end soon":
		doc.Expiry = now.Add(5 * time.Hour)
	case "seats tomorrow":
		doc.Start = now.AddDate(0, 0, 1)
		fallthrough
	case "seats":
		setQuantity(Pick[uint64](w.Dice, "quantity", 1, 2, 4))
	case "fair":
		setQuantity(1)
		ends := now.Add(Pick(w.Dice, "hours of the fair", 5*time.Hour, 36*time.Hour))
		doc.Extra = []signed.Extra{
			{Product: "cad", Quantity: 2, Start: doc.Start, Expiry: ends},
			{Product: "units", Quantity: 6, Start: doc.Start, Expiry: ends},
		}
	}
	return &doc
}
