// Package poolfile reads the definition of a pool from a file and from flags, and prints its file.
// It is not a stable API.
package poolfile

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

//go:embed pool.gen.yaml
var exampleFile string

// Example is what `licet pool example` prints. It leaves out the file's first line, which marks it as generated.
var Example = exampleFile[strings.IndexByte(exampleFile, '\n')+1:]

// Format reads the file of a pool.
var Format = command.YAMLFormat[apiv1.PoolDefinition]{
	Description: "a pool", Fields: noun.PoolDefinitionFields,
	MayOmit: func(d *apiv1.PoolDefinition, field string) bool { return field == "size" && noun.FollowsContracts(*d) },
}

// NoteIgnoredState says that the command doesn't follow a file's `inactive`, if it has that field.
func NoteIgnoredState(s *command.Session, file string, pool apiv1.PoolConfiguration) {
	if pool.Inactive || pool.Active {
		s.Note("%s: this command ignores `inactive`; use `licet pool activate` or `licet pool deactivate`", file)
	}
}

// ReadWithLines reads a pool's file, and also returns the lines of the fields. The fields that the file leaves out get
// the values of defaults.
func ReadWithLines(
	s *command.Session, name string, defaults apiv1.PoolDefinition,
) (pool apiv1.PoolConfiguration, lines command.Lines, err error) {
	if name == "" {
		return pool, nil, s.Usagef("FILE is missing")
	}
	text, err := s.ReadFile("FILE", name, command.MaxYAMLSize)
	if err != nil {
		return pool, nil, err
	}
	pool, lines, err = Parse(name, text, defaults)
	if err != nil {
		return pool, nil, command.Usagef("`licet pool example` prints a pool file with every field.", "%v", err)
	}
	WarnOfMissingCommas(s, name, text)
	return pool, lines, nil
}

// Parse is ReadWithLines for a file's text.
func Parse(name string, text []byte, defaults apiv1.PoolDefinition) (apiv1.PoolConfiguration, command.Lines, error) {
	type file struct {
		apiv1.PoolDefinition
		Inactive bool `json:"inactive,omitempty"`
	}
	f, lines, err := command.YAMLFormat[file]{
		Description: Format.Description, Fields: Format.Fields, Defaults: file{PoolDefinition: defaults},
		MayOmit: func(f *file, field string) bool { return Format.MayOmit(&f.PoolDefinition, field) },
	}.ReadWithLines(name, text)
	if err != nil {
		return apiv1.PoolConfiguration{}, nil, err
	}
	active := !f.Inactive && lines["inactive"] != 0
	return apiv1.PoolConfiguration{Definition: f.PoolDefinition, Inactive: f.Inactive, Active: active}, lines, nil
}

// Print returns the YAML file for a pool. The file omits which seats are out of service, so that applying an old file
// can't put a broken resource back into service.
func Print(d apiv1.PoolDefinition) []byte {
	// A stored pool without this setting means true, but a new pool would get false. So always write it.
	d.TrustCallerGroups = new(noun.TrustsClientGroups(d))
	d.Seats = WithoutFaults(d.Seats)
	// `licet pool apply` has defaults for these two, so their 0 must be written.
	return Format.Write(&d, "queue_limit", "ride_out")
}

// PrintWithState is Print, and also says whether the pool is inactive.
func PrintWithState(d apiv1.PoolDefinition, inactive bool) []byte {
	if inactive {
		return append(Print(d), "inactive: true\n"...)
	}
	return Print(d)
}

// WithoutFaults returns shared resources as files have them: without their ids, and without which are out of service.
func WithoutFaults(resources []apiv1.OwnSeat) []apiv1.OwnSeat {
	resources = slices.Clone(resources)
	for i := range resources {
		resources[i].ID, resources[i].OutOfService = 0, nil
	}
	return resources
}

// Topic is the help topic of a pool's less common flags.
const Topic = "pool-flags"

