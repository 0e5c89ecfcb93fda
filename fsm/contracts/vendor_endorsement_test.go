package contracts_test

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// accepts reports whether a program with one vendor key accepts a proof that begins with these
// documents.
func accepts(t TB, program ed25519.PrivateKey, binding string, documents []string) bool {
	t.Helper()
	proof, err := (&signed.Proof{Binding: signed.Sum([]byte(binding)), SHA256: signed.Sum(nil)}).Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	_, err = signed.VerifyProof(strings.Join(append(documents, proof), " "), PublicKeys(program), "", nil)
	return err == nil
}

// C9: a program accepts a contract exactly if statements lead from its key to the signer, whichever
// keys were revoked since.
func TestEndorsementsModel(t *testing.T) {
	t.Parallel()
	keys := []ed25519.PrivateKey{VendorKey, NewKey(11), NewKey(12), NewKey(13), NewKey(14)}
	rapid.Check(t, func(t *rapid.T) {
		r, anyKey := NewReplica(t), rapid.IntRange(0, len(keys)-1)
		var leads [5][5]bool
		for range 10 {
			by, adds := anyKey.Draw(t, "by"), anyKey.Draw(t, "adds")
			s := KeyRotation(r.Now, keys[adds], nil)
			if by != adds && rapid.IntRange(0, 3).Draw(t, "replaces") == 0 {
				s = KeyRotation(r.Now, keys[adds], keys[by])
			}
			if r.Do(RotationBody(t, s, keys[by])).Refusal == nil {
				leads[by][adds] = true
			}
		}
		for via := range keys {
			leads[via][via] = true
			for from := range keys {
				for to := range keys {
					leads[from][to] = leads[from][to] || leads[from][via] && leads[via][to]
				}
			}
		}
		signer := anyKey.Draw(t, "signer")
		doc := NewContract("acme", 1, map[string]uint64{"primary": 1})
		if r.Do(BoundContractBody(t, doc, keys[signer], ClusterKey)).Refusal != nil {
			return
		}
		binding, documents := CheckRestored(t, r.State).View().BindingAndChainUntil("acme", 0, true)
		for program := range keys {
			if got := accepts(t, keys[program], binding, documents); got != leads[program][signer] {
				t.Fatalf("the program with key %d accepts key %d: %v", program, signer, got)
			}
		}
	})
}

// C9: after a theft, the stolen key can still endorse its replacement, and do nothing else.
func TestStolenKeyEndorsesItsReplacement(t *testing.T) {
	r, stolen, fresh := NewReplica(t), NewKey(11), NewKey(12)
	r.Must(RotationBody(t, KeyRotation(r.Now, stolen, nil), VendorKey))
	r.Must(RotationBody(t, KeyRotation(r.Now, fresh, stolen), VendorKey))
	r.Must(BoundContractBody(t, NewContract("acme", 1, map[string]uint64{"primary": 1}), fresh, ClusterKey))
	r.MustFail(refusals.VendorKeyRevoked, RotationBody(t, KeyRotation(r.Now, NewKey(13), nil), stolen))
	r.MustFail(refusals.VendorKeyRevoked, RotationBody(t, KeyRotation(r.Now, VendorKey, fresh), stolen))
	if binding, documents := r.State.View().
		BindingAndChainUntil("acme", 0, true); accepts(
		t,
		stolen,
		binding,
		documents,
	) {
		t.Fatal("nothing leads from the stolen key to the new one")
	}

	plain := KeyRotation(r.Now, fresh, nil)
	older := plain
	older.Limits = signed.NominalLimits()
	// Older programs get the statement with limits, until a later one withdraws it.
	later := KeyRotation(r.Now.Add(time.Second), fresh, nil)
	for _, step := range []struct {
		statement signed.Statement
		links     int
	}{{plain, 1}, {older, 2}, {plain, 2}, {later, 1}, {older, 1}} {
		r.Must(RotationBody(t, step.statement, stolen))
		checkOrigin(t, r.State, "acme", step.links)
		binding, documents := r.State.View().BindingAndChainUntil("acme", 0, true)
		if !accepts(t, stolen, binding, documents) || !accepts(t, fresh, binding, documents) {
			t.Fatalf("a program is locked out by %v", documents)
		}
	}
	if k := r.State.View().VendorKeys()[1]; !k.Key.Equal(PublicKey(fresh)) || k.SigningLimits() != nil {
		t.Errorf("the new key is %+v", k)
	}
}

func TestEndorsementsAreBounded(t *testing.T) {
	r, added := NewReplica(t), NewKey(10)
	for n := range byte(base.MaxEndorsements + 1) {
		r.Must(RotationBody(t, KeyRotation(r.Now, NewKey(11+n), nil), VendorKey))
		r.Must(RotationBody(t, KeyRotation(r.Now, added, nil), NewKey(11+n)))
	}
	keys := r.State.Meta.VendorKeys
	Equal(t, "endorsements", len(keys[keys.IndexOf(signed.KeyID(PublicKey(added)))].Endorsements), base.MaxEndorsements)
}
