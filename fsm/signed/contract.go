package signed

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Upper limits on the contents of a contract.
const (
	MaxAreas     = 64
	MaxProducts  = 1000 // for releases up to 0.7.0; see MaxLargeProducts
	MaxQuantity  = 1_000_000_000
	MaxGraceDays = 3650
	MaxAnswers   = 100
	MaxExtra     = 1000
	MaxTrialDays = 3650
)

// Never is the expiry of a perpetual contract.
var Never = time.Date(9900, 1, 1, 0, 0, 0, 0, time.UTC)

// MaxCustomer is the maximum length of a customer's name, in characters.
const MaxCustomer = 200

// Contract lists the named-user licenses and products that a vendor grants a customer (rule C1).
type Contract struct {
	ID string `json:"id"`
	// Revision numbers the versions of the contract from 1. A higher revision replaces a lower one
	// (rule C3).
	Revision uint64 `json:"revision"`
	Customer string `json:"customer"`
	// Email is the contact address, which receives the contract's notifications.
	Email string `json:"email"`
	// Start is when the contract begins, in UTC and whole seconds.
	Start time.Time `json:"start" yaml:"start,begins"`
	// Expiry is when the contract expires, in UTC and whole seconds.
	Expiry time.Time `json:"expiry" yaml:"expiry,never"`
	// GraceDays is how long everything keeps working after Expiry, in days of 24 hours (rule C5).
	GraceDays uint32 `json:"grace_days" yaml:"grace_days,omitempty"`
	// Users maps each area (a class of users) to its maximum number of active named users.
	Users map[string]uint64 `json:"users,omitempty"`
	// Products maps each product's name to its license model and number of seats.
	Products map[string]Product `json:"products,omitempty"`
	// Answers lists the ids of the license requests that this revision fulfils, in ascending order
	// (rule A7).
	Answers []uint64 `json:"answers,omitempty"`

	// The remaining fields need a newer format than ContractKind. They are hidden from JSON here, and the payload
	// types of the newer formats encode them instead.

	// TrialDays, if not 0, makes the contract a trial. A trial expires this many days of 24 hours
	// after a cluster imports it, or at Expiry if that is earlier.
	TrialDays uint32 `json:"-" yaml:"trial_days,omitempty"`
	// Extra lists additional seats for limited periods, in any order.
	Extra []Extra `json:"-" yaml:"extra,omitempty"`
	// Updates maps a product to the end of its update period: the contract covers the versions
	// released before that date (rule C7). For a product without an entry, all versions are covered.
	Updates map[string]time.Time `json:"-" yaml:"updates,omitempty"`

	// Terms maps a product to its license terms. A product without terms has no entry.
	Terms map[string]Terms `json:"-" yaml:"-"`

	// Application, if set, names the application that Users is for. The named users of a customer's contracts
	// for the same application add up (rule I8).
	Application string `json:"-" yaml:"application,omitempty"`
	// Values are custom values for that application, such as its edition (rule I11).
	Values map[string]string `json:"-" yaml:"values,omitempty"`
	// UserOverdraft maps an area to the number of named users by which use may exceed Users.
	UserOverdraft map[string]uint64 `json:"-" yaml:"user_overdraft,omitempty"`

	// Sale is nil unless package sale has written the contract.
	Sale *Sale `json:"-" yaml:"-"`
	// Uses has the allowance of each counted product.
	Uses map[string]Allowance `json:"-" yaml:"-"`
}

// Extra grants additional seats of a product for a limited period.
type Extra struct {
	Product  string `json:"product"`
	Quantity uint64 `json:"quantity"`
	// Start and Expiry are in UTC and whole seconds.
	Start  time.Time `json:"start" yaml:"start,begins"`
	Expiry time.Time `json:"expiry"`
}

// Model is a product's license model, which determines how its seats are counted.
type Model string

// The license models (rule C1). Floating seats are checked out by users. Mono and Team tokens are
// checked out by projects: a mono token allows one connection at a time, and a team token any number.
const (
	Floating Model = "floating"
	Mono     Model = "mono"
	Team     Model = "team"
)

// Product is the license model and number of seats that a contract grants for one product.
type Product struct {
	Model    Model  `json:"model"`
	Quantity uint64 `json:"quantity"`
	// Overdraft is the number of seats by which use may exceed Quantity (rule P7).
	Overdraft uint64 `json:"overdraft,omitempty"`
}

// Ends returns the end of the grace period, when everything that the contract grants stops working
// (rule C5).
func (c *Contract) Ends() time.Time { return c.Expiry.Add(time.Duration(c.GraceDays) * 24 * time.Hour) }

