package contracts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// sellSeats loads a revision of contract a, with the same quantity of some products between two days.
func sellSeats(t *testing.T, r *Replica, revision, quantity uint64, from, to int, products ...string) {
	t.Helper()
	c := NewContract("a", revision, nil)
	c.Start, c.Expiry = Epoch.AddDate(0, 0, from), Epoch.AddDate(0, 0, to)
	c.Products = map[string]signed.Product{}
	for _, name := range products {
		c.Products[name] = signed.Product{Model: signed.Floating, Quantity: quantity}
	}
	body := ContractBody(MustSign(t, c, VendorKey))
	body.GetPutContract().Waits = true
	r.Must(body)
}

// C12
func TestSeatHistory(t *testing.T) {
	for revision, want := range map[uint32]string{
		rules.Newest:    "cad@0=2 cad@50=5 cad@200=3 cad@300=0 fem@0=2 fem@50=0",
		rules.Revision8: "cad@100=5 cad@200=3 cad@300=0",
	} {
		r := NewReplica(t)
		r.SetRules(revision)
		sellSeats(t, r, 1, 2, 0, 100, "cad", "fem")
		goToDay(r, 50)
		sellSeats(t, r, 2, 5, 0, 100, "cad")
		sellSeats(t, r, 3, 5, 100, 200, "cad")
		goToDay(r, 150)
		sellSeats(t, r, 4, 3, 200, 300, "cad")
		goToDay(r, 250)
		r.Restart()

		var got []string
		for _, x := range r.State.View().ContractNamed("a").SeatHistory() {
			day := time.UnixMilli(x.FromMs).Sub(Epoch) / (24 * time.Hour)
			got = append(got, fmt.Sprintf("%s@%d=%d", x.Product, day, x.Bought))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("under revision %d, the history is %s, want %s", revision, got, want)
		}
	}
}

// C12
func TestAContractForgetsItsOldestPast(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a contract with revisions")
	}
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	var products []string
	for i := range signed.MaxLargeProducts {
		products = append(products, fmt.Sprint("p", i))
	}
	for i := range contracts.MaxPastSteps/len(products) + 2 {
		goToDay(r, i+1)
		sellSeats(t, r, uint64(i+1), uint64(i+1), 0, 100, products...)
	}
	if steps := r.State.View().ContractNamed("a").Past.Steps; len(steps) != contracts.MaxPastSteps ||
		steps[0].Bought != 2 {
		t.Errorf("the past has %d steps, and begins with %v", len(steps), steps[0])
	}

	sellSeats(t, r, 99, 1, 0, 100, "cad")
	for i := range contracts.MaxFormerPools + 1 {
		pool := &fsmpb.Pool{
			Name: fmt.Sprintf("pool-%03d", i), Contract: "a", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}})
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool.Name}}})
	}
	if pools := r.State.View().ContractNamed("a").FormerPools; len(pools) != contracts.MaxFormerPools ||
		pools[0].Name != "pool-001" {
		t.Errorf("the former pools are %v", pools)
	}

	for range contracts.MaxFormerPools + 1 {
		pool := &fsmpb.Pool{Name: "pool-256", Contract: "a", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}})
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool.Name}}})
	}
	if n := len(r.State.View().ContractNamed("a").Absences); n != contracts.MaxFormerPools {
		t.Errorf("the contract remembers %d absences", n)
	}
}
