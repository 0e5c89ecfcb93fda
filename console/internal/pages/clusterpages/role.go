package clusterpages

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const rolesPath = "/cluster/roles"

// colleagueRole is a role that can be assigned to a company account. The API stores an assignment as a token whose
// Person is that account, so these pages list, create and revoke tokens.
type colleagueRole struct {
	// key is the role's value in the form, and becomes the token's name.
	key string
	// name and permissions are shown to the user.
	name, permissions string
	role              roles.Role
	// task, if set, limits the role to one task, such as the help desk. The API calls it Only.
	task string
}

var colleagueRoles = []colleagueRole{
	{
		key:         "read-only",
		name:        "Auditor (read-only)",
		permissions: "read everything except license keys, and change nothing",
		role:        roles.Auditor,
	},
	{
		key: "help-desk", name: "Help desk", permissions: "find people and seats, explain a denial, and revoke a seat",
		role: roles.SiteOperator, task: roles.OnlyHelpDesk,
	},
	{
		key:         "reports",
		name:        "Report reader",
		permissions: "read reports, with pseudonyms instead of names",
		role:        roles.Auditor,
		task:        roles.OnlyReports,
	},
	{
		key:         "site-operator",
		name:        "Site operator",
		permissions: "manage instances and pools, with their users and seats",
		role:        roles.SiteOperator,
	},
	{
		key:         "operator",
		name:        "Operator",
		permissions: "change everything, and assign roles to others",
		role:        roles.Operator,
	},
}

// roleOf returns the role that a token assigns.
func roleOf(token apiv1.Token) colleagueRole {
	for _, role := range colleagueRoles {
		if string(role.role) == string(token.Role) && role.task == token.Only {
			return role
		}
	}
	return colleagueRole{name: humanize.CodeToWords(token.Role)}
}

const noIssuerWarning = "Sign-in with a company account isn't set up on this node, " +
	"so these roles have no effect here. Until it is set up, give your colleague a token."

// RolesPage lists the roles that are assigned to company accounts.
func RolesPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Roles",
		Lead: "Colleagues sign in with their company account. " +
			"A role that you assign here overrides the role that they get from their groups.",
	}
	page.Actions = req.LinksIf(roles.MayManageTokens, ui.Link{Text: "Assign a role", URL: "/new/role", Primary: true})
	if req.Issuer == nil {
		page.AddNote("warn", req.LinkIf(roles.MayManageTokens, "Create a token", "/new/token"), noIssuerWarning)
	}

	table := page.AddTable("Assigned roles", "No roles have been assigned here.",
		"User", "Role", "Only for", "Until", "Last used", "")
	tokens, err := remote.ReadAll(func(after uint64, limit int) ([]apiv1.Token, uint64, error) {
		query := client.NumberPage{After: after, Limit: limit}
		list, err := remote.Value(req.Client.Tokens(req.Ctx, query, client.NeedingAttention(), remote.LocalRead))
		return ui.Filter(list.Tokens, func(token apiv1.Token) bool { return token.Person != "" }), list.Next, err
	})
	if err != nil {
		return nil, err
	}
	for _, token := range tokens {
		until := ui.Cell{Text: req.FormatTimeOr(token.Expires, "further notice")}
		if token.State == apiv1.TokenStateExpired {
			until.Level = "warn"
		}
		remove := ui.Link{Text: "Remove", URL: ui.Path("cluster", "roles", token.ID, "remove"), Subject: token.Person}
		onlyFor := humanize.JoinNonEmpty(", ", token.Site, token.Customer)
		table.AddRow(req.PersonCell(token.Person), roleOf(token).name, onlyFor, until,
			req.FormatTimeOr(token.Used, "not yet"), req.LinksIf(roles.MayManageTokens, remove))
	}
	req.Paginate(table)

	table = page.AddTable("What the roles allow", "")
	for _, role := range colleagueRoles {
		table.AddFact(role.name, ui.Sentence(role.permissions))
	}
	return page, nil
}

