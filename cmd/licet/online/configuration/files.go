// Package configuration has `licet export`, `licet diff` and `licet apply`, which keep a cluster's configuration in
// files (rule G1). They send whole objects, and only the cluster decides what differs. It is not a stable API.
package configuration

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/yamlfile"
)

// sections writes every file that is not a pool's. A file can have any of them.
var sections = command.YAMLFormat[apiv1.Configuration]{
	Fields: noun.Fields{
		{Name: "settings", Kind: noun.KindObject, Fields: noun.SettingsChangeFields},
		section("prices", noun.KindList, plain.MaxConfigured, noun.PriceConfigurationFields),
		section("groups", noun.KindMap, groups.MaxGroups, noun.GroupConfigurationFields),
		section("quotas", noun.KindList, plain.MaxConfigured, noun.QuotaConfigurationFields),
		section("instances", noun.KindList, plain.MaxConfigured, noun.InstanceConfigurationFields),
		section("tokens", noun.KindList, plain.MaxConfigured, noun.TokenConfigurationFields),
		section("webhooks", noun.KindList, plain.MaxConfigured, noun.WebhookConfigurationFields),
		{
			Name: "reused_names", Kind: noun.KindMap, Max: plain.MaxConfigured,
			Of: &noun.Field{Kind: noun.KindNumber, Min: 1, Max: math.MaxInt64},
		},
	},
}

// sectionFile reads such a file.
var sectionFile = command.YAMLFormat[sectionsAsRead]{
	Description: "a configuration", Fields: sections.Fields, Validate: checkSections,
}

// sectionsAsRead is a configuration whose prices can also be written as amounts, such as 4200.00.
type sectionsAsRead struct {
	apiv1.Configuration
	Prices []struct {
		apiv1.PriceConfiguration
		Cents *uint64 `json:"cents,omitempty"`
		Price string  `json:"price,omitempty"`
	} `json:"prices,omitempty"`
}

// checkSections also gives the configuration its prices in cents.
func checkSections(file *sectionsAsRead) error {
	errs := []error{checkOnlyForAPI(&file.Configuration)}
	for i, x := range file.Prices {
		price, err := x.PriceConfiguration, error(nil)
		switch {
		case (x.Cents == nil) == (x.Price == ""):
			err = errors.New("write either `price: 4200.00` or `cents: 420000`")
		case x.Cents != nil:
			price.Cents = *x.Cents
		default:
			price.Cents, err = reportnoun.ParseCents(x.Price)
		}
		errs = append(errs, plain.ErrorIf(err != nil, "prices[%d].price: %v", i, err))
		file.Configuration.Prices = append(file.Configuration.Prices, price)
	}
	return errors.Join(errs...)
}

func section(name string, kind noun.Kind, limit uint64, fields noun.Fields) noun.Field {
	return noun.Field{Name: name, Kind: kind, Max: limit, Of: &noun.Field{Kind: noun.KindObject, Fields: fields}}
}

// checkOnlyForAPI rejects the fields that a request has, but a file must not.
func checkOnlyForAPI(file *apiv1.Configuration) error {
	errs := []error{plain.ErrorIf(file.Pools != nil, "pools: each pool needs a file of its own")}
	for _, name := range slices.Sorted(maps.Keys(file.Groups)) {
		group := file.Groups[name]
		errs = append(errs,
			plain.CheckGroup("groups."+name, names.Person(name)),
			plain.ErrorIf(group.Remove != nil, "groups.%s.remove: list the members that the group is to have", name),
			plain.ErrorIf(group.Synced && memberCount(group) > 0,
				"groups.%s.synced: such a group gets its members from a directory, so list none", name))
	}
	for i, x := range file.Tokens {
		errs = append(errs,
			plain.ErrorIf(x.ID != 0, "tokens[%d].id: the cluster chooses it", i),
			plain.ErrorIf(x.Recreate, "tokens[%d].recreate: use --recreate-token instead", i))
	}
	for i, x := range file.Webhooks {
		errs = append(errs, plain.ErrorIf(x.URL != "",
			"webhooks[%d].url: it is a secret, so put it into the variable %s", i, urlVariable(x.Name)))
	}
	return errors.Join(errs...)
}

