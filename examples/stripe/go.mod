module github.com/licet/licet/examples/stripe

go 1.27.0

require github.com/stripe/stripe-go/v87 v87.3.0 // verifies webhooks, and asks Stripe what a payment has bought

require github.com/shopspring/decimal v1.5.0 // indirect
