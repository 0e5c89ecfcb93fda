package poolfile

import (
	"testing"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
)

func TestClearGuestUndoesGuest(t *testing.T) {
	d := &apiv1.PoolDefinition{Products: map[string]apiv1.PoolProduct{
		"cad": {}, "sim": {Restriction: &apiv1.Restriction{ExcludeUsers: []string{"zed"}}}, // as 0.7.0 wrote a guest
	}}
	if err := pooldef.AddGuest(d, "zed", "cad"); err != nil {
		t.Fatal(err)
	}
	err := clearGuest(d, ruleSubject{"zed", user})
	if err != nil || len(d.Products["sim"].Restriction.ExcludeUsers)+len(d.Guests) > 0 {
		t.Errorf("got %+v and error %v, want no guest and no exclusion", d, err)
	}
	if clearGuest(d, ruleSubject{"zed", user}) == nil {
		t.Error("clearing a user who is on no list has succeeded")
	}
}

func TestClearGuestKeepsExclusionFromPool(t *testing.T) {
	d := &apiv1.PoolDefinition{
		Restriction: &apiv1.Restriction{ExcludeUsers: []string{"bob"}},
		Guests:      []apiv1.Guests{{Product: "cad", Users: []string{"bob"}}},
	}
	err := clearGuest(d, ruleSubject{"bob", user})
	if err != nil || len(d.Guests) > 0 || len(d.Restriction.ExcludeUsers) != 1 {
		t.Errorf("got %+v and error %v, want no guest and the exclusion", d, err)
	}
}
