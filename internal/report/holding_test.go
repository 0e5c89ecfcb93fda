package report_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
)

// sellPerPerson revises the contract, so that a person's sessions of a product share a seat.
func (c *cluster) sellPerPerson(product string, sessions uint32) {
	c.t.Helper()
	old, _ := c.state.View().Contract("acme")
	contract := *old.Doc
	contract.Revision, contract.Terms = 2, map[string]signed.Terms{product: {Seat: signed.SeatPerson, Sessions: sessions}}
	document, err := contract.Sign(vendorKey)
	if err != nil {
		c.t.Fatal(err)
	}
	if o := c.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}}); o.Refusal != nil {
		c.t.Fatalf("the contract was rejected: %s", refusals.Detail(o.Refusal))
	}
}

// H1: a second window is no second seat among the holders, in what-if or on the page of usage.
func TestSecondWindowIsNoSecondSeat(t *testing.T) {
	t.Parallel()
	d, h := &report.Demand{Span: report.Span{Pool: "design"}, Within: time.Minute}, &report.HolderList{Idle: time.Hour}
	c, ledger := newOffice(t, 2, d.Add, h.Add)
	c.sellPerPerson("cad", 0)
	for _, user := range []string{"ann", "ann", "bob", "ann", "cho"} {
		c.request(user, "cad")
		c.wait(time.Minute)
	}
	list, seats := h.List(ledger, c.now), uint64(0)
	for _, x := range list {
		seats += x.Seats
	}
	if len(list) != 4 || seats != 2 || c.seatsInUse("design", "cad") != 2 {
		t.Errorf("%d leases are listed with %d seats", len(list), seats)
	}
	for more, unmet := range map[int64]uint64{-1: 2, 0: 1, 1: 0} {
		if got, err := d.WhatIf(more, c.now.Add(time.Second)); err != nil || got.Needs != 5 || got.Unmet != unmet {
			t.Errorf("%+d seats: %+v, %v; want %d unmet", more, got, err, unmet)
		}
	}
}

// H1, U2, L1: sessions share a seat that costs units, and a holder is idle if its program says so.
func TestHoldersOfUnitsAndIdleSeats(t *testing.T) {
	t.Parallel()
	r := firm(t)
	document, err := (&signed.Contract{
		ID: "acme", Revision: 2, Customer: "Acme", Email: "it@example.com", Start: epoch.AddDate(0, -1, 0), Expiry: epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{"tokens": {Model: signed.Floating, Quantity: 50}, "cad": {Model: signed.Floating}},
		Terms:    map[string]signed.Terms{"cad": {Uses: "tokens", Cost: 21, Seat: signed.SeatPerson}},
	}).Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	r.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	r.putPool(&fsmpb.Pool{
		Name: "cae", Size: 50, IdleAfter: 60, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	})
	r.do(checkout(&fsmpb.Checkout{Pool: "cae", Product: "cad", User: "ann"}))
	second := r.do(checkout(&fsmpb.Checkout{Pool: "cae", Product: "cad", User: "ann"})).GetLease().GetLease()
	r.wait(time.Hour)
	r.do(&fsmpb.Body{
		Kind: &fsmpb.Body_Renew{
			Renew: &fsmpb.Renew{Lease: second.GetId(), Holder: checkIn(0).GetCheckIn().Holder, Idle: 120},
		},
	})
	source := report.Source{Path: r.files.Dir, Now: r.now, State: r.state.View(), Yield: func(int) error { return nil }}
	a, err := source.Answer(report.Question{Kind: "holders"})
	if err != nil {
		t.Fatal(err)
	}
	list := a.Holders
	if len(list) != 2 || list[0].Seats != 1 || list[1].Seats != 0 || list[0].Idle != "" || list[1].Idle != report.Unused {
		t.Errorf("holders are %+v, want an active one with 1 seat and an unused one with 0", list)
	}
}
