package accountlist

import (
	"fmt"
	"strings"
	"testing"
)

// N1: a list gives its people, tells what it assumed, or is refused with the cause.
func TestPeople(t *testing.T) {
	for text, want := range map[string]string{
		"":                                    " (the file lists no users)",
		"# name\nann\n\n  CORP\\bob \n#cid\n": `ann|CORP\bob`,
		"ann, bob;cid@x\ndan":                 "ann|bob|cid@x|dan",
		"ann;;\n\"bob\";;\n\"\";;":            "ann|bob",
		"a@x b@x\nc@x, d@x":                   "a@x|b@x|c@x|d@x",
		"renovate[bot]\nauth0|17\no'neil@x":   "renovate[bot]|auth0|17|o'neil@x",
		"<a@x>, <b@x>":                        "a@x|b@x",
		"Cc: 'Ann' <a@x>; b@x; c@x <c@x>;":    "a@x|b@x|c@x",
		"García López, Ana María <a@x>; Baker, Bob (IT, Lyon) <b@x>":           "a@x|b@x",
		"“Adler, Ann” <a@x>, \"B; B\" <b@x>, Cid (c@x), d@x (Dan), mailto:e@x": "a@x|b@x|c@x|d@x|e@x",
		"Ann <a@x<mailto:a@x>>; Bob [mailto:b@x]; c@x<mailto:c@x>":             "a@x|b@x|c@x",

		"ann\nuser\nzoe":                   "ann|user|zoe (names that were read as logins, but look like full names or titles: 1, the first in line 2)",
		"ann\nFront Desk":                  "ann|Front Desk (names that were read as logins…",
		"Our team\n\"\"\nmail\na@x\n# b@x": `a@x (name from "mail"; lines skipped because they are above the header: …`,
		"#,login\n1,ann":                   `ann (name from "login")`,
		"login,Status\na,gone\nb,disabled": `a|b (name from "login"; people who were included although the list marks them as inactive: 1, the first in line 3)`,
		"g_x#EXT#@t":                       "g_x#EXT#@t (line 1 has a name with #EXT#, which guests don't sign in with…",
		"Group Email [Required],Member Email,Member Type\nall@x,a@x,USER\nall@x,team@x,GROUP": `a@x (name from "Member Email"; rows skipped as groups…`,

		"Members\nann\nusers":                        `ann|users (line 1 was skipped as a heading: "Members")`,
		"SMTP:a@x, smtp:b@x":                         "a@x|b@x",
		"Name;Vorname;E-Mail-Adresse\nAdler;Ann;a@x": `a@x (name from "E-Mail-Adresse")`,
		"Name;Login\nAdler;aadler":                   `aadler (name from "Login")`,
		"Name;E-Mail\naadler;a@x":                    `aadler (name from "Name")`,
		"Name;E-Mail\nAdler;a@x":                     `line 1: both the columns "Name" and "E-Mail"…`,
		"CN=Ann,DC=x":                                `line 1: "CN=Ann" is not a valid…`,
		"https://x/ann":                              `line 1: "https://x/ann" is not a valid…`,
		"ann:x:1000:1000::/home/ann:/bin/sh":         `line 1: "ann:x:1000:1000::/home/ann:/bin/sh" is not a valid user name…`,
		"cad:x:27:ann,bob":                           `line 1: "cad:x:27:ann" is not a valid user name…`,
		"ann | sales":                                `line 1: "ann | sales" is not a valid user name…`,
		"system:serviceaccount:ci:runner":            "system:serviceaccount:ci:runner",
		"ann@acme,example":                           `line 1: "ann@acme,example" is not a valid address…`,
		"ann\n#NV":                                   `line 2: "#NV" is not a valid…`,
		"Kennung;Ort\nann;Bonn":                      "none of the first 50 lines is a header…",
		"uid,mail\nann,a@x":                          `line 1: both the columns "uid" and "mail"…`,
		"1,a@x,Ann Adler":                            `line 1: "Ann Adler" has no address…`,
		"Adler, Ann; Baker, Bob":                     `line 1: "Adler, Ann" has no address…`,
		"Ann Adler; Bob Baker":                       `line 1: "Ann Adler" has no address…`,
		"Bob Baker, Ann Adler <a@x>":                 `line 1: "Bob Baker" has no address…`,
		"bob, Ann <a@x>":                             `line 1: "bob" has no address…`,
		"Sales; Ann <a@x>":                           `line 1: "Sales" has no address…`,
		"b@x Ann <a@x>":                              `line 1: "b@x Ann <a@x>" is not a valid user name…`,
		"ann\nAnn Adler a@x":                         `line 2: "Ann Adler a@x" is not a valid…`,
		"*@x":                                        `line 1: "*@x" is not a valid…`,
		"@x":                                         `line 1: "@x" is not a valid…`,
		"- ann":                                      `line 1: "- ann" is not a valid…`,
		"dn: uid=ann":                                `line 1: "dn: uid=ann" is not a valid…`,
		"ann\n#N/A":                                  `line 2: "#N/A" is not a valid…`,
		"1.23457E+11":                                "line 1: name: a spreadsheet has rounded…",
		"login,Team\n\"CN=Ann,DC=x\",a":              `line 2: "CN=Ann,DC=x" is not a valid…`,
		strings.Repeat("a", maxLineBytes+1):          "line 1: the line is longer than 1 MiB…",
	} {
		people, _, notes, err := People([]byte(text), Options{})
		got := strings.Join(people, "|")
		if len(notes) > 0 {
			got += " (" + strings.Join(notes, "; ") + ")"
		}
		if err != nil {
			got = err.Error()
		}
		if !matches(got, want) {
			t.Errorf("people in %.80q: got %s, want %s", text, got, want)
		}
	}
}

