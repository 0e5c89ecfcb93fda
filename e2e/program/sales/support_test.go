package sales

import (
	"strings"
	"testing"
)

// M15: `licet customer show` finds a buyer by what they send, and says why they can't work.
func TestCustomerShowSupportsBuyers(t *testing.T) {
	v := newSmallVendor(t)
	key := v.key("customer add ann@example.com --product cad --expires 2090-12-31 --order pay-1")
	other := v.key("customer add bob@example.com --product cad --expires never")
	v.onHost(key, "cad", "old", "", "granted")
	v.onHost(key, "cad", "new", "", "no seat")

	for _, sent := range []string{
		"Ann@example.com", strings.ToLower(key), "pay-1", "old", "new", "Key:" + key,
		"mailto:ann@example.com", "#pay-1", "OLD.local",
	} {
		v.run(0, "ann@example.com can't work on new. No seat of cad is free for new", "customer show "+sent)
	}
	v.run(4, "No order or computer", "customer show pay-")
	v.run(4, "no customer has this key", "customer show "+key[:len(key)-1])
	v.onHost(other, "cad", "old", "", "granted")
	v.run(2, "could mean the customers ann@example.com, bob@example.com", "customer show old")

	v.run(0, "", "lease revoke 1")
	if out := v.run(0, "ann@example.com can use cad now", "customer show pay-1"); !strings.Contains(out, "2 of 3") {
		t.Errorf("freeing a computer has not taken one of three moves:\n%s", out)
	}

	id := strings.Fields(strings.Split(v.run(0, "(desktops)", "customer show pay-1"), "LAST USED\n")[1])[0]
	next := v.key("token create key --license-key --customer ann@example.com --replaces " + id)
	v.onHost(key, "cad", "new", "", "revoked")
	v.onHost(next, "cad", "new", "", "granted")
	v.run(0, "revoked on", "customer show "+key)

	v.run(0, "", "customer add ann@example.com --product cad --seats 2")
	v.run(0, "lowers the moves from 6 to 4", "customer add ann@example.com --product cad --moves 4")

	v.run(0, "", "customer suspend ann@example.com")
	v.run(0, "ann@example.com works on new until", "customer show pay-1")
}
