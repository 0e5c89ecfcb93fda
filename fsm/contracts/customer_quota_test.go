package contracts_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/contracts"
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
	var index store.Index[int]
	store.DerivedIndex("keys", &index, cmp.Less[int]).Collection.Clear()
	for _, key := range []int{5, 10, 11, 12, 20} {
		index.Keys.Set(key)
	}
	for quota, want := range map[int]string{2: "10 true", 3: "10 true", 4: "10 false"} {
		Expect(t, fmt.Sprint("a quota of ", quota), fmt.Sprint(contracts.OldestBetween(index, 10, 20, quota)), want)
	}
}
