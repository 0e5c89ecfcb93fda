package console

import (
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

const rolesPath = "/cluster/roles"

// colleagueRole is a role that a company account can be given. Its key names the token.
type colleagueRole struct {
	key, name, may string
	role           roles.Role
	only           string
}

var colleagueRoles = []colleagueRole{
	{"read-only", "Auditor (read-only)", "read everything except license keys, and change nothing", roles.Auditor, ""},
	{
		"help-desk", "Help desk", "find people and seats, explain a denial, and revoke a seat",
		roles.SiteOperator, roles.OnlyHelpDesk,
	},
	{"reports", "Report reader", "read reports, with pseudonyms instead of names", roles.Auditor, roles.OnlyReports},
	{"site-operator", "Site operator", "manage instances and pools, with their users and seats", roles.SiteOperator, ""},
	{"operator", "Operator", "change everything, and assign roles to others", roles.Operator, ""},
}

func roleOf(x apiv1.Token) colleagueRole {
	i := slices.IndexFunc(colleagueRoles, func(r colleagueRole) bool { return string(r.role) == string(x.Role) && r.only == x.Only })
	if i < 0 {
		return colleagueRole{name: humanize.CodeToWords(string(x.Role))}
	}
	return colleagueRoles[i]
}

const noIssuer = "Sign-in with a company account isn't set up on this node, so these roles have no effect here. " +
	"Until it is set up, give your colleague a token."

func rolesPage(v *visit) (*page, error) {
	p := &page{
		Title: "Roles",
		Lead: "Colleagues sign in with their company account. " +
			"A role that you assign here overrides the role that they get from their groups.",
	}
	p.Actions = v.offer(roles.MayMakeTokens, link{Text: "Assign a role", To: "/new/role", Main: true})
	if v.Issuer == nil {
		p.note("warn", v.offer(roles.MayMakeTokens, link{Text: "Create a token", To: "/new/token"}), noIssuer)
	}
	s := p.table("Assigned roles", "No roles have been assigned here.",
		"User", "Role", "Only for", "Until", "Last used", "")
	for after := uint64(0); ; {
		a, err := v.api.Tokens(v.ctx, client.NumberPage{After: after, Limit: mostListed}, local)
		if err != nil {
			return nil, err
		}
		for _, x := range a.Value.Tokens {
			if x.Person != "" {
				level := ""
				if x.State == apiv1.TokenStateExpired {
					level = "warn"
				}
				until := cell{Text: v.momentOr(x.Expires, "further notice"), Level: level}
				s.add(v.person(x.Person), roleOf(x).name, humanize.JoinNonEmpty(", ", x.Site, x.Customer), until, v.momentOr(x.Used, "not yet"),
					v.offer(roles.MayMakeTokens,
						link{Text: "Remove", To: address("cluster", "roles", x.ID, "remove"), Of: x.Person}))
			}
		}
		after = a.Value.Next
		if after == 0 {
			break
		}
	}
	v.cut(s)
	s = p.table("What the roles allow", "")
	for _, r := range colleagueRoles {
		s.fact(r.name, sentence(r.may))
	}
	return p, nil
}

func giveRole(v *visit) (*form, error) {
	x := apiv1.TokenCreation{Person: v.query.Get("person"), Name: colleagueRoles[0].key}
	lead := ""
	if v.Issuer == nil {
		lead = noIssuer
	}
	f := &form{
		Title: "Assign a role", Lead: lead, Verb: "Assign the role", Back: rolesPath,
	}
	f.line("person", "Person", &x.Person).required().hint("The name of their company account, usually the e-mail address.")
	choice := f.choice("role", "Role", &x.Name).required()
	choice.Words = map[string]string{}
	for _, r := range colleagueRoles {
		choice.Options = append(choice.Options, r.key)
		choice.Words[r.key] = r.name
	}
	f.line("site", "Only at this site", &x.Site).proposing().
		hint("Required for a site operator. Optional for the help desk and for a report reader.")
	f.lastDay("expires", "Until", v.zone, &x.Expires).about(apiv1.CodeTokenExpired).
		hint("If you leave this empty, the role doesn't expire.")
	f.check = func() error { return chooseRole(&x) }
	f.try = func(ctx context.Context) ([]string, error) {
		a, err := v.api.CreateToken(ctx, x)
		if client.CodeOf(err) == apiv1.CodePersonHasRole {
			return nil, wrong("person", "This person already has a role. Remove it from the list of roles first.")
		}
		if err != nil {
			return nil, err
		}
		made := a.Value
		atSite := ""
		if made.Site != "" {
			atSite = ", at site " + made.Site
		}
		words := made.Person + " can " + roleOf(made).may + atSite +
			", until " + v.momentOr(made.Expires, "you remove the role") + "."
		return append([]string{words}, v.ownRole(made)...), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := f.try(ctx)
		return "The role was assigned to " + x.Person + ".", err
	}
	return f, nil
}

// chooseRole fills in the role whose key is the token's name.
func chooseRole(x *apiv1.TokenCreation) error {
	i := slices.IndexFunc(colleagueRoles, func(r colleagueRole) bool { return r.key == x.Name })
	if i < 0 {
		return wrong("role", "Choose one of the roles.")
	}
	r := colleagueRoles[i]
	x.Role = apiv1.AccessRole(r.role)
	x.Only = r.only
	switch {
	case x.Site == "" && r.role == roles.SiteOperator && r.only == "":
		return wrong("site", "Enter the site that they manage.")
	case x.Site != "" && r.role != roles.SiteOperator && r.only == "":
		return wrong("site", "This role is for all sites. Leave the site empty, or choose another role.")
	}
	return nil
}

// ownRole warns those who are about to change their own role.
func (v *visit) ownRole(x apiv1.Token) []string {
	if names.Key(x.Person) == names.Key(v.who.Person) {
		return []string{"This is your own account. You may not be able to undo this change yourself."}
	}
	return nil
}

func removeRole(v *visit) (*form, error) {
	a, err := v.api.Token(v.ctx, v.id(), local)
	if client.CodeOf(err) == apiv1.CodeTokenNotFound || err == nil && a.Value.Person == "" {
		return nil, refuse(http.StatusNotFound, "This role assignment no longer exists.")
	}
	if err != nil {
		return nil, err
	}
	x := a.Value
	return &form{
		Title: "Remove the role of " + x.Person + "?", Verb: "Remove the role", Back: rolesPath, atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			_, err := v.api.RevokeToken(dry, x.ID)
			words := x.Person + " will lose the role “" + roleOf(x).name + "” immediately. " +
				"They keep any role that they get from their groups, and tokens that they created keep working."
			return append([]string{words}, v.ownRole(x)...), err
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RevokeToken(ctx, x.ID)
			return "The role of " + x.Person + " was removed.", err
		},
	}, nil
}
