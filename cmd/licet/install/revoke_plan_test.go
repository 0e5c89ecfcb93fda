package install

import (
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

func TestOldTokensThatMayStillBeInUse(t *testing.T) {
	const day = 24 * time.Hour
	token := func(id uint64, unused time.Duration) apiv1.Token {
		return apiv1.Token{ID: id, Role: "client", State: apiv1.TokenStateActive, Used: new(time.Now().Add(-unused))}
	}
	neverUsed := func(x apiv1.Token) apiv1.Token {
		x.Used = nil
		return x
	}
	borrowed := token(1, 20*day)
	borrowed.Leases = 1
	for name, c := range map[string]struct {
		old, replacement apiv1.Token
		inUse            bool
	}{
		"at night":                 {token(1, 10*time.Hour), token(3, 0), true},
		"after a long weekend":     {token(1, 4*day), token(3, 0), true},
		"during the holidays":      {token(1, 20*day), neverUsed(token(3, 0)), true},
		"a laptop has a seat":      {borrowed, token(3, 0), true},
		"the desktops have moved":  {token(1, 8*day), token(3, 0), false},
		"nobody has ever used any": {neverUsed(token(1, 0)), neverUsed(token(3, 0)), false},
	} {
		x := &revocation{lastMarker: apiv1.Token{ID: 2}, tokens: []apiv1.Token{c.old, c.replacement}}
		if got := len(x.tokensStillInUse(x.tokens[:1])) > 0; got != c.inUse {
			t.Errorf("%s: in use is %t", name, got)
		}
	}
}
