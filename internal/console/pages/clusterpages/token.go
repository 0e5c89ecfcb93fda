package clusterpages

import (
	"context"
	"fmt"
	"maps"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// TokensPage lists the access tokens.
func TokensPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title:   "Tokens",
		Lead:    "A token gives a person or a program access, with a role.",
		Actions: req.LinksIf(roles.MayManageTokens, ui.Link{Text: "Create a token", URL: "/new/token"}),
	}
	table := page.AddTable("All tokens", "There are no tokens yet.", noun.TokenColumns.Titles("")...)
	web.FillTable(req, table, "after", web.RowsPerPage, func(after uint64, limit int) (uint64, error) {
		resp, err := req.Client.Tokens(req.Ctx, client.NumberPage{After: after, Limit: limit}, web.LocalRead)
		if err != nil {
			return 0, err
		}
		for _, token := range resp.Value.Tokens {
			links := []ui.Link{
				{Text: "Revoke", URL: ui.Path("cluster", "tokens", token.ID, "revoke"), Subject: token.Name},
			}
			if len(token.Pools) > 0 {
				editLink := ui.Link{
					Text:    "Edit pools",
					URL:     ui.Path("cluster", "tokens", token.ID, "pools"),
					Subject: token.Name,
				}
				links = append(links, editLink)
			}
			token.Role = apiv1.AccessRole(req.RoleName(string(token.Role)))
			req.AddRow(table, noun.TokenColumns.Values(token, req.LinksIf(roles.MayManageTokens, links...)))
		}
		return resp.Value.Next, nil
	})
	return page, nil
}

// tokenKinds has the labels of the choices in the Role field. A choice is either a role or a task (roles.Only...). A
// task stands for a role with only the rights that one job needs, such as the help desk's.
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

// CreateTokenForm creates a token, and shows its secret once. If a vendor hosts several customers in the cluster, a
// user may belong to one of them (User.Customer), and can then create tokens only for that customer.
func CreateTokenForm(req *web.Request) (*ui.Form, error) {
	var creation apiv1.TokenCreation

	form := &ui.Form{Title: "Create a token", Button: "Create the token", Back: "/cluster/tokens"}
	if req.FromGettingStarted() {
		creation.Name = "jobs"
		creation.Pools = req.Query["pool"]
		form.Back = "/"
		form.Lead = "The form is already filled in for jobs that check out seats from your pool. " +
			"You can download the connection file on the next page."
	}
	form.AddName("name", "Name", &creation.Name)
	if req.User.Customer != "" {
		form.Lead = "A client token has access to all your pools unless you list specific ones. " +
			"You can download the connection file for your desktops on the next page."
	}
	addTokenRoleField(req, form, &creation.Role)
	form.AddLastDay("expires", "Valid until", req.Zone, &creation.Expires).
		SetHint("If you leave this empty, the token doesn't expire.")
	addTokenScopeFields(req, form, &creation)

	form.Apply = func(ctx context.Context) (string, error) {
		// The Role field also offers tasks. The API expects a task as a role that is limited by Only.
		if role := roles.RoleOfTask(string(creation.Role)); role != "" {
			creation.Only = string(creation.Role)
			creation.Role = apiv1.AccessRole(role)
		}
		if req.User.Customer != "" && creation.Role == "client" && len(creation.Pools) == 0 {
			creation.Pools = []string{roles.AllPools}
		}
		resp, err := req.Client.CreateToken(ctx, creation)
		if err != nil {
			return "", err
		}
		return "", req.ShowSecretOnce(
			form,
			web.Secret{
				Title:    "Token " + creation.Name + " was created",
				Label:    "Token",
				Value:    resp.Value.Token,
				Connects: true, // also offer a connection file with the token
			},
		)
	}
	return form, nil
}

