package warnings

import (
	"slices"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// maxGuests limits the users whom one change checks against all pools.
const maxGuests = 5

// guestWarnings says where guests can use more than their products, because each pool has its own (rule P13).
func guestWarnings(v *fsm.View, caller roles.Principal, before, after *fsmpb.Pool) (list Sentences) {
	pool := v.PoolDefinition(after.GetName())
	if pool == nil {
		return nil
	}
	company := v.CompanyOf(v.CustomerOf(pool.Contract))
	isOtherPool := func(p *pools.Pool) bool {
		return p != pool && v.CompanyOf(v.CustomerOf(p.Contract)) == company && v.CoversPool(caller, p.Name) &&
			!v.PoolHasEnded(p)
	}

	added := groups.Who{Users: limitedUsers(after)}.Without(groups.Who{Users: limitedUsers(before)}).Users
	for _, user := range added[:min(len(added), maxGuests)] {
		admits := func(p *pools.Pool) bool { return p.Active && isOtherPool(p) && isOpenTo(v, p, user) }
		others := poolsWhere(v.PoolDefinitions(), admits)
		list.addIf(len(others) > 0, "%s can still use pool %s. Exclude them there if they shouldn't.",
			user, humanize.AbbreviateList(others))
	}
	for _, x := range after.Guests {
		list.addIf(pool.Product(x.Product) == nil && !(pools.TakesTheSame(before, after) && len(added) == 0),
			"Pool %s has no product %s, so being its guest gives %s nothing.",
			pool.Name, x.Product, humanize.AbbreviateList(x.Users))
	}
	if before != nil {
		return append(list, newProductsAreOpen(v, before, pool)...)
	}

	var guests []string
	for _, p := range v.PoolsWithGuests() {
		if isOtherPool(p) {
			guests = append(guests, pools.GuestsOf(p.Pool)...)
		}
	}
	guests = slices.DeleteFunc(convert.SortedSet(guests), func(user string) bool { return !isOpenTo(v, pool, user) })
	list.addIf(len(guests) > 0, "Pool %s is also open to the guests of other pools: %s. "+
		"Exclude them if it shouldn't be.", pool.Name, humanize.AbbreviateList(guests))
	return list
}

// guestExclusions warns of new guests who are excluded, and of exclusions that end as a guest is added or removed.
func guestExclusions(before, after *fsmpb.Pool) (list Sentences) {
	earlier := map[string]accessRule{}
	for _, rule := range accessRulesOf(before) {
		earlier[rule.subject] = rule
	}
	changed := convert.SortedSet(slices.Concat(newGuests(before, after), newGuests(after, before)))

	for _, rule := range accessRulesOf(after) {
		old := earlier[rule.subject]
		var excluded, lifted []string
		for _, user := range changed {
			switch {
			case rule.excludesByName(user) && slices.Contains(rule.guests, user):
				excluded = append(excluded, user)
			case old.excludesByName(user) && !rule.excludesByName(user):
				lifted = append(lifted, user)
			}
		}
		list.addIf(len(excluded) > 0, "The exclusion of %s from %s also applies to a guest, so they are still denied. "+
			"To lift it, use `licet pool update %s --clear-user`.",
			humanize.AbbreviateList(excluded), rule.subject, after.GetName())
		list.addIf(len(lifted) > 0, "This also ends the exclusion of %s from %s.",
			humanize.AbbreviateList(lifted), rule.subject)
	}
	return list
}

// newGuests returns the users who are guests of a product in after, but not in before. Either may be nil.
func newGuests(before, after *fsmpb.Pool) (users []string) {
	for _, x := range after.GetGuests() {
		old := groups.Who{Users: guestsOfProduct(before, x.Product)}
		users = append(users, groups.Who{Users: x.Users}.Without(old).Users...)
	}
	return users
}

func guestsOfProduct(p *fsmpb.Pool, product string) []string {
	for _, x := range p.GetGuests() {
		if x.Product == product {
			return x.Users
		}
	}
	return nil
}

// isOpenTo reports whether a user may use any product of a pool, without being one of its guests.
func isOpenTo(v *fsm.View, p *pools.Pool, user string) bool {
	requester := v.RequesterOf(p, &fsmpb.Checkout{User: user, Logins: true})
	return p.Monitoring == nil && !v.IsBlockedInPool(p.Pool, user) && !requester.IsOneOf(pools.GuestsOf(p.Pool)) &&
		slices.ContainsFunc(p.Products, requester.MayUse)
}

// newProductsAreOpen names the users whom some products exclude, but a new one doesn't, like the guests of 0.7.0.
func newProductsAreOpen(v *fsm.View, before *fsmpb.Pool, pool *pools.Pool) (list Sentences) {
	for _, product := range pool.Products {
		if (&pools.Pool{Pool: before}).Product(product.Name) != nil {
			continue
		}
		allowed := slices.DeleteFunc(limitedUsers(before), func(user string) bool {
			requester := v.RequesterOf(pool, &fsmpb.Checkout{User: user, Logins: true})
			return !requester.MayUse(product) || requester.IsOneOf(pools.GuestsOf(pool.Pool)) ||
				v.IsBlockedInPool(pool.Pool, user)
		})
		list.addIf(len(allowed) > 0, "The new product %s is also open to %s, whose access to pool %s is limited. "+
			"To keep them to their products, add them as a guest. Use `licet pool update %[3]s --guest`.",
			product.Name, humanize.AbbreviateList(allowed), pool.Name)
	}
	return list
}

// limitedUsers returns a pool's guests, and the users whom any of its products excludes by name, sorted. p may be nil.
func limitedUsers(p *fsmpb.Pool) []string {
	users := pools.GuestsOf(p)
	for _, product := range p.GetProducts() {
		users = append(users, product.Restriction.GetExcludeUsers()...)
		users = append(users, product.Restriction.GetExcludeEmails()...)
	}
	return convert.SortedSet(users)
}
