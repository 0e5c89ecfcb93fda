package contracts_test

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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

// C9: years later, the spare replaces a lost key for programs that have only that key, however the customer has added
// the vendor, and whichever release has signed the spare's record.
func TestSpareTakesOver(t *testing.T) {
	main, spare, fresh := NewKey(11), NewKey(12), NewKey(13)
	standing := *signed.SpareStatement(PublicKey(spare))
	ofEarlierRelease := standing
	ofEarlierRelease.Issued, ofEarlierRelease.Expiry = Epoch, Epoch.AddDate(0, 0, 1)

	for _, record := range []signed.Statement{standing, ofEarlierRelease} {
		for _, added := range [][]ed25519.PrivateKey{{main}, {main, spare}, {spare, main}} {
			r := NewReplica(t)
			vendor := &fsmpb.AdmitVendor{Name: "north"}
			for _, key := range added {
				vendor.Keys = append(vendor.Keys, PublicKey(key))
			}
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_AdmitVendor{AdmitVendor: vendor}})
			r.JumpClock(Epoch.AddDate(20, 0, 0))

			r.Must(RotationBody(t, record, main))
			r.MustFail(refusals.VendorKeyOutranked, RotationBody(t, KeyRotation(r.Now, nil, spare), main))
			r.Must(RotationBody(t, KeyRotation(r.Now, fresh, main), spare))
			r.Must(RotationBody(t, record, main))
			r.Must(BoundContractBody(t, NewContract("acme", 1, map[string]uint64{"primary": 1}), fresh, ClusterKey))

			v := CheckRestored(t, r.State).View()
			binding, documents := v.BindingAndChainUntil("north:acme", 0, true)
			if !accepts(t, main, binding, documents) {
				t.Errorf("the program rejects %v", documents)
			}
			Equal(t, "the signer of the first key's record",
				signed.SignerOf(v.VendorKeysOf("north")[0].SpareRecord()), signed.KeyID(PublicKey(main)))
		}
	}
}

// C9: only a spare's record outlives its expiry, and only an active key gives its spare a rank.
func TestSpareRecordsAreTheOnlyException(t *testing.T) {
	r, stolen, junior := NewReplica(t), NewKey(11), NewKey(12)
	for _, change := range []func(*signed.Statement){
		func(s *signed.Statement) { s.Name = "desk" },
		func(s *signed.Statement) { s.Expiry = s.Expiry.AddDate(0, 0, 1) },
		func(s *signed.Statement) { s.Revokes = signed.KeyID(PublicKey(VendorKey)) },
		func(s *signed.Statement) {
			s.Limits = &signed.Limits{Products: map[string]uint64{"cad": 1}, Until: signed.Never}
		},
	} {
		expired := *signed.SpareStatement(PublicKey(junior))
		expired.Issued, expired.Expiry = Epoch.AddDate(0, 0, -9), Epoch.AddDate(0, 0, -8)
		change(&expired)
		r.MustFail(refusals.DocumentInvalid, RotationBody(t, expired, VendorKey))
	}

	rankOfJunior := func() int { return r.State.Meta.VendorKeys.IndexOf(signed.KeyID(PublicKey(junior))) }
	record := *signed.SpareStatement(PublicKey(junior))
	r.Must(RotationBody(t, KeyRotation(r.Now, stolen, nil), VendorKey))
	r.SetRules(rules.Revision9)
	r.Must(RotationBody(t, record, VendorKey))
	Equal(t, "the rank under earlier rules", rankOfJunior(), 2)

	r.SetRules(rules.Newest)
	r.Must(RotationBody(t, KeyRotation(r.Now, nil, stolen), VendorKey))
	r.Must(RotationBody(t, record, stolen))
	Equal(t, "the rank from a revoked key", rankOfJunior(), 2)
	r.Must(RotationBody(t, record, VendorKey))
	Equal(t, "the rank from an active key", rankOfJunior(), 0)

	r.Must(RotationBody(t, KeyRotation(r.Now, nil, junior), junior))
	r.MustFail(refusals.VendorKeyRevoked, RotationBody(t, record, VendorKey))
}