// commonFields are the pool's fields whose flags appear in each command's help. The others appear under Topic.
var commonFields = []string{
	"contract", "size", "follow", "valid_until", "note", "queue_limit", "ride_out", "idle_after",
}

// Flags returns the flags that define a pool. FromFlags reads them.
func Flags() []cli.Flag {
	var flags []cli.Flag
	for _, f := range noun.PoolDefinitionFields {
		topic := Topic
		if slices.Contains(commonFields, f.Name) {
			topic = ""
		}
		if f.Name == "size" {
			// This flag is built by hand, because it has an alias. f.Flag is its help text.
			flags = append(flags, &cli.StringFlag{Name: "size", Aliases: []string{"seats"}, Usage: f.Flag})
			continue
		}
		flags = append(flags, command.FieldFlag(f, topic)...)
	}
	return slices.Concat(flags, []cli.Flag{
		command.RepeatedFlag("product",
			"serve `PRODUCT[=CAP]`, with at most CAP seats (0: no cap); you can repeat the flag"),
		command.StringFlag("limit-each", "limit each user to `N` seats (or units) at a time; 0 removes the limit"),
		command.StringFlag("limit-uses", "limit each user to `N` uses of a counted product a month; 0 removes it"),
	}, ruleFlags())
}

// FromFlags applies the flags that are set to a pool definition, and keeps its other fields.
func FromFlags(s *command.Session, d *apiv1.PoolDefinition) error {
	if err := FromSettingFlags(s, d); err != nil {
		return err
	}
	return applyRuleFlags(s, d)
}

// FromSettingFlags is FromFlags without the access rules, which need the pool's products.
func FromSettingFlags(s *command.Session, d *apiv1.PoolDefinition) error {
	return cmp.Or(
		s.ReadFields(noun.PoolDefinitionFields, d),
		applyLimitFlag(s, d),
		applyProductFlags(s, d),
		applyUseLimitFlag(s, d),
		applyFollowFlag(s, d))
}

// applyFollowFlag clears the size of a pool that takes its size from its contracts (rule P11).
func applyFollowFlag(s *command.Session, d *apiv1.PoolDefinition) error {
	if !s.Bool("follow") {
		return nil
	}
	for _, flag := range []string{"size", "resources", "remove-product", "replace-products"} {
		if s.IsSet(flag) {
			return s.Usagef("--follow takes the size and the products from the contracts; "+
				"omit either --follow or --%s", flag)
		}
	}
	d.Size = 0
	return nil
}

// applyProductFlags adds and removes products. A product that is already in the pool keeps its rules.
func applyProductFlags(s *command.Session, d *apiv1.PoolDefinition) error {
	products, err := parseProductFlag(s, d.Products)
	if err != nil {
		return err
	}
	// --product normally adds to the pool's products. In `licet pool create`, it replaces the default ones.
	mayReplace := s.Bool("replace-products") || s.Command.Name == "create"
	if d.Products == nil || mayReplace && len(products) > 0 {
		d.Products = products
	} else {
		maps.Copy(d.Products, products)
	}
	for _, name := range command.SplitItems(s.StringSlice("remove-product")) {
		if err := checkProduct(s, "--remove-product", d, name); err != nil {
			return err
		}
		delete(d.Products, name)
		d.Limits = slices.DeleteFunc(d.Limits, func(x apiv1.SeatLimit) bool { return x.Product == name })
	}
	return nil
}

