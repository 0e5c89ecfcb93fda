package admin

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// A sale is `licet customer add --product`, which writes the contract itself. It reads the customer's contracts, signs
// the next revision of the one for the product, and sends it as one order, as a shop would. Its flags say what the
// customer has afterwards, so a repeat sells nothing twice. If another seller comes in between, the revision's number
// is taken, and the cluster rejects the order.

const newKeyAdvice = "For a new one, run `licet token create key --license-key --customer CUSTOMER`."

// maxReference leaves room in the API's limit for the suffix of a reduction.
const maxReference = 200

// reducedSuffix marks a reduction, which often has the reference of its purchase, and is no repeat of it.
const reducedSuffix = " (reduced)"

func saleFlags() []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("product", "sell `PRODUCT` to CUSTOMER, without a contract file"),
		command.StringFlag("seats", "the customer can activate `N` computers in total (default 1)"),
		command.StringFlag("expires", "the license's last `DAY`, such as 2027-12-31, or never"),
		command.StringFlag("trial-days", "start a trial of `N` days, instead of --expires"),
		command.StringFlag("grace-days", "the license keeps working for `N` days after it expires"),
		command.StringFlag("updates-until", "cover only the releases up to `DAY`; never removes this limit"),
		command.StringFlag("email", "the customer's e-mail `ADDRESS`, if CUSTOMER is a name"),
		command.StringFlag("offline-days", "a computer works for `N` days without a network (default 30)"),
		command.StringFlag("moves", "allow `N` moves to another computer a year (default: 3 for each seat)"),
		command.BoolFlag("reduce", "allow fewer seats or an earlier date than the customer has bought"),
		command.StringFlag("order", "your `REFERENCE` for this payment; a repeat with it changes nothing"),
		command.StringFlag("contract", "change the contract `ID`, if the customer has several for the product"),
	}, signing.SignerFlags()...)
}

// sale is the order that a sale's flags describe.
type sale struct {
	*command.Session
	product    string
	key        crypto.Signer
	clusterKey ed25519.PublicKey

	// held has the customer's contracts for the product before the sale. The sale starts from stored, which is nil if
	// there are none.
	held   []apiv1.Contract
	stored *apiv1.Contract
	// previous is the document of stored, and contract is the one to sign.
	previous, contract *signed.Contract
	// isKnownOrder is set if the cluster already has the order's reference.
	isKnownOrder bool
}

// prepare puts the sale's signed contract into an order.
func (s *sale) prepare(order *apiv1.CustomerOrder) (err error) {
	if err := signed.CheckName("--product", s.product); err != nil {
		return s.Usagef("%v", err)
	}
	if err := s.CheckNotEmpty("order", "contract"); err != nil {
		return err
	}
	if err := signed.CheckText("--order", s.String("order"), maxReference); err != nil && s.IsSet("order") {
		return s.Usagef("%v", err)
	}
	const defaultKey = "vendor.key"
	if _, err := os.Stat(defaultKey); s.String("key") == "" && errors.Is(err, os.ErrNotExist) {
		return command.Usagef("Pass your key or your spare key with --key. "+
			"If you never had one, run `licet vendor keygen --name NAME`.",
			"there is no %s in this directory", defaultKey)
	}
	if s.key, err = signing.LoadSigner(s.Session, defaultKey); err != nil {
		return err
	}

	c, err := s.Client()
	if err != nil {
		return err
	}
	public, _ := s.key.Public().(ed25519.PublicKey) // LoadSigner accepts no other kind
	var vendor string
	if vendor, s.clusterKey, err = s.findKeys(c, signed.KeyID(public)); err != nil {
		return err
	}
	customer, err := s.findCustomer(c)
	if err != nil {
		return err
	}

	order.Reference = s.String("order")
	if order.Reference != "" && s.Bool("reduce") {
		order.Reference += reducedSuffix
	}
	if err := s.writeContract(customer, vendor, order.Reference); err != nil {
		return err
	}
	order.Existing = order.Existing || s.stored != nil
	s.reshareKeyLimit(c, *order)
	return s.sign(order)
}

