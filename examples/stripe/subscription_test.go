package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stripe/stripe-go/v87"
)

// monthly has the recurring prices, by their ids.
var monthly = map[string]string{
	"basic": `{"id": "basic", "recurring": {}, "metadata": {"licet_product": "cad"}}`,
	"pro": `{"id": "pro", "recurring": {},
		"metadata": {"licet_product": "cad", "licet_edition": "pro", "licet_rank": "2"}}`,
	"cam": `{"id": "cam", "recurring": {}, "metadata": {"licet_product": "cam"}}`,
}

var started = time.Now().Add(-time.Minute).Unix()

// day returns a time that counts from the start of the tests.
func day(n int64) int64 { return started + n*24*60*60 }

// subscriber has a subscription with one item at the mock. Its first invoice and payment have the number 1.
type subscriber struct {
	*fixture
	id, buyer, checkedOut string
	// trial has further fields of the subscription.
	trial string
}

// subscribe registers a checkout for the price basic, and any one-time prices.
func (f *fixture) subscribe(id string, seats int, once ...string) *subscriber {
	s := &subscriber{fixture: f, id: id, buyer: id + "@example.com"}
	f.checkout(id, s.buyer, seats, append([]string{monthly["basic"]}, once...)...)
	session := fmt.Sprintf(`{"id": "cs_%s", "payment_status": "paid", "invoice": "in_%[1]s1",
		"subscription": "sub_%[1]s", "customer_details": {"email": %q}}`, id, s.buyer)
	f.lists["/v1/checkout/sessions?subscription=sub_"+id] = session
	s.checkedOut = event("checkout.session.completed", 0, session)
	for name, price := range monthly {
		f.objects["/v1/prices/"+name] = price
	}
	return s
}

// becomes sets the present state of the subscription, and returns the event.
func (s *subscriber) becomes(status, price string, seats int, from, until int64) string {
	s.objects["/v1/subscriptions/sub_"+s.id] = fmt.Sprintf(`{"status": %q, %s "items": {"data": [{"id": "si_%s",
		"price": %s, "quantity": %d, "current_period_start": %d, "current_period_end": %d}]}}`,
		status, s.trial, s.id, monthly[price], seats, day(from), day(until))
	return event("customer.subscription.updated", 0, `{"id": "sub_`+s.id+`"}`)
}

// line returns a line of an invoice.
func (s *subscriber) line(price string, seats int, from, until, amount int64) string {
	return fmt.Sprintf(`{"amount": %d, "quantity": %d, "period": {"start": %d, "end": %d},
		"pricing": {"price_details": {"price": %q}}, "parent": {"type": "subscription_item_details",
		"subscription_item_details": {"subscription_item": "si_%s", "proration": false}}}`,
		amount, seats, day(from), day(until), price, s.id)
}

func prorated(line string) string { return strings.Replace(line, "false", "true", 1) }

// pays registers a paid invoice, and returns its event.
func (s *subscriber) pays(number int, reason string, lines ...string) string {
	id := fmt.Sprint(s.id, number)
	invoice := fmt.Sprintf(`{"id": "in_%s", "billing_reason": %q, "customer_email": "changed@example.com",
		"parent": {"subscription_details": {"subscription": "sub_%s"}}}`, id, reason, s.id)
	payments := "/v1/invoice_payments?payment[payment_intent]=pi_" + id + "?expand[0]=data.invoice"
	s.lists[payments] = `{"invoice": ` + invoice + `}`
	s.lists["/v1/invoices/in_"+id+"/lines"] = strings.Join(lines, ",")
	return event("invoice.paid", 0, invoice)
}

// midway returns a subscriber who has paid for 3 seats from 10 days ago, and has 20 days left.
func (f *fixture) midway(t *testing.T, id string) *subscriber {
	t.Helper()
	s := f.subscribe(id, 3)
	s.becomes("active", "basic", 3, -10, 20)
	f.deliver(t, ok, s.pays(1, "subscription_create", s.line("basic", 3, -10, 20, 300)), s.checkedOut)
	f.wantLicenses(t, s.buyer, "3 cad for 20 days")
	return s
}

