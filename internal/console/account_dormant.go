package console

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// suggestedDays is what the pages suggest for an instance without a rule.
const suggestedDays = 90

const dormantEffect = "A dormant user is unblocked at their next login, if a license is free."

// days adds the field for the days without a login.
func (f *form) days(into *uint32) {
	x := number(f, "days", "Days without a login", into).required()
	asNumber := x.set
	x.set = func(typed string) string {
		if asNumber(typed) != "" || *into == 0 || *into > accounts.MaxDormantDays {
			return fmt.Sprintf("Enter a whole number from 1 to %d.", accounts.MaxDormantDays)
		}
		return ""
	}
}

func dormantPage(v *visit) (*page, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	here := address("instances", x.Serial)
	days := cmp.Or(x.DormantDays, suggestedDays)
	p := &page{
		Title:  "Dormant users of " + x.Name,
		Lead:   "No rule is set, so dormant users aren't blocked automatically.",
		Filter: &form{Verb: "Show"},
	}
	p.Actions = []link{{Text: "Back to the instance", To: here}}
	if x.DormantDays != 0 {
		p.Lead = "A rule blocks users after " + humanize.Plural(x.DormantDays, "day") + " without a login. " + dormantEffect
		p.Actions = append(v.offer(roles.MayKeepAccounts, link{Text: "Remove the rule", To: here + "/dormant/remove-rule"}), p.Actions...)
	}
	p.Filter.days(&days)
	if !p.Filter.choose(v.query) {
		return p, nil
	}
	p.Actions = append(v.offer(roles.MayKeepAccounts,
		link{Text: "Block dormant users", To: here + "/dormant/block" + asking("days", fmt.Sprint(days))},
		link{Text: "Exempt a user", To: here + "/dormant/exempt"}), p.Actions...)
	s := p.table("Active users who haven't logged in for "+humanize.Plural(days, "day"),
		"No users found.", noun.AccountColumns.Titles()...)
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Accounts(v.ctx, x.Serial, client.AccountPage{After: after, Limit: limit}, client.DormantFor(days), local)
		if err != nil {
			return "", err
		}
		for _, account := range a.Value.Accounts {
			nameCell := v.add(s, noun.AccountColumns.Values(account))
			*nameCell = v.person(account.Name)
		}
		return a.Value.Next, nil
	})
	return p, nil
}

func blockDormant(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	chosen, _ := strconv.ParseUint(v.query.Get("days"), 10, 16) // 0 if missing or invalid
	days := cmp.Or(uint32(chosen), x.DormantDays, suggestedDays)
	standing := false
	f := &form{
		Title:    "Block dormant users of " + x.Name,
		Lead:     "You can review the result before anything changes.",
		Verb:     "Block",
		Back:     address("instances", x.Serial),
		revision: x.Revision,
	}
	if x.DormantDays != 0 {
		f.Lead += " The current rule blocks users after " + humanize.Plural(x.DormantDays, "day") + "."
	}
	f.days(&days)
	f.tick("rule", "Save this as a rule", &standing).
		hint("Every night, licet then blocks the users who haven't logged in for that many days.")
	send := func(ctx context.Context) (*client.Answer[apiv1.DormantAccounts], error) {
		if standing {
			return v.api.SetDormancyRule(ctx, x.Serial, days)
		}
		// Blocking once doesn't edit the instance, so it needs no revision check.
		return v.api.BlockDormant(client.WithRevision(ctx, 0), x.Serial, days)
	}
	rule := func() string {
		if standing {
			return "From now on, users are blocked after " + humanize.Plural(days, "day") + " without a login."
		}
		return ""
	}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := send(dry)
		if err != nil {
			return nil, err
		}
		return []string{humanize.JoinNonEmpty(" ", dormantOutcome(a.Value), rule(), noun.DormancyWarning(a.Value))}, nil
	}
	f.do = func(ctx context.Context) (string, error) {
		a, err := send(ctx)
		if err != nil {
			return "", err
		}
		return humanize.JoinNonEmpty(" ", "Blocked "+humanize.Plural(a.Value.Total, "dormant user")+".", rule()), nil
	}
	return f, nil
}

// dormantOutcome says whom a dry run would block.
func dormantOutcome(x apiv1.DormantAccounts) string {
	const named = 20
	if x.Waits {
		return "This blocks nobody today."
	}
	if x.Total == 0 {
		return "No user is dormant at the moment."
	}
	names := humanize.JoinNonEmpty(", ", x.Accounts[:min(len(x.Accounts), named)]...)
	if x.Total > named {
		names += fmt.Sprintf(" and %d more", x.Total-named)
	}
	return fmt.Sprintf("This blocks %s: %s. %s", humanize.Plural(x.Total, "user"), names, dormantEffect)
}

func exemptAccount(v *visit) (*form, error) {
	var name string
	var change apiv1.AccountChange
	exempt := true
	f := &form{
		Title: "Exempt a user", Verb: "Save", Back: address("instances", v.id(), "dormant"),
		Lead: "An exempt user, such as a service account or somebody on leave, isn't blocked as dormant. " +
			"When the exemption ends, the count of days without a login starts again.",
	}
	f.line("account", "User", &name).required().about(apiv1.CodeAccountNotFound)
	f.tick("exempt", "Don't block this user as dormant", &exempt).hint("Clear this box to end an exemption now.")
	f.lastDay("exempt_until", "Last day", v.zone, &change.ExemptUntil).hint("Leave empty for a permanent exemption.")
	f.do = func(ctx context.Context) (string, error) {
		change.Exempt = &exempt
		if !exempt {
			change.ExemptUntil = nil
		}
		_, err := v.api.ChangeAccount(ctx, v.id(), name, change)
		if exempt {
			return name + " is exempt.", err
		}
		return name + " is no longer exempt.", err
	}
	return f, nil
}

func removeDormancyRule(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	f := &form{
		Title: "Remove the rule for dormant users?",
		Lead:  "Users whom the rule has blocked stay blocked until their next login.",
		Verb:  "Remove the rule", Back: address("instances", v.id(), "dormant"), revision: x.Revision,
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.RemoveDormancyRule(ctx, v.id())
		return "The rule was removed.", err
	}
	return f, nil
}
