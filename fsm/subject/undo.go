package subject

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// Undo returns a pool's definition without one earlier change, and with all later ones. before and after are the
// versions that the change has recorded. conflicts names the fields that a later change has overwritten; the result
// must not be used if there are any.
//
// For example, a change has raised the size from 5 to 8 and excluded Ann. If Bob was excluded later, the result has the
// size 5 and excludes only Bob. If the size is now 9, it is a conflict.
func Undo(current, before, after *fsmpb.Pool) (undone *fsmpb.Pool, conflicts []string) {
	undone = store.Clone(current)
	return undone, undoFields("", undone.ProtoReflect(), store.Clone(before).ProtoReflect(), after.ProtoReflect())
}

// undoFields modifies current, which may then share memory with before. prefix is as for compare.
func undoFields(prefix string, current, before, after protoreflect.Message) (conflicts []string) {
	fields := current.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		name := prefix + fieldName(f)
		same := func(a, b protoreflect.Message) bool { return a.Has(f) == b.Has(f) && a.Get(f).Equal(b.Get(f)) }
		old, next := before.Get(f), after.Get(f)
		switch {
		case same(before, after), same(current, before): // there is nothing to undo
		case same(current, after) && before.Has(f):
			current.Set(f, old)
		case same(current, after):
			current.Clear(f)
		case f.IsList():
			conflicts = append(conflicts, undoList(name, current.Mutable(f).List(), old.List(), next.List())...)
		case f.Message() != nil:
			inner := current.Mutable(f).Message()
			conflicts = append(conflicts, undoFields(name+".", inner, old.Message(), next.Message())...)
		default:
			conflicts = append(conflicts, name)
		}
	}
	return conflicts
}

// undoList removes the items that a change has added, puts back those that it has removed, and undoes the others.
func undoList(path string, current, before, after protoreflect.List) (conflicts []string) {
	keys, now := itemsByKey(current)
	oldKeys, old := itemsByKey(before)
	nextKeys, next := itemsByKey(after)
	for _, key := range nextKeys {
		switch {
		case old[key].Equal(next[key]), !old[key].IsValid() && !now[key].IsValid(): // there is nothing to undo
		case !old[key].IsValid() && now[key].Equal(next[key]):
			delete(now, key)
		case old[key].IsValid() && now[key].IsValid():
			conflicts = append(conflicts,
				undoFields(path+"."+key+".", now[key].Message(), old[key].Message(), next[key].Message())...)
		default:
			conflicts = append(conflicts, path+"."+key)
		}
	}
	for i, key := range oldKeys {
		switch {
		case next[key].IsValid(), now[key].Equal(old[key]): // it was not removed, or is back
		case now[key].IsValid():
			conflicts = append(conflicts, path+"."+key)
		default:
			keys, now[key] = slices.Insert(keys, min(i, len(keys)), key), old[key]
		}
	}

	current.Truncate(0)
	for _, key := range keys {
		if now[key].IsValid() {
			current.Append(now[key])
		}
	}
	return conflicts
}

// itemsByKey indexes a list of texts or of named objects. keys has its order.
func itemsByKey(list protoreflect.List) (keys []string, items map[string]protoreflect.Value) {
	items = map[string]protoreflect.Value{}
	for i := range list.Len() {
		key, isText := list.Get(i).Interface().(string)
		if !isText {
			key = listItemName(list.Get(i).Message())
		}
		keys, items[key] = append(keys, key), list.Get(i)
	}
	return keys, items
}
