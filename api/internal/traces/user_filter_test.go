package traces

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
)

func TestLoginIsFoundButNotInALongerOne(t *testing.T) {
	long := strings.Repeat("x", 70)
	for _, x := range []struct {
		login, stored string
		want          bool
	}{
		{"eng1", "eng1", true},
		{"eng1", "eng1@acme.example", true},
		{"eng1", "eng1.", true},
		{"eng1", `"eng1"`, true},
		{"eng1", " eng1", true},
		{long, long, true},
		{long + long, long + long, true},
		{"eng1", "eng17", false},
		{"ann", "anna@acme.example", false},
		{"ann", "bob", false},
	} {
		encoded, err := proto.Marshal(&fsmpb.Checkout{Pool: "desk", User: x.stored})
		if err != nil {
			t.Fatal(err)
		}
		// The tag of the next field can be any of these.
		for _, next := range []string{"", "2", "b", "\x12"} {
			if got := hasLogin([]byte(string(encoded)+next), []byte(x.login)); got != x.want {
				t.Errorf("%q is found in %q before %q: %t, want %t", x.login, x.stored, next, got, x.want)
			}
		}
	}
}
