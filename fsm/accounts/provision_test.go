package accounts_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// A10: a provider's move takes a license only for a user who had one, or was waiting for one.
func TestProviderMovesAUser(t *testing.T) {
	at := func(area string) *fsmpb.Body {
		body := AccountBody(1, "ann", area)
		body.GetCreateAccount().ScimArea = area
		return body
	}
	for what, x := range map[string]struct {
		before func(*Replica)
		active bool
	}{
		"active": {func(*Replica) {}, true},
		"dormant": {func(r *Replica) {
			r.Now = r.Now.AddDate(0, 0, 40)
			r.Must(DormantBody(1, 30))
		}, false},
		"blocked by an administrator": {func(r *Replica) { r.Must(BlockBody(1, "ann")) }, false},
	} {
		r := ClaroReplica(t)
		r.Must(at("primary"))
		x.before(r)
		r.Must(at("extranet"))
		a := accountOf(r, "ann")
		Expect(t, what, fmt.Sprint(a.Area, " ", a.Active()), fmt.Sprint("extranet ", x.active))
	}
}
