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

// machineDigest returns a hash that ties a lease to this machine, because a user's directory may roam. It is empty for
// a request that names another host.
func (r Request) machineDigest(handle string) string {
	if r.Checkout.Client != Host() {
		return ""
	}
	sum := sha256.Sum256([]byte(stableMachineName() + handle))
	return hex.EncodeToString(sum[:])
}

// matchesOwner reports whether an entry belongs to the request's user and machine, under current or earlier names.
func (r Request) matchesOwner(e Entry) bool {
	login, account := loginAndAccount()
	user := names.Key(e.Lease.User)
	sameUser := user == names.Key(r.Checkout.User)
	if !sameUser && r.Checkout.User == login {
		sameUser = user == names.Key(account)
	}
	if !sameUser {
		return false
	}
	if names.Machine(e.Lease.Client) == names.Machine(r.Checkout.Client) {
		return true
	}
	// The host may have been renamed. Recognise it by its digest, or by the fingerprint in a borrow.
	if e.MachineDigest != "" && e.MachineDigest == r.machineDigest(e.Lease.Handle) {
		return true
	}
	return r.IsForThisMachine() && e.isTiedToThisMachine()
}
