package scim

import (
	"testing"

	"github.com/licet/licet/fsm/accounts"
)

// Providers search for each user before they create one, so these searches must not read all
// accounts.
func TestSearchesUseAnIndex(t *testing.T) {
	for _, x := range []struct {
		filter string
		term   accounts.Term
		text   string
	}{
		{`emails[type eq "work"].value eq "ZOE@acme.example"`, accounts.WithEmail, "ZOE@acme.example"},
		{`active eq true and emails eq "zoe@acme.example"`, accounts.WithEmail, "zoe@acme.example"},
		{`externalId eq "7"`, accounts.WithExternalID, "7"},
		{`externalId eq "7" or active eq true`, accounts.ListedIn, "primary"},
		{`displayName eq "Zoe Z"`, accounts.ListedIn, "primary"},
	} {
		f, err := parseFilter(x.filter)
		if term, text := bestIndex(f, "primary"); err != nil || term != x.term || text != x.text {
			t.Errorf("%s: index %v with %q, %v", x.filter, term, text, err)
		}
	}
}
