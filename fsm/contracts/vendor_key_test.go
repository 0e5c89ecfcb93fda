package contracts_test

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// naiveKey is a vendor key in the model. Its position in the list is its seniority.
type naiveKey struct {
	n       int
	revoked bool
}

// TestVendorKeyModel applies random statements and contracts, and compares the keys with a simple
// model (C2). A revoked key must stay revoked, and one key must stay in force. A contract is
// accepted only if its signer is in force.
func TestVendorKeyModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := NewBareReplica(t)
		list := []naiveKey{{n: 1}}
		gone, revision, signer, started := map[int]bool{}, uint64(0), 0, false
		find := func(n int) int { return slices.IndexFunc(list, func(k naiveKey) bool { return k.n == n }) }
		inForce := func() (n int) {
			for _, k := range list {
				if !k.revoked {
					n++
				}
			}
			return n
		}
		// Usually pick a known key, so that most statements have an effect.
		anyKey := rapid.Custom(func(t *rapid.T) int {
			if i := rapid.IntRange(0, len(list)).Draw(t, "place"); i < len(list) {
				return list[i].n
			}
			return rapid.IntRange(1, 9).Draw(t, "key")
		})
		orNone := rapid.Custom(func(t *rapid.T) int {
			return rapid.SampledFrom([]int{
				0, anyKey.Draw(t, "known"), rapid.IntRange(1, 9).Draw(t, "any"),
			}).Draw(t, "which")
		})
		t.Repeat(map[string]func(*rapid.T){
			"state": func(t *rapid.T) {
				by, adds, revokes := anyKey.Draw(t, "by"), orNone.Draw(t, "adds"), orNone.Draw(t, "revokes")
				if adds == revokes {
					adds, revokes = max(adds, 1), 0
				}
				var add, revoke ed25519.PrivateKey
				if adds != 0 {
					add = NewKey(byte(adds))
				}
				if revokes != 0 {
					revoke = NewKey(byte(revokes))
				}
				s := KeyRotation(r.Now, add, revoke)
				if rapid.IntRange(0, 9).Draw(t, "late") == 0 {
					s.Issued, s.Expiry = r.Now.AddDate(0, 0, -2), r.Now
				}
				s.Cluster = rapid.SampledFrom([]string{"", "", ClusterID, "another"}).Draw(t, "cluster")
				a, b, x := find(by), find(revokes), find(adds)
				gain, loss := 0, 0
				if adds != 0 && x < 0 {
					gain = 1
				}
				if revokes != 0 && b >= 0 && !list[b].revoked {
					loss = 1
				}
				want := ""
				switch {
				case a < 0:
					want = "document_invalid"
				case list[a].revoked && (revokes != 0 || x < 0 || list[x].revoked):
					// C9: it may only endorse a key in force.
					want = "vendor_key_revoked"
				case s.Cluster == "another" || !s.Expiry.After(r.Now):
					want = "document_invalid"
				case adds != 0 && x >= 0 && list[x].revoked:
					want = "vendor_key_revoked"
				case revokes != 0 && b < 0:
					want = "vendor_key_not_found"
				case revokes != 0 && b < a:
					want = "vendor_key_outranked"
				case inForce()+gain-loss == 0:
					want = "last_vendor_key"
				}
				if got := r.Do(RotationBody(t, s, NewKey(byte(by)))).Refusal.GetCode(); got != want {
					t.Fatalf("key %d adds %d, revokes %d: %q instead of %q; %v", by, adds, revokes, got, want, list)
				}
				if want != "" {
					return
				}
				if loss == 1 {
					list[b].revoked, gone[revokes] = true, true
				}
				switch {
				case gain == 1 && revokes != 0:
					list = slices.Insert(list, b, naiveKey{n: adds})
				case gain == 1:
					list = append(list, naiveKey{n: adds})
				}
			},
			"contract": func(t *rapid.T) {
				by, next := anyKey.Draw(t, "by"), revision+rapid.Uint64Range(0, 1).Draw(t, "step")
				if next == 0 {
					return
				}
				a := find(by)
				want := ""
				switch {
				case a < 0:
					want = "document_invalid"
				case list[a].revoked:
					want = "vendor_key_revoked"
				}
				doc := NewContract("acme", next, map[string]uint64{"primary": 5})
				o := r.Do(ContractBody(MustSign(t, doc, NewKey(byte(by)))))
				if got := o.Refusal.GetCode(); got != want {
					t.Fatalf("a contract signed by %d: %q instead of %q; %v", by, got, want, list)
				}
				if want == "" && (next > revision || list[find(signer)].revoked) {
					revision, signer, started = next, by, true
				}
			},
			"time": func(*rapid.T) {
				r.Now = r.Now.Add(time.Hour)
				r.Do(ExpireBody())
			},
			"restore": func(*rapid.T) { r.State = MustRestore(r.T, SnapshotBytes(r.T, r.State.View())) },
			"": func(t *rapid.T) {
				v := r.State.View()
				keys := v.VendorKeys()
				if len(keys) != len(list) || inForce() == 0 || len(v.Meta.VendorKeys.Active()) != inForce() {
					t.Fatalf("%d keys instead of %v", len(keys), list)
				}
				for i, k := range keys {
					if !k.Key.Equal(PublicKey(NewKey(byte(list[i].n)))) || k.Revoked() != list[i].revoked ||
						gone[list[i].n] != k.Revoked() {
						t.Fatalf("key %d is %+v instead of %+v", i, k, list[i])
					}
				}
				if started {
					c, ok := v.Contract("acme")
					if !ok || c.Doc.Revision != revision || c.Signer != signed.KeyID(PublicKey(NewKey(byte(signer)))) ||
						c.KeyRevoked != list[find(signer)].revoked {
						t.Fatalf("the contract is %+v, signed by %s; it should be at %d by %d", c.Doc, c.Signer,
							revision, signer)
					}
				}
				CheckDigest(r.T, r.State)
			},
		})
	})
}

