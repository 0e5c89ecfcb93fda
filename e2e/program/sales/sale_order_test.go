package sales

import (
	"cmp"
	"errors"
	"fmt"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// M14: payments that add to a license, and their refunds.
func TestSaleAddsAndRefunds(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	v.run(2, "needs the payment's reference", ann+"--add-seats 1 --expires never")
	v.run(2, "can't be combined with --seats", ann+"--refund --order 1 --seats 2")
	v.run(2, "--add-days", ann+"--add-days 36501 --seats 1 --order 1")
	v.run(3, "no purchase of cad", ann+"--add-days 30 --order 1")

	v.run(0, "Nobody has bought cad before", ann+"--expires never --order 1")
	key := v.key(ann + "--expires never --order 1")
	v.run(0, "Order 2 has bought nothing", ann+"--expires never --order 2")
	v.run(0, "They also have 1 seat", ann+"--expires never --order 2 --add-seats 1")
	v.run(0, "Order 2 was already added", ann+"--expires never --order 2 --add-seats 1")
	v.onHost(key, "cad", "a", "", "granted")
	v.onHost(key, "cad", "b", "", "granted")
	v.onHost(key, "cad", "c", "", "no seat of cad left")
	v.run(3, "--contract", ann+"--add-seats 2 --order 3")
	v.run(0, "has 3 seats", ann+"--add-seats 2 --order 3 --contract 2")
	v.run(0, "has 2 seats", ann+"--refund --order 2")
	v.run(0, "Order 2 was already refunded", ann+"--refund --order 2")
	v.run(0, "Order 9 for cad hasn't arrived", ann+"--refund --order 9")
	v.run(0, "Nobody has bought cda before", "customer add ann@example.com --product cda --expires never --existing")

	// The flags that state totals are refunded in the same way, also by a reduction that arrives first.
	const bob = "customer add bob@example.com --product cad "
	v.run(0, "", bob+"--expires 2090-12-31 --order 1")
	v.run(0, "hasn't arrived", bob+"--expires 2090-12-31 --reduce --order 2")
	v.run(0, "until 31 Dec 2090. Order 2 was already refunded", bob+"--expires 2091-12-31 --order 2")
	v.run(0, "", bob+"--expires 2091-12-31 --order 3")
	v.run(0, "", bob+"--expires never --seats 4 --order 4")
	v.run(0, "leaves nothing to take back", bob+"--refund --order 3")
	v.run(0, "has 1 seat of cad until 31 Dec 2090.", bob+"--refund --order 4")
	v.run(0, "allows 3 moves", bob)

	// A refund of a purchase doesn't reach the one that has followed it.
	const cy = "customer add cy@example.com --product cad "
	v.run(0, "", cy+"--expires 2090-12-31 --seats 5 --grace-days 7 --order 1")
	v.run(0, "has ended", cy+"--refund --order 1")
	v.run(0, "has 1 seat of cad until 31 Dec 2090.", cy+"--expires 2090-12-31 --order 2")
	v.run(0, "has ended", cy+"--expires 2020-01-01 --reduce")
	v.run(0, "", cy+"--expires 2090-12-31")
	v.run(0, "has 1 seat of cad until 31 Dec 2090.", cy+"--refund --order 2")

	// A purchase replaces a trial, and a renewal has its own seats.
	const dee = "customer add dee@example.com --product cad "
	v.run(0, "", dee+"--trial-days 14 --seats 9")
	v.run(3, "no purchase of cad", dee+"--add-seats 1 --order 1")
	v.run(0, "has 2 seats of cad until 31 Dec 2090.\nBefore", dee+"--add-seats 2 --expires 2090-12-31 --order 1")
	v.run(0, "have 1 seat of cad from 1 Jan 2091 until 31 Dec 2091.", dee+"--add-days 365 --seats 1 --order 2")
	v.run(0, "has 2 seats of cad until 31 Dec 2090.", dee)

	const subscription = "customer add eve@example.com --seats 1 --add-days 30 --contract sub-1 --order 1 --product "
	v.run(0, "", subscription+"cad")
	v.run(3, "an id of its own", subscription+"cam")

	// Seats that were added to a subscription, with or without a reference, outlast the refund of its first period.
	const eve = "customer add eve@example.com --product cad "
	v.run(0, "has 3 seats", eve+"--add-seats 2 --order 2")
	v.run(0, "has 4 seats", eve+"--seats 4")
	v.run(0, "renews all 4 seats", eve+"--seats 1 --add-days 30 --order 3")
	v.run(0, "has 4 seats", eve+"--refund --order 1")
	v.run(0, "has 2 seats", eve+"--refund --order 2")
}

// M14: periods with dates, a change of plan, a gap and a chargeback, as the buyer's computers see them.
func TestSaleOfPeriods(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	period := func(order string, first, last, seats int) string {
		return fmt.Sprintf("%s--contract sub --order %s --from %s --expires %s --seats %d",
			ann, order, daysFromToday(first), daysFromToday(last), seats)
	}
	v.run(2, "before --from", period("0", 5, 3, 1))
	v.run(3, "still on its way", ann+"--withhold --order now")
	v.run(0, "has ended", period("past", -60, -31, 5))
	key := v.key(period("next", 30, 59, 3))
	v.onHost(key, "cad", "a", "", "start")
	v.run(0, "Then they have 3 seats", period("now", -5, 29, 1))
	v.onHost(key, "cad", "a", "", "granted")
	v.onHost(key, "cad", "b", "", "no seat of cad left")

	v.run(0, "has 2 seats", period("upgrade", -1, 29, 2))
	v.run(0, "has 1 seat", ann+"--withhold --order upgrade --event-time 2020-01-01T10:00:00Z")
	v.onHost(key, "cad", "b", "", "no seat of cad left")
	v.run(0, "has 2 seats", ann+"--resume --order upgrade --event-time 2020-01-01T12:00:00Z")
	v.run(0, "still counts", ann+"--withhold --order upgrade --event-time 2020-01-01T11:00:00Z")
	v.stop()
	v.start()
	v.run(0, "has 2 seats", ann+"--refund --order now")
	v.onHost(key, "cad", "b", "", "granted")
	v.run(0, "has 3 seats of cad from", ann+"--refund --order upgrade")
	v.onHost(key, "cad", "c", "", "start")
}

// M14: an edition reaches the program, and a refund brings back the terms that are still paid for.
func TestSaleOfEditions(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	awaitEdition := func(key, want string) {
		t.Helper()
		Eventually(t, "the program has the edition "+want, func() error {
			values := cmp.Or(v.activate(key, "").Values, new(map[string]string))
			if got := (*values)["edition"]; got != want {
				return errors.New("it has " + got)
			}
			return nil
		})
	}
	v.run(2, "NAME=VALUE", ann+"--expires never --value pro")
	v.run(2, "not a valid name", ann+"--expires never --value Edition=pro")

	key := v.key(ann + "--trial-days 14 --value edition=pro")
	awaitEdition(key, "pro")
	v.run(0, "no longer has edition=pro", ann+"--expires never --updates-until 2090-01-01 --order 1")
	awaitEdition(key, "")

	v.run(0, "(edition=pro, note=a,b=c)", ann+"--value edition=pro --value note=a,b=c --moves 9 --order 2")
	v.run(0, "(edition=max)", ann+"--value edition=max --value note= --updates-until never --order 3")
	v.run(0, "allows 3 moves", ann+"--refund --order 2")
	v.run(0, "1 seat of cad (edition=max) without an expiry.", ann)
	v.run(0, "has 1 seat of cad without an expiry, with updates until 1 Jan 2090.", ann+"--refund --order 3")
}

// C2, M14: a limited key shares its limit among the seats of each contract, and all those seats work.
func TestSaleOfCopiesWithLimitedKey(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	v.write("limits.yaml", "{products: {cad: 100}, until: 2090-12-31}")
	v.run(0, "", "vendor keygen --dir shop")
	v.run(0, "", "vendor endorse --out record --adds shop/vendor.pub --name shop --key vendor.key --limits limits.yaml")
	v.run(0, "", "contract vendor key apply record")

	const ann = "customer add ann@example.com --product cad --key shop/vendor.key "
	key := v.key(ann + "--add-seats 1 --expires 2090-01-01 --order 1")
	v.run(0, "", ann+"--add-seats 1 --expires 2090-01-01 --order 2")
	v.onHost(key, "cad", "a", "", "granted")
	v.run(0, "", ann+"--add-seats 1 --order 3 --contract 2")
	v.run(0, "", ann+"--add-seats 3 --add-days 30 --order 4")
	for _, host := range []string{"b", "c", "d", "e", "f"} {
		v.onHost(key, "cad", host, "", "granted")
	}
	v.onHost(key, "cad", "g", "", "no seat of cad left")

	// The refunded seats have a pool of their own, from which no seat can move any more.
	v.run(0, "One license of", ann+"--refund --order 4")
	v.onHost(key, "cad", "g", "", "You can move a seat from: a, b, c.")

	// The vendor's own key signs what the limited one can't, and the shop then repeats that payment.
	const bob = "customer add bob@example.com --product cad --add-seats 1 "
	v.run(0, "", bob+"--expires never --value edition=pro --order 1")
	v.run(0, "Order 1 was already added", bob+"--expires never --order 1 --key shop/vendor.key")
	v.run(3, "no such limit", bob+"--order 2 --key shop/vendor.key")
}

// M9, M14: only a payment brings a removed customer back, and a mistaken refund denies nobody a trial.
func TestSaleAfterRemovalOrMistake(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	v.run(0, "", ann+"--add-seats 1 --add-days 30 --order 1")
	v.run(0, "", ann+"--add-days 30 --order 2")
	v.run(0, "", "customer remove ann@example.com")
	v.run(0, "stays removed", ann+"--refund --order 2")
	v.run(0, "stays removed", ann+"--refund --order 1")
	v.run(0, "waits for order 3", ann+"--refund --order 3")
	v.run(0, "it adds nothing", ann+"--add-seats 1 --add-days 30 --order 3")
	key := v.key(ann + "--add-seats 1 --add-days 30 --order 4")
	v.onHost(key, "cad", "a", "", "granted")
	v.onHost(key, "cad", "b", "", "no seat of cad left")

	v.run(0, "", ann+"--moves 4")
	v.run(0, "use --moves 6", ann+"--add-seats 1 --order 5")

	v.run(0, "", "customer update ann@example.com --name ann@second.example")
	v.run(0, "", "customer update ann@second.example --name ann@third.example")
	v.run(0, "already added", "customer add ann@second.example --product cad --add-seats 1 --order 5")

	const acme = " --email buyer@acme.example --product cad --order 8 "
	v.run(0, "waits for order 8", "customer add ACME"+acme+"--refund")
	v.run(0, "it adds nothing", "customer add Acme"+acme+"--add-seats 1 --add-days 30")

	const bob = "customer add bob@example.com --product cad "
	v.run(0, "waits for order 9", bob+"--refund --order 9")
	v.onHost(v.key(bob+"--trial-days 14"), "cad", "a", "", "granted")
}