// W2: a failed export leaves only its header, which is nobody's login. A word that somebody has typed is one.
func TestHeaderWithoutPeople(t *testing.T) {
	for _, title := range []string{"mail", "Email Address", `"userPrincipalName"`, "uid", "name", "User"} {
		people, _, _, err := People([]byte(title+"\r\n"), Options{})
		if len(people) > 0 || err != nil {
			t.Errorf("a file with only %s: got %q, %v; want an empty list", title, people, err)
		}
	}
	if people, _, err := PeopleFromText("user", Options{}); len(people) != 1 {
		t.Errorf("a typed login: got %q, %v", people, err)
	}
}

func TestEntry(t *testing.T) {
	for entry, want := range map[string]string{
		"ann": "[ann]", "Front Desk": "[Front Desk]", "Adler, Ann": "[Adler, Ann]", "Ann <a@x>; b@x": "[a@x b@x]",
		"ann, bob": "refused", "1,a@x,user": "refused", "Bob; Ann <a@x>": "refused", ";": "refused",
	} {
		people, err := ParseEntry(entry)
		if got := fmt.Sprint(people); err == nil && got != want || err != nil && want != "refused" {
			t.Errorf("entry %s: got %s, %v; want %s", entry, got, err, want)
		}
	}
}

// A wrong file may be a token's, so only addresses make accounts without a header.
func TestAccountsWithoutAHeader(t *testing.T) {
	for text, want := range map[string]string{
		"Ann <a@x>; b@x": "a@x b@x",
		"s3cret":         "none of the first 50 lines…",
		"s3cret word; b": "none of the first 50 lines…",
		"a@x\nbob":       "line 2: the line contains something other than e-mail addresses…",
		"mail\na@x;b@x":  `line 2: "a@x;b@x" is not a valid user name…`,
	} {
		if got := brief(Read([]byte(text), Options{Area: "primary"})); !matches(got, want) {
			t.Errorf("reading %q: got %s, want %s", text, got, want)
		}
	}
	shared := []Account{{Name: "a@x", Line: 2}, {Name: "b@x", Line: 2}}
	if a, _ := FindByLine(shared, 2); a.Name == "a@x" || Write(shared) != nil {
		t.Errorf("a refusal for line 2 would be blamed on %s", a.Name)
	}
}
