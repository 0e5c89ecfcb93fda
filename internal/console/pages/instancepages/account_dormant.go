package instancepages

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// A named user is dormant if they haven't logged in to an instance (an installation of an application) for some days.
// Blocking them frees their license. An administrator can do that once, or set a rule that does it every night.

// defaultDormantDays is the default number of days without a login, for an instance without a dormancy rule.
const defaultDormantDays = 90

const dormantEffect = "A dormant user is unblocked at their next login, if a license is free."

// addDaysField adds the field for the days without a login. It gives the same message for every invalid input.
func addDaysField(form *ui.Form, into *uint32) {
	field := ui.AddNumber(form, "days", "Days without a login", into).Require()
	parseNumber := field.Parse
	field.Parse = func(input string) (problem string) {
		numberProblem := parseNumber(input) // stores the number in *into
		if numberProblem != "" || *into == 0 || *into > accounts.MaxDormantDays {
			return fmt.Sprintf("Enter a whole number from 1 to %d.", accounts.MaxDormantDays)
		}
		return ""
	}
}

// DormantPage lists the named users who haven't logged in for some days.
func DormantPage(req *web.Request) (*ui.Page, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	base := ui.Path("instances", instance.Serial)
	days := cmp.Or(instance.DormantDays, defaultDormantDays)
	page := &ui.Page{
		Title:  "Dormant users of " + instance.Name,
		Lead:   "No rule is set, so dormant users aren't blocked automatically.",
		Filter: &ui.Form{Button: "Show"},
	}
	page.Actions = []ui.Link{{Text: "Back to the instance", URL: base}}
	if instance.DormantDays != 0 {
		page.Lead = "A rule blocks users after " + humanize.Plural(instance.DormantDays, "day") +
			" without a login. " + dormantEffect
		removeLink := ui.Link{Text: "Remove the rule", URL: base + "/dormant/remove-rule"}
		page.Actions = append(req.LinksIf(roles.MayManageAccounts, removeLink), page.Actions...)
	}
	addDaysField(page.Filter, &days)
	isValid := page.Filter.ParseQuery(req.Query) // sets days
	if !isValid {
		return page, nil // the filter shows the error
	}
	userActions := req.LinksIf(roles.MayManageAccounts,
		ui.Link{Text: "Block dormant users", URL: base + "/dormant/block" + ui.QueryString("days", fmt.Sprint(days))},
		ui.Link{Text: "Exempt a user", URL: base + "/dormant/exempt"})
	page.Actions = append(userActions, page.Actions...)
	addDormantUserTable(req, page, instance.Serial, days)
	return page, nil
}

func addDormantUserTable(req *web.Request, page *ui.Page, serial uint64, days uint32) {
	table := page.AddTable("Active users who haven't logged in for "+humanize.Plural(days, "day"),
		"No users found.", noun.AccountColumns.Titles()...)
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		query := client.AccountPage{After: after, Limit: limit}
		resp, err := req.Client.Accounts(req.Ctx, serial, query, client.DormantFor(days), web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, account := range resp.Value.Accounts {
			nameCell := req.AddRow(table, noun.AccountColumns.Values(account))
			*nameCell = req.PersonCell(account.Name)
		}
		return resp.Value.Next, nil
	})
}

