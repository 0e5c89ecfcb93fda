package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/seats"
)

// P10: a move changes both pools or neither, and its row tells of both.
func TestMoveSeats(t *testing.T) {
	f, _ := newSampleFixture(t)
	move := func(product, moves string) *reply {
		body, n := fmt.Sprintf(`{"product":%q,"moves":[%s]}`, product, moves), strings.Count(moves, "{")
		return f.do(request{method: "POST", path: "/v1/seat-moves", body: body, faulty: n == 0 || n > seats.MaxMoves})
	}
	const one = `{"from":"tokens","to":"design","seats":1}`
	move("cad", strings.Repeat(one+",", seats.MaxMoves)+one).refused(apiv1.CodeBadRequest)
	// The pool can't give that many, but the request is not too long.
	move("cad", strings.Repeat(one+",", seats.MaxMoves-1)+one).refused(apiv1.CodeInvalid)
	move("cad", "").refused(apiv1.CodeBadRequest)
	move("cad", `{"from":"design","to":"design","seats":1}`).refused(apiv1.CodeInvalid)
	move("cad", one+`,{"to":"nope","seats":1}`).refused(apiv1.CodePoolNotFound)
	move("paint", one).refused(apiv1.CodeProductNotInPool)
	move("cad", one+`,{"to":"design","seats":3}`).refused(apiv1.CodeContractExhausted)
	move("cad", `{"from":"tokens","to":"design","seats":1,"from_revision":1}`).refused(apiv1.CodePoolChanged)
	f.do(request{
		method: "PUT", path: "/v1/contracts/acme/shares/lyon",
		body: `{"areas":{},"products":{"cad":8,"team":8,"mono":8}}`,
	}).want(200)
	move("cad", `{"to":"design","seats":1}`).refused(apiv1.CodeShareExceeded)

	pools := into[apiv1.PoolList](move("cad", one).want(200)).Pools
	if len(pools) != 2 || pools[0].Definition.Products["cad"].Cap != 4 || pools[1].Definition.Size != 4 ||
		pools[1].Definition.Products["team"].Cap != 3 {
		t.Fatalf("pools = %+v, want two: one with cad capped at 4, one of size 4 with team capped at 3", pools)
	}
	rows := into[apiv1.AuditList](f.do(request{method: "GET", path: "/v1/audit?pool=tokens&kind=move_seats&outcome=ok"}).want(200)).Rows
	if len(rows) != 1 || rows[0].Changes[0] != (apiv1.AuditChange{Field: "pools.tokens.products.cad.cap", Before: "0", After: "4"}) {
		t.Errorf("audit entries = %+v, want one that changes the cap of cad from 0 to 4", rows)
	}
}
