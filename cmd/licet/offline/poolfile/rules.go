package poolfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

func ruleFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{
			Name: "reserve-user", Usage: "reserve N seats for a user, as `USER=N`; 0 removes the reservation",
		},
		&cli.StringSliceFlag{
			Name:  "reserve-group",
			Usage: "reserve N seats for a group, as `GROUP=N`; create the group with licet group create",
		},
		&cli.StringSliceFlag{
			Name:  "allow-user",
			Usage: "add `USER` to the allow list; if the list has any entries, everybody else is denied",
		},
		&cli.StringSliceFlag{Name: "allow-group", Usage: "add `GROUP` to the allow list"},
		&cli.StringSliceFlag{Name: "allow-domain", Usage: "add the e-mail `DOMAIN` to the allow list"},
		&cli.StringSliceFlag{Name: "deny-user", Usage: "exclude `USER`"},
		&cli.StringSliceFlag{Name: "deny-group", Usage: "exclude `GROUP`"},
		&cli.StringSliceFlag{Name: "deny-domain", Usage: "exclude the e-mail `DOMAIN`"},
		&cli.StringSliceFlag{Name: "clear-user", Usage: "remove `USER` from the allow and deny lists"},
		&cli.StringSliceFlag{Name: "clear-group", Usage: "remove `GROUP` from the allow and deny lists"},
		&cli.StringSliceFlag{Name: "clear-domain", Usage: "remove `DOMAIN` from the allow and deny lists"},
		&cli.StringFlag{Name: "borrow-days", Usage: "let users borrow a seat for up to `N` days; 0 turns that off"},
		&cli.StringSliceFlag{
			Name:  "standby",
			Usage: "keep N seats that a site can grant while it is isolated, as `SITE=N`; 0 turns that off",
		},
		&cli.StringFlag{Name: "for-product", Usage: "apply the rules above to `PRODUCT` only"},
	}
}

// party is the user, the group or the e-mail domain that a rule is about.
type party struct{ name, kind string }

// The kinds of party, as the flags name them.
const (
	user   = "user"
	group  = "group"
	domain = "domain"
)

func (p party) is(entry string) bool { return strings.EqualFold(entry, p.name) }

// flagRules applies the flags that reserve, allow, deny and clear, and those for borrowing and standby seats.
func flagRules(s *command.Session, d *apiv1.PoolDefinition) error {
	if s.IsSet("for-product") {
		if err := checkProduct(s, "--for-product", d, s.String("for-product")); err != nil {
			return err
		}
	}
	// Allowing comes before denying, so that one command can replace the last entry of an allow list.
	for _, action := range []string{"allow", "deny", "clear", "reserve"} {
		for _, kind := range []string{user, group, domain} {
			flag := action + "-" + kind
			for _, text := range command.Items(s.StringSlice(flag)) {
				if err := applyRule(d, s.String("for-product"), action, kind, text); err != nil {
					return s.Usagef("--%s: %v", flag, err)
				}
			}
		}
	}
	return cmp.Or(flagBorrowDays(s, d), flagStandby(s, d))
}

func flagStandby(s *command.Session, d *apiv1.PoolDefinition) error {
	for name, x := range d.Products {
		if !s.IsSet("standby") || s.IsSet("for-product") && name != s.String("for-product") {
			continue
		}
		x.Standby = maps.Clone(x.Standby)
		if err := noun.ParseStandby(strings.Join(s.StringSlice("standby"), ","), &x); err != nil {
			return s.Usagef("--standby: %v", err)
		}
		d.Products[name] = x
	}
	return nil
}

func flagBorrowDays(s *command.Session, d *apiv1.PoolDefinition) error {
	if !s.IsSet("borrow-days") {
		return nil
	}
	days, err := humanize.ParseUint(s.String("borrow-days"), 0, noun.PoolProductFields.Named("max_checkout_days").Max)
	if err != nil {
		return s.Usagef("--borrow-days: %v", err)
	}
	for name, x := range d.Products {
		if !s.IsSet("for-product") || name == s.String("for-product") {
			x.MaxCheckoutDays = uint32(days) //nolint:gosec // G115: the field's maximum fits.
			d.Products[name] = x
		}
	}
	return nil
}

