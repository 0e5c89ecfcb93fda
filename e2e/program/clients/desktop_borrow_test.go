package clients

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// K4: a borrow does what its user means, also if two vendors have a product of one name.
func TestDesktopBorrows(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	seat := SeatProgram(t)
	terms := "products:\n  cad: {model: floating, quantity: 3, borrow: {days: 7, early_return: false}}\n"
	MustRun(t, "vendor", "keygen", "--dir", o.Path("north"))
	o.Fails(0, "contract", "vendor", "add", "north", o.Path("north/vendor.pub"))
	_, err := o.Client.PutContract(t.Context(),
		MustRun(t, "vendor", "sign", o.Write("north.yaml", ContractYAML("n", 1, 1)+terms), "--key",
			o.Path("north/vendor.key")))
	pool := apiv1.PoolDefinition{
		Name: "north", Contract: "north:n", Size: 3,
		Products: map[string]apiv1.PoolProduct{"cad": {MaxCheckoutDays: 7}},
	}
	if err == nil {
		_, err = o.Client.CreatePool(t.Context(), pool)
	}
	pool.Name, pool.Contract, pool.Size, pool.TTLMin, pool.TTLDefault = "office", "office", 1, 10, 10
	if err == nil {
		_, err = o.Client.ReplacePool(t.Context(), pool)
	}
	if err != nil {
		t.Fatal(err)
	}
	o.Fails(0, "pool", "activate", "north")
	o.Fails(0, "token", "create", "desks", "--role", "client", "--pools", "*", "--connection", o.Path("desk.licet"))
	desk := []string{"HOME=" + o.Dir, "XDG_CONFIG_HOME=" + o.Dir, "LICET_CONNECTION=" + o.Path("desk.licet")}
	wants := func(code int, part, line string) {
		t.Helper()
		if got, out, errs := RunBy(t, seat, desk, strings.Fields(line)...); got != code ||
			!strings.Contains(out+errs, part) {
			t.Fatalf("%s: wanted exit code %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	borrows := func(pool string, want int) {
		t.Helper()
		page, err := o.Client.Leases(t.Context(), client.LeasePage{Pool: pool})
		if err != nil || len(page.Value.Leases) != want || want > 0 && !page.Value.Leases[0].Borrow {
			t.Fatalf("pool %s has not %d borrows: %+v, %v", pool, want, page, err)
		}
	}

	// The program borrows its own seat, which is the last one, and runs on for longer than its lease had left.
	borrow := seat + " borrow cad --pool office --days "
	script := o.Write("trip.sh", "set -e\n! "+borrow+"1 --user bob\n"+borrow+"1\n"+borrow+"2\nsleep 11\n")
	wants(0, "A request to borrow can't wait", "run office cad -- sh "+script)
	borrows("office", 1)
	wants(4, "has no borrowed seat", "return cad --vendor north")
	wants(3, "Your program is using 3 seats on this computer",
		"run north cad --count 3 -- "+seat+" borrow cad --pool north --days 1 --count 1")
	for _, more := range []string{"--days 2 --count 2", "--days 5", "--days 1"} {
		wants(0, "has borrowed 2 seats", "borrow cad --pool north "+more)
		borrows("north", 1)
	}

	wants(3, "north", "return cad")
	borrows("office", 1)

	// A borrowed rig serves one job at a time, and a job's rig doesn't become a borrow.
	bo := rigs("bo", "b1", "b2")
	bo.Products["bo"], bo.Seats[0].Values = apiv1.PoolProduct{MaxCheckoutDays: 3}, map[string]string{"port": "7"}
	if _, err := o.Client.CreatePool(t.Context(), bo); err != nil {
		t.Fatal(err)
	}
	show := " -- sh " + o.Write("show.sh", `echo "on $LICET_SEAT $LICET_SEAT_NAME $LICET_SEAT_VALUE_PORT"`)
	wants(0, "has borrowed", "run bo --seat b2 -- "+seat+" borrow bo --days 1")
	borrows("bo", 1)
	wants(0, "on 1 b1 7", "run bo"+show)
	wants(0, "on 2 b2", "run bo --seat b2"+show)
	wants(0, "on 2 b2", "run bo -- "+seat+" run bo"+show)
	wants(3, "inside a job that already holds", "run bo -- "+seat+" run bo --seat b1"+show)
	wants(3, "A job is using your borrowed seat", "run bo -- "+seat+" return bo")
	second := o.Write("second.sh",
		"env -u LICET_HELD "+seat+" run bo --seat b1"+show+" > "+o.Path("second")+" 2>&1 &\n"+
			"until grep -s waiting "+o.Path("second")+"; do sleep 0.1; done")
	wants(0, "which another job is using", "run bo --leftovers leave -- sh "+second)
	wants(0, "got seat b1 of bo after",
		"run bo --seat b2 -- sh "+
			o.Write("after.sh", "until grep 'on 1' "+o.Path("second")+"; do sleep 0.1; done; cat "+o.Path("second")))
	o.Fails(0, "pool", "seat", "disable", "bo", "b1", "--reason", "smoke")
	wants(0, "on 2 b2", "run bo"+show)
	o.Fails(0, "pool", "seat", "disable", "bo", "b1", "--reason", "smoke", "--now")
	o.Fails(0, "pool", "seat", "enable", "bo", "b1")
	wants(0, "has borrowed", "run bo -- "+seat+" borrow bo --days 1")

	o.Kill(o.Nodes...)
	wants(0, "on 1 b1", "run bo --timeout 1s"+show) // b2 had been free for longer, so the job had that
	wants(6, "another job is using it", "run bo --timeout 1s -- "+seat+" run bo --timeout 1s"+show)
	wants(0, "", "run cad --vendor north --timeout 1s -- true")
	wants(6, "Your borrowed seat of cad can't be used: you borrowed 2 of cad from pool north, but the program needs 3",
		"run cad --vendor north --count 3 --timeout 1s -- true")
	wants(6, "No license server responded", "run cad --vendor south --timeout 1s -- true")
}
