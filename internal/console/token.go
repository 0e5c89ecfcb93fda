package console

import (
	"context"
	"fmt"
	"maps"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

func tokensPage(v *visit) (*page, error) {
	p := &page{
		Title:   "Tokens",
		Lead:    "A token gives a person or a program access, with a role.",
		Actions: v.offer(roles.MayMakeTokens, link{Text: "Create a token", To: "/new/token"}),
	}
	s := p.table("All tokens", "There are no tokens yet.", noun.TokenColumns.Titles("")...)
	list(v, s, "after", pageRows, func(after uint64, limit int) (uint64, error) {
		a, err := v.api.Tokens(v.ctx, client.NumberPage{After: after, Limit: limit}, local)
		if err != nil {
			return 0, err
		}
		for _, x := range a.Value.Tokens {
			links := []link{{Text: "Revoke", To: address("cluster", "tokens", x.ID, "revoke"), Of: x.Name}}
			if len(x.Pools) > 0 {
				links = append(links, link{Text: "Edit pools", To: address("cluster", "tokens", x.ID, "pools"), Of: x.Name})
			}
			x.Role = apiv1.AccessRole(v.roleName(string(x.Role)))
			v.add(s, noun.TokenColumns.Values(x, v.offer(roles.MayMakeTokens, links...)))
		}
		return a.Value.Next, nil
	})
	return p, nil
}

// tokenKinds are the roles, and the tasks that a role can be limited to.
var tokenKinds = map[string]string{
	"client":           "Client: checks out seats",
	"instance":         "Instance: manages its named users",
	roles.OnlyHelpDesk: "Help desk: finds people and revokes seats",
	"site-operator":    "Site operator: manages one site",
	roles.OnlyReports:  "Report reader",
	"auditor":          "Auditor: reads everything",
	"operator":         "Operator: manages everything",
	roles.OnlyObserve:  "Observer: runs licet observe",
	roles.OnlySlurm:    "Slurm sync: reads pools and leases",
	roles.OnlyShop:     "Shop: sells to hosted customers",
	"vendor":           "Vendor: loads contracts",
}

func createToken(v *visit) (*form, error) {
	var x apiv1.TokenCreation
	f := &form{Title: "Create a token", Verb: "Create the token", Back: "/cluster/tokens"}
	if v.guided() {
		x.Name = "jobs"
		x.Pools = v.query["pool"]
		f.Back = "/"
		f.Lead = "The form is already filled in for jobs that check out seats from your pool. " +
			"You can download the connection file on the next page."
	}
	f.name("name", "Name", &x.Name)
	kinds := []string{"client", "instance", roles.OnlyHelpDesk, "site-operator", roles.OnlyReports}
	words := maps.Clone(tokenKinds)
	if v.who.Customer == "" {
		kinds = append(kinds, "auditor", "operator", "vendor", roles.OnlyObserve, roles.OnlySlurm, roles.OnlyShop)
	} else {
		words["site-operator"] = "Administrator, like you"
		f.Lead = "A client token has access to all your pools unless you list specific ones. " +
			"You can download the connection file for your desktops on the next page."
	}
	f.choice("role", "Role", (*string)(&x.Role), kinds...).Words = words
	f.lastDay("expires", "Valid until", v.zone, &x.Expires).hint("If you leave this empty, the token doesn't expire.")
	f.fold("For a client")
	f.tokenPools(&x.Pools)
	f.line("user", "Only for this user", &x.User)
	f.list("groups", "Groups that its requests belong to", &x.Groups)
	f.fold("For an instance")
	number(f, "instance", "Instance number", &x.Instance).about(apiv1.CodeInstanceNotFound)
	f.tick("read_only", "Read-only", &x.ReadOnly)
	audience := "For a site operator"
	if v.hosted() {
		audience = "For an administrator"
	}
	f.fold(audience + ", the help desk or a report reader")
	f.tick("names", "Show people's names in reports", &x.Names)
	if v.who.Customer == "" {
		f.line("site", "Site", &x.Site).proposing()
		f.fold("For a customer or a vendor")
		f.line("customer", "Customer", &x.Customer).
			hint("The customer's name as it appears in the contracts. The token then has no access to other customers.")
		f.line("vendor", "Vendor", &x.Vendor).about(apiv1.CodeVendorNeeded, apiv1.CodeVendorNotFound).
			hint("Leave empty if there is only one vendor.")
	}
	f.do = func(ctx context.Context) (string, error) {
		if role := roles.RoleOfTask(string(x.Role)); role != "" {
			x.Only = string(x.Role)
			x.Role = apiv1.AccessRole(role)
		}
		if v.who.Customer != "" && x.Role == "client" && len(x.Pools) == 0 {
			x.Pools = []string{roles.AllPools}
		}
		a, err := v.api.CreateToken(ctx, x)
		if err != nil {
			return "", err
		}
		return "", v.showOnce(f,
			secret{Title: "Token " + x.Name + " was created", Label: "Token", Value: a.Value.Token, Connects: true})
	}
	return f, nil
}

func (f *form) tokenPools(into *[]string) *field {
	x := f.list("pools", "Pools", into).about(apiv1.CodePoolNotFound, apiv1.CodeVendorNotFound)
	x.hint("One per line. * matches all pools, " +
		"and acme:* matches all pools of the vendor acme, including pools that you create later.")
	return x
}

func changeTokenPools(v *visit) (*form, error) {
	a, err := v.api.Token(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	f := &form{
		Title: "Pools of token " + x.Name, Verb: "Save", Back: "/cluster/tokens", revision: x.Revision,
		Lead: "The token keeps its secret, so connection files keep working. " +
			"If you remove a pool, programs that use this token lose their seats in that pool.",
	}
	f.tokenPools(&x.Pools).required()
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.LimitToken(ctx, x.ID, apiv1.TokenLimits{Pools: &x.Pools})
		return "The token's pools were updated.", err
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
			ownWarning := ""
			if own {
				ownWarning = " You are signed in with this token yourself."
			}
			lines := []string{
				fmt.Sprintf("Anybody who uses token %s (%s) will lose access immediately.%s",
					a.Value.Name, v.roleName(string(a.Value.Role)),
					ownWarning),
			}
			for _, x := range a.Value.Made {
				lines = append(lines, fmt.Sprintf("It was used to create token %s (%s), "+
					"which keeps working until you revoke that token too.", x.Name, v.roleName(x.Role)))
			}
			return lines, nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RevokeToken(ctx, v.id())
			return "The token was revoked.", err
		},
	}, nil
}
