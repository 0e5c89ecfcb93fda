// Package flexnet turns an options file of FlexNet into the file of a pool.
package flexnet

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Import is `licet pool from-flexnet`.
func Import() *cli.Command {
	return command.Verb{
		Name: "from-flexnet", Usage: "convert a FlexNet options file to a pool file", Args: []string{"FILE"},
		Run: importFlexnet,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the pool"},
			&cli.StringFlag{Name: "contract", Usage: "`CONTRACT` of the pool"},
			&cli.StringFlag{Name: "size", Usage: "`N` seats of each feature, as in your FlexNet license file"},
			&cli.StringSliceFlag{
				Name: "product",
				Usage: "`PRODUCT[=SEATS]` for a feature with a different seat count, " +
					"or one that the options file doesn't mention; repeat the flag or separate products with commas",
			},
			&cli.StringFlag{
				Name: "groups",
				Usage: "write the groups to `FILE` for `licet group import`, " +
					"and refer to them by name in the pool instead of listing their members",
			},
			&cli.StringFlag{Name: "domain", Usage: "turn login names into e-mail addresses: joe becomes joe@`DOMAIN`"},
		},
		About: "Prints a pool file for `licet pool apply`, and changes nothing in the cluster. Comments in the\n" +
			"output show which line of the options file each setting comes from. If FILE is -, licet reads\n" +
			"standard input.\n" +
			"Exits with status 10 if licet has no exact equivalent for some lines. Those lines are listed on\n" +
			"standard error, each with the reason.",
	}.Command()
}

func importFlexnet(s *command.Session) error {
	base := new(apiv1.PoolDefinition)
	if err := poolfile.FromFlags(s, base); err != nil {
		return err
	}
	if err := checkFlags(s, base); err != nil {
		return err
	}
	text, err := s.ReadFile("FILE", s.Args[0], command.MaxInput)
	if err != nil {
		return err
	}
	f := readFlexnet(flexnetText(text), strings.ToLower(s.String("domain")), s.IsSet("groups"), base)
	pool, err := f.pool(filepath.Base(s.Args[0]), base)
	if err != nil {
		return command.Failf(command.ExitRefused, "", "%s\n%v", s.Args[0], errors.Join(err, f.leftOut()))
	}
	if f.keepsGroups {
		if err := s.Save(s.String("groups"), f.writeGroups(), 0o600); err != nil {
			return err
		}
		f.note("run `licet group import %s` before you create the pool", s.String("groups"))
	}
	if err := s.Write(pool); err != nil {
		return err
	}
	noteFlexnet(s, f)
	if len(f.faults) == 0 {
		return nil
	}
	return command.Failf(command.ExitNotAll,
		"Review these lines before you create the pool. See docs/reference/flexnet-options.md for what licet offers instead.",
		"%s: licet has no exact equivalent for some lines:\n%v", s.Args[0], f.leftOut())
}

// noteFlexnet says what went without a loss.
func noteFlexnet(s *command.Session, f *flexnet) {
	if len(f.needless) > 0 {
		s.Note("licet does not need these settings of the FlexNet server: %s", strings.Join(f.needless, ", "))
	}
	for _, note := range f.notes {
		s.Note("%s", note)
	}
	if f.windows != "" {
		s.Note("the pool omits Windows domains from user names, as licet-seat does: %s. "+
			"If a program sends the domain too, add that name to the pool", f.windows)
	}
}

// leftOut has all that was not translated, by line.
func (f *flexnet) leftOut() error {
	slices.SortStableFunc(f.faults, func(a, b fileFault) int { return a.line - b.line })
	var errs []error
	for _, fault := range f.faults {
		errs = append(errs, fmt.Errorf("line %d: %s", fault.line, fault.text))
	}
	return errors.Join(errs...)
}

// pool is the pool's file, which reads as what is meant.
func (f *flexnet) pool(name string, base *apiv1.PoolDefinition) ([]byte, error) {
	if f.refusal != nil {
		return nil, f.refusal
	}
	meant := f.definition(base)
	switch {
	case f.room < 0:
		return nil, f.tooLong()
	case len(f.features) == 0:
		return nil, errors.New("the file names no feature; list the products of the pool with --product")
	case len(meant.Products) == 0:
		return nil, errors.New("nobody could use any product of this pool")
	}
	if err := f.checkLengths(meant); err != nil {
		return nil, err
	}
	f.noteUnsaid(base, meant)
	text := f.write(name, meant)
	if len(text) > command.MaxYAML {
		return nil, f.tooLong()
	}
	read, err := poolfile.Format.Read("the pool's file", text)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the pool file would be too long (%d bytes); create several pools", len(text)), err)
	}
	if !reflect.DeepEqual(read, meant) {
		return nil, errors.New("licet generated a pool file that it can't read back; please report this bug")
	}
	return text, nil
}

