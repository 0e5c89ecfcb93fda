package desktop

import (
	"cmp"
	"crypto/rand"
	"path/filepath"
	"strings"
	"sync"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/names"
	"github.com/licet/licet/internal/text"
)

// systemID is the id to which borrows are locked. It is empty if the system has none.
var systemID = sync.OnceValue(func() string {
	// systemd writes this word into images that have never booted.
	if id := cmp.Or(firmwareID(), machineID()); id != "uninitialized" {
		return id
	}
	return ""
})

// idPath names the file with the id of a machine whose system has none. A container's volume is then its identity.
func (s Store) idPath() string { return filepath.Join(s.dir, "machine-id") }

func (s Store) id() string {
	if id := systemID(); id != "" {
		return id
	}
	saved, _ := text.ReadFile(s.idPath()) // without an id, no lock matches
	return strings.TrimSpace(string(saved))
}

// fingerprint identifies this machine for a product (rule K12).
func (s Store) fingerprint(product string) string { return client.Fingerprint(s.id(), product) }

// identify adds this machine's fingerprint to the request for a borrow. The caller must have its turn.
func (s Store) identify(r *Request) error {
	if s.id() == "" {
		file, err := s.begin()
		if err != nil {
			return err
		}
		if err := finish(file, []byte(rand.Text()+"\n"), s.idPath(), true); err != nil {
			return err
		}
	}
	r.Ask.Fingerprint, r.Ask.Portable = s.fingerprint(r.Ask.Product), !r.IsForHere()
	return nil
}

// IsForHere reports whether the request's client is this machine.
func (r Request) IsForHere() bool { return names.Machine(r.Ask.Client) == names.Machine(Host()) }

func (e Entry) store() Store { return Store{filepath.Dir(e.path)} }

// isLocked reports whether an entry from ofProduct is a borrow that is locked to some machine.
func (e Entry) isLocked() bool { return e.signed != nil && e.signed.Lock != nil }

func (e Entry) isLockedHere() bool {
	return e.isLocked() && e.signed.Lock.Fingerprint == e.store().fingerprint(e.signed.Product)
}

func (e Entry) isLockedElsewhere() bool { return e.isLocked() && !e.isLockedHere() }
