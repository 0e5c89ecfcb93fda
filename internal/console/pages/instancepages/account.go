package instancepages

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// addAccountTable lists the named users of an instance. The API calls them accounts.
func addAccountTable(req *web.Request, page *ui.Page, serial uint64) {
	empty := "No user matches your search."
	if req.Query.Get("find") == "" {
		empty = "This instance has no users yet."
	}

	const buttonsHeading = ""
	table := page.AddTable("Named users", empty, noun.AccountColumns.Titles(buttonsHeading)...)
	instancePath := ui.Path("instances", serial)
	// Some applications tell licet only how many users they have. Listing their users fails with a specific code.
	reportsOnlyCounts := false
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		resp, err := req.Client.Accounts(req.Ctx, serial, client.AccountPage{After: after, Limit: limit},
			req.SearchOption(), web.LocalRead)
		reportsOnlyCounts = client.CodeOf(err) == apiv1.CodeInstanceReports
		if err != nil {
			return "", err
		}
		for _, account := range resp.Value.Accounts {
			addNamedUserRow(req, table, instancePath, account)
		}
		return resp.Value.Next, nil
	})
	if reportsOnlyCounts {
		table.Empty = "The application manages its own users and reports only their number. " +
			"Block or delete users in the application."
		return
	}
	page.Filter = req.SearchFilter("Find a user")
	page.Actions = slices.Concat(
		req.LinksIf(roles.MayManageAccounts, ui.Link{Text: "Add a user", URL: instancePath + "/add"},
			ui.Link{Text: "Import users", URL: instancePath + "/import"}),
		[]ui.Link{
			{Text: "Dormant users", URL: instancePath + "/dormant"},
			{Text: "Download the list", URL: instancePath + "/accounts.xlsx"},
		},
		page.Actions,
	)
}

// addNamedUserRow adds a user with the buttons that change them. instancePath is the path of the instance's page.
func addNamedUserRow(req *web.Request, table *ui.Section, instancePath string, account apiv1.Account) {
	query := ui.QueryString("account", account.Name)
	verb := "Unblock"
	if account.State == apiv1.AccountStateActive {
		verb = "Block"
	}
	actions := req.LinksIf(roles.MayManageAccounts,
		ui.Link{Text: verb, URL: instancePath + "/" + strings.ToLower(verb) + query, Subject: account.Name},
		ui.Link{Text: "Delete", URL: instancePath + "/delete" + query, Subject: account.Name})
	// AddRow returns the row's first cell. Replace the plain name in it with a link to the person.
	nameCell := req.AddRow(table, noun.AccountColumns.Values(account, actions))
	*nameCell = req.PersonCell(account.Name)
}

// DownloadAccounts sends an instance's named users as a spreadsheet.
func DownloadAccounts(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.ExportAccounts(req.Ctx, req.PathID(), web.LocalRead)
	if err != nil {
		return nil, err
	}
	rows, err := csv.NewReader(bytes.NewReader(resp.Value)).ReadAll()
	if err != nil {
		return nil, err
	}
	return req.SendSpreadsheet(fmt.Sprint("accounts-", req.PathID()), rows)
}

// AddAccountForm adds a named user to an instance.
func AddAccountForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	var account apiv1.AccountCreation
	form := &ui.Form{
		Title:  "Add a user to " + instance.Name,
		Button: "Add the user",
		Back:   ui.Path("instances", instance.Serial),
	}
	form.AddText("name", "Name", &account.Name).Require().ShowErrors(apiv1.CodeAccountExists).
		SetHint("The name that the user logs in with.")
	form.AddSelect("area", "Area", &account.Area, ui.SortedKeys(instance.Areas)...).
		ShowErrors(apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.CreateAccount(ctx, instance.Serial, account)
		return "User " + account.Name + " was added.", err
	}
	return form, nil
}

// BlockAccountForm blocks a named user.
func BlockAccountForm(req *web.Request) (*ui.Form, error) {
	return accountForm(req, "Block", "blocked", "won't be able to log in until you unblock them",
		changeStateTo(req, apiv1.AccountStateBlocked)), nil
}

// UnblockAccountForm unblocks a named user.
func UnblockAccountForm(req *web.Request) (*ui.Form, error) {
	unblock := changeStateTo(req, apiv1.AccountStateActive)
	return accountForm(req, "Unblock", "unblocked", "will be able to log in again", unblock), nil
}

// DeleteAccountForm deletes a named user.
func DeleteAccountForm(req *web.Request) (*ui.Form, error) {
	const effect = "will be permanently deleted from this instance"
	return accountForm(req, "Delete", "deleted", effect, req.Client.DeleteAccount), nil
}

type accountChange func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error)

func changeStateTo(req *web.Request, state apiv1.AccountState) accountChange {
	return func(ctx context.Context, serial uint64, name string) (*client.Answer[apiv1.AccountChanged], error) {
		return req.Client.ChangeAccount(ctx, serial, name, apiv1.AccountChange{State: &state})
	}
}

// accountForm asks the user to confirm a change to the named user in the query. verb labels the button, pastTense
// completes "NAME was ...", and effect follows the name in the preview.
func accountForm(req *web.Request, verb, pastTense, effect string, change accountChange) *ui.Form {
	name := req.Query.Get("account")
	return &ui.Form{
		Title: verb + " " + name + "?", Button: verb, Back: ui.Path("instances", req.PathID()), DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := change(ctx, req.PathID(), name)
			if err != nil {
				return nil, err
			}
			result := resp.Value
			return []string{
				name + " " + effect + ".",
				fmt.Sprintf("Area %s will have %d of %d users active.", result.Account.Area,
					result.Totals.Active, result.Totals.Maximum),
			}, nil
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := change(ctx, req.PathID(), name)
			return name + " was " + pastTense + ".", err
		},
	}
}