// parseProductFlag returns the products that --product names. Each starts from its definition in existing, if any.
func parseProductFlag(s *command.Session, existing map[string]apiv1.PoolProduct) (map[string]apiv1.PoolProduct, error) {
	products := map[string]apiv1.PoolProduct{}
	for _, text := range command.SplitItems(s.StringSlice("product")) {
		name, capText, hasCap := strings.Cut(text, "=")
		if err := signed.CheckName("--product", name); err != nil {
			return nil, s.Usagef("%v", err)
		}
		if _, duplicate := products[name]; duplicate {
			return nil, s.Usagef("--product: %s is given twice", name)
		}
		product := existing[name]
		if first, rest, hasComma := strings.Cut(capText, ","); hasComma { // a comma also separates products
			return nil, s.Usagef("--product: %s=%s is ambiguous: it could mean a cap of %s, "+
				"or a cap of %s and a product %s; write the number without commas, or repeat --product",
				name, capText, humanize.StripSeparators(capText), first, rest)
		}
		if hasCap {
			var err error
			if product.Cap, err = humanize.ParseUint(capText, 0, signed.MaxQuantity); err != nil {
				return nil, s.Usagef("--product: %s: %v", name, err)
			}
		}
		products[name] = product
	}
	return products, nil
}

func checkProduct(s *command.Session, flag string, d *apiv1.PoolDefinition, name string) error {
	if _, has := d.Products[name]; !has {
		return s.Usagef("%s: pool %s has no product %.80q; it has %s", flag, d.Name, name, productNames(d))
	}
	return nil
}

func productNames(d *apiv1.PoolDefinition) string {
	return humanize.AbbreviateList(slices.Sorted(maps.Keys(d.Products)))
}

// applyLimitFlag sets or removes the limit per person. The limit goes to the end of the list, so that earlier limits
// can be exceptions to it.
func applyLimitFlag(s *command.Session, d *apiv1.PoolDefinition) error {
	if !s.IsSet("limit-each") {
		return nil
	}
	seats, err := humanize.ParseUint(s.String("limit-each"), 0, signed.MaxQuantity)
	if err != nil {
		return s.Usagef("--limit-each: %v", err)
	}
	product := s.String("for-product")
	name := humanize.JoinNonEmpty("-", product, "each-person")
	d.Limits = slices.DeleteFunc(d.Limits, func(x apiv1.SeatLimit) bool { return x.Name == name })
	if seats > 0 {
		d.Limits = append(d.Limits, apiv1.SeatLimit{Name: name, Seats: seats, Product: product, Each: "person"})
	}
	return nil
}

// applyUseLimitFlag is applyLimitFlag for a counted product, which is the pool's only one or that in --for-product.
func applyUseLimitFlag(s *command.Session, d *apiv1.PoolDefinition) error {
	if !s.IsSet("limit-uses") {
		return nil
	}
	uses, err := s.Number("limit-uses", 0, signed.MaxQuantity)
	if err != nil {
		return err
	}
	if !s.IsSet("for-product") && len(d.Products) != 1 {
		return s.Usagef("--limit-uses: name the counted product with --for-product")
	}

	product := cmp.Or(s.String("for-product"), productNames(d))
	name := product + "-each-person"
	d.Limits = slices.DeleteFunc(d.Limits, func(x apiv1.SeatLimit) bool { return x.Name == name })
	if uses > 0 {
		d.Limits = append(d.Limits, apiv1.SeatLimit{Name: name, Uses: uses, Product: product, Each: "person"})
	}
	return nil
}

// Groups is the file that `licet group import` reads.
type Groups struct {
	Groups map[string]apiv1.GroupMembers `json:"groups"`
}

// GroupFormat reads a file of groups.
var GroupFormat = command.YAMLFormat[Groups]{
	Description: "a list of groups",
	Fields: noun.Fields{{
		Name: "groups",
		Kind: noun.KindMap,
		Max:  2000,
		Of:   &noun.Field{Kind: noun.KindObject, Fields: noun.GroupMembersFields},
	}},
	Validate: func(file *Groups) error {
		var errs []error
		for _, name := range slices.Sorted(maps.Keys(file.Groups)) {
			errs = append(errs, plain.CheckGroup("groups", names.Person(name)))
		}
		return errors.Join(errs...)
	},
}

