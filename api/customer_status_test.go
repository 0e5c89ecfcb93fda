package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func withTwoCam(c *signed.Contract) {
	c.Products["cam"] = signed.Product{Model: signed.Floating, Quantity: 2}
}

// wantOrderText places an order, and looks for some words in what `customer add` prints.
func (f *fixture) wantOrderText(x shopOrder, words ...string) {
	f.t.Helper()
	text := strings.Join(noun.DescribeSetup(f.onboard(x), x, f.node.Wall()), "\n")
	for _, want := range words {
		if !strings.Contains(text, want) {
			f.t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

// poolAlarms returns the doctor's warnings, the reasons for denials, and the names of the pools that count as full.
func (f *fixture) poolAlarms() string {
	var list []string
	for _, p := range into[apiv1.PoolList](f.get("/v1/pools").want(200)).Pools {
		for _, w := range append(noun.PoolWarnings(p, f.node.Wall()), noun.StoppedPoolWarnings(p)...) {
			list = append(list, w.What)
		}
		list = append(list, noun.DenialReasons(p)...)
	}
	for _, p := range into[apiv1.PoolList](f.get("/v1/pools?full=true").want(200)).Pools {
		list = append(list, p.Definition.Name)
	}
	return strings.Join(list, "\n")
}

// P9, P11
func TestDroppedProductRaisesNoAlarm(t *testing.T) {
	f := newFixture(t)
	first := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 9, withTwoCam)})
	f.wantOrderText(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 9)}, "has 9 seats of cad until")
	wantText(t, f.poolAlarms())
	f.fromDesktop(first, "cad", `,"count":9`).want(201)
	wantText(t, f.poolAlarms(), "is full", "bolt")
	f.wantOrderText(shopOrder{Document: purchase(t, "bolt", 3, "Bolt", 9, withTwoCam)}, "11 seats of cad, cam")
}

// U3: the purchase comes during the trial, or after it.
func TestConvertedTrialNeedsNoRenewal(t *testing.T) {
	for _, days := range []int{1, 20} {
		f := newFixture(t)
		replaced := func() bool { return into[apiv1.Contract](f.get("/v1/contracts/trial").want(200)).Replaced }
		f.onboard(shopOrder{Document: purchase(t, "trial", 1, "Bolt", 3, withTwoCam, fortnightTrial)})
		f.daysPass(days)
		if replaced() {
			t.Errorf("day %d: the trial is replaced without a purchase", days)
		}
		today := func(c *signed.Contract) { c.Start = epoch.AddDate(0, 0, days) }
		f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 9, today), Existing: true})
		for range 2 {
			wantText(t, f.poolAlarms())
			if !replaced() {
				t.Errorf("a purchase on day %d doesn't replace the trial", days)
			}
			f.daysPass(15)
		}
	}
}

// M5, P11
func TestShortfallSparesPoolWithAllItsSeats(t *testing.T) {
	f := newFixture(t)
	admin, _ := f.people(f.onboard(shopOrder{Document: purchase(t, "d", 1, "Bolt", 12), Size: 4, Fixed: true}))
	f.onboard(shopOrder{Document: purchase(t, "d2", 1, "Bolt", 2), Existing: true, Pool: "d2"})
	wantText(t, admin.shortfalls(), "d 6/14 fixed:d")
	f.onboard(shopOrder{Document: purchase(t, "d3", 1, "Bolt", 1), Existing: true, Pool: "d2"})
	wantText(t, admin.shortfalls(), "d 7/15 fixed:d")
	admin.ask("POST", "pools/d2/deactivate", "").want(200)
	wantText(t, admin.shortfalls(), "d2 4/15 inactive:d2")
}

