package admin

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"reflect"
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

// A sale is `licet customer add --product`, which writes the contract itself. Its flags say what the customer has
// afterwards, and the contract's id follows from the customer and the product, so a repeat sells nothing twice.

const (
	defaultOfflineDays = 30
	movesPerSeat       = 3
	newKeyAdvice       = "For a new one, run `licet token create key --license-key --customer CUSTOMER`."
)

func saleFlags() []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("product", "sell `PRODUCT` to CUSTOMER, without a contract file"),
		command.StringFlag("seats", "the customer can activate `N` computers in total (default 1)"),
		command.StringFlag("expires", "the license's last `DAY`, such as 2027-12-31, or never"),
		command.StringFlag("trial-days", "start a trial of `N` days, instead of --expires"),
		command.StringFlag("email", "the customer's e-mail `ADDRESS`, if CUSTOMER is a name"),
		command.StringFlag("offline-days", "a computer works for `N` days without a network (default 30)"),
		command.StringFlag("moves", "allow `N` moves to another computer a year (default: 3 for each seat)"),
		command.BoolFlag("reduce", "allow fewer seats or an earlier expiry than the customer has bought"),
	}, signing.SignerFlags()...)
}

// sale is the contract that a sale's flags describe.
type sale struct {
	*command.Session
	product string
	// previous is the contract that the cluster has, or nil.
	previous, contract *signed.Contract
}

// sign builds the sale's contract, and returns it signed and bound to the cluster.
func (s *sale) sign() (string, error) {
	if err := signed.CheckName("--product", s.product); err != nil {
		return "", s.Usagef("%v", err)
	}
	const defaultKey = "vendor.key"
	if _, err := os.Stat(defaultKey); s.String("key") == "" && errors.Is(err, os.ErrNotExist) {
		return "", command.Usagef("Pass your key with --key. If you have none, run `licet vendor keygen --name NAME`.",
			"there is no %s in this directory", defaultKey)
	}
	key, err := signing.LoadSigner(s.Session, defaultKey)
	if err != nil {
		return "", err
	}
	c, err := s.Client()
	if err != nil {
		return "", err
	}
	public, _ := key.Public().(ed25519.PublicKey) // LoadSigner accepts no other kind
	vendor, clusterKey, err := s.findKeys(c, signed.KeyID(public))
	if err != nil {
		return "", err
	}
	if err := s.findContract(c, vendor); err != nil {
		return "", err
	}
	if err := cmp.Or(s.setPeriod(), s.setSeats(), s.checkChange()); err != nil {
		return "", err
	}
	if !reflect.DeepEqual(s.previous, s.contract) {
		s.contract.Revision++
	}
	document, err := signing.SignAndBind(s.contract, clusterKey, key)
	if err != nil {
		return "", s.Usagef("%v", err)
	}
	return document, nil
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
			"Pass the right key with --key, or run `licet vendor keygen --name NAME` in this key's directory.",
			"the cluster doesn't trust vendor key %s", id)
	}
	cluster, err = signed.ParsePublicKey([]byte(keys.SigningKeys[0].Pem))
	return keys.VendorKeys[i].Vendor, cluster, err
}

func isNotFound(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Status == http.StatusNotFound
}

// findCustomer returns the customer's id and e-mail address, also after a rename.
func (s *sale) findCustomer(c *client.Client) (id, email string, err error) {
	id = strings.TrimSpace(s.Args[0])
	if err := signed.CheckText("CUSTOMER", id, signed.MaxCustomer); err != nil {
		return "", "", s.Usagef("%v", err)
	}
	if signed.CheckEmail("", id) == nil {
		id = strings.ToLower(id)
		email = id
	}
	if known, err := c.Customer(s.Ctx(), id); err == nil {
		id = known.Value.ID
		email = cmp.Or(known.Value.ContactAddress, email)
	} else if !isNotFound(err) {
		return "", "", err
	}
	given := s.String("email")
	if given != "" && email != "" && !strings.EqualFold(given, email) {
		return "", "", command.Failf(command.ExitRefused,
			"If this is another buyer, choose another name. Otherwise, leave out --email.",
			"customer %q has the address %s", id, email)
	}
	return id, cmp.Or(email, given), nil
}

// findContract starts from the customer's contract for the product, or else from the defaults.
func (s *sale) findContract(c *client.Client, vendor string) error {
	customer, email, err := s.findCustomer(c)
	if err != nil {
		return err
	}
	id := fmt.Sprintf("%.16s-%.6x", s.product, sha256.Sum256([]byte(s.product+" "+customer)))
	stored, err := c.Contract(s.Ctx(), humanize.JoinNonEmpty(":", vendor, id))
	if isNotFound(err) {
		if email == "" {
			return command.Usagef("For a new customer, add --email. `licet customer list` shows the others.",
				"%q is neither a customer nor an e-mail address", customer)
		}
		const day = 24 * time.Hour
		borrow := &signed.BorrowTerms{Days: defaultOfflineDays, Moves: new(uint32(movesPerSeat))}
		s.contract = &signed.Contract{
			ID: id, Customer: customer, Email: email,
			// Starting yesterday allows for a wrong clock, and for a refund on the day of the sale.
			Start:    time.Now().UTC().Truncate(day).Add(-day),
			Products: map[string]signed.Product{s.product: {Model: signed.Floating, Quantity: 1}},
			Terms:    map[string]signed.Terms{s.product: {Seat: signed.SeatMachine, Borrow: borrow}},
		}
		return nil
	}
	if err != nil {
		return err
	}
	document, _, _ := strings.Cut(stored.Value.Document, "\n")
	if s.previous, err = signed.ReadContract(document); err != nil {
		return err
	}
	if borrow := s.previous.Terms[s.product].Borrow; stored.Value.Next != nil || borrow == nil || borrow.Moves == nil {
		return command.Failf(command.ExitRefused, "Sign its next revision with `licet vendor sign`, and add that file.",
			"contract %s was changed with a contract file", stored.Value.ID)
	}
	s.contract, err = signed.ReadContract(document)
	return err
}

