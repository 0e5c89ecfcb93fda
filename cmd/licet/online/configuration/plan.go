package configuration

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// plan is the request that takes a cluster to the files. It has every object of the files.
type plan struct {
	*command.Session
	change apiv1.ConfigurationChange
	// revision is that of the configuration which the plan is based on.
	revision uint64
	// places has the place of each object in change.Define, by kind and in the same order.
	places map[string][]place
	// definitions has those objects in the same way, and under fsm.ObjectUnlisted the cluster's unlisted ones.
	definitions map[string][]any
	// lacking has the titles of the objects whose names are in no file, by kind.
	lacking map[string][]string
	// seesOneSite is set for a site operator.
	seesOneSite bool
}

func newPlan(s *command.Session, f *files, current *client.Answer[apiv1.Configuration]) (*plan, error) {
	cluster := &current.Value
	p := &plan{
		Session: s, revision: current.Revision, seesOneSite: isOfOneSite(cluster),
		places: map[string][]place{}, definitions: map[string][]any{}, lacking: map[string][]string{},
	}
	p.change.Prune, p.change.DeleteHistory = s.Bool("prune"), s.Bool("delete-history")

	p.change.Define.ReusedNames = f.reusedNames
	p.change.Define.Prices = define(p, f.prices, cluster.Prices, priceName)
	p.change.Define.Instances = define(p, f.instances, cluster.Instances, instanceName)
	p.addSettings(f.settings, cluster.Settings)
	err := cmp.Or(
		p.addSequence(),
		p.addQuotas(f.quotas, cluster.Quotas),
		p.addPools(slices.Clone(f.pools), cluster.Pools),
		p.addGroups(f.groups, groupsOf(cluster)),
		p.addTokens(f.tokens, cluster.Tokens),
		p.addWebhooks(f.webhooks, cluster.Webhooks))
	if err != nil || !p.change.Prune {
		return p, err
	}
	return p, p.guardPruning(f.gaps)
}

func (p *plan) addSequence() error {
	applied := inputs(p.Session)
	if p.Command.Name == "diff" {
		applied = nil // the check of a merge request is often older than the last apply, and undoes nothing
	}
	p.change.ResetSource = p.String("reset-sequence")
	return poolfile.ReadChangeFlags(p.Session, &p.change, applied)
}

// guardPruning refuses to delete an object that may only be missing because the input is incomplete, as after a failed
// template or checkout (rule G2).
func (p *plan) guardPruning(gaps map[string]string) error {
	onlySettings := len(p.places) == len(p.places[fsm.ObjectSettings])
	if onlySettings && len(p.lacking) > 0 {
		return command.Usagef("Check the directory, or delete the objects with their own commands.",
			"the files define no object besides settings, so --prune would delete everything else. Nothing was changed")
	}

	for _, kind := range slices.Sorted(maps.Keys(p.lacking)) {
		lacking, gap := p.lacking[kind], cmp.Or(gaps[kind], gaps[anyKind])
		// Removing the only group or webhook is an everyday change, unlike losing all of several, or the last pool.
		isUnusual := len(lacking) > 1 || kind == fsm.ObjectPool || kind == fsm.ObjectSettings
		if gap == "" && p.places[kind] == nil && isUnusual {
			gap = "no file has any " + strings.TrimSuffix(kind, "s") + "s"
		}
		if gap != "" {
			return p.GuardEmpty(command.Failf(command.ExitRefused,
				"Nothing was changed. Check that all files are there, including those of git submodules.",
				"%s, so --prune would delete %s", gap, humanize.AbbreviateList(lacking)))
		}
	}
	return nil
}

