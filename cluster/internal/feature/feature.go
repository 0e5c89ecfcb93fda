package feature

import (
	"fmt"
	"hash/fnv"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// feature is something that a version may or may not support: a field of a command, at any depth,
// or a revision of the state machine's rules. Nodes announce their features to each other as hashes of the names.
type feature struct {
	name string
	hash uint32
	// commandKind is the field number if the field is a whole kind of command, such as a checkout. Otherwise it is 0.
	commandKind int32
}

// ownFeatures are the features of this build.
var ownFeatures = sync.OnceValue(func() []feature {
	return append(fieldFeatures((&fsmpb.Body{}).ProtoReflect().Descriptor()), rulesFeatures()...)
})

// rulesFeatures returns a feature for each revision of the rules that this build can apply.
func rulesFeatures() (features []feature) {
	for revision := range uint32(rules.Newest) {
		name := rulesFeatureName(revision + 1)
		features = append(features, feature{name: name, hash: Hash(name)})
	}
	return features
}

func rulesFeatureName(revision uint32) string { return fmt.Sprint("rules ", revision) }

// Hash returns the hash under which nodes announce a feature.
func Hash(name string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	return h.Sum32()
}

// fieldFeatures returns a feature for each field of a message, and of all messages within it.
func fieldFeatures(message protoreflect.MessageDescriptor) []feature {
	var features []feature
	seen := map[protoreflect.FullName]bool{}
	var visit func(protoreflect.MessageDescriptor)
	visit = func(m protoreflect.MessageDescriptor) {
		if seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			field := m.Fields().Get(i)
			f := feature{name: string(field.FullName()), hash: Hash(string(field.FullName()))}
			if m == message {
				f.commandKind = int32(field.Number())
			}
			features = append(features, f)
			if field.Message() != nil {
				visit(field.Message())
			}
		}
	}
	visit(message)
	return features
}

// findMissingFeature returns the name of a feature that the command needs and that is in lacks, the set of features
// that another node doesn't support. It returns "" if there is none. It also checks the revision of the rules, because
// a node that knows the field `rules` would still stop at an unknown revision.
func findMissingFeature(body *fsmpb.Body, lacks map[string]bool) string {
	if name := findMissingField(body.ProtoReflect(), lacks); name != "" {
		return name
	}
	if name := rulesFeatureName(fsm.RulesFor(body)); lacks[name] {
		return name
	}
	return ""
}

// findMissingField returns the name of a field that is set in m and listed in lacks, or "" if there is
// none.
func findMissingField(m protoreflect.Message, lacks map[string]bool) string {
	found := ""
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch name := string(f.FullName()); {
		case lacks[name]:
			found = name
		case f.Message() == nil:
			// A scalar has no fields of its own.
		case f.IsList():
			for i := 0; i < v.List().Len() && found == ""; i++ {
				found = findMissingField(v.List().Get(i).Message(), lacks)
			}
		default:
			found = findMissingField(v.Message(), lacks)
		}
		return found == ""
	})
	return found
}
