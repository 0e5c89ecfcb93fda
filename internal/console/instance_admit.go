package console

import (
	"cmp"
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// noteShortages names the areas of an instance that keep people out (rules A3, A6). contracts keeps
// those that were read for earlier instances.
func (v *visit) noteShortages(p *page, x apiv1.Instance, contracts map[string]*apiv1.Contract) {
	if x.SendersDisagree {
		p.note("warn", []link{{Text: "See the senders", To: address("instances", x.Serial), Of: x.Name}},
			"Copies of %s keep reporting different numbers of users.", x.Name)
	}
	for _, area := range noun.AreasOf(x) {
		if x.State != apiv1.InstanceStateEnded && (area.Waiting > 0 || area.ShortSince != nil && room(area) == 0) {
			v.noteArea(p, x, area, contracts)
		}
	}
}

func room(area noun.InstanceArea) uint64 {
	return area.AllowedUsers() - min(area.AllowedUsers(), area.ActiveUsers())
}

// noteArea says that an area is full or that people wait in it, and offers the cheapest cure.
func (v *visit) noteArea(p *page, x apiv1.Instance, area noun.InstanceArea, contracts map[string]*apiv1.Contract) {
	if contracts[x.Contract] == nil {
		// Without the contract, the form finds out what is free.
		c, _ := v.contractNamed(x.Contract)
		contracts[x.Contract] = cmp.Or(c, new(apiv1.Contract))
	}
	contracts[x.Contract] = v.withSharedUsers(contracts[x.Contract])
	c := contracts[x.Contract]
	of := x.Name + ", " + area.Name
	free := c.Areas[area.Name].Free
	form := link{To: address("instances", x.Serial, "admit") + asking("area", area.Name), Of: of, Main: true}
	space := either(room(area) == 0, "is full", "has room for "+humanize.FormatUint(room(area)))
	words := fmt.Sprintf("Area %s of %s %s. ", area.Name, x.Name, space)
	switch {
	case area.Waiting > 0:
		words += fmt.Sprint(area.Waiting, either(area.Waiting == 1, " person is waiting.", " people are waiting."))
	case area.ShortSince != nil:
		words += "Users have been denied since " + v.moment(*area.ShortSince) + "."
	default:
		words += "Nobody can be added or unblocked there."
	}
	switch {
	case room(area) > 0:
		form.Text = "Activate waiting users"
	case area.Limit != nil:
		words += " All licenses of the contract are in use, here or in other instances."
	case free > 0 && !c.Ended:
		words += " The contract has " + humanize.Plural(free, "unallocated user") + "."
		form.Text = either(area.Waiting > 0, "Allocate more and activate waiting users", "Allocate more users")
	case c.Revision == 0:
		form.Text = "Allocate more users"
	}
	var actions []link
	if form.Text != "" {
		actions = v.offer(roles.MayManageInstances, form)
	}
	if len(actions) == 0 || c.Revision == 0 {
		actions = append(actions, v.offer(roles.MayOpenRequests, link{
			Text: "Request more", To: "/new/request" + asking("contract", x.Contract, "area", area.Name), Of: area.Name,
		})...)
	}
	p.note(either(area.Waiting > 0, "fail", "warn"), actions, "%s", words)
}

// admission gives an area more of its contract's users, and lets in those who have waited longest.
type admission struct {
	*visit
	x    apiv1.Instance
	area noun.InstanceArea
	// users is the area's allocation afterwards.
	users uint64
}

func admit(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	name := v.query.Get("area")
	area, has := x.Areas[name]
	if !has {
		return nil, errNoPage
	}
	c, err := v.contractNamed(x.Contract)
	if err != nil {
		return nil, err
	}
	c = v.withSharedUsers(c)
	a := &admission{visit: v, x: x, area: noun.InstanceArea{InstanceArea: area, Name: name}}
	a.users = max(area.Allocation, a.area.ActiveUsers()+max(area.Waiting, 1))
	hint := fmt.Sprintf("Currently allocated: %d. Active: %d.", area.Allocation, a.area.ActiveUsers())
	if c.Revision != 0 {
		a.users = min(a.users, area.Allocation+c.Areas[name].Free)
		hint += fmt.Sprintf(" Unallocated in the contract: %d.", c.Areas[name].Free)
	}
	f := &form{
		Title:    "More users for " + x.Name,
		Verb:     either(area.Waiting > 0, "Activate waiting users", "Allocate the users"),
		Back:     address("instances", x.Serial),
		revision: x.Revision,
	}
	// Who can't read the contract may have been proposed more than it has.
	f.try = a.try
	f.do = a.do
	f.atOnce = c.Revision != 0 && x.Site == ""
	number(f, "users", "Users in "+name, &a.users).required().about(apiv1.CodeContractExhausted, apiv1.CodeShareExceeded).hint(hint)
	return f, nil
}

func (a *admission) resize(ctx context.Context) error {
	switch {
	case a.users < a.area.Allocation:
		return wrong("users", "The allocation is already %d. To reduce it, edit the instance.", a.area.Allocation)
	case a.users == a.area.Allocation:
		return nil
	}
	_, err := a.api.ChangeInstance(ctx, a.x.Serial, apiv1.InstanceChange{Allocation: apiv1.Quantities{a.area.Name: a.users}})
	return err
}

// first lists those who get a seat, as many as one request can name.
func (a *admission) first() (list []apiv1.ListedAccount, names []string, err error) {
	free := a.users + a.area.Overdraft - min(a.users+a.area.Overdraft, a.area.ActiveUsers())
	most := min(free, a.area.Waiting, mostListed)
	if most == 0 {
		return nil, nil, nil
	}
	waiting, err := a.api.Accounts(a.ctx, a.x.Serial, client.AccountPage{Limit: int(most)}, client.WaitingIn(a.area.Name), local)
	if err != nil {
		return nil, nil, err
	}
	for _, x := range waiting.Value.Accounts {
		list = append(list, apiv1.ListedAccount{Name: x.Name, Area: x.Area})
		names = append(names, x.Name)
	}
	return list, names, nil
}

func (a *admission) try(dry context.Context) (words []string, err error) {
	if err := a.resize(dry); err != nil {
		return nil, err
	}
	if a.users > a.area.Allocation {
		words = append(words, fmt.Sprintf("%s will get %d users in %s instead of %d, and a new license key.",
			a.x.Name, a.users, a.area.Name, a.area.Allocation))
	}
	_, names, err := a.first()
	if len(names) > 0 {
		words = append(words, humanize.Plural(len(names), "user")+" will be activated: "+humanize.AbbreviateList(names)+".")
	}
	if left := a.area.Waiting - min(a.area.Waiting, uint64(len(names))); left > 0 {
		words = append(words, fmt.Sprint(left, either(left == 1, " person", " people"), " will still be waiting."))
	}
	return words, err
}

func (a *admission) do(ctx context.Context) (string, error) {
	list, _, err := a.first()
	if err == nil {
		err = a.resize(ctx)
	}
	if err != nil {
		return "", err
	}
	newKey := either(a.users > a.area.Allocation, ", and a new license key", "")
	confirmation := fmt.Sprintf("%s has %d users in %s%s.", a.x.Name, a.users, a.area.Name, newKey)
	if len(list) == 0 {
		return confirmation, nil
	}
	// A sync of those who wait activates them in their order, and can be repeated (rule A3).
	done, err := a.api.SyncAccounts(client.WithRevision(a.ctx, 0), a.x.Serial, list)
	if err != nil {
		return confirmation + " No waiting users have been activated yet. " + say(err), nil
	}
	n := 0
	for _, result := range done.Value.Results {
		// Users from SCIM may have got their licenses a moment earlier (rule A11).
		n += either(result == "activated" || result == "unchanged", 1, 0)
	}
	users := either(n == 1, "1 user was", fmt.Sprint(n, " users were"))
	return fmt.Sprintf("%s %s activated.", confirmation, users), nil
}
