package api_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

func (f *fixture) contractsOf(customer string) apiv1.CustomerContracts {
	f.t.Helper()
	path := "/v1/customers/" + customer + "/contracts"
	return into[apiv1.CustomerContracts](f.do(request{method: "GET", path: path}).want(200))
}

// M1: a name is found in any case, but licet neither merges customers nor picks one.
func TestCustomerAddressInAnyCase(t *testing.T) {
	t.Parallel()
	f := newFixtureWith(t, rules.Revision10)
	names := []string{"Ann@Example.com", "Bob@example.com", "bob@example.com", "Bolt", "jörg@example.com"}
	for i, name := range names {
		f.onboard(shopOrder{Document: purchase(t, fmt.Sprint("order-", i), 1, name, 1)})
	}
	f.node.adoptNewestRules(t)
	f.do(request{method: "PATCH", path: "/v1/customers/ann@example.com", body: `{"name":"Lee@Example.com"}`}).want(200)

	for typed, want := range map[string]string{
		"ANN@EXAMPLE.COM": "Ann@Example.com", "lee@example.com": "Ann@Example.com",
		"Bob@example.com": "Bob@example.com", "bob@example.com": "bob@example.com",
		"J%C3%96RG@example.com": "jörg@example.com", "bolt": "Bolt", "cy@example.com": "",
	} {
		if got := f.contractsOf(typed); got.Customer != want || len(got.Contracts) != min(len(want), 1) {
			t.Errorf("%s finds %q with %d contracts, want %q", typed, got.Customer, len(got.Contracts), want)
		}
	}
	token := f.token(`"name":"key","role":"client","pools":["*"],"customer":"ann@example.com"`)
	listed := into[apiv1.TokenList](f.do(request{method: "GET", path: "/v1/tokens?customer=ANN@example.com"}).want(200))
	if token.Customer != "Ann@Example.com" || len(listed.Tokens) != 3 {
		t.Errorf("the token belongs to %q, who has %d tokens", token.Customer, len(listed.Tokens))
	}

	for _, path := range []string{"/v1/customers/BOB@example.com/contracts", "/v1/tokens?customer=BOB@example.com"} {
		f.do(request{method: "GET", path: path}).refused(apiv1.CodeBadRequest)
		admin := f.token(`"name":"admin","role":"site-operator","customer":"Bolt"`).Token
		f.do(bearer(request{method: "GET", path: path}, admin)).refused(apiv1.CodeForbidden)
	}
}

// M11: a contract keeps its last 250 references through its revisions, also of orders that change nothing.
func TestOrderReferences(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var want []string
	for i := range 251 {
		want = append(want, fmt.Sprint("payment ", i))
		document := purchase(t, "order", uint64(1+i/100), "Bolt", 1)
		f.onboard(shopOrder{Document: document, Reference: want[i]})
		if i == 249 {
			f.onboard(shopOrder{Document: document, Reference: want[0]})
			if got := f.contractsOf("Bolt").Contracts[0].References; !slices.Equal(got, want) {
				t.Fatalf("250 references: got %q", got)
			}
		}
	}
	f.onboard(shopOrder{Document: purchase(t, "order", 4, "Bolt", 2)})

	if got := f.contractsOf("Bolt").Contracts[0]; !slices.Equal(got.References, want[1:]) || got.HighestRevision != 4 {
		t.Errorf("revision %d has the references %q", got.HighestRevision, got.References)
	}
}

// M13, M14: the seller reads what each order has bought, and a repeat of the first gets the key from a later revision.
func TestOrderPurchases(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	prepare := func(revision uint64, reference string) shopOrder {
		return shopOrder{
			Document: purchase(t, "order", revision, "Bolt", revision), Reference: reference,
			Purchase:     &apiv1.Purchase{Reference: reference, Seats: 1, FormerTerms: []string{"moves="}},
			PreparedFrom: f.contractsOf("Bolt").Revision,
		}
	}
	first := f.onboard(prepare(1, "a"))
	second, overtaken := prepare(2, "b"), prepare(2, "c")
	if setup := f.onboard(second); !slices.Equal(first.NewProducts, []string{"cad"}) || setup.NewProducts != nil {
		t.Errorf("the new products are %q, and then %q", first.NewProducts, setup.NewProducts)
	}
	f.send("POST", "/v1/customers", overtaken).refused(apiv1.CodeOrderOvertaken)

	if got := keyIn(f.onboard(prepare(2, "a"))); got == "" || got != keyIn(first) {
		t.Errorf("a repeat of the first order gets the key %q", got)
	}
	if got := keyIn(f.onboard(prepare(2, "b"))); got != "" {
		t.Error("a repeat of the second order gets the key")
	}
	got := f.contractsOf("Bolt").Contracts[0].Purchases
	if len(got) != 2 || !reflect.DeepEqual(&got[1], second.Purchase) {
		t.Errorf("the contract has the purchases %+v", got)
	}
}

// M13, M14: another order for the same document arrives while the first one creates the buyer's key.
func TestOrderBetweenContractAndKey(t *testing.T) {
	t.Parallel()
	for _, isRefund := range []bool{false, true} {
		f, document := newFixture(t), purchase(t, "order", 1, "Bolt", 1)
		prepare := func(reference string) shopOrder {
			return shopOrder{
				Document: document, Reference: reference, Purchase: &apiv1.Purchase{Reference: reference},
				PreparedFrom: f.contractsOf("Bolt").Revision,
			}
		}
		var second apiv1.CustomerSetup
		f.node.before = func(body *fsmpb.Body) {
			if body.GetCreateToken().GetOrigin() != nil {
				f.node.before = nil
				order := prepare("b")
				if isRefund {
					order.Purchase, order.Refund = nil, true
				}
				second = f.onboard(order)
			}
		}
		first := f.onboard(prepare("a"))
		if (first.Desktops != nil) != isRefund || (second.Desktops != nil) == isRefund {
			t.Errorf("with a refund (%t), the orders get the keys %v and %v", isRefund, first.Desktops, second.Desktops)
		}
	}
}
