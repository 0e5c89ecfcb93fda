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

// A borrow is locked to one machine by a fingerprint, which is derived from the machine's id and the product. A
// container has no lasting id, so it keeps one in the store's directory, which is normally on a volume.

// systemID is the id to which borrows are locked. It is empty if the system has none.
var systemID = sync.OnceValue(func() string {
	// systemd writes this word into images that have never booted.
	if id := cmp.Or(firmwareID(), machineID()); id != "uninitialized" {
		return id
	}
	return ""
})

// usesVolumeID reports whether the store's directory identifies the machine, because the system has no lasting id.
func usesVolumeID() bool { return systemID() == "" || machineIDComesFromImage() }

// volumeIDPath returns the path of the file that holds the volume's id.
func (s Store) volumeIDPath() string { return filepath.Join(s.dir, "machine-id") }

// volumeID returns the id that is saved in the store's directory, or "" if there is none or the system's id applies.
func (s Store) volumeID() string {
	if !usesVolumeID() {
		return ""
	}
	saved, _ := text.ReadFile(s.volumeIDPath()) // after an error, the volume counts as having no id
	return strings.TrimSpace(string(saved))
}

// fingerprintSource returns the id from which fingerprints are derived: the volume's if there is one, and otherwise the
// system's.
func (s Store) fingerprintSource() string { return cmp.Or(s.volumeID(), systemID()) }

// fingerprint identifies this machine for a product (rule K12).
func (s Store) fingerprint(product string) string {
	return client.Fingerprint(s.fingerprintSource(), product)
}

// ensureFingerprint gives the volume an id if it needs one, and adds the fingerprint to the request. The caller must
// have called lockBorrowing.
func (s Store) ensureFingerprint(r *Request) error {
	if usesVolumeID() && s.volumeID() == "" {
		file, err := s.createTemp()
		if err != nil {
			return err
		}
		// Prefer the system's id, which here comes from the container's image. The container then keeps a seat that an
		// earlier release has borrowed, and can recover its seat if the volume is lost.
		id := cmp.Or(systemID(), rand.Text())
		const durable = true
		if err := commitTemp(file, []byte(id+"\n"), s.volumeIDPath(), durable); err != nil {
			return err
		}
	}
	s.addFingerprint(r)
	return nil
}

// addFingerprint adds this machine's fingerprint to the request for a borrow.
func (s Store) addFingerprint(r *Request) {
	r.Checkout.Fingerprint = s.fingerprint(r.Checkout.Product)
	r.Checkout.Portable = !r.IsForThisMachine()
}

// fingerprint returns this machine's fingerprint for a stored seat, which is normally the store's. But earlier releases
// locked a seat to the system's id even if the volume had another, so such a lock also counts as this machine's.
func (e Entry) fingerprint(product string) string {
	id := systemID()
	if id != "" && e.isTiedToMachine() && e.verifiedBorrow.Lock.Fingerprint == client.Fingerprint(id, product) {
		return e.verifiedBorrow.Lock.Fingerprint
	}
	return e.store().fingerprint(product)
}

// IsForThisMachine reports whether the request's client is this machine.
func (r Request) IsForThisMachine() bool {
	return names.Machine(r.Checkout.Client) == names.Machine(Host())
}

func (e Entry) store() Store { return Store{filepath.Dir(e.path)} }

// isTiedToMachine reports whether the entry is a borrow that is locked to some machine. It is false until the entry's
// token has been verified, as productEntries does.
func (e Entry) isTiedToMachine() bool { return e.verifiedBorrow != nil && e.verifiedBorrow.Lock != nil }

func (e Entry) isTiedToThisMachine() bool {
	return e.isTiedToMachine() && e.verifiedBorrow.Lock.Fingerprint == e.fingerprint(e.verifiedBorrow.Product)
}

func (e Entry) isTiedToOtherMachine() bool { return e.isTiedToMachine() && !e.isTiedToThisMachine() }
