package configuration

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/display/noun"
)

// plan is the request that takes a cluster to the files.
type plan struct {
	*command.Session
	change apiv1.ConfigurationChange
	// places has the place of each object in change.Define, by kind and in the same order.
	places map[string][]place
	// definitions has those objects in the same way, and under fsm.ObjectUnlisted the cluster's unlisted ones.
	definitions map[string][]any
	// tokens has the cluster's tokens by their ids.
	tokens map[uint64]apiv1.TokenConfiguration
	// seesOneSite is set for a site operator.
	seesOneSite bool
}

func newPlan(s *command.Session, f *files, cluster *apiv1.Configuration) (*plan, error) {
	p := &plan{
		Session: s, places: map[string][]place{}, definitions: map[string][]any{},
		tokens: map[uint64]apiv1.TokenConfiguration{}, seesOneSite: isOfOneSite(cluster),
	}
	p.change.Prune = s.Bool("prune")
	define := &p.change.Define

	define.Prices = compare(p, f.prices, cluster.Prices, priceName, sameJSON)
	define.Instances = compare(p, f.instances, cluster.Instances, instanceName, sameJSON)
	p.addSettings(f.settings, cluster.Settings)
	err := cmp.Or(
		p.addQuotas(f.quotas, cluster.Quotas),
		p.addPools(f.pools, cluster.Pools),
		p.addGroups(f.groups, groupsOf(cluster)),
		p.addTokens(f.tokens, cluster.Tokens),
		p.addWebhooks(f.webhooks, cluster.Webhooks))

	count := len(f.prices) + len(f.groups) + len(f.quotas) + len(f.pools) + len(f.instances) + len(f.tokens) +
		len(f.webhooks)
	if p.change.Prune && count == 0 && len(p.change.Unlisted) > 0 {
		return nil, command.Usagef("Check the directory, or delete the objects with their own commands.",
			"the files define no object, so --prune would delete everything. Nothing was changed")
	}
	return p, cmp.Or(err, p.guardEmptySections(f.emptySections))
}

// guardEmptySections refuses to prune an object whose section is there but empty, as after a failed template.
func (p *plan) guardEmptySections(empty map[string]place) error {
	for _, name := range p.change.Unlisted {
		if at, isEmpty := empty[name.Kind]; isEmpty && p.change.Prune {
			return p.GuardEmpty(command.Failf(command.ExitRefused,
				"Nothing was changed. Export the list again, or delete the line.",
				"%s: %s is empty, so --prune would delete %s", at.of(""), at.path, title(name)))
		}
	}
	return nil
}

// compare returns the objects of the files that may differ from the cluster's, and adds those that only the cluster
// has to the plan.
func compare[T any](
	p *plan, wanted []defined[T], current []T, nameOf func(T) apiv1.ObjectName, same func(wanted, current T) bool,
) (differing []T) {
	unlisted := byName(current, nameOf)
	for _, x := range wanted {
		name := nameOf(x.value)
		if old, exists := unlisted[name]; !exists || !same(x.value, old) {
			differing = append(differing, x.value)
			p.noteDefinition(name.Kind, x.value, x.place)
		}
		delete(unlisted, name)
	}

	for _, x := range current {
		if _, isUnlisted := unlisted[nameOf(x)]; isUnlisted {
			p.addUnlisted(nameOf(x), x)
		}
	}
	return differing
}

func (p *plan) noteDefinition(kind string, value any, at place) {
	p.places[kind] = append(p.places[kind], at)
	p.definitions[kind] = append(p.definitions[kind], value)
}

func (p *plan) addUnlisted(name apiv1.ObjectName, value any) {
	p.change.Unlisted = append(p.change.Unlisted, name)
	p.definitions[fsm.ObjectUnlisted] = append(p.definitions[fsm.ObjectUnlisted], value)
}

func byName[T any](list []T, nameOf func(T) apiv1.ObjectName) map[apiv1.ObjectName]T {
	index := make(map[apiv1.ObjectName]T, len(list))
	for _, x := range list {
		index[nameOf(x)] = x
	}
	return index
}

func jsonOf(value any) []byte {
	text, _ := json.Marshal(value) // the API's types can always be encoded
	return text
}

func sameJSON[T any](a, b T) bool { return bytes.Equal(jsonOf(a), jsonOf(b)) }

// addSettings treats settings that all have their defaults as if the cluster had none.
func (p *plan) addSettings(wanted []defined[apiv1.SettingsChange], current *apiv1.SettingsChange) {
	var list []apiv1.SettingsChange
	if current != nil && (len(wanted) > 0 || *current != apiv1.SettingsChange{}) {
		list = append(list, *current)
	}
	for _, settings := range compare(p, wanted, list, settingsName, sameJSON) {
		p.change.Define.Settings = &settings
	}
}

func guardEmptyRules[T any](p *plan, at place, listed, current T) error {
	return poolfile.GuardEmptyRules(p.Session, at.file, at.lines, at.path, listed, current)
}

