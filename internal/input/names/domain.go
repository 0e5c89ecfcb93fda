package names

import (
	"path"
	"slices"
	"strings"
)

// commonEndings tell a domain such as acme.com from a login such as ann.smith.
var commonEndings = []string{
	".com", ".org", ".net", ".edu", ".gov", ".io", ".eu", ".uk", ".fr", ".de", ".ch", ".nl", ".example", ".test",
}

// Domain detects an e-mail domain that was entered in place of a user name, and otherwise returns "". certain is true
// for the forms that can't be a login: *@acme.com, @acme.com and *.acme.com.
func Domain(user string) (domain string, certain bool) {
	local, rest, isAddress := strings.Cut(user, "@")
	switch {
	case isAddress && rest != "" && (local == "" || local == "*"):
		return rest, true
	case isAddress:
		return "", false
	case strings.HasPrefix(user, "*."):
		return user, true
	case slices.Contains(commonEndings, path.Ext(user)):
		return user, false
	}
	return "", false
}
