package api_test

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// sellBorrows sells cad under some terms, in a pool lab of one seat.
func (f *fixture) sellBorrows(terms signed.Terms) {
	f.putContract("acme", 1, nil, sampleProducts, func(c *signed.Contract) {
		c.Terms = map[string]signed.Terms{"cad": terms}
	})
	f.pool(`{"name":"lab","contract":"acme","size":1,"products":{"cad":{"max_checkout_days":30}}}`)
}

// borrowOn borrows for ann on a machine. token is empty for the operator's.
func (f *fixture) borrowOn(token, machine, more string) *reply {
	f.t.Helper()
	return f.do(request{
		method: "POST", path: "/v1/checkouts", usual: token, header: http.Header{"Licet-Proof-Version": {"2"}},
		body: `{"pool":"lab","product":"cad","user":"ann","client":"laptop","borrow_days":7,` +
			fmt.Sprintf(`"fingerprint":%q%s}`, client.Fingerprint(machine, "cad"), more),
	})
}

// K12: a locked borrow verifies on its machine under any host name, and nowhere else.
func TestBorrowIsLocked(t *testing.T) {
	f := newFixture(t)
	f.sellBorrows(signed.Terms{Seat: signed.SeatPerson, Sessions: 3})
	verify := func(machine, host, text string) (*signed.Borrow, error) {
		v := &client.Verifier{
			Keys: []ed25519.PublicKey{public(clusterKey)}, User: "ann", Client: host, Now: f.node.Wall,
			Mark: client.FileMark(t.TempDir() + "/mark"),
		}
		if machine != "" {
			v.Fingerprint = client.Fingerprint(machine, "cad")
		}
		return v.VerifyBorrow(text)
	}
	portable := lease(f.borrowOn("", "one", `,"portable":true`).want(201))
	locked := lease(f.borrowOn("", "one", "").want(201))
	if portable.Locked || !locked.Locked || locked.Replaced != portable.ID || locked.Moved {
		t.Errorf("borrows = %+v and %+v, want an unlocked one, replaced by a locked one without a move",
			portable, locked)
	}
	text := client.BorrowText(locked)
	b, err := verify("one", "renamed", text)
	if err != nil || b.Lock.Sessions != 3 || strings.Contains(b.Cluster, ".") {
		t.Errorf("borrow and error = %+v, %v, want a lock for 3 sessions and a plain cluster id", b, err)
	}
	again := lease(f.borrowOn("", "one", `,"portable":true`).want(201))
	mixed := again.SignedValidity + " " + locked.Token
	for name, tt := range map[string]struct {
		machine, host, text string
		want                error
	}{
		"another machine":                {"two", "laptop", text, client.ErrOtherClient},
		"without the lock":               {"two", "laptop", locked.Token, signed.ErrMalformed},
		"another lock":                   {"one", "laptop", mixed, signed.ErrMalformed},
		"prolonged as a portable one":    {"two", "laptop", client.BorrowText(again), client.ErrOtherClient},
		"a program without locks":        {"", "laptop", text, nil},
		"the same on another host":       {"", "renamed", text, client.ErrOtherClient},
		"a portable one":                 {"two", "laptop", client.BorrowText(portable), nil},
		"a portable one on another host": {"one", "renamed", client.BorrowText(portable), client.ErrOtherClient},
	} {
		if _, err := verify(tt.machine, tt.host, tt.text); !errors.Is(err, tt.want) {
			t.Errorf("verification of %s = %v, want %v", name, err, tt.want)
		}
	}
}

// K13: without the vendor's limit, only a caller who could revoke a borrow can move it.
func TestWhoMovesABorrow(t *testing.T) {
	f := newFixture(t)
	f.sellBorrows(signed.Terms{Borrow: &signed.BorrowTerms{Days: 7, EarlyReturn: true}})
	shared := f.issue("desks", roles.Client, roles.Scope{Pools: []string{"lab"}})
	own := f.issue("ann", roles.Client, roles.Scope{Pools: []string{"lab"}, User: "ann"})
	f.borrowOn(shared, "one", "").want(201)
	f.borrowOn(shared, "two", `,"move":true`).want(409).refused(apiv1.CodeBorrowNotMovable)
	if l := lease(f.borrowOn(own, "two", `,"move":true`).want(201)); !l.Moved {
		t.Errorf("borrow = %+v, want it moved", l)
	}
	f.putContract("acme", 2, nil, sampleProducts, func(c *signed.Contract) {
		c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7, Moves: new(uint32(2))}}}
	})
	f.take("lab", "cad", "bob", `,"borrow_days":1`).want(409).refused(apiv1.CodeBorrowNeedsLock)
	if l := lease(f.borrowOn(shared, "three", `,"move":true,"portable":true`).want(201)); !l.Moved || !l.Locked {
		t.Errorf("borrow = %+v, want it moved and locked", l)
	}
	f.borrowOn(own, "four", `,"move":true`).want(409).refused(apiv1.CodeBorrowNotMovable)
}

// C8: a vendor who can't revoke a customer's seat is not told to ask the vendor, but the customer is.
func TestVendorRevokesWithoutMoves(t *testing.T) {
	for want, moves := range map[string]*uint32{
		"`licet customer add 'Bolt AG' --product cad --moves 2`": new(uint32(1)), "sign a revision": nil,
	} {
		f := newFixture(t)
		bolt := f.onboard(shopOrder{Document: purchase(t, "order", 1, "Bolt AG", 2, func(c *signed.Contract) {
			c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7, Moves: moves}}}
		})})
		borrow := fmt.Sprintf(`,"count":2,"borrow_days":7,"fingerprint":%q`, client.Fingerprint("one", "cad"))
		id := lease(f.take(bolt.Pools[0].Definition.Name, "cad", "ann", borrow).want(201)).ID

		revoke := request{method: "DELETE", path: fmt.Sprint("/v1/leases/", id)}
		admin := f.token(`"name":"admin","role":"site-operator","customer":"Bolt AG"`).Token
		for want, r := range map[string]request{want: revoke, "ask the vendor": bearer(revoke, admin)} {
			if next := into[apiv1.Problem](f.do(r).want(409)).Next; !strings.Contains(next, want) {
				t.Errorf("the next step is %q, want %q", next, want)
			}
		}
	}
}

// K11: one machine borrows for two others, whose names differ only in their domains.
func TestBorrowsForOtherHostsStayApart(t *testing.T) {
	f := newFixture(t)
	f.sellBorrows(signed.Terms{IdleMinutes: 1})
	ask := apiv1.Checkout{
		Pool: "lab", Product: "cad", User: "ann", Client: "ws.lyon.example", BorrowDays: 1,
		Fingerprint: client.Fingerprint("one", "cad"), Portable: true,
	}
	f.send("POST", "/v1/checkouts", ask).want(201)
	f.send("POST", "/v1/checkouts", ask).want(201)
	ask.Client = "ws.nice.example"
	f.send("POST", "/v1/checkouts", ask).want(409).refused(apiv1.CodeBorrowLowWater)
}
