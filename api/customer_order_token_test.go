package api_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
)

const (
	asShop     = `"role":"operator","only":"shop"`
	asOperator = `"role":"operator"`
)

// colleague returns the holder of a new token, which expires so many days after epoch, or never for 0.
func (f *fixture) colleague(role string, days int) visitor {
	if days > 0 {
		role += fmt.Sprintf(`,"expires":%q`, epoch.AddDate(0, 0, days).Format(time.RFC3339))
	}
	return visitor{f, token, ""}.makes(role)
}

func (x visitor) order(document string) apiv1.CustomerSetup {
	x.f.t.Helper()
	return into[apiv1.CustomerSetup](x.ask("POST", "customers", `{"document":"`+document+`"}`).want(200))
}

// orderWithSellersKey sells the contract "bolt", and returns a key as releases up to 0.7.0 have stored it. Such a key
// has no origin, and its secret comes from the seller, the document and the hour.
func (x visitor) orderWithSellersKey(document string, expiryMs int64) string {
	f := x.f
	f.t.Helper()
	f.atStep(orderSteps-1, func() { f.node.refuse = refusals.New(refusals.NotInitialised) })
	x.ask("POST", "customers", `{"document":"`+document+`"}`)
	f.node.refuse = nil

	seller := f.node.view().ForCustomer("Bolt").Tokens(0, 1)[0].CreatedBy
	step := fmt.Sprintln("bolt", signed.Payload(document), []any{tokens.KeyName, f.node.Wall().Unix() / 3600})
	secret, _ := f.node.TokenSecret(seller, "order "+api.HashRequestID(step))
	hash := sha256.Sum256(secret)
	command, err := fsm.NewCommand(seller, "key", fsm.BodyOf(&fsmpb.CreateToken{
		Name: tokens.KeyName, Role: string(roles.Client), Hash: hash[:], ExpiryMs: expiryMs,
		Scope: &fsmpb.TokenScope{Customer: "Bolt", Pools: []string{roles.AllPools}},
	}))
	if err != nil {
		f.t.Fatal(err)
	}
	if outcome, err := f.node.apply(command); err != nil || outcome.Refusal != nil {
		f.t.Fatalf("storing the key: %v, %v", err, outcome.GetRefusal())
	}
	return connection.TokenText(f.node.view().LastToken(), secret)
}

func keyIn(setup apiv1.CustomerSetup) string {
	if setup.Desktops == nil {
		return ""
	}
	return setup.Desktops.Token
}

func (f *fixture) wantKey(key string, status int) {
	f.t.Helper()
	visitor{f, key, ""}.ask("GET", "tokens/self", "").want(status)
}

func (f *fixture) revokeKey(x *apiv1.Token) {
	f.t.Helper()
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", x.ID)}).want(200)
}

// M13, R1: wherever the order is interrupted, the key outlasts the seller's token, and the administrator's doesn't.
func TestKeyOutlastsTheSeller(t *testing.T) {
	document := purchase(t, "bolt", 1, "Bolt", 5)
	for _, role := range []string{asShop, asOperator} {
		for step := range orderSteps {
			f := newFixture(t)
			seller := f.colleague(role, 10)
			f.atStep(step, func() { f.node.fail = codedError{"no_leader", "nobody leads", time.Second} })
			seller.ask("POST", "customers", `{"document":"`+document+`"}`).refused(apiv1.CodeOutcomeUnknown)
			f.node.fail = nil
			sold := seller.order(document)

			f.daysPass(11)
			f.fromDesktop(sold, "cad", "").want(201)
			f.wantKey(sold.Administrator.Token, 401)
		}
	}
}

// R1: an operator with an expiry gets no lasting key by sending somebody else's contract again.
func TestLoadedContractGivesNoLastingKey(t *testing.T) {
	f, document := newFixture(t), purchase(t, "bolt", 1, "Bolt", 5)
	carl := f.colleague(asOperator, 10)
	f.interrupt(3, "POST", "/v1/customers", shopOrder{Document: document})
	got := carl.order(document)
	if !strings.Contains(fmt.Sprint(got.Warnings), "--expires never") {
		t.Errorf("warnings = %q, want one about the key's expiry", got.Warnings)
	}
	f.daysPass(11)
	f.wantKey(keyIn(got), 401)
}

// M13.
func TestWhoGetsTheKeyAgain(t *testing.T) {
	document := purchase(t, "bolt", 1, "Bolt", 5)
	for kind, sell := range map[string]func(visitor) string{
		"a buyer's key":  func(seller visitor) string { return keyIn(seller.order(document)) },
		"a seller's key": func(seller visitor) string { return seller.orderWithSellersKey(document, 0) },
	} {
		f := newFixture(t)
		seller := f.colleague(asShop, 0)
		key := sell(seller)
		f.daysPass(9)
		for name, x := range map[string]struct {
			caller visitor
			want   string
		}{
			"the seller":                 {seller, key},
			"a full operator":            {f.colleague(asOperator, 0), key},
			"another shop":               {f.colleague(asShop, 0), ""},
			"an operator with an expiry": {f.colleague(asOperator, 20), ""},
		} {
			got := x.caller.order(document)
			if keyIn(got) != x.want || !got.Repeated || (got.Administrator != nil) != (x.caller == seller) {
				t.Errorf("for %s, %s gets %+v", kind, name, got)
			}
		}
		f.wantKey(key, 200)
	}
}