// ExtraAt returns the extra seats that are valid at the given time, by product. It returns nil if
// there are none.
func (c *Contract) ExtraAt(at time.Time) map[string]uint64 {
	var seats map[string]uint64
	for _, x := range c.Extra {
		if at.Before(x.Start) || !at.Before(x.Expiry) {
			continue
		}
		if seats == nil {
			seats = make(map[string]uint64)
		}
		seats[x.Product] += x.Quantity
	}
	return seats
}

// MaxName is the maximum length of the name of a contract, instance, area, product or actor, in
// bytes.
const MaxName = 64

// CheckName validates a name. It must have 1 to MaxName characters from A-Z a-z 0-9 . _ - and start
// with a letter or digit. Errors begin with the field's name.
func CheckName(field, name string) error {
	if name == "" {
		return fmt.Errorf("%s: the value is missing", field)
	}
	if len(name) > MaxName {
		return fmt.Errorf("%s: a name of %d bytes is longer than %d", field, len(name), MaxName)
	}
	for i := range len(name) {
		c := name[i]
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && (i == 0 || !strings.ContainsRune("._-", rune(c))) {
			return fmt.Errorf("%s: %q is not a valid name "+
				"(letters a to z without accents, digits, then also . _ -; no spaces)", field, name)
		}
	}
	return nil
}

// CheckEmail validates an e-mail address of at most 254 bytes. It is stricter than RFC 5322 and
// allows no quoting, comments or spaces.
func CheckEmail(field, address string) error {
	if !isEmail(address) {
		return fmt.Errorf("%s: %.80q is not an e-mail address", field, address)
	}
	return nil
}

