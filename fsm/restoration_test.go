package fsm

import (
	"crypto/ed25519"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
)

// leased returns a replica with one lease, and that lease's id.
func leased(t *testing.T) (*replica, uint64) {
	r := seatReplica(t)
	o := r.must(checkoutBody(&fsmpb.Checkout{Pool: "design", Product: "b", User: "ann", Client: "host", Holder: holder(1), Ttl: 600}))
	return r, o.GetLease().Lease.Id
}

func (r *replica) restored(backup []byte) *State {
	r.t.Helper()
	s := mustRestore(r.t, backup)
	present := r.s.View()
	err := s.TakeOverFrom(present, Restoration{
		Index: present.Index() + 1000, Term: 2, NowMs: r.now.UnixMilli(), Actor: testActor, RequestID: "restore",
		Backup: RestoredBackup{Cluster: s.Meta.ClusterID, Index: s.LastIndex, Digest: s.Digest().String()},
	})
	if err != nil {
		r.t.Fatal(err)
	}
	checkState(r.t, s)
	checkRestored(r.t, s)
	return s
}

// D2, I3, K6: a restoration takes the contents back, but not the clock or the ids.
func TestRestoredContentsFollowOnThePresent(t *testing.T) {
	r, lease := leased(t)
	r.must(createBodyOf(t, r))
	backup := snapshotBytes(t, r.s.View())
	before := r.s.View()
	r.now = r.now.Add(3 * time.Hour)
	r.must(expireBody())
	r.refused(refusals.LeaseEnded, renewalBody(lease, holder(1)))
	later := r.must(checkoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "bob", Client: "host", Holder: holder(2), Ttl: 600,
	})).GetLease().Lease.Id
	present := r.s.View()
	r.now = r.now.Add(time.Minute)
	s := r.restored(backup)
	v := s.View()
	if !v.Clock().Wall().Equal(r.now) || v.Clock().LeaseMs() != before.Clock().LeaseMs() {
		t.Errorf("the clock is %+v after %+v", v.Clock(), before.Clock())
	}
	if v.Index() != present.Index()+1000 || v.Term() != 2 {
		t.Errorf("index %d, term %d", v.Index(), v.Term())
	}
	r.s = s
	if o := r.do2(renewalBody(lease, holder(1))); o.Refusal.GetCode() != string(refusals.LeaseEnded) {
		t.Errorf("the backup's lease has expired since, but its renewal got %v; want lease_ended", o)
	}
	if o := r.do2(renewalBody(later, holder(2))); o.Refusal.GetCode() != string(refusals.LeaseEnded) {
		t.Errorf("a lease that came after the backup: %v", o.Refusal)
	}
	if o := r.do2(checkoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "eve", Client: "host", Holder: holder(3),
	})); o.GetLease().GetLease().GetId() != later+1 {
		t.Errorf("the next fence is %d; %d was given out", o.GetLease().GetLease().GetId(), later)
	}
}

// createBodyOf imports a contract with users, and returns a command that creates an instance in it.
func createBodyOf(t *testing.T, r *replica) *fsmpb.Body {
	t.Helper()
	c := testContract("users", 1, map[string]uint64{"primary": 5})
	r.must(contractBody(mustSign(t, c, vendorKey)))
	return createBody("users", "lyon", primary(1))
}

func renewalBody(lease uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: holder}}}
}

// do2 is like do, but in term 2, which a restored state continues in.
func (r *replica) do2(body *fsmpb.Body) *fsmpb.Outcome {
	r.t.Helper()
	r.ids++
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 2, mustEntry(r.t, 2, r.now, mustCommand(r.t, "after"+string(rune('a'+r.ids)), body)))
	if err != nil {
		r.t.Fatal(err)
	}
	return outcomes[0]
}

