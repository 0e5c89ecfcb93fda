package wording

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

// hasPath reports whether one of some messages has a field with a path.
func hasPath(path string, messages ...protoreflect.MessageDescriptor) bool {
	name, rest, deeper := strings.Cut(path, ".")
	return slices.ContainsFunc(messages, func(m protoreflect.MessageDescriptor) bool {
		f := m.Fields().ByName(protoreflect.Name(name))
		return f != nil && (!deeper || f.Message() != nil && hasPath(rest, f.Message()))
	})
}

func kindsOf(m protoreflect.ProtoMessage) (list []protoreflect.FieldDescriptor) {
	fields := m.ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
	for i := range fields.Len() {
		list = append(list, fields.Get(i))
	}
	return list
}

func TestEveryKindHasASentence(t *testing.T) {
	var results []protoreflect.MessageDescriptor
	for _, f := range kindsOf(new(fsmpb.Outcome)) {
		results = append(results, f.Message())
	}
	commands := map[string]protoreflect.MessageDescriptor{"restore_backup": nil}
	for _, f := range kindsOf(new(fsmpb.Body)) {
		commands[string(f.Name())] = f.Message()
	}
	for kind := range commands {
		if !slices.ContainsFunc(entryTemplates, func(x entryTemplate) bool {
			return x.kind == kind && x.condition == ""
		}) {
			t.Errorf("deeds has no sentence for %s", kind)
		}
	}
	// For these kinds, a row's subject is its result.
	told := []string{"create_token", "revoke_token", "put_contract", "put_webhook", "set_clock"}
	for _, x := range entryTemplates {
		command, known := commands[x.kind]
		if !known {
			t.Errorf("there is no kind %s", x.kind)
		}
		for _, gap := range regexp.MustCompile(`\{(?:\w+:)?([^}]*)\}`).FindAllStringSubmatch(x.object, -1) {
			if !slices.ContainsFunc(strings.Split(gap[1], "|"), func(path string) bool {
				inResult, is := strings.CutPrefix(path, "result.")
				return (is || slices.Contains(told, x.kind)) && hasPath(inResult, results...) || hasPath(path, command)
			}) {
				t.Errorf("%s has no field for %s", x.kind, gap[0])
			}
		}
	}
	for kind := range strings.SplitSeq(noun.RoutineKinds, ",") {
		if commands[kind] == nil {
			t.Errorf("there is no kind %s to hide", kind)
		}
	}
	for n, name := range fsmpb.SeatEvent_name {
		if event := strings.ToLower(strings.TrimPrefix(name, "SEAT_EVENT_")); n != 0 &&
			seatEventTemplates[event] == "" {
			t.Errorf("seatEvents has no sentence for %s", event)
		}
	}
}

func TestEveryChangeHasWords(t *testing.T) {
	var check func(m protoreflect.MessageDescriptor)
	check = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if name := strings.TrimSuffix(string(f.Name()), "_ms"); f.Message() != nil {
				check(f.Message())
			} else if fieldLabel(name) == "" && name != "n" && name != "id" { // no change names these
				t.Errorf("fieldWords has no words for %s", f.FullName())
			}
		}
	}
	for _, m := range []protoreflect.ProtoMessage{new(fsmpb.Pool), new(fsmpb.Settings), new(fsmpb.ContractTerms)} {
		check(m.ProtoReflect().Descriptor())
	}
}

func TestHistoryHasTheLabelsOfTheForm(t *testing.T) {
	for prefix, fields := range map[string]noun.Fields{
		"": noun.PoolDefinitionFields, "restriction.": noun.RestrictionFields, "products.cad.": noun.PoolProductFields,
	} {
		for _, spec := range fields {
			got := new(Entry).describeChange(apiv1.AuditChange{Field: prefix + spec.Name}).edit().Label
			if want := strings.ReplaceAll(spec.Label, "PRODUCT", "cad"); want != "" && got != want {
				t.Errorf("the history calls %s %q, and the form %q", spec.Name, got, want)
			}
		}
	}
}

func TestChangesOfSeveralObjectsNameTheirObject(t *testing.T) {
	for change, want := range map[apiv1.AuditChange]string{
		{Field: "pools", Before: "benches"}:                                           "pools: removed benches",
		{Field: "pools.lab.v2.size", Before: "5", After: "8"}:                         " in pool lab.v2 from 5 to 8",
		{Field: "pools.lab.restriction.exclude_users", After: "ann"}:                  "excluded logins in pool lab: ",
		{Field: "groups.staff.machines", After: "ws-1"}:                               "hosts in group staff: ",
		{Field: "instances.lyon.named_users", Before: "ann"}:                          "named users in instance lyon: ",
		{Field: "instances.lyon.named_users.a.b@x.org.area", Before: "a", After: "b"}: "of a.b@x.org in instance lyon",
	} {
		if got := new(Entry).describeChange(change).String(); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", change.Field, got, want)
		}
	}
}
