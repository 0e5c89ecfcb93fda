package desktop

import (
	"crypto/ed25519"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// beOn has the test go on as if on a machine with an id and a host name. It returns ann's request there.
func beOn(t *testing.T, id, host string) Request {
	ownID, ownHost, ownImage := systemID, Host, machineIDComesFromImage
	t.Cleanup(func() { systemID, Host, machineIDComesFromImage = ownID, ownHost, ownImage })
	machineIDComesFromImage = func() bool { return strings.HasPrefix(id, "image") }
	systemID, Host = func() string { return id }, func() string { return host }
	return Request{Checkout: apiv1.Checkout{Product: "cad", User: "ann", Client: host}}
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
	var x requestFile
	file, err := s.WriteRequest(t.Context(), r)
	must("", errors.Join(err, decodeFile(requestFormat, file, &x)))
	public, key, _ := ed25519.GenerateKey(nil)
	now := time.Now().UTC().Truncate(time.Second)
	b := &signed.Borrow{
		Cluster: "c", Lease: 1, Pool: "desk", Product: "cad", User: "ann", Client: r.Checkout.Client, Count: 2,
		Issued: now, Expiry: now.Add(day),
	}
	b.RequireLock()
	l := apiv1.Lease{ID: 1, Pool: "desk", Product: "cad", User: "ann", Client: b.Client, Borrow: true, Ends: b.Expiry}
	l.Token = must(b.Sign(key))
	lock := &signed.Lock{SHA256: signed.Sum([]byte(l.Token)), Fingerprint: x.Checkout.Fingerprint, Sessions: 2}
	l.SignedValidity = must(lock.Sign(key))
	keys, err := signed.EncodePublicKey(public)
	file, packed := encodeFile(responseFormat, responseFile{Entry: Entry{Lease: l, ClusterKeysPEM: string(keys)}})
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
	seat, err := s.HoldOffline(t.Context(), r)
	if !errors.Is(err, want) || (seat == nil) != (want != nil) {
		t.Fatalf("on %s: %v, want %v", r.Checkout.Client, err, want)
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
	if err := os.Remove(s.volumeIDPath()); err != nil {
		t.Fatal(err)
	}
	holds(t, s, r, client.ErrOtherClient)
}

// K12: a machine keeps its seat when its system gets an id, but other machines get nothing from its files.
func TestMachineGetsAnID(t *testing.T) {
	s, _ := activated(t, beOn(t, "", "wsl"))
	copyOf := func() Store {
		other := Store{t.TempDir()}
		if err := os.CopyFS(other.dir, os.DirFS(s.dir)); err != nil {
			t.Fatal(err)
		}
		return other
	}
	holds(t, copyOf(), beOn(t, "two", "wsl"), client.ErrOtherClient)
	holds(t, s, beOn(t, "two", "shares-the-home"), client.ErrOtherClient)

	holds(t, s, beOn(t, "one", "wsl"), nil)
	holds(t, s, beOn(t, "one", "renamed"), nil)
	holds(t, s, beOn(t, "two", "wsl"), client.ErrOtherClient)
	holds(t, copyOf(), beOn(t, "two", "wsl"), client.ErrOtherClient)
}

// K12: only a random id can be claimed.
func TestClaimDoesNotCoverAnotherSystemsID(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef"
	s, _ := activated(t, beOn(t, id, "laptop"))
	r := beOn(t, "two", "laptop")
	err := errors.Join(os.WriteFile(s.volumeIDPath(), []byte(id), 0o600), os.WriteFile(s.claimPaths()[1], nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	holds(t, s, r, client.ErrOtherClient)
}

// K12: programs share the sessions of a borrow's seats.
func TestProgramsShareABorrow(t *testing.T) {
	r := beOn(t, "one", "laptop")
	s, _ := activated(t, r)
	two := r
	two.Checkout.Count = 2
	first := holds(t, s, r, nil)
	holds(t, s, two, nil)
	holds(t, s, two, errBorrowBusy)
	holds(t, s, r, nil)
	holds(t, s, r, errBorrowBusy)
	// A program that crashes leaves its file behind.
	if err := first.slot.Load().lock.Close(); err != nil {
		t.Fatal(err)
	}
	holds(t, s, r, nil)
}

// K12: a container's seat follows its volume, and a laptop's doesn't.
func TestVolumeOutlastsItsImage(t *testing.T) {
	volume, _ := activated(t, beOn(t, "image-1", "3f2a9c"))
	if got, want := volume.fingerprint("cad"), client.Fingerprint("image-1", "cad"); got != want {
		t.Errorf("the fingerprint is %s, want that of earlier releases, %s", got, want)
	}
	holds(t, volume, beOn(t, "image-2", "8be04c"), nil)
	holds(t, volume, beOn(t, "laptop", "3f2a9c"), client.ErrOtherClient)

	home, _ := activated(t, beOn(t, "laptop", "ws"))
	r := beOn(t, "image-1", "ws")
	responseFor(t, home, r)
	holds(t, home, r, client.ErrOtherClient)
	holds(t, home, beOn(t, "laptop", "ws"), nil)
}

func TestContainersAreRecognised(t *testing.T) {
	for _, x := range []struct {
		name, mark, mounts string
		want               bool
	}{
		{"a laptop", "none", "/ /home", false},
		{"a laptop with a separate /etc", "none", "/ /etc", false},
		{"a machine that was installed from an image", ".dockerenv", "/", false},
		{"Docker", ".dockerenv", "/ /etc/hosts", true},
		{"Podman", "run/.containerenv", "/ /etc/hosts", true},
		{"containerd", "none", "/ /etc/hostname", true},
		{"Toolbx", "run/.containerenv", "/ /etc/hostname /etc/machine-id", false},
	} {
		table := new(fstest.MapFile)
		for at := range strings.FieldsSeq(x.mounts) {
			table.Data = append(table.Data, "27 1 254:0 / "+at+" rw - ext4 /dev/vda rw\n"...)
		}
		root := fstest.MapFS{x.mark: {}, "proc/self/mountinfo": table}
		if got := hasImageID(root, func(string) string { return "" }); got != x.want {
			t.Errorf("%s has an image's id: %t, want %t", x.name, got, x.want)
		}
	}
}

// A missing file stops a program only if its borrow was given back.
func TestOnlyAReturnStopsAProgram(t *testing.T) {
	r := beOn(t, "one", "laptop")
	s, _ := activated(t, r)
	old := s.borrows(r)[0]
	next := Entry{Lease: apiv1.Lease{ID: 2, Pool: "other", Borrow: true}}
	next.inheritSlots([]Entry{old})
	if err := s.save(&next); err != nil {
		t.Fatal(err)
	}
	old.Remove()
	if s.wasReturned(old) {
		t.Error("a borrow that was extended in another pool counts as given back")
	}
	next.Remove()
	if !s.wasReturned(old) {
		t.Error("the borrow goes on after its successor was returned")
	}
	if err := os.RemoveAll(s.dir); err != nil || s.wasReturned(old) {
		t.Errorf("a borrow whose directory is out of reach counts as given back (%v)", err)
	}
}