func memberCount(g apiv1.GroupConfiguration) int {
	return len(g.Users) + len(g.Machines) + len(g.Networks)
}

// urlVariable names the environment variable that has a webhook's URL.
func urlVariable(webhook string) string {
	return "LICET_WEBHOOK_" + strings.ToUpper(strings.NewReplacer("-", "_", ".", "_").Replace(webhook))
}

// place is where a file defines an object.
type place struct {
	file  string
	lines command.Lines
	// path is that of the object within the file, such as tokens[2]. It is empty for a pool.
	path string
}

// of returns the file and the line of one of the object's fields, as in "tokens.yaml:7". field may be empty.
func (p place) of(field string) string {
	line := p.lines.Of(humanize.JoinNonEmpty(".", p.path, field))
	return fmt.Sprintf("%s:%d", p.file, cmp.Or(line, p.lines["name"], 1))
}

// defined is an object from a file.
type defined[T any] struct {
	value T
	place
}

// namedGroup is an entry of the map of groups.
type namedGroup struct {
	name string
	apiv1.GroupConfiguration
}

// files is the content of all files.
type files struct {
	settings  []defined[apiv1.SettingsChange]
	prices    []defined[apiv1.PriceConfiguration]
	groups    []defined[namedGroup]
	quotas    []defined[apiv1.QuotaConfiguration]
	pools     []defined[apiv1.PoolConfiguration]
	instances []defined[apiv1.InstanceConfiguration]
	tokens    []defined[apiv1.TokenConfiguration]
	webhooks  []defined[apiv1.WebhookConfiguration]
	// reusedNames has the former names that the files give to newcomers (rule R10).
	reusedNames map[string]uint64
	// gaps describes where the input may be incomplete, by the kind of the objects that could be missing there.
	gaps map[string]string
}

// anyKind is the key of a gap from which objects of any kind could be missing.
const anyKind = ""

func newFiles() *files {
	return &files{reusedNames: map[string]uint64{}, gaps: map[string]string{}}
}

// readFiles reads files, and reports the mistakes of all at once. defaults are those of a pool.
func readFiles(s *command.Session, list poolfile.Listing, defaults apiv1.PoolDefinition) (*files, error) {
	all := newFiles()
	all.gaps[anyKind] = cmp.Or(list.Gaps...)
	var errs []error
	for _, name := range list.Files {
		text, err := s.ReadFile("FILE", name, command.MaxYAMLSize)
		if err == nil {
			poolfile.WarnOfMissingCommas(s, name, text)
			err = all.add(name, text, defaults)
		}
		errs = append(errs, err)
	}

	errs = append(errs,
		findRepeats(all.settings, settingsName), findRepeats(all.prices, priceName), findRepeats(all.groups, groupKey),
		findRepeats(all.quotas, quotaName), findRepeats(all.pools, poolName), findRepeats(all.instances, instanceName),
		findRepeats(all.webhooks, webhookName))
	if err := errors.Join(errs...); err != nil {
		return nil, command.Usagef("Nothing was changed. docs/configuration-in-git.md describes the files.",
			"%v", err)
	}
	return all, nil
}