// M13: the fixtures derive secrets alike, as a cluster and its rebuilt successor do.
func TestKeyDependsOnlyOnTheBuyer(t *testing.T) {
	lost, rebuilt := newFixture(t), newFixture(t)
	bolt := keyIn(lost.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5), LicenseKey: true}))
	core := keyIn(lost.onboard(shopOrder{Document: purchase(t, "core", 1, "Core", 5)}))
	dale := keyIn(lost.onboard(shopOrder{Document: purchase(t, "dale", 1, "Dale", 5)}))

	rebuilt.daysPass(3)
	seller := rebuilt.colleague(asShop, 0)
	rebuilt.wantKey(core, 401)
	if keyIn(seller.order(purchase(t, "core", 1, "Core", 5))) != core {
		t.Error("the sale to Core gives another key")
	}
	if keyIn(seller.order(purchase(t, "bolt", 2, "Bolt", 6))) != bolt {
		t.Error("Bolt's renewal gives another key")
	}
	seller.order(purchase(t, "dale", 1, "Dale", 5, func(c *signed.Contract) { c.Email = "namesake@example.com" }))
	rebuilt.wantKey(dale, 401)
	for customer, key := range map[string]string{"Bolt": bolt, "Core": core} {
		self := into[apiv1.Principal](visitor{rebuilt, key, ""}.ask("GET", "tokens/self", "").want(200))
		if self.Customer != customer {
			t.Errorf("the key of %s is now that of %s", customer, self.Customer)
		}
	}
}

// M13.
func TestRevokedKeyNeverComesBack(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "core", 1, "Core", 5)}) // quotas need a second customer
	x := shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)}
	first := f.onboard(x)
	f.revokeKey(first.Desktops)
	for range contracts.MaxCustomerRevokedTokens {
		f.revokeKey(new(into[apiv1.Token](f.send("POST", "/v1/tokens", apiv1.TokenCreation{
			Name: "t", Role: "site-operator", Customer: "Bolt",
		}).want(201))))
	}
	if f.node.view().TokenEvenIfRevoked(first.Desktops.ID) != nil {
		t.Fatal("the cluster still remembers the revoked token")
	}
	if again := f.onboard(x); again.Desktops != nil || !again.Repeated {
		t.Errorf("a repeat gives %+v", again)
	}

	// A renewal gives a new key, even if it is interrupted.
	renewal := shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 5)}
	f.interrupt(2, "POST", "/v1/customers", renewal)
	second := f.onboard(renewal)
	f.wantKey(keyIn(second), 200)
	f.wantKey(keyIn(first), 401)
}

// M13: a copy of the order creates the key, which is revoked before the first copy gets that far.
func TestRevocationOvertakesAnOrder(t *testing.T) {
	f, x := newFixture(t), shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)}
	other := f.colleague(asOperator, 0)
	var key *apiv1.Token
	f.atStep(3, func() {
		key = other.order(x.Document).Desktops
		f.revokeKey(key)
	})
	f.send("POST", "/v1/customers", x).refused(apiv1.CodeInvalid)
	f.wantKey(key.Token, 401)
}

// R1.
func TestLiftingTheExpiryOfAKey(t *testing.T) {
	const lift = `{"never_expires":true}`
	f, document := newFixture(t), purchase(t, "bolt", 1, "Bolt", 5)
	seller := f.colleague(asShop, 10)
	seller.orderWithSellersKey(document, epoch.AddDate(0, 0, 10).UnixMilli())
	sold := seller.order(document)
	path := fmt.Sprint("tokens/", sold.Desktops.ID)
	operator := f.colleague(asOperator, 0)
	administrator := operator.makes(`"role":"site-operator","customer":"Bolt"`)
	for _, caller := range []visitor{f.colleague(asOperator, 20), administrator} {
		caller.ask("PATCH", path, lift).refused(apiv1.CodeForbidden)
	}

	f.daysPass(11)
	f.wantKey(keyIn(sold), 401)
	operator.ask("PATCH", fmt.Sprint("tokens/", sold.Administrator.ID), lift).refused(apiv1.CodeInvalid)
	operator.ask("PATCH", path, lift).want(200)
	f.fromDesktop(sold, "cad", "").want(201)
}

func TestPrivateBuyerReadsOfTheirLicense(t *testing.T) {
	f := newFixture(t)
	ann := f.onboard(shopOrder{Document: purchase(t, "order-17", 1, "ann@example.com", 1, expiringIn(5))})
	bolt := f.onboard(shopOrder{Document: purchase(t, "order-18", 1, "Bolt", 1, expiringIn(5))})
	check := func(code apiv1.Code) {
		t.Helper()
		private := f.fromDesktop(ann, "cad", "").refused(code)
		company := f.fromDesktop(bolt, "cad", "").refused(code)
		text := private.Detail + private.Next
		if strings.Contains(text, "order-17") || strings.Contains(text, "ontract") {
			t.Errorf("the private buyer reads %q", text)
		}
		if !strings.Contains(company.Detail, "order-18") {
			t.Errorf("the company reads %q", company.Detail)
		}
	}
	f.fromDesktop(ann, "cad", "").want(201)
	f.fromDesktop(bolt, "cad", "").want(201)
	check(apiv1.CodePoolFull)
	f.daysPass(40)
	check(apiv1.CodeContractEnded)
}
