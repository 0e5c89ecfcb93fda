package main

import (
	"errors"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stripe/stripe-go/v87"
	"github.com/stripe/stripe-go/v87/webhook"
)

const ok, rejected, failed = http.StatusOK, http.StatusBadRequest, http.StatusInternalServerError

// These are prices as Stripe's API returns them.
const (
	yearOfCad   = `{"metadata": {"licet_product": "cad", "licet_days": "365"}}`
	camForEver  = `{"metadata": {"licet_product": "cam", "licet_days": "unlimited"}}`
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

	session := fmt.Sprintf(`{"id": "cs_%s", "payment_status": "paid", "customer_details": {"email": %q}}`, id, buyer)
	f.lists["/v1/checkout/sessions?payment_intent=pi_"+id] = session
	return event("checkout.session.completed", 0, session)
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

// wantLicenses compares a buyer's running contracts with a sorted list. It waits for them, because a change starts a
// second after the one before at the earliest.
func (f *fixture) wantLicenses(t *testing.T, buyer string, want ...string) {
	t.Helper()
	deadline := time.Now().Add(5 * time.Second)
	for got := f.licenses(t, buyer); !slices.Equal(got, want); got = f.licenses(t, buyer) {
		if time.Now().After(deadline) {
			t.Errorf("%s has %q, want %q", buyer, got, want)
			return
		}
	}
}

func (f *fixture) licenses(t *testing.T, buyer string) []string {
	t.Helper()
	type contract struct {
		Customer string
		Ended    bool
		Expiry   time.Time
		Trial    int `json:"trial_days"`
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
		if c.Trial > 0 {
			period += " on trial"
		}
		for name, p := range c.Products {
			if c.Customer == buyer && !c.Ended && p.Quantity > 0 {
				edition := p.Terms.Values["edition"] + p.Terms.Values["rank"]
				got = append(got, fmt.Sprintf("%d %s%s for %s", p.Quantity, name, edition, period))
			}
		}
	}
	slices.Sort(got)
	return got
}

// wantKey checks that a buyer's mails all have the same key, and that it gets seats of cad for so many computers.
func (f *fixture) wantKey(t *testing.T, buyer string, computers int) {
	t.Helper()
	var keys []string
	f.change(func() {
		for _, m := range f.mails {
			if m.Header.Get("To") == "<"+buyer+">" {
				if m.Header.Get("Message-ID") == "" {
					t.Errorf("a mail has only the headers %v", m.Header)
				}
				body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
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

// The subtests share a node, and each has its own buyers.
func TestShop(t *testing.T) {
	f := newFixture(t)
	t.Run("disputes", f.testDisputes)
	t.Run("subscriptions", f.testSubscriptions)
	t.Run("trials", f.testTrials)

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
		f.deliver(t, failed, strings.Replace(paid, `"paid"`, `"novel"`, 1))
		f.wantLicenses(t, "bob@example.com")

		f.deliver(t, ok, strings.Replace(paid, "completed", "async_payment_succeeded", 1))
		f.wantLicenses(t, "bob@example.com", "1 cad for 365 days")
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
		f.keyFile = "editions/vendor.key"
		f.deliver(t, ok, edition)

		f.licet(t, "vendor endorse --key vendor.key --out record --revokes "+id)
		f.licet(t, "contract vendor key apply record")
		f.deliver(t, failed, f.checkout("i4", buyer, 1, yearOfCad))
		f.wantLicenses(t, buyer, "1 cadpro for 365 days")
	})

	f.addKey(t, "plans", "")
	f.keyFile = "plans/vendor.key"
	t.Run("changes of plan", f.testChanges)
}

func (f *fixture) testDisputes(t *testing.T) {
	t.Run("a chargeback withholds its own order until it is won", func(t *testing.T) {
		const buyer = "dan@example.com"
		first, second := f.checkout("d1", buyer, 1, yearOfCad), f.checkout("d2", buyer, 2, yearOfCad)
		opened := dispute("d1", "funds_withdrawn", "needs_response", 50)
		f.deliver(t, failed, opened)
		f.deliver(t, ok, first, second, opened, dispute("d1", "closed", "lost", 45))
		f.wantLicenses(t, buyer, "2 cad for 365 days")
		f.wantKey(t, buyer, 2)

		f.deliver(t, ok, dispute("d1", "funds_reinstated", "won", 40), opened)
		f.wantLicenses(t, buyer, "1 cad for 365 days", "2 cad for 365 days")
	})

	t.Run("each status", func(t *testing.T) {
		for status, want := range map[string][]string{
			"needs_response": nil, "under_review": nil, "appeal_needs_response": nil, "appeal_under_review": nil,
			"lost": nil, "won": {"1 cad for 365 days"}, "prevented": {"1 cad for 365 days"},
			"warning_needs_response": {"1 cad for 365 days"}, "warning_under_review": {"1 cad for 365 days"},
			"warning_closed": {"1 cad for 365 days"},
		} {
			buyer := status + "@example.com"
			f.deliver(t, ok, f.checkout(status, buyer, 1, yearOfCad), dispute(status, "closed", status, 0))
			f.wantLicenses(t, buyer, want...)
		}
		f.deliver(t, failed, dispute("won", "closed", "novel", 0))

		f.deliver(t, ok, event("charge.dispute.closed", 0,
			`{"payment_intent": "pi_prevented", "status": "prevented", "balance_transactions": [{"amount": -900}]}`))
		f.wantLicenses(t, "prevented@example.com")
	})
}

func TestMailTimesOut(t *testing.T) {
	t.Setenv("SMTP_USER", "")
	silent := listen(t)
	m, err := newMailer(silent.Addr().String(), "sales@north.example", 50*time.Millisecond)
	check(t, err)
	if err := m.sendKey(t.Context(), "ann@example.com", "KEY"); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a server that never answers gives %v", err)
	}
}
