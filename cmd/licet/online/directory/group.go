package directory

import (
	"encoding/hex"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/system/lazy"
)

var (
	// groupTerm matches a test for membership in a filter, with or without a matching rule for nested groups.
	groupTerm = lazy.Regexp(`(?i)\((?:is|group)?member(?:Of|ship)(?::[\d.]+:)?=([^()*]+)\)`)
	// escaped matches an escaped byte in a filter (RFC 4515).
	escaped = lazy.Regexp(`\\[0-9A-Fa-f]{2}`)
)

// checkGroups fails if a filter names a group that was moved, renamed or deleted. A directory reports no
// error for that. The group's members would just be missing, or be included by a filter that excludes them.
func (d *Directory) checkGroups(purpose, filter string) error {
	for _, match := range groupTerm().FindAllStringSubmatch(filter, -1) {
		membershipFilter := match[0]
		dn := unescape(match[1])
		found, err := d.hasMatch(dn, ldap.ScopeBaseObject, "(objectClass=*)")
		if err == nil && !found {
			// licet's login may be allowed to see the group's members but not the group, so search for a member.
			found, err = d.hasMatch(d.base, ldap.ScopeWholeSubtree, membershipFilter)
		}
		switch {
		case err != nil:
			return d.explainError(d.ctx, "look up the group "+dn, err)
		case !found:
			return command.Failf(command.ExitRefused,
				"Nothing was changed. If the group was moved or renamed, put its new DN into the filter. "+
					"Otherwise check --base, and that the bind DN is allowed to read the group.",
				"the filter for %s names the group %s, but the directory %s shows neither that group nor any member",
				purpose, dn, d.host)
		}
	}
	return nil
}

// hasMatch reports whether a search has any result. A referral counts, because another directory may have one.
func (d *Directory) hasMatch(base string, scope int, filter string) (bool, error) {
	const noAttributes = "1.1"
	answer, err := d.conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, SizeLimit: 1, TimeLimit: int(pageTimeout.Seconds()),
		Filter: filter, Attributes: []string{noAttributes},
	})
	switch {
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultReferral):
		return true, nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax,
		ldap.LDAPResultInsufficientAccessRights):
		return false, nil
	case err != nil:
		return false, err
	}
	return len(answer.Entries) > 0, nil
}

func unescape(value string) string {
	return escaped().ReplaceAllStringFunc(value, func(code string) string {
		b, _ := hex.DecodeString(code[1:]) // the pattern has checked it
		return string(b)
	})
}
