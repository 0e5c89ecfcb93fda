package fsm

import (
	"crypto/ed25519"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

var northKey, northDeskKey = testKey(41), testKey(42)

func admitBody(name string, keys ...ed25519.PrivateKey) *fsmpb.Body {
	cmd := &fsmpb.AdmitVendor{Name: name}
	for _, key := range keys {
		cmd.Keys = append(cmd.Keys, public(key))
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_AdmitVendor{AdmitVendor: cmd}}
}

func removeVendorBody(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RemoveVendor{RemoveVendor: &fsmpb.RemoveVendor{Name: name}}}
}

func ownPoolBody(name string, seats uint64, create bool) *fsmpb.Body {
	p := &fsmpb.Pool{Name: name, Contract: contracts.OwnContract(name), Size: seats, Products: []*fsmpb.PoolProduct{{Name: name}}}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: create, Rules: rules.OfYears}}}
}

func ownCheckout(pool string, count uint64) *fsmpb.Body {
	return checkoutBody(&fsmpb.Checkout{Pool: pool, Product: pool, User: "ci", Client: "runner", Count: count, Holder: holder(1)})
}

// goldenVendors covers vendors and own seats. The entries are part of goldenLog; never change them.
func goldenVendors(t tb) []goldenEntry {
	return []goldenEntry{
		{"admit_vendor", 0, admitBody("north", northKey)},
		{
			"rename_vendor", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_RenameVendor{
					RenameVendor: &fsmpb.RenameVendor{Name: contracts.FirstVendor, To: "promyze"},
				},
			},
		},
		{"put_contract", 0, contractBody(mustSign(t, testContract("themis", 1, primaryUsers(1)), northKey))},
		{"remove_vendor", 0, removeVendorBody("north")},
		{"put_pool", 0, ownPoolBody("rigs", 3, true)},
		{"checkout", 0, ownCheckout("rigs", 2)},
	}
}

// restart goes on from a snapshot.
func (r *replica) restart() {
	r.t.Helper()
	checkState(r.t, r.s)
	r.s = mustRestore(r.t, snapshotBytes(r.t, r.s.View()))
}

// V1, V2: a naive model has one set of keys and one revision for each vendor. Whatever one vendor
// signs, the others stay as they are.
func TestVendorsModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newReplica(t)
		keys := []ed25519.PrivateKey{vendorKey, northKey, northDeskKey, testKey(43)}
		owner, revoked, removed, revision := map[int]string{0: contracts.FirstVendor}, map[int]bool{},
			map[string]bool{}, map[string]uint64{}
		ranks := map[string][]int{contracts.FirstVendor: {0}}
		key, name := rapid.IntRange(0, len(keys)-1), rapid.SampledFrom([]string{contracts.FirstVendor, "north", "south"})
		expect := func(body *fsmpb.Body, done bool) bool {
			if o := r.do(body); done != (o.Refusal == nil) {
				t.Fatalf("%v: got the error %v, want success: %t", body, o.Refusal, done)
			}
			return done
		}
		signs := func(k int) bool { return owner[k] != "" && !revoked[k] && !removed[owner[k]] }
		t.Repeat(map[string]func(*rapid.T){
			"admit": func(t *rapid.T) {
				v, k := name.Draw(t, "vendor"), key.Draw(t, "key")
				if expect(admitBody(v, keys[k]), owner[k] == v || owner[k] == "" && ranks[v] == nil) {
					owner[k], removed[v] = v, false
					if ranks[v] == nil {
						ranks[v] = []int{k}
					}
				}
			},
			"remove": func(t *rapid.T) {
				if v := name.Draw(t, "vendor"); expect(removeVendorBody(v), ranks[v] != nil && !removed[v]) {
					removed[v] = true
				}
			},
			"add": func(t *rapid.T) {
				by, k := key.Draw(t, "by"), key.Draw(t, "key")
				// C9: even a revoked key may endorse a key of its vendor that is in force.
				done := signs(by) && owner[k] == "" || signs(k) && owner[k] == owner[by]
				if v := owner[by]; expect(statementBody(t, stating(r.now, keys[k], nil), keys[by]), done) && owner[k] == "" {
					owner[k], ranks[v] = v, append(ranks[v], k)
				}
			},
			"revoke": func(t *rapid.T) {
				by, k := key.Draw(t, "by"), key.Draw(t, "key")
				rank := ranks[owner[by]]
				left := slices.ContainsFunc(rank, func(other int) bool { return other != k && !revoked[other] })
				if expect(statementBody(t, stating(r.now, nil, keys[k]), keys[by]),
					signs(by) && left && slices.Index(rank, k) >= slices.Index(rank, by)) {
					revoked[k] = true
				}
			},
			"sell": func(t *rapid.T) {
				by, n := key.Draw(t, "by"), rapid.Uint64Range(1, 4).Draw(t, "revision")
				o := r.do(contractBody(mustSign(t, testContract("acme", n, primaryUsers(1)), keys[by])))
				inForce := signs(by) && n >= revision[owner[by]]
				equal(t, "in force", o.GetContract().GetRevision() == n, inForce)
				if inForce {
					revision[owner[by]] = n
				}
			},
			"restart": func(*rapid.T) { r.restart() },
			"": func(t *rapid.T) {
				got, want := map[string]uint64{}, maps.Clone(revision)
				maps.DeleteFunc(want, func(v string, _ uint64) bool { return removed[v] })
				for _, c := range r.s.View().Contracts("", 10) {
					got[r.s.View().VendorName(c.Vendor)] = c.Doc.Revision
				}
				equal(t, "revisions", got, want)
			},
		})
	})
}

