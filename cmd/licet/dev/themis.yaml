# A sample contract: 30 users, as in the Themis example, and two seats of an editor.
# Sign it with `licet vendor sign`, and load it with `licet contract apply`.
id: themis
revision: 1
customer: ACME SARL
email: licenses@acme.example
start: 2026-01-01        # from the beginning of that day, UTC
expiry: 2035-12-31       # through the end of that day, UTC
grace_days: 14
users:
  primary: 30
products:
  editor: {model: floating, quantity: 2}
