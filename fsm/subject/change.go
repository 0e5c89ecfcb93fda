package subject

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// Change is a field that a command changed. A value is empty if the field had none.
type Change struct{ Field, Before, After string }

// Changes returns what a command changed, in the order of the fields. For a list of names, Before holds only the
// removed names, and After only the added ones.
func Changes(o *fsmpb.Outcome) (list []Change) {
	// Before and After are two versions of the changed object. Their oneof says what it is, such as a pool.
	before := o.GetBefore().ProtoReflect()
	if kind := oneofField(before); kind != nil {
		after := o.GetAfter().ProtoReflect()
		list = compare("", before.Get(kind).Message(), after.Get(kind).Message())
	}
	// A directory sync has renamed these accounts.
	for _, r := range o.GetSynced().GetRenames() {
		list = append(list, Change{"name", r.Name, r.NewName})
	}
	// These pools were resized automatically, because their contracts changed.
	for _, record := range o.GetFollowed() {
		change := Change{Field: "pools." + record.Pool.GetName() + ".size", After: fmt.Sprint(record.Pool.GetSize())}
		if record.FormerSize != 0 {
			change.Before = fmt.Sprint(record.FormerSize)
		}
		if change.Before != change.After {
			list = append(list, change)
		}
	}
	// These pools mirror a monitored license server, whose status changed.
	for _, record := range o.GetWatched() {
		observed := fmt.Sprintf("%d issued, %d reserved", record.Pool.GetSize(), record.Watch.GetReserved())
		if record.Watch.GetStale() {
			observed = "stale"
		}
		list = append(list, Change{Field: "pools." + record.Pool.GetName() + ".observed", After: observed})
	}
	return list
}

// compare returns the differences between two messages of one type. prefix goes before the names of their fields,
// and ends with a dot unless it is empty.
func compare(prefix string, before, after protoreflect.Message) (list []Change) {
	fields := before.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		name := prefix + strings.TrimSuffix(string(f.Name()), "_ms")
		old, next := before.Get(f), after.Get(f)
		switch {
		case before.Has(f) == after.Has(f) && old.Equal(next): // unchanged
		case f.IsList() && f.Message() != nil:
			list = append(list, compareNamed(name, old.List(), next.List())...)
		case f.IsList():
			removed := joinDifference(old.List(), next.List())
			added := joinDifference(next.List(), old.List())
			list = append(list, Change{name, removed, added})
		case f.Name() == "pool":
			// A pool's settings appear without the prefix "pool.".
			list = append(list, compare(prefix, old.Message(), next.Message())...)
		case f.Message() != nil:
			list = append(list, compare(name+".", old.Message(), next.Message())...)
		default:
			list = append(list, Change{name, formatField(before, f), formatField(after, f)})
		}
	}
	return list
}

// compareNamed returns the differences between two lists of products, reservations, quantities or shared resources.
// path is the name of the list.
func compareNamed(path string, before, after protoreflect.List) (list []Change) {
	names, pairs := pairByName(before, after)
	for _, name := range names {
		pair := pairs[name]
		_, isQuantity := pair.before.Interface().(*fsmpb.Quantity)
		_, isResource := pair.before.Interface().(*fsmpb.OwnSeat)
		itemPath := path + "." + name
		keyField := itemPath + ".name" // the field by which the items were paired
		if isResource {
			keyField = itemPath + ".number"
		}
		for _, change := range compare(itemPath+".", pair.before, pair.after) {
			addedOrRemoved := change.Field == keyField // otherwise both versions have the same key
			switch {
			case addedOrRemoved && (isQuantity || isResource):
				continue // the item's other fields already show the addition or removal
			case addedOrRemoved:
				change.Field = path // "products" instead of "products.editor.name"
			case isQuantity:
				change.Field = itemPath // "allocation.staff" instead of "allocation.staff.n"
			}
			list = append(list, change)
		}
	}
	return list
}

// itemPair holds the two versions of one item of a list.
type itemPair struct{ before, after protoreflect.Message }

// pairByName pairs the items of two lists, and returns their names in the order of first appearance. An item that
// one list lacks is paired with an empty message.
func pairByName(before, after protoreflect.List) (names []string, pairs map[string]itemPair) {
	pairs = map[string]itemPair{}
	for i := range before.Len() {
		item := before.Get(i).Message()
		name := listItemName(item)
		if _, known := pairs[name]; !known {
			names = append(names, name)
		}
		pairs[name] = itemPair{before: item, after: item.Type().Zero()}
	}
	for i := range after.Len() {
		item := after.Get(i).Message()
		name := listItemName(item)
		pair, known := pairs[name]
		if !known {
			names = append(names, name)
			pair.before = item.Type().Zero()
		}
		pair.after = item
		pairs[name] = pair
	}
	return names, pairs
}

// listItemName identifies an item in its list. A shared resource (OwnSeat) may have no name, so it goes by its number.
func listItemName(item protoreflect.Message) string {
	if resource, ok := item.Interface().(*fsmpb.OwnSeat); ok {
		return fmt.Sprint(resource.Number)
	}
	return item.Get(item.Descriptor().Fields().ByName("name")).String()
}

// joinDifference returns the strings that are in a but not in b, separated by commas.
func joinDifference(a, b protoreflect.List) string {
	inB := map[string]bool{}
	for i := range b.Len() {
		inB[b.Get(i).String()] = true
	}
	var texts []string
	for i := range a.Len() {
		item := a.Get(i).String()
		if !inB[item] {
			texts = append(texts, item)
		}
	}
	return strings.Join(texts, ", ")
}

// formatField returns the value of a scalar field as text. A field whose name ends in _ms is a time.
func formatField(m protoreflect.Message, f protoreflect.FieldDescriptor) string {
	v := m.Get(f)
	isTime := strings.HasSuffix(string(f.Name()), "_ms")
	switch {
	case !m.Has(f) && (f.HasPresence() || isTime):
		return ""
	case isTime:
		return time.UnixMilli(v.Int()).UTC().Format(time.RFC3339)
	case f.Enum() != nil:
		// The compared messages have no other enumeration.
		return formatBlockReason(fsmpb.BlockReason(v.Enum()))
	}
	return fmt.Sprint(v.Interface())
}

// formatBlockReason says why an account is blocked, such as "admin". It returns "no" if the account is not blocked.
func formatBlockReason(reason fsmpb.BlockReason) string {
	if reason == 0 {
		return "no"
	}
	return strings.ToLower(strings.TrimPrefix(reason.String(), "BLOCK_REASON_"))
}
