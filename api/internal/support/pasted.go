package support

import (
	"regexp"
	"strings"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/connection"
)

// pastedName matches an e-mail address, an order's reference or a host name with what usually surrounds it. One of
// its groups has the name.
var pastedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)([\pL\d][\pL\d._%+'-]*@[\pL\d.-]*[\pL\d])|` +
		`(?:\border\b[\s:#]+|#)(\S*[\pL\d])|([\pL\d_-]+)\.(?:local|localdomain|lan)\b`)
})

// NextText returns the name in a pasted text, if a search for the whole text has found nothing. Otherwise it returns "".
func NextText(text string, x apiv1.Found) string {
	groups := pastedName().FindStringSubmatch(text)
	matches := len(x.Customers) + len(x.People) + len(x.Machines) + len(x.Pools) + len(x.Products) + len(x.Contracts)
	if matches > 0 || groups == nil || groups[1] == text {
		return ""
	}
	return strings.Join(groups[1:], "")
}

// MaskKeys removes license keys and tokens from a command's reasons and notes, which stay in the audit trail.
func MaskKeys(body *fsmpb.Body) {
	switch body.Kind.(type) { // the frequent commands have no free text, and needn't pay for reflection
	case *fsmpb.Body_Revoke, *fsmpb.Body_RevokeTicket, *fsmpb.Body_OpenLicenseRequest, *fsmpb.Body_CloseLicenseRequest,
		*fsmpb.Body_CreateInstance, *fsmpb.Body_ResizeInstance, *fsmpb.Body_PutPool, *fsmpb.Body_PutPools,
		*fsmpb.Body_Configure:
		maskNotes(body.ProtoReflect())
	}
}

func maskNotes(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.Kind() == protoreflect.StringKind && (field.Name() == "reason" || field.Name() == "note"):
			if masked := connection.MaskKeys(value.String()); masked != value.String() {
				m.Set(field, protoreflect.ValueOfString(masked))
			}
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for i := range value.List().Len() {
				maskNotes(value.List().Get(i).Message())
			}
		default:
			maskNotes(value.Message())
		}
		return true
	})
}
