package base_test

import (
	"bytes"
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

func newState() *base.State {
	t := fsm.New()
	return base.NewState(t.BaseTables(), &t.Current)
}

// D2: the wall clock never goes back, and the lease clock stands still while there is no leader.
func TestTick(t *testing.T) {
	s := newState()
	for _, step := range []struct{ stampMs, pauseMs, wantWallMs, wantLeaseMs int64 }{
		{1000, 500, 1000, 1000}, // the first entry has no pause
		{3000, 500, 3000, 2500},
		{2000, 0, 3000, 2500},
		{4000, 9000, 4000, 2500}, // a pause is at most as long as the step
	} {
		s.Tick(step.stampMs, step.pauseMs)
		if s.Now.WallMs != step.wantWallMs || s.Now.LeaseMs() != step.wantLeaseMs {
			t.Fatalf("after %+v, the clock is %+v", step, s.Now)
		}
	}
}

func TestPutSettings(t *testing.T) {
	s := newState()
	initial := s.Digest()
	prices := []*fsmpb.Quantity{{Name: "cad", N: 100}}

	_, refusal := s.PutSettings(&fsmpb.PutSettings{Settings: &fsmpb.Settings{WarnPercent: 101, Prices: prices}})
	if refusal.GetCode() != string(refusals.Invalid) || s.Digest() != initial {
		t.Fatalf("an invalid setting changed the state, or got the refusal %v", refusal)
	}

	given := &fsmpb.Settings{WarnPercent: 50, PseudonymDays: new(uint64(0)), Prices: prices}
	if _, refusal := s.PutSettings(&fsmpb.PutSettings{Settings: given}); refusal != nil {
		t.Fatalf("change the settings: %v", refusal)
	}
	want := base.DefaultSettings
	want.WarnPercent = 50
	want.PseudonymDays = 0
	if s.Settings() != want || s.Prices().Get("cad") != 100 || s.Digest() == initial {
		t.Errorf("the settings are %+v and the prices %v, or the digest is unchanged", s.Settings(), s.Prices())
	}
	if got := base.SettingsFromProto(want.Proto()); got != want {
		t.Errorf("after a round trip, the settings are %+v", got)
	}
}

func TestRetiredSigningKeyStaysRetired(t *testing.T) {
	s := newState()
	first := bytes.Repeat([]byte{1}, ed25519.PublicKeySize)
	second := bytes.Repeat([]byte{2}, ed25519.PublicKeySize)
	add := func(key []byte, want refusals.Code) {
		t.Helper()
		if _, refusal := s.AddSigningKey(&fsmpb.AddSigningKey{Key: key}); refusal.GetCode() != string(want) {
			t.Fatalf("adding a key: got %v, want %q", refusal, want)
		}
	}
	retire := func(key []byte, want refusals.Code) {
		t.Helper()
		_, refusal := s.RetireSigningKey(&fsmpb.RetireSigningKey{Key: signed.KeyID(key)})
		if refusal.GetCode() != string(want) {
			t.Fatalf("retiring a key: got %v, want %q", refusal, want)
		}
	}
	add(first, "")
	retire(first, refusals.SigningKeyInUse)
	retire(second, refusals.SigningKeyNotFound)
	add(second, "")
	retire(first, "")
	add(first, refusals.Invalid)
	if keys := s.SigningKeys(); len(keys) != 1 || !bytes.Equal(keys[0], second) {
		t.Errorf("the signing keys are %x", keys)
	}
}

func TestQuantities(t *testing.T) {
	a := base.Quantities{{"a", 1}, {"c", 3}}
	b := base.Quantities{{"b", 2}, {"c", 1}}
	for name, x := range map[string]struct{ got, want base.Quantities }{
		"Plus":       {a.Plus(b), base.Quantities{{"a", 1}, {"b", 2}, {"c", 4}}},
		"Minus":      {a.Plus(b).Minus(b), a},
		"ExcessOver": {a.ExcessOver(b), base.Quantities{{"a", 1}, {"c", 2}}},
		"With":       {a.With(base.Quantities{{"b", 0}, {"c", 0}}), base.Quantities{{"a", 1}, {"c", 0}}},
	} {
		if !slices.Equal(x.got, x.want) {
			t.Errorf("%s: got %v, want %v", name, x.got, x.want)
		}
	}
}
