// Package flexnet is `licet pool from-flexnet`, which converts a FlexNet options file to a pool file. It parses the
// options into rules for each feature, builds a pool definition from them, and writes that as commented YAML.
// It is not a stable API.
package flexnet

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Import is `licet pool from-flexnet`.
func Import() *cli.Command {
	return command.Verb{
		Name: "from-flexnet", Usage: "convert a FlexNet options file to a pool file", Args: []string{"FILE"},
		Run: runImport,
		Flags: []cli.Flag{
			command.StringFlag("name", "`NAME` of the pool"),
			command.StringFlag("contract", "`CONTRACT` of the pool"),
			command.StringFlag("size", "`N` seats of each feature, as in your FlexNet license file"),
			command.RepeatedFlag("product", "`PRODUCT[=SEATS]` for a feature with a different seat count, "+
				"or one that the options file doesn't mention; repeat the flag or separate products with commas"),
			command.StringFlag("groups", "write the groups to `FILE` for `licet group import`, "+
				"and refer to them by name in the pool instead of listing their members"),
			command.StringFlag("domain", "turn login names into e-mail addresses: joe becomes joe@`DOMAIN`"),
		},
		About: "Prints a pool file for `licet pool apply`, and changes nothing in the cluster. Comments in the\n" +
			"output show which line of the options file each setting comes from. If FILE is -, licet reads\n" +
			"standard input.\n" +
			"Exits with status 10 if licet has no exact equivalent for some lines. Those lines are listed on\n" +
			"standard error, each with the reason.",
	}.Command()
}

func runImport(s *command.Session) error {
	if err := s.CheckFlag("name", signed.CheckName); err != nil {
		return err
	}
	// base has the settings from the flags. The options file adds its rules to them.
	base := &apiv1.PoolDefinition{Name: s.String("name")}
	if err := poolfile.FromFlags(s, base); err != nil {
		return err
	}
	if err := checkFlags(s, base); err != nil {
		return err
	}
	text, err := s.ReadFile("FILE", s.Args[0], maxFileBytes)
	if err != nil {
		return err
	}
	c := parseOptions(decodeFile(text), strings.ToLower(s.String("domain")), s.IsSet("groups"), base)
	pool, err := c.buildPoolFile(filepath.Base(s.Args[0]), base)
	if err != nil {
		return command.Failf(command.ExitRefused, "", "%s\n%v", s.Args[0], errors.Join(err, c.joinWarnings()))
	}
	if c.exportsGroups {
		if err := s.Save(s.String("groups"), c.formatGroupsFile(), 0o600); err != nil {
			return err
		}
		c.notef("run `licet group import %s` before you create the pool", s.String("groups"))
	}
	if err := s.Write(pool); err != nil {
		return err
	}
	if len(c.serverOptions) > 0 {
		s.Note("licet does not need these settings of the FlexNet server: %s", strings.Join(c.serverOptions, ", "))
	}
	for _, note := range c.notes {
		s.Note("%s", note)
	}
	if c.droppedDomainExample != "" {
		s.Note("the pool omits Windows domains from user names, as licet-seat does: %s. "+
			"If a program sends the domain too, add that name to the pool", c.droppedDomainExample)
	}
	if len(c.warnings) == 0 {
		return nil
	}
	return command.Failf(command.ExitIncomplete,
		"Review these lines before you create the pool. "+
			"See docs/migration.md for what licet offers instead.",
		"%s: licet has no exact equivalent for some lines:\n%v",
		s.Args[0], c.joinWarnings())
}

func (c *converter) joinWarnings() error {
	slices.SortStableFunc(c.warnings, func(a, b lineWarning) int { return a.line - b.line })
	var errs []error
	for _, warning := range c.warnings {
		errs = append(errs, fmt.Errorf("line %d: %s", warning.line, warning.text))
	}
	return errors.Join(errs...)
}

