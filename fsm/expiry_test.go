package fsm_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D4: one Expire command does a limited amount of work, and reports that more is due.
func TestExpireInParts(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it ends more leases than one command may")
	}
	t.Parallel()
	r := NewReplica(t)
	var batch []*fsmpb.Command
	for n := range base.ExpireLimit + 1 {
		document := MustSign(t, NewContract(fmt.Sprint("c", n), 1, map[string]uint64{"primary": 1}), VendorKey)
		batch = append(batch, MustCommand(t, fmt.Sprint("put-", n), ContractBody(document)))
	}
	if _, err := r.State.Apply(r.State.LastIndex+1, 1, MustEntry(t, 1, r.Now, batch...)); err != nil {
		t.Fatal(err)
	}
	r.Now = r.Now.AddDate(1, 0, 0)
	for _, want := range []*fsmpb.Expired{{Contracts: base.ExpireLimit, More: true}, {Contracts: 1}, {}} {
		SameMessage(t, "expired", r.Must(ExpireBody()).GetExpired(), want)
		CheckState(t, r.State)
	}
	if _, ok := r.State.View().NextDue(); ok {
		t.Error("something is still due")
	}
}
