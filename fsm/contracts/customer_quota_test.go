package contracts_test

import (
	"fmt"
	"testing"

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