func (f *files) add(name string, text []byte, defaults apiv1.PoolDefinition) error {
	if isPoolFile(text) {
		pool, lines, err := poolfile.Parse(name, text, defaults)
		if err == nil {
			f.pools = append(f.pools, defined[apiv1.PoolConfiguration]{pool, place{file: name, lines: lines}})
		}
		return err
	}

	read, lines, err := sectionFile.ReadWithLines(name, text)
	if err != nil {
		return err
	}
	if len(lines) == 0 {
		f.gaps[anyKind] = name + " defines nothing"
	}

	file := &read.Configuration
	at := func(path string) place { return place{name, lines, path} }
	if file.Settings != nil {
		f.settings = append(f.settings, defined[apiv1.SettingsChange]{*file.Settings, at("settings")})
	}
	for _, group := range groupsOf(file) {
		f.groups = append(f.groups, defined[namedGroup]{group, at("groups." + group.name)})
	}
	addAll(&f.prices, file.Prices, at("prices"))
	addAll(&f.quotas, file.Quotas, at("quotas"))
	addAll(&f.instances, file.Instances, at("instances"))
	addAll(&f.tokens, file.Tokens, at("tokens"))
	addAll(&f.webhooks, file.Webhooks, at("webhooks"))
	for reused, entry := range file.ReusedNames {
		f.reusedNames[reused] = max(f.reusedNames[reused], entry)
	}

	for kind, count := range map[string]int{
		fsm.ObjectPrice: len(file.Prices), fsm.ObjectGroup: len(file.Groups), fsm.ObjectQuota: len(file.Quotas),
		fsm.ObjectInstance: len(file.Instances), fsm.ObjectToken: len(file.Tokens),
		fsm.ObjectWebhook: len(file.Webhooks),
	} {
		if section := kind + "s"; count == 0 && lines[section] != 0 {
			f.gaps[kind] = at(section).of("") + ": " + section + " is empty"
		}
	}
	return nil
}

// isPoolFile reports whether a file has a field of a pool at its top level.
func isPoolFile(text []byte) bool {
	root, _ := yamlfile.Parse(text) // reading the file reports a fault
	return root != nil && slices.ContainsFunc(root.Pairs, func(pair yamlfile.Pair) bool {
		return noun.PoolDefinitionFields.Named(pair.Key.Text) != nil
	})
}

func addAll[T any](list *[]defined[T], values []T, in place) {
	for i, value := range values {
		*list = append(*list, defined[T]{value, place{in.file, in.lines, fmt.Sprintf("%s[%d]", in.path, i)}})
	}
}

// groupsOf returns the groups in the order of their names.
func groupsOf(c *apiv1.Configuration) (list []namedGroup) {
	for _, name := range slices.Sorted(maps.Keys(c.Groups)) {
		list = append(list, namedGroup{name, c.Groups[name]})
	}
	return list
}

func findRepeats[T any](list []defined[T], nameOf func(T) apiv1.ObjectName) error {
	var errs []error
	first := map[apiv1.ObjectName]place{}
	for _, x := range list {
		name := nameOf(x.value)
		if other, repeats := first[name]; repeats {
			errs = append(errs,
				fmt.Errorf("%s: the definition of %s repeats that in %s", x.of(""), title(name), other.of("")))
		} else {
			first[name] = x.place
		}
	}
	return errors.Join(errs...)
}

// These functions name an object as the API does.

func settingsName(apiv1.SettingsChange) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectSettings}
}

func priceName(x apiv1.PriceConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectPrice, Name: x.Product, Vendor: x.Vendor}
}

func groupName(x namedGroup) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectGroup, Name: x.name}
}

// groupKey is the same for all spellings of a group's name.
func groupKey(x namedGroup) apiv1.ObjectName { return groupName(namedGroup{name: names.Key(x.name)}) }

func quotaName(x apiv1.QuotaConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectQuota, Name: x.Site, Contract: x.Contract}
}

func poolName(x apiv1.PoolConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectPool, Name: x.Definition.Name}
}

func instanceName(x apiv1.InstanceConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectInstance, Name: x.Name, Contract: x.Contract}
}

func tokenName(x apiv1.TokenConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectToken, Name: x.Name, ID: x.ID}
}

func webhookName(x apiv1.WebhookConfiguration) apiv1.ObjectName {
	return apiv1.ObjectName{Kind: fsm.ObjectWebhook, Name: x.Name}
}

// title names an object for people, as in "instance lyon of contract acme".
func title(x apiv1.ObjectName) string {
	text := humanize.JoinNonEmpty(" ", x.Kind, x.Name)
	if x.ID != 0 {
		return fmt.Sprintf("%s (number %d)", text, x.ID)
	}
	return humanize.JoinNonEmpty(" of vendor ", humanize.JoinNonEmpty(" of contract ", text, x.Contract), x.Vendor)
}
