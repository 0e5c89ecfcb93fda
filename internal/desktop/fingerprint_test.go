package desktop

import (
	"crypto/ed25519"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// beOn has the test go on as if on a machine with an id and a host name. It returns ann's request there.
func beOn(t *testing.T, id, host string) Request {
	ownID, ownHost := systemID, Host
	t.Cleanup(func() { systemID, Host = ownID, ownHost })
	systemID, Host = func() string { return id }, func() string { return host }
	return Request{Ask: apiv1.Checkout{Product: "cad", User: "ann", Client: host}}
}

// responseFor answers a store's request as a cluster would, with two seats that run two programs each.
func responseFor(t *testing.T, s Store, r Request) []byte {
	t.Helper()
	must := func(text string, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	var x request
	file, err := s.WriteRequest(t.Context(), r)
	must("", errors.Join(err, unpack(requestFormat, file, &x)))
	public, key, _ := ed25519.GenerateKey(nil)
	now := time.Now().UTC().Truncate(time.Second)
	b := &signed.Borrow{
		Cluster: "c", Lease: 1, Pool: "desk", Product: "cad", User: "ann", Client: r.Ask.Client, Count: 2,
		Issued: now, Expiry: now.Add(day),
	}
	b.RequireLock()
	l := apiv1.Lease{ID: 1, Pool: "desk", Product: "cad", User: "ann", Client: b.Client, Borrow: true, Ends: b.Expiry}
	l.Token = must(b.Sign(key))
	lock := &signed.Lock{SHA256: signed.Sum([]byte(l.Token)), Fingerprint: x.Checkout.Fingerprint, Sessions: 2}
	l.SignedValidity = must(lock.Sign(key))
	keys, err := signed.EncodePublicKey(public)
	file, packed := pack(responseFormat, response{Entry: Entry{Lease: l, Keys: string(keys)}})
	must("", errors.Join(err, packed))
	return file
}

func activated(t *testing.T, r Request) (Store, []byte) {
	t.Helper()
	s := Store{t.TempDir()}
	file := responseFor(t, s, r)
	if _, err := s.Load(t.Context(), file, nil); err != nil {
		t.Fatal(err)
	}
	return s, file
}

func holds(t *testing.T, s Store, r Request, want error) *Seat {
	t.Helper()
	seat, err := s.Hold(t.Context(), r)
	if !errors.Is(err, want) || (seat == nil) != (want != nil) {
		t.Fatalf("on %s: %v, want %v", r.Ask.Client, err, want)
	}
	if seat != nil {
		t.Cleanup(func() { _ = seat.Close() })
	}
	return seat
}

// K12: a borrow follows the machine's id, and neither its host name nor its user's directory.
func TestLockFollowsTheMachine(t *testing.T) {
	s, file := activated(t, beOn(t, "one", "laptop"))
	if r := beOn(t, "one", "renamed"); holds(t, s, r, nil) == nil || len(s.borrows(r)) != 1 {
		t.Error("the borrow isn't found under another host name")
	}
	holds(t, s, beOn(t, "two", "laptop"), client.ErrOtherClient)
	holds(t, s, beOn(t, "", "laptop"), client.ErrOtherClient)
	beOn(t, "two", "laptop")
	if _, err := (Store{t.TempDir()}).Load(t.Context(), file, nil); client.CodeOf(err) != CodeBadFile {
		t.Errorf("another machine loads the response: %v", err)
	}
}

// K12: a container without an id is known by its volume.
func TestVolumeIsAnIdentity(t *testing.T) {
	s, _ := activated(t, beOn(t, "", "3f2a9c"))
	r := beOn(t, "", "8be04c")
	holds(t, s, r, nil)
	if err := os.Remove(s.idPath()); err != nil {
		t.Fatal(err)
	}
	holds(t, s, r, client.ErrOtherClient)
}

// K12: programs share the sessions of a borrow's seats.
func TestProgramsShareABorrow(t *testing.T) {
	r := beOn(t, "one", "laptop")
	s, _ := activated(t, r)
	two := r
	two.Ask.Count = 2
	first := holds(t, s, r, nil)
	holds(t, s, two, nil)
	holds(t, s, two, errBusy)
	holds(t, s, r, nil)
	holds(t, s, r, errBusy)
	// A program that crashes leaves its file behind.
	if err := first.place.Load().lock.Close(); err != nil {
		t.Fatal(err)
	}
	holds(t, s, r, nil)
}