// define returns the objects of the files, and adds those that only the cluster has to the plan.
func define[T any](p *plan, wanted []defined[T], current []T, nameOf func(T) apiv1.ObjectName) (list []T) {
	inFiles := map[apiv1.ObjectName]bool{}
	for _, x := range wanted {
		name := nameOf(x.value)
		inFiles[name], list = true, append(list, x.value)
		p.places[name.Kind] = append(p.places[name.Kind], x.place)
		p.definitions[name.Kind] = append(p.definitions[name.Kind], x.value)
	}

	for _, x := range current {
		if name := nameOf(x); !inFiles[name] {
			p.addUnlisted(name, x)
			p.lacking[name.Kind] = append(p.lacking[name.Kind], title(name))
		}
	}
	return list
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

// addSettings treats settings that all have their defaults as if the cluster had none.
func (p *plan) addSettings(wanted []defined[apiv1.SettingsChange], current *apiv1.SettingsChange) {
	var list []apiv1.SettingsChange
	if current != nil && (len(wanted) > 0 || *current != apiv1.SettingsChange{}) {
		list = append(list, *current)
	}
	for _, settings := range define(p, wanted, list, settingsName) {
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
	p.change.Define.Quotas = define(p, wanted, current, quotaName)
	return err
}

func (p *plan) addPools(wanted []defined[apiv1.PoolConfiguration], current []apiv1.PoolConfiguration) (err error) {
	stored := byName(current, poolName)
	for i := range wanted {
		pool := &wanted[i].value
		old := stored[poolName(*pool)]
		poolfile.LeaveSizeToContracts(p.Session, wanted[i].file, &pool.Definition, old.Definition)
		err = cmp.Or(err, guardEmptyRules(p, wanted[i].place, pool.Definition, shortest(old).Definition))
	}
	p.change.Define.Pools = define(p, wanted, current, poolName)
	return err
}

func (p *plan) addGroups(wanted []defined[namedGroup], current []namedGroup) (err error) {
	// The cluster numbers the groups in the order of their names.
	slices.SortFunc(wanted, func(a, b defined[namedGroup]) int { return cmp.Compare(a.value.name, b.value.name) })
	stored := byName(current, groupKey)
	for _, x := range wanted {
		err = cmp.Or(err, p.guardEmpty(x, stored[groupKey(x.value)]))
	}

	p.change.Define.Groups = map[string]apiv1.GroupConfiguration{}
	for _, x := range define(p, wanted, current, groupName) {
		p.change.Define.Groups[x.name] = x.GroupConfiguration
	}
	return err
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

// addTokens lists the cluster's tokens as unlisted. Their names need not be unique, so only the cluster can tell which
// of them a definition stands for (rule G3).
func (p *plan) addTokens(wanted []defined[apiv1.TokenConfiguration], current []apiv1.TokenConfiguration) error {
	tokens := define(p, wanted, nil, tokenName)
	p.change.Define.Tokens = tokens
	inFiles := map[string][]*apiv1.TokenConfiguration{}
	for i, x := range tokens {
		inFiles[x.Name] = append(inFiles[x.Name], &tokens[i])
	}

	for _, name := range command.SplitItems(p.StringSlice("recreate-token")) {
		if inFiles[name] == nil {
			return p.Usagef("--recreate-token: the files have no token %.80q", name)
		}
		for _, x := range inFiles[name] {
			x.Recreate = true
		}
	}

	for _, x := range current {
		if inFiles[x.Name] == nil {
			p.lacking[fsm.ObjectToken] = append(p.lacking[fsm.ObjectToken], title(tokenName(x)))
		}
		p.addUnlisted(tokenName(x), x)
	}
	return nil
}

// addWebhooks takes the URLs from the environment. Only the cluster can tell whether one has changed.
func (p *plan) addWebhooks(wanted []defined[apiv1.WebhookConfiguration], current []apiv1.WebhookConfiguration) error {
	stored := byName(current, webhookName)
	readers := map[string]string{}
	for i := range wanted {
		webhook := &wanted[i].value
		variable := urlVariable(webhook.Name)
		webhook.URL = strings.TrimSpace(p.Getenv(variable))
		if other := readers[variable]; other != "" && webhook.URL != "" {
			return command.Usagef("Rename one of them. Nothing was changed.",
				"%s: webhooks %s and %s would both get the URL in %s", wanted[i].of(""), other, webhook.Name, variable)
		}
		readers[variable] = webhook.Name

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
	p.change.Define.Webhooks = define(p, wanted, current, webhookName)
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
		e.Next = "Nothing was changed. Apply the files in parts, without --prune. " +
			"A very large group needs `synced: true`, and `licet group create --replace --users-from`."
	case e.Code == apiv1.CodeChangedMeanwhile:
		e.Detail = "Somebody else keeps changing the configuration. Nothing was changed."
		e.Next = "Run the command again."
	case e.Code == apiv1.CodeForbidden && p.seesOneSite && p.change.ResetSource == "":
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
