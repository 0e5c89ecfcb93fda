package fsm_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// leased returns a replica with one lease, and that lease's id.
func leased(t *testing.T) (*Replica, uint64) {
	r := SeatReplica(t)
	o := r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "ann", Client: "host", Holder: Holder(1), Ttl: 600,
	}))
	return r, o.GetLease().Lease.Id
}

// D2, I3, K6: a restoration takes the contents back, but not the clock or the ids.
func TestRestoredContentsFollowOnThePresent(t *testing.T) {
	r, lease := leased(t)
	r.Must(PrepareInstance(t, r))
	backup := SnapshotBytes(t, r.State.View())
	r.Now = r.Now.Add(3 * time.Hour)
	r.Must(ExpireBody())
	r.MustFail(refusals.LeaseEnded, RenewalBody(lease, Holder(1)))
	later := r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "bob", Client: "host", Holder: Holder(2), Ttl: 600,
	})).GetLease().Lease.Id
	present := r.State.View()
	r.Now = r.Now.Add(time.Minute)
	s := r.Restored(backup)
	v := s.View()
	if !v.Clock().Wall().Equal(r.Now) || v.Clock().LeaseMs() != present.Clock().LeaseMs() {
		t.Errorf("the clock is %+v after %+v", v.Clock(), present.Clock())
	}
	if v.Index() != present.Index()+1000 || v.Term() != 2 {
		t.Errorf("index %d, term %d", v.Index(), v.Term())
	}
	r.State = s
	if o := doInSecondTerm(r, RenewalBody(lease, Holder(1))); o.Refusal.GetCode() != string(refusals.LeaseEnded) {
		t.Errorf("the backup's lease has expired since, but its renewal got %v; want lease_ended", o)
	}
	if o := doInSecondTerm(r, RenewalBody(later, Holder(2))); o.Refusal != nil {
		t.Errorf("a lease that came after the backup: %v", o.Refusal)
	}
	if o := doInSecondTerm(r, CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "eve", Client: "host", Holder: Holder(3),
	})); o.GetLease().GetLease().GetId() != later+1 {
		t.Errorf("the next fence is %d; %d was given out", o.GetLease().GetLease().GetId(), later)
	}
}

// doInSecondTerm is like Replica.Do, but in term 2, which a restored state continues in.
func doInSecondTerm(r *Replica, body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	r.Requests++
	outcomes, err := r.State.Apply(r.State.LastIndex+1, 2,
		MustEntry(r.T, 2, r.Now, MustCommand(r.T, "after"+string(rune('a'+r.Requests)), body)))
	if err != nil {
		r.T.Fatal(err)
	}
	return outcomes[0]
}

// The audit trail continues with a row for the restoration, and earlier request ids are forgotten.
func TestRestorationIsInTheAuditTrail(t *testing.T) {
	r := busy(t)
	backup := SnapshotBytes(t, r.State.View())
	digest := r.State.Digest().String()
	index := r.State.View().Index()
	r.Must(ResizeBody(3, Primary(1)))
	last, chain, _ := r.State.View().Chain()
	s := r.Restored(backup)
	rows := s.View().WritesAfter(0, 10)
	if len(rows) != 1 || rows[0].Seq != last+1 || trail.NextChain(chain, rows[0].Proto()) != rows[0].Chain {
		t.Fatalf("%d rows after row %d: %+v", len(rows), last, rows)
	}
	if w := rows[0]; w.KindName() != "restore_backup" || w.Actor() != Actor || w.RequestID() != "restore" {
		t.Errorf("the audit entry is %+v, want restore_backup with the restore's actor and request id", w)
	}
	var told fsm.RestoredBackup
	err := json.Unmarshal(rows[0].RestoredJSON(), &told)
	if err != nil || told.Digest != digest || told.Index != index || told.Cluster != ClusterID {
		t.Errorf("the audit entry records %+v, %v, want the backup's digest, index and cluster", told, err)
	}
	r.State = s
	if o := doInSecondTerm(r, ResizeBody(3, Primary(1))); o.Refusal != nil || o.Repeated {
		t.Errorf("what was undone can't be done again: %v", o)
	}
}