// The audit trail continues with a row for the restoration, and earlier request ids are forgotten.
func TestRestorationIsInTheAuditTrail(t *testing.T) {
	r := busy(t)
	backup := snapshotBytes(t, r.s.View())
	digest := r.s.Digest().String()
	index := r.s.View().Index()
	r.must(resizeBody(3, primary(1)))
	last, chain, _ := r.s.View().Chain()
	s := r.restored(backup)
	rows := s.View().WritesAfter(0, 10)
	if len(rows) != 1 || rows[0].Seq != last+1 || trail.NextChain(chain, rows[0].Proto()) != rows[0].Chain {
		t.Fatalf("%d rows after row %d: %+v", len(rows), last, rows)
	}
	if w := rows[0]; w.KindName() != "restore_backup" || w.Actor() != testActor || w.RequestID() != "restore" {
		t.Errorf("the audit entry is %+v, want restore_backup with the restore's actor and request id", w)
	}
	var told RestoredBackup
	err := json.Unmarshal(rows[0].RestoredJSON(), &told)
	if err != nil || told.Digest != digest || told.Index != index || told.Cluster != testCluster {
		t.Errorf("the audit entry records %+v, %v, want the backup's digest, index and cluster", told, err)
	}
	r.s = s
	if o := r.do2(resizeBody(3, primary(1))); o.Refusal != nil || o.Repeated {
		t.Errorf("what was undone can't be done again: %v", o)
	}
}

// After restoring another cluster's backup, the cluster keeps its id and accepts both signing keys.
// It skips the ids that may be in use.
func TestRestoringAnotherClustersBackup(t *testing.T) {
	theirs := busy(t)
	key := theirs.key(1)
	backup := snapshotBytes(t, theirs.s.View())
	ours := &replica{t: t, s: New(), now: theirs.now.Add(time.Hour)}
	own := testKey(9)
	ours.must(&fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: "new-cluster", VendorKeys: [][]byte{public(vendorKey)}, SigningKey: public(own),
	}}})
	serials := theirs.s.Counters.LastSerial
	ours.s = ours.restored(backup)
	v := ours.s.View()
	keys := v.SigningKeys()
	if v.ClusterID() != "new-cluster" || len(keys) != 2 || !keys[0].Equal(public(own)) || !keys[1].Equal(public(clusterKey)) {
		t.Errorf("cluster %s with keys %v", v.ClusterID(), keys)
	}
	if _, err := signed.VerifyLicenseKey(key, keys); err != nil {
		t.Errorf("a key that the old cluster signed: %v", err)
	}
	o := ours.do2(createBody("themis", "nantes", primary(1)))
	if serial := o.GetInstance().GetInstance().GetSerial(); o.Refusal != nil || serial < serials+3_600_000*maxIDsPerMs {
		t.Errorf("the next serial number is %d, after %d an hour before; %v", serial, serials, o.Refusal)
	}
}

// C2: a backup can't bring in contracts from an unknown vendor.
func TestRestoringContractsOfAnotherVendor(t *testing.T) {
	backup := snapshotBytes(t, busy(t).s.View())
	ours := &replica{t: t, s: New(), now: testEpoch}
	ours.must(&fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: "new-cluster", VendorKeys: [][]byte{strangerKey.Public().(ed25519.PublicKey)}, SigningKey: public(testKey(9)),
	}}})
	err := mustRestore(t, backup).TakeOverFrom(ours.s.View(), Restoration{Index: 10, Term: 1})
	if err == nil || !strings.Contains(err.Error(), "not signed by a vendor of this cluster") {
		t.Errorf("restored: %v", err)
	}
}

// No command may use the kind number that marks restorations.
func TestNoCommandRestores(t *testing.T) {
	if slices.Contains(Known(), int32(trail.KindRestore)) {
		t.Errorf("a command has kind %d", trail.KindRestore)
	}
}

// Body reserves the number and the name that the audit trail uses for a restored backup.
func TestRestorationIsNoCommand(t *testing.T) {
	body := (&fsmpb.Body{}).ProtoReflect().Descriptor()
	if !body.ReservedRanges().Has(trail.KindRestore) || !body.ReservedNames().Has(protoreflect.Name(trail.KindName(trail.KindRestore))) {
		t.Errorf("Body does not reserve %d, %s", trail.KindRestore, trail.KindName(trail.KindRestore))
	}
}
