package flexnet

import (
	"strings"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// This file converts the user names in a FlexNet options file to the names in a pool's rules.

// resolveUser returns the pool's name for a user, which is an e-mail address with --domain. It returns "" if the name
// can't be converted.
func (c *converter) resolveUser(line int, user string) string {
	windowsDomain, converted := splitWindowsDomain(user)
	if !strings.Contains(converted, "@") && c.loginDomain != "" {
		converted += "@" + c.loginDomain
	}
	if !c.acceptUserOrWarn(line, user, converted) {
		return ""
	}
	if windowsDomain != "" && c.droppedDomainExample == "" {
		c.droppedDomainExample = user + " is " + converted
	}
	converted = names.Key(converted)
	c.recordSpelling(line, user, converted)
	return converted
}

// recordSpelling remembers how the file spells a converted name. It warns if two spellings, such as Ann and ann, are
// different users in FlexNet but become one in licet.
func (c *converter) recordSpelling(line int, user, converted string) {
	firstSpelling, known := c.userSpellings[converted]
	if !known || c.ignoresCase {
		c.userSpellings[converted] = user
		return
	}
	// Warn of different spellings, unless one of them merely omits the Windows domain.
	firstDomain, firstLogin := splitWindowsDomain(firstSpelling)
	windowsDomain, login := splitWindowsDomain(user)
	domainsDiffer := firstDomain != "" && windowsDomain != "" && !strings.EqualFold(firstDomain, windowsDomain)
	if login != firstLogin || domainsDiffer {
		c.warnf(line, "FlexNet has two users %.80s and %.80s, but licet treats them as one", firstSpelling, user)
		c.userSpellings[converted] = user
	}
}

// acceptUserOrWarn reports whether a name identifies exactly one person, and adds a warning if not. user is the name in
// the file, and converted is the name for the pool.
func (c *converter) acceptUserOrWarn(line int, user, converted string) bool {
	people, err := accountlist.ParseEntry(converted)
	isOneName := err == nil && len(people) == 1 && converted != ""
	switch {
	case strings.ContainsAny(user, "*?"):
		c.warnf(line,
			"%.80s matches several users, but licet needs each name; a restriction can name a whole domain instead",
			user)
	case strings.ContainsAny(user, ",;"):
		c.warnf(line, "FlexNet reads %.80s as a single name, which can't match any user; separate names with spaces",
			user)
	case !isOneName, strings.Contains(converted, "@") && signed.CheckEmail("user", converted) != nil:
		c.warnf(line, "%.80q is not a login or an e-mail address", converted)
	default:
		return true
	}
	return false
}

// splitWindowsDomain splits DOMAIN\login. The domain is optional.
func splitWindowsDomain(user string) (domain, login string) {
	at := strings.LastIndexByte(user, '\\')
	if at < 0 {
		return "", user
	}
	return user[:at], user[at+1:]
}