// buildPoolFile returns the pool's YAML, after checking that it parses back to the intended definition. name is that of
// the options file. Each FlexNet feature becomes a product of the pool.
func (c *converter) buildPoolFile(name string, base *apiv1.PoolDefinition) ([]byte, error) {
	if c.fatalErr != nil {
		return nil, c.fatalErr
	}
	definition := c.buildDefinition(base)
	switch {
	case c.outputBytesLeft < 0:
		return nil, c.tooLongError()
	case len(c.rulesByProduct) == 0:
		return nil, errors.New("the file names no feature; list the products of the pool with --product")
	case len(definition.Products) == 0:
		return nil, errors.New("nobody could use any product of this pool")
	}
	if err := c.checkLengths(definition); err != nil {
		return nil, err
	}
	c.noteDifferences(base, definition)
	text := c.formatPoolFile(name, definition)
	if len(text) > maxFileBytes {
		return nil, c.tooLongError()
	}
	parsed, err := poolfile.Format.Read("the pool's file", text)
	if err != nil {
		return nil, errors.Join(
			fmt.Errorf("the pool file would be too long (%d bytes); create several pools", len(text)), err)
	}
	if !reflect.DeepEqual(parsed, definition) {
		return nil, errors.New("the generated pool file can't be read back; please report this bug")
	}
	return text, nil
}

// noteDifferences reports where the pool may behave differently from FlexNet, even if each line was converted.
func (c *converter) noteDifferences(base, d *apiv1.PoolDefinition) {
	products := slices.Sorted(maps.Keys(d.Products))
	c.notef("the pool has only %s; FlexNet also serves the other features of the license file, "+
		"so add them with --product", strings.Join(products, ", "))
	usesDefaultSize := func(name string) bool { return base.Products[name].Cap == 0 }
	if len(products) > 1 && slices.ContainsFunc(products, usesDefaultSize) {
		c.notef("each feature has its own %s; to give a feature a different count, use --product NAME=SEATS",
			humanize.Plural(base.Size, "seat"))
	}
	c.notef("the conversion doesn't read PACKAGE, BORROW or DUP_GROUP from the license file; if yours uses them, " +
		"see docs/migration.md")
	if d.Linger > 0 {
		c.notef("LINGER: FlexNet kept a seat for longer than %d seconds if the vendor's minimum is higher", d.Linger)
	}
	if c.usesEntryKind[networkEntry] {
		c.notef("licet uses the IP address that the node sees, " +
			"which is not the host's own address behind a proxy or NAT")
	}
	c.noteHostMatching()
}

// noteHostMatching tells the user if licet compares host names differently from FlexNet. licet behaves like the option
// "FQDN_MATCHING LENIENT". A file that asks for another mode gets a warning, and one without the option gets a note.
func (c *converter) noteHostMatching() {
	const hostMatchingNote = "licet ignores case in host names, and treats ws1 and ws1.example.com as the same host"
	words := c.fqdnMatching.words // the keyword and the mode, or none without the option
	fileIsLenient := len(words) == 2 && strings.EqualFold(words[1], "lenient")
	switch {
	case !c.usesEntryKind[hostEntry] || fileIsLenient:
		// No rule names a host, or FlexNet matches host names as licet does.
	case len(words) > 0:
		c.warnf(c.fqdnMatching.number, "FQDN_MATCHING: "+hostMatchingNote)
	default:
		c.notef(hostMatchingNote)
	}
}

func (c *converter) tooLongError() error {
	advice := "store the groups in the cluster with --groups FILE, or split the options file"
	if c.exportsGroups {
		advice = "split the options file"
	}
	return fmt.Errorf("the pool file would be longer than the %d bytes that licet allows; %s",
		maxFileBytes, advice)
}

func tooManyProducts(n int) error {
	return fmt.Errorf("the file has %d products, but a pool can have at most %d; split the options file", n,
		pools.MaxPoolProducts)
}

// maxListEntries is how many entries a restriction or reservation may list.
const maxListEntries = 1000

// maxFileBytes limits an options file and the converted pool, which must fit into one command.
const maxFileBytes = 1 << 20

// checkLengths fails if the pool exceeds one of the cluster's size limits.
func (c *converter) checkLengths(d *apiv1.PoolDefinition) error {
	switch {
	case len(d.Products) > pools.MaxPoolProducts:
		return tooManyProducts(len(d.Products))
	case len(d.Limits) > pools.MaxLimits:
		return fmt.Errorf("the file defines %d limits, but a pool can have at most %d; split the options file",
			len(d.Limits), pools.MaxLimits)
	case d.Size > signed.MaxQuantity:
		return fmt.Errorf("the features have %d seats in total, but a pool can have at most %d", d.Size,
			signed.MaxQuantity)
	}
	errs := []error{c.globalRules.checkLength("all products")}
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		errs = append(errs, c.rulesByProduct[name].checkLength(name))
	}
	for _, g := range c.groupsInFileOrder {
		if c.exportsGroups && len(g.entries) > groups.MaxMembers {
			errs = append(errs,
				fmt.Errorf("%.80s: the group has %d members, but licet allows at most %d", g.name, len(g.entries),
					groups.MaxMembers))
		}
	}
	return errors.Join(errs...)
}

