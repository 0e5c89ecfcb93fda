package signed

import (
	"crypto"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file converts between a Contract and its signed document, whose payload is JSON.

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
	c := new(Contract)
	kind := Kind(document)
	if !slices.Contains(ContractKinds(), kind) {
		kind = ContractKind // verify then rejects the document for its prefix
	}
	keyID, err := verify(kind, document, vendors, c.payload(kind))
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
	return []string{ContractKind, FullContractKind, TermsContractKind, MovesContractKind, ApplicationContractKind}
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
		return &applicationContract{*c.fullForm(), c.Terms, c.Application, c.Values, c.UserOverdraft}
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

// Validate copies the decoded fields into the embedded Contract, and checks its format and content.
func (a *applicationContract) Validate() error {
	a.unpack()
	a.Contract.Terms = a.Terms
	a.Contract.Application = a.Application
	a.Contract.Values = a.Values
	a.Contract.UserOverdraft = a.UserOverdraft
	if a.Kind() != ApplicationContractKind {
		return fmt.Errorf("application, values, user_overdraft: none is set, so use %s", a.Kind())
	}
	return a.Contract.Validate()
}
