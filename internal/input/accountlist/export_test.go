package accountlist

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func areas(names ...string) func() ([]string, error) {
	return func() ([]string, error) { return names, nil }
}

// brief is a list as "name:last character of its id", with a ! before blocked accounts, or the error.
func brief(list *List, err error) string {
	if err != nil {
		return err.Error()
	}
	var words []string
	for _, a := range list.Accounts {
		word := a.Name
		if a.Blocked {
			word = "!" + word
		}
		if a.ExternalID != "" {
			word += ":" + a.ExternalID[len(a.ExternalID)-1:]
		}
		if a.Area != "primary" {
			word += " in " + a.Area
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// A2, A3: exports give the right accounts as they are saved, and from a workbook too. The files
// follow the providers' documented layouts; no provider wrote them.
func TestExports(t *testing.T) {
	const plain, withIDs = "ann@acme.example !bob@acme.example", "ann@acme.example:1 !bob@acme.example:2"
	want := map[string]struct{ accounts, says string }{
		"entra-download.csv": {
			withIDs, `name from "userPrincipalName", all in area primary, state from "accountEnabled", permanent id from "objectId"`,
		},
		"entra-download-with-id.csv": {withIDs, `state from "accountEnabled" and "deletedDateTime", permanent id from "id"`},
		"entra-graph-powershell.csv": {withIDs, `state from "AccountEnabled", permanent id from "Id"`},
		"entra-azuread-module.csv":   {withIDs, `state from "AccountEnabled", permanent id from "ObjectId"`},
		"entra-group-members.csv":    {"ann@acme.example:1", "groups, computers or contacts: 1"},
		"m365-active-users.csv":      {withIDs, `state from "Block credential" and "Soft deletion time stamp",`},
		"m365-deleted-user.csv":      {withIDs, `name from "User principal name"`},
		"m365-usage-report.csv":      {plain, `state from "Is Deleted", no permanent ids`},
		"google-all-columns.csv": {
			plain, `name from "Email Address [Required]", all in area primary, state from "Status [READ ONLY]",`,
		},
		"google-gam.csv":           {withIDs, `state from "suspended", "archived" and "deletionTime"`},
		"okta-password-health.csv": {plain, `name from "Login"`},
		"okta-user-accounts.csv":   {plain, `name from "Okta username"`},
		"okta-attributes.csv":      {withIDs, `name from "profile.login", all in area primary, state from "status",`},
		"ad-user-all-properties.csv": {
			"ann@acme.example:1 !Guest:2", `name from "UserPrincipalName" (or "SamAccountName" where that is empty)`,
		},
		"ad-group-members.csv": {"ann:1", "groups, computers or contacts: 2, the first in line 3"},
		"ad-csvde.csv":         {plain, `state from "userAccountControl"`},
		"ad-console-list.txt":  {"ann@acme.example", "no states (all active)"},
	}
	files, err := filepath.Glob("testdata/*.*")
	if err != nil || len(files) != len(want) {
		t.Fatalf("%d files for %d tests: %v", len(files), len(want), err)
	}
	for name, test := range want {
		text, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		for form, file := range map[string][]byte{"text": text, "workbook": asWorkbook(t, string(text))} {
			list, err := ReadAny(file, Options{ListAreas: areas("primary")})
			if got := brief(list, err); got != test.accounts {
				t.Errorf("%s as %s: %s", name, form, got)
			} else if said := fmt.Sprint(list.ColumnSummary, list.Notes); !strings.Contains(said, test.says) {
				t.Errorf("%s as %s says %s", name, form, said)
			}
		}
	}
}

func asWorkbook(t *testing.T, text string) []byte {
	separator := ','
	if strings.Contains(text, "\t") {
		separator = '\t'
	}
	var rows string
	for in := newBoundedCSV(text, separator, maxLineBytes); ; {
		cells, err := in.readRow()
		if err != nil {
			return workbookOf(t, rows, "")
		}
		rows += textRow(cells...)
	}
}

func TestOktaStates(t *testing.T) {
	for want, values := range map[string][]string{
		"ann": {
			"ACTIVE", "PROVISIONED", "Pending user action", "RECOVERY", "Password reset", "PASSWORD_EXPIRED",
			"LOCKED_OUT", "Locked out",
		},
		"!ann": {"STAGED", "SUSPENDED", "DEPROVISIONED", "Deactivated"},
	} {
		for _, value := range values {
			if got := brief(Read([]byte("Login,Status\nann,"+value), Options{Area: "primary"})); got != want {
				t.Errorf("status %s: got %s, want %s", value, got, want)
			}
		}
	}
}

// What is clear is taken, what is not is asked for, and an option settles it.
func TestChoices(t *testing.T) {
	for name, test := range map[string]struct {
		file    string
		options Options
		want    string
	}{
		"several areas": {
			"mail\nann@x\n",
			Options{ListAreas: areas("a", "b")},
			"the list has no area column, and the instance has the areas a, b: choose an area with area",
		},
		"an area named":      {"mail\nann@x\n", Options{Area: "b", ListAreas: areas("a", "b")}, "ann@x in b"},
		"an area of its own": {"mail,Area\nann@x,Sales & more\n", Options{Area: "primary"}, "ann@x"},
		"a title":            {"Users\nUser:,root\nName\nLogin;Status;Phone\nann;active;\n", Options{}, "ann"},
		"a role called user": {"mail,,\nann@x,user,a\n", Options{}, "ann@x"},
		"a header sorted in": {"ann,active\nlogin,status\nzoe,active\n", Options{}, "line 1: this row is above the header…"},
		"an unknown title":   {"Staff\nKennung;Ort\nann;Bonn\n", Options{}, "none of the first 50 lines…"},
		"that title named":   {"Staff\nKennung;Ort\nann;Bonn\n", Options{NameColumn: "kennung"}, "ann"},
		"a title mistyped": {
			"mail,Ort\nann@x,Bonn\n",
			Options{NameColumn: "mial"},
			`line 1: name_column is "mial", but the header has the columns "mail" and "Ort"`,
		},
		"the same twice": {"mail,E-Mail\nann@x,ANN@x\n", Options{}, "ann@x"},
		"two that differ": {
			"uid,mail\nann,ann@x\n",
			Options{},
			`line 1: both the columns "uid" and "mail" could contain the user names: choose one with name_column`,
		},
		"some without": {"uid,mail\nann,ann@x\nprinter,\n", Options{NameColumn: "mail"}, "ann@x"},
		"one title twice": {
			"name,name\nAnn Adler,ann\n",
			Options{},
			`line 1: two columns of the header are called "name": choose one by its number, 1 or 2, with name_column`,
		},
		"by its number":    {"name,name\nAnn Adler,ann\n", Options{NameColumn: "2"}, "ann"},
		"our name":         {"name,userPrincipalName\nann,a@x\nbob,b@x\nFront Desk,f@x\n", Options{}, "ann bob Front Desk"},
		"our name, full":   {"name,mail\nAnn Adler,a@x\n", Options{}, `line 1: both the columns "name" and "mail"…`},
		"their name, full": {"Name,Email\nAnn Adler,a@x\n", Options{}, "a@x"},
		"their name, mixed": {
			"Name,Email\nann,a@x\nbob,b@x\nFront Desk,f@x\n", Options{}, `line 1: both the columns "Name" and "Email"…`,
		},
		"no spaces in names":  {"Name,UserPrincipalName\n张伟,wei@x\n", Options{}, "wei@x"},
		"full names, meant":   {"Name\nAnn Adler\n", Options{NameColumn: "Name"}, "Ann Adler"},
		"a row's number":      {"id,mail\n1,ann@x\n", Options{}, "ann@x"},
		"a staff number":      {"id,mail\n1,ann@x\n", Options{IDColumn: "id"}, "ann@x:1"},
		"no ids":              {"objectId,mail\n1,ann@x\n", Options{IDColumn: "none"}, "ann@x"},
		"a postal state":      {"mail,City,State\nann@x,Omaha,NE\nbob@x,Austin,Texas\n", Options{}, "ann@x bob@x"},
		"a state and a city":  {"mail,City,State\nann@x,Omaha,active\nbob@x,Austin,inactive\n", Options{}, "ann@x !bob@x"},
		"a state of any kind": {"mail,State\nann@x,gone\n", Options{}, `line 2: State: "gone" is neither Yes (active) nor No…`},
		"no state":            {"mail,State,Remark\nann@x,Texas,blocked\n", Options{StateColumn: "none"}, "ann@x"},
		"locked out":          {"SamAccountName,LockedOut\nann,True\n", Options{}, "ann"},
		"employment": {
			"mail,Enabled,Employee status,Mailbox status\na@x,True,active,disabled\nb@x,True,terminated,enabled\n", Options{}, "a@x !b@x",
		},
		"no right to see": {"mail,Enabled,Deleted\nann@x,,\n", Options{}, "line 2: Enabled: the cell is empty…"},
		"values named": {
			"mail,Status\na@x,Active\nb@x,On leave\nc@x,Gone\nd@x,\n",
			Options{StateColumn: "status=active, on leave"},
			"a@x b@x !c@x !d@x",
		},
		"empty means active": {"mail,Left on\na@x,\nb@x,2026-11-02\n", Options{StateColumn: "Left on="}, "a@x !b@x"},
		"a time of activation": {
			"status,activated,profile.login\nACTIVE,2026-01-05T09:00:00.000Z,a@x\nSTAGED,,b@x\n", Options{}, "a@x !b@x",
		},
		"activated or not":     {"status,activated,login\nactive,true,a@x\nactive,false,b@x\n", Options{}, "a@x !b@x"},
		"only activated":       {"login,activated\na@x,2026-01-05\n", Options{}, `line 2: activated: "2026-01-05" is neither…`},
		"an address with No":   {"upn,Block credential,City,State\na@x,False,Oslo,No\nb@x,True,Peoria,IL\n", Options{}, "a@x !b@x"},
		"blocking in German":   {"Benutzerprinzipalname,Anmeldung blockieren\na@x,False\nb@x,True\n", Options{}, "a@x !b@x"},
		"blocking in French":   {"upn;Bloquer les informations d’identification\na@x;Faux\nb@x;Vrai\n", Options{}, "a@x !b@x"},
		"blocking in Spanish":  {"upn,Bloquear credencial\na@x,False\nb@x,True\n", Options{}, "a@x !b@x"},
		"blocking something":   {"upn,Zablokuj poświadczenia\na@x,True\n", Options{}, `line 2: Zablokuj poświadczenia: "True" is neither…`},
		"members from Graph":   {"@odata.type,mail\n#microsoft.graph.user,a@x\n#microsoft.graph.group,team@x\n", Options{}, "a@x"},
		"names of one word":    {"Name,UserPrincipalName\nann,a@x\n", Options{}, "a@x"},
		"the same with areas":  {"DistinguishedName,Name,UserPrincipalName,area\nCN=ann,ann,a@x,primary\n", Options{}, "a@x"},
		"numbers with a point": {"mail,active\na@x,1.0\nb@x,0.0\n", Options{}, "a@x !b@x"},
	} {
		if test.options.ListAreas == nil {
			test.options.ListAreas = areas("primary")
		}
		if got := brief(Read([]byte(test.file), test.options)); !matches(got, test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

// matches compares whole texts, or the beginning if want ends in "…".
func matches(got, want string) bool {
	start, cut := strings.CutSuffix(want, "…")
	return got == want || cut && strings.HasPrefix(got, start)
}

func TestAreasAreAskedOnlyIfNeeded(t *testing.T) {
	down := errors.New("no node answers")
	o := Options{ListAreas: func() ([]string, error) { return nil, down }}
	if _, err := Read([]byte("name,area\nann,primary\n"), o); err != nil {
		t.Error(err)
	}
	if _, err := Read([]byte("name\nann\n"), o); !errors.Is(err, down) {
		t.Error(err)
	}
}

func TestCSVDEWritesHexadecimal(t *testing.T) {
	const file = "DN,objectGUID,sAMAccountName\nCN=Z,X'33221100554477668899aabbccddeeff',X'7a6fc3ab'\n"
	list, err := Read([]byte(file), Options{Area: "primary"})
	if err != nil {
		t.Fatal(err)
	}
	if a := list.Accounts[0]; a.Name != "zoë" || a.ExternalID != "00112233-4455-6677-8899-aabbccddeeff" {
		t.Errorf("got %+v, want zoë with the id 00112233-4455-6677-8899-aabbccddeeff", a)
	}
}

// A5: no line of a group's list is taken for a header, and no host or network for a user.
func TestListOfMembers(t *testing.T) {
	for column, want := range map[string]string{"": "none of the first 50 lines…", MemberHeading: "mail bob@x"} {
		got := brief(Read([]byte("MEMBER\nmail\nbob@x\n"), Options{Area: "primary", NameColumn: column}))
		if !matches(got, want) {
			t.Errorf("with the column %q: got %s, want %s", column, got, want)
		}
	}
	for _, member := range []string{"machine:lab-*", "machine:ws-17", "192.0.2.0/24", "2001:db8::/32"} {
		people, _, _, err := People([]byte("MEMBER\nann\n"+member+"\n"), Options{})
		if err == nil || !strings.Contains(err.Error(), "is a host or a network") {
			t.Errorf("%s: got %q, %v", member, people, err)
		}
	}
}
