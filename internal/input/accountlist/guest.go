package accountlist

import (
	"strings"

	"github.com/licet/licet/internal/input/names"
)

// guestMark identifies a guest in Microsoft Entra ID, which lists ann@acme.example as ann_acme.example#EXT#@tenant.
const guestMark = "#ext#@"

// guestAddress returns the address with which a guest signs in: from the row's e-mail column if possible, or else
// decoded from the name.
func (t *table) guestAddress(r row, name string) string {
	if mail := r.cell(t.firstColumn(mailTitles)); isAddress(mail) && !isGuest(mail) {
		return mail
	}
	encoded := name[:strings.Index(names.LowerASCII(name), guestMark)]
	if at := strings.LastIndex(encoded, "_"); at > 0 {
		return encoded[:at] + "@" + encoded[at+1:]
	}
	return name
}

func isGuest(name string) bool {
	return strings.Contains(name, "#") && strings.Contains(names.LowerASCII(name), guestMark)
}