// V3: removing a vendor and admitting it again starts no trial anew, and keeps the meters.
func TestRemovedVendor(t *testing.T) {
	r := newReplica(t)
	r.must(admitBody("north", northKey))
	trial := testContract("acme", 1, primaryUsers(5))
	trial.TrialDays = 30
	load := contractBody(mustSign(t, trial, northKey))
	r.must(load)
	r.must(createBody("north:acme", "oslo", primary(1)))
	r.must(tokenBody("desk", roles.Vendor, &fsmpb.TokenScope{Vendor: "north"}))
	r.must(tokenBody("first", roles.Vendor, nil))
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_OpenLicenseRequest{
			OpenLicenseRequest: &fsmpb.OpenLicenseRequest{Contract: "north:acme", Area: "primary", Seats: 5},
		},
	})
	r.refused(refusals.VendorInUse, removeVendorBody("north"))
	r.must(removeBody(1))
	if x := r.must(removeVendorBody("north")).GetVendor(); x.Contracts != 1 || x.Tokens != 1 || r.s.TokenTable.Len() != 1 {
		t.Errorf("removing the vendor gave %v, want 1 contract and 1 token removed, and 1 token left", x)
	}
	r.restart()
	r.refused(refusals.ContractNotFound, createBody("north:acme", "oslo", primary(1)))
	if _, ok := r.s.View().ContractOrShelved("north:acme"); !ok {
		t.Error("the last month can't be billed")
	}
	r.now = r.now.AddDate(0, 2, 0)
	r.must(admitBody("north", northKey))
	r.must(load)
	r.refused(refusals.ContractEnded, createBody("north:acme", "oslo", primary(1)))
	r.must(expireBody())
	r.restart()
}

// V1: a cluster without a vendor takes all vendors of a backup. One that has a vendor keeps that
// vendor's revocations, and refuses a backup that gives its key to another.
func TestVendorsOfABackup(t *testing.T) {
	r := themis(t)
	r.must(admitBody("north", northKey, northDeskKey))
	r.must(contractBody(mustSign(t, testContract("themis", 1, primaryUsers(2)), northKey)))
	r.must(ownPoolBody("rigs", 2, true))
	backup := snapshotBytes(t, r.s.View())
	empty := func() *replica {
		x, founding := &replica{t: t, s: New(), now: testEpoch}, initialiseBody()
		founding.GetInitialise().ClusterId, founding.GetInitialise().VendorKeys = "other", nil
		x.must(founding)
		return x
	}
	if v := empty().restored(backup).View(); len(v.Contracts("", 10)) != 2 || len(v.Vendors(roles.Principal{Role: roles.Root})) != 2 {
		t.Errorf("the restored contracts are %v, want 2 contracts and 2 vendors", v.Contracts("", 10))
	}
	r.must(statementBody(t, stating(r.now, nil, northDeskKey), northKey))
	r.must(removeVendorBody("north"))
	s := r.restored(backup)
	if !s.VendorKeysOf("north").Revoked(signed.KeyID(public(northDeskKey))) || len(s.View().Contracts("", 10)) != 2 {
		t.Error("the backup revives a key, or lost a contract")
	}
	other := empty()
	other.must(admitBody("polar", northKey))
	err := mustRestore(t, backup).TakeOverFrom(other.s.View(), Restoration{})
	if err == nil || !strings.Contains(err.Error(), "different vendors") {
		t.Error(err)
	}
}

