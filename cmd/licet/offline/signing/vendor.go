// Package signing has the commands for signed documents: `licet vendor`, which creates keys and signs
// contracts, and `licet verify`. It is not a stable API.
package signing

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Vendor is `licet vendor`.
func Vendor() *cli.Command {
	return command.Group("vendor", "sign and renew the contracts that you sell; needs no cluster",
		command.Verb{
			Name: "keygen", Usage: "generate a key pair for signing contracts", Run: runKeygen,
			Flags: []cli.Flag{
				command.StringFlag("dir", "`DIRECTORY` for vendor.key and vendor.pub (default: the current directory)"),
				command.StringFlag("name", "also make your own cluster trust the key, as vendor `NAME`"),
				command.BoolFlag("password", "encrypt vendor.key with a password, "+
					"which licet prompts for or reads from "+command.PasswordVariable),
			},
			About: "Keep vendor.key secret. Send vendor.pub to your customers, who add it to their cluster with\n" +
				"`licet contract vendor add`. Existing keys are never overwritten.\n\n" +
				"If you host the licenses yourself, log in and add --name. The cluster gets only the public key.\n" +
				"The command also writes NAME.licet, with the cluster's addresses and CA for your application,\n" +
				"and vendor-spare.key, which takes over if vendor.key is lost or stolen. Keep it somewhere else.\n" +
				"Customers who run their own cluster also need vendor-spare.record, which never expires.\n" +
				"It uses existing keys, so you can run it again after an error or a change of address.",
		}.Command(),
		command.Verb{
			Name: "sign", Usage: "sign a contract", Args: []string{"CONTRACT.yaml"}, Run: runSign,
			Flags: SignerFlags(command.StringFlag("out", "write the signed contract to `FILE`")),
			About: contractFileHelp + "\n\n" + signerHelp,
		}.Command(),
		command.Verb{
			Name: "verify", Usage: "verify a signed contract and show its contents", Args: []string{"FILE"},
			Run: runVerifyContract,
			Flags: []cli.Flag{&cli.StringFlag{
				Name: "public-key", Aliases: []string{"key"}, Usage: "`FILE` with the vendor's public key",
			}},
			About: "Exits with status 3 if the contract is not genuine.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the signed contracts in a directory, ordered by expiry",
			Empty: command.Empty{Items: "signed contracts", Next: "`licet vendor sign FILE` signs one."},
			Args:  []string{"[DIRECTORY]"}, Run: runList,
			About: "Reads the .contract files in DIRECTORY, or in the current directory, without verifying their\n" +
				"signatures.\n" +
				"UPDATES is the earliest date on which updates expire for one of the products. A contract is\n" +
				"sorted by that date if it comes before the contract's own end.\n" +
				"STATE shows whether a revision has not begun yet, or which revision follows it. A revision that\n" +
				"is followed by another is listed next to it.",
		}.Command(),
		command.Verb{
			Name: "renew", Usage: "renew contracts in bulk", Args: []string{"LIST"}, Run: runRenew,
			Flags: SignerFlags(command.StringFlag("dir",
				"`DIRECTORY` with the contracts (default: the current directory)")),
			About: renewHelp + signerHelp,
		}.Command(),
		endorseVerb().Command(),
	)
}

// runSign signs a contract file.
func runSign(s *command.Session) error {
	if s.String("key") == "" {
		return s.Usagef("--key is missing")
	}
	source, err := readSource(s, "CONTRACT.yaml", s.Args[0])
	if err != nil {
		return err
	}
	contract := source.contract
	key, err := LoadSigner(s, "")
	if err != nil {
		return err
	}
	last, err := source.lastSigned(s.String("out"), source.signedFile())
	if err != nil {
		return err
	}
	if err := source.sign(s, last, key); err != nil {
		return s.Usagef("%v", err)
	}
	if !s.IsSet("out") {
		err = s.Write([]byte(source.document + "\n"))
	} else if err = source.checkOverwrite(s, s.String("out")); err == nil {
		err = source.save(s, s.String("out"))
	}
	if err != nil {
		return err
	}
	noteTerms(s, contract)
	// The remaining messages are only for people, who get the short output format, and not for scripts.
	if !s.Short() {
		return nil
	}
	if source.cluster == nil {
		s.Note("contract %s has no cluster_key, so applications that check your vendor key will reject its seats",
			contract.ID)
	}
	if !s.IsSet("out") {
		return nil // standard output has the contract, so add nothing to it
	}
	return s.PrintValue(nil, func(p *command.Page) {
		p.Confirm("sign", "contract %s, revision %d, into %s", contract.ID, contract.Revision, s.String("out"))
	})
}