// AssignRoleForm assigns a role to a company account.
func AssignRoleForm(req *web.Request) (*ui.Form, error) {
	creation := apiv1.TokenCreation{Person: req.Query.Get("person"), Name: colleagueRoles[0].key}
	form := ui.NewForm("Assign a role", "Assign the role", rolesPath)
	if req.Issuer == nil {
		form.Lead = noIssuerWarning
	}
	form.AddText("person", "Person", &creation.Person).Require().
		SetHint("The name of their company account, usually the e-mail address.")
	choice := form.AddSelect("role", "Role", &creation.Name).Require()
	for _, role := range colleagueRoles {
		choice.AddOption(role.key, role.name)
	}
	form.AddText("site", "Only at this site", &creation.Site).SuggestNames().
		SetHint("Required for a site operator. Optional for the help desk and for a report reader.")
	form.AddLastDay("expires", "Until", time.UTC, &creation.Expires).ShowErrors(apiv1.CodeTokenExpired).
		SetHint("The day ends at midnight UTC. If you leave this empty, the role doesn't expire.")

	form.Validate = func() error { return resolveRole(&creation) }

	form.DryRun = func(ctx context.Context) ([]string, error) {
		created, err := remote.Value(req.Client.CreateToken(ctx, creation))
		if client.CodeOf(err) == apiv1.CodePersonHasRole {
			return nil, ui.FieldError("person",
				"This person already has a role. Remove it from the list of roles first.")
		}
		if err != nil {
			return nil, err
		}
		grant := humanize.JoinNonEmpty(", at site ", created.Person+" can "+roleOf(created).permissions, created.Site)
		return []string{grant + ", until " + req.FormatTimeOr(created.Expires, "you remove the role") + "."}, nil
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := form.DryRun(ctx) // with this context, it makes the change
		return "The role was assigned to " + creation.Person + ".", err
	}
	return form, nil
}

// resolveRole sets the token's role and task from the key that the form has put into creation.Name. It also checks
// that the site suits the role.
func resolveRole(creation *apiv1.TokenCreation) error {
	role, found := ui.Find(colleagueRoles, func(r colleagueRole) bool { return r.key == creation.Name })
	if !found {
		return ui.FieldError("role", "Choose one of the roles.")
	}
	creation.Role = apiv1.AccessRole(role.role)
	creation.Only = role.task
	if role.task != "" {
		return nil // the site is optional for the help desk and for a report reader
	}
	needsSite := role.role == roles.SiteOperator
	switch {
	case needsSite && creation.Site == "":
		return ui.FieldError("site", "Enter the site that they manage.")
	case !needsSite && creation.Site != "":
		return ui.FieldError("site", "This role is for all sites. Leave the site empty, or choose another role.")
	}
	return nil
}

// RemoveRoleForm removes a role assignment.
func RemoveRoleForm(req *web.Request) (*ui.Form, error) {
	token, err := req.Read(req.Client.Token, req.PathID())
	if client.CodeOf(err) == apiv1.CodeTokenNotFound || err == nil && token.Person == "" {
		return nil, ui.Errorf(http.StatusNotFound, "This role assignment no longer exists.")
	}
	if err != nil {
		return nil, err
	}
	form := ui.NewConfirmation("Remove the role of "+token.Person+"?", "Remove the role", rolesPath)
	form.PreviewAndApply("The role of "+token.Person+" was removed.", func(ctx context.Context) ([]string, error) {
		_, err := req.Client.RevokeToken(ctx, token.ID)
		text := token.Person + " will lose the role “" + roleOf(token).name + "” immediately. " +
			"They keep any role that they get from their groups, and tokens that they created keep working."
		return []string{text}, err
	})
	return form, nil
}

// TokensPage lists the access tokens.
func TokensPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title:   "Tokens",
		Lead:    "A token gives a person or a program access, with a role.",
		Actions: req.LinkIf(roles.MayManageTokens, "Create a token", "/new/token"),
	}
	table := page.AddTable("All tokens", "There are no tokens yet.", noun.TokenColumns.Titles("")...)
	req.FillTable(table, "after", func(after uint64, limit int) (uint64, error) {
		list, err := req.Read(req.Client.Tokens, client.NumberPage{After: after, Limit: limit})
		for _, token := range list.Tokens {
			base := ui.Path("cluster", "tokens", token.ID)
			links := []ui.Link{{Text: "Revoke", URL: base + "/revoke", Subject: token.Name}}
			if len(token.Pools) > 0 {
				links = append(links, ui.Link{Text: "Edit pools", URL: base + "/pools", Subject: token.Name})
			}
			token.Role = apiv1.AccessRole(req.RoleName(string(token.Role)))
			req.AddRow(table, noun.TokenColumns.Values(token, req.LinksIf(roles.MayManageTokens, links...)))
		}
		return list.Next, err
	})
	return page, nil
}

