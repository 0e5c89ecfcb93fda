package api_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
)

// M1: another customer's namesake neither costs her rows nor crowds out her person's events.
func TestHerPersonAmongNamesakes(t *testing.T) {
	f := newStoryFixture(t)
	f.putContract("other", 1, map[string]uint64{"primary": 1}, sampleProducts, func(c *signed.Contract) { c.Customer = "Other" })
	f.pool(`{"name":"far","contract":"other","size":1,"products":{"cad":{}}}`)
	her := f.token(`"name":"her","role":"site-operator","customer":"Acme SA"`).Token
	ann := f.token(`"name":"ann","role":"client","customer":"Acme SA","pools":["lab"],"user":"ann@acme.example"`).Token
	f.take("lab", "cad", "Ann", `,"count":2`).want(201)
	for range 40 {
		f.take("lab", "cad", "eve", "").want(409)
		ask := &fsmpb.Checkout{
			Pool: "far", Product: "cad", User: "ann@acme.example", Client: "foreign",
			Holder: make([]byte, leases.HandleHashSize),
		}
		f.node.propose(t, slices.Repeat([]*fsmpb.Body{{Kind: &fsmpb.Body_Checkout{Checkout: ask}}}, 60)...)
	}
	w, _, err := audit.Open(
		auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 26, MaxTotalBytes: 1 << 30},
	)
	if err != nil {
		t.Fatal(err)
	}
	_, err = w.Append(f.node.view())
	if err := errors.Join(
		err,
		w.Close(),
		f.node.trailIndex.Update(w.Dir, nil, w.LastSeq(), t.Context().Err),
	); err != nil {
		t.Fatal(err)
	}
	// These are too new for the roster.
	f.take("lab", "cad", "ann", "").want(409)
	f.do(request{method: "POST", path: "/v1/checkouts", body: `{"product":"unsold","user":"ann@acme.example","client":"foreign"}`})

	events := func(token, name string) (text string) {
		for _, e := range into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name="+name+"@acme.example").want(200)).Events {
			text += fmt.Sprint(e.Times, " ", e.Seat.Event, ";")
		}
		return text
	}
	for _, token := range []string{her, ann} {
		f.node.rowsRead.Store(0)
		if got := events(token, "ann"); got != "1 refused;1 lease_began;" || f.node.rowsRead.Load() > 10 {
			t.Errorf("%q, from %d rows", got, f.node.rowsRead.Load())
		}
		if got := f.found(token, "foreign"); got != "" {
			t.Errorf("she finds %q", got)
		}
	}
	// The roster knows only the latest of these rows.
	if got := events(her, "eve") + f.found(her, "eve"); got != "40 refused;eve ws-eve" {
		t.Errorf("events and search results = %v, want 40 refused;eve ws-eve", got)
	}
}