// sign numbers the contract, and signs it for this cluster.
func (s *sale) sign(order *apiv1.CustomerOrder) (err error) {
	contract := *s.contract
	switch {
	case s.previous == nil || s.previous.ID != contract.ID:
		contract.Revision = 1
	case s.changesContract():
		contract.Revision = max(contract.Revision, s.stored.HighestRevision) + 1
		contract.Answers = nil
	}
	if order.Document, err = signing.SignAndBind(&contract, s.clusterKey, s.key); err != nil {
		return s.Usagef("%v", err)
	}
	return nil
}

// findKeys returns the name of the vendor that owns a key, and the key to which contracts are bound.
func (s *sale) findKeys(c *client.Client, id string) (vendor string, cluster ed25519.PublicKey, err error) {
	answer, err := c.Keys(s.Ctx())
	if err != nil {
		return "", nil, err
	}
	keys := answer.Value
	i := slices.IndexFunc(keys.VendorKeys, func(k apiv1.PublicKey) bool { return k.ID == id })
	if i < 0 || len(keys.SigningKeys) == 0 {
		return "", nil, command.Failf(command.ExitRefused,
			"If the key was revoked, pass the one that replaced it with --key. If you have rebuilt the cluster, "+
				"restore its backup first. If it is your first key, run `licet vendor keygen --name NAME` in its directory.",
			"the cluster doesn't trust vendor key %s", id)
	}
	cluster, err = signed.ParsePublicKey([]byte(keys.SigningKeys[0].Pem))
	return keys.VendorKeys[i].Vendor, cluster, err
}

// send places the order. Only the cluster knows the limits of a reseller's key, so send learns them from its refusals.
func (s *sale) send(order apiv1.CustomerOrder) (*client.Answer[apiv1.CustomerSetup], error) {
	for {
		answer, err := command.Change1(s.Session, (*client.Client).AddCustomer, order).Send()
		if err == nil {
			if setup := &answer.Value; setup.InForce != nil && !s.isOver(*setup.InForce) {
				setup.Warnings = slices.Concat(setup.Warnings,
					s.revivalWarning(*setup.InForce), s.carryOverWarning(*setup.InForce), s.poolWarnings(*setup))
			}
			return answer, nil
		}
		e, ok := errors.AsType[*client.Error](err)
		if !ok {
			return nil, err
		}
		what, allowed := e.Facts["what"].String(), e.Facts["allowed"].String()
		if e.Code != apiv1.CodeVendorKeyLimited || !s.fitKeyLimit(what, allowed) {
			s.explain(e)
			return nil, err
		}
		if err := s.sign(&order); err != nil {
			return nil, err
		}
	}
}

// revivalWarning is for a repeated payment without a reference, which looks like a new purchase after a refund.
func (s *sale) revivalWarning(after apiv1.Contract) []string {
	if s.stored == nil || s.IsSet("order") {
		return nil
	}
	hasEnded := func(c apiv1.Contract) bool { return s.isOver(c) && (c.TrialDays > 0) == (after.TrialDays > 0) }
	if !slices.ContainsFunc(s.held, hasEnded) || !s.isOver(*s.stored) && s.stored.TrialDays == after.TrialDays {
		return nil
	}
	if after.TrialDays > 0 {
		return []string{"An earlier trial of " + s.product + " had ended, and the customer now gets more time."}
	}
	return []string{"This sale brings back a license that had ended, perhaps by a refund. " +
		"With --order, a repeated payment changes nothing."}
}

// carryOverWarning is for a late renewal, because a shop's refund can look like an expiry.
func (s *sale) carryOverWarning(after apiv1.Contract) []string {
	if s.stored == nil || !s.stored.Ended || s.startsAfresh() {
		return nil
	}
	var kept []string
	product := after.Products[s.product]
	if product.Quantity > 1 && !s.IsSet("seats") {
		kept = append(kept, fmt.Sprint("--seats ", product.Quantity))
	}
	if after.GraceDays > 0 && !s.IsSet("grace-days") {
		kept = append(kept, fmt.Sprint("--grace-days ", after.GraceDays))
	}
	if product.UpdatesUntil != nil && !s.IsSet("updates-until") {
		kept = append(kept, "updates until "+humanize.LastDay(*product.UpdatesUntil))
	}
	if kept == nil {
		return nil
	}
	return []string{"This sale keeps the terms of the license that had ended: " + strings.Join(kept, ", ") + "."}
}

