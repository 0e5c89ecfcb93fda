package replica

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// The forged snapshots have a correct digest, so only the signatures can give them away.
func TestEverySignatureOfASnapshotIsChecked(t *testing.T) {
	t.Parallel()
	const count = signaturesPerBatch + 10
	id := func(i int) string { return fmt.Sprintf("c%03d", i) }
	r := fsmtest.NewBareReplica(t)
	for i := range count {
		contract := fsmtest.NewContract(id(i), 1, map[string]uint64{"primary": 1})
		r.Do(fsmtest.ContractBody(fsmtest.MustSign(t, contract, fsmtest.VendorKey)))
	}
	genuine := r.State.View()
	state, err := readSnapshot(bytes.NewReader(fsmtest.SnapshotBytes(t, genuine)))
	if err != nil || state.Digest() != genuine.Digest() || len(state.View().Contracts("", 999)) != count {
		t.Fatalf("the genuine snapshot doesn't load completely: %v", err)
	}

	other := genuine.ContractNamed(id(1)).Document
	for _, i := range []int{0, signaturesPerBatch - 1, count - 1} {
		forged, c := genuine.Fork(), store.Edit(genuine.ContractNamed(id(i)))
		c.Document = c.Document[:strings.LastIndex(c.Document, ".")] + other[strings.LastIndex(other, "."):]
		contracts.NewState(forged.ContractTables(), &forged.Current).SetContract(c) // no command stores a forgery
		state, err := readSnapshot(bytes.NewReader(fsmtest.SnapshotBytes(t, forged.View())))
		if state != nil || !errors.Is(err, signed.ErrSignature) {
			t.Errorf("a snapshot in which contract %d has another's signature loads with the error %v", i, err)
		}
	}
}