// GuardEmptyLists refuses a file that lists none of a kind of member, if a group would lose any for that reason.
func GuardEmptyLists(s *command.Session, file, group string, listed, current apiv1.GroupMembers) error {
	guard := func(kind string, listed, lost []string) error {
		if len(listed) > 0 || len(lost) == 0 {
			return nil
		}
		return s.GuardEmpty(command.Failf(command.ExitRefused, "Nothing was changed. Export the list again.",
			"the list of %ss in %s is empty, so it lacks %s of group %s (%s)",
			kind, file, humanize.Plural(len(lost), kind), group, humanize.AbbreviateList(lost)))
	}
	return cmp.Or(guard("user", listed.Users, current.Users), guard("machine", listed.Machines, current.Machines),
		guard("network", listed.Networks, current.Networks))
}

// ruleFlags returns the flags that edit a pool's access rules, reservations, borrowing and standby seats.
func ruleFlags() []cli.Flag {
	return []cli.Flag{
		command.RepeatedFlag("reserve-user", "reserve N seats for a user, as `USER=N`; 0 removes the reservation"),
		command.RepeatedFlag("reserve-group",
			"reserve N seats for a group, as `GROUP=N`; create the group with licet group create"),
		command.RepeatedFlag("allow-user",
			"add `USER` to the allow list; if the list has any entries, everybody else is denied"),
		command.RepeatedFlag("allow-group", "add `GROUP` to the allow list"),
		command.RepeatedFlag("allow-domain", "add the e-mail `DOMAIN` to the allow list"),
		command.RepeatedFlag("deny-user", "exclude `USER`"),
		command.RepeatedFlag("deny-group", "exclude `GROUP`"),
		command.RepeatedFlag("deny-domain", "exclude the e-mail `DOMAIN`"),
		command.RepeatedFlag("clear-user", "remove `USER` from the allow and deny lists"),
		command.RepeatedFlag("clear-group", "remove `GROUP` from the allow and deny lists"),
		command.RepeatedFlag("clear-domain", "remove `DOMAIN` from the allow and deny lists"),
		command.StringFlag("borrow-days", "let users borrow a seat for up to `N` days; 0 turns that off"),
		command.RepeatedFlag("standby",
			"keep N seats that a site can grant while it is isolated, as `SITE=N`; 0 turns that off"),
		command.StringFlag("for-product", "apply the rules above to `PRODUCT` only"),
		command.RepeatedFlag("guest",
			"let a contractor or other guest use only one product, as `USER=PRODUCT`; nobody else is affected"),
		command.RepeatedFlag("clear-guest", "undo --guest for `USER`; an exclusion from the whole pool stays"),
	}
}

// ruleSubject is the user, the group or the e-mail domain that a rule is about.
type ruleSubject struct{ name, kind string }

// The kinds of subject, as the flags name them.
const (
	user   = "user"
	group  = "group"
	domain = "domain"
)

func (s ruleSubject) matches(entry string) bool { return strings.EqualFold(entry, s.name) }

// applyRuleFlags applies the flags that reserve, allow, deny and clear, and those for borrowing and standby seats.
func applyRuleFlags(s *command.Session, d *apiv1.PoolDefinition) error {
	product := s.String("for-product")
	if s.IsSet("for-product") {
		if err := checkProduct(s, "--for-product", d, product); err != nil {
			return err
		}
	}
	// Allowing comes first, so that one command can replace the last entry of an allow list.
	for _, action := range []string{"allow", "deny", "clear", "reserve"} {
		for _, kind := range []string{user, group, domain} {
			flag := action + "-" + kind // there is no --reserve-domain, so that combination has no values
			for _, text := range command.SplitItems(s.StringSlice(flag)) {
				wasClosed := hasAllowList(d, product)
				if err := applyRule(d, product, action, kind, text); err != nil {
					return s.Usagef("--%s: %v", flag, err)
				}
				if wasClosed && !hasAllowList(d, product) && !s.AllowsEmpty() {
					return s.Usagef("--%s: %.80s is the allow list's only entry, and removing it would let everybody "+
						"else get seats; allow somebody else too, or add --allow-empty", flag, text)
				}
			}
		}
	}
	return cmp.Or(applyGuestFlags(s, d), applyBorrowDaysFlag(s, d), applyStandbyFlag(s, d))
}