// poolWarnings reports the limits from --size and --valid-until. The cluster takes them as intended, but the summary
// describes the contract alone.
func (s *sale) poolWarnings(setup apiv1.CustomerSetup) (list []string) {
	for _, pool := range setup.Pools {
		d, seats := pool.Definition, setup.InForce.Products[s.product].Quantity
		if s.IsSet("size") && d.Size < seats {
			list = append(list, fmt.Sprintf("Pool %s grants only %d of the %d seats.", d.Name, d.Size, seats))
		}
		if s.IsSet("valid-until") && d.ValidUntil != nil && d.ValidUntil.Before(setup.InForce.Expiry) {
			list = append(list, fmt.Sprintf("Pool %s expires on %s, before the contract does.",
				d.Name, humanize.LastDay(*d.ValidUntil)))
		}
	}
	return list
}

// describe says what a contract grants of the product.
func (s *sale) describe(c apiv1.Contract) string {
	product := c.Products[s.product]
	text := humanize.Plural(product.Quantity, "seat") + " of " + s.product
	if c.Waits {
		text += " from " + humanize.FirstDay(c.Start)
	}
	if c.TrialDays > 0 {
		text += " for a trial of " + humanize.Plural(c.TrialDays, "day") + ","
	}
	if c.Expiry.Equal(signed.Never) {
		text += " without an expiry"
	} else {
		text += " until " + humanize.LastDayWithGrace(c.Expiry, c.Ends)
	}
	if product.UpdatesUntil != nil {
		text += ", with updates until " + humanize.LastDay(*product.UpdatesUntil)
	}
	return text
}

// summary puts the cluster's answer into words for a vendor who knows nothing of contracts and pools.
func (s *sale) summary(setup apiv1.CustomerSetup) []string {
	if setup.State == apiv1.CustomerRemoved {
		return []string{setup.Name + " was removed, so nothing changes. To bring them back, change --expires."}
	}
	c := *setup.InForce
	seats := c.Products[s.product].Quantity
	lines := s.changeNote(setup)

	if c.Next != nil {
		lines = append(lines, "A further revision of their contract starts on "+humanize.FirstDay(c.Next.Start)+".")
	}
	for _, other := range s.held {
		if other.ID != c.ID && !s.isOver(other) {
			lines = append(lines, fmt.Sprintf("They still have %s, from contract %s.", s.describe(other), other.ID))
			seats += other.Products[s.product].Quantity
		}
	}
	if s.isOver(c) {
		return append(lines, "An activated computer can keep working until its offline days are over.")
	}

	lines = append(lines, s.termsNote(c)...)
	for _, pool := range setup.Pools {
		if _, hasProduct := pool.Use.Products[s.product]; hasProduct && s.stored != nil { // a first sale stays simple
			lines = append(lines, "Their seats are in pool "+pool.Definition.Name+".")
		}
	}
	if setup.State == apiv1.CustomerSuspended {
		lines = append(lines, noun.StillSuspendedNote)
	}
	return slices.Concat(lines, s.excessNote(setup, seats), s.keyNote(setup))
}

// changeNote says what the customer has now, and what they had before.
func (s *sale) changeNote(setup apiv1.CustomerSetup) []string {
	c := *setup.InForce
	lines := []string{setup.Name + " has " + s.describe(c) + "."}
	if s.isOver(c) {
		lines[0] = fmt.Sprintf("The license of %s for %s has ended.", setup.Name, s.product)
	}
	switch {
	case s.isKnownOrder:
		lines[0] += " Order " + s.String("order") + " was already added, so nothing changes."
		if s.isOver(c) && !s.isRefund() {
			lines = append(lines, "To bring the license back, use another reference in --order.")
		}
	case setup.Repeated:
		lines[0] += " They had this already, so nothing changes."
	case s.stored != nil && !s.isOver(*s.stored) && s.describe(*s.stored) != s.describe(c):
		lines = append(lines, "Before, they had "+s.describe(*s.stored)+".")
		if s.isOver(c) && c.TrialDays == 0 {
			lines = append(lines, s.refundNote()...)
		}
	}
	return lines
}

