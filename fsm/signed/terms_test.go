package signed

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// termsExample sells the solver by units, and the viewer by person.
func termsExample() *Contract {
	c := testContract()
	c.Users = nil
	c.Products = map[string]Product{
		"units": {Model: Floating, Quantity: 100}, "solver": {Model: Floating},
		"viewer": {Model: Floating, Quantity: 10},
	}
	c.Terms = map[string]Terms{
		"solver": {Uses: "units", Cost: 42, Borrow: &BorrowTerms{}},
		"viewer": {
			Seat: SeatPerson, Sessions: 4, IdleMinutes: 30, Borrow: &BorrowTerms{Days: 14, EarlyReturn: true},
			Values: map[string]string{"edition": "pro"},
		},
	}
	return c
}

func TestTermsHaveOneForm(t *testing.T) {
	document := mustSign(t, termsExample(), vendor)
	if got, _, err := VerifyContract(document, publicKeys(vendor)); err != nil || !reflect.DeepEqual(got, termsExample()) {
		t.Fatalf("VerifyContract = %+v, %v, want %+v", got, err, termsExample())
	}
	for name, text := range map[string]string{
		"terms in the second format": seal(FullContractKind, vendor, payloadText(t, document)),
		"no terms in the third":      seal(TermsContractKind, vendor, payloadText(t, mustSign(t, testContract(), vendor))),
		"null":                       seal(TermsContractKind, vendor, "null"),
	} {
		if _, _, err := VerifyContract(text, publicKeys(vendor)); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v, want ErrMalformed", name, err)
		}
	}
}

func TestTermsAreValidated(t *testing.T) {
	values := func(n, length int) map[string]string {
		m := map[string]string{}
		for i := range n {
			m[fmt.Sprint("v", i)] = strings.Repeat("é", length)
		}
		return m
	}
	for _, tt := range []struct {
		product string
		terms   Terms
		says    string
	}{
		{
			"viewer", Terms{
				Seat: SeatMachine, Sessions: MaxSessions, IdleMinutes: MaxIdleMinutes,
				Borrow: &BorrowTerms{Days: MaxBorrowDays}, Values: values(MaxValues, MaxValue),
			}, "",
		},
		{"viewer", Terms{Uses: "units", Cost: MaxQuantity}, ""},
		{"viewer", Terms{}, "sets no term"},
		{"nothing", Terms{Seat: SeatPerson}, `"nothing" is not listed under products`},
		{"viewer", Terms{Seat: "site"}, "is not one of"},
		{"viewer", Terms{Sessions: 2}, "each session takes its own seat"},
		{"viewer", Terms{Seat: SeatPerson, Sessions: MaxSessions + 1}, "sessions: 10001 is more"},
		{"viewer", Terms{IdleMinutes: MaxIdleMinutes + 1}, "idle_minutes"},
		{"viewer", Terms{Borrow: &BorrowTerms{Days: MaxBorrowDays + 1}}, "borrow.days: 3651"},
		{"viewer", Terms{Borrow: &BorrowTerms{EarlyReturn: true}}, "0 forbids borrowing"},
		{"viewer", Terms{Values: values(MaxValues+1, 1)}, "17 is more than 16"},
		{"viewer", Terms{Values: values(1, MaxValue+1)}, "201 characters"},
		{"viewer", Terms{Values: map[string]string{"Edition": "pro"}}, "not a valid name"},
		{"viewer", Terms{Values: map[string]string{"edition": "a\nb"}}, "unprintable"},
		{"viewer", Terms{Uses: "units"}, "cost: the value is missing"},
		{"viewer", Terms{Cost: 1}, "uses: the value is missing"},
		{"viewer", Terms{Uses: "coins", Cost: 1}, `"coins" is not listed under products`},
		{"viewer", Terms{Uses: "solver", Cost: 1}, "itself uses units"},
		{"viewer", Terms{Uses: "viewer", Cost: 1}, "itself uses units"},
		{"units", Terms{Seat: SeatPerson}, "must not set seat"},
	} {
		c := termsExample()
		c.Terms[tt.product] = tt.terms
		if err := c.Validate(); (err == nil) != (tt.says == "") || !strings.Contains(fmt.Sprint(err), tt.says) {
			t.Errorf("%s with %+v: %v instead of %q", tt.product, tt.terms, err, tt.says)
		}
	}
}

// C2: terms give a limited key no more than its limits say.
func TestLimitsCountTerms(t *testing.T) {
	limits := &Limits{Products: map[string]uint64{"units": 100, "solver": 2, "viewer": 40}, Until: Never}
	for _, tt := range []struct {
		product string
		terms   Terms
		asked   string
	}{
		{"solver", Terms{Uses: "units", Cost: 34}, ""},
		{"solver", Terms{Uses: "units", Cost: 33}, "3"},
		{"viewer", Terms{Uses: "units", Cost: 1}, ""},
		{"viewer", Terms{Seat: SeatPerson, Sessions: 4}, ""},
		{"viewer", Terms{Seat: SeatPerson, Sessions: 5}, "50 sessions"},
		{"viewer", Terms{Seat: SeatMachine}, "any number of sessions"},
		{"viewer", Terms{Values: map[string]string{"edition": "pro"}}, "edition"},
	} {
		c := termsExample()
		c.Terms = map[string]Terms{tt.product: tt.terms}
		if x := limits.Exceeded(c); (x == nil) != (tt.asked == "") || x != nil && x.Asked != tt.asked {
			t.Errorf("%s with %+v: %+v instead of %q", tt.product, tt.terms, x, tt.asked)
		}
	}
}

// C9: a limited key passes no trust on, and a proof has a bounded number of statements.
func TestStatementsInAProof(t *testing.T) {
	third := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	adds := func(by, key ed25519.PrivateKey, limits *Limits) string {
		s := testStatement()
		s.Adds, s.Revokes, s.Limits = hex.EncodeToString(publicKeys(key)[0]), "", limits
		return mustSign(t, s, by)
	}
	binding := mustSign(t, testContract().Bind(publicKeys(cluster)[0]), third)
	rest := " " + binding + " " + mustSign(t, &Proof{Binding: Sum([]byte(binding)), SHA256: Sum(nil)}, cluster)
	reseller := &Limits{Products: map[string]uint64{"viewer": 1}, Until: Never}
	direct := []string{adds(vendor, third, nil)}
	for name, tt := range map[string]struct {
		statements []string
		proven     bool
	}{
		"two steps":              {[]string{adds(vendor, stranger, nil), adds(stranger, third, nil)}, true},
		"through nominal limits": {[]string{adds(vendor, stranger, NominalLimits()), adds(stranger, third, reseller)}, true},
		"through a reseller":     {[]string{adds(vendor, stranger, reseller), adds(stranger, third, nil)}, false},
		"a missing step":         {[]string{adds(stranger, third, nil)}, false},
		"the wrong way round":    {[]string{adds(third, vendor, nil)}, false},
		"at the limit":           {slices.Repeat(direct, MaxStatements), true},
		"beyond the limit":       {slices.Repeat(direct, MaxStatements+1), false},
	} {
		if _, err := VerifyProof(strings.Join(tt.statements, " ")+rest, publicKeys(vendor), "", nil); (err == nil) != tt.proven {
			t.Errorf("%s: got the error %v, want proven: %t", name, err, tt.proven)
		}
	}
}
