package pools

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
)

// poolWithField returns a valid pool in which one plain setting has the value n.
func poolWithField(f poolField, n uint64) *fsmpb.Pool {
	p := &fsmpb.Pool{Name: "lab", Contract: "acme", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}
	field := p.ProtoReflect().Descriptor().Fields().ByName(f.name)
	value := protoreflect.ValueOfUint64(n)
	switch field.Kind() {
	case protoreflect.BoolKind:
		value = protoreflect.ValueOfBool(n != 0)
	case protoreflect.Uint32Kind:
		value = protoreflect.ValueOfUint32(uint32(n))
	}
	p.ProtoReflect().Set(field, value)
	return p
}

func TestPoolFieldsAreEnforced(t *testing.T) {
	t.Parallel()
	for _, f := range poolFields {
		if got := RulesForPool(poolWithField(f, f.most)); got != f.since {
			t.Errorf("%s needs revision %d, want %d", f.name, got, f.since)
		}
		if got := RulesForPool(poolWithField(f, 0)); got != 0 {
			t.Errorf("a pool without %s needs revision %d", f.name, got)
		}
		tooLarge := poolWithField(f, f.most+1)
		if f.value(tooLarge) <= f.most {
			continue // The field's type has no larger value.
		}
		want := fmt.Sprintf("%s: %d is not between %d and %d", f.name, f.most+1, f.least, f.most)
		if _, err := NormalisePool(tooLarge); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if got := RulesForPool(nil); got != 0 {
		t.Errorf("a missing pool needs revision %d", got)
	}
}

// Other code relies on these constants being the bounds of the settings.
func TestPoolFieldsMatchConstants(t *testing.T) {
	t.Parallel()
	constants := map[protoreflect.Name]uint64{
		"linger": MaxLinger, "ride_out": 7 * 24 * 3600, "queue_limit": MaxQueue,
		"order": MaxOrder, "max_head_start": base.MaxTTL,
	}
	for _, f := range poolFields {
		if want, has := constants[f.name]; has && f.most != want {
			t.Errorf("the maximum of %s is %d, but its constant is %d", f.name, f.most, want)
		}
	}
}
