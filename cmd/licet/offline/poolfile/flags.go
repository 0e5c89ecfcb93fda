package poolfile

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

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
		&cli.StringSliceFlag{
			Name:  "product",
			Usage: "serve `PRODUCT[=CAP]`, with at most CAP seats; you can repeat the flag",
		},
		&cli.StringFlag{
			Name: "limit-each", Usage: "limit each user to `N` seats (or units) at a time; 0 removes the limit",
		},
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
	fieldsErr := s.ReadFields(noun.PoolDefinitionFields, d)
	limitErr := applyLimitFlag(s, d)
	productsErr := applyProductFlags(s, d)
	followErr := applyFollowFlag(s, d)
	return cmp.Or(fieldsErr, limitErr, productsErr, followErr) // the first error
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
	// --product normally adds to the pool's products. In `licet pool create`, it replaces those that came from a file
	// or a default.
	mayReplace := s.Bool("replace-products") || s.Command.Name == "create"
	replacesAll := mayReplace && len(products) > 0
	if d.Products == nil || replacesAll {
		d.Products = products
	} else {
		maps.Copy(d.Products, products)
	}
	for _, name := range command.SplitItems(s.StringSlice("remove-product")) {
		if err := checkProduct(s, "--remove-product", d, name); err != nil {
			return err
		}
		delete(d.Products, name)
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
		if hasCap {
			var err error
			if product.Cap, err = parseCap(s, name, capText); err != nil {
				return nil, err
			}
		}
		products[name] = product
	}
	return products, nil
}

// parseCap parses the number in PRODUCT=CAP. It rejects "cad=1,000", because a comma also separates products.
func parseCap(s *command.Session, product, text string) (uint64, error) {
	if first, rest, hasComma := strings.Cut(text, ","); hasComma {
		return 0, s.Usagef("--product: %s=%s is ambiguous: it could mean a cap of %s, "+
			"or a cap of %s and a product %s; write the number without commas, or repeat --product",
			product, text, humanize.StripSeparators(text), first, rest)
	}
	limit, err := humanize.ParseUint(text, 0, signed.MaxQuantity)
	if err != nil {
		return 0, s.Usagef("--product: %s: %v", product, err)
	}
	return limit, nil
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

// eachPerson names the limit that --limit-each sets.
const eachPerson = "each-person"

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
	d.Limits = slices.DeleteFunc(d.Limits, func(x apiv1.SeatLimit) bool { return x.Name == eachPerson })
	if seats > 0 {
		d.Limits = append(d.Limits, apiv1.SeatLimit{Name: eachPerson, Seats: seats, Each: "person"})
	}
	return nil
}
