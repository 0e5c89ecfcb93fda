package subject

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Undo returns a pool's definition without one earlier change, and with all later ones. before and after are the
// versions that the change has recorded. conflicts names the fields that a later change has overwritten; the result
// must not be used if there are any.
//
// For example, a change has raised the size from 5 to 8 and excluded Ann. If Bob was excluded later, the result has the
// size 5 and excludes only Bob. If the size is now 9, it is a conflict.
func Undo(current, before, after *fsmpb.Pool) (undone *fsmpb.Pool, conflicts []string) {
	undone, before, after = store.Clone(current), store.Clone(before), store.Clone(after)
	if slices.ContainsFunc(current.Seats, func(x *fsmpb.OwnSeat) bool { return x.Id != 0 }) {
		for _, x := range slices.Concat(before.Seats, after.Seats) {
			if pools.IsDescribed(x) {
				x.Id = pools.ResourceID(x) // the change may be older than the ids
			}
		}
	}
	conflicts = undoFields("", undone.ProtoReflect(), before.ProtoReflect(), after.ProtoReflect())

	// A resource that comes back gets a new number if another has taken its own.
	for _, x := range undone.Seats {
		hasTakenIt := func(other *fsmpb.OwnSeat) bool { return other.Number == x.Number && other.Id != x.Id }
		if i := slices.IndexFunc(current.Seats, hasTakenIt); i >= 0 && x.Name != "" &&
			slices.ContainsFunc(undone.Seats, func(y *fsmpb.OwnSeat) bool { return proto.Equal(y, current.Seats[i]) }) {
			x.Number = 0
		}
	}
	return undone, conflicts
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
		case old[key].IsValid() && isStillThere(next[key], now[key]):
			prefix := path + "." + titleOf(key, now[key]) + "."
			conflicts = append(conflicts,
				undoFields(prefix, now[key].Message(), old[key].Message(), next[key].Message())...)
		default:
			conflicts = append(conflicts, path+"."+titleOf(key, next[key]))
		}
	}
	for i, key := range oldKeys {
		switch {
		case next[key].IsValid(), now[key].Equal(old[key]): // it was not removed, or is back
		case now[key].IsValid():
			conflicts = append(conflicts, path+"."+titleOf(key, now[key]))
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
		if resource, ok := messageOf(list.Get(i)).(*fsmpb.OwnSeat); ok {
			key = fmt.Sprint(pools.ResourceID(resource)) // its number may have been another's (rule V12)
		} else if !isText {
			key = listItemName(list.Get(i).Message())
		}
		keys, items[key] = append(keys, key), list.Get(i)
	}
	return keys, items
}

// messageOf returns an item of a list, or nil if it is a text.
func messageOf(item protoreflect.Value) proto.Message {
	if m, ok := item.Interface().(protoreflect.Message); ok {
		return m.Interface()
	}
	return nil
}

// titleOf returns what people call the item with a key.
func titleOf(key string, item protoreflect.Value) string {
	if resource, ok := messageOf(item).(*fsmpb.OwnSeat); ok {
		return pools.ResourceTitle(resource)
	}
	return key
}

// isStillThere reports whether an item has a later version. A reservation for altogether different people is none,
// because the command line makes up names such as reservation-1, and uses them again.
func isStillThere(earlier, later protoreflect.Value) bool {
	members := func(item protoreflect.Value) []string {
		r, _ := messageOf(item).(*fsmpb.Reservation)
		return slices.Concat(r.GetUsers(), r.GetGroups(), r.GetDomains(), r.GetMachines(), r.GetNetworks())
	}
	was, now := members(earlier), members(later)
	stays := func(name string) bool { return slices.Contains(now, name) }
	return later.IsValid() && (len(was) == 0 || slices.ContainsFunc(was, stays))
}
