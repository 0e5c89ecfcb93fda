package rules

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/fsm/signed"
)

// This file makes the signed documents for the test scripts that check licet's rules. A script describes a document
// with arguments NAME=VALUE. altered=yes tampers with the document after signing.

// SignContract builds and signs the contract that a line of a rule script describes:
//
// contract ID revision=N AREA=N … [expiry=TIME] [grace=DAYS] [signed-by=NAME] [altered=yes].
func SignContract(ts *testscript.TestScript, args []string, keys map[string]ed25519.PrivateKey) string {
	c := &signed.Contract{
		ID: args[0], Revision: 1, Customer: "ProMyze customer", Email: "it@example.com",
		Start: Epoch, Expiry: Epoch.AddDate(1, 0, 0), Users: map[string]uint64{},
	}
	signer := "vendor"
	altered := false
	for name, value := range Pairs(ts, args[1:]) {
		switch name {
		case "signed-by":
			signer = value
		case "altered":
			altered = true
		default:
			setContractField(ts, c, name, value)
		}
	}
	document, err := c.Sign(KeyOf(signer, keys))
	if err != nil {
		ts.Fatalf("sign: %v", err)
	}
	if altered {
		document = alterPayload(document)
	}
	return document
}

// KeyOf returns the key with a name. If keys has none, it derives a vendor key from the name.
func KeyOf(name string, keys map[string]ed25519.PrivateKey) ed25519.PrivateKey {
	if key, ok := keys[name]; ok {
		return key
	}
	seed := sha256.Sum256([]byte("a vendor's key in rule scripts: " + name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// SignKeyRotation builds and signs the key rotation record that a line of a rule script describes:
//
// vendor-key [adds=NAME] [revokes=NAME] [signed-by=NAME] [expiry=TIME] [altered=yes].
func SignKeyRotation(ts *testscript.TestScript, args []string, keys map[string]ed25519.PrivateKey) string {
	s := &signed.Statement{Issued: Epoch, Expiry: Epoch.AddDate(0, 6, 0)}
	signer := "vendor"
	altered := false
	for name, value := range Pairs(ts, args) {
		switch name {
		case "adds":
			s.Adds = hex.EncodeToString(publicOf(KeyOf(value, keys)))
			s.Name = value
		case "revokes":
			s.Revokes = signed.KeyID(publicOf(KeyOf(value, keys)))
		case "signed-by":
			signer = value
		case "expiry":
			s.Expiry = Time(ts, value)
		case "altered":
			altered = true
		default:
			ts.Fatalf("vendor-key %s", name)
		}
	}
	document, err := s.Sign(KeyOf(signer, keys))
	ts.Check(err)
	if altered {
		document = alterPayload(document)
	}
	return document
}

func publicOf(key ed25519.PrivateKey) ed25519.PublicKey { return key.Public().(ed25519.PublicKey) }

func setContractField(ts *testscript.TestScript, c *signed.Contract, name, value string) {
	switch name {
	case "revision":
		c.Revision = Number(ts, value)
	case "customer":
		c.Customer = value
	case "email":
		c.Email = value
	case "start":
		c.Start = Time(ts, value)
	case "expiry":
		c.Expiry = Time(ts, value)
	case "grace":
		c.GraceDays = uint32(Number(ts, value))
	case "application":
		c.Application = value
	case "user-overdraft":
		c.UserOverdraft = map[string]uint64{"primary": Number(ts, value)}
	case "trial":
		c.TrialDays = uint32(Number(ts, value))
	case "answers": // the license requests that this revision fulfils
		for id := range strings.SplitSeq(value, ",") {
			c.Answers = append(c.Answers, Number(ts, id))
		}
	default:
		setGrant(ts, c, name, value)
	}
}

// setSeatTerms applies one of two arguments. seat.PRODUCT=KIND[:SESSIONS] says which sessions share a seat, and how
// many may. idle.PRODUCT=MINUTES sets the product's idle time.
func setSeatTerms(ts *testscript.TestScript, c *signed.Contract, name, value string) {
	term, product, _ := strings.Cut(name, ".")
	terms := c.Terms[product]
	if term == "idle" {
		terms.IdleMinutes = uint32(Number(ts, value))
	} else {
		kind, sessions, hasSessions := strings.Cut(value, ":")
		terms.Seat = signed.SeatKind(kind)
		if hasSessions {
			terms.Sessions = uint32(Number(ts, sessions))
		}
	}
	if c.Terms == nil {
		c.Terms = map[string]signed.Terms{}
	}
	c.Terms[product] = terms
}

// addProduct applies product.NAME=MODEL:QUANTITY[:OVERDRAFT], such as product.cad=floating:10.
func addProduct(ts *testscript.TestScript, c *signed.Contract, name, value string) {
	parts := strings.Split(value, ":")
	requireArgs(ts, parts, 2, "product.NAME=MODEL:QUANTITY[:OVERDRAFT]")
	p := signed.Product{Model: signed.Model(parts[0]), Quantity: Number(ts, parts[1])}
	if len(parts) == 3 {
		p.Overdraft = Number(ts, parts[2])
	}
	if c.Products == nil {
		c.Products = map[string]signed.Product{}
	}
	c.Products[name] = p
}

// addCost applies an argument such as cost.solver=4:credits, by which a seat of solver takes 4 of the product credits.
func addCost(ts *testscript.TestScript, c *signed.Contract, product, value string) {
	if c.Terms == nil {
		c.Terms = map[string]signed.Terms{}
	}
	terms := c.Terms[product]
	cost, units, _ := strings.Cut(value, ":")
	terms.Cost = Number(ts, cost)
	terms.Uses = units
	c.Terms[product] = terms
}

// alterPayload changes one character of the payload, which makes the signature invalid.
func alterPayload(document string) string {
	const distanceFromEnd = 8
	payloadEnd := strings.LastIndexByte(document, '.') // the signature follows the last dot
	at := payloadEnd - distanceFromEnd
	other := byte('A')
	if document[at] == 'A' {
		other = 'B'
	}
	return document[:at] + string(other) + document[at+1:]
}

// setGrant applies an argument about a product (TERM.PRODUCT=VALUE) or an area (AREA=N).
func setGrant(ts *testscript.TestScript, c *signed.Contract, name, value string) {
	switch kind, product, _ := strings.Cut(name, "."); {
	case kind == "product" && product != "":
		addProduct(ts, c, product, value)
	case kind == "borrow" && product != "":
		setBorrowTerms(ts, c, product, value)
	case kind == "seat" || kind == "idle":
		setSeatTerms(ts, c, name, value)
	case kind == "updates" && product != "":
		c.Updates = map[string]time.Time{product: Time(ts, value)}
	case kind == "cost" && product != "":
		addCost(ts, c, product, value)
	default:
		c.Users[name] = Number(ts, value) // the number of named users in an area
	}
}

// setBorrowTerms applies borrow.PRODUCT=DAYS, the longest time for which a seat can be borrowed. DAYS:early also allows
// returning seats early, and DAYS:N allows moving or returning N seats a year.
func setBorrowTerms(ts *testscript.TestScript, c *signed.Contract, product, value string) {
	days, option, _ := strings.Cut(value, ":")
	if c.Terms == nil {
		c.Terms = map[string]signed.Terms{}
	}
	terms := c.Terms[product]
	terms.Borrow = &signed.BorrowTerms{Days: uint32(Number(ts, days)), EarlyReturn: option == "early"}
	if option != "" && option != "early" {
		terms.Borrow.Moves = new(uint32(Number(ts, option)))
	}
	c.Terms[product] = terms
}
