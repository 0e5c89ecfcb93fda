package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stripe/stripe-go/v87"
	"github.com/stripe/stripe-go/v87/webhook"
)

// These are prices as Stripe's API returns them.
const (
	yearOfCad   = `{"metadata": {"licet_product": "cad", "licet_days": "365"}}`
	camForEver  = `{"metadata": {"licet_product": "cam", "licet_days": "unlimited"}}`
	monthlyCad  = `{"metadata": {"licet_product": "cad"}, "recurring": {"interval": "month"}}`
	proEdition  = `{"metadata": {"licet_product": "cad", "licet_days": "365", "licet_edition": "pro"}}`
	withoutDays = `{"metadata": {"licet_product": "cad"}}`
	printedBook = `{"metadata": {}}`
)

func event(kind string, secondsAgo int64, object string) string {
	return fmt.Sprintf(`{"object": "event", "api_version": %q, "type": %q, "created": %d, "data": {"object": %s}}`,
		stripe.APIVersion, kind, time.Now().Unix()-secondsAgo, object)
}

// checkout registers a paid checkout with the mock, and returns its event. Its payment is pi_ID.
func (f *fixture) checkout(id, buyer string, quantity int, prices ...string) string {
	var items []string
	for i, price := range prices {
		items = append(items, fmt.Sprintf(`{"id": "li_%s%d", "quantity": %d, "price": %s}`, id, i, quantity, price))
	}
	f.lists["/v1/checkout/sessions/cs_"+id+"/line_items"] = strings.Join(items, ",")

	filter, invoice := "payment_intent=pi_", "null"
	if slices.Contains(prices, monthlyCad) {
		filter, invoice = "subscription=sub_", `"in_`+id+`"`
	}
	session := fmt.Sprintf(`{"id": "cs_%s", "payment_status": "paid", "invoice": %s, "customer_details": {"email": %q}}`,
		id, invoice, buyer)
	f.lists["/v1/checkout/sessions?"+filter+id] = session
	return event("checkout.session.completed", 0, session)
}

// invoice registers a paid invoice of a checkout's subscription, and returns its event. Its payment is pi_ID.
func (f *fixture) invoice(id, checkout, reason string, days int64) string {
	invoice := fmt.Sprintf(`{"id": "in_%s", "billing_reason": %q, "customer_email": "changed@example.com",
		"parent": {"subscription_details": {"subscription": "sub_%s"}}}`, id, reason, checkout)
	payments := "/v1/invoice_payments?payment[payment_intent]=pi_" + id + "?expand[0]=data.invoice"
	f.lists[payments] = `{"invoice": ` + invoice + `}`
	f.lists["/v1/invoices/in_"+id+"/lines"] = fmt.Sprintf(
		`{"period": {"start": 5, "end": 5}}, {"period": {"start": 9, "end": %d}}`, 9+days*24*60*60)
	return event("invoice.paid", 0, invoice)
}

func refund(id string, inFull bool) string {
	return event("charge.refunded", 0, fmt.Sprintf(`{"payment_intent": "pi_%s", "refunded": %t}`, id, inFull))
}

func dispute(id, kind, status string, secondsAgo int64) string {
	object := fmt.Sprintf(`{"payment_intent": "pi_%s", "status": %q}`, id, status)
	return event("charge.dispute."+kind, secondsAgo, object)
}