// addTokenScopeFields adds the fields that limit a token, grouped by the roles to which they apply.
func addTokenScopeFields(req *web.Request, form *ui.Form, creation *apiv1.TokenCreation) {
	form.BeginCollapsedGroup("For a client")
	addPoolsField(form, &creation.Pools)
	form.AddText("user", "Only for this user", &creation.User)
	form.AddList("groups", "Groups that its requests belong to", &creation.Groups)
	form.BeginCollapsedGroup("For an instance")
	ui.AddNumber(form, "instance", "Instance number", &creation.Instance).ShowErrors(apiv1.CodeInstanceNotFound)
	form.AddCheckbox("read_only", "Read-only", &creation.ReadOnly)
	audience := "For a site operator"
	if req.IsHostedCustomer() {
		audience = "For an administrator" // hosted customers see nothing about sites, so the role has this name
	}
	form.BeginCollapsedGroup(audience + ", the help desk or a report reader")
	form.AddCheckbox("names", "Show people's names in reports", &creation.Names)
	if req.User.Customer == "" {
		form.AddText("site", "Site", &creation.Site).SuggestNames()
		form.BeginCollapsedGroup("For a customer or a vendor")
		form.AddText("customer", "Customer", &creation.Customer).
			SetHint("The customer's name as it appears in the contracts. " +
				"The token then has no access to other customers.")
		form.AddText("vendor", "Vendor", &creation.Vendor).ShowErrors(apiv1.CodeVendorNeeded, apiv1.CodeVendorNotFound).
			SetHint("Leave empty if there is only one vendor.")
	}
}

// addTokenRoleField adds the choice among tokenKinds. A user who belongs to a customer gets only some of them.
func addTokenRoleField(req *web.Request, form *ui.Form, into *apiv1.AccessRole) {
	kinds := []string{"client", "instance", roles.OnlyHelpDesk, "site-operator", roles.OnlyReports}
	labels := maps.Clone(tokenKinds)
	if req.User.Customer == "" {
		kinds = append(kinds, "auditor", "operator", "vendor", roles.OnlyObserve, roles.OnlySlurm, roles.OnlyShop)
	} else {
		labels["site-operator"] = "Administrator, like you"
	}
	form.AddSelect("role", "Role", (*string)(into), kinds...).Labels = labels
}

func addPoolsField(form *ui.Form, into *[]string) *ui.Field {
	field := form.AddList("pools", "Pools", into).ShowErrors(apiv1.CodePoolNotFound, apiv1.CodeVendorNotFound)
	field.SetHint("One per line. * matches all pools, " +
		"and acme:* matches all pools of the vendor acme, including pools that you create later.")
	return field
}

// TokenPoolsForm edits which pools a client token may use.
func TokenPoolsForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Token(req.Ctx, req.PathID(), web.LocalRead)
	if err != nil {
		return nil, err
	}
	token := resp.Value
	form := &ui.Form{
		Title: "Pools of token " + token.Name, Button: "Save", Back: "/cluster/tokens", Revision: token.Revision,
		Lead: "The token keeps its secret, so connection files keep working. " +
			"If you remove a pool, programs that use this token lose their seats in that pool.",
	}
	addPoolsField(form, &token.Pools).Require()
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.LimitToken(ctx, token.ID, apiv1.TokenLimits{Pools: &token.Pools})
		return "The token's pools were updated.", err
	}
	return form, nil
}

// RevokeTokenForm revokes a token.
func RevokeTokenForm(req *web.Request) (*ui.Form, error) {
	return &ui.Form{
		Title: "Revoke this token?", Button: "Revoke", Back: "/cluster/tokens", DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := req.Client.RevokeToken(ctx, req.PathID())
			if err != nil {
				return nil, err
			}
			isSelf := req.User.Token != nil && req.User.Token.ID == req.PathID()
			ownWarning := ""
			if isSelf {
				ownWarning = " You are signed in with this token yourself."
			}
			lines := []string{
				fmt.Sprintf("Anybody who uses token %s (%s) will lose access immediately.%s",
					resp.Value.Name, req.RoleName(string(resp.Value.Role)),
					ownWarning),
			}
			for _, created := range resp.Value.Made {
				lines = append(lines, fmt.Sprintf("It was used to create token %s (%s), "+
					"which keeps working until you revoke that token too.", created.Name, req.RoleName(created.Role)))
			}
			return lines, nil
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RevokeToken(ctx, req.PathID())
			return "The token was revoked.", err
		},
	}, nil
}
