package main

import "testing"

const packOfExports = `{"metadata": {"licet_product": "export", "licet_uses": "500", "licet_days": "unlimited"}}`

// A repeated event adds no uses, and a refund takes back only what is unspent of its own pack.
func TestPacksOfUses(t *testing.T) {
	f := newFixture(t)
	f.addKey(t, "packs", "")
	f.keyFile = "packs/vendor.key"
	wantLeftAfter := func(count string, want int) {
		t.Helper()
		type done struct{ Balance struct{ Left int } }
		got := decode[done](t, f.licet(t, "use export -o json --user ann --count "+count))
		if got.Balance.Left != want {
			t.Errorf("%d uses are left, want %d", got.Balance.Left, want)
		}
	}

	first := f.checkout("1", "ann@example.com", 2, packOfExports)
	f.deliver(t, ok, first, first)
	wantLeftAfter("30", 970)

	f.deliver(t, ok, f.checkout("2", "ann@example.com", 1, packOfExports), refund("1", true), first)
	wantLeftAfter("1", 499)

	const seats = `{"metadata": {"licet_product": "export", "licet_days": "30"}}`
	f.deliver(t, failed, f.checkout("4", "bob@example.com", 1, seats))

	const withoutUses = `{"metadata": {"licet_product": "export", "licet_uses": "0", "licet_days": "30"}}`
	f.deliver(t, failed, f.checkout("3", "ann@example.com", 1, withoutUses))
}
