package spelling

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// ExpandPastedRecipients replaces e-mail recipients that were pasted into a command's lists of people with their
// addresses, and rejects entries that can't be a person's name (rule N1). It accepts any name that the pool or group
// already has, so that lists from earlier versions can still be edited.
func ExpandPastedRecipients(v *fsm.View, body *fsmpb.Body) error {
	var faults []request.Fault
	for _, put := range request.PutPoolCommands(body) {
		var before proto.Message
		if old, refusal := v.Pool(put.Pool.GetName()); refusal == nil {
			before = old.Pool.Pool
		}
		faults = append(faults, rewritePeopleLists(put.Pool, before)...)
	}
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_ChangeGroup:
		var before proto.Message
		if old, refusal := v.ForCustomer(k.ChangeGroup.Customer).Group(k.ChangeGroup.Group); refusal == nil {
			before = old.Members
		}
		faults = rewritePeopleLists(k.ChangeGroup, before)
	case *fsmpb.Body_CreateAccount:
		faults = request.FaultsOf("name", accountlist.CheckPasted(k.CreateAccount.Name))
	case *fsmpb.Body_RenameAccount:
		faults = request.FaultsOf("name", accountlist.CheckPasted(k.RenameAccount.NewName))
	}
	return request.Malformed(faults)
}

// rewritePeopleLists does the work of ExpandPastedRecipients for one pool or group, and changes given in place. before
// is the stored pool or group, or nil for a new one.
func rewritePeopleLists(given, before proto.Message) []request.Fault {
	known := map[string]bool{}
	eachPeopleList(before, func(_ string, list protoreflect.List) {
		for i := range list.Len() {
			known[names.Key(list.Get(i).String())] = true
		}
	})
	var faults []request.Fault
	eachPeopleList(given, func(field string, list protoreflect.List) {
		for i := range list.Len() {
			if entry := list.Get(i).String(); !known[names.Key(entry)] {
				people, err := accountlist.ParseEntry(entry)
				faults = append(faults, request.FaultsOf(field, err)...)
				// One entry may name several people. The first replaces the entry, and the others are appended.
				list.Set(i, protoreflect.ValueOfString(people[0]))
				for _, name := range people[1:] {
					list.Append(protoreflect.ValueOfString(name))
				}
			}
		}
	})
	return faults
}

// eachPeopleList visits the lists of people within a message, which may be nil, in the order of its fields.
func eachPeopleList(message proto.Message, visit func(field string, list protoreflect.List)) {
	if message == nil {
		return
	}
	reflected := message.ProtoReflect()
	fields := reflected.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch {
		case !reflected.Has(field) || field.IsMap():
		case field.Message() != nil && field.IsList():
			list := reflected.Get(field).List()
			for n := range list.Len() {
				eachPeopleList(list.Get(n).Message().Interface(), visit)
			}
		case field.Message() != nil:
			eachPeopleList(reflected.Get(field).Message().Interface(), visit)
		case field.IsList() && accountlist.HoldsPeople(string(field.Name())):
			visit(string(field.Name()), reflected.Get(field).List())
		}
	}
}