// noteUnsaid says where the pool may differ from FlexNet although each line has an equivalent.
func (f *flexnet) noteUnsaid(base, d *apiv1.PoolDefinition) {
	products := slices.Sorted(maps.Keys(d.Products))
	f.note("the pool has only %s; FlexNet also serves the other features of the license file, "+
		"so add them with --product", strings.Join(products, ", "))
	if len(products) > 1 && slices.ContainsFunc(products, func(name string) bool { return base.Products[name].Cap == 0 }) {
		f.note("each feature has its own %s; to give a feature a different count, use --product NAME=SEATS",
			humanize.Plural(base.Size, "seat"))
	}
	f.note("the conversion doesn't read PACKAGE, BORROW or DUP_GROUP from the license file; if yours uses them, " +
		"see docs/migration.md")
	if d.Linger > 0 {
		f.note("LINGER: FlexNet kept a seat for longer than %d seconds if the vendor's minimum is higher", d.Linger)
	}
	if f.named[aNetwork] {
		f.note("licet uses the IP address that the node sees, " +
			"which is not the host's own address behind a proxy or NAT")
	}
	const lenient = "licet ignores case in host names, and treats ws1 and ws1.example.com as the same host"
	switch how := f.matching.words; {
	case !f.named[aMachine] || len(how) == 2 && strings.EqualFold(how[1], "lenient"):
	case len(how) > 0:
		f.fault(f.matching.number, "FQDN_MATCHING: "+lenient)
	default:
		f.note(lenient)
	}
}

func (f *flexnet) tooLong() error {
	advice := "store the groups in the cluster with --groups FILE, or split the options file"
	if f.keepsGroups {
		advice = "split the options file"
	}
	return fmt.Errorf("the pool file would be longer than the %d bytes that licet allows; %s", command.MaxYAML, advice)
}

func tooManyProducts(n int) error {
	return fmt.Errorf("the file has %d products, but a pool can have at most %d; split the options file", n,
		seats.MaxPoolProducts)
}

// maxPoolList is how many entries a restriction or reservation may list.
const maxPoolList = 1000

// checkLengths refuses a pool that a cluster would refuse for its length.
func (f *flexnet) checkLengths(d *apiv1.PoolDefinition) error {
	switch {
	case len(d.Products) > seats.MaxPoolProducts:
		return tooManyProducts(len(d.Products))
	case len(d.Limits) > seats.MaxLimits:
		return fmt.Errorf("the file defines %d limits, but a pool can have at most %d; split the options file",
			len(d.Limits), seats.MaxLimits)
	case d.Size > signed.MaxQuantity:
		return fmt.Errorf("the features have %d seats in total, but a pool can have at most %d", d.Size,
			signed.MaxQuantity)
	}
	errs := []error{f.all.checkLength("all products")}
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		errs = append(errs, f.features[name].checkLength(name))
	}
	for _, g := range f.allGroups {
		if f.keepsGroups && len(g.entries) > seats.MaxMembers {
			errs = append(errs,
				fmt.Errorf("%.80s: the group has %d members, but licet allows at most %d", g.name, len(g.entries),
					seats.MaxMembers))
		}
	}
	return errors.Join(errs...)
}

func (x *flexnetFeature) checkLength(what string) error {
	all := []flexnetWho{x.use.include, x.use.exclude, x.borrow.include, x.borrow.exclude}
	for _, share := range slices.Concat(x.reserve, x.most) {
		all = append(all, share.flexnetWho)
	}
	for _, w := range all {
		if n := max(len(w.list(aUser)), len(w.list(aMachine)), len(w.list(aNetwork))); n > maxPoolList {
			return fmt.Errorf("%s: the list has %d entries, but licet allows at most %d; put them into a GROUP, "+
				"and store it in the cluster with --groups FILE", what, n, maxPoolList)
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
	if s.IsSet("domain") && signed.CheckEmail("--domain", "joe@"+s.String("domain")) != nil {
		return s.Usagef("--domain: %.80q is not a domain, such as acme.example", s.String("domain"))
	}
	return nil
}
