package desktop

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"os/user"
	"strconv"
	"strings"
	"sync"

	"github.com/licet/licet/internal/input/names"
)

// Login returns the name of the user. A user id without a name, as containers have, is called what
// the environment says, or else by its number.
func Login() string {
	login, _ := logins()
	return login
}

// logins also returns the name of the user's account, which was the login in earlier releases.
var logins = sync.OnceValues(func() (login, account string) {
	if u, err := user.Current(); err == nil && u.Username != "" {
		return namesOf(u.Username)
	}
	name := cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME"), os.Getenv("USERNAME"), "uid-"+strconv.Itoa(os.Getuid()))
	return name, name
})

// windowsNames leaves out the domain, so that a person has the same name on every machine. Entra ID
// makes an account's name from the display name, which no list has; its people go by their user
// principal name.
func windowsNames(full string, principal func() string) (login, account string) {
	account = full[strings.LastIndexByte(full, '\\')+1:]
	if strings.EqualFold(full, `AzureAD\`+account) {
		return cmp.Or(principal(), account), account
	}
	return account, account
}

// Host returns the name that this machine had when it was first asked for. Without one, the cluster
// says that the client is missing.
var Host = sync.OnceValue(func() string {
	name, _ := os.Hostname()
	return name
})

// stableMachineName stays the same when the machine gets another name, as a Mac does on each network.
var stableMachineName = sync.OnceValue(func() string {
	label, _, _ := strings.Cut(names.Machine(Host()), ".")
	return cmp.Or(machineID(), label)
})

// machineDigest ties a lease to this machine, because a user's directory may roam. It is empty for a request
// that names another client.
func (r Request) machineDigest(handle string) string {
	if r.Ask.Client != Host() {
		return ""
	}
	sum := sha256.Sum256([]byte(stableMachineName() + handle))
	return hex.EncodeToString(sum[:])
}

// matchesOwner reports whether an entry is that of the request's user and machine, under today's names or earlier ones.
func (r Request) matchesOwner(e Entry) bool {
	login, account := logins()
	user := names.Key(e.Lease.User)
	if user != names.Key(r.Ask.User) && (r.Ask.User != login || user != names.Key(account)) {
		return false
	}
	return names.Machine(e.Lease.Client) == names.Machine(r.Ask.Client) ||
		e.Machine != "" && e.Machine == r.machineDigest(e.Lease.Handle) || r.IsForHere() && e.isLockedHere()
}