// hasAllowList reports whether a product has an allow list of its own. If product is empty, it asks about the pool's.
func hasAllowList(d *apiv1.PoolDefinition, product string) bool {
	restriction := d.Restriction
	if product != "" {
		restriction = d.Products[product].Restriction
	}
	return restriction != nil && len(noun.Included(restriction)) > 0
}

// isSelectedProduct reports whether the flags apply to a product. Without --for-product, they apply to all.
func isSelectedProduct(s *command.Session, name string) bool {
	return !s.IsSet("for-product") || name == s.String("for-product")
}

func applyStandbyFlag(s *command.Session, d *apiv1.PoolDefinition) error {
	for name, product := range d.Products {
		if !s.IsSet("standby") || !isSelectedProduct(s, name) {
			continue
		}
		product.Standby = maps.Clone(product.Standby)
		if err := noun.ParseStandby(strings.Join(s.StringSlice("standby"), ","), &product); err != nil {
			return s.Usagef("--standby: %v", err)
		}
		d.Products[name] = product
	}
	return nil
}

func applyBorrowDaysFlag(s *command.Session, d *apiv1.PoolDefinition) error {
	if !s.IsSet("borrow-days") {
		return nil
	}
	days, err := humanize.ParseUint(s.String("borrow-days"), 0, noun.PoolProductFields.Named("max_checkout_days").Max)
	if err != nil {
		return s.Usagef("--borrow-days: %v", err)
	}
	for name, product := range d.Products {
		if isSelectedProduct(s, name) {
			product.MaxCheckoutDays = uint32(days) //nolint:gosec // G115: the field's maximum fits.
			d.Products[name] = product
		}
	}
	return nil
}

// applyRule applies one value of a flag --ACTION-KIND, such as --allow-user. product is the value of --for-product,
// and can be empty.
func applyRule(d *apiv1.PoolDefinition, product, action, kind, text string) error {
	name, seats, hasSeats := strings.Cut(text, "=")
	subject := ruleSubject{names.Person(strings.TrimSpace(name)), kind}
	domainName, isDomain := names.Domain(subject.name)
	if kind == domain && isDomain {
		subject.name = domainName
	}
	switch {
	case subject.name == "":
		return errors.New("the name is missing")
	case kind == user && isDomain && (action == "allow" || action == "deny"):
		return fmt.Errorf("%.80s is a domain, not a user; use --%s-domain %.80q", subject.name, action, domainName)
	case action == "reserve" && !hasSeats:
		return fmt.Errorf("the number of seats is missing; write it as in %.80s=2", name)
	case action == "reserve":
		return setReservation(d, product, subject, seats)
	case hasSeats:
		return fmt.Errorf("%.80q is not a name", text)
	case product == "":
		return updateRestriction(&d.Restriction, action, subject)
	}
	settings := d.Products[product]
	err := updateRestriction(&settings.Restriction, action, subject)
	d.Products[product] = settings
	return err
}

// accessLists returns the lists of a restriction that can contain the subject. A user can be listed by login or by
// e-mail address. A new entry belongs in the first list.
func (s ruleSubject) accessLists(r *apiv1.Restriction) (allowed, denied []*[]string) {
	switch {
	case s.kind == group:
		return []*[]string{&r.IncludeGroups}, []*[]string{&r.ExcludeGroups}
	case s.kind == domain:
		return []*[]string{&r.IncludeDomains}, []*[]string{&r.ExcludeDomains}
	case strings.Contains(s.name, "@"):
		return []*[]string{&r.IncludeEmails, &r.IncludeUsers}, []*[]string{&r.ExcludeEmails, &r.ExcludeUsers}
	}
	return []*[]string{&r.IncludeUsers, &r.IncludeEmails}, []*[]string{&r.ExcludeUsers, &r.ExcludeEmails}
}