// The audit trail and the key list show who submitted a statement, when, and which key signed it.
func TestVendorKeysTellWhoChangedThem(t *testing.T) {
	r := NewBareReplica(t)
	r.Now = r.Now.Add(time.Hour)
	o := r.Do(RotationBody(t, KeyRotation(r.Now, NewKey(5), VendorKey), VendorKey))
	if o.Refusal != nil {
		t.Fatalf("got %v, want success", o.Refusal)
	}
	id := signed.KeyID(PublicKey(VendorKey))
	keys := r.State.View().VendorKeys()
	keys[0].Endorsements = nil
	want := []base.VendorKey{
		{Key: PublicKey(NewKey(5)), Name: "added", AddedMs: r.Now.UnixMilli(), AddedBy: Actor, AddedWithKeyID: id},
		{Key: PublicKey(VendorKey), RevokedMs: r.Now.UnixMilli(), RevokedBy: Actor, RevokedWithKeyID: id},
	}
	if fmt.Sprint(keys) != fmt.Sprint(want) {
		t.Errorf("%v\ninstead of %v", keys, want)
	}
	got := o.GetVendorKeys()
	changed := fmt.Sprint(base.VendorKeyFromProto(got.Added), base.VendorKeyFromProto(got.Revoked))
	if changed != fmt.Sprint(want[0], want[1]) {
		t.Errorf("outcome %v", got)
	}
}

// Revoked keys are never forgotten, so the total is limited. The number of keys in force has its
// own limit.
func TestVendorKeysAreBounded(t *testing.T) {
	r := NewBareReplica(t)
	add := func(n, revokes int) *fsmpb.Outcome {
		var old ed25519.PrivateKey
		if revokes != 0 {
			old = NewKey(byte(revokes))
		}
		return r.Do(RotationBody(t, KeyRotation(r.Now, NewKey(byte(n)), old), VendorKey))
	}
	for n := 10; len(r.State.Meta.VendorKeys.Active()) < base.MaxKeys; n++ {
		if o := add(n, 0); o.Refusal != nil {
			t.Fatalf("add a vendor key: %v", o.Refusal)
		}
	}
	if o := add(9, 0); o.Refusal.GetCode() != "vendor_key_limit_reached" {
		t.Errorf("one more in force: %v", o)
	}
	last := 10
	for n := 100; len(r.State.View().VendorKeys()) < base.MaxVendorKeys; n++ {
		if o := add(n, last); o.Refusal != nil {
			t.Fatalf("add a vendor key: %v", o.Refusal)
		}
		last = n
	}
	if o := add(9, last); o.Refusal.GetCode() != "vendor_key_limit_reached" {
		t.Errorf("one more in all: %v", o)
	}
	if o := r.Do(RotationBody(t, KeyRotation(r.Now, nil, NewKey(byte(last))), VendorKey)); o.Refusal != nil {
		t.Errorf("revoking goes on: %v", o.Refusal)
	}
	CheckDigest(t, r.State)
}

