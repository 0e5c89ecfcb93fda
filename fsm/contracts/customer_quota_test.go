package contracts_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6
func TestShareIsOfHostedCustomers(t *testing.T) {
	r := CustomersReplica(t, "a", "b", "plain")
	r.OpenPoolOfOne("a", "a2")
	for want, scopes := range map[string][]roles.Scope{
		"a":     {{Customer: "a"}, {Customer: "a", Site: "paris"}, {Instance: 1}, {Pools: []string{"a", "a2", "gone"}}},
		"plain": {{Customer: "plain"}},
		"": {
			{},
			{Site: "paris"},
			{Instance: 3},
			{Customer: "plain", Site: "paris"},
			{Pools: []string{"plain"}},
			{Pools: []string{"a", "b"}},
			{Pools: []string{"a", "own:*"}},
		},
	} {
		for _, x := range scopes {
			Equal(t, fmt.Sprintf("%+v", x), r.State.View().CallerQuotaCustomer(x), want)
		}
	}
	Equal(t, "the only customer", CustomersReplica(t, "a").State.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}),
		"")
	earlier := store.Edit(r.State.Meta)
	earlier.Rules = rules.Revision4
	r.State.SetMetaAndRules(earlier)
	Equal(t, "under earlier rules", r.State.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}), "")
}

// M6
func TestOldestOfAQuota(t *testing.T) {
	index := store.NewIndex(cmp.Less[int])
	for _, key := range []int{5, 10, 11, 12, 20} {
		new(store.Writer).AddKey(&index, key)
	}
	for quota, want := range map[int]string{2: "10 true", 3: "10 true", 4: "10 false"} {
		Expect(t, fmt.Sprint("a quota of ", quota), fmt.Sprint(contracts.OldestBetween(index, 10, 20, quota)), want)
	}
}

// M2, M13: a customer whose name was mistyped in a token disappears with that token, and one with a contract stays.
func TestRecordOfAnUnusedCustomer(t *testing.T) {
	r := CustomersReplica(t, "a")
	typo := r.Must(TokenBody("typo", roles.SiteOperator, &fsmpb.TokenScope{Customer: "aa"})).GetToken().Id
	r.Must(RevokeTokenBody(1))
	r.Must(RevokeTokenBody(typo))
	Equal(t, "hosted", Pluck([]string{"a", "aa"}, r.State.IsHosted), []bool{true, false})
	CheckDerived(t, r.State)
}

// M2: a customer's view lists all of their contracts, a page at a time, and no others.
func TestPagesOfACustomersContracts(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	for _, id := range []string{"a2", "a3"} {
		c := NewContract(id, 1, PrimaryUsers(1))
		c.Customer = "a"
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
	}
	page := func(after string) []string {
		return Pluck(r.State.View().ForCustomer("a").Contracts(after, 2), accounts.ContractStatus.Key)
	}
	Equal(t, "the pages", Pluck([]string{"", "a2"}, page), [][]string{{"a", "a2"}, {"a3"}})
}

// E4, P8: a site's quota has another revision once it changes, or is gone.
func TestRevisionsOfASitesQuota(t *testing.T) {
	r := ThemisReplica(t)
	revisions := []uint64{(*contracts.SiteQuota)(nil).Revision()}
	for _, users := range []uint64{5, 6} {
		r.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "themis", Site: "nice", Areas: Primary(users)}))
		revisions = append(revisions, r.State.SiteQuotasOfContract("themis")[0].Revision())
	}
	Equal(t, "that of none", revisions[0], store.AbsentRevision)
	Equal(t, "different revisions", len(slices.Compact(revisions)), 3)
}
