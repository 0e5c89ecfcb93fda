package connection

import (
	"io"
	"os"
	"regexp"
	"slices"

	"golang.org/x/sys/windows"

	"github.com/licet/licet/internal/input/text"
)

// readShared reads a connection file in the machine-wide directory, if an administrator owns the file. Any user
// can create files under ProgramData, and could otherwise direct other users to a rogue server.
func readShared(path string) ([]byte, error) {
	f, err := os.Open(path) //nolint:gosec // G304: it is one of the usual places.
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	// Check the owner through the open handle, so that nobody can swap the file meanwhile.
	handle := windows.Handle(f.Fd())
	security, err := windows.GetSecurityInfo(handle, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return nil, err
	}
	if owner, _, err := security.Owner(); err != nil || owner == nil || !isAdministrator(owner) {
		return nil, errUntrustedOwner
	}
	return io.ReadAll(io.LimitReader(f, text.MaxFile))
}

// administrators matches Administrators, SYSTEM, the built-in administrator and Domain Admins.
var administrators = regexp.MustCompile(`^S-1-5-(32-544|18|21(-\d+){3}-(500|512))$`)

// isAdministrator reports whether owner is one of the accounts that installers and elevated copies use, or is
// the current user and a member of Administrators. Checking other users would need a domain controller.
func isAdministrator(owner *windows.SID) bool {
	if administrators.MatchString(owner.String()) {
		return true
	}
	token := windows.GetCurrentProcessToken()
	user, err := token.GetTokenUser()
	if err != nil || !user.User.Sid.Equals(owner) {
		return false
	}
	groups, err := token.GetTokenGroups()
	return err == nil && slices.ContainsFunc(groups.AllGroups(), func(g windows.SIDAndAttributes) bool {
		return g.Sid.IsWellKnown(windows.WinBuiltinAdministratorsSid)
	})
}
