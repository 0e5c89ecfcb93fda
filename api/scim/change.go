package scim

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/names"
)

// maxOperations is how many operations a PATCH can have.
const maxOperations = 100

// change holds the changes that a request makes to a user.
type change struct {
	// name is empty if the request has none.
	name string
	// active is nil if the request doesn't set it.
	active *bool
	// profile is the whole profile after the change.
	profile *fsmpb.Profile
	// fault is the error for the first rejected attribute.
	fault error
}

// deactivates reports whether the user is to lose their seat.
func (x *change) deactivates() bool { return x.active != nil && !*x.active }

// noteFault keeps the first fault.
func (x *change) noteFault(err error) {
	if x.fault == nil {
		x.fault = err
	}
}

// result returns the change or its fault. A deactivation goes through despite a fault, because some
// directories mangle a leaver's name in the same request.
func (x *change) result() (*change, error) {
	if x.fault != nil && !x.deactivates() {
		return nil, x.fault
	}
	return x, nil
}

// readUser reads a whole user. It ignores attributes that licet does not store. SCIM allows this,
// because the response shows what was stored (RFC 7644, sections 3.3 and 3.5.1).
func readUser(o object, _ *fsmpb.Profile) (*change, error) {
	x := &change{profile: new(fsmpb.Profile)}
	if err := x.setAll("replace", o); err != nil {
		return nil, err
	}
	if x.name == "" {
		x.noteFault(malformed("invalidValue", "userName: the value is missing"))
	}
	return x.result()
}

// readPatch applies the operations of a PATCH in order (RFC 7644, section 3.5.2).
func readPatch(o object, before *fsmpb.Profile) (*change, error) {
	x := &change{profile: new(fsmpb.Profile)}
	if before != nil {
		x.profile = proto.CloneOf(before)
	}
	fields, err := lowerKeys(o)
	if err != nil {
		return nil, err
	}
	list, isList := fields["operations"].([]any)
	if !isList || len(list) == 0 || len(list) > maxOperations {
		return nil, malformed("invalidSyntax", "Operations: it must be a list of 1 to %d operations", maxOperations)
	}
	for i, item := range list {
		operation, isObject := item.(object)
		if !isObject {
			return nil, malformed("invalidSyntax", "operation %d is %s instead of an object", i+1, typeName(item))
		}
		if operation, err = lowerKeys(operation); err != nil {
			return nil, err
		}
		if err := x.apply(operation); err != nil {
			return nil, err
		}
	}
	return x.result()
}

func (x *change) apply(operation object) error {
	op, _ := operation["op"].(string)
	op = names.LowerASCII(op)
	if op != "add" && op != "replace" && op != "remove" {
		return malformed("invalidSyntax", "op: %.40q is not one of add, replace, remove", op)
	}
	path, isText := operation["path"].(string)
	value, hasValue := operation["value"]
	switch {
	case operation["path"] != nil && !isText:
		return malformed("invalidPath", "path: it is %s instead of a string", typeName(operation["path"]))
	case op == "remove" && path == "":
		return malformed("noTarget", "remove: path must say what to remove")
	case op != "remove" && !hasValue:
		return malformed("invalidValue", "value: the value is missing")
	case path != "" && names.LowerASCII(path) != names.LowerASCII(userSchema):
		return x.set(path, op, value, true)
	}
	attributes, isObject := value.(object)
	if !isObject {
		return malformed("invalidValue", "value: it is %s; without a path it must be an object of attributes", typeName(value))
	}
	return x.setAll(op, attributes)
}

// setAll sets each attribute of an object. A key may be a name or a path.
func (x *change) setAll(op string, attributes object) error {
	attributes, err := lowerKeys(attributes)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if err := x.set(name, op, attributes[name], false); err != nil {
			return err
		}
	}
	return nil
}

// set assigns a value to an attribute, or removes it if the value is nil. It ignores attributes
// that licet does not store. A read-only attribute or malformed path is only a fault if explicit is
// set, which means that path is the operation's own path and not a key in its value.
func (x *change) set(path, op string, value any, explicit bool) error {
	at, valueFilter, err := parsePath(path)
	root, part, _ := strings.Cut(at.name, ".")
	if op == "remove" {
		value = nil
	}
	switch {
	case err != nil:
		if explicit {
			x.noteFault(err)
		}
	case !at.inUserSchema():
	case explicit && slices.Contains([]string{"id", "meta", "schemas"}, root):
		x.noteFault(malformed("mutability", "path: %s can't be changed", root))
	case at.name == "username" && valueFilter == nil:
		x.setName(singleValue(value), explicit)
	case at.name == "active" && valueFilter == nil:
		return x.setActive(singleValue(value))
	case root == "username", root == "active":
		x.noteFault(malformed("invalidPath", "path: %.80q has no sub-attributes", root))
	case root == "emails":
		x.profile.Emails = changedEmails(x.profile.Emails, part, valueFilter, op, value)
	default:
		setProfileText(x.profile, at.name, value)
	}
	return nil
}

func (x *change) setName(value any, explicit bool) {
	name, isText := value.(string)
	if value == nil && explicit {
		x.noteFault(malformed("mutability", "path: userName can't be removed"))
		return
	}
	if !isText {
		x.noteFault(malformed("invalidValue", "userName: it is %s instead of a string", typeName(value)))
		return
	}
	name = names.Person(name)
	if err := accounts.CheckAccountName("userName", name); err != nil {
		text := err.Error()
		x.noteFault(malformed("invalidValue", "%s", strings.ToValidUTF8(text[:min(len(text), 200)], "")))
		return
	}
	x.name = name
}

// setActive treats null like an absent attribute (RFC 7643, section 2.5).
func (x *change) setActive(value any) error {
	if value == nil {
		return nil
	}
	is, ok := parseBool(value)
	if !ok {
		return malformed("invalidValue", "active: it is neither true nor false")
	}
	x.active = &is
	return nil
}