// noteTerms warns of effects of license terms that may surprise the vendor.
func noteTerms(s *command.Session, c *signed.Contract) {
	for _, name := range slices.Sorted(maps.Keys(c.Terms)) {
		terms := c.Terms[name]
		if terms.Seat == signed.SeatPerson && terms.Sessions == 0 {
			s.Note("%s has `seat: person`, so everybody who shares a login, such as root in containers, shares one "+
				"seat; set `sessions` to limit that, or use `seat: person_machine`", name)
		}
		if borrow := terms.Borrow; borrow != nil && borrow.Moves == nil && borrow.Days > 0 && !borrow.EarlyReturn {
			s.Note("borrowed seats of %s can't be returned early or revoked; set `early_return: true` to allow that",
				name)
		}
	}
}

func runVerifyContract(s *command.Session) error {
	key, err := readTrustedKeys(s, signed.ParsePublicKey)
	if err != nil {
		return err
	}
	text, err := s.ReadFile("FILE", s.Args[0], command.MaxInputSize)
	if err != nil {
		return err
	}
	document, binding, err := s.ExtractContract(string(text))
	if err != nil {
		return err
	}
	if document == "" {
		return command.Failf(command.ExitRefused, "Ask the vendor to send the document again.", "%s is empty",
			s.Args[0])
	}
	contract, keyID, err := signed.VerifyContract(document, []ed25519.PublicKey{key})
	if err != nil {
		return command.Failf(command.ExitRefused, "Ask the vendor for the document, and for the matching public key.",
			"%s is not genuine: %s", s.Args[0], signed.Explain(err.Error()))
	}
	cluster, err := describeBoundCluster(binding, contract.ID, key)
	if err != nil {
		return command.Failf(command.ExitRefused, "Ask the vendor to sign the contract again.",
			"%s: its binding to a cluster is not genuine: %v", s.Args[0], err)
	}
	return s.PrintValue(contract.Content(), func(p *command.Page) { showContract(p, contract, keyID, cluster) })
}

// describeBoundCluster verifies a contract's binding, if it has one, and says which cluster may use the contract.
func describeBoundCluster(binding, contractID string, vendorKey ed25519.PublicKey) (string, error) {
	if binding == "" {
		return "any", nil
	}
	verified, _, err := signed.VerifyBinding(binding, []ed25519.PublicKey{vendorKey})
	if err != nil {
		return "", err
	}
	if verified.Contract != contractID {
		return "", fmt.Errorf("it is for contract %s", verified.Contract)
	}
	return "with key " + signed.KeyID(verified.PublicKey()), nil
}

func showContract(p *command.Page, c *signed.Contract, keyID, cluster string) {
	p.Fields(
		"contract", c.ID,
		"revision", c.Revision,
		"customer", c.Customer,
		"e-mail", c.Email,
		"start", noun.FirstDay(c.Start),
		"expiry|expiry|", c.Expiry,
		"grace|grace|", fmt.Sprintf("%d days", c.GraceDays),
		"ends|ends|", c.Ends(),
		"||valid until", humanize.LastDayWithGrace(c.Expiry, c.Ends()),
		"application", c.Application,
		"values", noun.FormatCustomValues(c.Values),
		"trial", noun.DescribeTrial(c.TrialDays),
		"vendor key", keyID,
		"cluster", cluster,
		"signature", "genuine",
	)
	if len(c.Users) > 0 {
		showAreas(p, "MAX", c.Users)
	}
	if len(c.UserOverdraft) > 0 {
		showAreas(p, "OVERDRAFT", c.UserOverdraft)
	}
	if len(c.Products) > 0 {
		var rows [][]any
		for _, name := range slices.Sorted(maps.Keys(c.Products)) {
			product := c.Products[name]
			if a, counted := c.Uses[name]; counted {
				product.Quantity, product.Overdraft = a.Quantity, a.Overdraft
			}
			rows = append(rows, []any{name, product.Model, product.Quantity, product.Overdraft})
		}
		p.Line("")
		p.Table([]string{"PRODUCT", "MODEL", "QUANTITY", "OVERDRAFT"}, rows)
	}
	for _, name := range c.CountedProducts() {
		addLines(p, noun.DescribeUseTerms(name, noun.AllowanceOf(c.Uses[name])))
	}
	for _, extra := range c.Extra {
		p.Line("%s", noun.DescribeExtraSeats(extra.Product, extra.Quantity, extra.Start, extra.Expiry))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Updates)) {
		p.Line("%s", noun.DescribeUpdates(name, c.Updates[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Terms)) {
		addLines(p, noun.DescribeTerms(name, noun.TermsOf(c.Terms[name])))
	}
}
