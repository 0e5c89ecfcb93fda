package fsm_test

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: the same log yields the same bytes of state.
func TestSameLogSameBytes(t *testing.T) {
	r := busy(t)
	second := fsm.New()
	for i, data := range r.Log {
		if _, err := second.Apply(uint64(i+1), 1, data); err != nil {
			t.Fatal(err)
		}
	}
	if r.State.Digest() != second.Digest() {
		t.Error("two replicas of one log have different digests")
	}
	if !bytes.Equal(SnapshotBytes(t, r.State.View()), SnapshotBytes(t, second.View())) {
		t.Error("two replicas of one log have different snapshots")
	}
	restored := CheckRestored(t, r.State)
	next := MustEntry(t, 1, r.Now.Add(time.Minute),
		MustCommand(t, "after", InstanceBody("themis", "after", Primary(1))))
	for _, s := range []*fsm.State{r.State, second, restored} {
		if _, err := s.Apply(uint64(len(r.Log)+1), 1, next); err != nil {
			t.Fatal(err)
		}
		if s.Digest() != r.State.Digest() {
			t.Error("a replica goes another way")
		}
	}
}

// The digest depends on the index, the clock and every row, but not on which replica computed it.
func TestDigestDiffers(t *testing.T) {
	original := ThemisReplica(t)
	seen := map[store.Digest]string{original.State.Digest(): "base"}
	for name, change := range map[string]func(s *fsm.State){
		"index":      func(s *fsm.State) { s.LastIndex++ },
		"wall clock": func(s *fsm.State) { s.Now.WallMs++ },
		"pause":      func(s *fsm.State) { s.Now.PauseMs++ },
		"serial":     func(s *fsm.State) { s.Counters.LastSerial++ },
		"write": func(s *fsm.State) {
			_, w, _ := s.WriteTable.Rows.Min()
			trail.NewState(s.TrailTables(), &s.Current).DropWrite(w)
		},
		"contract": func(s *fsm.State) {
			c := s.ContractNamed("themis")
			c = store.Edit(c)
			c.DateChanges++
			s.SetRow(&s.ContractTable, "themis", c)
		},
		"instance": func(s *fsm.State) {
			i := s.InstanceTable.Row(1)
			i = store.Edit(i)
			i.Active = base.Quantities{{Name: "primary", N: 1}}
			s.SetRow(&s.InstanceTable, 1, i)
		},
	} {
		s := original.State.View().Fork()
		change(s)
		if same, ok := seen[s.Digest()]; ok {
			t.Errorf("the digest after a change of %s is that of %s", name, same)
		}
		seen[s.Digest()] = name
	}
}

// busy returns a replica with rows of every kind.
func busy(t TB) *Replica {
	r := ThemisReplica(t)
	r.Must(ActivateBody(r.LicenseKey(1), true, Primary(12)))
	r.Must(ResizeBody(1, Primary(10)))
	r.Must(RemoveInstanceBody(2))
	r.Now = r.Now.Add(time.Hour)
	r.MustFail(refusals.ContractExhausted, InstanceBody("themis", "nantes", Primary(16)))
	other := NewContract("other", 1, map[string]uint64{"primary": 5, "extranet": 2})
	other.Expiry = Epoch.AddDate(0, 0, 1)
	r.Must(ContractBody(MustSign(t, other, VendorKey)))
	r.Now = r.Now.AddDate(0, 0, 1)
	r.Must(ExpireBody())
	r.Must(settingsBody(600, 0))
	r.Must(ResizeBody(3, Primary(4)))
	r.MustFail(refusals.InstanceRemoved, RemoveInstanceBody(2))
	r.Must(ResizeBody(3, Primary(5)))
	return r
}

// A view is immutable. Changes to the state, forks and dry runs never show in it.
func TestViewIsImmutable(t *testing.T) {
	r := busy(t)
	v := r.State.View()
	want, digest := SnapshotBytes(t, v), v.Digest()
	for n := range 200 {
		c := NewContract(fmt.Sprint("c", n), 1, map[string]uint64{"primary": 1})
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		r.Must(InstanceBody(fmt.Sprint("c", n), "x", Primary(1)))
	}
	r.Must(RemoveInstanceBody(1))
	fork := v.Fork()
	removal := MustEntry(t, 1, r.Now, MustCommand(t, "fork", RemoveInstanceBody(3)))
	if _, err := fork.Apply(v.Index()+1, 1, removal); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(SnapshotBytes(t, v), want) || v.Digest() != digest {
		t.Error("the view changed")
	}
	if _, refusal := fork.View().Instance(3); refusal.GetCode() != string(refusals.InstanceRemoved) {
		t.Error("the fork did not go its own way")
	}
	if _, refusal := r.State.View().Instance(3); refusal != nil {
		t.Error("the fork changed the state that it came from")
	}
	CheckState(t, r.State)
	CheckState(t, fork)
}

