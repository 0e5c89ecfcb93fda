package scim

import (
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

func refused(t *testing.T, read func(object, *fsmpb.Profile) (*userChange, error), body, want string) {
	t.Helper()
	o, err := decode(body)
	if err != nil {
		t.Fatal(err)
	}
	_, err = read(o, nil)
	wantMalformed(t, body, err, want)
}

func TestMalformedUsers(t *testing.T) {
	for body, want := range map[string]string{
		`{}`: "invalidValue", `{"userName":null}`: "invalidValue", `{"userName":5}`: "invalidValue",
		`{"userName":""}`: "invalidValue", `{"userName":"a/b"}`: "invalidValue",
		`{"userName":"a\nb"}`: "invalidValue", `{"userName":"` + strings.Repeat("x", 255) + `"}`: "invalidValue",
		`{"userName":"` + strings.Repeat("x", 300_000) + `"}`: "invalidValue",
		`{"userName":"bob","active":"no"}`:                    "invalidValue", `{"userName":"bob","active":0}`: "invalidValue",
		`{"userName":"bob","USERNAME":"eve"}`: "invalidSyntax",
	} {
		refused(t, readUser, body, want)
	}
}

func TestMalformedPatches(t *testing.T) {
	for operation, want := range map[string]string{
		`5`: "invalidSyntax", `{}`: "invalidSyntax", `{"op":"move","path":"active"}`: "invalidSyntax",
		`{"op":["replace"]}`: "invalidSyntax", `{"op":"add","OP":"add"}`: "invalidSyntax",
		`{"op":"remove"}`: "noTarget", `{"op":"remove","path":"userName"}`: "mutability",
		`{"op":"replace","path":"userName","value":"a/b"}`: "invalidValue",
		`{"op":"replace"}`: "invalidValue", `{"op":"replace","value":false}`: "invalidValue",
		`{"op":"replace","value":{"active":"off"}}`: "invalidValue",
		`{"op":"replace","path":5,"value":false}`:   "invalidPath", `{"op":"replace","path":"active.x","value":false}`: "invalidPath",
		`{"op":"replace","path":"active[value eq true]","value":false}`:             "invalidPath",
		`{"op":"replace","path":"emails[type eq \"work\"","value":""}`:              "invalidPath",
		`{"op":"replace","path":"emails[type eq \"work\"].value x","value":""}`:     "invalidPath",
		`{"op":"replace","path":"` + strings.Repeat("x", 300_000) + `","value":""}`: "invalidPath",
		`{"op":"replace","path":"active"}`:                                          "invalidValue",
		`{"op":"replace","path":"id","value":"x"}`:                                  "mutability",
		`{"op":"replace","path":"meta.created","value":"x"}`:                        "mutability",
		`{"op":"replace","value":{"userName":5}}`:                                   "invalidValue",
	} {
		refused(t, readPatch, `{"Operations":[{"op":"replace","path":"displayName","value":"Bob"},`+operation+`]}`, want)
	}
	for _, body := range []string{
		`{}`, `{"Operations":[]}`, `{"Operations":{"op":"replace"}}`,
		`{"Operations":[` + strings.Repeat(`{"op":"add","path":"title"},`, 100) + `{"op":"add","path":"title"}]}`,
	} {
		refused(t, readPatch, body, "invalidSyntax")
	}
}

// RFC 7644, section 3.5.2: a user has each address once, and at most one primary address.
func TestOnePrimaryEmail(t *testing.T) {
	const add = `"op":"add","path":"emails","value":`
	for operation, want := range map[string]string{
		add + `[{"value":"a@x","type":"work","primary":true}]`: "a@x/work! b@x/home",
		add + `[{"value":"a@x"}]`:                              "a@x/work! b@x/home",
		add + `{"value":"B@x","primary":"True"}`:               "a@x/work B@x/home!",
		add + `[{"value":"c@x","primary":true}]`:               "a@x/work b@x/home c@x/!",
		add + `[{"value":"a@x","type":"other"}]`:               "a@x/work! b@x/home a@x/other",
		`"op":"add","value":{"emails":["c@x","c@x"]}`:          "a@x/work! b@x/home c@x/",

		`"op":"replace","path":"emails[type eq \"home\"].primary","value":true`:  "a@x/work b@x/home!",
		`"op":"replace","path":"emails[type eq \"work\"].primary","value":false`: "a@x/work b@x/home",

		`"op":"replace","path":"emails","value":[{"value":"c@x","primary":true},{"value":"d@x","primary":true}]`: "c@x/! d@x/",
	} {
		body, err := decode(`{"Operations":[{` + operation + `}]}`)
		if err != nil {
			t.Fatal(err)
		}
		profile := &fsmpb.Profile{
			Emails: []*fsmpb.Email{{Value: "a@x", Type: "work", Primary: true}, {Value: "b@x", Type: "home"}},
		}
		for _, attempt := range []string{"first attempt", "retry"} {
			change, err := readPatch(body, profile)
			if err != nil {
				t.Fatal(err)
			}
			profile = change.profile
			var got []string
			for _, e := range profile.Emails {
				got = append(got, e.Value+"/"+e.Type+map[bool]string{true: "!"}[e.Primary])
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s of %s: got %s, want %s", attempt, operation, got, want)
			}
		}
	}
}
