package contracts_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// sale is what an operator gives a pool. Without seats, the pool follows its contract.
type sale struct {
	seats, reserved uint64
	days            int
	open            bool
}

func (x sale) apply(r *Replica, pool string) {
	stored := r.State.PoolDefinition(pool)
	p := store.Clone(stored.Pool)
	p.Size = x.seats
	p.Follow = new(x.seats == 0)
	p.Fixed = new(!x.open)
	p.ValidUntilMs = Epoch.AddDate(0, 0, x.days).UnixMilli()
	p.Products[0].Reservations = nil
	if x.reserved > 0 {
		p.Products[0].Reservations = []*fsmpb.Reservation{{Name: "boss", Seats: x.reserved, Users: []string{"boss"}}}
	}
	r.Must(PoolBody(p, false))
}

// verify checks that the pool grants exactly these seats on its last day, and none on the next.
func (x sale) verify(t *testing.T, r *Replica, pool, product string) {
	t.Helper()
	checkout := func(user int) *fsmpb.Body {
		body := SeatOrTicket(pool, "user"+strconv.Itoa(user))
		body.GetCheckout().Product = product
		return body
	}
	goToDay(r, x.days-1)
	for user := range 6 {
		r.Must(checkout(user))
	}
	p := r.State.PoolDefinition(pool)
	Equal(t, "seats granted", r.State.UseOf(p).InUse(), x.seats)
	Equal(t, "fixed", p.GetFixed(), !x.open)
	goToDay(r, x.days)
	r.MustFail(refusals.PoolEnded, checkout(0))
}

// M5: after a restore, a hosted customer has what the vendor sold last, and no more. The contract has 5 seats.
func TestRestoreKeepsMonthlySales(t *testing.T) {
	small, large := sale{seats: 2, days: 30}, sale{seats: 4, days: 60}
	openSmall, openLarge := sale{seats: 2, days: 30, open: true}, sale{seats: 4, days: 60, open: true}
	for name, tt := range map[string]struct {
		pool               string
		backup, sold, want sale
	}{
		"renewed":             {"a", small, large, large},
		"paid late":           {"a", sale{seats: 2, days: 1}, large, large},
		"reduced":             {"a", large, small, small},
		"below a reservation": {"a", sale{seats: 4, days: 60, reserved: 3}, small, small},
		"all seats":           {"a", small, sale{days: 60}, sale{seats: 5, days: 60}},
		"fixed since":         {"a", sale{days: 60, open: true}, small, small},
		"no longer fixed":     {"a", small, openLarge, openLarge},
		"never fixed":         {"a", openSmall, openLarge, openSmall},
		"not hosted":          {"plain", small, large, small},
	} {
		t.Run(name, func(t *testing.T) {
			r := CustomersReplica(t, tt.pool)
			tt.backup.apply(r, tt.pool)
			goToDay(r, 2)
			backup := SnapshotBytes(t, r.State.View())
			tt.sold.apply(r, tt.pool)
			r.RestoreBackup(backup)
			r.RestoreBackup(backup)
			tt.want.verify(t, r, tt.pool, "f")
		})
	}
}

// M5: a restore delivers a later order again, whose terms a sale has replaced since.
func TestRestoreKeepsSaleAfterLaterOrder(t *testing.T) {
	r := CustomersReplica(t, "a")
	backup := SnapshotBytes(t, r.State.View())
	c := NewContract("later", 1, nil)
	c.Customer = "a"
	c.Products = map[string]signed.Product{"g": {Model: signed.Floating, Quantity: 5}}
	order := ContractBody(MustSign(t, c, VendorKey))
	order.GetPutContract().Order = &fsmpb.Order{Size: 2, ValidUntilMs: Epoch.AddDate(0, 0, 30).UnixMilli(), Fixed: true}
	r.Must(order)
	sold := sale{seats: 4, days: 60}
	sold.apply(r, "later")
	goToDay(r, 40)
	r.RestoreBackup(backup)
	sold.verify(t, r, "later", "g")
}

// M5: a program keeps its lease, although the month in the backup is over.
func TestRestoreKeepsLeaseOfRenewedPool(t *testing.T) {
	r := CustomersReplica(t, "a")
	sale{seats: 2, days: 30}.apply(r, "a")
	r.Now = Epoch.AddDate(0, 0, 30).Add(-time.Minute)
	r.Must(SeatOrTicket("a", "ann"))
	backup := SnapshotBytes(t, r.State.View())
	sale{seats: 2, days: 60}.apply(r, "a")
	r.Must(RenewalBody(1, Holder(1)))
	r.Now = r.Now.Add(2 * time.Minute)
	r.RestoreBackup(backup)
	r.Must(RenewalBody(1, Holder(1)))
}

func TestEarlierRulesKeepNoSales(t *testing.T) {
	r := CustomersReplica(t, "a")
	sale{seats: 2, days: 30}.apply(r, "a")
	r.SetRules(rules.Revision6)
	backup := SnapshotBytes(t, r.State.View())
	r.SetRules(rules.Revision7)
	sale{seats: 4, days: 60}.apply(r, "a")
	r.SetRules(rules.Revision6)
	p, _ := r.Restored(backup).PoolTable().Get("a")
	Equal(t, "size", p.Size, 2)
}
