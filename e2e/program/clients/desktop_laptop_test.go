package clients

import (
	"html"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// K4, C8, C10: a customer's administrator moves an activated seat to a new laptop, if the vendor allows it.
func TestSeatMovesToANewLaptop(t *testing.T) {
	t.Parallel()
	c, seat := StartCluster(t, Setup{Nodes: Sites[:1]}), SeatProgram(t)
	sell := func(revision int, early string) {
		terms := "trial_days: 9\nproducts:\n  cad: {model: floating, quantity: 1, borrow: {days: 30, early_return: " + early + "}}\n"
		c.Fails(0, "contract", "apply", c.Write("acme.contract", c.Sign(ContractYAML("acme", revision, 1)+terms)))
	}
	sell(1, "false")
	c.Fails(0, "pool", "apply", c.Write("pool.yaml",
		"{name: desk, contract: acme, size: 1, products: {cad: {max_checkout_days: 365}}}"))
	c.Fails(0, "token", "create", "desks", "--role", "client", "--pools", "*", "--connection", c.Path("desk.licet"))
	hers := c.TokenFor(apiv1.TokenCreation{Name: "admin", Role: "site-operator", Customer: "ACME SARL"}).Token
	admin := []string{"LICET_ENDPOINTS=" + c.Endpoints()[0], "LICET_TOKEN=" + hers}
	laptop := func(name string) []string {
		return []string{
			"HOME=" + c.Path(name), "XDG_CONFIG_HOME=" + c.Path(name), "LICET_CONNECTION=" + c.Path("desk.licet"),
		}
	}
	wants := func(by string, env []string, code int, part, line string) {
		t.Helper()
		if got, out, errs := RunBy(t, by, env, strings.Fields(line)...); got != code ||
			!strings.Contains(out+errs, part) {
			t.Fatalf("%s: wanted exit code %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	const activate = "borrow cad --days longest --client "
	wants(seat, laptop("old"), 0, "The trial is valid until", activate+"old")
	wants(seat, laptop("new"), 3, "1 of 1", activate+"new")
	wants(Program, admin, 3, "does not allow returning cad early", "lease revoke 1")
	sell(2, "true")
	wants(Program, admin, 0, "has ended", "lease revoke 1")
	wants(seat, laptop("new"), 0, "on new until", activate+"new")

	// The old laptop goes on until it asks again.
	wants(seat, laptop("old"), 0, "", "run desk cad --client old -- true")
	wants(seat, laptop("old"), 3, "1 of 1", activate+"old")
	wants(seat, laptop("old"), 4, "has no borrowed seat", "return cad --client old")

	v, form := SignedIn(c.Nodes[0], hers), url.Values{}
	v.Wants(200, "/seats/2/end", "/pools/desk", "")
	page := v.Wants(200, "may still run until", "/seats/2/end", "").Body
	for _, x := range regexp.MustCompile(`name="(_\w+)" value="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		form.Set(x[1], html.UnescapeString(x[2]))
	}
	v.Wants(200, "was revoked", "/seats/2/end", form.Encode())

	// The trial has 14 days of grace.
	third := exec.CommandContext(t.Context(), seat, "keep", "1")
	third.Env, third.Stdin = laptop("third"), strings.NewReader("borrow\tproduct=cad\tuser=ann\tdays=3650\n")
	if said, err := third.Output(); err != nil || !regexp.MustCompile(`\ttrial=1\tcontract_ends=\S+\tdays_left=23\n`).Match(said) {
		t.Errorf("borrowing printed %q (%v), want a trial with 23 days left", said, err)
	}

	// A purchase in another pool takes the trial's place.
	bought := "products:\n  cad: {model: floating, quantity: 1}\n"
	c.Fails(0, "contract", "apply", c.Write("bought.contract", c.Sign(ContractYAML("bought", 1, 1)+bought)))
	c.Fails(0, "pool", "apply", c.Write("paid.yaml",
		"{name: paid, contract: bought, size: 1, products: {cad: {max_checkout_days: 365}}}"))
	wants(seat, laptop("third"), 0, "from pool paid", "borrow cad --days longest --user ann")
	wants(seat, laptop("new"), 0, "from pool desk", activate+"new")
}