func (p *plan) addQuotas(wanted []defined[apiv1.QuotaConfiguration], current []apiv1.QuotaConfiguration) (err error) {
	stored := byName(current, quotaName)
	for _, x := range wanted {
		err = cmp.Or(err, guardEmptyRules(p, x.place, x.value, stored[quotaName(x.value)]))
	}
	p.change.Define.Quotas = compare(p, wanted, current, quotaName, sameJSON)
	return err
}

func (p *plan) addPools(wanted []defined[apiv1.PoolConfiguration], current []apiv1.PoolConfiguration) error {
	stored := byName(current, poolName)
	differs := map[string]bool{}
	for i := range wanted {
		pool := &wanted[i].value
		old := stored[poolName(*pool)]
		poolfile.LeaveSizeToContracts(p.Session, wanted[i].file, &pool.Definition, old.Definition)
		if !sameJSON(shortest(*pool), shortest(old)) {
			differs[pool.Definition.Name] = true
			if err := guardEmptyRules(p, wanted[i].place, pool.Definition, old.Definition); err != nil {
				return err
			}
		}
	}

	// A pool that matches its file can still change, if it gets what other pools leave of a contract (rule P12).
	p.change.Define.Pools = compare(p, wanted, current, poolName, func(x, _ apiv1.PoolConfiguration) bool {
		takesTheRest := x.Definition.Size == 0 && !x.Definition.Shared
		return !differs[x.Definition.Name] && (!takesTheRest || len(differs) == 0)
	})
	return nil
}

// addGroups sends only the members that an existing group gains or loses.
func (p *plan) addGroups(wanted []defined[namedGroup], current []namedGroup) error {
	stored := byName(current, groupName)
	slices.SortFunc(wanted, func(a, b defined[namedGroup]) int { return cmp.Compare(a.value.name, b.value.name) })
	spelled := byName(current, groupKey)
	for i := range wanted {
		group := &wanted[i].value
		if err := p.guardEmpty(wanted[i], spelled[groupKey(*group)]); err != nil {
			return err
		}

		if old, exists := stored[groupName(*group)]; exists && !old.Synced && !group.Synced {
			group.Remove = &apiv1.GroupMembers{
				Users:    without(old.Users, group.Users),
				Machines: without(old.Machines, group.Machines),
				Networks: without(old.Networks, group.Networks),
			}
			group.Users = without(group.Users, old.Users)
			group.Machines = without(group.Machines, old.Machines)
			group.Networks = without(group.Networks, old.Networks)
		}
	}

	p.change.Define.Groups = map[string]apiv1.GroupConfiguration{}
	for _, x := range compare(p, wanted, current, groupName, func(x, old namedGroup) bool {
		return x.Synced && old.Synced ||
			x.Remove != nil && memberCount(x.GroupConfiguration)+len(noun.MembersOf(x.Remove)) == 0
	}) {
		p.change.Define.Groups[x.name] = x.GroupConfiguration
	}
	return nil
}

func (p *plan) guardEmpty(x defined[namedGroup], old namedGroup) error {
	members := func(g namedGroup) apiv1.GroupMembers {
		return apiv1.GroupMembers{Users: g.Users, Machines: g.Machines, Networks: g.Networks}
	}
	switch {
	case x.value.Synced:
		return nil
	case old.Synced && memberCount(x.value.GroupConfiguration) == 0:
		return p.GuardEmpty(command.Failf(command.ExitRefused, "Nothing was changed. Write `synced: true`.",
			"%s: a directory sync maintains group %s, and the file lists no members", x.of(""), old.name))
	}

	// As in a pool's file, deleting a list's line is deliberate. But a group without any member is suspect.
	for field, list := range map[string]*[]string{
		"users": &old.Users, "machines": &old.Machines, "networks": &old.Networks,
	} {
		if x.lines[x.path+"."+field] == 0 && memberCount(x.value.GroupConfiguration) > 0 {
			*list = nil
		}
	}
	return poolfile.GuardEmptyLists(p.Session, x.of(""), x.value.name, members(x.value), members(old))
}

func without(list, others []string) []string {
	inOthers := make(map[string]bool, len(others))
	for _, x := range others {
		inOthers[x] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(x string) bool { return inOthers[x] })
}

// definitionOf is the same for tokens that differ only in their ids and secrets.
func definitionOf(token apiv1.TokenConfiguration) string {
	token.ID = 0
	token.Pools = slices.Sorted(slices.Values(token.Pools))
	return string(jsonOf(token))
}

