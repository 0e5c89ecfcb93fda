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
	words := v.describeShortage(x, area)
	switch {
	case room(area) > 0:
		form.Text = "Activate waiting users"
	case area.Limit != nil:
		words += " All licenses of the contract are in use, here or in other instances."
	case free > 0 && !c.Ended:
		words += " The contract has " + humanize.Plural(free, "unallocated user") + "."
		form.Text = "Allocate more users"
		if area.Waiting > 0 {
			form.Text = "Allocate more and activate waiting users"
		}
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
	level := "warn"
	if area.Waiting > 0 {
		level = "fail"
	}
	p.note(level, actions, "%s", words)
}

// describeShortage says how much room an area has, and who is affected.
func (v *visit) describeShortage(x apiv1.Instance, area noun.InstanceArea) string {
	space := "is full"
	if room(area) > 0 {
		space = "has room for " + humanize.FormatUint(room(area))
	}
	words := fmt.Sprintf("Area %s of %s %s. ", area.Name, x.Name, space)
	switch {
	case area.Waiting > 0:
		people := humanize.PluralWord(area.Waiting, "person is", "people are")
		return words + fmt.Sprintf("%d %s waiting.", area.Waiting, people)
	case area.ShortSince != nil:
		return words + "Users have been denied since " + v.moment(*area.ShortSince) + "."
	}
	return words + "Nobody can be added or unblocked there."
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
	verb := "Allocate the users"
	if area.Waiting > 0 {
		verb = "Activate waiting users"
	}
	f := &form{
		Title:    "More users for " + x.Name,
		Verb:     verb,
		Back:     address("instances", x.Serial),
		revision: x.Revision,
	}
	f.try = a.try
	f.do = a.do
	// The suggested number may exceed a contract that the user can't read, or a site's quota.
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
		words = append(words, fmt.Sprint(left, humanize.PluralWord(left, " person", " people"), " will still be waiting."))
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
	newKey := ""
	if a.users > a.area.Allocation {
		newKey = ", and a new license key"
	}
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
		if result == "activated" || result == "unchanged" {
			n++
		}
	}
	users := fmt.Sprint(n, " users were")
	if n == 1 {
		users = "1 user was"
	}
	return fmt.Sprintf("%s %s activated.", confirmation, users), nil
}