// Readers, dry runs and snapshots can share a view while the state applies entries. Run this with
// the race detector.
func TestViewConcurrently(t *testing.T) {
	r := busy(t)
	v := r.State.View()
	want, digest := SnapshotBytes(t, v), v.Digest()
	dry := MustCommand(t, "dry", InstanceBody("themis", "dry", Primary(1)))
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for range 30 {
				if o, err := v.DryRun(dry, r.Now.UnixMilli()); err != nil || o.Refusal != nil {
					t.Errorf("dry run: %v %v", o, err)
				}
				if wrong, err := v.Miscounted(nil); len(wrong) > 0 || err != nil {
					t.Errorf("check of the counts: %v %v", wrong, err)
				}
			}
		})
		readers.Go(func() {
			var b bytes.Buffer
			for range 30 {
				b.Reset()
				if err := v.Snapshot(&b); err != nil || !bytes.Equal(b.Bytes(), want) {
					t.Errorf("snapshot differs: %v", err)
				}
				if len(v.Instances("themis", 0, 10)) != 2 || len(v.Contracts("", 10)) != 2 || v.Digest() != digest {
					t.Error("a read differs")
				}
			}
		})
	}
	for n := range 300 {
		r.Must(ResizeBody(1, Primary(uint64(n%10))))
		_ = r.State.View()
	}
	readers.Wait()
}

// Pages follow each other without gaps, for any start and limit.
func TestPages(t *testing.T) {
	r := ThemisReplica(t)
	r.Must(ContractBody(MustSign(t, NewContract("aaa", 1, map[string]uint64{"primary": 30}), VendorKey)))
	r.Must(InstanceBody("aaa", "x", Primary(1)))
	r.Must(RemoveInstanceBody(2))
	v := r.State.View()
	for _, c := range []struct {
		contract string
		after    uint64
		limit    int
		want     string
	}{
		{"", 0, 10, "[1 3 4]"},
		{"", 0, 2, "[1 3]"},
		{"", 3, 2, "[4]"},
		{"", 4, 2, "[]"},
		{"", 0, 0, "[]"},
		{"", 0, -1, "[]"},
		{"", 1<<64 - 1, 10, "[]"},
		{"themis", 1<<64 - 1, 10, "[]"},
		{"themis", 0, 10, "[1 3]"},
		{"themis", 1, 10, "[3]"},
		{"themis", 0, 1, "[1]"},
		{"aaa", 0, 10, "[4]"},
		{"none", 0, 10, "[]"},
	} {
		got := []uint64{}
		for _, x := range v.Instances(c.contract, c.after, c.limit) {
			got = append(got, x.Serial)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("Instances(%q, %d, %d) = %v, want %s", c.contract, c.after, c.limit, got, c.want)
		}
	}
	for _, c := range []struct {
		after string
		limit int
		want  string
	}{{"", 10, "[aaa themis]"}, {"", 1, "[aaa]"}, {"aaa", 1, "[themis]"}, {"b", 9, "[themis]"}, {"themis", 9, "[]"}, {"", 0, "[]"}} {
		got := []string{}
		for _, x := range v.Contracts(c.after, c.limit) {
			got = append(got, x.Doc.ID)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("Contracts(%q, %d) = %v, want %s", c.after, c.limit, got, c.want)
		}
	}
}

// The view reports the id and keys that the cluster was initialised with.
func TestViewOfCluster(t *testing.T) {
	empty := fsm.New().View()
	if empty.ClusterID() != "" || empty.Index() != 0 || empty.Settings() != base.DefaultSettings {
		t.Error("the empty state is not empty")
	}
	if _, ok := empty.NextDue(); ok {
		t.Error("something is due in the empty state")
	}
	v := ThemisReplica(t).State.View()
	if v.ClusterID() != ClusterID || !v.VendorKeys()[0].Key.Equal(PublicKey(VendorKey)) ||
		!v.SigningKeys()[0].Equal(PublicKey(ClusterKey)) {
		t.Error("identity differs")
	}
	if v.Index() != 5 || v.Term() != 1 || v.Settings() != base.DefaultSettings || v.RequestCount() != 4 {
		t.Errorf("index %d, term %d, settings %v, requests %d", v.Index(), v.Term(), v.Settings(), v.RequestCount())
	}
	if _, ok := v.Contract("none"); ok {
		t.Error("a contract that is not there was found")
	}
}

// Two forks of a view may store the same unchanged row again, as planning standby seats and undoing a refused command
// do. The race detector fails this test if either writes to that row.
func TestViewRowsCanBeStoredAgain(t *testing.T) {
	view := NewReplica(t).State.View()
	var forks sync.WaitGroup
	for range 2 {
		fork := view.Fork()
		forks.Go(func() {
			fork.SetMetaAndRules(fork.Meta)
			if got := fork.View().Digest(); got != view.Digest() {
				t.Errorf("the digest is %s, want %s", got, view.Digest())
			}
		})
	}
	forks.Wait()
}
