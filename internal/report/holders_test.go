package report_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// H1: a second window is no second seat among the holders, in what-if or on the page of usage.
func TestSecondWindowIsNoSecondSeat(t *testing.T) {
	t.Parallel()
	d := &replay.Demand{Span: core.Span{Pool: "design"}, AllowedWait: time.Minute}
	h := &report.HolderList{IdleAfter: time.Hour}
	c, ledger := reporttest.NewOffice(t, 2, d.Add, h.Add)
	c.SellPerPerson("cad", 0)
	for _, user := range []string{"ann", "ann", "bob", "ann", "cho"} {
		c.Request(user, "cad")
		c.Wait(time.Minute)
	}
	list, seats := h.List(ledger, c.Now), uint64(0)
	for _, x := range list {
		seats += x.Seats
	}
	if len(list) != 4 || seats != 2 || c.SeatsInUse("design", "cad") != 2 {
		t.Errorf("%d leases are listed with %d seats", len(list), seats)
	}
	for more, unmet := range map[int64]uint64{-1: 2, 0: 1, 1: 0} {
		if got, err := d.WhatIf(
			more,
			c.Now.Add(time.Second),
		); err != nil || got.RequestCount != 5 ||
			got.Unserved != unmet {
			t.Errorf("%+d seats: %+v, %v; want %d unmet", more, got, err, unmet)
		}
	}
}

// H4: a job that shares a borrow is no second seat, also for a report that starts from a seat snapshot.
func TestSharedBorrowIsOneSeat(t *testing.T) {
	t.Parallel()
	var fromEntries, fromSnapshot int64
	addTo := func(total *int64) func(*events.Event) {
		return func(e *events.Event) {
			if e.Kind == events.UsageChanged {
				*total += e.Seats
			}
		}
	}
	c, _ := reporttest.NewOffice(t, 2, addTo(&fromEntries))
	c.SellPerPerson("cad", 0)
	editor := c.Request("ann", "cad")
	c.Request("ann", "cad")
	request := reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "ann", BorrowDays: 1})
	request.GetCheckout().Replaces = &fsmpb.Replaced{Lease: editor, Holder: request.GetCheckout().Holder}
	borrow := c.Do(request).GetLease().GetLease().GetId()
	later := events.NewLedger(addTo(&fromSnapshot))
	for item := range c.State.View().Seats {
		later.AddSnapshotItem(item)
	}
	if borrow == 0 || fromEntries != 1 || fromSnapshot != 1 {
		t.Errorf("with borrow %d, the entries show %d seats and the snapshot %d", borrow, fromEntries, fromSnapshot)
	}
	c.Do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: borrow}}})
	if fromEntries != 1 {
		t.Errorf("the job has %d seats after the borrow", fromEntries)
	}
}

// H1, U2, L1: sessions share a seat that costs units, and a holder is idle if its program says so.
func TestHoldersOfUnitsAndIdleSeats(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	document, err := (&signed.Contract{
		ID:       "acme",
		Revision: 2,
		Customer: "Acme",
		Email:    "it@example.com",
		Start:    reporttest.Epoch.AddDate(0, -1, 0),
		Expiry:   reporttest.Epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{
			"tokens": {Model: signed.Floating, Quantity: 50},
			"cad":    {Model: signed.Floating},
		},
		Terms: map[string]signed.Terms{"cad": {Uses: "tokens", Cost: 21, Seat: signed.SeatPerson}},
	}).Sign(reporttest.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	r.PutPool(&fsmpb.Pool{
		Name: "cae", Size: 50, IdleAfter: 60, TtlDefault: base.MaxTTL, TtlMax: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	})
	r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "cae", Product: "cad", User: "ann"}))
	second := r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "cae", Product: "cad", User: "ann"})).GetLease().GetLease()
	r.Wait(time.Hour)
	r.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_Renew{
			Renew: &fsmpb.Renew{Lease: second.GetId(), Holder: reporttest.CheckIn(0).GetCheckIn().Holder, Idle: 120},
		},
	})
	source := report.Source{
		Path:       r.Files.Dir,
		Now:        r.Now,
		State:      r.State.View(),
		OnProgress: func(int) error { return nil },
	}
	a, err := source.Answer(report.Question{Kind: "holders"})
	if err != nil {
		t.Fatal(err)
	}
	list := a.Holders
	if len(list) != 2 || list[0].Seats != 1 || list[1].Seats != 0 || list[0].Idle != "" ||
		list[1].Idle != report.Unused {
		t.Errorf("holders are %+v, want an active one with 1 seat and an unused one with 0", list)
	}
}

func TestHolders(t *testing.T) {
	t.Parallel()
	h := &report.HolderList{IdleAfter: 12 * time.Hour}
	c, ledger := reporttest.NewOffice(t, 9, h.Add)
	forgotten := c.Request("ann", "cad")
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", BorrowDays: 3}))
	c.Wait(11 * time.Hour)
	c.Do(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: forgotten, Holder: reporttest.Handle}}})
	moved := c.Request("cho", "cad")
	c.Wait(time.Hour)
	elsewhere := reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho"})
	elsewhere.GetCheckout().Client = "laptop"
	c.Do(elsewhere)
	c.Do(reporttest.CheckIn(c.Request("dan", "cad")))
	var got []report.Holder
	for _, x := range h.List(ledger, c.Now) {
		got = append(got, report.Holder{
			Lease:       x.Lease,
			User:        x.User,
			Since:       x.Since,
			LastRenewal: x.LastRenewal,
			Idle:        x.Idle,
			OtherHost:   x.OtherHost,
		})
	}
	late, now := reporttest.Epoch.Add(11*time.Hour), reporttest.Epoch.Add(12*time.Hour)
	want := []report.Holder{
		{Lease: forgotten, User: "ann", Since: reporttest.Epoch, LastRenewal: late, Idle: report.Unbroken},
		{Lease: 2, User: "bob", Since: reporttest.Epoch, LastRenewal: reporttest.Epoch},
		{Lease: moved, User: "cho", Since: late, LastRenewal: late, Idle: report.Elsewhere, OtherHost: "laptop"},
		{Lease: 4, User: "cho", Since: now, LastRenewal: now},
		{Lease: 5, User: "dan", Since: now, LastRenewal: now, Idle: report.Lingers},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("holders (-want +got):\n%s", diff)
	}
}
