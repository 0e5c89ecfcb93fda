package signed

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// StatementKind is the prefix of a key rotation record. LimitedKind is the prefix of a record that
// adds a key with limits.
const (
	StatementKind = "licet-vendor-v1"
	LimitedKind   = "licet-vendor-v2"
)

// MaxStatementDays is the longest time for which a key rotation record can be valid, in days of 24
// hours.
const MaxStatementDays = 366

// Statement is a key rotation record. It adds a vendor key, revokes one, or both, and is signed with
// one of the vendor's existing keys (rule C2). If it does both, the new key takes the old key's rank
// among the vendor's keys.
type Statement struct {
	// Cluster restricts the record to the cluster with this id. Empty means any cluster.
	Cluster string `json:"cluster,omitempty"`
	// Adds is the public key to add, in hex, and Name is its name. Both may be empty.
	Adds string `json:"adds,omitempty"`
	Name string `json:"name,omitempty"`
	// Revokes is the id of the key to revoke. It may be empty.
	Revokes string `json:"revokes,omitempty"`
	// Issued is when the record was created. Clusters accept it until Expiry. Both are in UTC and
	// whole seconds.
	Issued time.Time `json:"issued"`
	Expiry time.Time `json:"expiry"`
	// Limits restricts what the added key may sign, for example for a reseller. Nil means no
	// limits. The format of StatementKind has no such field, so limitedStatement encodes it.
	Limits *Limits `json:"-"`
}

// spareName is the name of the key in a spare key's record.
const spareName = "spare"

// SpareStatement returns the key rotation record that makes a key the spare of the key that signs it (rule C9).
//
// A spare may first be needed after many years, when its signer is lost. Released clusters and programs reject a record
// that spans more than MaxStatementDays, but none compares Issued with the time, so this record is postdated.
func SpareStatement(spare ed25519.PublicKey) *Statement {
	return &Statement{
		Adds: hex.EncodeToString(spare), Name: spareName, Issued: Never.AddDate(0, 0, -1), Expiry: Never,
	}
}

// AddsSpare reports whether the record is a spare key's (rule C9). Such a record comes from SpareStatement, or from
// `licet vendor keygen --name` of release 0.8.0, which differs only in being issued at the time of signing.
func (s *Statement) AddsSpare() bool {
	unlimited := s.Limits == nil || s.Limits.Nominal()
	return s.Name == spareName && s.Revokes == "" && unlimited && s.Expiry.Equal(s.Issued.AddDate(0, 0, 1))
}

// limitedStatement is the JSON payload of a statement with limits.
type limitedStatement struct {
	*Statement
	Limits *Limits `json:"limits"`
}

// Validate copies the decoded limits into the embedded Statement, and then validates it.
func (s *limitedStatement) Validate() error {
	if s.Statement == nil || s.Limits == nil {
		return errors.New("limits: the value is missing")
	}
	s.Statement.Limits = s.Limits
	return s.Statement.Validate()
}

// Sign validates the key rotation record and returns it as a signed document.
func (s *Statement) Sign(vendor crypto.Signer) (string, error) {
	if s.Limits != nil {
		return sign(LimitedKind, vendor, &limitedStatement{s, s.Limits})
	}
	return sign(StatementKind, vendor, s)
}

// VerifyStatement verifies a key rotation record. It returns the content and the id of the vendor key
// that signed it. The caller must check Expiry. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature.
func VerifyStatement(document string, vendors []ed25519.PublicKey) (*Statement, string, error) {
	if !strings.HasPrefix(strings.TrimSpace(document), LimitedKind+".") {
		return VerifyPlainStatement(document, vendors)
	}
	s, keyID, err := verifyAs[limitedStatement](LimitedKind, document, vendors)
	if err != nil {
		return nil, "", err
	}
	return s.Statement, keyID, nil
}

// VerifyPlainStatement is like VerifyStatement, but rejects records with limits, as the earliest
// versions of licet did.
func VerifyPlainStatement(document string, vendors []ed25519.PublicKey) (*Statement, string, error) {
	return verifyAs[Statement](StatementKind, document, vendors)
}

// ReadStatement returns the content of a key rotation record without verifying the signature. Use it
// only for stored records that were verified earlier.
func ReadStatement(document string) (*Statement, error) {
	text, err := encoding.DecodeString(Payload(document))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: the payload is not base64url", ErrMalformed)
	case strings.HasPrefix(document, LimitedKind+"."):
		s := new(limitedStatement)
		err = decode(text, s)
		return s.Statement, err
	}
	s := new(Statement)
	return s, decode(text, s)
}