// After restoring another cluster's backup, the cluster keeps its id and accepts both signing keys.
// It skips the ids that may be in use.
func TestRestoringAnotherClustersBackup(t *testing.T) {
	theirs := busy(t)
	key := theirs.LicenseKey(1)
	backup := SnapshotBytes(t, theirs.State.View())
	ours := &Replica{T: t, State: fsm.New(), Now: theirs.Now.Add(time.Hour)}
	own := NewKey(9)
	ours.Must(&fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: "new-cluster", VendorKeys: [][]byte{PublicKey(VendorKey)}, SigningKey: PublicKey(own),
	}}})
	serials := theirs.State.Counters.LastSerial
	ours.State = ours.Restored(backup)
	v := ours.State.View()
	keys := v.SigningKeys()
	if v.ClusterID() != "new-cluster" || len(keys) != 2 || !keys[0].Equal(PublicKey(own)) ||
		!keys[1].Equal(PublicKey(ClusterKey)) {
		t.Errorf("cluster %s with keys %v", v.ClusterID(), keys)
	}
	if _, err := signed.VerifyLicenseKey(key, keys); err != nil {
		t.Errorf("a key that the old cluster signed: %v", err)
	}
	o := doInSecondTerm(ours, InstanceBody("themis", "nantes", Primary(1)))
	if serial := o.GetInstance().GetInstance().GetSerial(); o.Refusal != nil ||
		serial < serials+3_600_000*fsm.MaxIDsPerMs {
		t.Errorf("the next serial number is %d, after %d an hour before; %v", serial, serials, o.Refusal)
	}
}

// B7: only a new cluster with a shorter audit trail continues that of another cluster's backup.
func TestOnlyARebuildContinuesTheBackupsTrail(t *testing.T) {
	lost := staffedReplica(t, "ann", "bob")
	backup := SnapshotBytes(t, lost.State.View())
	lastLost, lostChain, _ := lost.State.View().Chain()
	const week = 7 * 24 * time.Hour
	for _, x := range []struct {
		age       time.Duration
		rows      uint64
		continues bool
	}{{week, lastLost - 1, true}, {week + time.Millisecond, 1, false}, {0, lastLost, false}} {
		r := rebuiltReplica(lost, "new-cluster")
		created := r.State.View().Clock().Wall()
		for r.State.Counters.LastAuditRow < x.rows {
			r.Do(ResizeBody(3, Primary(1)))
		}
		wantLast, wantChain, _ := r.State.View().Chain()
		if x.continues {
			wantLast, wantChain = lastLost, lostChain
		}
		restored, err := fsm.Restore(bytes.NewReader(backup))
		if err == nil {
			err = restored.TakeOverFrom(r.State.View(), fsm.Restoration{NowMs: created.Add(x.age).UnixMilli()})
		}
		if err != nil {
			t.Fatal(err)
		}
		row := restored.View().WritesAfter(0, 1)[0]
		if row.Seq != wantLast+1 || trail.NextChain(wantChain, row.Proto()) != row.Chain {
			t.Errorf("%+v: the restore is row %d, want it to follow row %d", x, row.Seq, wantLast)
		}
	}
}

// C2: a backup can't bring in contracts from an unknown vendor.
func TestRestoringContractsOfAnotherVendor(t *testing.T) {
	backup := SnapshotBytes(t, busy(t).State.View())
	ours := &Replica{T: t, State: fsm.New(), Now: Epoch}
	ours.Must(&fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: "new-cluster", VendorKeys: [][]byte{StrangerKey.Public().(ed25519.PublicKey)},
		SigningKey: PublicKey(NewKey(9)),
	}}})
	err := MustRestore(t, backup).TakeOverFrom(ours.State.View(), fsm.Restoration{Index: 10, Term: 1})
	if err == nil || !strings.Contains(err.Error(), "not signed by a vendor of this cluster") {
		t.Errorf("restored: %v", err)
	}
}

// No command may use the kind number that marks restorations.
func TestNoCommandRestores(t *testing.T) {
	if slices.Contains(fsm.KnownCommandKinds(), int32(trail.KindRestore)) {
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

// R10: a cluster that replaces a lost one knows its renames and erasures.
func TestReplacementClusterKnowsFormerNames(t *testing.T) {
	lost := NewReplica(t)
	lost.Must(fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest}))
	lost.Must(RenamePersonBody(&fsmpb.RenamePerson{User: "ann", NewName: "roy"}))
	lost.Must(ForgetBody("zoe"))
	meta := *lost.State.Meta
	meta.ClusterID = "lost"
	lost.State.SetMetaAndRules(&meta)
	backup := SnapshotBytes(t, lost.State.View())

	r := NewReplica(t)
	for range 2 {
		r.RestoreBackup(backup)
		users := r.State.View().NameUpdaterForFiles(nil).UpdateMembers("", "team", []string{"ann", "bob", "zoe"})
		Equal(t, "the members", users, []string{"bob", "roy"})
	}
}
