package console

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
)

// choicePage shows which pool a program would get a seat from if it named only its product (rule
// K8). It takes no seat.
func choicePage(v *visit) (*page, error) {
	p := &page{
		Title: "Which pool serves a product?", Actions: v.offer(roles.MayList, link{Text: "All pools", To: "/pools"}),
		Lead: "A program that doesn't specify a pool gets its seat from the first pool with a free one. " +
			"To change the order, edit the pools.",
	}
	ask := apiv1.Checkout{Client: "any-machine"}
	groups := ""
	f := &form{Verb: "Show the pools"}
	f.line("product", "Product", &ask.Product)
	f.line("user", "User", &ask.User)
	f.line("vendor", "Vendor, if ambiguous", &ask.Vendor)
	f.line("project", "Project, if any", &ask.Project)
	f.line("groups", "Group, if any", &groups)
	p.Filter = f
	if !f.choose(v.query) || ask.Product == "" {
		return p, nil
	}
	ask.User = cmp.Or(ask.User, "anybody")
	ask.Groups = groupsIn(groups)
	a, err := v.api.Explain(v.ctx, ask, local)
	if err != nil {
		f.blame(err)
		return p, nil
	}
	if a.Value.Granted {
		p.note("ok", nil, "Yes, %s would get a seat of %s from pool %s.", ask.User, ask.Product, a.Value.Pool)
	} else {
		p.note("fail", nil, "No, %s wouldn't get a seat of %s. %s",
			ask.User, ask.Product, v.firstFailure(a.Value.Conditions))
	}
	s := p.table("Pools, in the order that licet tries them", "", "Pool", "Answer")
	for _, x := range a.Value.Pools {
		answer := v.firstFailure(x.Conditions)
		if x.Granted {
			answer = "A seat is free."
		}
		v.add(s, []any{x.Pool, answer}).To = v.poolPath(x.Pool)
	}
	return p, nil
}

func (v *visit) firstFailure(list []apiv1.Condition) string {
	if i := slices.IndexFunc(list, func(c apiv1.Condition) bool { return c.Outcome == apiv1.ConditionOutcomeFails }); i >= 0 {
		return v.retold(refusal{list[i].Code, list[i].Detail, list[i].Facts})
	}
	return ""
}