func isEmail(address string) bool {
	const maxLocalBytes, maxAddressBytes = 64, 254
	local, domain, hasAt := strings.Cut(address, "@")
	switch {
	case !hasAt, local == "", domain == "":
		return false
	case len(local) > maxLocalBytes, len(address) > maxAddressBytes, !utf8.ValidString(address):
		return false
	case strings.HasPrefix(domain, "."), strings.HasSuffix(domain, "."), strings.Contains(domain, ".."):
		return false
	}
	isForbidden := func(r rune) bool { return !printable(r) || strings.ContainsRune(` @",;:<>()[]\`, r) }
	return !strings.ContainsFunc(local, isForbidden) && !strings.ContainsFunc(domain, isForbidden)
}

// CheckText returns an error if text is blank, is invalid UTF-8, contains control characters, or is
// longer than limit characters.
func CheckText(field, text string, limit int) error {
	switch {
	case isPlainASCII(text) && len(text) <= limit: // one pass is enough for the texts of most requests
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("%s: the value is missing", field)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return fmt.Errorf("%s: it contains unprintable characters", field)
	case utf8.RuneCountInString(text) > limit:
		return fmt.Errorf("%s: %d characters exceed the limit of %d", field, utf8.RuneCountInString(text), limit)
	}
	return nil
}

// isPlainASCII reports whether a text is printable ASCII that begins with a visible character.
func isPlainASCII(text string) bool {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' {
			return false
		}
	}
	return text != "" && text[0] != ' '
}

// checkTime requires UTC, whole seconds and a year from 1970 to 9900. RFC 3339 allows only
// four-digit years.
func checkTime(field string, t time.Time) error {
	switch {
	case t.IsZero():
		return fmt.Errorf("%s: the value is missing", field)
	case t.Location() != time.UTC || t.Nanosecond() != 0:
		return fmt.Errorf("%s: %s is not in UTC and whole seconds", field, t.Format(time.RFC3339Nano))
	case t.Year() < 1970 || t.Year() > 9900:
		return fmt.Errorf("%s: the year %d is not between 1970 and 9900", field, t.Year())
	}
	return nil
}

func checkMax(field string, n, limit uint64) error {
	return errorIf(n > limit, "%s: %d is more than %d", field, n, limit)
}

// errorIf returns the formatted error if failed is true, and otherwise nil. It lets a list of checks include a
// condition.
func errorIf(failed bool, format string, args ...any) error {
	if failed {
		return fmt.Errorf(format, args...)
	}
	return nil
}

// checkEach checks the entries of a map in the order of their names.
func checkEach[V any](entries map[string]V, check func(name string, value V) error) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		errs = append(errs, check(name, entries[name]))
	}
	return errors.Join(errs...)
}

func checkNames[V any](field string, entries map[string]V) error {
	return checkEach(entries, func(name string, _ V) error { return CheckName(field, name) })
}

func checkQuantities(field string, quantities map[string]uint64) error {
	return checkEach(quantities, func(name string, n uint64) error {
		return errors.Join(CheckName(field, name), checkMax(field+"."+name, n, MaxQuantity))
	})
}

// checkOptional is like check, but accepts an empty text.
func checkOptional(check func(field, text string) error, field, text string) error {
	if text == "" {
		return nil
	}
	return check(field, text)
}

// checkOptionalTime is like checkTime, but accepts nil.
func checkOptionalTime(field string, t *time.Time) error {
	if t == nil {
		return nil
	}
	return checkTime(field, *t)
}

// A signed document begins with a prefix, its kind, which names its format. Each contract format extends the one
// before it.
const (
	// ContractKind is the basic format.
	ContractKind = "licet-contract-v1"
	// FullContractKind adds trials, extra seats and update dates. Despite its name, it is only the second format.
	FullContractKind = "licet-contract-v2"
	// TermsContractKind adds Terms.
	TermsContractKind = "licet-contract-v3"
	// MovesContractKind adds terms that limit how often a borrowed seat can move to another machine.
	MovesContractKind = "licet-contract-v4"
	// ApplicationContractKind adds Application, Values and UserOverdraft.
	ApplicationContractKind = "licet-contract-v5"
)

// Sign validates the contract and returns it as a signed document.
func (c *Contract) Sign(vendor crypto.Signer) (string, error) {
	return sign(c.Kind(), vendor, c.payload(c.Kind()))
}

// VerifyContract verifies a contract document. It returns the contract and the id of the vendor key
// that signed it. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyContract(document string, vendors []ed25519.PublicKey) (*Contract, string, error) {
	return SignatureCheck(ed25519.Verify).VerifyContract(document, vendors)
}

// VerifyContract is like the function of that name, but leaves the signature to check.
func (check SignatureCheck) VerifyContract(document string, vendors []ed25519.PublicKey) (*Contract, string, error) {
	c := new(Contract)
	kind := Kind(document)
	if !slices.Contains(ContractKinds(), kind) {
		kind = ContractKind // verify then rejects the document for its prefix
	}
	keyID, err := check.verify(kind, document, vendors, c.payload(kind))
	if err != nil {
		return nil, "", err
	}
	return c, keyID, nil
}

// VerifyPlainContract is like VerifyContract, but accepts only the format ContractKind, as the
// earliest versions of licet did.
func VerifyPlainContract(document string, vendors []ed25519.PublicKey) (*Contract, string, error) {
	return verifyAs[Contract](ContractKind, document, vendors)
}

// ReadContract returns a document's contract without verifying the signature. Use it to read an
// archive of signed contracts, never to grant access.
func ReadContract(document string) (*Contract, error) {
	text, err := encoding.DecodeString(Payload(document))
	if err != nil || !IsContract(document) {
		return nil, fmt.Errorf("%w: it is not a signed contract", ErrMalformed)
	}
	c := new(Contract)
	return c, decode(text, c.payload(Kind(document)))
}

// Kind returns the prefix of the oldest format that can represent the contract, so that as many
// versions of licet as possible can read it.
func (c *Contract) Kind() string {
	switch {
	case len(c.Uses) > 0:
		return CountedContractKind
	case c.Sale != nil:
		return SaleContractKind
	case c.Application != "" || len(c.Values)+len(c.UserOverdraft) > 0:
		return ApplicationContractKind
	case c.hasMoves():
		return MovesContractKind
	case len(c.Terms) > 0:
		return TermsContractKind
	case c.TrialDays > 0 || len(c.Extra)+len(c.Updates) > 0:
		return FullContractKind
	}
	return ContractKind
}

// ContractKinds returns the prefixes of all contract formats, oldest first.
func ContractKinds() []string {
	return []string{
		ContractKind, FullContractKind, TermsContractKind, MovesContractKind, ApplicationContractKind, SaleContractKind,
		CountedContractKind,
	}
}

// Kind returns the prefix of a document, without verifying anything.
func Kind(document string) string {
	kind, _, _ := strings.Cut(strings.TrimSpace(document), ".")
	return kind
}

// IsContract reports whether a document has the prefix of a contract in any format.
func IsContract(document string) bool {
	return strings.Contains(document, ".") && slices.Contains(ContractKinds(), Kind(document))
}

// IsFullContract reports whether a document has the prefix FullContractKind.
func IsFullContract(document string) bool {
	return strings.HasPrefix(strings.TrimSpace(document), FullContractKind+".")
}

// Content returns a value that encodes to the same JSON as the document's payload, for display.
func (c *Contract) Content() any { return c.payload(c.Kind()) }

// payload returns the value that encodes and decodes the contract in the format of a kind.
func (c *Contract) payload(kind string) payload {
	switch kind {
	case FullContractKind:
		return c.fullForm()
	case TermsContractKind, MovesContractKind:
		return &termsContract{*c.fullForm(), c.Terms, kind}
	case ApplicationContractKind:
		return c.applicationForm()
	case SaleContractKind:
		return &saleContract{*c.applicationForm(), c.Sale}
	case CountedContractKind:
		return &countedContract{*c.applicationForm(), c.Sale, c.Uses}
	}
	return c
}

// fullContract is the JSON payload of the format FullContractKind.
//
// Like the other payload types, it repeats the fields that Contract hides from JSON. Decoding fills only these outer
// fields, and then calls Validate. Each payload's Validate therefore first copies them into the embedded Contract. It
// also rejects a document in any other format than the oldest one that can represent the contract (see Contract.Kind).
type fullContract struct {
	*Contract
	TrialDays uint32               `json:"trial_days,omitempty"`
	Extra     []Extra              `json:"extra,omitempty"`
	Updates   map[string]time.Time `json:"updates,omitempty"`
}

func (c *Contract) fullForm() *fullContract { return &fullContract{c, c.TrialDays, c.Extra, c.Updates} }

// unpack copies the decoded fields into the embedded Contract.
func (f *fullContract) unpack() {
	f.Contract.TrialDays = f.TrialDays
	f.Contract.Extra = f.Extra
	f.Contract.Updates = f.Updates
}

// Validate copies the decoded fields into the embedded Contract, and checks its format and content.
func (f *fullContract) Validate() error {
	f.unpack()
	if f.Kind() != FullContractKind {
		return fmt.Errorf("trial_days, extra, updates: none is set, so use %s", ContractKind)
	}
	return f.Contract.Validate()
}

// termsContract is the JSON payload of the formats TermsContractKind and MovesContractKind.
type termsContract struct {
	fullContract
	Terms map[string]Terms `json:"terms"`
	// declaredKind is the document's prefix.
	declaredKind string
}

// Validate copies the decoded fields into the embedded Contract, and checks its format and content.
func (t *termsContract) Validate() error {
	t.unpack()
	t.Contract.Terms = t.Terms
	neededKind := t.Kind()
	switch {
	case len(t.Terms) == 0:
		return fmt.Errorf("terms: none is set, so use %s", neededKind)
	case neededKind != t.declaredKind:
		return fmt.Errorf("terms: they require the format %s", neededKind)
	}
	return t.Contract.Validate()
}

// applicationContract is the JSON payload of the format ApplicationContractKind.
type applicationContract struct {
	fullContract
	Terms         map[string]Terms  `json:"terms,omitempty"`
	Application   string            `json:"application,omitempty"`
	Values        map[string]string `json:"values,omitempty"`
	UserOverdraft map[string]uint64 `json:"user_overdraft,omitempty"`
}

func (c *Contract) applicationForm() *applicationContract {
	return &applicationContract{*c.fullForm(), c.Terms, c.Application, c.Values, c.UserOverdraft}
}

func (a *applicationContract) unpack() {
	a.fullContract.unpack()
	a.Contract.Terms = a.Terms
	a.Contract.Application = a.Application
	a.Contract.Values = a.Values
	a.Contract.UserOverdraft = a.UserOverdraft
}

// Validate copies the decoded fields into the embedded Contract, and checks its format and content.
func (a *applicationContract) Validate() error {
	a.unpack()
	if a.Kind() != ApplicationContractKind {
		return fmt.Errorf("application, values, user_overdraft: none is set, so use %s", a.Kind())
	}
	return a.Contract.Validate()
}

// CheckContractName validates a contract's name within a cluster, which is either its id or VENDOR:ID.
// Signed documents contain only the id. Errors begin with the field's name.
func CheckContractName(field, name string) error {
	vendor, id, qualified := strings.Cut(name, ":")
	if !qualified || vendor == "" || id == "" {
		return CheckName(field, name)
	}
	if err := cmp.Or(CheckName(field, vendor), CheckName(field, id)); err != nil || len(name) <= MaxName {
		return err
	}
	// The limit also applies to both parts together, because clients of earlier releases can't hold a longer name.
	return fmt.Errorf("%s: %s has %d bytes, but the limit is %d", field, name, len(name), MaxName)
}

// Validate returns an error that lists every invalid field of the contract.
func (c *Contract) Validate() error {
	expiresTooEarly := !c.Start.IsZero() && !c.Expiry.IsZero() && !c.Start.Before(c.Expiry)
	return errors.Join(
		CheckName("id", c.ID),
		CheckText("customer", c.Customer, MaxCustomer),
		CheckEmail("email", c.Email),
		checkTime("start", c.Start),
		checkTime("expiry", c.Expiry),
		checkMax("grace_days", uint64(c.GraceDays), MaxGraceDays),
		checkMax("number of areas in users", uint64(len(c.Users)), MaxAreas),
		errorIf(len(c.Products) > MaxLargeProducts,
			"products: %d products in a contract exceed the limit of %d; put the others into a second contract",
			len(c.Products), MaxLargeProducts),
		errorIf(c.Revision == 0, "revision: it must be at least 1"),
		errorIf(expiresTooEarly, "expiry: %s is not after start %s",
			c.Expiry.Format(time.RFC3339), c.Start.Format(time.RFC3339)),
		errorIf(len(c.Users)+len(c.Products) == 0, "users, products: the contract grants nothing"),
		checkQuantities("users", c.Users),
		checkEach(c.Products, validateProduct),
		c.validateAnswers(),
		c.validateUses(),
		c.validateFull(),
		checkEach(c.Terms, c.validateTerms),
		checkValues("values", c.Values),
		errorIf(len(c.Values) > 0 && len(c.Users) == 0,
			"values: the contract has no named users; to upgrade an application without further users, "+
				"name it and add `users: {AREA: 0}`, or else put a product's values under that product"),
		checkQuantities("user_overdraft", c.UserOverdraft),
		checkEach(c.UserOverdraft, c.validateUserOverdraft),
	)
}

func (c *Contract) validateUserOverdraft(area string, overdraft uint64) error {
	users, granted := c.Users[area]
	return errors.Join(
		errorIf(!granted, "user_overdraft: %.80q is not listed under users", area),
		checkMax("users."+area+" with its overdraft", users+overdraft, MaxQuantity),
	)
}

// validateFull validates the fields that FullContractKind adds, and the application's name.
func (c *Contract) validateFull() error {
	errs := []error{
		checkMax("trial_days", uint64(c.TrialDays), MaxTrialDays),
		checkMax("number of extra lines", uint64(len(c.Extra)), MaxExtra),
		checkOptional(CheckName, "application", c.Application),
	}
	for i, extra := range c.Extra {
		field := fmt.Sprintf("extra[%d]", i)
		errs = append(errs,
			checkTime(field+".start", extra.Start),
			checkTime(field+".expiry", extra.Expiry),
			checkMax(field+".quantity", extra.Quantity, MaxQuantity),
		)
		_, granted := c.Products[extra.Product]
		switch {
		case !granted:
			errs = append(errs, fmt.Errorf("%s.product: %.80q is not listed under products; "+
				"list it there, with a quantity of 0 if it has no other seats", field, extra.Product))
		case !extra.Start.Before(extra.Expiry):
			errs = append(errs, fmt.Errorf("%s.expiry: %s is not after start %s",
				field, extra.Expiry.Format(time.RFC3339), extra.Start.Format(time.RFC3339)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Updates)) {
		_, granted := c.Products[name]
		errs = append(errs, checkTime("updates."+name, c.Updates[name]),
			errorIf(!granted, "updates: %.80q is not listed under products", name))
	}
	return errors.Join(errs...)
}

// validateAnswers requires ascending ids, so that each set of answers has only one encoding.
func (c *Contract) validateAnswers() error {
	if err := checkMax("number of answers", uint64(len(c.Answers)), MaxAnswers); err != nil {
		return err
	}
	var last uint64
	for _, id := range c.Answers {
		if id <= last {
			return fmt.Errorf("answers: %d follows %d, but the ids must be positive and in ascending order", id, last)
		}
		last = id
	}
	return nil
}

func validateProduct(name string, p Product) error {
	knownModel := p.Model == Floating || p.Model == Mono || p.Model == Team || p.Model == Counted
	return errors.Join(
		CheckName("products", name),
		checkMax("products."+name+".quantity", p.Quantity, MaxQuantity),
		checkMax("products."+name+".overdraft", p.Overdraft, MaxQuantity),
		errorIf(!knownModel, "products.%s.model: %.40q is not one of floating, mono, team, counted", name, p.Model),
	)
}
