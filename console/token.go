package console

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/noun"
)

func tokensPage(v *visit) (*page, error) {
	a, err := v.api.Tokens(v.ctx, client.NumberPage{After: v.after("after"), Limit: pageRows}, local)
	if err != nil {
		return nil, err
	}
	p := &page{Title: "Tokens", Lead: "A token lets a person or a program in, with a role.", Actions: v.offer(fsm.MayMakeTokens, link{Text: "Create a token", To: "/new/token"})}
	s := p.table("All tokens", "There is no token yet.", noun.Tokens.Titles("")...)
	for _, x := range a.Value.Tokens {
		v.add(s, noun.Tokens.Values(x, v.offer(fsm.MayMakeTokens, link{Text: "Revoke", To: address("cluster", "tokens", x.ID, "revoke"), Of: x.Name})))
	}
	s.Actions = paging(v, "after", a.Value.Next)
	return p, nil
}

func createToken(v *visit) (*form, error) {
	var x apiv1.TokenCreation
	f := &form{Title: "Create a token", Verb: "Create the token", Back: "/cluster/tokens"}
	f.line("name", "Name", &x.Name).required().hint(nameHint)
	f.choice("role", "Role", (*string)(&x.Role), "client", "instance", "site-operator", "auditor", "operator", "vendor").
		hint("A client takes seats. An instance keeps its accounts. A site-operator manages one site. An auditor reads everything. An operator manages everything. A vendor loads contracts.")
	f.lastDay("expires", "Valid until", v.zone, &x.Expires).hint("Empty: it does not end.")
	f.heading("For a client")
	f.list("pools", "Pools", &x.Pools).about(apiv1.CodePoolNotFound).hint("One on each line.")
	f.line("user", "Only for this person", &x.User)
	f.heading("For an instance")
	number(f, "instance", "Number of the instance", &x.Instance).about(apiv1.CodeInstanceNotFound)
	f.tick("read_only", "It may only read", &x.ReadOnly)
	f.heading("For a site-operator, or an auditor who only reads reports")
	f.line("site", "Site", &x.Site)
	f.line("customer", "Customer", &x.Customer).hint("As the contracts name it.")
	f.line("only", "One task only", &x.Only).hint("reports for an auditor, help-desk for a site-operator. Empty: the whole role.")
	f.tick("names", "It may see people in reports", &x.Names)
	f.do = func(ctx context.Context) (string, error) {
		a, err := v.api.CreateToken(ctx, x)
		if err == nil {
			f.result = &page{
				Title: "Token " + x.Name + " is created", Lead: "Copy it now. It is shown only this once.",
				Actions: []link{{Text: "Back to the tokens", To: f.Back}}, Copy: &field{Label: "Token", Value: a.Value.Token},
			}
		}
		return "", err
	}
	return f, nil
}

func revokeToken(v *visit) (*form, error) {
	return &form{
		Title: "Revoke this token?", Verb: "Revoke", Back: "/cluster/tokens", atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			a, err := v.api.RevokeToken(dry, v.id())
			if err != nil {
				return nil, err
			}
			own := v.who.Token != nil && v.who.Token.ID == v.id()
			lines := []string{fmt.Sprintf("Whoever uses token %s (%s) is locked out at once.%s", a.Value.Name, a.Value.Role, either(own, " You have signed in with it yourself.", ""))}
			for _, x := range a.Value.Made {
				lines = append(lines, fmt.Sprintf("It made token %s (%s), which keeps working until you revoke it, too.", x.Name, x.Role))
			}
			return lines, nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RevokeToken(ctx, v.id())
			return "The token is revoked.", err
		},
	}, nil
}
