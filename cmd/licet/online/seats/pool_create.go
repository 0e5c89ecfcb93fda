package seats

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

func createVerb() *cli.Command {
	resources := command.StringFlag("resources",
		"create a resource pool of `RESOURCES` such as test rigs: a comma-separated list of names, or a count")
	inactive := command.BoolFlag("inactive", "grant no seats until you run licet pool activate")
	// A new pool has no access rules to clear.
	settings := slices.DeleteFunc(poolfile.Flags(), func(f cli.Flag) bool {
		return slices.Contains([]string{"clear-user", "clear-group", "clear-domain", "clear-guest"}, f.Names()[0])
	})
	return command.Verb{
		Name:  "create",
		Usage: "create a pool of a vendor's seats, or of shared resources such as test rigs",
		Args:  []string{"NAME"},
		Flags: command.WriteFlags(append([]cli.Flag{resources, inactive}, settings...)...),
		Run:   poolCreate,
		About: "For a vendor's seats, pass --product, or --contract for all products of a contract. The size\n" +
			"and the caps default to the contract's seats that no other pool has. With --follow, the pool\n" +
			"also gets all that you buy later.\n" +
			"For shared resources, pass only --resources. The product then has the same name as the pool.\n\n" +
			"The pool is active immediately, unless you pass --inactive to finish setting it up first.\n" +
			"Up to 1,000 requests can wait in its queue. If the cluster has several sites, programs keep\n" +
			"their seats through a network partition of up to four hours.\n" +
			"To create a pool from a file, use `licet pool apply`.",
	}.Command()
}

func poolCreate(s *command.Session) error {
	if isPoolFile(s.Args[0]) && !s.IsSet("resources") {
		return notAPoolError(s, "create")
	}
	if err := s.CheckArgs(signed.CheckName("NAME", s.Args[0])); err != nil {
		return err
	}
	initial := apiv1.PoolDefinition{Name: s.Args[0]}
	if s.IsSet("resources") {
		if err := readResources(s, &initial); err != nil {
			return err
		}
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		d, err := completeDefinition(s, c, initial)
		if err != nil {
			return nil, err
		}
		if s.Bool("inactive") {
			return c.CreateInactivePool(ctx, d)
		}
		return pooldef.Create(ctx, c, d)
	}
	err := changePool(s, "create", s.ChangeFunc(send))
	if s.IsSet("size") {
		omitSize := func(_, _ string) string { return "Omit --size to get all unallocated seats." }
		return adviseOnRemainingSeats(err, omitSize)
	}
	return err
}

// adviseOnRemainingSeats replaces an error's next step if the contract has some seats of a product, but too few. next
// gets the product and its number of free seats, and returns the new text.
func adviseOnRemainingSeats(err error, next func(product, free string) string) error {
	e, ok := errors.AsType[*client.Error](err)
	if ok && e.Code == apiv1.CodeContractExhausted && e.Facts["free"].String() != "0" {
		e.Next = next(e.Facts["product"].String(), e.Facts["free"].String())
	}
	return err
}

func completeDefinition(
	s *command.Session, c *client.Client, definition apiv1.PoolDefinition,
) (apiv1.PoolDefinition, error) {
	// The flags are applied twice. This first pass reports bad flags before the cluster is asked. It leaves out the
	// access rules, which need the pool's products.
	if err := poolfile.FromSettingFlags(s, &definition); err != nil {
		return definition, err
	}
	if definition.Contract == "" || len(definition.Products) == 0 {
		if err := completeContractAndProducts(s, c, &definition); err != nil {
			return definition, err
		}
	}
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return definition, err
	}
	definition.QueueLimit = defaults.QueueLimit
	definition.RideOut = defaults.RideOut // the partition grace period
	// The second pass overrides the defaults, and adds the access rules.
	if err := poolfile.FromFlags(s, &definition); err != nil {
		return definition, err
	}
	definition, err = pooldef.FillSizeAndCaps(s.Ctx(), c, definition)
	if client.CodeOf(err) == apiv1.CodeForbidden {
		return definition, s.Usagef("--size is missing, and your role may not look it up in the contract")
	}
	return definition, err
}