func applyRule(d *apiv1.PoolDefinition, product, action, kind, text string) error {
	name, seats, hasSeats := strings.Cut(text, "=")
	who := party{names.Person(strings.TrimSpace(name)), kind}
	meant, isDomain := names.Domain(who.name)
	if kind == domain && isDomain {
		who.name = meant
	}
	switch {
	case who.name == "":
		return errors.New("the name is missing")
	case kind == user && isDomain && (action == "allow" || action == "deny"):
		return fmt.Errorf("%.80s is a domain, not a user; use --%s-domain %.80q", who.name, action, meant)
	case action == "reserve" && !hasSeats:
		return fmt.Errorf("the number of seats is missing; write it as in %.80s=2", name)
	case action == "reserve":
		return reserve(d, product, who, seats)
	case hasSeats:
		return fmt.Errorf("%.80q is not a name", text)
	case product == "":
		return restrict(&d.Restriction, action, who)
	}
	x := d.Products[product]
	err := restrict(&x.Restriction, action, who)
	d.Products[product] = x
	return err
}

// lists returns the lists of a restriction that can name the party.
func (p party) lists(r *apiv1.Restriction) (allowed, denied []*[]string) {
	switch p.kind {
	case group:
		return []*[]string{&r.IncludeGroups}, []*[]string{&r.ExcludeGroups}
	case domain:
		return []*[]string{&r.IncludeDomains}, []*[]string{&r.ExcludeDomains}
	}
	return []*[]string{&r.IncludeUsers, &r.IncludeEmails}, []*[]string{&r.ExcludeUsers, &r.ExcludeEmails}
}

// restrict takes a party off both lists, and then puts it on the one that the action names.
func restrict(lists **apiv1.Restriction, action string, who party) error {
	r := *cmp.Or(*lists, new(apiv1.Restriction))
	hadAllowList := len(noun.Included(&r)) > 0
	allowed, denied := who.lists(&r)
	target := map[string][]*[]string{"allow": allowed, "deny": denied}[action]
	has := func(list *[]string) bool { return slices.ContainsFunc(*list, who.is) }
	if slices.ContainsFunc(target, has) {
		return nil
	}
	if target == nil && !slices.ContainsFunc(slices.Concat(allowed, denied), has) {
		return fmt.Errorf("%.80s is on neither the allow list nor the deny list; to change a product's lists, "+
			"add --for-product", who.name)
	}
	for _, list := range slices.Concat(allowed, denied) {
		*list = slices.DeleteFunc(slices.Clone(*list), who.is)
	}
	if action == "deny" && hadAllowList && len(noun.Included(&r)) == 0 {
		return fmt.Errorf("%.80s is the allow list's only entry, and removing it would let everybody else get seats; "+
			"allow somebody else too", who.name)
	}
	if target != nil {
		list := target[0]
		if strings.Contains(who.name, "@") {
			list = target[len(target)-1]
		}
		*list = append(*list, who.name)
	}
	*lists = &r
	return nil
}

// reserve sets the number of seats in the reservation that is for this party alone.
func reserve(d *apiv1.PoolDefinition, product string, who party, typed string) error {
	seats, err := humanize.ParseUint(typed, 0, signed.MaxQuantity)
	if err != nil {
		return err
	}
	if product == "" && len(d.Products) != 1 {
		return fmt.Errorf("the pool has the products %s; choose one with --for-product", productNames(d))
	}
	product = cmp.Or(product, slices.Collect(maps.Keys(d.Products))[0])
	x := d.Products[product]
	list := slices.Clone(x.Reservations)
	switch i := slices.IndexFunc(list, who.isAloneIn); {
	case i >= 0 && seats == 0:
		list = slices.Delete(list, i, i+1)
	case i >= 0:
		list[i].Seats = seats
	case seats == 0:
		return fmt.Errorf("no reservation is for %.80s alone; use `licet pool edit %s` to change other reservations",
			who.name, d.Name)
	case who.kind == group:
		list = append(list, apiv1.Reservation{Name: reservationName(who, list), Seats: seats, Groups: []string{who.name}})
	default:
		list = append(list, apiv1.Reservation{Name: reservationName(who, list), Seats: seats, Users: []string{who.name}})
	}
	x.Reservations = list
	d.Products[product] = x
	return nil
}

func (p party) isAloneIn(r apiv1.Reservation) bool {
	own := r.Users
	if p.kind == group {
		own = r.Groups
	}
	return len(slices.Concat(r.Users, r.Groups, r.Domains, r.Machines, r.Networks)) == 1 && slices.ContainsFunc(own, p.is)
}

// reservationName is a group's name if that is valid for a reservation, or else a numbered one. A
// user's name would stay behind when `licet person forget` erases it elsewhere.
func reservationName(who party, taken []apiv1.Reservation) string {
	name := strings.ReplaceAll(who.name, " ", "-")
	for n := 1; ; n++ {
		if who.kind != group || n > 1 || signed.CheckName("", name) != nil {
			name = "reservation-" + strconv.Itoa(n)
		}
		if !slices.ContainsFunc(taken, func(r apiv1.Reservation) bool { return r.Name == name }) {
			return name
		}
	}
}
