package warnings

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
)

// FollowingEnded warns that a pool no longer grows with its contracts, unless the given definition asked for that
// (rule P11).
func FollowingEnded(given *fsmpb.Pool, outcome *fsmpb.Outcome) []string {
	askedToStop := given != nil && given.Follow != nil && !given.GetFollow()
	p := poolDefinitionAfter(outcome)
	followedBefore := poolDefinitionBefore(outcome).GetFollow()
	if askedToStop || p.GetFollow() || !followedBefore {
		return nil
	}
	return []string{fmt.Sprintf("With this change of its size, contracts or products, pool %[1]s no longer follows "+
		"its contracts, so purchases won't enlarge it. To undo that, run `licet pool update %[1]s --follow`.", p.Name)}
}

// poolDefinitionAfter returns the definition of the pool that a command has changed, or nil.
func poolDefinitionAfter(outcome *fsmpb.Outcome) *fsmpb.Pool {
	record := outcome.GetPool().GetPool()
	return record.GetPool()
}

// poolDefinitionBefore returns what an outcome records of the pool's previous definition, or nil.
func poolDefinitionBefore(outcome *fsmpb.Outcome) *fsmpb.Pool {
	record := outcome.GetBefore().GetPool()
	return record.GetPool()
}

// DomainAsUser names the first user in a pool's rules who looks like a domain, and so would match nobody.
func DomainAsUser(p *fsmpb.Pool) []string {
	users := restrictedUsers(p.GetRestriction())
	for _, product := range p.GetProducts() {
		users = append(users, restrictedUsers(product.Restriction)...)
		users = append(users, restrictedUsers(product.BorrowRestriction)...)
		for _, r := range product.Reservations {
			users = append(users, r.Users...)
		}
	}
	for _, user := range users {
		if domain, _ := names.Domain(user); domain != "" {
			return []string{fmt.Sprintf("A rule lists %s as a user, so it applies only to a login of exactly that "+
				"name. If you mean everybody with an address at %s, list it as a domain. Use `--allow-domain`, "+
				"`--deny-domain` or `licet pool edit %s`.", user, domain, p.Name)}
		}
	}
	return nil
}

func restrictedUsers(r *fsmpb.Restriction) []string {
	return slices.Concat(r.GetIncludeUsers(), r.GetIncludeEmails(), r.GetExcludeUsers(), r.GetExcludeEmails())
}

// CapsBelowSize says that the caps keep a pool from reaching its size, as when only the size is raised after a
// purchase.
func CapsBelowSize(outcome *fsmpb.Outcome) []string {
	p := poolDefinitionAfter(outcome)
	before := poolDefinitionBefore(outcome)
	var caps uint64
	for _, product := range p.GetProducts() {
		caps += cmp.Or(product.Cap, p.Size) // a product without a cap can fill the pool
	}
	// The outcome records the pool's previous size only if the command has changed the size.
	hasGrown := before.GetSize() != 0 && p.GetSize() > before.Size
	if !hasGrown || caps >= p.Size {
		return nil
	}
	return []string{fmt.Sprintf("The caps of pool %[1]s add up to %[2]d, so it can't reach its size of %[3]d. "+
		"Raise a cap with `licet pool update %[1]s --product PRODUCT=CAP`.", p.Name, caps, p.Size)}
}

// StandbyShortfall warns if the standby seats and the reservations of some products exceed their common limit.
func StandbyShortfall(limitName string, limit uint64, products ...*fsmpb.PoolProduct) (list Sentences) {
	var standby, reserved uint64
	for _, product := range products {
		for _, site := range product.Standby {
			standby += site.N
		}
		for _, r := range product.Reservations {
			reserved += r.Seats
		}
	}
	list.addIf(standby > 0 && standby+reserved > limit,
		"A site will lack standby seats: the pool asks for %d in total, but %s is %d, with %d reserved. "+
			"Ask for fewer standby seats, or make room for them.", standby, limitName, limit, reserved)
	return list
}
