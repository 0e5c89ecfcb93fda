package support

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/connection"
)

// MaxMailBytes limits a text that is pasted into the search.
const MaxMailBytes = 8000

// freeTexts are the fields of commands into which people paste from e-mails.
var freeTexts = []protoreflect.Name{"reason", "note", "contact"}

// pastedName matches an e-mail address, an order's reference or a host name with what usually surrounds it. One of
// its groups has the name.
var pastedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)([\pL\d][\pL\d._%+'-]*@[\pL\d.-]*[\pL\d])|` +
		`(?:\border\b[\s:#]+|#)(\S*[\pL\d])|([\pL\d_-]+)\.(?:local|localdomain|lan)\b`)
})

// NameIn returns the first e-mail address, order's reference or host name in a pasted text, or else "".
func NameIn(text string) string {
	groups := pastedName().FindStringSubmatch(text)
	if groups == nil {
		return ""
	}
	return strings.Join(groups[1:], "")
}

// IsEmpty reports whether a search has found nothing.
func IsEmpty(x apiv1.Found) bool {
	return len(x.Customers)+len(x.People)+len(x.Machines)+len(x.Pools)+len(x.Products)+len(x.Contracts)+
		len(x.Groups)+len(x.Resources) == 0
}

// MaskKeys removes license keys and tokens from a command's reasons and notes, which stay in the audit trail.
func MaskKeys(body *fsmpb.Body) {
	switch body.Kind.(type) { // the frequent commands have no free text, and needn't pay for reflection
	case *fsmpb.Body_Revoke, *fsmpb.Body_RevokeTicket, *fsmpb.Body_OpenLicenseRequest, *fsmpb.Body_CloseLicenseRequest,
		*fsmpb.Body_CreateInstance, *fsmpb.Body_ResizeInstance, *fsmpb.Body_PutPool, *fsmpb.Body_PutPools,
		*fsmpb.Body_Configure, *fsmpb.Body_ChangeCustomer:
		maskNotes(body.ProtoReflect())
	}
}

func maskNotes(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.Kind() == protoreflect.StringKind && slices.Contains(freeTexts, field.Name()):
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
