package accountlist

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// A3: a skipped entry keeps its own user and nobody else, and casts doubt only on users that it could be.
func TestKeep(t *testing.T) {
	var roster Roster
	for _, a := range []apiv1.Account{
		{Name: "ann", ExternalID: "a"}, {Name: "bob"}, {Name: "cid"}, {Name: "dan", Reason: "directory"},
	} {
		a.Area = "primary"
		roster.Add(a)
	}
	roster.Add(apiv1.Account{Name: "eve", Area: "extranet"})
	for _, x := range []struct{ what, list, names, id, kept, unsure string }{
		{"the id decides", "cid", "bob ann", "A", "ann", ""},
		{"a known name", "cid", "x BOB", "b", "bob", ""},
		{"an earlier leaver's alias", "cid", "bob dan", "", "bob", ""},
		{"a disabled colleague's alias", "!cid", "bob cid", "", "bob", ""},
		{"a disabled twin", "!bob", "bob x", "", "bob", ""},
		{"a newcomer", "cid", "x y", "n", "", ""},
		{"a known name with another id", "cid", "ann x", "n", "", "1 user who may not have left (ann)"},
		{"only an unknown id", "cid", "", "n", "", "1 user who may not have left (bob)"},
		{"neither name nor id", "cid", "", "", "", "2 users who may not have left (ann, bob)"},
		{"everybody is accounted for", "ann !bob cid", "", "", "", ""},
	} {
		var list []Account
		for word := range strings.FieldsSeq(x.list) {
			name, blocked := strings.CutPrefix(word, "!")
			list = append(list, Account{Name: name, Area: "primary", Blocked: blocked})
		}
		entry := Skipped{Reason: "line 9", Names: strings.Fields(x.names), ExternalID: x.id}
		kept, doubt := roster.Keep(list, []Skipped{entry})
		got := brief(&List{Accounts: kept}, nil)
		if got != x.kept || (doubt == nil) != (x.unsure == "") || !strings.Contains(fmt.Sprint(doubt), x.unsure) {
			t.Errorf("%s: kept %q with the doubt %v, want %q and %q", x.what, got, doubt, x.kept, x.unsure)
		}
	}
}

// A3: a row above the header may be a person, and a row without a name is none if it marks a leaver.
func TestSkippedRows(t *testing.T) {
	const file = "ann\nlogin,objectId,enabled\nbob,1,true\n,2,true\n,3,false\n,,true\n,,true\n"
	list, err := Read([]byte(file), Options{Area: "primary", NameColumn: "login"})
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, row := range list.Skipped {
		got += fmt.Sprintf("{%s %s %s}", row.Reason, row.Names, row.ExternalID)
	}
	const want = `{line 1: it is above the header [ann] }{line 4: "login" is empty [] 2}{line 6: "login" is empty [] }`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
