package trail

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// personalKind says how a field can name a person. Erasing a person's data treats each kind differently.
type personalKind int

const (
	// notPersonal is the kind of every field that personalFields doesn't list.
	notPersonal personalKind = iota
	// personField marks a field that holds a person's name or address.
	personField
	// labelField marks a field that names an object but may equal a person's name.
	labelField
	// actorField marks a field that holds the sender of a command, whose name may be derived from a person's.
	actorField
	// proseField marks free text that may contain the name as a word.
	proseField
	// directoryIDField marks an account's directory id, which encodes its original name.
	directoryIDField
	// groupNameField marks the name of a group, which may be named after a person. It is erased only if the command
	// that erases the person lists it among the further words to remove (ForgetPerson.Words).
	groupNameField
	// ruleNameField marks the name of a reservation or a limit. It is erased only if ForgetPerson.RuleNames lists it.
	ruleNameField
	// customerField marks a customer's id or name. It is erased only with the whole customer (ForgetPerson.Buyer).
	customerField
	// hostField marks the host in a message whose user has been replaced.
	hostField
)

// personalFields lists every field that can name a person, as FIELD (in any message) or MESSAGE.FIELD. A Fact is a
// detail of a refusal, with a name and a text; Fact.user means the text of a fact named "user". Nodes with older and
// newer builds must erase the same data (rule D1), so add entries only for new fields.
var personalFields = map[string]personalKind{
	"user":                  personField,
	"users":                 personField,
	"other_logins":          personField,
	"include_users":         personField,
	"exclude_users":         personField,
	"include_emails":        personField,
	"exclude_emails":        personField,
	"missing":               personField,
	"address":               personField,
	"operator_address":      personField,
	"new_name":              personField,
	"actor_name":            personField,
	"sign_in":               personField,
	"Email.value":           personField,
	"CreateAccount.name":    personField,
	"BlockAccount.name":     personField,
	"UnblockAccount.name":   personField,
	"MoveAccount.name":      personField,
	"RenameAccount.name":    personField,
	"DeleteAccount.name":    personField,
	"ExemptAccount.name":    personField,
	"ListedAccount.name":    personField,
	"AccountRecord.name":    personField,
	"DormantAccounts.names": personField,
	"CreateToken.person":    personField,
	"TokenRecord.person":    personField,
	"Fact.user":             personField,
	"Fact.account":          personField,

	"token_name":       labelField,
	"former_names":     labelField,
	"external_id":      labelField,
	"TokenRecord.name": labelField,
	"Fact.name":        labelField,

	"actor":      actorField,
	"maker":      actorField,
	"added_by":   actorField,
	"revoked_by": actorField,

	"note":           proseField,
	"answer":         proseField,
	"reason":         proseField,
	"display":        proseField,
	"display_name":   proseField,
	"formatted_name": proseField,
	"cost_centre":    proseField,
	"job":            proseField,
	"out_of_service": proseField,
	"contact":        proseField,
	"Fact.note":      proseField,
	"Fact.contact":   proseField,

	"AccountRecord.id": directoryIDField,

	"Checkout.groups":    groupNameField,
	"LeaseRecord.groups": groupNameField,

	"reservation":      ruleNameField,
	"Reservation.name": ruleNameField,
	"Limit.name":       ruleNameField,

	"customer":             customerField,
	"actor_customer":       customerField,
	"ChangeCustomer.merge": customerField,
	"NoteAccess.of":        customerField,
	"Fact.customer":        customerField,
	"Fact.wanted":          customerField,
}

// companionFields lists the fields that could still identify a person after the name in the same message is erased.
var companionFields = []protoreflect.Name{
	"client", "machine", "external_id", "id", "ip", "spelled_client", "job", "fingerprint", "move_from",
}

