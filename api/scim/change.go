package scim

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
)

// A change has two kinds of errors. One that a function returns always fails the request. One that is passed to
// recordError lets parsing continue, and is ignored if the request turns out to deactivate the user.

// maxOperations is how many operations a PATCH can have.
const maxOperations = 100

// userChange holds the changes that a request makes to a user.
type userChange struct {
	// name is empty if the request has none.
	name string
	// active is nil if the request doesn't set it.
	active *bool
	// profile is the whole profile after the change.
	profile *fsmpb.Profile
	// attributeErr is the error for the first rejected attribute.
	attributeErr error
}

// deactivates reports whether the user is to lose their seat.
func (c *userChange) deactivates() bool { return c.active != nil && !*c.active }

// recordError keeps the first error.
func (c *userChange) recordError(err error) { c.attributeErr = cmp.Or(c.attributeErr, err) }

// result returns the change or its error. A deactivation succeeds despite an error, because some identity providers
// make the user's name invalid in the same request that deactivates the user.
func (c *userChange) result() (*userChange, error) {
	if c.attributeErr != nil && !c.deactivates() {
		return nil, c.attributeErr
	}
	return c, nil
}

// readUser reads a whole user. It ignores attributes that licet does not store. SCIM allows this,
// because the response shows what was stored (RFC 7644, sections 3.3 and 3.5.1). The unused parameter gives
// it the signature of readPatch.
func readUser(body object, _ *fsmpb.Profile) (*userChange, error) {
	user := &userChange{profile: new(fsmpb.Profile)}
	if err := user.setAttributes("replace", body); err != nil {
		return nil, err
	}
	if user.name == "" {
		user.recordError(malformedError("invalidValue", "userName: the value is missing"))
	}
	return user.result()
}

// readPatch applies the operations of a PATCH in order (RFC 7644, section 3.5.2).
func readPatch(body object, before *fsmpb.Profile) (*userChange, error) {
	patch := &userChange{profile: new(fsmpb.Profile)}
	if before != nil {
		patch.profile = proto.CloneOf(before)
	}
	fields, err := lowerKeys(body)
	if err != nil {
		return nil, err
	}
	list, isList := fields["operations"].([]any)
	if !isList || len(list) == 0 || len(list) > maxOperations {
		return nil, malformedError("invalidSyntax",
			"Operations: it must be a list of 1 to %d operations", maxOperations)
	}
	for i, item := range list {
		operation, isObject := item.(object)
		if !isObject {
			return nil, malformedError("invalidSyntax", "operation %d is %s instead of an object", i+1, typeName(item))
		}
		if operation, err = lowerKeys(operation); err != nil {
			return nil, err
		}
		if err := patch.applyOperation(operation); err != nil {
			return nil, err
		}
	}
	return patch.result()
}

// applyOperation applies one operation of a PATCH, whose keys are in lower case.
func (c *userChange) applyOperation(operation object) error {
	op, _ := operation["op"].(string)
	op = plain.Lower(op)
	if op != "add" && op != "replace" && op != "remove" {
		return malformedError("invalidSyntax", "op: %.40q is not one of add, replace, remove", op)
	}
	path, isText := operation["path"].(string)
	value, hasValue := operation["value"]
	switch {
	case operation["path"] != nil && !isText:
		return malformedError("invalidPath", "path: it is %s instead of a string", typeName(operation["path"]))
	case op == "remove" && path == "":
		return malformedError("noTarget", "remove: path must say what to remove")
	case op != "remove" && !hasValue:
		return malformedError("invalidValue", "value: the value is missing")
	case path != "" && plain.Lower(path) != plain.Lower(userSchema):
		return c.setAttribute(path, op, value, true)
	}
	// The path is empty or names the user's schema, so the operation applies to the whole user.
	attributes, isObject := value.(object)
	if !isObject {
		return malformedError("invalidValue",
			"value: it is %s; without a path it must be an object of attributes", typeName(value))
	}
	return c.setAttributes(op, attributes)
}

// setAttributes sets each attribute of an object. A key may be a name or a path.
func (c *userChange) setAttributes(op string, attributes object) error {
	attributes, err := lowerKeys(attributes)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if err := c.setAttribute(name, op, attributes[name], false); err != nil {
			return err
		}
	}
	return nil
}

// setAttribute assigns a value to an attribute, or removes it if the value is nil. It ignores attributes that licet
// does not store. isOperationPath is true if path is the "path" of a PATCH operation, and false if it is a key in a
// value. Only in the first case is a read-only attribute or a malformed path an error.
func (c *userChange) setAttribute(path, op string, value any, isOperationPath bool) error {
	// For example, emails[type eq "work"].value has the root "emails", a value filter, and the sub-attribute "value".
	attribute, valueFilter, err := parsePath(path)
	if err != nil {
		if isOperationPath {
			c.recordError(err)
		}
		return nil
	}
	root, subAttribute, _ := strings.Cut(attribute.name, ".")
	if op == "remove" {
		value = nil
	}
	switch {
	case !attribute.inUserSchema():
		// licet stores no attributes of other schemas.
	case isOperationPath && slices.Contains([]string{"id", "meta", "schemas"}, root):
		c.recordError(malformedError("mutability", "path: %s can't be changed", root))
	case attribute.name == "username" && valueFilter == nil:
		c.setName(singleValue(value), isOperationPath)
	case attribute.name == "active" && valueFilter == nil:
		return c.setActive(singleValue(value))
	case root == "username", root == "active":
		c.recordError(malformedError("invalidPath", "path: %.80q has no sub-attributes", root))
	case root == "emails":
		previous := findPrimary(c.profile.Emails, nil)
		c.profile.Emails = changedEmails(c.profile.Emails, subAttribute, valueFilter, op, value)
		keepOnePrimary(c.profile.Emails, previous)
	default:
		setProfileText(c.profile, attribute.name, value)
	}
	return nil
}

// setName validates and sets userName.
func (c *userChange) setName(value any, isOperationPath bool) {
	name, isText := value.(string)
	if value == nil && isOperationPath {
		c.recordError(malformedError("mutability", "path: userName can't be removed"))
		return
	}
	if !isText {
		c.recordError(malformedError("invalidValue", "userName: it is %s instead of a string", typeName(value)))
		return
	}
	name = names.Person(name)
	if err := accounts.CheckAccountName("userName", name); err != nil {
		text := err.Error()
		c.recordError(malformedError("invalidValue", "%s", strings.ToValidUTF8(text[:min(len(text), 200)], "")))
		return
	}
	c.name = name
}

// setActive treats null like an absent attribute (RFC 7643, section 2.5).
func (c *userChange) setActive(value any) error {
	if value == nil {
		return nil
	}
	result, ok := parseBool(value)
	if !ok {
		return malformedError("invalidValue", "active: it is neither true nor false")
	}
	c.active = &result
	return nil
}