// The newest signing key is current, a former key can't be added again, and a retired key is no
// longer valid.
func TestSigningKeys(t *testing.T) {
	r := NewBareReplica(t)
	ids := func(keys []ed25519.PublicKey) (list []string) {
		for _, k := range keys {
			list = append(list, signed.KeyID(k))
		}
		return list
	}
	id := func(n byte) string { return signed.KeyID(PublicKey(NewKey(n))) }
	for _, c := range []struct {
		body *fsmpb.Body
		want string
	}{
		{AddSigningKeyBody(NewKey(11)), ""},
		{AddSigningKeyBody(NewKey(11)), ""},
		{AddSigningKeyBody(ClusterKey), "invalid"},
		{AddSigningKeyBody(NewKey(12)), ""},
		{RetireKeyBody(id(12)), "signing_key_in_use"},
		{RetireKeyBody(id(13)), "signing_key_not_found"},
		{RetireKeyBody("xyz"), "invalid"},
		{RetireKeyBody(id(11)), ""},
		{RetireKeyBody(id(11)), ""},
		{AddSigningKeyBody(NewKey(11)), "invalid"},
		{&fsmpb.Body{Kind: &fsmpb.Body_AddSigningKey{AddSigningKey: &fsmpb.AddSigningKey{Key: []byte{1}}}}, "invalid"},
	} {
		if got := r.Do(c.body).Refusal.GetCode(); got != c.want {
			t.Errorf("%v: %q instead of %q", c.body, got, c.want)
		}
	}
	v := r.State.View()
	if got := ids(v.SigningKeys()); !slices.Equal(got, []string{id(12), id(2)}) {
		t.Errorf("keys %v", got)
	}
	if got := ids(v.RetiredKeys()); !slices.Equal(got, []string{id(11)}) {
		t.Errorf("retired %v", got)
	}
	for n := byte(20); len(r.State.View().SigningKeys()) < base.MaxKeys; n++ {
		r.Do(AddSigningKeyBody(NewKey(n)))
	}
	if o := r.Do(AddSigningKeyBody(NewKey(90))); o.Refusal.GetCode() != "signing_key_limit_reached" {
		t.Errorf("one more: %v", o)
	}
	for n := byte(100); n < 100+base.MaxRetired+5; n++ {
		all := r.State.View().SigningKeys()
		r.Do(RetireKeyBody(signed.KeyID(all[len(all)-1])))
		r.Do(AddSigningKeyBody(NewKey(n)))
	}
	if n := len(r.State.View().RetiredKeys()); n != base.MaxRetired {
		t.Errorf("%d retired keys are remembered", n)
	}
	CheckDigest(t, r.State)
}

// A backup can't bypass a revocation. A contract from a revoked key is restored only if the cluster
// already has it.
func TestRestoringWhatARevokedKeySigned(t *testing.T) {
	stolen, next := VendorKey, NewKey(5)
	sign := func(revision uint64, seats uint64, key ed25519.PrivateKey) *fsmpb.Body {
		return ContractBody(MustSign(t, NewContract("acme", revision, map[string]uint64{"primary": seats}), key))
	}
	old := NewBareReplica(t)
	old.Do(sign(1, 5, stolen))
	old.Do(InstanceBody("acme", "paris", Primary(2)))
	backup := SnapshotBytes(t, old.State.View())
	for name, c := range map[string]struct {
		// since holds the commands that were applied after the key was replaced.
		since []*fsmpb.Body
		fault string
		// seats and revoked describe the contract after the restoration.
		seats   uint64
		revoked bool
	}{
		"it is in force still":      {nil, "", 5, true},
		"it was signed anew":        {[]*fsmpb.Body{sign(1, 5, next)}, "", 5, false},
		"there is a later revision": {[]*fsmpb.Body{sign(2, 9, next)}, "", 9, false},
	} {
		run := &BareReplica{T: t, State: MustRestore(t, backup), Now: old.Now, Index: old.Index}
		run.Do(RotationBody(t, KeyRotation(run.Now, next, stolen), stolen))
		for _, body := range c.since {
			if o := run.Do(body); o.Refusal != nil {
				t.Fatalf("%s: got %v, want success", name, o.Refusal)
			}
		}
		s := MustRestore(t, backup)
		err := s.TakeOverFrom(run.State.View(), fsm.Restoration{
			Index: 90, Term: 1, NowMs: run.Now.UnixMilli(), Actor: Actor, RequestID: "r",
		})
		if err != nil {
			t.Fatalf("%s: restore the backup: %v", name, err)
		}
		x, _ := s.View().Contract("acme")
		if x.Doc.Users["primary"] != c.seats || x.KeyRevoked != c.revoked || len(s.Meta.VendorKeys.Active()) != 1 ||
			!s.View().VendorKeys()[1].Revoked() {
			t.Errorf("%s: %+v, revoked %v", name, x.Doc, x.KeyRevoked)
		}
		CheckState(t, s)
		CheckRestored(t, s)
	}
	// A thief loads a forged contract into another cluster, which does not know of the revocation.
	forged := NewBareReplica(t)
	forged.Do(sign(7, 1000, stolen))
	run := &BareReplica{T: t, State: MustRestore(t, backup), Now: old.Now, Index: old.Index}
	run.Do(RotationBody(t, KeyRotation(run.Now, next, stolen), stolen))
	err := MustRestore(t, SnapshotBytes(t, forged.State.View())).TakeOverFrom(run.State.View(), fsm.Restoration{
		Index: 90, Term: 1, NowMs: run.Now.UnixMilli(), Actor: Actor, RequestID: "r",
	})
	if err == nil || !strings.Contains(err.Error(),
		"contract acme is signed by vendor key "+signed.KeyID(PublicKey(stolen))+", which was revoked") {
		t.Errorf("a forged contract: %v", err)
	}
	// A new cluster founded with the stolen key learns from the backup that the key was revoked.
	replaced := MustRestore(t, SnapshotBytes(t, run.State.View()))
	fresh := NewBareReplica(t)
	err = replaced.TakeOverFrom(fresh.State.View(), fsm.Restoration{
		Index: 90, Term: 1, NowMs: run.Now.UnixMilli(), Actor: Actor, RequestID: "r",
	})
	if err == nil || !strings.Contains(err.Error(), "every vendor key of this cluster as revoked") {
		t.Errorf("founded with a revoked key: %v", err)
	}
}

