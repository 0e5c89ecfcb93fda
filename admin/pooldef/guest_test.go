package pooldef_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
)

// P13: a guest's new products replace their former ones, and lift an exclusion that 0.7.0 has written.
func TestAddGuest(t *testing.T) {
	var d apiv1.PoolDefinition
	const text = `{"products":{"cad":{"restriction":{"exclude_emails":["Eve@x.org","bob@x.org"]}},"sim":{}},` +
		`"restriction":{"exclude_emails":["eve@x.org"]},"guests":[{"product":"sim","users":["eve@x.org"]}]}`
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		t.Fatal(err)
	}
	if pooldef.AddGuest(&d, "eve@x.org", "cat") == nil {
		t.Error("a product that the pool lacks was accepted")
	}

	const want = `[[{"product":"cad","users":["eve@x.org"]}],{"exclude_emails":["bob@x.org"]}]`
	for range 2 { // repeating it changes nothing
		err := pooldef.AddGuest(&d, "eve@x.org", "cad")
		if got, _ := json.Marshal([]any{d.Guests, d.Products["cad"].Restriction}); err != nil || string(got) != want {
			t.Errorf("got %s and error %v, want %s", got, err, want)
		}
	}

	if len(d.Restriction.ExcludeEmails) != 1 {
		t.Error("the exclusion from the pool was lifted")
	}

	pooldef.RemoveGuest(&d, "eve@x.org")
	if got, _ := json.Marshal(d); !strings.Contains(string(got), `"guests":[]`) {
		t.Errorf("got %s, want an empty list, because the pool keeps its guests otherwise", got)
	}
}