// BlockDormantForm blocks dormant users, either once or every night as a rule.
func BlockDormantForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	queryDays, _ := strconv.ParseUint(req.Query.Get("days"), 10, 16) // 0 if missing or invalid
	days := cmp.Or(uint32(queryDays), instance.DormantDays, defaultDormantDays)
	saveAsRule := false
	form := &ui.Form{
		Title:    "Block dormant users of " + instance.Name,
		Lead:     "You can review the result before anything changes.",
		Button:   "Block",
		Back:     ui.Path("instances", instance.Serial),
		Revision: instance.Revision,
	}
	if instance.DormantDays != 0 {
		form.Lead += " The current rule blocks users after " + humanize.Plural(instance.DormantDays, "day") + "."
	}
	addDaysField(form, &days)
	form.AddCheckbox("rule", "Save this as a rule", &saveAsRule).
		SetHint("Every night, licet then blocks the users who haven't logged in for that many days.")
	send := func(ctx context.Context) (*client.Answer[apiv1.DormantAccounts], error) {
		if saveAsRule {
			return req.Client.SetDormancyRule(ctx, instance.Serial, days)
		}
		// ctx makes a request fail if the instance has changed since the form was opened. Blocking once doesn't edit
		// the instance, so turn that check off.
		const anyRevision = 0
		return req.Client.BlockDormant(client.WithRevision(ctx, anyRevision), instance.Serial, days)
	}
	describeRule := func() string {
		if saveAsRule {
			return "From now on, users are blocked after " + humanize.Plural(days, "day") + " without a login."
		}
		return ""
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := send(ctx)
		if err != nil {
			return nil, err
		}
		return []string{
			humanize.JoinNonEmpty(" ", describeDormant(resp.Value), describeRule(), noun.DormancyWarning(resp.Value)),
		}, nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := send(ctx)
		if err != nil {
			return "", err
		}
		confirmation := "Blocked " + humanize.Plural(resp.Value.Total, "dormant user") + "."
		return humanize.JoinNonEmpty(" ", confirmation, describeRule()), nil
	}
	return form, nil
}

// describeDormant says whom a dry run would block.
func describeDormant(dormant apiv1.DormantAccounts) string {
	const maxNames = 20
	if dormant.Waits { // the rule takes effect only when the instance has reported a login
		return "This blocks nobody today."
	}
	if dormant.Total == 0 {
		return "No user is dormant at the moment."
	}
	names := humanize.JoinNonEmpty(", ", dormant.Accounts[:min(len(dormant.Accounts), maxNames)]...)
	if dormant.Total > maxNames {
		names += fmt.Sprintf(" and %d more", dormant.Total-maxNames)
	}
	return fmt.Sprintf("This blocks %s: %s. %s", humanize.Plural(dormant.Total, "user"), names, dormantEffect)
}

// ExemptAccountForm exempts a named user from being blocked as dormant.
func ExemptAccountForm(req *web.Request) (*ui.Form, error) {
	var name string
	var change apiv1.AccountChange
	exempt := true
	form := &ui.Form{
		Title: "Exempt a user", Button: "Save", Back: ui.Path("instances", req.PathID(), "dormant"),
		Lead: "An exempt user, such as a service account or somebody on leave, isn't blocked as dormant. " +
			"When the exemption ends, the count of days without a login starts again.",
	}
	form.AddText("account", "User", &name).Require().ShowErrors(apiv1.CodeAccountNotFound)
	form.AddCheckbox("exempt", "Don't block this user as dormant", &exempt).
		SetHint("Clear this box to end an exemption now.")
	form.AddLastDay("exempt_until", "Last day", req.Zone, &change.ExemptUntil).
		SetHint("Leave empty for a permanent exemption.")

	form.Apply = func(ctx context.Context) (string, error) {
		change.Exempt = &exempt
		if !exempt {
			change.ExemptUntil = nil
		}
		_, err := req.Client.ChangeAccount(ctx, req.PathID(), name, change)
		if exempt {
			return name + " is exempt.", err
		}
		return name + " is no longer exempt.", err
	}
	return form, nil
}

// RemoveRuleForm stops the nightly blocking of dormant users.
func RemoveRuleForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	form := &ui.Form{
		Title:  "Remove the rule for dormant users?",
		Lead:   "Users whom the rule has blocked stay blocked until their next login.",
		Button: "Remove the rule", Back: ui.Path("instances", req.PathID(), "dormant"), Revision: instance.Revision,
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveDormancyRule(ctx, req.PathID())
		return "The rule was removed.", err
	}
	return form, nil
}