// number returns the value of a flag, or current without the flag.
func (s *sale) number(flag string, current, minimum, maximum uint32) (uint32, error) {
	if !s.IsSet(flag) {
		return current, nil
	}
	n, err := s.Number(flag, uint64(minimum), uint64(maximum))
	return uint32(n), err //nolint:gosec // G115: it is within its bounds
}

func (s *sale) setPeriod() (err error) {
	c := s.contract
	isPurchase, isTrial := s.IsSet("expires"), s.IsSet("trial-days")
	if !isPurchase && !isTrial && s.previous != nil {
		return nil
	}
	if isPurchase == isTrial {
		return s.Usagef("give either --expires, with a date or never, or --trial-days")
	}
	c.Expiry = signed.Never
	c.TrialDays, err = s.number("trial-days", 0, 1, signed.MaxTrialDays)
	if isTrial || s.String("expires") == humanize.Never {
		return err
	}
	c.Expiry, err = s.EndTime("expires")
	if err == nil && c.Expiry.Before(time.Now()) && !s.Bool("reduce") {
		return s.Usagef("--expires: %s is in the past; to end a license, add --reduce", s.String("expires"))
	}
	return err
}

func (s *sale) setSeats() error {
	product := s.contract.Products[s.product]
	borrow := s.contract.Terms[s.product].Borrow
	before := uint32(product.Quantity) //nolint:gosec // G115: it is at most MaxQuantity
	seats, seatsErr := s.number("seats", before, 1, signed.MaxQuantity)
	if *borrow.Moves == before*movesPerSeat {
		*borrow.Moves = seats * movesPerSeat
	}
	product.Quantity = uint64(seats)
	s.contract.Products[s.product] = product
	var daysErr, movesErr error
	borrow.Days, daysErr = s.number("offline-days", borrow.Days, 1, client.Longest)
	*borrow.Moves, movesErr = s.number("moves", *borrow.Moves, 0, math.MaxUint32)
	return cmp.Or(seatsErr, daysErr, movesErr)
}

// checkChange keeps a late repeat of an earlier sale from taking away what the customer has paid for.
func (s *sale) checkChange() error {
	old, c := s.previous, s.contract
	if old == nil || old.TrialDays > 0 {
		return nil
	}
	isLess := c.Expiry.Before(old.Expiry) || c.Products[s.product].Quantity < old.Products[s.product].Quantity
	switch {
	case c.TrialDays > 0:
		return command.Failf(command.ExitRefused, "To give them more time, use --expires.",
			"%s has already bought %s, and can't start a trial", s.Args[0], s.describe(old))
	case isLess && !s.Bool("reduce"):
		return command.Failf(command.ExitRefused,
			"Give the new total of seats and the new last day. If you mean to sell less, add --reduce.",
			"%s has %s, and would be left with %s", s.Args[0], s.describe(old), s.describe(c))
	}
	return nil
}

func (s *sale) describe(c *signed.Contract) string {
	seats := humanize.Plural(c.Products[s.product].Quantity, "seat") + " of " + s.product
	switch {
	case c.TrialDays > 0:
		return seats + " for a trial of " + humanize.Plural(c.TrialDays, "day")
	case c.Expiry.Equal(signed.Never):
		return seats + " without an expiry"
	}
	return seats + " until " + humanize.LastDay(c.Expiry)
}

// summary describes the result to a vendor who knows nothing of contracts and pools.
func (s *sale) summary(setup apiv1.CustomerSetup) []string {
	if setup.State == apiv1.CustomerRemoved {
		return []string{setup.Name + " was removed, so nothing changes. To bring them back, change --expires."}
	}
	if !s.contract.Expiry.After(time.Now()) {
		return []string{
			fmt.Sprintf("The license of %s for %s has ended.", setup.Name, s.product),
			"An activated computer can keep working until its offline days are over.",
		}
	}
	borrow := s.contract.Terms[s.product].Borrow
	offlineDays := min(borrow.Days, cmp.Or(s.contract.TrialDays, borrow.Days))
	lines := []string{
		setup.Name + " has " + s.describe(s.contract) + ".",
		fmt.Sprintf("A computer works offline for up to %s. The license allows %s to another computer a year.",
			humanize.Plural(offlineDays, "day"), humanize.Plural(*borrow.Moves, "move")),
	}
	if setup.Repeated {
		lines[0] += " They had this already, so nothing changes."
	}
	if setup.State == apiv1.CustomerSuspended {
		lines = append(lines, noun.StillSuspendedNote)
	}
	return slices.Concat(lines, s.excessNote(setup), s.keyNote(setup))
}

// excessNote says what happens if a reduction leaves more activated computers than seats.
func (s *sale) excessNote(setup apiv1.CustomerSetup) []string {
	var used uint64
	for _, pool := range setup.Pools {
		used += pool.Use.Products[s.product].Used
	}
	seats := s.contract.Products[s.product].Quantity
	if used <= seats || !s.Bool("reduce") {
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
