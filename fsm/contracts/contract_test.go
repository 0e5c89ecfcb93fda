package contracts_test

import (
	"bytes"
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

var (
	vendorKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	epoch     = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
)

func day(n int) time.Time { return epoch.AddDate(0, 0, n) }

func admit(s *contracts.State, name string) *fsmpb.Refusal {
	public := vendorKey.Public().(ed25519.PublicKey)
	_, refusal := s.AddVendor(&fsmpb.AdmitVendor{Name: name, Keys: [][]byte{public}})
	return refusal
}

// newState returns a state on day 0 that has the vendor acme.
func newState(t *testing.T) *contracts.State {
	t.Helper()
	tables := fsm.New()
	tables.Meta.Rules = rules.Newest
	tables.Now.WallMs = epoch.UnixMilli()
	s := contracts.NewState(tables.ContractTables(), &tables.Current)
	wantCode(t, admit(s, "acme"), "")
	return s
}

// newRevision returns a verified revision of the contract acme:cad, which runs from one day to another.
func newRevision(t *testing.T, s *contracts.State, number uint64, start, expiry int) *contracts.Contract {
	t.Helper()
	doc := &signed.Contract{
		ID: "cad", Revision: number, Customer: "Example", Email: "it@example.com",
		Start: day(start), Expiry: day(expiry), Users: map[string]uint64{"primary": 10},
	}
	document, err := doc.Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.VerifyContract(document, "")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func wantCode(t *testing.T, refusal *fsmpb.Refusal, want refusals.Code) {
	t.Helper()
	if got := refusals.Code(refusal.GetCode()); got != want {
		t.Errorf("the refusal is %q, want %q", got, want)
	}
}

// V1: a key belongs to one vendor.
func TestVendorKeyIsTaken(t *testing.T) {
	s := newState(t)
	wantCode(t, admit(s, "acme"), "")
	wantCode(t, admit(s, "ACME"), refusals.VendorExists)
	wantCode(t, admit(s, "other"), refusals.VendorKeyTaken)
}

// C3: a revision can't go back, and one number stands for one document.
func TestRevisionsOnlyRise(t *testing.T) {
	s := newState(t)
	present := newRevision(t, s, 2, 0, 100)
	wantCode(t, s.CheckRevision(present, newRevision(t, s, 1, 0, 100), false), refusals.RevisionStale)
	wantCode(t, s.CheckRevision(present, newRevision(t, s, 2, 0, 200), false), refusals.RevisionConflict)
	wantCode(t, s.CheckRevision(present, newRevision(t, s, 2, 0, 100), false), "")
	wantCode(t, s.CheckRevision(present, newRevision(t, s, 3, 0, 200), false), "")
}

// C5: a contract grants from its start to its end, which a renewal postpones only if it leaves no gap.
func TestContractTerm(t *testing.T) {
	s := newState(t)
	wantOnDay := func(n int, want refusals.Code) {
		t.Helper()
		s.Now.WallMs = day(n).UnixMilli()
		_, refusal := s.StartedContract("acme:cad")
		wantCode(t, refusal, want)
	}
	wantOnDay(0, refusals.ContractNotFound)
	present := newRevision(t, s, 1, 10, 100)
	s.SetContract(present)
	wantOnDay(9, refusals.ContractPending)
	wantOnDay(10, "")
	wantOnDay(100, refusals.ContractEnded)
	s.SetNextRevision(present, newRevision(t, s, 2, 101, 200))
	wantOnDay(100, refusals.ContractEnded)
	s.SetNextRevision(present, newRevision(t, s, 2, 100, 200))
	wantOnDay(100, "")
	wantOnDay(200, refusals.ContractEnded)
}

// M6: a quota of 10 shrinks as the others use up a total of 100, and is 0 only when nothing is left.
func TestScaledQuota(t *testing.T) {
	for usedByOthers, want := range map[int]int{0: 10, 50: 5, 99: 1, 100: 0, 150: 0} {
		if got := contracts.ScaledQuota(10, 100, usedByOthers); got != want {
			t.Errorf("with %d used by others, the quota is %d, want %d", usedByOthers, got, want)
		}
	}
}
