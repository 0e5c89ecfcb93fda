package api_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// The state machine has its own fixed limits. It must accept the smallest and largest values that
// the document allows, and return each number and note unchanged.
func TestLimitsOfAPoolAreTheRules(t *testing.T) {
	f := newFixture(t)
	// A pool may limit the sessions of a seat only if the contract lets them share one.
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts, func(c *signed.Contract) {
		c.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatPerson}}
	})
	for end, limit := range map[string]func(noun.Field) uint64{
		"least": func(x noun.Field) uint64 { return x.Min }, "most": func(x noun.Field) uint64 { return x.Max },
	} {
		values := func(fields noun.Fields) map[string]any {
			all := map[string]any{}
			for _, x := range fields {
				switch x.Kind {
				case noun.KindNumber:
					all[x.Name] = float64(limit(x))
				case noun.KindNote:
					all[x.Name] = strings.Repeat("x", int(limit(x)))
				}
			}
			return all
		}
		compare := func(sent map[string]any, got any) {
			for name, n := range sent {
				if back := got.(map[string]any)[name]; back != n && n != 0.0 {
					t.Errorf("%s of %s: %v came back as %v", end, name, n, back)
				}
			}
		}
		pool, product := values(noun.PoolDefinitionFields), values(noun.PoolProductFields)
		body := map[string]any{"name": "limits", "contract": "acme", "shared": true, "products": map[string]any{"cad": product}}
		maps.Copy(body, pool)
		text, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		got := into[map[string]any](f.do(request{method: "POST", path: "/v1/pools?dry_run=true", body: string(text)}).
			want(200))["pool"].(map[string]any)["definition"].(map[string]any)
		compare(pool, got)
		compare(product, got["products"].(map[string]any)["cad"])
	}
}

// Every field of a noun exists in the state under the same name. Otherwise the mismatch would only
// show when a client sent that field.
func TestEveryFieldHasItsPlace(t *testing.T) {
	var check func(noun.Fields, protoreflect.MessageDescriptor)
	check = func(fields noun.Fields, m protoreflect.MessageDescriptor) {
		for _, x := range fields {
			d := m.Fields().ByName(protoreflect.Name(x.Name + map[noun.Kind]string{noun.KindTime: "_ms"}[x.Kind]))
			switch {
			case d == nil:
				t.Errorf("message %s has no field for %s", m.Name(), x.Name)
			case d.Message() != nil:
				check(cmp.Or(x.Of, &x).Fields, d.Message())
			}
		}
	}
	check(noun.PoolDefinitionFields, new(fsmpb.Pool).ProtoReflect().Descriptor())
	check(noun.InstanceCreationFields, new(fsmpb.CreateInstance).ProtoReflect().Descriptor())
	check(noun.InstanceChangeFields, new(fsmpb.ResizeInstance).ProtoReflect().Descriptor())
	check(noun.SettingsChangeFields, new(fsmpb.Settings).ProtoReflect().Descriptor())
}