// A backup does not bring back retired signing keys. A signing key that comes with the backup
// becomes the current one.
func TestSigningKeysOfARestoredBackup(t *testing.T) {
	old := NewBareReplica(t)
	old.Do(AddSigningKeyBody(NewKey(11)))
	backup := SnapshotBytes(t, old.State.View())
	run := &BareReplica{T: t, State: MustRestore(t, backup), Now: old.Now, Index: old.Index}
	run.Do(RetireKeyBody(signed.KeyID(PublicKey(ClusterKey))))
	s := MustRestore(t, backup)
	if err := s.TakeOverFrom(run.State.View(), fsm.Restoration{
		Index: 90, Term: 1, NowMs: run.Now.UnixMilli(), Actor: Actor, RequestID: "r",
	}); err != nil {
		t.Fatal(err)
	}
	if v := s.View(); len(v.SigningKeys()) != 1 || !v.SigningKeys()[0].Equal(PublicKey(NewKey(11))) ||
		len(v.RetiredKeys()) != 1 {
		t.Errorf("keys %x, retired %x", v.SigningKeys(), v.RetiredKeys())
	}
	fresh := &BareReplica{T: t, State: fsm.New(), Now: Epoch}
	body := InitialiseBody()
	body.GetInitialise().ClusterId, body.GetInitialise().SigningKey = "fresh", PublicKey(NewKey(30))
	fresh.Do(body)
	for _, takes := range []ed25519.PublicKey{nil, PublicKey(NewKey(11))} {
		s := MustRestore(t, backup)
		if err := s.TakeOverFrom(fresh.State.View(), fsm.Restoration{
			Index: 90, Term: 1, NowMs: run.Now.UnixMilli(), Actor: Actor, RequestID: "r", SigningKey: takes,
		}); err != nil {
			t.Fatal(err)
		}
		want := PublicKey(NewKey(30))
		if takes != nil {
			want = takes
		}
		if v := s.View(); len(v.SigningKeys()) != 3 || !v.SigningKeys()[0].Equal(want) {
			t.Errorf("keys %x, the first should be %x", v.SigningKeys(), want)
		}
		CheckDigest(t, s)
	}
}

// C2, V1: a contract that outlives its vendor's lost key keeps no backup from a new cluster. A
// cluster that knows of the revocation still takes no such contract from a backup.
func TestBackupWithARevokedKeysContract(t *testing.T) {
	r := ChoiceReplica(t)
	r.Must(AddVendorBody("north", NorthKey, NorthDeskKey))
	r.Must(ContractBody(MustSign(t, NewContract("acme", 1, PrimaryUsers(2)), NorthDeskKey)))
	revocation := RotationBody(t, KeyRotation(r.Now, nil, NorthDeskKey), NorthKey)
	r.Must(revocation)
	backup := SnapshotBytes(t, r.State.View())

	fresh := NewReplica(t)
	if x, ok := fresh.Restored(backup).View().Contract("north:acme"); !ok || !x.KeyRevoked {
		t.Errorf("found %v, key revoked %v", ok, x.KeyRevoked)
	}
	fresh.Must(AddVendorBody("north", NorthKey, NorthDeskKey))
	fresh.Must(revocation)
	err := MustRestore(t, backup).TakeOverFrom(fresh.State.View(), fsm.Restoration{})
	if err == nil || !strings.Contains(err.Error(), "which was revoked") {
		t.Errorf("a cluster that has revoked the key: %v", err)
	}
}