func (s ruleSubject) isOnAnyList(lists []*[]string) bool {
	return slices.ContainsFunc(lists, func(list *[]string) bool { return slices.ContainsFunc(*list, s.matches) })
}

// updateRestriction removes the subject from the allow and deny lists. Unless the action is "clear", it then adds the
// subject to the action's list. It works on a copy, which replaces *restriction if there is no error.
func updateRestriction(restriction **apiv1.Restriction, action string, subject ruleSubject) error {
	updated := *cmp.Or(*restriction, new(apiv1.Restriction)) // nil counts as empty
	allowed, denied := subject.accessLists(&updated)
	isAllowed := subject.isOnAnyList(allowed)
	isDenied := subject.isOnAnyList(denied)
	switch {
	case action == "allow" && isAllowed, action == "deny" && isDenied:
		return nil
	case action == "clear" && !isAllowed && !isDenied:
		return fmt.Errorf("%.80s is on neither the allow list nor the deny list; to change a product's lists, "+
			"add --for-product", subject.name)
	}
	for _, list := range slices.Concat(allowed, denied) {
		*list = slices.DeleteFunc(slices.Clone(*list), subject.matches)
	}
	switch action {
	case "allow":
		*allowed[0] = append(*allowed[0], subject.name)
	case "deny":
		*denied[0] = append(*denied[0], subject.name)
	}
	*restriction = &updated
	return nil
}

// setReservation creates or resizes the reservation whose only member is the subject. 0 seats remove it.
func setReservation(d *apiv1.PoolDefinition, product string, subject ruleSubject, seatsText string) error {
	seats, err := humanize.ParseUint(seatsText, 0, signed.MaxQuantity)
	if err != nil {
		return err
	}
	if product == "" {
		if len(d.Products) != 1 {
			return fmt.Errorf("the pool has the products %s; choose one with --for-product", productNames(d))
		}
		product = slices.Collect(maps.Keys(d.Products))[0]
	}
	settings := d.Products[product]
	list := slices.Clone(settings.Reservations)
	switch i := slices.IndexFunc(list, subject.isSoleMember); {
	case i >= 0 && seats == 0:
		list = slices.Delete(list, i, i+1)
	case i >= 0:
		list[i].Seats = seats
	case seats == 0:
		return fmt.Errorf("no reservation is for %.80s alone; use `licet pool edit %s` to change other reservations",
			subject.name, d.Name)
	case subject.kind == group:
		list = append(list,
			apiv1.Reservation{Name: reservationName(subject, list), Seats: seats, Groups: []string{subject.name}})
	default:
		list = append(list,
			apiv1.Reservation{Name: reservationName(subject, list), Seats: seats, Users: []string{subject.name}})
	}
	settings.Reservations = list
	d.Products[product] = settings
	return nil
}

func (s ruleSubject) isSoleMember(r apiv1.Reservation) bool {
	members := r.Users
	if s.kind == group {
		members = r.Groups
	}
	memberCount := len(slices.Concat(r.Users, r.Groups, r.Domains, r.Machines, r.Networks))
	return memberCount == 1 && slices.ContainsFunc(members, s.matches)
}

// reservationName returns an unused name for a new reservation: the group's name if possible, or else a numbered one.
// It never uses a user's name, because `licet person forget` would not erase that.
func reservationName(subject ruleSubject, existing []apiv1.Reservation) string {
	name := strings.ReplaceAll(subject.name, " ", "-")
	if subject.kind != group || signed.CheckName("", name) != nil {
		name = "reservation-1"
	}
	isTaken := func(name string) bool {
		return slices.ContainsFunc(existing, func(r apiv1.Reservation) bool { return r.Name == name })
	}
	for n := 2; isTaken(name); n++ {
		name = "reservation-" + strconv.Itoa(n)
	}
	return name
}