// personalKindOf looks a field up in personalFields. The text of a refusal's fact is listed under the fact's name.
func personalKindOf(m protoreflect.Message, f protoreflect.FieldDescriptor) personalKind {
	if fact, ok := m.Interface().(*fsmpb.Fact); ok {
		if f.Name() != "text" {
			return notPersonal
		}
		return personalFields["Fact."+fact.Name]
	}
	qualified := strings.TrimPrefix(string(f.FullName()), "licet.fsm.v1.")
	return cmp.Or(personalFields[string(f.Name())], personalFields[qualified])
}

// rewriteFields passes every personal field of a message through change, at any depth. Where it replaces a person's
// name, it also erases the companion fields. It reports whether anything changed. location tells change which customer
// the message belongs to, because two customers can have people with the same name.
func rewriteFields(
	m protoreflect.Message, location *Location, change func(personalKind, string, *Location) string,
) (changed bool) {
	changedKinds := uint(0) // a bit for each personalKind
	// Range visits fields in no fixed order, but the result does not depend on it.
	m.Range(func(f protoreflect.FieldDescriptor, field protoreflect.Value) bool {
		eachValue(m, f, field, func(v protoreflect.Value, set func(protoreflect.Value)) {
			if f.Message() != nil {
				inner := v.Message()
				changed = rewriteFields(inner, location.partLocation(inner.Interface()), change) || changed
				return
			}
			kind := personalKindOf(m, f)
			if kind == notPersonal {
				return
			}
			if next := change(kind, v.String(), location); next != v.String() {
				set(protoreflect.ValueOfString(next))
				changed = true
				changedKinds |= 1 << kind
			}
		})
		return true
	})
	if changedKinds&(1<<customerField) != 0 {
		eraseCustomerNames(m)
	}
	if changedKinds&(1<<personField) == 0 {
		return changed
	}
	eraseCompanions(m, func(host, user string) string {
		at := store.Edit(location)
		at.erasedUser = user
		return change(hostField, host, at)
	})
	return true
}

// eraseCompanions erases the companionFields. A host gets what placeholderOf returns for it and the message's user,
// unless that is the host itself.
func eraseCompanions(m protoreflect.Message, placeholderOf func(host, user string) string) {
	fields := m.Descriptor().Fields()
	user := fields.ByName("user")
	for _, name := range companionFields {
		f := fields.ByName(name)
		if f == nil || f.Kind() != protoreflect.StringKind || !m.Has(f) {
			continue
		}
		old, next := m.Get(f).String(), base.ErasedName
		if user != nil && (name == "client" || name == "machine") {
			next = placeholderOf(old, m.Get(user).String())
		}
		if next == old && !isErasedHost(old) {
			next = base.ErasedName
		}
		m.Set(f, protoreflect.ValueOfString(next))
	}
}

// eraseCustomerNames erases the names that a customer had at the time, from a message whose customer was erased.
func eraseCustomerNames(m protoreflect.Message) {
	switch x := m.Interface().(type) {
	case *fsmpb.CustomerRecord:
		x.Name, x.Merged, x.LoginDomain = x.Customer, nil, ""
	case *fsmpb.ChangeCustomer:
		x.Name, x.LoginDomain = nil, nil
	case *fsmpb.ObjectChange:
		x.Name = base.ErasedName // it can begin with the customer's id
	}
}

// eachValue visits the values of a string or message field, which may be repeated. visit can replace a value by
// calling set.
func eachValue(
	m protoreflect.Message, f protoreflect.FieldDescriptor, v protoreflect.Value,
	visit func(v protoreflect.Value, set func(protoreflect.Value)),
) {
	switch {
	case f.Kind() != protoreflect.StringKind && f.Kind() != protoreflect.MessageKind:
		// Other kinds of fields can't hold a name.
	case f.IsList():
		for i := range v.List().Len() {
			visit(v.List().Get(i), func(next protoreflect.Value) { v.List().Set(i, next) })
		}
	default:
		visit(v, func(next protoreflect.Value) { m.Set(f, next) })
	}
}
