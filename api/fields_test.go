package api_test

import (
	"encoding/json"
	"maps"
	"testing"

	"github.com/licet/licet/noun"
)

// The state machine has bounds of its own, which never change. It takes the least and the most that the document allows,
// and each number comes back as it was sent.
func TestLimitsOfAPoolAreTheRules(t *testing.T) {
	f, _ := newSampleFixture(t)
	for end, limit := range map[string]func(noun.Field) uint64{"least": func(x noun.Field) uint64 { return x.Min }, "most": func(x noun.Field) uint64 { return x.Max }} {
		numbers := func(fields noun.Fields) map[string]any {
			all := map[string]any{}
			for _, x := range fields {
				if x.Kind == noun.KindNumber {
					all[x.Name] = float64(limit(x))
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
		pool, product := numbers(noun.PoolDefinitionFields), numbers(noun.PoolProductFields)
		body := map[string]any{"name": "limits", "contract": "acme", "shared": true, "products": map[string]any{"cad": product}}
		maps.Copy(body, pool)
		text, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		got := into[map[string]any](f.do(request{method: "POST", path: "/v1/pools?dry_run=true", body: string(text)}).want(200))["pool"].(map[string]any)["definition"].(map[string]any)
		compare(pool, got)
		compare(product, got["products"].(map[string]any)["cad"])
	}
}
