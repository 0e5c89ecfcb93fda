module github.com/licet/licet/examples/stripe

go 1.26.0

require github.com/stripe/stripe-go/v85 v85.2.0 // verifies webhooks, and asks Stripe what a payment has bought
