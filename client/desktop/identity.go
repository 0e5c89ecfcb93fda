package desktop

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// Login returns the name of the current user. If the user id has no name, as is common in containers, the name comes
// from the environment, or else from the id's number.
func Login() string {
	login, _ := loginAndAccount()
	return login
}

// loginAndAccount returns the user's login and the name of their account, which earlier releases used as the login.
var loginAndAccount = sync.OnceValues(func() (login, account string) {
	if u, err := user.Current(); err == nil && u.Username != "" {
		return namesOf(u.Username)
	}
	name := cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME"), os.Getenv("USERNAME"), "uid-"+strconv.Itoa(os.Getuid()))
	return name, name
})

// windowsNames removes the domain from DOMAIN\name, so that a person has the same name on every machine. Entra ID
// derives account names from display names, which appear in no user list, so the login of its users is their user
// principal name.
func windowsNames(full string, principal func() string) (login, account string) {
	account = full[strings.LastIndexByte(full, '\\')+1:]
	if strings.EqualFold(full, `AzureAD\`+account) {
		return cmp.Or(principal(), account), account
	}
	return account, account
}

// Host returns this machine's host name, which is read only once. If it is empty, the cluster rejects a checkout
// because the client is missing.
var Host = sync.OnceValue(func() string {
	name, _ := os.Hostname()
	return name
})

// stableMachineName identifies this machine even if its host name changes, as a Mac's does on each network.
var stableMachineName = sync.OnceValue(func() string {
	label, _, _ := strings.Cut(names.Machine(Host()), ".")
	return cmp.Or(machineID(), label)
})

// machineDigest returns a hash that ties a lease to this machine under any host name. It is empty for a request that
// names another host. Machines from one image may share an id, so the hash of an ordinary lease includes the boot.
func (r Request) machineDigest(l apiv1.Lease) string {
	if r.Checkout.Client != Host() {
		return ""
	}
	machine := stableMachineName()
	if !l.Borrow {
		machine += bootID()
	}
	sum := sha256.Sum256([]byte(machine + l.Handle))
	return hex.EncodeToString(sum[:])
}

// bootID is replaced in tests.
var bootID = resume.CurrentBootID

// fileIdentity returns a text that changes when the user's directory is copied, as a roaming profile is. It is empty
// if copies can't or needn't be recognised. path is the entry's file.
func (e Entry) fileIdentity(path string) string {
	if e.Lease.Borrow {
		if usesVolumeID() {
			return "" // the seat follows its volume
		}
		// The number alone may miss a copy, but a change of permissions doesn't cost a traveller their seat.
		number, _ := resume.FileNumber(path)
		return number
	}
	number, changed := resume.FileNumber(e.siblingPath(".lock"))
	return number + changed
}

func (r Request) matchesOwner(e Entry) bool { return r.isSamePerson(e) && r.isSameMachine(e) }

// isSamePerson reports whether an entry has the request's user, or the name that earlier releases gave that user.
func (r Request) isSamePerson(e Entry) bool {
	login, account := loginAndAccount()
	user := names.Key(e.Lease.User)
	return user == names.Key(r.Checkout.User) || r.Checkout.User == login && user == names.Key(account)
}

// isSameMachine reports whether an entry belongs to the request's machine. A host name may change, as a Mac's does,
// and machines from one image may share an id. What tells a renamed machine from a clone is that the clone has a copy:
//
//	                        ordinary lease                                    borrow
//	same name, original     yes                                               yes
//	same name, copy         no                                                yes
//	other name, original    if id and boot match, and its program has died    if the id matches
//	other name, copy        no                                                no
//
// The copy of a lock file is unlocked while its program still runs elsewhere, so such a lease is left to expire. The
// Verifier also checks a borrow's fingerprint.
func (r Request) isSameMachine(e Entry) bool {
	if names.Machine(e.Lease.Client) == names.Machine(r.Checkout.Client) {
		return e.Lease.Borrow || !e.isCopy
	}
	sameDigest := e.MachineDigest != "" && e.MachineDigest == r.machineDigest(e.Lease)
	if !e.Lease.Borrow {
		return !e.isCopy && sameDigest && e.isAbandoned()
	}
	return !e.isCopy && (sameDigest || r.IsForThisMachine() && e.isTiedToThisMachine())
}

// hasHostNameOf reports whether an entry has the request's host name, or the one that this machine has got since.
func (r Request) hasHostNameOf(e Entry) bool {
	now, _ := os.Hostname()
	host := names.Machine(e.Lease.Client)
	return host == names.Machine(r.Checkout.Client) || host == names.Machine(now)
}

// IsOfOtherMachine reports whether another machine has stored the entry, in a directory that is shared or was copied.
// That is not so for a seat that this machine has checked out under another client's name.
func (e Entry) IsOfOtherMachine() bool {
	r := e.request()
	r.Checkout.Client = Host()
	e.verifiedBorrow, _ = r.verifyWithoutMark(e) // nil for an ordinary lease
	return e.isTiedToOtherMachine() || !r.isSameMachine(e) && (e.isCopy || e.MachineDigest != "")
}

// machineIDComesFromImage reports whether /etc/machine-id comes from a container's image, and so changes with every
// build.
var machineIDComesFromImage = sync.OnceValue(func() bool { return hasImageID(os.DirFS("/"), os.Getenv) })

// hasImageID reports whether the process runs in a container whose /etc/machine-id is not mounted from the host.
func hasImageID(root fs.FS, getenv func(string) string) bool {
	const mountPoint = 4                                 // the index of this field in a line of mountinfo
	table, _ := fs.ReadFile(root, "proc/self/mountinfo") // only Linux has it
	var etcMounts []string
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) > mountPoint && strings.HasPrefix(fields[mountPoint]+"/", "/etc/") {
			etcMounts = append(etcMounts, fields[mountPoint])
		}
	}
	if len(etcMounts) == 0 {
		// Container engines mount files into /etc. A real machine that was installed from an image may have marker
		// files such as .dockerenv, but no such mounts.
		return false
	}
	if slices.Contains(etcMounts, "/etc/machine-id") {
		// The id belongs to the host, as in Flatpak or Toolbx, and must not be copied into the user's directory.
		return false
	}
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	return exists(".dockerenv") || exists("run/.containerenv") || slices.Contains(etcMounts, "/etc/hostname") ||
		getenv("container") != "" || getenv("KUBERNETES_SERVICE_HOST") != ""
}

// systemID is the id to which borrows are locked. It is empty if the system has none.
var systemID = sync.OnceValue(func() string {
	// systemd writes this word into images that have never booted.
	if id := cmp.Or(firmwareID(), machineID()); id != "uninitialized" {
		return id
	}
	return ""
})

// usesVolumeID reports whether the store's directory identifies the machine, because the system has no lasting id.
// In a container, that directory is normally on a volume.
func usesVolumeID() bool { return systemID() == "" || machineIDComesFromImage() }

func (s Store) volumeIDPath() string { return filepath.Join(s.dir, "machine-id") }

// volumeID returns the id that is saved in the store's directory, or "" if there is none or the system's id applies.
func (s Store) volumeID() string {
	saved, _ := text.ReadFile(s.volumeIDPath()) // after an error, the volume counts as having no id
	id := strings.TrimSpace(string(saved))
	if usesVolumeID() {
		return id
	}
	// A user can forge a claim, which must not let them pose as a machine that has a system id. Those are longer.
	if len(id) == randomIDLength && slices.ContainsFunc(s.claimPaths(), fileExists) {
		return id
	}
	return ""
}

const randomIDLength = 26

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// claimPaths names the empty files by which this machine claims the saved id, and so keeps it once the system has an id
// of its own, as when systemd is turned on under WSL. The first claim holds for the host name and the original file.
// The second replaces it, and holds for the system's id.
func (s Store) claimPaths() (paths []string) {
	number, changed := resume.FileNumber(s.volumeIDPath())
	for _, owner := range []string{names.Machine(Host()) + " " + number + changed, systemID()} {
		paths = append(paths, fmt.Sprintf("%s.%.12x", s.volumeIDPath(), sha256.Sum256([]byte(owner))))
	}
	return paths
}

// claimVolumeID writes this machine's claim. A container makes none, so its seat doesn't work on its host.
func (s Store) claimVolumeID() {
	if machineIDComesFromImage() || s.volumeID() == "" {
		return
	}
	// After an error, the seat works as before, and the next start tries again.
	if claims := s.claimPaths(); systemID() == "" {
		_ = os.WriteFile(claims[0], nil, 0o600)
	} else {
		_ = os.Rename(claims[0], claims[1])
	}
}

func (s Store) fingerprintSource() string { return cmp.Or(s.volumeID(), systemID()) }

// fingerprint identifies this machine for a product (rule K12).
func (s Store) fingerprint(product string) string {
	return client.Fingerprint(s.fingerprintSource(), product)
}

// ensureFingerprint gives the volume an id if it needs one, and adds the fingerprint to the request. The caller must
// have called lockBorrowing.
func (s Store) ensureFingerprint(r *Request) error {
	if usesVolumeID() && s.volumeID() == "" {
		// Prefer the system's id, which here comes from the container's image. The container then keeps a seat that an
		// earlier release has borrowed, and can recover its seat if the volume is lost.
		id := cmp.Or(systemID(), rand.Text()[:randomIDLength])
		if err := atomicfile.Write(s.volumeIDPath(), []byte(id+"\n")); err != nil {
			return err
		}
	}
	s.claimVolumeID()
	s.addFingerprint(r)
	return nil
}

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

// placeholderUUIDs are default values that mainboard makers leave in the firmware of many machines.
var placeholderUUIDs = []string{strings.Repeat("00", 16), strings.Repeat("ff", 16), "00020003000400050006000700080009"}

// systemUUID returns the machine's UUID from a table of SMBIOS structures, in hex. It is empty if there is no real one.
func systemUUID(table []byte) string {
	const (
		headerSize        = 4
		systemInformation = 1 // the type of the structure that has the UUID
		uuidStart         = 8
		uuidEnd           = 24
	)
	for len(table) >= headerSize {
		kind := table[0]
		length := int(table[1])
		if length < headerSize || length > len(table) {
			break
		}
		if kind == systemInformation && length >= uuidEnd {
			if id := hex.EncodeToString(table[uuidStart:uuidEnd]); !slices.Contains(placeholderUUIDs, id) {
				return id
			}
		}
		// A structure's strings follow it, and end with two zeros.
		_, table, _ = bytes.Cut(table[length:], []byte{0, 0})
	}
	return ""
}