// completeContractAndProducts fills in the products if the definition names a contract. Otherwise it looks for the
// contract that grants the products. The default product has the name of the pool.
func completeContractAndProducts(s *command.Session, c *client.Client, definition *apiv1.PoolDefinition) error {
	if definition.Contract != "" {
		return fillProductsFromContract(s, c, definition)
	}
	fetchPage := func(after string) (*client.Answer[apiv1.ContractList], error) {
		return c.Contracts(s.Ctx(), client.ContractPage{After: after})
	}
	all, err := command.FetchAllPages(fetchPage, func(page *apiv1.ContractList) string { return page.Next })
	if client.CodeOf(err) == apiv1.CodeForbidden {
		return s.Usagef("--contract is missing, and your role may not look it up")
	}
	if err != nil {
		return err
	}
	if len(definition.Products) == 0 {
		definition.Products = map[string]apiv1.PoolProduct{definition.Name: {}}
	}
	return chooseContract(s, all.Value.Contracts, definition)
}

func fillProductsFromContract(s *command.Session, c *client.Client, definition *apiv1.PoolDefinition) error {
	answer, err := c.Contract(s.Ctx(), definition.Contract)
	if err != nil {
		return err
	}
	definition.Products = pooldef.Products(answer.Value)
	// A pool that is named after one of the contract's products gets only that product.
	if _, has := answer.Value.Products[definition.Name]; has {
		definition.Products = map[string]apiv1.PoolProduct{definition.Name: {}}
	}
	if len(definition.Products) == 0 {
		return command.Usagef("For named users, use `licet instance create`.",
			"%s: contract %s has no products", s.Name(), definition.Contract)
	}
	return nil
}

// chooseContract selects the only current contract that grants all of the pool's products. It fails if there are
// several, or none.
func chooseContract(s *command.Session, all []apiv1.Contract, d *apiv1.PoolDefinition) error {
	required := slices.Sorted(maps.Keys(d.Products))
	var candidates, available []string
	for _, contract := range all {
		if contract.Ends.Before(time.Now()) {
			continue
		}
		products := slices.Sorted(maps.Keys(contract.Products))
		available = append(available, products...)
		isMissing := func(name string) bool { return !slices.Contains(products, name) }
		if !slices.ContainsFunc(required, isMissing) {
			candidates = append(candidates, contract.ID)
		}
	}
	slices.Sort(available)
	availableText := "the contracts have " + cmp.Or(humanize.AbbreviateList(slices.Compact(available)), "no products")
	switch {
	case len(candidates) == 1:
		d.Contract = candidates[0]
		return nil
	case len(candidates) > 1:
		return s.Usagef("--contract is missing; the contracts %s grant %s", humanize.AbbreviateList(candidates),
			humanize.AbbreviateList(required))
	case !s.IsSet("product"):
		// The product was only guessed from the pool's name.
		return command.Usagef("For a vendor's seats, pass --product or --contract. For shared resources such as test rigs, "+
			"use `licet pool create "+d.Name+" --resources rig-a,rig-b`.",
			"%s: --product is missing; %s", s.Name(), availableText)
	}
	return command.Failf(command.ExitNotFound, "Load the vendor's contract with `licet contract apply FILE`.",
		"no current contract grants %s; %s", humanize.AbbreviateList(required), availableText)
}

// isMeantAsResourceCount reports whether the value of --resources is a number rather than a list of names. A mistyped
// number such as 3x counts too, so that it causes an error instead of becoming a name.
func isMeantAsResourceCount(value string) bool {
	firstLetter := strings.IndexFunc(value, unicode.IsLetter)
	return firstLetter < 0 || firstLetter > 0 && !strings.Contains(value, ",")
}

// readResources makes the definition a resource pool, with the number or the names that --resources gives.
func readResources(s *command.Session, definition *apiv1.PoolDefinition) (err error) {
	if s.IsSet("contract") || s.IsSet("size") {
		return s.Usagef("--resources sets the pool's size and needs no contract; omit --size and --contract")
	}
	*definition = client.OwnPool(definition.Name, 0) // a resource pool, whose size is set below
	value := s.String("resources")
	if isMeantAsResourceCount(value) {
		definition.Size, err = s.Number("resources", 1, plain.MaxSharedResources)
		return err
	}
	for name := range strings.SplitSeq(value, ",") {
		if err := signed.CheckName("--resources", name); err != nil {
			return s.Usagef("%v", err)
		}
		definition.Seats = append(definition.Seats, apiv1.OwnSeat{Name: name})
		definition.Size++
	}
	return nil
}

// isPoolFile reports whether an argument is meant as a pool's file rather than as its name.
func isPoolFile(word string) bool {
	return word == "-" || strings.ContainsAny(word, `/\`) || poolfile.HasExtension(word)
}

func notAPoolError(s *command.Session, verb string) error {
	return command.Usagef("To "+verb+" a pool from a file, use `licet pool apply -f FILE`.",
		"%s: %.80s is not the name of a pool", s.Name(), s.Args[0])
}