// checkLength fails if one of the rules lists too many users, hosts or networks. product names the rules in the error.
func (rules *featureRules) checkLength(product string) error {
	sets := []entrySet{
		rules.useAccess.include, rules.useAccess.exclude, rules.borrowAccess.include, rules.borrowAccess.exclude,
	}
	for _, rule := range slices.Concat(rules.reservations, rules.limits) {
		sets = append(sets, rule.entrySet)
	}
	for _, set := range sets {
		longest := max(len(set.namesOf(userEntry)), len(set.namesOf(hostEntry)), len(set.namesOf(networkEntry)))
		if longest > maxListEntries {
			return fmt.Errorf("%s: the list has %d entries, but licet allows at most %d; put them into a GROUP, "+
				"and store it in the cluster with --groups FILE", product, longest, maxListEntries)
		}
	}
	return nil
}

func checkFlags(s *command.Session, base *apiv1.PoolDefinition) error {
	if base.Name == "" || base.Contract == "" || base.Size == 0 {
		return s.Usagef("--name, --contract and --size are all required")
	}
	if s.IsSet("groups") && (s.String("groups") == "" || s.String("groups") == "-") {
		return s.Usagef("--groups needs a file name, because the pool file goes to standard output")
	}
	// A domain is valid if it makes a valid e-mail address.
	if s.IsSet("domain") && signed.CheckEmail("--domain", "joe@"+s.String("domain")) != nil {
		return s.Usagef("--domain: %.80q is not a domain, such as acme.example", s.String("domain"))
	}
	return nil
}

// yamlWriter writes a pool file. Above each setting, a comment quotes the FlexNet options that it comes from.
type yamlWriter struct {
	strings.Builder
	sourceLines map[int]string
}

// maxCommentLength is how many characters of a line its comment quotes.
const maxCommentLength = 100

// writeSources quotes lines of the options file as comments. It skips line 0, which stands for an unset option.
func (w *yamlWriter) writeSources(indent string, lines ...int) {
	for _, line := range lines {
		if line != 0 {
			text := strings.ToValidUTF8(fmt.Sprintf("%.*s", maxCommentLength, w.sourceLines[line]), "?")
			fmt.Fprintf(w, "%s# line %d: %s\n", indent, line, command.Sanitise(text))
		}
	}
}

// yamlString formats text as a YAML scalar, with quotes where needed.
func yamlString(text string) string {
	b, err := yaml.Marshal(text)
	// These characters are special inside [...] and {...}.
	if err != nil || strings.ContainsAny(text, ",[]{}:") {
		return fmt.Sprintf("%q", text)
	}
	return strings.TrimSpace(string(b))
}