// V4: the contract of own seats comes and goes with their pool, and serves nothing else.
func TestOwnPool(t *testing.T) {
	r := newReplica(t)
	r.refused(refusals.PoolNotFound, ownPoolBody("rigs", 3, false))
	r.refused(refusals.Invalid, ownPoolBody("rigs", seats.MaxOwnSeats+1, true))
	equal(t, "contracts after refusals", r.s.ContractTable.Len(), 0)
	r.must(ownPoolBody("rigs", seats.MaxOwnSeats, true))
	r.refused(refusals.PoolExists, ownPoolBody("rigs", 1, true))
	r.must(ownCheckout("rigs", seats.MaxOwnSeats))
	r.refused(refusals.Invalid, createBody("own:rigs", "lyon", primary(0)))
	borrowed := ownPoolBody("other", 1, true)
	borrowed.GetPutPool().Pool.Contract = "own:rigs"
	r.refused(refusals.Invalid, borrowed)
	r.restart()
	if _, proof := r.s.View().Origin("own:rigs"); proof != nil || len(r.s.View().Contracts("", 10)) != 0 {
		t.Error("own seats pass for a vendor's")
	}
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "rigs", Force: true}}})
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1, Holder: holder(1)}}})
	equal(t, "what is left", r.s.ContractTable.Len()+r.s.MeterTable.Len()+r.s.TakenSeatNumbers.Keys.Len()+r.s.SeatNumberGaps.Keys.Len()+
		r.s.Deadlines.Keys.Len(), 0)
}

// V5: the naive model looks for the lowest free numbers by counting from 1.
func TestSeatNumbers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newReplica(t)
		sizes, held := map[string]uint64{"rigs": 6, "keys": 3}, map[string]map[uint32]uint64{"rigs": {}, "keys": {}}
		r.must(ownPoolBody("rigs", 6, true))
		r.must(ownPoolBody("keys", 3, true))
		pools, last := rapid.SampledFrom([]string{"rigs", "keys"}), uint64(1)
		t.Repeat(map[string]func(*rapid.T){
			"take": func(t *rapid.T) {
				pool, count := pools.Draw(t, "pool"), rapid.IntRange(1, 2).Draw(t, "count")
				var want []uint32
				for n := uint32(1); len(want) < count && uint64(len(held[pool])+count) <= sizes[pool]; n++ {
					if held[pool][n] == 0 {
						want = append(want, n)
					}
				}
				l := r.do(ownCheckout(pool, uint64(count))).GetLease().GetLease()
				equal(t, "numbers", l.GetSeatNumbers(), want)
				for _, n := range want {
					held[pool][n], last = l.Id, l.Id
				}
			},
			"return": func(t *rapid.T) {
				id := rapid.Uint64Range(1, last).Draw(t, "lease")
				r.do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: holder(1)}}})
				for _, numbers := range held {
					maps.DeleteFunc(numbers, func(_ uint32, lease uint64) bool { return lease == id })
				}
			},
			"renew": func(t *rapid.T) { r.do(renewalBody(rapid.Uint64Range(1, last).Draw(t, "lease"), holder(1))) },
			"resize": func(t *rapid.T) {
				pool := pools.Draw(t, "pool")
				sizes[pool] = rapid.Uint64Range(1, 8).Draw(t, "size")
				r.must(ownPoolBody(pool, sizes[pool], false))
			},
			"restart": func(*rapid.T) { r.restart() },
			"": func(t *rapid.T) {
				for pool, numbers := range held {
					for n, id := range numbers {
						if l, _ := r.s.View().Lease(id); !slices.Contains(l.GetLease().GetSeatNumbers(), n) {
							t.Fatalf("lease %d lost seat %d of %s", id, n, pool)
						}
					}
				}
			},
		})
	})
}
