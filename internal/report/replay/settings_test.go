package replay

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

// The fast path of replays knows no settings, so it must leave a pool that has one to the state machine.
func TestSettingsAreReplayedByTheStateMachine(t *testing.T) {
	t.Parallel()
	nonZero := map[protoreflect.Kind]protoreflect.Value{
		protoreflect.BoolKind:   protoreflect.ValueOfBool(true),
		protoreflect.Uint32Kind: protoreflect.ValueOfUint32(1),
		protoreflect.Uint64Kind: protoreflect.ValueOfUint64(1),
	}
	fields := new(fsmpb.Pool).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		value, isScalar := nonZero[field.Kind()]
		if !isScalar || field.IsList() {
			continue
		}
		p := new(fsmpb.Pool)
		p.ProtoReflect().Set(field, value)
		d := &Demand{Definition: &fsmpb.PoolRecord{Pool: p}}
		if needsStateMachine(p) && d.AllowsFastReplay() {
			t.Errorf("isPlain must be false for a pool with %s, unless its row has `replay: neutral`", field.Name())
		}
	}
}