func (f *fixture) post(body string, signed webhook.UnsignedPayload) int {
	r, w := httptest.NewRequest(http.MethodPost, "/webhook", strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Stripe-Signature", webhook.GenerateTestSignedPayload(&signed).Header)
	f.ServeHTTP(w, r)
	return w.Code
}

// deliver sends events one after the other, and checks the status of each response.
func (f *fixture) deliver(t *testing.T, want int, events ...string) {
	t.Helper()
	for _, e := range events {
		if got := f.post(e, webhook.UnsignedPayload{Payload: []byte(e), Secret: f.webhookSecret}); got != want {
			t.Errorf("status %d, want %d, for %s", got, want, e)
		}
	}
}

// wantLicenses compares a buyer's running contracts with a sorted list.
func (f *fixture) wantLicenses(t *testing.T, buyer string, want ...string) {
	t.Helper()
	type contract struct {
		Customer string
		Ended    bool
		Expiry   time.Time
		Products map[string]struct {
			Quantity int
			Terms    struct{ Values map[string]string }
		}
	}
	var got []string
	for _, c := range decode[struct{ Contracts []contract }](t, f.licet(t, "contract list -o json")).Contracts {
		period := fmt.Sprintf("%.0f days", time.Until(c.Expiry).Hours()/24)
		if c.Expiry.Year() > 9000 {
			period = "ever"
		}
		for name, p := range c.Products {
			if c.Customer == buyer && !c.Ended {
				got = append(got, fmt.Sprintf("%d %s%s for %s", p.Quantity, name, p.Terms.Values["edition"], period))
			}
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%s has %q, want %q", buyer, got, want)
	}
}

// wantKey checks that a buyer's mails all have the same key, and that it gets seats of cad for so many computers.
func (f *fixture) wantKey(t *testing.T, buyer string, computers int) {
	t.Helper()
	var keys []string
	f.change(func() {
		for _, m := range f.mails {
			if m.Header.Get("To") == "<"+buyer+">" {
				body, _ := io.ReadAll(m.Body)
				keys = append(keys, regexp.MustCompile(`\w+(-\w+){3,}`).FindString(string(body)))
			}
		}
	})
	if len(slices.Compact(keys)) != 1 {
		t.Fatalf("%s got the keys %q, want one", buyer, keys)
	}
	for i := range computers {
		f.run(t, fmt.Sprint("checkout cad --user buyer --client laptop", i),
			"LICET_CONNECTION=north.licet", "LICET_LICENSE_KEY="+keys[0])
	}
}

func (f *fixture) wantState(t *testing.T, buyer, want string) {
	t.Helper()
	if got := decode[struct{ State string }](t, f.licet(t, "customer show -o json "+buyer)).State; got != want {
		t.Errorf("%s is %s, want %s", buyer, got, want)
	}
}

// The subtests share a node, and each has its own buyers.
func TestShop(t *testing.T) {
	f := newFixture(t)
	const ok, rejected, failed = http.StatusOK, http.StatusBadRequest, http.StatusInternalServerError

	t.Run("purchases add up, and a refund takes back one", func(t *testing.T) {
		first := f.checkout("a1", "Ann@example.com", 2, yearOfCad, printedBook)
		second := f.checkout("a2", "ann@example.com", 1, yearOfCad, camForEver)
		f.deliver(t, ok, first, first, second, refund("a1", false))
		f.wantLicenses(t, "ann@example.com", "1 cad for 365 days", "1 cam for ever", "2 cad for 365 days")
		f.wantKey(t, "ann@example.com", 3)

		f.deliver(t, ok, refund("a2", true), refund("a2", true), refund("of_another_shop", true))
		f.wantLicenses(t, "ann@example.com", "2 cad for 365 days")
	})

	t.Run("a bank debit counts when it succeeds", func(t *testing.T) {
		paid := f.checkout("b", "bob@example.com", 1, yearOfCad)
		f.deliver(t, ok, strings.Replace(paid, `"paid"`, `"unpaid"`, 1))
		f.wantLicenses(t, "bob@example.com")

		f.deliver(t, ok, strings.Replace(paid, "completed", "async_payment_succeeded", 1))
		f.wantLicenses(t, "bob@example.com", "1 cad for 365 days")
	})

	t.Run("a subscription is the sum of its payments, in any order", func(t *testing.T) {
		for _, order := range []string{"01234", "43210", "24031", "together"} {
			buyer := order + "@example.com"
			events := []string{
				f.checkout(order, buyer, 3, monthlyCad, camForEver),
				f.invoice(order, order, "subscription_create", 31),
				f.invoice(order+"b", order, "subscription_cycle", 28),
				f.invoice(order+"c", order, "subscription_cycle", 30),
				refund(order+"c", true),
			}
			var deliveries sync.WaitGroup
			for i, e := range events {
				if order == "together" {
					deliveries.Go(func() { f.deliver(t, ok, e) })
				} else {
					f.deliver(t, ok, events[order[i]-'0'])
				}
			}
			deliveries.Wait()
			f.deliver(t, ok, events...)
			f.wantLicenses(t, buyer, "3 cad for 59 days", "3 cam for ever")
			f.wantKey(t, buyer, 3)
		}
	})

	t.Run("a subscription outlives the refund of its first period", func(t *testing.T) {
		first := f.checkout("c", "cho@example.com", 3, monthlyCad)
		f.deliver(t, ok, f.invoice("c", "c", "subscription_create", 31), first, refund("c", true))
		f.wantLicenses(t, "cho@example.com")

		f.deliver(t, ok, f.invoice("c2", "c", "subscription_cycle", 28))
		f.wantLicenses(t, "cho@example.com", "3 cad for 28 days")
	})

	t.Run("a chargeback suspends the buyer until it is decided", func(t *testing.T) { // M8
		const buyer = "dan@example.com"
		first, second := f.checkout("d1", buyer, 1, yearOfCad), f.checkout("d2", buyer, 2, yearOfCad)
		opened := dispute("d1", "funds_withdrawn", "needs_response", 50)
		f.deliver(t, failed, opened)
		f.deliver(t, ok, first, second, opened, dispute("d2", "closed", "warning_closed", 45))
		f.wantState(t, buyer, "suspended")

		f.deliver(t, ok, dispute("d1", "closed", "won", 40), opened)
		f.wantState(t, buyer, "active")

		f.deliver(t, ok, dispute("d2", "funds_withdrawn", "needs_response", 30), dispute("d2", "closed", "lost", 20))
		f.wantState(t, buyer, "active")
		f.wantLicenses(t, buyer, "1 cad for 365 days")
	})

	t.Run("a retry makes up for an outage", func(t *testing.T) {
		paid := f.checkout("e", "eve@example.com", 1, yearOfCad)
		f.change(func() { f.stripeIsDown = true })
		f.deliver(t, failed, paid, refund("e", true))
		f.change(func() { f.stripeIsDown, f.mailIsDown = false, true })
		f.deliver(t, failed, paid)
		f.change(func() { f.mailIsDown = false })
		f.deliver(t, ok, paid)
		f.wantLicenses(t, "eve@example.com", "1 cad for 365 days")
		f.wantKey(t, "eve@example.com", 1)
	})

	t.Run("only Stripe's signature counts", func(t *testing.T) {
		paid := f.checkout("f", "fay@example.com", 1, yearOfCad)
		for name, signed := range map[string]webhook.UnsignedPayload{
			"another secret": {Payload: []byte(paid), Secret: "guessed"},
			"another body":   {Payload: []byte(paid + " "), Secret: f.webhookSecret},
			"an old time":    {Payload: []byte(paid), Secret: f.webhookSecret, Timestamp: time.Now().Add(-time.Hour)},
		} {
			if got := f.post(paid, signed); got != rejected {
				t.Errorf("a signature with %s gets status %d", name, got)
			}
		}
		f.wantLicenses(t, "fay@example.com")
	})

	t.Run("an address is only an address", func(t *testing.T) {
		for _, buyer := range []string{"", "gus@example.com\r\nBcc: hal@example.com", "Gus <gus@example.com>"} {
			f.deliver(t, failed, f.checkout("g", buyer, 1, yearOfCad))
		}
		f.wantLicenses(t, "gus@example.com")

		const odd = "--seats=9&o'brien@example.com"
		f.deliver(t, ok, f.checkout("g", odd, 1, yearOfCad))
		f.wantLicenses(t, odd, "1 cad for 365 days")
		f.wantKey(t, odd, 1)
	})

	t.Run("the shop sells only what its prices and its key allow", func(t *testing.T) { // C2, I11
		const buyer = "ida@example.com"
		edition := f.checkout("i1", buyer, 1, proEdition)
		f.deliver(t, failed, edition, f.checkout("i2", buyer, 1001, yearOfCad), f.checkout("i3", buyer, 1, withoutDays))
		f.wantLicenses(t, buyer)

		id := f.addKey(t, "editions", "")
		f.signingKey = "editions/vendor.key"
		f.deliver(t, ok, edition)

		f.licet(t, "vendor endorse --key vendor.key --out record --revokes "+id)
		f.licet(t, "contract vendor key apply record")
		f.deliver(t, failed, f.checkout("i4", buyer, 1, yearOfCad))
		f.wantLicenses(t, buyer, "1 cadpro for 365 days")
	})
}
