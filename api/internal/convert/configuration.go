package convert

import (
	"math"
	"reflect"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
)

// Configuration returns the part of the configuration that a caller may read (rule G1). It decides what counts as
// configuration: a diff reports, and pruning deletes, only what it has.
func Configuration(v *fsm.View, caller roles.Principal, nowMs int64) apiv1.Configuration {
	var out apiv1.Configuration
	nameOf := v.ContractNames(caller)
	includes := func(site, contract string) bool {
		return !v.IsHosted(v.CustomerOf(contract)) && v.Covers(caller, site, contract)
	}

	for _, p := range v.PoolDefinitions() {
		if p.Monitoring == nil && !p.Deleting && includes(p.Site, p.Contract) {
			d := Pool(p.Proto(), nil).Definition
			d.Contract, d.MoreContracts = nameOf(d.Contract), List(d.MoreContracts, nameOf)
			out.Pools = append(out.Pools, apiv1.PoolConfiguration{Definition: d, Inactive: !p.Active})
		}
	}
	for _, i := range v.ListedInstances() {
		if includes(i.Site, i.Contract) {
			out.Instances = append(out.Instances, instanceConfiguration(v, i, nameOf(i.Contract)))
		}
	}
	if caller.DenialReason(roles.MayRead) != "" {
		return out
	}

	for _, x := range v.SiteQuotas() {
		if includes(x.Site, x.Contract) {
			out.Quotas = append(out.Quotas, apiv1.QuotaConfiguration{
				Contract: nameOf(x.Contract), Site: x.Site, Areas: x.Areas.Map(), Products: x.Products.Map(),
			})
		}
	}
	out.ReusedNames = v.ReusedNames()
	addClusterWide(&out, v)
	addTokens(&out, v, nameOf, nowMs)
	return out
}

func instanceConfiguration(v *fsm.View, i *accounts.Instance, contract string) apiv1.InstanceConfiguration {
	out := apiv1.InstanceConfiguration{
		Name: i.Name, Contract: contract, Site: i.Site, Note: i.Note, DormantDays: i.DormantDays,
		Allocation: i.Allocation.Map(), Follow: v.FollowedAreas(i),
	}
	for _, area := range out.Follow {
		delete(out.Allocation, area)
	}
	return out
}

// addClusterWide adds the settings that differ from their defaults, and the prices, groups and webhooks.
func addClusterWide(out *apiv1.Configuration, v *fsm.View) {
	out.Settings = new(apiv1.SettingsChange)
	current, defaults := Settings(v.Settings()), Settings(base.DefaultSettings)
	for _, field := range noun.SettingsChangeFields {
		if value := field.Get(&current); !reflect.DeepEqual(value, field.Get(&defaults)) {
			field.Set(out.Settings, value)
		}
	}

	for _, x := range v.Prices() {
		price := Price(v, x.Name, x.N)
		out.Prices = append(out.Prices, apiv1.PriceConfiguration{
			Product: price.Product, Vendor: price.Vendor, Cents: x.N,
		})
	}
	out.Groups = map[string]apiv1.GroupConfiguration{}
	for _, g := range v.CustomerGroups("", "", math.MaxInt) {
		group := apiv1.GroupConfiguration{Synced: g.Synced}
		if !g.Synced {
			group.Users, group.Machines, group.Networks =
				g.Members.GetUsers(), g.Members.GetMachines(), g.Members.GetNetworks()
		}
		out.Groups[g.Name] = group
	}
	for _, w := range v.Webhooks() {
		out.Webhooks = append(out.Webhooks, apiv1.WebhookConfiguration{Name: w.Name, Kinds: w.Proto().Kinds})
	}
}

// addTokens adds the cluster's own tokens, unless they have expired or their instance is gone.
func addTokens(out *apiv1.Configuration, v *fsm.View, nameOf func(string) string, nowMs int64) {
	for _, t := range v.TokensOpenTo("") {
		token := TokenConfiguration(v, t)
		instance, noInstance := v.FindInstance(t.Scope.Instance)
		if noInstance == nil {
			token.Instance, token.Contract = instance.Name, nameOf(instance.Contract)
		}
		hasOwnInstance := noInstance == nil && !v.IsHosted(v.CustomerOf(instance.Contract))
		if !t.Expired(nowMs) && (t.Scope.Instance == 0 || hasOwnInstance) {
			out.Tokens = append(out.Tokens, token)
		}
	}
}

// TokenConfiguration returns a token's definition, without its instance.
func TokenConfiguration(v *fsm.View, t *tokens.Token) apiv1.TokenConfiguration {
	out := apiv1.TokenConfiguration{
		ID: t.ID, Name: t.Name, Role: string(t.Role), Only: t.Scope.Only, Person: t.Person, Site: t.Scope.Site,
		Vendor: VendorNameOfRole(v, t.Role, t.Scope), ReadOnly: t.Scope.ReadOnly, User: t.Scope.User,
		Groups: t.Scope.Groups, Names: t.Scope.Names, MaxHeadStart: t.MaxHeadStart, Expires: OptionalTime(t.ExpiryMs),
		SellsTo: t.Scope.SellsTo, ReportsFaults: t.Scope.ReportsFaults,
	}
	if t.Role == roles.Client && t.MaxLeases != tokens.DefaultMaxLeases {
		out.MaxLeases = new(t.MaxLeases)
	}
	if t.Role == roles.Client && t.MaxTickets != tokens.DefaultMaxTickets {
		out.MaxTickets = new(t.MaxTickets)
	}

	// A token goes on listing a pool that was deleted, but a copy of the token can't.
	pools := slices.DeleteFunc(slices.Clone(t.Scope.Pools), func(name string) bool {
		return !roles.IsWildcard(name) && v.PoolDefinition(name) == nil
	})
	if len(pools) == 0 {
		pools = t.Scope.Pools
	}
	out.Pools = v.TokenPoolsForDisplay(pools)
	return out
}
