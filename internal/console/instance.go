package console

import (
	"context"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func instancesPage(v *visit) (*page, error) {
	contract := v.query.Get("contract")
	p := &page{
		Title: "Instances",
		Lead:  "An instance is one installation of an application. It is allocated some of a contract's named users.",
		Live:  true,
	}
	p.Actions = v.offer(roles.MayManageInstances, link{Text: "Create an instance", To: "/new/instance" + asking("contract", contract)})
	s := p.table(humanize.JoinNonEmpty(" of ", "All instances", contract),
		"There are no instances yet.", noun.InstanceColumns.Titles()...)
	contracts := map[string]*apiv1.Contract{}
	list(v, s, "after", pageRows, func(after uint64, limit int) (uint64, error) {
		a, err := v.api.Instances(v.ctx, client.InstancePage{Contract: contract, After: after, Limit: limit}, local)
		if err != nil {
			return 0, err
		}
		for _, x := range a.Value.Instances {
			if len(p.Notes) < pageRows {
				v.noteShortages(p, x, contracts)
			}
			v.add(s, noun.InstanceColumns.Values(x)).To = address("instances", x.Serial)
		}
		return a.Value.Next, nil
	})
	return p, nil
}

// excess says in which areas an instance has too many users.
func excess(x apiv1.Instance) (list []string) {
	for _, area := range noun.AreasOf(x) {
		if area.MustRemove > 0 {
			bound := "the contracts leave it"
			if area.AllowedUsers() == area.Allocation {
				bound = "its allocation is"
			}
			list = append(list, fmt.Sprintf("Block or delete %s: %s has %d active in %s, but %s %d.",
				humanize.Plural(area.MustRemove, "user"), x.Name, area.ActiveUsers(), area.Name, bound, area.AllowedUsers()))
		}
	}
	return list
}

// instance is the one in the path.
func (v *visit) instance() (apiv1.Instance, error) {
	a, err := v.api.Instance(v.ctx, v.id(), local)
	if err != nil {
		return apiv1.Instance{}, err
	}
	return a.Value, nil
}

func instancePage(v *visit) (*page, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	p := &page{Title: x.Name, Live: true}
	here := address("instances", x.Serial)
	p.Lead = humanize.JoinNonEmpty(" ", fmt.Sprintf("Instance %d of %s is %s. It is licensed until %s.",
		x.Serial, v.licensedBy(x), noun.InstanceState(x).Words, humanize.LastDayWithGrace(x.Expiry, x.Ends)), x.Note)
	p.Badges = cell{Text: noun.InstanceState(x).Words}.asState().Badges
	for _, words := range excess(x) {
		p.note("fail", nil, "%s", words)
	}
	p.Actions = slices.Concat(v.offer(roles.MayReadKey, link{Text: "License key", To: here + "/key"}),
		v.offer(roles.MayManageInstances, link{Text: "Edit", To: here + "/change"},
			link{Text: "Remove", To: here + "/remove"}))
	s := p.table("Allocation", "No users are allocated to this instance.", noun.InstanceAreaColumns.Titles()...)
	contracts := map[string]*apiv1.Contract{}
	for _, area := range noun.AreasOf(x) {
		v.add(s, noun.InstanceAreaColumns.Values(area))
		if area.Waiting > 0 || area.Allocation > 0 && area.ActiveUsers() == area.AllowedUsers() {
			v.noteArea(p, x, area, contracts)
		}
	}
	for _, words := range noun.InstanceWarnings(x) {
		p.note("warn", nil, "%s", words)
	}
	if len(x.Senders) > 0 {
		s = p.table("Copies of the application that report users", "", noun.SenderColumns.Titles()...)
		for _, r := range x.Senders {
			v.add(s, noun.SenderColumns.Values(r))
		}
	}
	v.accountTable(p, x.Serial)
	return p, nil
}

// licensedBy names the contracts from which an instance has its named users now.
func (v *visit) licensedBy(x apiv1.Instance) string {
	var ids []string
	if c, err := v.contractNamed(x.Contract); err == nil {
		for _, current := range v.groupInForce(c) {
			ids = append(ids, current.ID)
		}
	}
	if ids == nil {
		return "contract " + x.Contract
	}
	return humanize.PluralWord(len(ids), "contract ", "contracts ") + humanize.AbbreviateList(ids)
}

// groupInForce returns the contracts in force among c and those that add up with it. It returns nil if c is alone.
func (v *visit) groupInForce(c *apiv1.Contract) (list []*apiv1.Contract) {
	if len(c.AddsUpWith) == 0 {
		return nil
	}
	for _, id := range append([]string{c.ID}, c.AddsUpWith...) {
		if x, err := v.contractNamed(id); err == nil && !x.Ended && !x.Waits {
			list = append(list, x)
		}
	}
	return list
}

func keyPage(v *visit) (*page, error) {
	a, err := v.api.InstanceKey(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	if v.query.Has("download") {
		return v.download(fmt.Sprintf("instance-%d.key", v.id()), []byte(a.Value.Key+"\n"))
	}
	replace := link{Text: "Replace the key", To: address("instances", v.id(), "replace-key")}
	return &page{
		Title: fmt.Sprint("License key of instance ", v.id()),
		Lead:  "Enter this key in the application. The key changes when the instance's allocation changes.",
		Actions: append([]link{
			{Text: "Download", To: v.with("download", "true")},
			{Text: "Back to the instance", To: address("instances", v.id())},
		}, v.offer(roles.MayManageInstances, replace)...),
		Copy: &field{Label: "License key", Value: a.Value.Key},
	}, nil
}

func replaceLicenseKey(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	f := &form{
		Title:  "Replace the license key of " + x.Name + "?",
		Verb:   "Replace the key",
		Back:   address("instances", x.Serial, "key"),
		atOnce: true,
	}
	f.try = func(dry context.Context) ([]string, error) {
		_, err := v.api.ReplaceInstanceKey(dry, x.Serial)
		return []string{
			"All earlier keys will stop working. The instance will keep its users.",
			"The instance's tokens can read the new key. If one has leaked too, revoke it first.",
		}, err
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.ReplaceInstanceKey(ctx, x.Serial)
		return "The key was replaced. Enter the new one before the application's offline permit expires.", err
	}
	return f, nil
}

// withSharedUsers returns a copy of a contract with the named users of all contracts in force that add up with it
// (rule I8). It returns c if it is alone, or if none is in force.
func (v *visit) withSharedUsers(c *apiv1.Contract) *apiv1.Contract {
	sum := &apiv1.Contract{ID: c.ID, Revision: c.Revision, Areas: map[string]apiv1.ContractArea{}}
	for _, x := range v.groupInForce(c) {
		for name, area := range x.Areas {
			area.Max += sum.Areas[name].Max
			area.Free += sum.Areas[name].Free
			sum.Areas[name] = area
		}
	}
	if len(sum.Areas) == 0 {
		return c
	}
	return sum
}

// allocation adds a field for each area, and returns what reads the numbers that were changed.
func (f *form) allocation(c *apiv1.Contract, has map[string]apiv1.InstanceArea) func() apiv1.Quantities {
	users := map[string]*uint64{}
	for _, name := range slices.Concat(sorted(c.Areas), sorted(has)) {
		if users[name] != nil {
			continue
		}
		users[name] = new(has[name].Allocation)
		x := number(f, "allocation."+name, "Users in "+name, users[name]).about(apiv1.CodeContractExhausted)
		x.subject = name
		if area, known := c.Areas[name]; known {
			x.Hint = fmt.Sprintf("%d of the contract's %d are free.", area.Free, area.Max)
		}
	}
	// A user who may not read the contract (its revision is then 0) types the area's name.
	other := ""
	many := uint64(0)
	if c.Revision == 0 {
		label := "Area"
		if len(has) > 0 {
			label = "Another area"
		}
		f.line("area", label, &other).about(apiv1.CodeAreaNotFound).
			hint("The area's name in the contract, such as primary.")
		number(f, "users", "Users in that area", &many).about(apiv1.CodeContractExhausted)
	}
	return func() apiv1.Quantities {
		if other != "" || many > 0 {
			users[other] = &many
		}
		changed := apiv1.Quantities{}
		for name, n := range users {
			if *n != has[name].Allocation {
				changed[name] = *n
			}
		}
		return changed
	}
}

func createInstance(v *visit) (*form, error) {
	c, err := v.chosenContract()
	if c == nil {
		return nil, err
	}
	c = v.withSharedUsers(c)
	x := apiv1.InstanceCreation{Contract: c.ID, Site: v.who.Site}
	f := &form{
		Title: "Create an instance",
		Lead:  "Its users are allocated from contract " + c.ID + ".",
		Verb:  "Create the instance",
		Back:  "/instances",
	}
	f.name("name", "Name", &x.Name).about(apiv1.CodeInstanceExists)
	allocation := f.allocation(c, nil)
	v.inputs(f, noun.InstanceCreationFields, &x)
	f.do = func(ctx context.Context) (string, error) {
		x.Allocation = allocation()
		if len(x.Allocation) == 0 {
			fieldName := "area"
			if len(c.Areas) > 0 {
				fieldName = f.Fields[1].Name
			}
			return "", wrong(fieldName,
				"Allocate at least one of the contract's users to the instance.")
		}
		a, err := v.api.CreateInstanceFor(ctx, x)
		if err != nil {
			return "", err
		}
		f.next = address("instances", a.Value.Serial)
		return x.Name + " was created. Enter its license key in the application.", nil
	}
	return f, nil
}

func changeInstance(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	c, err := v.contractNamed(x.Contract)
	if err != nil {
		return nil, err
	}
	f := &form{Title: "Edit " + x.Name, Verb: "Save", Back: address("instances", x.Serial), revision: x.Revision}
	was := x
	allocation := f.allocation(v.withSharedUsers(c), x.Areas)
	shown := v.inputs(f, noun.InstanceChangeFields, &x)
	typed := func() (change apiv1.InstanceChange) {
		for _, of := range shown {
			// Send only changed fields, because a customer's administrator may not send the site at all. Always send the
			// note, because the API rejects an empty change.
			if of.Name == "note" || of.Get(&x) != of.Get(&was) {
				of.Set(&change, of.Get(&x))
			}
		}
		change.Allocation = allocation()
		return change
	}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.ChangeInstance(dry, x.Serial, typed())
		if err != nil {
			return nil, err
		}
		return excess(a.Value), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		change := typed()
		_, err := v.api.ChangeInstance(ctx, x.Serial, change)
		keyNote := ""
		if len(change.Allocation) > 0 {
			keyNote = " It has a new license key."
		}
		return x.Name + " was updated." + keyNote, err
	}
	return f, nil
}

func removeInstance(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	f := &form{
		Title:  "Remove " + x.Name + "?",
		Verb:   "Remove the instance",
		Back:   address("instances", x.Serial),
		next:   "/instances",
		atOnce: true,
	}
	f.try = func(dry context.Context) ([]string, error) {
		words := []string{"The instance's license key will stop working permanently."}
		for _, area := range noun.AreasOf(x) {
			words = append(words, fmt.Sprintf("Contract %s will get back %s in %s, where the instance has %s.",
				x.Contract, humanize.Plural(area.Allocation, "user"), area.Name, humanize.Plural(area.ActiveUsers(), "active user")))
		}
		_, err := v.api.RemoveInstance(dry, x.Serial)
		return words, err
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.RemoveInstance(ctx, x.Serial)
		return x.Name + " was removed.", err
	}
	return f, nil
}
