package trail

import (
	"fmt"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// A command's body is an fsmpb.Body, a protobuf oneof with one field for each kind of command. The kind is the number
// of that field, and its name is the field's name. A Write is the row that a command leaves in the audit trail.

// KindRestore is the kind of the audit row for a restored backup. A restore takes several commands, but leaves only
// this one row. fsmpb.Body reserves the number, so no command can use it.
const KindRestore = 10_000

// KindName returns the name of the command's kind, such as create_instance, or "" if this build does not know it.
func (w *Write) KindName() string { return KindName(w.Kind) }

// KindName returns the name of a command kind, or "" if this build does not know the number.
func KindName(kind uint32) string {
	if kind == KindRestore {
		return "restore_backup"
	}
	if int64(kind) >= int64(len(kindNames())) {
		return ""
	}
	return kindNames()[kind]
}

// CommandName returns the name of a command's kind, or "kind N" if this build does not know it.
func CommandName(c *fsmpb.Command) string {
	// The encoded body begins with the tag of its only field.
	kind, _, tagSize := protowire.ConsumeTag(c.Body)
	if tagSize < 0 {
		return "malformed"
	}
	if name := KindName(uint32(kind)); name != "" { //nolint:gosec // G115: a field number is not negative
		return name
	}
	return fmt.Sprintf("kind %d", kind)
}

// kindNames holds the names of this build's command kinds, indexed by number.
var kindNames = sync.OnceValue(func() []string { return namesByNumber(bodyFields()) })

func bodyFields() protoreflect.FieldDescriptors {
	return (&fsmpb.Body{}).ProtoReflect().Descriptor().Fields()
}

// namesByNumber returns the names of fields, indexed by field number. Unused numbers have empty names.
func namesByNumber(fields protoreflect.FieldDescriptors) (names []string) {
	for i := range fields.Len() {
		f := fields.Get(i)
		for len(names) <= int(f.Number()) {
			names = append(names, "")
		}
		names[f.Number()] = string(f.Name())
	}
	return names
}

var (
	// confidentialKinds lists the command kinds whose bodies stay out of the audit trail. Its readers
	// must not see license keys, borrow tokens, API token hashes or personal data.
	confidentialKinds = kindsNamed(
		"put_contract", "activate_instance", "put_profile", "note_login",
		"return_borrow", "confirm_borrow", "create_token", "forget_person", "observe", "keep_standby", "report_outage",
	)
	// webhookURLKinds lists the command kinds that can contain a webhook's secret URL.
	webhookURLKinds = kindsNamed("put_webhook", "note_delivery")
)

// kindsNamed returns a function that lists the numbers of the named kinds. It looks them up on its first call.
func kindsNamed(names ...protoreflect.Name) func() []protowire.Number {
	return sync.OnceValue(func() (kinds []protowire.Number) {
		for _, name := range names {
			kinds = append(kinds, bodyFields().ByName(name).Number())
		}
		return kinds
	})
}
