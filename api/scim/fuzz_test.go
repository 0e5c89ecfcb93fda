package scim

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
)

// sampleAccounts differ in the attributes that filters can use.
var sampleAccounts = []*accounts.Account{
	{Name: "ann@acme.example", CreatedMs: 1_780_315_200_000, ChangedMs: 1_780_315_200_000, Profile: &fsmpb.Profile{
		ExternalId: "7", FamilyName: "Acker", Emails: []*fsmpb.Email{
			{Value: "ann@acme.example", Type: "work", Primary: true}, {Value: "x", Type: "home"},
		},
	}},
	{Name: `B "b" \`, CreatedMs: 1, ChangedMs: 1_780_315_200_001, Blocked: fsmpb.BlockReason_BLOCK_REASON_LIMIT},
	{Name: "Zoë"},
}

// wantMalformed asserts a short error with one of SCIM's keywords.
func wantMalformed(t *testing.T, input string, err error, scimTypes ...string) {
	t.Helper()
	own, ok := errors.AsType[*Error](err)
	if !ok || own.Code != apiv1.CodeBadRequest || !slices.Contains(scimTypes, own.Type) || len(own.Detail) > 1000 {
		t.Errorf("%.100s: got %#v, want %v", input, err, scimTypes)
	}
}

func decode(body string) (o object, err error) {
	d := json.NewDecoder(strings.NewReader(body))
	d.UseNumber()
	err = d.Decode(&o)
	return o, err
}

// FuzzFilter checks that a valid filter's negation matches exactly the other accounts, and that a
// lookup by name or id misses no match.
func FuzzFilter(f *testing.F) {
	for _, seed := range []string{
		`userName eq "ann@acme.example"`, `not (userName sw "B" or active eq "True") and id pr`,
		`emails[type eq "work" and value co "@"].value eq "x"`, `userName eq "B \"b\" \\"`,
		`urn:ietf:params:scim:schemas:core:2.0:User:meta.created ge "2026-06-01T12:00:00Z"`, `((active eq false))`,
		`externalId ne null`, `userName eq "Zo\u00eb" and (id eq "0-Wm_Dqw")`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := parseFilter(text)
		if err != nil {
			wantMalformed(t, text, err, "invalidFilter")
			return
		}
		not, err := parseFilter("not (" + text + ")")
		for _, a := range sampleAccounts {
			matches := parsed.match(candidateOf(a, a.Area))
			if err == nil && not.match(candidateOf(a, a.Area)) == matches {
				t.Errorf("%s: the filter and its opposite are both %t", a.Name, matches)
			}
			name, id := parsed.requiredValues["username"], parsed.requiredValues["id"]
			if matches &&
				(name != "" && plain.Lower(names.Person(name)) != plain.Lower(a.Name) ||
					id != "" && id != a.DirectoryID()) {
				t.Errorf("%s matches, and only %s %s is looked at", a.Name, name, id)
			}
		}
	})
}

// FuzzBodies checks that a user or patch is either rejected or describes a valid account.
func FuzzBodies(f *testing.F) {
	for _, seed := range []string{
		`{"userName":"ann","active":"False","emails":[{"value":"x"}]}`,
		`{"Operations":[{"op":"Replace","path":"active","value":"True"},{"op":"add","value":{"userName":"bob"}}]}`,
		`{"Operations":[{"op":"remove","path":"emails[type eq \"work\"].value"}]}`,
		`{"Operations":[{"op":"Add","path":"emails[type eq \"home\"].value","value":"x@acme.example"},{"op":"Replace","path":"active","value":[{"value":"False"}]}]}`,
		`{"operations":[{"OP":"add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User","value":{}}]}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		o, err := decode(string(body))
		if err != nil {
			return
		}
		for _, read := range []func(object, *fsmpb.Profile) (*userChange, error){readUser, readPatch} {
			asked, err := read(o, sampleAccounts[0].Profile)
			switch {
			case err != nil:
				wantMalformed(t, string(body), err, "invalidPath", "invalidSyntax", "invalidValue", "mutability", "noTarget")
			case asked.name != "":
				if err := accounts.CheckAccountName("userName", asked.name); err != nil {
					t.Error(err)
				}
			}
			if err == nil && trimProfile(asked.profile).SizeVT() > accounts.MaxProfileBytes {
				t.Errorf("a profile of %d bytes", asked.profile.SizeVT())
			}
		}
	})
}
