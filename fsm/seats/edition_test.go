package seats_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// license is a node-locked license with one seat. Its zero value lasts long, and has 30 offline days and two moves.
type license struct {
	edition, rank    string
	offlineDays      uint32
	lasts            time.Duration
	floating, trial  bool
	forbidsAllMoving bool
}

// buyerOf sells the licenses in their sequence, and activates the computer A after the first.
func buyerOf(m *Purchases, licenses ...license) *buyer {
	b := &buyer{m, 2, map[string]*fsmpb.LeaseStatus{}}
	var ids []string
	for i, x := range licenses {
		ids = append(ids, fmt.Sprint("cad-", i+9)) // cad-10 comes after cad-9
		b.Load(x.contract(ids[i], b.Now))
		if i == 0 {
			b.CreatePool("both", 1, false, ids, "cad")
			b.editionOf("A")
			continue
		}
		b.Must(b.Redefine(func(p *fsmpb.Pool) { p.MoreContracts, p.Size = ids[1:], uint64(len(ids)) }))
	}
	return b
}

func (x license) contract(id string, now time.Time) *signed.Contract {
	doc := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}})
	doc.Start, doc.GraceDays = Epoch.AddDate(0, 0, -2), 0
	terms := signed.Terms{
		Seat: signed.SeatMachine, Values: map[string]string{"edition": x.edition},
		Borrow: &signed.BorrowTerms{Days: 30, Moves: new(uint32(2))},
	}
	switch {
	case x.rank != "":
		terms.Values["rank"] = x.rank
	case x.offlineDays != 0:
		terms.Borrow.Days = x.offlineDays
	case x.lasts != 0:
		doc.Expiry = now.Add(x.lasts).Truncate(time.Second).UTC()
	case x.floating:
		terms.Borrow = &signed.BorrowTerms{Days: 30, EarlyReturn: true}
	case x.trial:
		doc.TrialDays = 60
	case x.forbidsAllMoving:
		*terms.Borrow.Moves = 0
	}
	doc.Terms = map[string]signed.Terms{"cad": terms}
	return doc
}

// editionOf activates a host, and returns the edition that it gets.
func (b *buyer) editionOf(host string) string {
	b.T.Helper()
	if refusal := b.borrow(host, "", pools.MaxCheckoutDays); refusal != nil {
		b.T.Fatalf("%s is denied: %v", host, refusal)
	}
	return b.State.Grant(b.borrows[host].Lease).Values["edition"]
}

// U6: a computer gets the best edition that is free, keeps it, and neither spends a move nor takes a second seat.
func TestBestEdition(t *testing.T) {
	const day = 24 * time.Hour
	basic, pro := license{edition: "basic"}, license{edition: "pro"}
	for name, x := range map[string]struct {
		licenses []license
		starts   string
	}{
		"the later purchase": {[]license{basic, pro}, "A pro, A pro, B basic, A pro, B basic"},
		"a new computer":     {[]license{basic, {edition: "plus"}, pro}, "B pro, A plus, C basic, B pro, A plus"},
		"a higher rank": {
			[]license{{edition: "pro", rank: "10"}, {edition: "basic", rank: "9.5"}}, "A pro, B basic",
		},
		"a rank against none": {
			[]license{{edition: "pro", rank: "0.5"}, {edition: "basic", rank: "low"}}, "A pro, B basic",
		},
		"fewer offline days": {[]license{basic, {edition: "pro", offlineDays: 7}}, "A pro, A pro, B basic"},
		"a short month":      {[]license{basic, {edition: "pro", lasts: 28 * day}}, "A pro, A pro, B basic"},
		"about to end":       {[]license{basic, {edition: "pro", lasts: time.Minute}}, "A basic, A basic, B pro"},
		"with more moves":    {[]license{{edition: "basic", forbidsAllMoving: true}, pro}, "A pro, B basic"},
		"a later trial":      {[]license{basic, pro, {edition: "all", trial: true}}, "A pro, B basic, C all, A pro"},
		"floating licenses": {
			[]license{{edition: "basic", floating: true}, {edition: "pro", floating: true}}, "A basic, B pro",
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := buyerOf(NewPurchases(t), x.licenses...)
			for start := range strings.SplitSeq(x.starts, ", ") {
				host, want, _ := strings.Cut(start, " ")
				Equal(t, "the edition of "+host, b.editionOf(host), want)
				Equal(t, "the leases", b.State.LeaseTable().Len(), len(b.borrows))
				b.Restart()
			}
			Equal(t, "the moves spent", b.spent(), 0)
		})
	}
}

// U6: before the better license ends, its computer goes back to the other one.
func TestEditionIsHandedBack(t *testing.T) {
	b := buyerOf(NewPurchases(t), license{edition: "basic"}, license{edition: "pro", lasts: time.Hour})
	Equal(t, "the edition", b.editionOf("A"), "pro")
	b.Advance(58 * time.Minute)
	Equal(t, "the edition at the end", b.editionOf("A"), "basic")
}

// D1: revision 10 knows no editions.
func TestEditionsUnderEarlierRules(t *testing.T) {
	m := NewPurchases(t)
	m.SetRules(rules.Revision10)
	b := buyerOf(m, license{edition: "basic", rank: "1"}, license{edition: "pro", rank: "2", lasts: time.Hour})
	Equal(t, "the edition", b.editionOf("A"), "basic")
}

// unpaidHosts lists the hosts whose tokens the cluster calls unpaid.
func (b *buyer) unpaidHosts() (hosts string) {
	for _, host := range []string{"A", "B", "C"} {
		status := b.borrows[host]
		if status == nil {
			continue
		}
		borrow := leases.BorrowToken(ClusterID, status)
		token, err := borrow.Sign(ClusterKey)
		if err != nil {
			b.T.Fatal(err)
		}
		if b.State.TokenIsUnpaid(ConfirmBorrowBody(token, "").GetConfirmBorrow()) {
			hosts += host
		}
	}
	return hosts
}

// C4, K18: as many computers stay paid for as the license has seats, and they can extend their seats.
func TestWhoIsUnpaid(t *testing.T) {
	const three = "start A, start B, start C, "
	for name, x := range map[string]struct{ steps, unpaid string }{
		"nothing has changed":    {three + "start A", ""},
		"before anybody chooses": {three + "sell a 1", ""},
		"a reduction":            {three + "sell a 1, start B, !start A, start B", "AC"},
		"by one seat":            {three + "sell a 2, start C, start A, !start B, start C", "B"},
		"paid again":             {three + "sell a 1, start B, !start A, sell a 3, start A", ""},
		"the others give up":     {three + "sell a 1, start B, return B, return C", ""},
		"a refund":               {three + "sell a 0, !start A", "ABC"},
		"fewer after a refund":   {three + "sell a 0, sell a 1, start C, !start A, start C", "AB"},
		"fewer, and shorter":     {three + "shorten a 1, start B, !start A, start B, !start C", "AC"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBuyer(NewPurchases(t), 2, false, 3)
			b.play(x.steps)
			Equal(t, "the unpaid computers", b.unpaidHosts(), x.unpaid)
			Equal(t, "the moves spent", b.spent(), 0)
		})
	}
}

// shorten loads a revision with a quantity, which ends before the borrows do.
func (b *buyer) shorten(id string, quantity uint64) {
	doc := *b.Docs[id]
	doc.Revision++
	doc.Expiry = Epoch.AddDate(0, 0, 10)
	doc.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: quantity}}
	b.Load(&doc)
}