// addTokens pairs definitions with tokens, whose names need not be unique (rule G3). A definition stands for all tokens
// that are equal to it, as during a rotation, or else for the newest other token of its name.
func (p *plan) addTokens(wanted []defined[apiv1.TokenConfiguration], current []apiv1.TokenConfiguration) error {
	inFiles, inCluster, namesakes := map[string]bool{}, map[string]bool{}, map[string]int{}
	for _, x := range wanted {
		namesakes[x.value.Name]++
		inFiles[definitionOf(x.value)] = true
	}
	unpaired := map[string][]uint64{}
	for _, x := range current {
		inCluster[definitionOf(x)], p.tokens[x.ID] = true, x
		if !inFiles[definitionOf(x)] {
			unpaired[x.Name] = append(unpaired[x.Name], x.ID)
		}
	}

	recreate := command.SplitItems(p.StringSlice("recreate-token"))
	for _, name := range recreate {
		if namesakes[name] == 0 {
			return p.Usagef("--recreate-token: the files have no token %.80q", name)
		}
	}
	for _, x := range wanted {
		token := x.value
		if inCluster[definitionOf(token)] {
			continue
		}
		if ids := unpaired[token.Name]; len(ids) > 0 {
			token.ID, unpaired[token.Name] = ids[len(ids)-1], ids[:len(ids)-1]
		}
		token.Recreate = slices.Contains(recreate, token.Name)
		p.change.Define.Tokens = append(p.change.Define.Tokens, token)
		p.noteDefinition(fsm.ObjectToken, token, x.place)
		if token.ID == 0 && namesakes[token.Name] > 1 {
			p.PrintWarnings([]string{x.of("") + ": The files define several tokens with the name " + token.Name + "."})
		}
	}

	for _, x := range current {
		if slices.Contains(unpaired[x.Name], x.ID) {
			p.addUnlisted(apiv1.ObjectName{Kind: fsm.ObjectToken, Name: x.Name, ID: x.ID}, x)
		}
	}
	return nil
}

// addWebhooks takes the URLs from the environment. Only the cluster can tell whether one has changed.
func (p *plan) addWebhooks(wanted []defined[apiv1.WebhookConfiguration], current []apiv1.WebhookConfiguration) error {
	stored := byName(current, webhookName)
	for i := range wanted {
		webhook := &wanted[i].value
		variable := urlVariable(webhook.Name)
		webhook.URL = strings.TrimSpace(p.Getenv(variable))
		if _, exists := stored[webhookName(*webhook)]; exists || webhook.URL != "" {
			continue
		}
		if !isPreview(p.Session) {
			return command.Usagef("Set "+variable+" to its URL. Nothing was changed.",
				"%s: webhook %s is new, and has no URL", wanted[i].of(""), webhook.Name)
		}
		// The job that checks a pull request must not need secrets.
		p.Note("to create webhook %s, `licet apply` will need its URL in %s", webhook.Name, variable)
		webhook.URL = "https://unknown.invalid/"
	}
	p.change.Define.Webhooks = compare(p, wanted, current, webhookName, sameJSON)
	return nil
}

// explain adds the file and the line to the cluster's error about an object, and corrects its advice.
func (p *plan) explain(err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	e.Raw = nil // the node's original JSON lacks what is added here
	list := e.Facts["object"].String()
	number, _ := e.Facts["position"].Int()
	position := int(number)
	_, exceedsLimit := e.Facts["limit"]

	switch {
	case e.Code == apiv1.CodeOutcomeUnknown:
		e.RequestID, e.Next = "", "Run the same command again. The cluster has applied either all changes or none."
	case e.Code == apiv1.CodeBodyTooLarge, e.Code == apiv1.CodeInvalid && exceedsLimit:
		e.Next = "Nothing was changed. Apply some of the files first, without --prune, and then all."
	case e.Code == apiv1.CodeForbidden && p.seesOneSite:
		e.Next = "A site operator can change only the pools and instances of their site. Pass only their files with -f."
	case list == fsm.ObjectUnlisted && 0 < position && position <= len(p.change.Unlisted):
		e.Detail = "The files lack " + title(p.change.Unlisted[position-1]) + ". " + e.Detail + " Nothing was changed."
		if e.Code == apiv1.CodePoolInUse {
			e.Next = "Add the pool to the files, or give it `inactive: true` until its seats are checked in. " +
				"`licet pool delete --force` ends its leases."
		}
	case 0 < position && position <= len(p.places[list]):
		p.explainDefinition(e, list, position-1)
	}
	return err
}

func (p *plan) explainDefinition(e *client.Error, list string, index int) {
	source, field := p.places[list][index].of(fieldOf(e)), fieldOf(e)
	if list == fsm.ObjectWebhook && field == "url" {
		source = urlVariable(p.change.Define.Webhooks[index].Name)
	}
	e.Detail = source + ": " + e.Detail + " Nothing was changed."
	if e.Code == apiv1.CodeInvalid || e.Code == apiv1.CodeBadRequest {
		e.Next = "Correct it, and run the command again."
	}
}

// fieldOf returns the field of a definition that an error is about, or "".
func fieldOf(e *client.Error) string {
	for _, field := range noun.PoolDefinitionFields {
		if slices.Contains(field.About, e.Code) && e.Facts["object"].String() == fsm.ObjectPool {
			return field.Name
		}
	}
	if e.Code == apiv1.CodeContractNotFound || e.Code == apiv1.CodeContractAmbiguous {
		return "contract"
	}
	if field, known := e.Facts["field"]; known {
		return field.String()
	}
	return ""
}