func (f *fixture) testSubscriptions(t *testing.T) {
	t.Run("each payment buys its dates, in any order", func(t *testing.T) {
		for _, order := range []string{"012345", "543210", "240531", "together"} {
			s := f.subscribe(order, 3, camForEver)
			s.becomes("active", "basic", 3, -9, 19)
			events := []string{
				s.checkedOut,
				s.pays(1, "subscription_create", s.line("basic", 3, -70, -40, 300), `{"parent": null}`),
				s.pays(2, "subscription_cycle", s.line("basic", 3, -40, -9, 300)),
				s.pays(3, "subscription_cycle", s.line("basic", 2, -9, 19, 200), s.line("basic", 1, -9, 19, 50)),
				refund(order+"2", true),
				s.becomes("active", "basic", 3, -9, 19),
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
			f.wantLicenses(t, s.buyer, "3 cad for 19 days", "3 cam for ever")
			f.wantKey(t, s.buyer, 3)
		}
	})

	t.Run("each billing reason", func(t *testing.T) {
		s := f.midway(t, "reasons")
		for i, reason := range []string{
			"subscription_create", "subscription_cycle", "subscription_update", "subscription_threshold",
			"subscription", "automatic_pending_invoice_item_invoice", "manual", "quote_accept", "",
		} {
			f.deliver(t, ok, s.pays(2+i, reason, s.line("basic", 3, int64(20+i), int64(21+i), 10)))
		}
		f.deliver(t, ok, s.pays(20, "upcoming", s.line("basic", 3, 29, 60, 300)))
		f.deliver(t, failed, s.pays(21, "novel", s.line("basic", 3, 29, 60, 300)),
			s.pays(22, "manual", `{"parent": {"type": "novel"}}`),
			s.pays(23, "manual", `{"parent": {"subscription_item_details": {}}}`))
		f.wantLicenses(t, s.buyer, "3 cad for 29 days")
	})

	t.Run("only a subscription in good standing gets a change", func(t *testing.T) {
		s := f.midway(t, "statuses")
		for _, status := range []string{
			"incomplete", "incomplete_expired", "past_due", "unpaid", "paused",
			string(stripe.SubscriptionStatusCanceled),
		} {
			f.deliver(t, ok, s.becomes(status, "basic", 9, -10, 20))
		}
		f.deliver(t, failed, s.becomes("novel", "basic", 9, -10, 20))
		f.wantLicenses(t, s.buyer, "3 cad for 20 days")
	})

	t.Run("the time before the first billing date has no invoice", func(t *testing.T) {
		s := f.subscribe("anchor", 2)
		s.becomes("active", "basic", 2, 0, 12)
		withoutInvoice := strings.NewReplacer(`"in_anchor1"`, "null", `"paid"`, `"no_payment_required"`)
		const sessions = "/v1/checkout/sessions?subscription=sub_anchor"
		f.lists[sessions] = withoutInvoice.Replace(f.lists[sessions])
		f.deliver(t, ok, withoutInvoice.Replace(s.checkedOut))
		f.wantLicenses(t, s.buyer, "2 cad for 12 days")

		f.deliver(t, ok, s.pays(1, "subscription_cycle", s.line("basic", 2, 12, 42, 200)))
		f.wantLicenses(t, s.buyer, "2 cad for 42 days")
	})

	t.Run("what the shop of 0.9.0 has sold can be renewed and refunded", func(t *testing.T) {
		s := f.subscribe("old", 3)
		s.becomes("active", "basic", 3, 0, 30)
		s.pays(1, "subscription_create", s.line("basic", 3, 0, 30, 300))
		const sell = "customer add old@example.com --key=shop/vendor.key --product=cad " +
			"--contract=li_old0 --seats=3 --add-days=30 --grace-days=7 --order="
		f.run(t, sell+"cs_old/li_old0")
		f.run(t, sell+"in_old2/li_old0")
		f.deliver(t, ok, s.checkedOut, s.pays(2, "subscription_cycle", s.line("basic", 3, 30, 60, 300)),
			s.pays(3, "subscription_cycle", s.line("basic", 3, 60, 90, 300)))
		f.wantLicenses(t, s.buyer, "3 cad for 90 days")

		f.deliver(t, ok, refund("old3", true), refund("old2", true))
		f.wantLicenses(t, s.buyer, "3 cad for 30 days")
		f.deliver(t, ok, refund("old1", true))
		f.wantLicenses(t, s.buyer)
	})
}

// tries returns a subscriber whose trial has begun today, and the events of its checkout.
func (f *fixture) tries(id string, days int64) (*subscriber, []string) {
	s := f.subscribe(id, 2)
	s.trialUntil(days)
	return s, []string{s.pays(1, "subscription_create", s.line("basic", 2, 0, days, 0)), s.checkedOut}
}

func (s *subscriber) trialUntil(end int64) {
	s.trial = fmt.Sprintf(`"created": %d, "trial_start": %[1]d, "trial_end": %d,`, day(0), day(end))
	s.becomes("trialing", "basic", 2, 0, end)
}

func (f *fixture) testTrials(t *testing.T) {
	t.Run("a trial can be extended, changed and ended early", func(t *testing.T) {
		s, events := f.tries("trial", 14)
		f.deliver(t, ok, events...)
		f.wantLicenses(t, s.buyer, "2 cad for 14 days on trial")
		f.wantKey(t, s.buyer, 2)

		s.trialUntil(21)
		f.deliver(t, ok, s.pays(2, "subscription_update", s.line("basic", 2, 0, 21, 0)))
		f.wantLicenses(t, s.buyer, "2 cad for 21 days on trial")
		f.deliver(t, ok, s.becomes("trialing", "basic", 4, 0, 21))
		f.wantLicenses(t, s.buyer, "4 cad for 21 days on trial")

		s.trial = fmt.Sprintf(`"created": %d, "trial_start": %[1]d, "trial_end": %d,`, day(0), day(0)+1)
		f.deliver(t, ok, s.becomes("active", "basic", 4, 0, 365),
			s.pays(3, "subscription_update", s.line("basic", 4, 0, 365, 4000)))
		f.deliver(t, ok, events...)
		f.wantLicenses(t, s.buyer, "4 cad for 365 days")
	})

	t.Run("a former buyer gets the trial's period", func(t *testing.T) {
		s, events := f.tries("again", 14)
		f.deliver(t, ok, f.checkout("before", s.buyer, 1, yearOfCad))
		f.deliver(t, ok, events...)
		f.wantLicenses(t, s.buyer, "1 cad for 365 days", "2 cad for 14 days")
	})
}

func (f *fixture) testChanges(t *testing.T) {
	t.Run("an upgrade with an invoice has an order of its own", func(t *testing.T) {
		for _, id := range []string{"early", "late"} {
			s := f.midway(t, id)
			events := []string{
				s.becomes("active", "pro", 5, -10, 20),
				s.pays(2, "subscription_update",
					prorated(s.line("pro", 5, 0, 20, 600)), prorated(s.line("basic", 3, 0, 20, -200))),
			}
			if id == "late" {
				events[0], events[1] = events[1], events[0]
			}
			f.deliver(t, ok, events...)
			f.wantLicenses(t, s.buyer, "5 cadpro2 for 20 days")

			f.deliver(t, ok, refund(id+"2", true), events[0], events[1])
			f.wantLicenses(t, s.buyer, "3 cad for 20 days")
		}
	})

	t.Run("a downgrade depends on the payment whose credit covers it", func(t *testing.T) {
		s := f.midway(t, "down")
		s.becomes("active", "basic", 2, -10, 20)
		f.deliver(t, ok, s.pays(2, "subscription_update",
			prorated(s.line("basic", 3, 0, 20, -200)), prorated(s.line("basic", 2, 0, 20, 133))))
		f.wantLicenses(t, s.buyer, "2 cad for 20 days")

		f.deliver(t, ok, dispute("down1", "funds_withdrawn", "needs_response", 20))
		f.wantLicenses(t, s.buyer)
		f.deliver(t, ok, dispute("down1", "closed", "won", 10))
		f.wantLicenses(t, s.buyer, "2 cad for 20 days")
		f.deliver(t, ok, refund("down1", true), s.becomes("active", "basic", 1, -10, 20))
		f.wantLicenses(t, s.buyer)
	})

	t.Run("a credit that no plan replaces ends the license", func(t *testing.T) {
		s := f.midway(t, "swap")
		s.becomes("active", "cam", 3, -10, 20)
		f.deliver(t, ok, s.pays(2, "subscription_update",
			prorated(s.line("basic", 3, 0, 20, -200)), prorated(s.line("cam", 3, 0, 20, 100))))
		f.wantLicenses(t, s.buyer, "3 cam for 20 days")

		s = f.midway(t, "shorter")
		s.becomes("active", "basic", 3, 0, 7)
		f.deliver(t, ok, s.pays(2, "subscription_update",
			prorated(s.line("basic", 3, 0, 20, -200)), s.line("basic", 3, 0, 7, 90)))
		f.wantLicenses(t, s.buyer, "3 cad for 7 days")
	})

	t.Run("a change without an invoice counts at once", func(t *testing.T) {
		s := f.midway(t, "later")
		f.deliver(t, ok, s.becomes("active", "pro", 4, -10, 20))
		f.wantLicenses(t, s.buyer, "4 cadpro2 for 20 days")
		f.deliver(t, ok, s.becomes("active", "basic", 3, -10, 20))
		f.wantLicenses(t, s.buyer, "3 cad for 20 days")
	})

	t.Run("a renewal has the new plan, and a change never buys time", func(t *testing.T) {
		s := f.subscribe("renewal", 3)
		s.pays(1, "subscription_create", s.line("basic", 3, -40, -10, 300))
		f.deliver(t, ok, s.becomes("active", "pro", 4, -10, 20), s.checkedOut)
		f.wantLicenses(t, s.buyer)

		f.deliver(t, ok, s.pays(2, "subscription_cycle", prorated(s.line("basic", 3, -20, -10, -100)),
			s.line("pro", 4, -10, 20, 800), prorated(s.line("pro", 9, -20, -10, 600))))
		f.wantLicenses(t, s.buyer, "4 cadpro2 for 20 days")
	})
}
