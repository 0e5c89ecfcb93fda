package api

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
)

func TestAPoolIsWorkedOutOnceForEachStateAndCaller(t *testing.T) {
	kept, state, worked := newPoolCache(), fsm.New(), 0
	v, later := state.View(), state.View()
	ann := &call{actor: "ann", principal: roles.Principal{Role: roles.Root}}
	ask := func(why string, c *call, v *fsm.View, pool string, size int, anew bool) {
		t.Helper()
		before := worked
		shown, err := kept.getOrEncode(c, v, pool, func() (*cachedPool, error) {
			worked++
			return &cachedPool{etag: fmt.Sprint(worked), body: encodedBody{text: make([]byte, size)}}, nil
		})
		if err != nil || (worked > before) != anew || shown.etag != fmt.Sprint(worked) {
			t.Errorf("%s: answer %s after %d, error %v", why, shown.etag, before, err)
		}
	}
	ask("at first", ann, v, "lab", 1, true)
	ask("again", ann, v, "lab", 1, false)
	ask("in a customer's view of that state", ann, v.ForCustomer("acme"), "lab", 1, false)
	ask("in another state", ann, later, "lab", 1, true)
	ask("with other rights", &call{actor: "ann", principal: roles.Principal{Role: roles.Licensee}}, later, "lab", 1,
		true)
	ask("of another pool", ann, later, "design", 1, true)
	ask("of a large pool", ann, later, "large", maxCachedBytes+1, true)
	ask("of the large pool again", ann, later, "large", maxCachedBytes+1, true)
	for n := range maxCachedPools {
		ask("of many pools", ann, later, fmt.Sprint(n), 1, true)
	}
	ask("of one that has made room", ann, later, "design", 1, true)
}
