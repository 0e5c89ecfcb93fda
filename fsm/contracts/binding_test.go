package contracts_test

import (
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func checkOrigin(t TB, s *fsm.State, contract string, links int) {
	t.Helper()
	if _, got := s.View().BindingAndChain(contract); len(got) != links {
		t.Fatalf("%d documents lead from the vendor to the cluster's key instead of %d", len(got), links)
	}
	CheckRestored(t, s)
}

// C6: only its own cluster accepts a bound contract, and a later revision can't drop the binding.
func TestContractIsForOneCluster(t *testing.T) {
	r := NewReplica(t)
	contract := NewContract("acme", 1, PrimaryUsers(1))
	r.MustFail(refusals.ContractElsewhere, BoundContractBody(t, contract, VendorKey, StrangerKey))
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	checkOrigin(t, r.State, "acme", 0)
	r.Must(BoundContractBody(t, contract, VendorKey, ClusterKey))
	r.Must(ContractBody(MustSign(t, contract, VendorKey))) // changes nothing
	checkOrigin(t, r.State, "acme", 1)
	contract.Revision = 2
	r.MustFail(refusals.ContractUnbound, ContractBody(MustSign(t, contract, VendorKey)))
	r.Must(BoundContractBody(t, contract, VendorKey, ClusterKey))
	checkOrigin(t, r.State, "acme", 1)
}

// C6: a customer with a vendor key of their own can sign revisions, but can't reuse the vendor's
// binding for them.
func TestBindingIsForItsContract(t *testing.T) {
	r := NewReplica(t)
	r.Must(RotationBody(t, KeyRotation(Epoch, StrangerKey, nil), VendorKey))
	contract := NewContract("acme", 1, PrimaryUsers(1))
	genuine := BoundContractBody(t, contract, VendorKey, ClusterKey)
	r.Must(genuine)
	contract.Revision = 2
	contract.Users = PrimaryUsers(1000)
	forged := ContractBody(MustSign(t, contract, StrangerKey))
	r.MustFail(refusals.ContractUnbound, forged)
	forged.GetPutContract().Binding = genuine.GetPutContract().Binding
	r.MustFail(refusals.DocumentInvalid, forged)
	other := ContractBody(MustSign(t, NewContract("other", 1, PrimaryUsers(1)), VendorKey))
	other.GetPutContract().Binding = genuine.GetPutContract().Binding
	r.MustFail(refusals.DocumentInvalid, other)
	checkOrigin(t, r.State, "acme", 1)
}

// C6: rotating the signing key needs no new binding, until the key in the binding is retired.
func TestSuccessorsLeadToTheCurrentKey(t *testing.T) {
	r := NewReplica(t)
	r.Must(BoundContractBody(t, NewContract("acme", 1, PrimaryUsers(1)), VendorKey, ClusterKey))
	second, third, fourth := NewKey(11), NewKey(12), NewKey(13)
	r.MustFail(refusals.Invalid, RotateKeyBody(t, StrangerKey, second))
	lying := RotateKeyBody(t, ClusterKey, third)
	lying.GetAddSigningKey().Key = PublicKey(second)
	r.MustFail(refusals.Invalid, lying)
	r.Must(RotateKeyBody(t, ClusterKey, second))
	r.Must(RotateKeyBody(t, second, third))
	checkOrigin(t, r.State, "acme", 3)
	// A contract that is bound to a later key needs fewer documents.
	r.Must(BoundContractBody(t, NewContract("late", 1, PrimaryUsers(1)), VendorKey, second))
	checkOrigin(t, r.State, "late", 2)

	r.Must(RetireKeyBody(signed.KeyID(PublicKey(ClusterKey))))
	checkOrigin(t, r.State, "acme", 0)
	if x, _ := r.State.View().Contract("acme"); !x.BindingUnproven ||
		x.BoundKeyID() != signed.KeyID(PublicKey(ClusterKey)) {
		t.Errorf("the contract should say that nothing leads from %s: %+v", x.BoundKeyID(), x)
	}
	checkOrigin(t, r.State, "late", 2)
	// The proof is already broken, so an unbound revision is accepted.
	r.Must(ContractBody(MustSign(t, NewContract("acme", 2, PrimaryUsers(1)), VendorKey)))

	// A leader without the previous private key can't sign a successor.
	r.Must(AddSigningKeyBody(fourth))
	checkOrigin(t, r.State, "late", 0)
}

// C6, D2: restoring a backup brings back the chain to the signing key, but only on the backup's own
// cluster.
func TestRestoredContractIsForItsCluster(t *testing.T) {
	r := NewReplica(t)
	r.Must(BoundContractBody(t, NewContract("acme", 1, PrimaryUsers(1)), VendorKey, ClusterKey))
	second := NewKey(11)
	r.Must(RotateKeyBody(t, ClusterKey, second))
	backup := SnapshotBytes(t, r.State.View())
	restored := func(into *Replica) *fsm.State {
		s := MustRestore(t, backup)
		if err := s.TakeOverFrom(into.State.View(), fsm.Restoration{
			Index: 100, Term: 1, NowMs: Epoch.UnixMilli(), Actor: Actor, RequestID: "r",
		}); err != nil {
			t.Fatal(err)
		}
		return s
	}
	r.Must(RotateKeyBody(t, second, NewKey(12)))
	checkOrigin(t, restored(r), "acme", 3)

	elsewhere := &Replica{T: t, State: fsm.New(), Now: Epoch}
	founding := InitialiseBody()
	founding.GetInitialise().SigningKey = PublicKey(NewKey(14))
	elsewhere.Must(founding)
	checkOrigin(t, restored(elsewhere), "acme", 0)
}
