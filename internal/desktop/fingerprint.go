package desktop

import (
	"cmp"
	"crypto/rand"
	"path/filepath"
	"strings"
	"sync"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// systemID is the id to which borrows are locked. It is empty if the system has none.
var systemID = sync.OnceValue(func() string {
	// systemd writes this word into images that have never booted.
	if id := cmp.Or(firmwareID(), machineID()); id != "uninitialized" {
		return id
	}
	return ""
})

// usesVolume reports whether the store's directory identifies the machine, because the system has no lasting id.
func usesVolume() bool { return systemID() == "" || idIsOfImage() }

// idPath names the file with the id of such a machine.
func (s Store) idPath() string { return filepath.Join(s.dir, "machine-id") }

func (s Store) volumeID() string {
	if !usesVolume() {
		return ""
	}
	saved, _ := text.ReadFile(s.idPath()) // without an id, no lock matches
	return strings.TrimSpace(string(saved))
}

func (s Store) id() string { return cmp.Or(s.volumeID(), systemID()) }

// fingerprint identifies this machine for a product (rule K12).
func (s Store) fingerprint(product string) string { return client.Fingerprint(s.id(), product) }

// identify gives the volume an id if it needs one, and then calls addFingerprint. The caller must have its turn.
func (s Store) identify(r *Request) error {
	if usesVolume() && s.volumeID() == "" {
		file, err := s.createTemp()
		if err != nil {
			return err
		}
		// With the image's id, a container keeps the seat of an earlier release, and gets it back without its volume.
		id := cmp.Or(systemID(), rand.Text())
		if err := commitTemp(file, []byte(id+"\n"), s.idPath(), true); err != nil {
			return err
		}
	}
	s.addFingerprint(r)
	return nil
}

// addFingerprint adds this machine's fingerprint to the request for a borrow.
func (s Store) addFingerprint(r *Request) {
	r.Ask.Fingerprint, r.Ask.Portable = s.fingerprint(r.Ask.Product), !r.IsForHere()
}

// fingerprint returns this machine's fingerprint for an entry. Earlier releases locked a seat to the image's id even
// if the volume had another.
func (e Entry) fingerprint(product string) string {
	if id := systemID(); id != "" && e.isLocked() && e.signed.Lock.Fingerprint == client.Fingerprint(id, product) {
		return e.signed.Lock.Fingerprint
	}
	return e.store().fingerprint(product)
}

// IsForHere reports whether the request's client is this machine.
func (r Request) IsForHere() bool { return names.Machine(r.Ask.Client) == names.Machine(Host()) }

func (e Entry) store() Store { return Store{filepath.Dir(e.path)} }

// isLocked reports whether an entry from ofProduct is a borrow that is locked to some machine.
func (e Entry) isLocked() bool { return e.signed != nil && e.signed.Lock != nil }

func (e Entry) isLockedHere() bool {
	return e.isLocked() && e.signed.Lock.Fingerprint == e.fingerprint(e.signed.Product)
}

func (e Entry) isLockedElsewhere() bool { return e.isLocked() && !e.isLockedHere() }
