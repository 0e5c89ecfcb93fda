package accountlist

import (
	"strings"

	"github.com/licet/licet/internal/input/names"
)

// guestMark is what Entra ID puts behind a guest's own address, in which it has replaced the @ by _.
const guestMark = "#ext#@"

// guestAddress is the address with which a guest signs in.
func (t *table) guestAddress(r row, name string) string {
	if mail := r.cell(t.first(mails)); isAddress(mail) && !isGuest(mail) {
		return mail
	}
	own := name[:strings.Index(names.LowerASCII(name), guestMark)]
	if at := strings.LastIndex(own, "_"); at > 0 {
		return own[:at] + "@" + own[at+1:]
	}
	return name
}

func isGuest(name string) bool {
	return strings.Contains(name, "#") && strings.Contains(names.LowerASCII(name), guestMark)
}