func yamlList(list []string) string {
	all := make([]string, len(list))
	for i, text := range list {
		all[i] = yamlString(text)
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// formatPoolFile returns the pool file for a definition. name is the name of the options file.
func (c *converter) formatPoolFile(name string, d *apiv1.PoolDefinition) []byte {
	w := &yamlWriter{sourceLines: c.sourceLines}
	fmt.Fprintf(w, "# Generated by `licet pool from-flexnet` from %s. Create the pool with `licet pool apply -f`.\n",
		command.Sanitise(name))
	fmt.Fprintf(w, "name: %s\ncontract: %s\nsize: %d\n", yamlString(d.Name), yamlString(d.Contract), d.Size)
	if d.LoginDomain != "" {
		fmt.Fprintf(w, "login_domain: %s\n", yamlString(d.LoginDomain))
	}
	// FlexNet sets the linger time for each feature, but a pool has only one, so quote the lines of all features.
	var lingerLines []int
	for name := range d.Products {
		lingerLines = append(lingerLines, c.rulesByProduct[name].linger.line)
	}
	slices.Sort(lingerLines)
	w.writeNumber("", "linger", uint64(d.Linger), lingerLines...)
	w.writeNumber("", "idle_after", uint64(d.IdleAfter), c.globalRules.timeout.line)
	if d.IdleAlways {
		fmt.Fprintln(w, "idle_always: true")
	}
	w.writeRestriction("", "restriction", &c.globalRules.useAccess, d.Restriction)
	fmt.Fprintln(w, "products:")
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		w.writeProduct(name, c.rulesByProduct[name], d.Products[name])
	}
	if len(d.Limits) > 0 {
		fmt.Fprintln(w, "limits:")
	}
	for _, limit := range d.Limits {
		w.writeSources("  ", c.lineByLimitName[limit.Name])
		product := humanize.JoinNonEmpty(", each: ", yamlString(limit.Product), limit.Each)
		fmt.Fprintf(w, "  - {name: %s, seats: %d, product: %s%s}\n", yamlString(limit.Name), limit.Seats, product,
			formatMembers(limit.Users, limit.Groups, limit.Machines, limit.Networks))
	}
	return []byte(w.String())
}

// writeNumber writes a setting below its source lines, unless the number is 0.
func (w *yamlWriter) writeNumber(indent, field string, n uint64, lines ...int) {
	if n != 0 {
		w.writeSources(indent, lines...)
		fmt.Fprintf(w, "%s%s: %d\n", indent, field, n)
	}
}

// formatMembers formats the non-empty lists as further fields of a one-line mapping, as in ", users: [joe]".
func formatMembers(users, groups, machines, networks []string) string {
	field := func(name string, list []string) string {
		if len(list) == 0 {
			return ""
		}
		return ", " + name + ": " + yamlList(list)
	}
	return field("users", users) + field("groups", groups) + field("machines", machines) + field("networks", networks)
}

func (w *yamlWriter) writeRestriction(indent, field string, access *accessLists, r *apiv1.Restriction) {
	if r == nil {
		return
	}
	fmt.Fprintf(w, "%s%s:\n", indent, field)
	writeLists := func(prefix string, lines []int, lists ...[]string) {
		for i, name := range []string{"emails", "users", "groups", "machines", "networks"} {
			if len(lists[i]) > 0 {
				w.writeSources(indent+"  ", lines...)
				lines = nil // quote them only above the first list
				fmt.Fprintf(w, "%s  %s_%s: %s\n", indent, prefix, name, yamlList(lists[i]))
			}
		}
	}
	writeLists("include", access.include.lines,
		r.IncludeEmails, r.IncludeUsers, r.IncludeGroups, r.IncludeMachines, r.IncludeNetworks)
	writeLists("exclude", access.exclude.lines,
		r.ExcludeEmails, r.ExcludeUsers, r.ExcludeGroups, r.ExcludeMachines, r.ExcludeNetworks)
}

func (w *yamlWriter) writeProduct(name string, rules *featureRules, p apiv1.PoolProduct) {
	const indent = "    "
	fmt.Fprintf(w, "  %s:\n", yamlString(name))
	w.writeNumber(indent, "cap", p.Cap)
	w.writeRestriction(indent, "restriction", &rules.useAccess, p.Restriction)
	w.writeNumber(indent, "idle_after", uint64(p.IdleAfter), rules.timeout.line)
	w.writeNumber(indent, "max_checkout_days", uint64(p.MaxCheckoutDays), rules.borrowHours.line)
	w.writeNumber(indent, "low_water", p.LowWater, rules.lowWater.line)
	w.writeRestriction(indent, "borrow_restriction", &rules.borrowAccess, p.BorrowRestriction)
	if len(p.Reservations) > 0 {
		fmt.Fprintln(w, "    reservations:")
	}
	for i, r := range p.Reservations {
		w.writeSources("      ", rules.reservations[i].lines...)
		fmt.Fprintf(w, "      - {name: %s, seats: %d%s}\n",
			yamlString(r.Name), r.Seats, formatMembers(r.Users, r.Groups, r.Machines, r.Networks))
	}
}

// formatGroupsFile returns a file with the groups that the options use, for `licet group import`.
func (c *converter) formatGroupsFile() []byte {
	w := &yamlWriter{sourceLines: c.sourceLines}
	fmt.Fprintln(w, "# Import these groups with `licet group import` before you create the pool.")
	if len(c.usedGroups) == 0 {
		return []byte(w.String() + "groups: {}\n")
	}
	fmt.Fprintln(w, "groups:")
	for _, name := range slices.Sorted(maps.Keys(c.usedGroups)) {
		g := c.usedGroups[name]
		w.writeSources("  ", g.members[0].line)
		members := formatMembers(g.namesOf(userEntry), nil, g.namesOf(hostEntry), g.namesOf(networkEntry))
		fmt.Fprintf(w, "  %s: {%s}\n", yamlString(g.exportedName), strings.TrimPrefix(members, ", "))
	}
	return []byte(w.String())
}
