module github.com/licet/licet/examples/stripe

go 1.27.0

require (
	github.com/licet/licet v0.0.0 // signs and places the orders
	github.com/stripe/stripe-go/v87 v87.3.0 // verifies webhooks, and asks Stripe what a payment has bought
	github.com/wneessen/go-mail v0.8.2 // mails the keys
)

require (
	github.com/gofrs/flock v0.13.2 // indirect
	github.com/mattn/go-ieproxy v0.0.12 // indirect
	github.com/oklog/ulid/v2 v2.1.2 // indirect
	github.com/shopspring/decimal v1.5.0 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
)

replace github.com/licet/licet => ../..
