package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K8: a mono project has one user in all pools of a vendor and a company, even those that the caller can't use.
func TestProjectsOfVendorsAndCustomersStayApart(t *testing.T) {
	r := NewReplica(t)
	southKey := NewKey(77)
	r.Must(AddVendorBody("south", southKey))
	open := func(pool string) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Choice: &fsmpb.Choice{Pools: []string{pool}}, Product: "mono", Project: "tower",
			User: "ann", Client: "h", Holder: Holder(1),
		})
	}
	for _, x := range []struct {
		pool, customer string
		hosted, south  bool
		busyIn         string
	}{
		{pool: "rose-1", customer: "rose", hosted: true},
		{pool: "own-1", customer: "Acme"},
		{pool: "own-2", customer: "Acme Ltd", busyIn: "own-1"},
		{pool: "other-vendor", customer: "Acme", south: true},
		{pool: "lily", customer: "lily", hosted: true},
		{pool: "rose-2", customer: "rose", busyIn: "rose-1"},
	} {
		doc := SeatContract(x.pool, map[string]signed.Product{"mono": {Model: signed.Mono, Quantity: 1}})
		doc.Customer = x.customer
		key, contract := VendorKey, x.pool
		if x.south {
			key, contract = southKey, "south:"+x.pool
		}
		r.Must(ContractBody(MustSign(t, doc, key)))
		if x.hosted {
			r.Must(TokenBody(x.pool, roles.SiteOperator, &fsmpb.TokenScope{Customer: x.customer}))
		}
		pool := &fsmpb.Pool{Name: x.pool, Contract: contract, Size: 1, Products: []*fsmpb.PoolProduct{{Name: "mono"}}}
		r.Must(PoolBody(pool, true))
		r.Must(ActivatePoolBody(x.pool, true))

		if x.busyIn == "" {
			r.Must(open(x.pool))
			continue
		}
		refusal := r.MustFail(refusals.ProjectBusy, open(x.pool))
		Equal(t, "the project's pool", refusals.Fact(refusal, "pool").GetText(), x.busyIn)
	}
}