// AddedKey returns Adds decoded from hex, or nil if the record adds no key.
func (s *Statement) AddedKey() ed25519.PublicKey {
	if s.Adds == "" {
		return nil
	}
	return publicKey(s.Adds)
}

// Validate returns an error that lists every invalid field of the key rotation record.
func (s *Statement) Validate() error {
	errs := []error{
		checkTime("issued", s.Issued),
		checkTime("expiry", s.Expiry),
		checkOptional(CheckName, "cluster", s.Cluster),
	}
	switch {
	case s.Adds == "" && s.Revokes == "":
		errs = append(errs, errors.New("adds, revokes: at least one of them is required"))
	case s.Adds != "":
		errs = append(errs, checkHex32("adds", s.Adds), CheckName("name", s.Name))
	case s.Name != "":
		errs = append(errs, errors.New("name: it is only allowed when a key is added"))
	}
	switch {
	case s.Limits == nil: // limits are optional
	case s.Adds == "" || s.Revokes != "":
		errs = append(errs, errors.New("limits: they are only allowed when a key is added and none is revoked"))
	default:
		errs = append(errs, s.Limits.validate())
	}
	if s.Revokes != "" {
		key := s.AddedKey()
		errs = append(errs,
			CheckKeyID("revokes", s.Revokes),
			errorIf(key != nil && KeyID(key) == s.Revokes, "adds, revokes: both are the same key"),
		)
	}
	if latest := s.Issued.AddDate(0, 0, MaxStatementDays); !s.Issued.Before(s.Expiry) || latest.Before(s.Expiry) {
		errs = append(errs, fmt.Errorf("expiry: it must be after issued, by at most %d days", MaxStatementDays))
	}
	return errors.Join(errs...)
}

// CheckKeyID validates a key id. Errors begin with the field's name.
func CheckKeyID(field, id string) error {
	if raw, err := hex.DecodeString(id); err != nil || len(raw) != keyIDBytes || hex.EncodeToString(raw) != id {
		return fmt.Errorf("%s: %.40q is not 16 lower-case hex digits", field, id)
	}
	return nil
}

// Limits restricts the contracts that a key, such as a reseller's, may sign, by customer, quantity and end date. A
// limited key can't sign key rotation records, except to revoke itself.
type Limits struct {
	// Customers lists the allowed values for a contract's customer. Empty means any customer.
	Customers []string `json:"customers,omitempty"`
	// Users and Products are the maximum quantities that one contract may grant for each area and
	// product. They include extra seats and overdraft, and count sessions. Areas and products that are
	// not listed can't be granted.
	Users    map[string]uint64 `json:"users,omitempty"`
	Products map[string]uint64 `json:"products,omitempty"`
	// Until is the latest allowed end of a contract's grace period, in UTC and whole seconds.
	Until time.Time `json:"until"`
}

// NominalLimits returns a special value that stands for "no limits"; Nominal recognises it. It exists for programs
// built with the client library of release 0.2.0, which ignore key rotation records without limits. To make them
// accept an unrestricted key, the vendor gives its record these limits.
func NominalLimits() *Limits { return &Limits{Products: map[string]uint64{"any": 0}, Until: Never} }

// Nominal reports whether l equals NominalLimits. It returns false for nil.
func (l *Limits) Nominal() bool {
	if l == nil || len(l.Customers) > 0 || len(l.Users) > 0 {
		return false
	}
	return l.Until.Equal(Never) && maps.Equal(l.Products, NominalLimits().Products)
}

// Excess describes how a contract exceeds its signer's limits.
type Excess struct {
	// What names the contract's field, such as products.editor. Asked is its value, and Allowed is
	// the limit.
	What, Asked, Allowed string
}

// Exceeded returns the first limit that the contract exceeds, or nil. Custom values always exceed the limits, because
// only the vendor knows what they grant.
func (l *Limits) Exceeded(c *Contract) *Excess {
	excess := l.periodExceeded(c)
	if c.Sale == nil {
		return excess
	}
	for _, period := range c.LaterPeriods() {
		excess = cmp.Or(excess, l.periodExceeded(period))
	}
	return cmp.Or(excess, l.ordersExceeded(c.Sale))
}