// CreateTokenForm creates a token, and shows its secret once. A user who belongs to a hosted customer can create tokens
// only for that customer.
func CreateTokenForm(req *web.Request) (*ui.Form, error) {
	var creation apiv1.TokenCreation

	form := ui.NewForm("Create a token", "Create the token", "/cluster/tokens")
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
	form.AddLastDay("expires", "Valid until", time.UTC, &creation.Expires).
		SetHint("The day ends at midnight UTC. If you leave this empty, the token doesn't expire.")
	addTokenScopeFields(req, form, &creation)

	create := func(ctx context.Context) (*client.Answer[apiv1.Token], error) {
		// The Role field also offers tasks. The API expects a task as a role that is limited by Only.
		if role := roles.RoleOfTask(string(creation.Role)); role != "" {
			creation.Only = string(creation.Role)
			creation.Role = apiv1.AccessRole(role)
		}
		if req.User.Customer != "" && creation.Role == "client" && len(creation.Pools) == 0 {
			creation.Pools = []string{roles.AllPools}
		}
		return req.Client.CreateToken(ctx, creation)
	}
	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := create(req.WithFormID(ctx, form))
		return nil, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := create(ctx)
		if err != nil {
			return "", err
		}
		secret := web.Secret{Label: "Token", Value: resp.Value.Token, Connects: true}
		secret.Title = "Token " + creation.Name + " was created"
		return "", req.ShowSecretOnce(form, secret)
	}
	return form, nil
}

// addTokenScopeFields adds the fields that limit a token, grouped by the roles to which they apply.
func addTokenScopeFields(req *web.Request, form *ui.Form, creation *apiv1.TokenCreation) {
	form.BeginCollapsedGroup("For a client")
	addPoolsField(req, form, &creation.Pools)
	form.AddText("user", "Only for this user", &creation.User)
	form.AddList("groups", "Groups that its requests belong to", &creation.Groups).Options = req.GroupNames()
	form.BeginCollapsedGroup("For an instance")
	form.AddNumber("instance", "Instance number", &creation.Instance).ShowErrors(apiv1.CodeInstanceNotFound)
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

// addTokenRoleField adds the choice of a role or a task (roles.Only...). A task stands for a role with only the rights
// that one job needs, such as the help desk's.
func addTokenRoleField(req *web.Request, form *ui.Form, into *apiv1.AccessRole) {
	field := form.AddSelect("role", "Role", (*string)(into))
	field.AddOption("client", "Client: checks out seats")
	field.AddOption("instance", "Instance: manages its named users")
	field.AddOption(roles.OnlyHelpDesk, "Help desk: finds people and revokes seats")
	field.AddOption("site-operator", "Site operator: manages one site")
	field.AddOption(roles.OnlyReports, "Report reader")
	if req.User.Customer != "" {
		field.Labels["site-operator"] = "Administrator, like you"
		return
	}
	field.AddOption("auditor", "Auditor: reads everything")
	field.AddOption("operator", "Operator: manages everything")
	field.AddOption("vendor", "Vendor: loads contracts")
	field.AddOption(roles.OnlyObserve, "Observer: runs licet observe")
	field.AddOption(roles.OnlySlurm, "Slurm sync: reads pools and leases")
	field.AddOption(roles.OnlyShop, "Shop: sells to hosted customers")
}

func addPoolsField(req *web.Request, form *ui.Form, into *[]string) *ui.Field {
	field := form.AddList("pools", "Pools", into).ShowErrors(apiv1.CodePoolNotFound, apiv1.CodeVendorNotFound)
	field.Options = req.PoolNames()
	field.SetHint("One per line. * matches all pools, " +
		"and acme:* matches all pools of the vendor acme, including pools that you create later.")
	return field
}

// TokenPoolsForm edits which pools a client token may use.
func TokenPoolsForm(req *web.Request) (*ui.Form, error) {
	token, err := req.Read(req.Client.Token, req.PathID())
	if err != nil {
		return nil, err
	}
	form := ui.NewForm("Pools of token "+token.Name, "Save", "/cluster/tokens")
	form.Revision = token.Revision
	form.Lead = "The token keeps its secret, so connection files keep working. " +
		"If you remove a pool, programs that use this token lose their seats in that pool."
	addPoolsField(req, form, &token.Pools).Require()
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.LimitToken(ctx, token.ID, apiv1.TokenLimits{Pools: &token.Pools})
		return "The token's pools were updated.", err
	}
	return form, nil
}

// RevokeTokenForm revokes a token.
func RevokeTokenForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewConfirmation("Revoke this token?", "Revoke", "/cluster/tokens")
	form.PreviewAndApply("The token was revoked.", func(ctx context.Context) ([]string, error) {
		token, err := remote.Value(req.Client.RevokeToken(ctx, req.PathID()))
		if err != nil {
			return nil, err
		}
		lines := []string{fmt.Sprintf("Anybody who uses token %s (%s) will lose access immediately.",
			token.Name, req.RoleName(string(token.Role)))}
		for _, created := range token.Made {
			lines = append(lines, fmt.Sprintf("It was used to create token %s (%s), "+
				"which keeps working until you revoke that token too.", created.Name, req.RoleName(created.Role)))
		}
		return lines, nil
	})
	return form, nil
}