func TestOrderTexts(t *testing.T) {
	f := newFixture(t)
	f.wantOrderText(shopOrder{Document: purchase(t, "gone", 2, "Gone", 6, expiringIn(-20))}, "No sign-in credentials")
	x := shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 6, expiringIn(50))}
	f.onboard(x)
	f.wantOrderText(x, "so nothing changes.\n")
	f.wantOrderText(shopOrder{Document: x.Document, Size: 4}, "`licet pool update bolt`")
	start := epoch.AddDate(0, 0, 50)
	f.wantOrderText(shopOrder{Document: x.Document, ValidUntil: &start}, "`licet pool update bolt`")
	x.Document = purchase(t, "bolt", 2, "Bolt", 3, withTwoCam, func(c *signed.Contract) { c.Start = start })
	f.wantOrderText(x, "has 6 seats of cad today", "already has sign-in credentials",
		"starts on "+humanize.FirstDay(start)+", and is for 3 seats of cad, 2 seats of cam.")
}

func portalOf(customer string) func(*signed.Contract) {
	return func(c *signed.Contract) { c.Customer, c.Application = customer, "portal" }
}

// C4, I8
func TestDryRunCountsUsersToRemove(t *testing.T) {
	f := newFixture(t)
	f.putContract("a", 1, map[string]uint64{"primary": 6}, portalOf("Acme"))
	f.create("a", "portal", 6).want(201)
	f.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
	reduce := func(users uint64, days int) string {
		starts := func(c *signed.Contract) { c.Start = epoch.AddDate(0, 0, days) }
		document := contractDoc(t, "a", 2, map[string]uint64{"primary": users}, portalOf("Acme"), starts)
		a := f.send("POST", "/v1/contracts?dry_run=true", apiv1.ContractImport{Document: document}).want(200)
		return strings.Join(noun.UsersToRemove(into[apiv1.Contract](a)), "\n")
	}
	wantText(t, reduce(3, -1))
	wantText(t, reduce(1, -1), "You will have to block or delete 2 active users in primary.")
	f.putContract("b", 1, map[string]uint64{"primary": 1}, portalOf("Acme"))
	wantText(t, reduce(1, 9),
		"You will have to block or delete 1 active user in primary by "+humanize.FirstDay(epoch.AddDate(0, 0, 9))+".")
}

// I8, M1
func TestHintAtDifferentlySpeltCustomer(t *testing.T) {
	f := newFixture(t)
	hint := func(id string, revision uint64, customer string) string {
		return strings.Join(noun.SharedUserNotes(f.putContract(id, revision, someUsers, portalOf(customer))), "\n")
	}
	f.onboard(shopOrder{Document: contractDoc(t, "hosted", 1, someUsers, portalOf("Bolt"))})
	wantText(t, hint("a", 1, "Acme SA"))
	f.create("a", "portal", 1).want(201)
	if got := hint("b", 1, "ACME S.A."); !strings.Contains(got, "don't add up with those of a, because the customer") {
		t.Errorf("the hint is %q", got)
	}
	wantText(t, hint("hosted", 2, "Bolt"))
	wantText(t, hint("b", 2, "Acme SA"), "Its named users add up with those of a, for the same instances.")
}

// M5
func TestLapsedPoolStaysDue(t *testing.T) {
	f := newFixture(t)
	end := epoch.AddDate(0, 0, 10)
	f.onboard(shopOrder{Document: purchase(t, "monthly", 1, "Bolt", 4), ValidUntil: &end, Fixed: true})
	f.onboard(shopOrder{Document: purchase(t, "yearly", 1, "Bolt", 2), Existing: true, Pool: "yearly"})
	dueAfter := func(days int) string {
		f.daysPass(days)
		x := into[apiv1.CustomerList](f.get("/v1/customers?only=renewals").want(200)).Customers[0]
		return fmt.Sprint(x.Contract, " ", x.Lapsed)
	}
	wantText(t, dueAfter(9), "monthly false")
	wantText(t, dueAfter(2), "monthly true")
	wantText(t, dueAfter(28), "monthly true")
	wantText(t, dueAfter(2), "yearly false")
}

func TestSellerIsNotSentToTheVendor(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 9)})
	conflict := f.send("POST", "/v1/customers", shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 6)}).want(409)
	if next := into[struct{ Next string }](conflict).Next; next != "Sign the change as revision 2." {
		t.Errorf("the seller is told: %s", next)
	}
}