// refundNote names the other orders that a refund ends, and says how to correct it.
func (s *sale) refundNote() (lines []string) {
	known, own := s.stored.References, s.String("order")
	if own != "" && !slices.Contains(known, own) {
		lines = append(lines, "No sale of this license had the reference "+own+".")
	}
	others := slices.DeleteFunc(slices.Clone(known), func(reference string) bool {
		return reference == own || strings.HasSuffix(reference, reducedSuffix) ||
			slices.Contains(known, reference+reducedSuffix)
	})
	if len(others) > 0 {
		slices.Reverse(others) // a long list loses its end, so the latest come first
		lines = append(lines, "This also ends what they bought with other orders: "+humanize.AbbreviateList(others)+".")
	}
	return append(lines,
		"If they should keep any of it, sell that again with all its flags, and with another reference in --order.")
}

// termsNote describes the terms for activated computers, which a shop's contract may lack.
func (s *sale) termsNote(c apiv1.Contract) (lines []string) {
	terms := c.Products[s.product].Terms
	if terms == nil {
		return nil
	}
	if terms.BorrowDays != nil && terms.Moves != nil {
		offlineDays := min(*terms.BorrowDays, cmp.Or(c.TrialDays, *terms.BorrowDays))
		lines = append(lines,
			fmt.Sprintf("A computer works offline for up to %s. The license allows %s to another computer a year.",
				humanize.Plural(offlineDays, "day"), humanize.Plural(*terms.Moves, "move")))
	}
	if terms.Sessions > 0 {
		lines = append(lines, "Each seat allows "+humanize.Plural(terms.Sessions, "running program")+" at once.")
	}
	return lines
}

// excessNote says what happens if a reduction leaves more activated computers than seats.
func (s *sale) excessNote(setup apiv1.CustomerSetup, seats uint64) []string {
	var used uint64
	for _, pool := range setup.Pools {
		used += pool.Use.Products[s.product].Used
	}
	if used <= seats || !s.Bool("reduce") && !s.startsAfresh() {
		return nil
	}
	return []string{
		fmt.Sprintf("%d computers are activated, and can keep working until their offline days are over.", used),
		fmt.Sprintf("No seat can move until you revoke %d of them, or their days are over.", used-seats),
		"See `licet lease list " + setup.Pools[0].Definition.Name + "`, and run `licet lease revoke NUMBER`.",
	}
}

// keyNote says what has become of an existing customer's license key.
func (s *sale) keyNote(setup apiv1.CustomerSetup) []string {
	if setup.Desktops != nil {
		if setup.Repeated || s.previous == nil && !s.Bool("existing") {
			return nil
		}
		return []string{"The customer had no valid license key, so this change issues a new one."}
	}
	s.Context.Context = client.WithCustomer(s.Ctx(), setup.Customer)
	isKey := func(t apiv1.Token) bool {
		return roles.Role(t.Role) == roles.Client && (t.Expires == nil || t.Expires.After(time.Now()))
	}
	note := "The customer's license key stays the same. "
	if tokens, err := queryTokens(s.Session).Send(); err != nil { // a shop may sell, but not list tokens
		note = "This sale issues no license key. "
	} else if !slices.ContainsFunc(tokens.Value.Tokens, isKey) {
		note = "The customer's license key was revoked or has expired. "
	}
	return []string{note + newKeyAdvice}
}

// explain replaces the cluster's advice, which is for vendors who sign contract files.
func (s *sale) explain(e *client.Error) {
	switch e.Code {
	case apiv1.CodeCustomerExists:
		e.Detail = fmt.Sprintf("%s is already a customer, but has no earlier sale of %s to change.",
			s.Args[0], s.product)
		e.Next = "Check the product's name. To sell it in addition to what they have, add --existing."
		e.Raw = nil
	case apiv1.CodeRevisionConflict, apiv1.CodeRevisionStale:
		e.Next = "Somebody else has just changed this license. Run the command again."
		e.Raw = nil
	}
}
