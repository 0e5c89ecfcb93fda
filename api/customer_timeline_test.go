package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// M5: 3 seats of two products were sold for 30 days. The customer is removed, and comes back to buy 1.
func TestMonthlyCustomerReturns(t *testing.T) {
	for _, tt := range []struct {
		id         string
		days, want int
	}{{"more", 10, 4}, {"more", 40, 1}, {"bolt", 40, 1}} {
		f := newFixture(t)
		listed := func() string {
			return fmt.Sprint(into[apiv1.CustomerList](f.get("/v1/customers").want(200)).Customers[0].Seats)
		}
		document := purchase(t, "bolt", 1, "Bolt", 10, withCam)
		f.onboard(shopOrder{Document: document, Size: 3, ValidUntil: new(epoch.AddDate(0, 0, 30)), Fixed: true})
		wantText(t, listed(), "3")
		f.daysPass(tt.days)
		f.do(request{method: "DELETE", path: "/v1/customers/Bolt"}).want(200)
		admin, desktops := f.people(f.boltBuys(tt.id, 2, 1))
		desktops.wantSeats(tt.want)
		wantText(t, listed(), fmt.Sprint(tt.want))
		if tt.id != "bolt" {
			admin.contract = "bolt"
			admin.define("POST", "rest", 5, "").refused(apiv1.CodePoolFixed)
		}
	}
}

// I9, C11
func TestOrderSaysWhatNoInstanceGets(t *testing.T) {
	f := newFixture(t)
	buy := func(id string, users uint64, day int) string {
		document := contractDoc(t, id, 1, map[string]uint64{"primary": users}, portalOf("Bolt"), fromDay(day))
		text := strings.Join(f.onboard(shopOrder{Document: document, Existing: id != "a"}).Warnings, " ")
		problem, _, _ := strings.Cut(text, ".")
		return problem
	}
	wantText(t, buy("a", 10, -1))
	f.create("a", "portal", 10).want(201)
	wantText(t, buy("b", 5, 9))
	f.create("a", "staging", 0).want(201)
	wantText(t, buy("c", 20, -1), "No instance can use 20 purchased named-user licenses in area primary")
	f.daysPass(9)
	var warnings []apiv1.UserWarning
	for _, c := range into[apiv1.ContractList](f.get("/v1/contracts").want(200)).Contracts {
		warnings = append(warnings, c.UserWarnings...)
	}
	if len(warnings) != 1 || warnings[0].Unallocated != 25 {
		t.Errorf("the list warns of %+v, want 25 licenses", warnings)
	}
}