func (l *Limits) endExceeded(end time.Time) *Excess {
	switch {
	case !l.Until.Before(end):
		return nil
	case end.Before(Never):
		return &Excess{"end", end.Format(time.RFC3339), l.Until.Format(time.RFC3339)}
	}
	return &Excess{"end", "never", l.Until.Format(time.RFC3339)}
}

func (l *Limits) periodExceeded(c *Contract) *Excess {
	if len(l.Customers) > 0 && !slices.Contains(l.Customers, c.Customer) {
		return &Excess{"customer", c.Customer, strings.Join(l.Customers, ", ")}
	}
	if len(c.Uses) > 0 { // the limits count seats and users at one time, which says nothing of uses
		return &Excess{"counted products", strings.Join(c.CountedProducts(), ", "), "none"}
	}
	if len(c.Values) > 0 {
		return &Excess{"values", strings.Join(slices.Sorted(maps.Keys(c.Values)), ", "), "none"}
	}
	if x := l.endExceeded(c.Ends()); x != nil {
		return x
	}
	for _, area := range slices.Sorted(maps.Keys(c.Users)) {
		if n := c.Users[area] + c.UserOverdraft[area]; n > l.Users[area] {
			return &Excess{"users." + area, strconv.FormatUint(n, 10), strconv.FormatUint(l.Users[area], 10)}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Products)) {
		if x := l.productExceeded(c, name); x != nil {
			return x
		}
	}
	return nil
}

// productExceeded checks one product of a contract against the limits. It counts the sessions that can run at once, so
// that a reseller can't get round the limit with a low cost in units, or with seats that several sessions share.
func (l *Limits) productExceeded(c *Contract, name string) *Excess {
	terms := c.Terms[name]
	seats := c.maxUsableSeats(name)
	sessions := seats * uint64(terms.Sessions) // terms.Sessions is the limit per seat, or 0 if there is none
	field := "products." + name
	allowed := strconv.FormatUint(l.Products[name], 10)
	switch {
	case len(terms.Values) > 0:
		return &Excess{field + ".values", strings.Join(slices.Sorted(maps.Keys(terms.Values)), ", "), "none"}
	case seats > l.Products[name]:
		return &Excess{field, strconv.FormatUint(seats, 10), allowed}
	case terms.Seat != SeatSession && terms.Sessions == 0:
		return &Excess{field, "any number of sessions", allowed}
	case sessions > l.Products[name]:
		return &Excess{field, strconv.FormatUint(sessions, 10) + " sessions", allowed}
	}
	return nil
}

// maxUsableSeats is like maxSeats, but also handles a product that is paid for in units. For example, 100 units at a
// cost of 5 allow 20 seats. The quantity of such a product is only a cap on its seats, and 0 means no cap.
func (c *Contract) maxUsableSeats(product string) uint64 {
	terms := c.Terms[product]
	quantity := c.maxSeats(product)
	if terms.Cost == 0 {
		return quantity
	}
	affordable := c.maxSeats(terms.Uses) / terms.Cost
	if quantity == 0 {
		return affordable
	}
	return min(quantity, affordable)
}

// maxSeats returns an upper bound on the seats that the contract grants for a product at any time.
func (c *Contract) maxSeats(product string) uint64 {
	line := c.Products[product]
	n := line.Quantity + line.Overdraft
	for _, x := range c.Extra {
		if x.Product == product {
			n += x.Quantity
		}
	}
	return n
}

func (l *Limits) validate() error {
	errs := []error{
		checkTime("limits.until", l.Until),
		checkMax("number of customers", uint64(len(l.Customers)), MaxLimits),
		checkMax("number of areas in limits.users", uint64(len(l.Users)), MaxAreas),
		checkMax("number of limits.products", uint64(len(l.Products)), MaxLimits),
	}
	for _, customer := range l.Customers {
		errs = append(errs, CheckText("limits.customers", customer, MaxCustomer))
	}
	errs = append(errs,
		checkQuantities("limits.users", l.Users),
		checkQuantities("limits.products", l.Products),
		errorIf(len(l.Users)+len(l.Products) == 0, "limits: they must allow at least one area or product"),
	)
	return errors.Join(errs...)
}

// MaxLimits is the maximum number of customers, and of products, in a key's limits. It is small
// because every proof includes the limits.
const MaxLimits = 50
